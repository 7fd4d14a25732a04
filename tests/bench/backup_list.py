# SPDX-License-Identifier: GPL-2.0-or-later
"""For ./backup: the time to list points on a bucket that is 80 ms away."""
import copy
import functools
import time
import uuid
from pathlib import Path

from far_bucket import far_bucket
from figures import emit
from many_points import add_daily_points, add_twins
from vm_backup import Vm


def seconds(vm: Vm, name: str, least_points: int) -> float:
    began = time.monotonic()
    answer = vm.listing(name)
    assert len(answer["points"]) >= least_points and not answer["unreadable"]
    return time.monotonic() - began


def listing(build: Path, folder: Path, short: bool) -> None:
    """One VM by name, alone and among 150 with a year of points each, in the best of some runs; and all of them."""
    vms, points, runs = (10, 20, 1) if short else (150, 365, 5)
    web = Vm(build / "libexec/vm-backup", folder, str(folder / "listed"))
    web.disks["vda"] = folder / "listed.raw"
    web.disks["vda"].write_bytes(bytes(4096))
    web.check_target(create=True)
    other = copy.deepcopy(web)
    other.name, other.uuid = "other", str(uuid.uuid4())
    add_daily_points(web, points)
    with far_bucket(folder / "listed") as bucket:
        web.target |= bucket.settings
        # S3 lists from an index, on processors of its own. A stat() for each file would be most of what is measured.
        setattr(bucket, "entry", functools.cache(bucket.entry))
        bucket.count_from_now(0.08)
        alone_s = min(seconds(web, "web", points) for _ in range(runs))
        add_daily_points(other, points)
        add_twins(other, vms - 2)
        among_s = min(seconds(web, "web", points) for _ in range(runs))
        emit("backup_list", "one_vm_alone", alone_s, "s", runs)
        emit("backup_list", f"one_vm_among_{vms}", among_s, "s", runs)
        emit("backup_list", "among_to_alone", among_s / alone_s, "x", runs)
        emit("backup_list", f"all_{vms}_vms", seconds(web, "", vms), "s")
