# SPDX-License-Identifier: GPL-2.0-or-later
"""A Ceph that is out of reach, down in part, or mistaken for another; and a stored copy in a pool. The tests share a lab."""

import json
import re
import uuid

from ceph_lab import MONITOR, SECOND_MONITOR, SECRET, Ceph
from conftest import bindir
from labkit import HERE, PATIENCE, wait_until
from test_kept import Firmware, disk, run, sh, with_nvram
from test_storage_kinds import lab_with_all_kinds  # noqa: F401
from test_storages import refused


def test_an_nvram_without_a_template_migrates(all_kinds):
    cluster, lab = all_kinds.cluster, all_kinds.lab
    path, xml = with_nvram(lab, "moved", disk(lab, "moved")), lab.shared / "moved.xml"
    (lab.shared / "moved.fd").write_bytes(b"mine".ljust(65536, b"\0"))
    xml.write_text(re.sub("<nvram .*?/>", "<nvram>/srv/vms/moved.fd</nvram>", xml.read_text()))
    for line in f"vm add {path} --stopped", "disk move moved all ceph", "vm start moved host1":
        run(cluster, line)
    cluster.run("vm", "migrate", "moved", "host2", "--dry-run")
    sh(lab, "host2", f"test ! -e {Firmware(cluster, 'moved').nvram()}")
    run(cluster, "vm migrate moved host2")
    assert Firmware(cluster, "moved").word() == "mine"
    run(cluster, "disk move moved all own --force")
    sh(lab, "host1", f"rm {Firmware(cluster, 'moved').nvram()}")
    run(cluster, "vm migrate moved host1")
    assert Firmware(cluster, "moved").word() == "mine"
    run(cluster, "vm stop moved --force")


def test_firmware_state_that_missed_the_pool_is_set_aside(all_kinds):
    cluster, lab, ceph = all_kinds.cluster, all_kinds.lab, all_kinds.ceph
    ceph.rbd("create", "vms/cut", "--size", "8M")
    run(cluster, f"vm add {with_nvram(lab, 'cut', ceph.disk_xml('cut'))} --stopped")
    run(cluster, "vm start cut host2")
    vm = Firmware(cluster, "cut")
    vm.write("first")
    vm.restart("host2")
    sh(lab, "host2", f"ip route add blackhole {MONITOR}")
    try:
        vm.write("later")
        run(cluster, "vm stop cut --force")
        assert "will set them aside" in run(cluster, "vm start cut host1") and vm.word() == "first"
    finally:
        sh(lab, "host2", f"ip route del blackhole {MONITOR}")
    ceph.wait_storage("shown")
    wait_until(lambda: cluster.vms()["cut"]["protection"] == "protected", PATIENCE, "host2 has read the copy", step=1)
    run(cluster, "vm migrate cut host2")
    assert vm.word() == "first" and vm.sh(f"grep -l later {vm.nvram()}.replaced*")
    run(cluster, "vm stop cut --force")


def test_an_image_of_the_same_name_in_another_ceph_is_left_alone(all_kinds):
    cluster, lab, ceph = all_kinds.cluster, all_kinds.lab, all_kinds.ceph
    other = Ceph(cluster, second=True)
    for host in lab.hosts:
        lab.exec(host, "virsh", "secret-undefine", SECRET, check=False)
    other.run("secret", *lab.hosts)
    ceph.rbd("create", "vms/twin", "--size", "1M")
    path = other.guest("twin", host=f"name='{SECOND_MONITOR}' port='3300'")
    run(cluster, f"vm add {path} --stopped")
    all_kinds.backups.take("twin")
    for line in "vm restore twin --replace --yes", "vm remove twin --delete-disks --yes", f"vm add {path} --stopped":
        run(cluster, line)
    assert "twin" in ceph.images()
    refused(cluster, "two Ceph clusters", "vm", "snapshot-create", "twin", "one", "--wait")
    assert "two Ceph clusters" in other.try_storage(monitors=SECOND_MONITOR).stderr
    ceph.add_storage(monitors=f"{MONITOR}:3300")
    run(cluster, "vm remove twin --delete-disks --yes")
    cluster.empty_trash()
    assert "twin" in ceph.images() and not other.images()
    for host in lab.hosts:
        lab.exec(host, "virsh", "secret-undefine", SECRET)


def test_the_stored_copy_in_a_pool_is_taken_over(all_kinds):
    all_kinds.ceph.run("do", "/usr/bin/python3", HERE.parent / "integration/pool_copy.py", bindir(), MONITOR)


def test_status_warns_of_a_pool_that_is_down_in_part(all_kinds):
    """One placement group is given to an OSD that has never run."""
    def warns():
        return "a part of pool vms does not answer" in all_kinds.cluster.run("status", check=False).stdout

    ceph = all_kinds.ceph
    probed = {json.loads(ceph.ceph("osd", "map", "vms", "hvcluster-probe", "--format=json"))["pgid"]}
    group = min({"1.0", "1.1"} - probed)
    for line in f"new {uuid.uuid4()}", "crush add osd.1 0.00002 root=default", "in 1", "set-require-min-compat-client luminous":
        ceph.ceph("osd", *line.split())
    ceph.ceph("osd", "pg-upmap", group, 1)
    wait_until(warns, PATIENCE, "the warning", step=1)
    ceph.wait_storage("shown")

    # While the manager stands still, only Ceph's last report says that the group is down.
    ceph.ceph("config", "set", "global", "mon_pg_stuck_threshold", 1)
    ceph.ceph("config", "set", "global", "mon_mgr_beacon_grace", 3600)
    ceph.run("start", "mgr")
    wait_until(lambda: f"pg {group} is stuck" in ceph.ceph("health", "detail"), PATIENCE, "Ceph's report", step=2)
    ceph.run("hang", "mgr")
    ceph.ceph("osd", "rm-pg-upmap", group)
    ceph.objects()
    ceph.add_storage(monitors=f"{MONITOR}:6789")        # the hosts look anew
    assert warns()
    ceph.run("unhang", "mgr")
    wait_until(lambda: not warns(), PATIENCE, "the end of the warning", step=1)
