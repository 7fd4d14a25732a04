"""Backups in a versioned bucket of a real MinIO: the key's rights, and the way back after that key has destroyed everything."""

import json
import random
import re
import sys
import time
from datetime import datetime
from pathlib import Path

import pytest

from backups import add_tiny, contents as first_disk, write
from labkit import PATIENCE, wait_until
from s3_server import PORTS, minio_server
from test_backup_copy import by_the_manual
from test_vm_instant import wait_whole

sys.path.append(str(Path(__file__).resolve().parents[1] / "integration"))
from vm_backup import PASSWORD, Failure, Vm, contents  # noqa: E402

MIB = 1 << 20
UNKNOWN, SAFE, UNSAFE = range(3)
READS = ["s3:Get*", "s3:List*"]
WRITES = [*READS, "s3:PutObject", "s3:DeleteObject"]
VERSIONS = ["s3:DeleteObjectVersion"]
SETTINGS = {"versioning": "s3:PutBucketVersioning", "lifecycle": "s3:PutLifecycleConfiguration", "policy": "s3:PutBucketPolicy"}
SHOW_SETTINGS = "mc version info s3/lab; mc ilm rule export s3/lab"
LAST_TWO = {"job": "nightly", "keep": {"last": 2}}


@pytest.fixture(name="server", scope="module")
def one_server(tmp_path_factory):
    with minio_server(tmp_path_factory.mktemp("minio")) as made:
        yield made


@pytest.fixture(name="vm_in")
def vms_with_a_target(build, server, tmp_path_factory):
    """Meanwhile the programs of the test reach the server, and nothing else."""
    def make(bucket, key):
        folder = tmp_path_factory.mktemp("vm")      # tmp_path is too long for a socket
        vm = Vm(build / "libexec/vm-backup", folder, server.location(bucket=bucket) + "/vms", **key)
        vm.disks["vda"] = folder / "vda.raw"
        vm.check_target(True)
        return vm
    with server.visited():
        yield make


def next_second():
    """A date that all before this call precedes, and all after it follows."""
    date = int(time.time()) + 1
    time.sleep(date + 0.01 - time.time())
    return date


def state_of(vm):
    return vm.call("target", "BackupTargetState", {}, query={"safety": True, "new_target": vm.target})


def back_up(vm, seed, **work):
    held = random.Random(seed).randbytes(2 * MIB)
    vm.disks["vda"].write_bytes(held)
    return vm.backup(**work)["point"]["id"], held


def test_a_target_is_safe_only_with_evidence_and_the_probes_change_nothing(server, vm_in):
    server.shell("mc mb --with-lock s3/judged")
    almighty, careful = server.add_key("almighty", "judged", ["s3:*"]), server.add_key("careful", "judged", WRITES, VERSIONS)
    vm = vm_in("judged", careful)

    def everything():
        settings = server.shell("mc version info s3/judged; mc ilm rule export s3/judged || :; mc anonymous get-json s3/judged", False)
        return settings, server.versions("judged")

    def judged(key, verdict, words):
        vm.target |= key
        before, safety = everything(), state_of(vm)["safety"]
        assert safety["verdict"] == verdict and words in safety["text"] and everything() == before, safety
        return safety

    assert judged(careful, SAFE, "stay for ever")["versioned"]
    server.shell("mc ilm rule add s3/judged --noncurrent-expire-days 30; mc ilm rule add s3/judged --prefix other/ --expire-days 1")
    assert judged(careful, SAFE, "stay for 30 days")["version_days"] == 30
    judged(almighty, UNSAFE, "may delete versions")
    # MinIO takes s3:DeleteObject for both rights.
    judged(server.add_key("undenied", "judged", WRITES), UNSAFE, "may delete versions")
    for what, right in SETTINGS.items():
        assert right in judged(server.add_key(what, "judged", [*WRITES, right], VERSIONS), UNKNOWN, f"bucket's {what}")["hint"]
    judged(server.add_key("blind", "judged", WRITES, [*VERSIONS, "s3:GetBucketVersioning"]), UNKNOWN, "whether the bucket has versioning")
    judged(server.add_key("timeless", "judged", WRITES, [*VERSIONS, "s3:GetLifecycleConfiguration"]), UNKNOWN, "for how long")
    server.shell("mc ilm rule add s3/judged --prefix vms/0 --expire-days 400")
    judged(careful, UNSAFE, "deletes files by their age")

    # Only without Object Lock can the versioning change.
    server.shell("mc rm --recursive --force --versions s3/judged; mc rb s3/judged; mc mb s3/judged")
    vm.check_target(True)
    assert not judged(careful, UNSAFE, "versioning is off")["versioned"]
    server.shell("mc version enable s3/judged")
    assert "--with-lock" in judged(careful, UNKNOWN, "forced deletion")["hint"]
    judged(almighty, UNSAFE, "may delete versions")
    server.shell("mc version enable s3/judged --excluded-prefixes 'vms/*'")
    judged(careful, UNKNOWN, "leaves some prefixes out")
    server.shell("mc version suspend s3/judged")
    judged(careful, UNSAFE, "versioning is off")


