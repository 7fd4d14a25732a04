# SPDX-License-Identifier: GPL-2.0-or-later
"""A project's limits, on each way by which an owner gets a VM or a device."""

from xml.etree import ElementTree

import pytest

from test_api import done
from test_apply import apply, exported
from test_grants import SMALL, Estate, Member, no_kvm  # noqa: F401

pytestmark = pytest.mark.hosts(1)


class Team(Estate):
    def __init__(self, lab, cluster):
        super().__init__(lab, cluster)
        self.owner = Member(self, "ann", "owner", "--project red")

    def does(self, *lines):
        for line in lines:
            assert "project enforce" not in self.owner.run(line)

    def live(self, vm):
        return ElementTree.fromstring(self.lab.exec("host1", "virsh", "dumpxml", vm).stdout)

    def iops(self, vm):
        """Asks QEMU for the limit of each disk."""
        self.does(f"vm start {vm} --wait")
        targets = [target.get("dev") for target in self.live(vm).findall("devices/disk[@device='disk']/target")]
        answers = [self.lab.exec("host1", "virsh", "blkdeviotune", vm, target).stdout.replace(":", " ").split() for target in targets]
        return [int(words[words.index("total_iops_sec") + 1]) for words in answers]

    def unenforced(self):
        return self.cluster.json("project", "show", "red")["projects"][0]["unenforced_vms"]


def test_each_way_of_an_owner_ends_with_the_limits(lab, cluster):
    red = Team(lab, cluster)
    red.does(*(f"vm create {name} --disk 8M {SMALL}" for name in ("a", "bus", "cpus", "gone", "old")),
             "vm remove gone --delete-disks --yes --wait", "vm backup a --wait", "vm snapshot create a cold --wait",
             "vm start a --wait", "vm snapshot create a warm --with-memory --wait")
    assert "project enforce red" in cluster.run(*"project set red --iops 500 --throughput 50M".split()).stderr
    assert sorted(red.unenforced()) == ["a", "bus", "cpus", "old"]

    for vm, line in (("new", f"vm create new --disk 8M {SMALL}"), ("thin", "vm clone base thin --wait"),
                     ("full", "vm clone old full --wait"), ("hot", "vm clone a hot --live --wait"),
                     ("then", "vm clone a then --snapshot cold --wait"), ("copy", "vm restore a --as copy --wait"),
                     ("fast", "vm restore a --as fast --instant --wait"), ("gone", "trash restore gone"),
                     ("bus", "disk set bus vda bus=scsi"), ("cpus", "vm set cpus vcpus=2"),
                     ("a", "vm snapshot revert a warm --yes --wait")):
        red.does(line)
        assert red.iops(vm) == [500], line
        assert red.live(vm).findtext(".//total_bytes_sec") == str(50 << 20)
        red.does(f"vm stop {vm} --force --wait")

    red.run("disk set a vda iops=50")
    red.owner.refused("disk set a vda iops=unlimited", "iops")
    for line in ("vm snapshot revert a cold", "vm snapshot revert a warm", "vm restore a --replace --delete-snapshots",
                 "vm restore a --replace --instant"):
        red.does(f"{line} --yes --wait")
        assert red.iops("a") == [50], line
        red.does("vm stop a --force --wait")
    red.does("disk remove a vda --delete --yes", "disk add a 8M storage=new", "vm start a --wait", "disk add a 8M")
    assert red.iops("a") == [50, 50]

    assert red.iops("old") == [0] and red.unenforced() == ["old"]
    assert "next start" not in cluster.run("project", "enforce", "red").stdout
    assert red.iops("old") == [500] and red.unenforced() == []
    red.run("project set red --iops unlimited")
    assert cluster.json("project", "enforce", "red")["failed"] == 0
    assert (red.iops("old"), red.iops("a")) == ([0], [50, 50])


def test_limits_that_need_the_kernel_and_limits_in_files(lab, cluster):
    red = Team(lab, cluster)
    for option, value in ("--iops", "0"), ("--cpu-weight", "1"), ("--inbound", "2T"), ("--cpu-limit", "half"):
        assert option in cluster.run("project", "set", "red", option, value, check=False).stderr
    tc = lab.exec("host1", "sh", "-c", "command -v tc").stdout.strip()
    lab.exec("host1", "mount", "--bind", "/bin/false", tc)
    refusal = cluster.run(*"project set red --inbound 1M".split(), check=False)
    lab.exec("host1", "umount", tc)
    assert refusal.returncode and "host1 could not start VMs" in refusal.stderr

    red.run("project set red --iops 500 --inbound 2M --outbound 3M --force")
    wish = {"template": "base", "state": "stopped", "nics": ["lan"], "disks": {"vda": "8M"}}
    done(red.owner.client.request("PUT", "/v1/vms/a", wish), 201)
    assert done(red.owner.client.request("PUT", "/v1/vms/a", wish))["changed"] is False
    red.run("nic set a 1 inbound=1M")
    red.does("nic remove a 1", "nic add a lan", "nic set a 1 model=e1000")
    assert [(nic["inbound"], nic["outbound"]) for nic in red.owner.json("nic list a")["nics"]] == [(1 << 20, 3 << 20)]

    red.run("project set red --cpu-weight 50 --cpu-limit 150 --force", "project enforce red --skip-host-check")
    resources = red.owner.json("vm show a")["resources"]
    assert (resources["cpu_weight"], resources["cpu_limit"]) == (50, 150)
    assert "iops 500, inbound 2 MiB/s, outbound 3 MiB/s, cpu_weight 50, cpu_limit 150" in red.owner.run("project list")
    assert "project enforce red" in cluster.run(*f"vm create b --project red --disk 8M {SMALL}".split()).stderr
    red.run("project release b")
    assert "limits: b." in cluster.run("project", "assign", "red", "b").stderr

    apply(cluster, {"projects": {"blue": {"iops": 70, "throughput": "1G"}}})
    config = exported(cluster)
    assert config["projects"]["blue"] == {"iops": 70, "throughput": "1G"} and apply(cluster, config, "--exact")["steps"] == []
    red.run("config save /srv/vms/saved", "project remove blue", "config restore /srv/vms/saved --yes")
    assert exported(cluster)["projects"] == config["projects"]
