# SPDX-License-Identifier: GPL-2.0-or-later
"""Projects and their quotas, on real disks."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from api import Api
from labkit import PATIENCE, wait_until
from new_vms import FOLDER, file_of, folders

SMALL = "--memory 32M --stopped --wait"


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


class Team:
    """The project "red", with the storage "new"."""

    def __init__(self, cluster, options):
        self.cluster = cluster
        (cluster.lab.shared / "new").mkdir()
        self.run(f"storage add new {FOLDER}", f"project add red --storage new {options}")
        cluster.wait_settled()

    def run(self, *lines):
        for line in lines:
            self.cluster.run(*line.split())

    def show(self):
        return self.cluster.json("project", "show", "red")["projects"][0]

    def used(self, amount="disk_mib"):
        return self.show()["used"][amount]

    def traces(self):
        return self.show()["used"], sorted(self.cluster.vms()), sorted((self.cluster.lab.shared / "new").glob("[!.]*/*"))

    def refused(self, quota, line):
        before = self.traces()
        done = self.cluster.run(*line.split(), check=False)
        assert done.returncode and f"project 'red' would exceed its quota of {quota}" in done.stderr, done.stdout + done.stderr
        assert self.traces() == before


def test_twenty_creates_at_once_and_a_failover_above_the_quota(lab, cluster):
    red = Team(cluster, "--max-vms 5")

    def create(n):
        return cluster.run(*f"vm create vm{n} --project red --disk 8M {SMALL}".split(), host=lab.hosts[n % 3], check=False)
    with ThreadPoolExecutor(20) as pool:
        errors = [done.stderr for done in pool.map(create, range(20)) if done.returncode]
    assert len(errors) == 15 and all("it uses 5, this needs 1 more, and the limit is 5" in text for text in errors), errors
    assert folders(lab) == sorted(cluster.vms())
    assert (red.used("vms"), red.used("memory_mib"), red.used()) == (5, 160, 40)

    name = folders(lab)[0]
    assert "above its quota" in cluster.run(*"project set red --max-vms 0 --max-vcpus 0 --max-memory 1M --max-disk 1M".split()).stderr
    red.run(f"vm start {name} host3 --wait")
    lab.off("host3")
    cluster.wait_node("host3", "offline")
    assert cluster.wait_running([name])[name]["node"] != "host3"


@pytest.mark.hosts(1)
def test_new_vms_count_with_their_true_disks(lab, cluster):
    red = Team(cluster, "--max-disk 50M")
    lab.exec("host1", "sh", "-c", "cd /srv/vms && qemu-img create -f qcow2 os.qcow2 20M && gzip -k os.qcow2")
    red.run(f"vm create a --project red --image /srv/vms/os.qcow2.gz {SMALL}", "vm clone a b --project red --wait",
            "vm export a /srv/vms/a.tar --wait", "backups target add nas /srv/vms/backups", "vm backup b --wait")
    assert red.used() == 40
    for line in (f"create c --image /srv/vms/os.qcow2 {SMALL}", f"create c --image /srv/vms/os.qcow2.gz {SMALL}", "clone a c",
                 "import /srv/vms/a.tar c --wait", "restore b --as c", "restore b --as c --instant"):
        red.refused("disk: it uses 40 MiB, this needs 20 MiB more, and the limit is 50 MiB", f"vm {line} --project red")

    red.run("vm remove b --delete-disks --yes --wait", "vm restore b --as c --project red --instant --wait", "vm restore b --wait")
    assert red.used() == 60 and not red.show()["unmeasured_vms"]
    [xml] = lab.mkguest("tiny", tiny=True)
    lab.give_disk("tiny")
    red.refused("disk", f"vm add {xml} --stopped --project red")

    red.run("project release a")
    assert red.used() == 40
    lab.exec("host1", "qemu-img", "resize", f"{FOLDER}/{file_of(lab, 'a').parent.name}/vda.qcow2", "33M")
    red.run("project assign red a")
    assert red.used() == 73
    assert "project: red" in cluster.run("vm", "show", "a").stdout and "PROJECT" in cluster.run("vm", "list", "--project", "red").stdout


@pytest.mark.hosts(1)
def test_changes_reverts_and_restores_stay_within_the_quota(lab, cluster):
    red = Team(cluster, "--max-disk 40M --max-memory 96M --max-vcpus 2 --max-snapshots 1")
    red.run("vm create a --project red --memory 96M --vcpus 1 --disk 8M --wait", "backups target add nas /srv/vms/backups")
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "/srv/vms/big.qcow2", "33M")
    for line in "resize a vda +33M", "add a 33M", "attach a /srv/vms/big.qcow2":
        red.refused("disk", f"disk {line} --wait")
    red.refused("memory", "vm set a max_memory=128M")
    red.refused("vCPUs", "vm set a vcpus=3 max_vcpus=3")
    red.run("disk resize a vda +2M --wait", "vm stop a --force --wait", "disk add a 20M --wait", "vm snapshot create a big --wait")
    red.refused("snapshots", "vm snapshot create a more")
    red.run("vm start a --wait", "vm clone a free --live --wait", "vm backup a --wait", "vm stop a --force --wait")

    red.run("vm set a memory=32M max_memory=32M --wait", "disk remove a vdb --wait")
    assert red.used() == 30
    red.run(f"vm create b --project red --vcpus 1 --disk 8M {SMALL}")
    red.refused("memory", "vm snapshot revert a big --yes --wait")
    red.refused("memory", "vm restore a --replace --delete-snapshots --yes --wait")
    red.run("vm snapshot remove a big --yes --wait", "disk resize b vda 11M --wait")
    assert red.used() == 21
    red.refused("disk", "vm restore a --replace --disk vdb --yes --wait")
    red.run("project set red --max-disk 41M --max-memory unlimited", "vm restore a --replace --yes --wait")
    assert (red.used(), red.used("memory_mib")) == (41, 128)

    red.run("project set red --max-snapshots 2", "vm snapshot create b before-revert --wait", "vm snapshot create b before-revert-2 --wait")
    red.refused("snapshots", "vm snapshot revert b before-revert --yes --wait")


@pytest.mark.hosts(1)
def test_lists_lose_what_is_removed(lab, cluster):
    lab.exec("host1", "ip", "link", "add", "br0", "up", "type", "bridge")
    red = Team(cluster, "--tag Web,db")
    red.run("network add lan --bridge br0", "backups target add nas /srv/vms/backups",
            "project set red --network lan --target nas --image new:*")
    for option, text in (("--image=new:gone.iso", "gone.iso"), ("--max-vms=-1", "whole number"), ("--max-disk=much", "size"),
                         ("--network=lan,lan", "twice"), ("--network=br0", "no network")):
        done = cluster.run("project", "set", "red", option, check=False)
        assert done.returncode and text in done.stderr, done.stderr
    lists = "networks", "backup_targets", "storages", "images", "tags"
    assert [red.show()[key] for key in lists] == [["lan"], ["nas"], ["new"], ["new:*"], ["web", "db"]]
    assert "networks: lan" in cluster.run("project", "show", "red").stdout
    red.run("network remove lan", "backups target remove nas --yes", "storage remove new", "project set red --tag none")
    assert not any(red.show()[key] for key in lists)
    red.run("project remove red")
    assert not cluster.json("project", "list")["projects"]


@pytest.mark.hosts(1)
def test_an_owner_gets_back_nothing_that_was_taken_away(lab, cluster):
    red = Team(cluster, "--tag web")
    for n, name in enumerate(("lan", "secret")):
        lab.exec("host1", "ip", "link", "add", f"br{n}", "up", "type", "bridge")
        red.run(f"network add {name} --bridge br{n}")
    red.run(f"vm create a --storage new --disk 8M --net secret --tag web,dr {SMALL}", "vm snapshot create a early --wait",
            "backups target add nas /srv/vms/backups", "vm backup a --wait", "nic remove a 1 --wait", "nic add a lan --wait",
            "project set red --network lan --target nas", "project assign red a")
    api = Api(cluster)
    owner = api.client(api.token("ann", "owner", "--project", "red"))

    def run(line, refusal=""):
        done = owner.post("/v1/run", {"words": [*line.split(), "--wait"]}).json()
        assert bool(done["exit_status"]) == bool(refusal) and refusal in str(done), done

    run("vm snapshot revert a early --yes", "would get back a network")
    run("vm restore a --replace --delete-snapshots --yes", "network")
    for line in "vm snapshot create a mine", "nic remove a 1", "vm set a memory=48M max_memory=48M", "disk add a 8M":
        run(line)
    run("vm snapshot revert a mine --yes", "vdb would be detached")
    for line in "disk remove a vdb --delete --yes", "vm snapshot revert a mine --yes", "vm clone a b", "vm backup b":
        run(line)
    run("vm restore b --replace --yes")
    clone = cluster.vms()["b"]
    assert (clone["project"], clone["tags"], clone["mem_mib"], red.used()) == ("red", ["web"], 32, 16)
    red.run("vm snapshot revert a early --yes --wait")


@pytest.mark.hosts(1)
def test_disks_on_ceph_count(cluster, ceph):
    red = Team(cluster, "--max-disk 40M")
    ceph.add_storage()
    red.run("project set red --storage new,ceph", f"vm create gold --storage ceph --disk 16M {SMALL}", "vm template gold",
            "vm clone gold a --project red --wait", "disk add a 8M --wait")
    assert red.used() == 24 and not folders(cluster.lab)
    red.refused("disk", "disk resize a vda +17M --wait")
    red.run("project release a", "vm snapshot create a small --wait", "disk resize a vda 40M --wait", "vm snapshot create a big --wait",
            "vm snapshot revert a small --yes --wait", "project assign red a")
    red.refused("disk: it uses 24 MiB, this needs 24 MiB more", "vm snapshot revert a big --yes --wait")


@pytest.mark.hosts(1)
def test_the_data_of_snapshots_and_backups_counts(lab, cluster):
    red = Team(cluster, "--max-snapshot-data 12M --max-backup-data 1M")

    def write(mib):
        disk = cluster.json("disk", "list", "a")["disks"][0]["source"]
        lab.exec("host1", "qemu-io", "-c", f"write -s /dev/urandom 0 {mib}M", disk)

    def points():
        return [point["job"] for point in cluster.json("backups", "list", "a")["points"]]

    red.run(f"vm create a --project red --disk 16M {SMALL}")
    write(8)
    red.run("vm snapshot create a one --wait")
    assert red.used("snapshot_mib") == 9
    write(4)
    red.refused("snapshot data", "vm snapshot create a two --wait")
    red.run("vm snapshot remove a one --wait")
    assert red.used("snapshot_mib") == 0
    red.run("project release a", "vm snapshot create a two --wait", "project assign red a")
    assert red.used("snapshot_mib") == 9

    red.run("backups target add nas /srv/vms/backups", "vm backup a --wait")
    red.refused("backup data", "vm backup a --wait")
    assert "above quota" in cluster.run("events").stdout and "hvcluster_project_quota_backup_bytes{" in cluster.run("metrics").stdout
    red.run("backups job add night a --schedule yearly", *["backups job run night --wait"] * 2)
    assert points() == ["", "night", "night"]
    assert "--yes" in cluster.run(*"backups job remove night --expire 0".split(), check=False).stderr
    red.run("backups job remove night --expire 9")
    assert "removed job night expire" in cluster.run("backups", "target", "list").stdout
    red.run("backups job remove night --expire 0 --target nas --yes")
    wait_until(lambda: "again in a week" in cluster.run("events").stdout, PATIENCE, "the expiry")
    assert points() == ["", "night"]

    # A detached disk keeps its layers.
    red.run("project set red --max-snapshot-data unlimited", "disk add a 4M", "vm snapshot create a three --wait")
    detached = cluster.json("disk", "list", "a")["disks"]
    red.run("disk remove a vdb", "vm remove a --delete-disks --yes --wait")
    lab.exec("host1", "qemu-img", "check", next(disk["source"] for disk in detached if disk["target"] == "vdb"))
    assert len(list((lab.shared / "new").glob("[!.]*/[!.]*"))) == 2 and red.used("backup_mib") >= 8


@pytest.mark.hosts(1)
def test_snapshots_on_ceph_count_and_go_with_their_vm(lab, cluster, ceph):
    red = Team(cluster, "--max-snapshot-data 10M")
    ceph.add_storage()

    def write(size):
        ceph.rbd("bench", "--io-type=write", "--io-size=1M", "--io-threads=1", f"--io-total={size}", f"vms/{ceph.images()[0]}")

    red.run(f"vm create a --project red --storage ceph --disk 32M {SMALL}")
    write("8M")
    red.run("vm snapshot create a one --wait")
    assert red.used("snapshot_mib") == 8
    write("4M")
    red.refused("snapshot data: it uses 8 MiB, this needs 4 MiB more", "vm snapshot create a two --wait")
    red.run("project set red --max-snapshot-data 1G", "vm start a --wait", "vm snapshot create a two --with-memory --wait")
    assert red.used("snapshot_mib") > 12
    red.run("vm stop a --force --wait", "vm remove a --delete-disks --yes --wait")
    cluster.empty_trash()
    assert not ceph.images() and not ceph.small_files()