def test_object_lock_counts_only_while_it_holds_the_oldest_files(server, vm_in):
    server.shell("mc mb --with-lock s3/locked; mc retention set --default governance 2d s3/locked")
    vm = vm_in("locked", server.add_key("locker", "locked", ["s3:*"]))
    back_up(vm, 1)
    assert state_of(vm)["safety"]["verdict"] == UNSAFE
    server.shell("mc retention set --default compliance 2d s3/locked")
    safety = state_of(vm)["safety"]
    assert safety["verdict"] == UNSAFE and "the oldest files" in safety["text"]
    vm.target["location"] += "-new"
    vm.check_target(True)
    back_up(vm, 1)
    safety = state_of(vm)["safety"]
    until = datetime.fromisoformat(re.search(r"only until (\S+)", safety["text"])[1]).timestamp()
    assert safety["verdict"] == SAFE and abs(until - time.time() - 2 * 86400) < 600


def test_a_view_has_the_points_of_its_date(server, vm_in):
    server.shell("mc mb s3/viewed")
    vm = vm_in("viewed", server.add_key("writer", "viewed", WRITES, VERSIONS))
    reader, writer = server.add_key("viewer", "viewed", READS), dict(vm.target)
    old = back_up(vm, 1, **LAST_TWO)
    vm.target["as_of_s"] = next_second()
    with pytest.raises(Failure, match="has never had versioning"):
        vm.check_target()

    # The first point has null versions. Then come a prune, a new password, and the attack.
    server.shell("mc version enable s3/viewed")
    vm.target = dict(writer)
    middle, first_date = back_up(vm, 2, **LAST_TWO), next_second()
    new = back_up(vm, 3, **LAST_TWO)
    vm.target |= {"password": "another", "former_password": PASSWORD, "password_change": 1}
    assert vm.call("rekey", "BackupRekeyed", {})["versioned"]
    vm.target = writer = writer | {"password": "another"}
    vm.restic_check()
    last_date = next_second()
    server.shell("echo junk >junk; for name in $(mc find writer/viewed); do mc cp -q junk $name; done")
    assert "1 repository was deleted or overwritten from" in vm.listing()["unreadable"][-1]
    server.shell("mc rm --recursive --force writer/viewed")
    server.shell("mc rm --recursive --force --versions writer/viewed", check=False)
    with pytest.raises(Failure, match="is not at") as caught:
        vm.listing()
    assert 0 <= datetime.fromisoformat(re.search(r"from (\S+)", caught.value.text)[1]).timestamp() - last_date < 60
    # More than a page of versions lies before the ones that count.
    server.shell(f"mkdir many; for n in $(seq 1100); do echo >many/0$n; done; mc cp -q -r many/ writer/viewed/vms/{vm.uuid}/snapshots/")

    before = server.versions("viewed")
    for key in reader, {}:
        for date, password, points in (first_date, PASSWORD, [old, middle]), (last_date, "another", [middle, new]):
            vm.target = writer | key | {"as_of_s": date, "password": password}
            assert not vm.check_target(True)["created"] and not state_of(vm)["warning"]
            assert {point["id"] for point in vm.listing(vm.name)["points"]} == {point for point, _ in points}
            assert all(contents(vm.restore(point)["vda"]) == held for point, held in points)
    with pytest.raises(Failure, match="read-only"):
        vm.backup()
    for date, words in (first_date, "at that date"), (first_date - 3600, "had no backups at"), (next_second(), "a date a little before"):
        vm.target["as_of_s"] = date
        with pytest.raises(Failure, match=words):
            vm.check_target()
    vm.target = writer | reader
    with pytest.raises(Failure, match="access is denied.* with --as-of"):
        vm.check_target(True)
    assert server.versions("viewed") == before

    # The administrator's key does what the lifecycle would.
    vm.target |= {"as_of_s": first_date, "password": PASSWORD}
    server.shell("mc ilm rule add s3/viewed --noncurrent-expire-days 3")
    for name, version, _ in before:
        if version == "null" and "/data/" in name:
            server.shell(f"mc rm --version-id null s3/viewed/{name}")
    assert "suspend the rule" in state_of(vm)["warning"]
    with pytest.raises(Failure, match="the versions may have expired"):
        vm.restore(old[0])


