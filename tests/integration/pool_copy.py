# SPDX-License-Identifier: GPL-2.0-or-later
"""pool_copy.py BUILD MONITOR [--record] - a keeper takes over the stored sample of a copy in a Ceph pool. Run by `lab-ceph do`.

The sample is a `rados export` of a held copy: its disk has the first round, and its layer the second.
"""
import lzma
import os
import sys
from contextlib import closing
from pathlib import Path

import vm_replica
from vm_backup import pack
from vm_replica import BLOCK, Sender, Site, disk, domain, run

SAMPLE = Path(__file__).resolve().parents[1] / "compat" / "level16.pool.xz"
POOL = "copies"
FIRST, SECOND = {"vda": b"\1\0\2\3"}, {"vda": b"\6\7\0\3"}


def give_pool(site: Site, monitor: str) -> None:
    run("ceph", "osd", "pool", "create", POOL, 1)
    pool = {"pool": POOL, "monitors": monitor, "user": "admin", "key": run("ceph", "auth", "get-key", "client.admin")}
    (site.root / "pools").write_bytes(pack("RbdPools", {"pools": [pool], "keep_files": True}))
    os.environ["HVCLUSTER_POOLS"] = str(site.root / "pools")
    site.keep["storages"] = [{"from": "ceph", "to": f"rbd:{POOL}"}]
    site.duty["xml"] = site.plan(domain(disk("vda")))


def record(site: Site, dump: Path) -> None:
    site.start()
    sender = Sender(site)
    sender.round(FIRST)
    site.change(hold=True)
    sender.round(SECOND, frozen=True)
    site.stop()
    run("rados", "-p", POOL, "export", dump)
    SAMPLE.write_bytes(lzma.compress(dump.read_bytes()))


def take_over(site: Site, dump: Path) -> None:
    dump.write_bytes(lzma.decompress(SAMPLE.read_bytes()))
    run("rados", "-p", POOL, "import", dump)
    image = f"{POOL}/{min(run('rbd', 'ls', POOL).split())}"
    assert run("rbd", "export", image, "-").encode()[::BLOCK] == FIRST["vda"]
    site.keep["whole"] = True
    assert site.start()["whole"]
    assert Sender(site).round(SECOND) == 0, "no block is missing"
    assert run("rbd", "export", image, "-").encode()[::BLOCK] == SECOND["vda"]


if __name__ == "__main__":
    vm_replica.PROGRAM = Path(sys.argv[1]) / "libexec/vm-replica"
    with closing(Site()) as own:
        give_pool(own, sys.argv[2])
        (record if "--record" in sys.argv else take_over)(own, own.root / "dump")
