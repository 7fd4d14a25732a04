"""Backup targets on a real S3 server."""

import os
import random
import subprocess
import sys
from pathlib import Path

import pytest

from backups import Backups, Damage, add_tiny, contents as first_disk, write
from labkit import wait_until
from s3_server import KEY_ID, READER_KEY_ID, READER_SECRET_KEY, SECRET_KEY, s3_server
from snapshots import SLOW
from test_vm_instant import follow_advice, task_of, wait_stuck, wait_whole

sys.path.append(str(Path(__file__).resolve().parents[1] / "integration"))
from vm_backup import Failure, Vm, contents  # noqa: E402

MIB = 1 << 20


@pytest.fixture(name="server", scope="module")
def one_server(tmp_path_factory):
    with s3_server(tmp_path_factory.mktemp("s3")) as made:
        yield made


@pytest.mark.needs("tests/unit/test_target")
@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_bucket_keeps_the_contract_of_targets(build, server, scheme):
    program = build / "tests/unit/test_target"
    if not program.exists():
        pytest.skip(f"{program} is not built")
    trusting = scheme == "https"
    env = {"HV_TEST_S3": server.location(scheme), "HV_TEST_S3_MISSING": server.location(scheme, bucket="missing"),
           # The certificate has either an unknown issuer, or another name.
           "HV_TEST_S3_UNTRUSTED": server.location("https", "localhost" if trusting else "127.0.0.1"),
           "HV_TEST_S3_KEY_ID": KEY_ID, "HV_TEST_S3_SECRET_KEY": SECRET_KEY,
           "HV_TEST_S3_READER_KEY_ID": READER_KEY_ID, "HV_TEST_S3_READER_SECRET_KEY": READER_SECRET_KEY}
    done = subprocess.run([*server.beside(trusting), program, "--filter=s3/*", "--jobs=1", "--verbose"], env=os.environ | env,
                          capture_output=True, text=True, check=False, timeout=600)
    assert done.returncode == 0 and "[PASS] s3::" in done.stderr and "is not set" not in done.stderr, done.stderr


def test_points_in_a_bucket_are_restored_by_us_and_by_restic(build, server, tmp_path_factory):
    folder = tmp_path_factory.mktemp("vm")      # tmp_path is too long for a socket
    vm = Vm(build / "libexec/vm-backup", folder, server.location() + "/site_1", key_id=KEY_ID, secret_key=SECRET_KEY)
    vm.disks["vda"] = disk = folder / "vda.raw"
    chance = random.Random(1)
    held = bytes(40 * MIB)
    with server.visited():
        assert vm.check_target(True)["created"]
        made = []
        for night, changed in enumerate([24 * MIB, 12 * MIB, MIB]):
            held = chance.randbytes(changed) + held[changed:]
            disk.write_bytes(held)
            made.append((vm.backup(time_s=1700000000 + night * 86400, job="nightly", keep={"last": 2})["point"], held))
        assert [point["id"] for point in vm.listing(vm.name)["points"]] == [point["id"] for point, _ in made[1:]]
        assert vm.work("VERIFY")["damaged_points"] == 0
        vm.restic_check()

        vm.target |= {"key_id": READER_KEY_ID, "secret_key": READER_SECRET_KEY}
        for point, held in made[1:]:
            same = contents(vm.restore(point["id"])["vda"]) == held, vm.restic_disk(point) == held
            assert same == (True, True)
        with pytest.raises(Failure, match="access is denied"):
            vm.backup()


@pytest.mark.hosts(2)
def test_a_vm_fills_from_its_copy_in_a_bucket_which_also_heals_the_folder(lab, cluster, server):
    backups = Backups(cluster)
    add_tiny(cluster, "web")
    first = backups.take("web")
    write(lab, "web", 1, 3000)
    middle = backups.take("web")    # has the change in its pack, so that the next point keeps its manifest without that pack
    point, expected = backups.take("web"), bytearray(first_disk(cluster, "web"))
    (lab.shared / "key").write_text(SECRET_KEY + "\n")

    def restore(name, target):
        cluster.run("vm", "restore", "web", point["id"], "--as", name, "--target", target, "--folder", "/srv/vms", "--instant")
        cluster.wait_running([name])
        write(lab, name, 7, 6000)
    expected[6000 << 10:6004 << 10] = bytes([7]) * 4096

    with server.lent_to(lab.network_of("host1")), server.lent_to(lab.network_of("host2")):
        cluster.run("backups", "target", "add", "cloud", server.location() + "/site_2", "--key-id", KEY_ID,
                    "--secret-key-file", "/srv/vms/key")
        cluster.run("backups", "copy", "web", first["id"], "--target", "nas", "--to", "cloud", "--wait")
        of_first = server.files(f"site_2/{point['uuid']}/data/")
        cluster.run("backups", "copy", "web", middle["id"], "--target", "nas", "--to", "cloud", "--wait")
        packs = server.files(f"site_2/{point['uuid']}/data/")
        cluster.run("backups", "copy", "web", "--target", "nas", "--to", "cloud", "--wait")
        restore("direct", "cloud")
        wait_whole(cluster, "direct")
        assert first_disk(cluster, "direct") == expected

        # A lost pack holds the next fill from the bucket in its middle.
        server.request("DELETE", max(packs.keys() - of_first.keys(), key=packs.get))
        restore("held", "cloud")
        wait_stuck(cluster, "held")
        [other] = set(lab.hosts) - set(lab.guests()["held"])
        cluster.run("vm", "stop", "held", "--force", "--wait")
        cluster.run("vm", "start", "held", other, "--wait")
    wait_until(lambda: "127.0.0.1" in str(cluster.status().get("warnings")), SLOW, "the fill misses the bucket")

    with server.lent_to(lab.network_of("host1")), server.lent_to(lab.network_of("host2")):
        assert task_of(cluster, "held")["kind"] == "fill"
        assert "1 healed" in follow_advice(cluster, "held")
        wait_whole(cluster, "held")
        assert first_disk(cluster, "held") == expected and lab.guests()["held"] == [other]
        assert "1 healed" in cluster.run("backups", "copy", "web", middle["id"], "--target", "nas", "--to", "cloud", "--wait").stdout

        Damage(backups.packs())
        assert "1 healed" in cluster.run("backups", "copy", "web", point["id"], "--target", "cloud", "--to", "nas", "--wait").stdout
        for target in ("nas", "cloud"):
            cluster.run("backups", "verify", "web", "--target", target, "--wait")
    backups.check(point)