def test_a_view_from_amid_a_prune_has_whole_points(server, vm_in):
    """The bucket is put into the state after each single change, by dropping the newest version."""
    server.shell("mc mb --with-versioning s3/pruned")
    vm = vm_in("pruned", server.add_key("pruner", "pruned", WRITES, VERSIONS))
    first, held = back_up(vm, 1)
    held = held[:MIB // 2] + bytes(len(held) - MIB // 2)
    vm.disks["vda"].write_bytes(held)
    kept, before = vm.backup()["point"]["id"], server.versions("pruned")
    vm.work("FORGET", point=first)
    changes = [version for version in server.versions("pruned") if version not in before and re.search("/(data|index)/", version[0])]
    assert len({name for name, _, _ in changes if "/data/" in name} - {name for name, _, _ in before}) > 0, "no chunk has moved"
    vm.target["as_of_s"] = next_second()
    for name, version, _ in reversed(changes):
        assert contents(vm.restore(kept)["vda"]) == held
        server.shell(f"mc rm --version-id {version} s3/pruned/{name}")


@pytest.mark.parametrize("prefix", ["", "/vms"])
def test_virtual_host_style(server, vm_in, prefix):
    bucket = f"hosted{len(prefix)}"
    server.shell(f"mc mb --with-lock s3/{bucket}")
    vm = vm_in(bucket, server.add_key(bucket, bucket, WRITES, VERSIONS))
    vm.target["location"] = f"s3:http://{bucket}.localhost:{PORTS['http']}{prefix}"
    vm.check_target(True)
    point, held = back_up(vm, 1)
    assert state_of(vm)["safety"]["verdict"] == SAFE
    assert f"{prefix}/{vm.uuid}/config"[1:] in [name for name, _, _ in server.versions(bucket)]
    vm.target["as_of_s"] = next_second()
    server.shell(f"mc rm --recursive --force {bucket}/{bucket}")
    assert contents(vm.restore(point)["vda"]) == held


def destroyed_backups(lab, cluster, server, location):
    """Returns a date before the attack, and the disk of then."""
    server.shell(by_the_manual("safe-bucket"))
    server.know("stolen", "KEY-ID", "SECRET-KEY")
    (lab.shared / "key").write_text("SECRET-KEY\n")
    said = cluster.run("backups", "target", "add", "cloud", location, "--key-id", "KEY-ID", "--secret-key-file", "/srv/vms/key").stdout
    assert re.search("cloud is safe from .* stay for 30 days; prune frees room there only when versions expire", said), said
    add_tiny(cluster, "web1")
    cluster.run("backups", "job", "add", "nightly", "--all", "--schedule", "2099-01-01", "--keep-last", "1")
    cluster.run("backups", "job", "run", "nightly", "--wait")
    write(lab, "web1", 1, 100)
    password = cluster.json("backups", "target", "password", "cloud")["password"]
    wait_until(lambda: len(cluster.json("backups", "configurations")["points"]) == 2, PATIENCE, "the configuration is stored again")
    cluster.run("backups", "job", "run", "nightly", "--wait")
    assert [t["safety"] for t in json.loads(cluster.run("check", "--json", check=False).stdout)["backup_targets"]] == ["safe"]
    date, then = next_second(), first_disk(cluster, "web1")
    server.shell("echo junk >junk; for name in $(mc find stolen/lab); do mc cp -q junk $name; done; mc rm --recursive --force stolen/lab")
    versions, settings = server.versions("lab"), server.shell(SHOW_SETTINGS)
    for denied in "rm --recursive --force --versions", "version suspend", "ilm rule rm --all --force":
        server.shell(f"mc {denied} stolen/lab", check=False)     # mc does not report each denial
    assert (versions, settings) == (server.versions("lab"), server.shell(SHOW_SETTINGS))
    assert "2 repositories were deleted or overwritten" in cluster.run("backups", "list", check=False).stderr
    return datetime.fromtimestamp(date).isoformat(), password, then


@pytest.mark.hosts(2)
def test_a_new_cluster_comes_back_after_an_attack_by_the_guide(lab, cluster, server):
    location = server.location(bucket="lab") + "/vms"
    with server.lent_to(lab.network_of("host1")), server.lent_to(lab.network_of("host2")):
        date, password, then = destroyed_backups(lab, cluster, server, location)
    lab.down()
    lab.up(2)
    cluster.protect()
    lab.mkguest("other", tiny=True)     # brings the guests' ROM
    (lab.shared / "password").write_text(password + "\n")
    (lab.shared / "key").write_text(server.add_key("reader", "lab", READS)["secret_key"] + "\n")
    script = by_the_manual("after-attack")
    for there, here in (("s3:https://s3.example.org/lab/vms", location), ("2026-11-05T14:30", date), ("READER-ID", "reader"),
                        ("--password-file -", "--password-file /root/password"), ("/root/", "/srv/vms/")):
        script = script.replace(there, here)
    before = server.versions("lab")

    with server.lent_to(lab.network_of("host1")), server.lent_to(lab.network_of("host2")):
        late = lab.exec("host1", "bash", "-euc", script.replace(date, "1s"), check=False)
        assert late.returncode and "a date a little before that" in late.stderr, late.stderr
        said = lab.exec("host1", "bash", "-euc", script, timeout=3 * PATIENCE).stdout
        assert f"as of {date.replace('T', ' ')}" in said
        wait_until(lambda: "web1" in lab.guests(), PATIENCE, "web1 runs")
        assert first_disk(cluster, "web1") == then
        assert [target["name"] for target in cluster.json("backups", "targets")["targets"]] == ["before", "cloud"]
        assert "--target before" in cluster.run("backups", "list", check=False).stderr
        assert "read-only" in cluster.run("backups", "verify", "web1", "--target", "before", check=False).stderr

        # The restored job has the former key, which still may write.
        assert cluster.run("backups", "job", "run", "nightly", "--wait", check=False).returncode
        cluster.run("vm", "restore", "web1", "--target", "before", "--as", "quick", "--folder", "/srv/vms", "--instant")
        cluster.wait_running(["quick"])
        wait_whole(cluster, "quick")
        cluster.run("backups", "target", "add", "new", "/srv/vms/new")
        cluster.run("backups", "copy", "web1", "--target", "before", "--to", "new", "--wait")
    cluster.run("vm", "restore", "web1", "--target", "new", "--as", "copied", "--folder", "/srv/vms", "--wait")
    assert first_disk(cluster, "quick") == first_disk(cluster, "copied") == then
    assert server.versions("lab") == before
