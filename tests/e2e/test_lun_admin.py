# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands for shared LUNs: bad input, growth, take-over and repair."""

import os
import struct
import subprocess
import time

import pytest

from labkit import PATIENCE, wait_until
from local_disks import refused
from lun_lab import PLACE, active, add_storage, leave_free, lun_file, lvm, volumes, wwid
from moved_disks import sources
from test_recover import FAR, PASSWORD, add, do, prepare, sums, write

MIB = 1 << 20
ADD = ("storage", "add", "san", "--lun", wwid())
VMFS = struct.pack("<II", 0xc001d00d, 6)
MBR = struct.pack("<4xB3xII48xH", 0xfb, 2048, 100000, 0xaa55)
pytestmark = [pytest.mark.hosts(2), pytest.mark.luns(3, mib=1024)]


def overwrite(lab, at, data, number=1):
    with lun_file(lab, number).open("r+b") as file:
        file.seek(at)
        file.write(data)
        file.flush()
        os.fsync(file.fileno())


def head(lab):
    with lun_file(lab).open("rb") as file:
        return file.read(4 * MIB)


def blank(lab, mib=1024):
    subprocess.run(["fallocate", "--punch-hole", "--length", f"{mib}M", lun_file(lab)], check=True)


def enlarge(lab, number, host):
    os.truncate(lun_file(lab, number), 2048 * MIB)
    lab.exec(host, "losetup", "--set-capacity", f"/dev/lun{number}")


def map_lun(lab, host, name, device):
    lab.exec(host, "ln", "-sf", f"/dev/lun{device}", f"/dev/disk/by-id/scsi-{wwid(name)}")


def states(cluster):
    return [lun["state"] for lun in cluster.json("storage", "luns")["luns"]]


def san(cluster):
    return next((storage for storage in cluster.json("storage", "list")["storages"] if storage["name"] == "san"), None)


def checksum(lab):
    return lab.exec("host2", "sha256sum", f"{PLACE}/data.img").stdout


def write_data(lab):
    lab.exec("host1", "dd", "if=/dev/urandom", f"of={PLACE}/data.img", "bs=1M", "count=6", "conv=fsync")
    return checksum(lab)


def create(cluster, name):
    cluster.run("vm", "create", name, "--storage", "san", "--disk", "8M", "--memory", "32M", "--stopped", "--wait")


def write_layer(cluster, name):
    """Takes the snapshot "old", and writes to the overlay, which is returned."""
    cluster.run("vm", "snapshot", "create", name, "old", "--wait")
    overlay = sources(cluster, name)["vda"]
    cluster.lab.exec("host1", "qemu-io", "-c", "write -P 7 0 64k", overlay)
    return overlay


def array_snapshot(lab, file):
    subprocess.run(["cp", "--sparse=always", lun_file(lab), file], check=True)


def roll_back(cluster, file):
    subprocess.run(["fallocate", "--punch-hole", "--length", "1G", lun_file(cluster.lab)], check=True)
    subprocess.run(["dd", f"if={file}", f"of={lun_file(cluster.lab)}", "bs=1M", "conv=notrunc,sparse,fsync"], check=True)
    wait_until(lambda: all(host["state"] == "fails" for host in san(cluster)["hosts"]), PATIENCE, "the storage is refused")


def repair(cluster):
    wait_until(lambda: not any(active(cluster.lab, host) for host in cluster.lab.hosts), PATIENCE, "the hosts give the volumes back")
    return cluster.run("storage", "repair", "san", "--yes").stderr


def become_a_new_cluster(lab, cluster):
    for host in lab.hosts:
        lab.forbid_restart(host, "clusterd")
        lab.signal(host, "clusterd")
        lab.exec(host, "sh", "-c", "rm -rf /var/lib/hvcluster/*")
    lab.off(*lab.hosts)
    lab.on(*lab.hosts)
    cluster.wait_settled()


def test_a_lun_with_data_or_a_user_is_refused(lab, cluster):
    def left_alone(text):
        before = head(lab)
        refused(cluster, text, *ADD)
        untouched = head(lab) == before
        assert untouched and not san(cluster) and states(cluster) == ["used", "free", "free"]
        blank(lab)

    for text, parts in (("VMFS", {MIB: VMFS}), ("VMFS", {446: MBR, 2 * MIB: VMFS}), ("partition table", {446: MBR}),
                        ("without a known signature", {3 * MIB: b"x"})):
        for at, data in parts.items():
            overwrite(lab, at, data)
        left_alone(text)
    lvm(lab, "pvcreate", "/dev/lun1")
    left_alone("physical volume of LVM")
    lab.exec("host1", "sbd", "-d", "/dev/lun1", "create")
    left_alone("sbd")
    lab.exec("host2", "mkfs.ext4", "-qF", "/dev/lun1")
    left_alone("ext4")
    hold = "import os; os.open('/dev/lun1', os.O_EXCL); print(flush=True); os.read(0, 1)"
    with subprocess.Popen(lab.command("host2", "python3", "-c", hold), stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        left_alone("on host2 it is mounted, or held")
        refused(cluster, "on host2", *ADD, "--hosts", "host1")
    cluster.run("storage", "add", "raw", "/dev/lun1")
    left_alone("device of storage raw")
    refused(cluster, "not on a shared LUN", "storage", "grow", "raw")
    refused(cluster, "another kind", "storage", "set", "raw", "--thin")
    cluster.run("storage", "remove", "raw")
    assert cluster.json(*ADD[:-1], f"naa.{wwid()[1:]}", "--dry-run")["dry_run"] and not san(cluster)
    refused(cluster, "no storage to take over", *ADD, "--take-over", "--yes")
    refused(cluster, "no host sees", *ADD[:-1], wwid(9))
    refused(cluster, "takes no PATH", *ADD, "/srv/vms")
    refused(cluster, "no host 'host9'", *ADD, "--hosts", "host9")
    cluster.run("vm", "add", *lab.mkguest("db", tiny=True), "--stopped", "--wait")
    cluster.run("disk", "attach", "db", f"/dev/disk/by-id/scsi-{wwid()}", "--wait")
    left_alone("disk of VM db")


def test_different_luns_under_one_name(lab, cluster):
    map_lun(lab, "host2", 1, 2)
    refused(cluster, "missing on host2", *ADD[:-1], wwid(2))
    refused(cluster, "names different LUNs", *ADD[:-1], "/dev/lun2")
    refused(cluster, "the labels differ", *ADD)
    assert states(cluster)[0] == "differs"
    refused(cluster, "the labels differ", "storage", "repair", "san")
    enlarge(lab, 3, "host2")
    refused(cluster, "host1 sees 1024 MiB and host2 sees 2048 MiB", "storage", "add", "other", "--lun", wwid(3))
    map_lun(lab, "host2", 1, 1)
    add_storage(cluster)
    assert states(cluster) == ["storage", "free", "differs"]


def test_answers_name_cause_and_next_step(lab, cluster):
    assert "each snapshot" in str(cluster.json(*ADD, "--full-size")["notices"])
    assert "not grown" in cluster.run("storage", "grow", "san").stdout
    refused(cluster, "cannot keep backups", "backups", "target", "add", "safe", "san")
    assert "backups" not in lab.exec("host1", "ls", PLACE).stdout
    refused(cluster, "storage grow san", "vm", "create", "big", "--memory", "64M", "--disk", "100G", "--storage", "san", "--wait")


def test_a_new_image_removes_what_a_power_cut_has_left(lab, cluster):
    def add_image(name):
        lab.exec("host1", "qemu-img", "create", "-f", "qcow2", f"/srv/vms/{name}", "8M")
        cluster.run("image", "add", f"/srv/vms/{name}", "--storage", "san", host="host1")

    cluster.run(*ADD)
    add_image("one.qcow2")
    left = lab.exec("host1", "find", PLACE, "-name", "one.qcow2", "-printf", "%h").stdout + "/.hvcluster-unfinished-"
    assert left.startswith(PLACE)
    lab.exec("host2", "sh", "-ec", f"head -c 3M /dev/urandom | tee {left}old >{left}new; touch -d '1 hour ago' {left}old")
    add_image("two.qcow2")
    assert lab.exec("host1", "sh", "-c", f"ls {left}*").stdout.split() == [left + "new"]


def test_growth_and_a_lost_path(lab, cluster):
    assert "thin-volumes" in [notice["code"] for notice in cluster.json(*ADD)["notices"]]
    data = write_data(lab)
    assert not cluster.json(*ADD)["changed"]
    refused(cluster, "storage grow san", *ADD[:-1], wwid(2))
    refused(cluster, "belongs to storage san", "storage", "add", "other", "--lun", wwid())
    size = cluster.json("storage", "grow", "san")["size_bytes"]
    enlarge(lab, 1, "host1")
    refused(cluster, "not all hosts see its new size", "storage", "grow", "san")
    enlarge(lab, 1, "host2")
    assert cluster.json("storage", "grow", "san")["size_bytes"] == size + 1024 * MIB
    overwrite(lab, MIB, VMFS, 3)
    refused(cluster, "VMFS", "storage", "grow", "san", "--lun", wwid(3))
    for host in lab.hosts:
        lab.exec(host, "losetup", "--sector-size", "4096", "/dev/lun2")
    refused(cluster, "sectors", "storage", "grow", "san", "--lun", wwid(2))
    assert san(cluster)["source"] == wwid()
    for host in lab.hosts:
        lab.exec(host, "losetup", "--sector-size", "512", "/dev/lun2")
    for host in lab.hosts:
        grown = cluster.json("storage", "grow", "san", "--lun", wwid(2), host=host)
        assert grown["luns"] == [wwid(1), wwid(2)] and grown["size_bytes"] > size + 1900 * MIB
    assert checksum(lab) == data

    report = cluster.run("check", check=False).stdout
    assert report.count("lun-single-path") == 4 and PLACE not in report and "storage-missing" not in report, report
    time.sleep(5)       # a host counts its paths every 5 s
    lab.exec("host2", "rm", f"/dev/disk/by-id/scsi-{wwid()}")
    wait_until(lambda: all(f"{code}: host2" in cluster.run("check", check=False).stdout for code in ("lun-path-lost", "storage-missing")),
               PATIENCE, "the findings")


def test_only_the_word_formats_or_takes_over(lab, cluster):
    (lab.shared / "san.yaml").write_text(f"storages:\n  san: {{path: lun, luns: [naa.{wwid()[1:]}], full_size: true}}\n")
    assert "formats a blank one" in cluster.run("apply", "/srv/vms/san.yaml").stderr
    assert not any(head(lab))
    add_storage(cluster)
    cluster.run("storage", "grow", "san", "--lun", wwid(2))
    data = write_data(lab)
    (lab.shared / "san.yaml").write_text(cluster.run("export").stdout)
    assert not cluster.json("apply", "/srv/vms/san.yaml")["changed"]
    cluster.run("storage", "set", "san", "--thin")
    assert not san(cluster)["full_size"]
    cluster.run("apply", "/srv/vms/san.yaml")
    cluster.run("config", "save", "/srv/vms/saved")

    cluster.run("storage", "remove", "san")
    assert states(cluster) == ["foreign", "foreign", "free"]
    refused(cluster, "--take-over", *ADD)
    refused(cluster, "--yes", *ADD, "--take-over")
    refused(cluster, "is named san", "storage", "add", "other", "--lun", wwid(), "--take-over", "--yes")
    refused(cluster, "name its first one", *ADD[:-1], wwid(2), "--take-over", "--yes")
    add_storage(cluster, "--take-over", "--yes", "--hosts", "host2")
    assert san(cluster)["source"] == f"{wwid(1)},{wwid(2)}" and checksum(lab) == data

    become_a_new_cluster(lab, cluster)
    assert not san(cluster)
    assert "--take-over" in cluster.run("config", "restore", "/srv/vms/saved", "--yes").stderr
    refused(cluster, "another cluster", *ADD)
    assert not any(host["usable"] for host in san(cluster)["hosts"])
    add_storage(cluster, "--take-over", "--yes")
    assert san(cluster)["full_size"] and checksum(lab) == data


def test_a_host_without_the_storage_gives_its_lun_to_no_guest(lab, cluster):
    add_storage(cluster, "--hosts", "host2")
    cluster.run("vm", "add", *lab.mkguest("web", tiny=True), "--stopped")
    cluster.run("vm", "start", "web", "host1", "--wait")
    refused(cluster, "is a LUN of storage san", "disk", "attach", "web", "/dev/lun1", "--skip-host-check")
    cluster.run("storage", "remove", "san")
    cluster.run("disk", "attach", "web", "/dev/lun1", "--skip-host-check")


def test_repair_after_damage(lab, cluster):
    add_storage(cluster)
    data, before = write_data(lab), volumes(lab).keys()
    overwrite(lab, 0, b"x" * (2 * MIB))
    refused(cluster, "storage repair", "storage", "grow", "san")
    assert cluster.json("storage", "repair", "san", "--dry-run")["would_change"]
    cluster.json("storage", "repair", "san")
    assert volumes(lab).keys() == before and checksum(lab) == data

    blank(lab, 128 + int(lvm(lab, "lvs", "--noheadings", "--units", "b", "--nosuffix", "-o", "size", "-S", "name=catalog")) // MIB)
    refused(cluster, "not formatted again", *ADD)
    refused(cluster, "--from-copy", "storage", "repair", "san")
    refused(cluster, "--yes", "storage", "repair", "san", "--from-copy")
    cluster.run("storage", "repair", "san", "--from-copy", "--yes")
    assert volumes(lab).keys() == before and checksum(lab) == data
    wait_until(lambda: lab.exec("host1", "od", "-An", f"{PLACE}/.hvcluster-storage").stdout, PATIENCE, "the storage has a new marker")
    lab.exec("host1", "touch", f"{PLACE}/latest")
    wait_until(lambda: not lab.exec("host1", "grep", "-q", "latest", "/var/lib/hvcluster/luns/san", check=False).returncode, PATIENCE,
               "the host's copy is current")

    overwrite(lab, 0, b"x" * (150 * MIB))
    refused(cluster, "unknown data", "storage", "repair", "san", "--from-copy", "--yes")
    with lun_file(lab).open("rb") as file:
        assert file.read(132 * MIB).count(b"x") == 132 * MIB
    cluster.run("storage", "repair", "san", "--from-copy", "--force", "--yes")
    assert volumes(lab).keys() == before and checksum(lab) == data


def test_a_rollback_names_the_vms_whose_files_are_newer(lab, cluster, tmp_path):
    add_storage(cluster)
    for name in "db", "web", "mail", "dns", "app":
        create(cluster, name)
    overlay = write_layer(cluster, "mail")
    write_layer(cluster, "app")
    cluster.run("vm", "snapshot", "create", "app", "new", "--wait")
    array_snapshot(lab, tmp_path / "then")
    cluster.run("vm", "snapshot", "delete", "app", "old", "--yes", "--wait")
    cluster.run("disk", "compact", "db", "vda", "--wait")
    cluster.run("vm", "snapshot", "delete", "mail", "old", "--yes", "--wait")
    cluster.run("vm", "start", "web", "dns", "--wait")
    cluster.run("vm", "save", "dns", "--wait")
    assert "VM web" in cluster.run("storage", "repair", "san", "--dry-run").stderr
    roll_back(cluster, tmp_path / "then")
    for option in "--dry-run", "--yes":
        done = cluster.run("storage", "repair", "san", option, check=False)
        assert done.returncode == 4 and f"hvcluster storage {PLACE}" in done.stderr, done
    cluster.run("vm", "stop", "web", "--force", "--wait")
    said = repair(cluster)
    assert "VM db cannot start" in said and "VM mail" in said and overlay in said and "vm discard dns" in said and "VM web" not in said
    assert "VM db lacks the file" in cluster.run("storage", "show", "san").stdout
    cluster.run("vm", "start", "web", "--wait")
    xml = cluster.run("vm", "show", "mail", "--xml").stdout
    (lab.shared / "mail.xml").write_text(xml.replace(sources(cluster, "mail")["vda"], overlay))
    cluster.run("vm", "edit", "mail", "/srv/vms/mail.xml", "--yes")
    cluster.run("vm", "start", "mail", "app", "--wait")
    for name in "mail", "app":
        read = 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "read -q -P 7 0 64k"'
        assert not lab.exec(lab.guests()[name][0], "virsh", "qemu-monitor-command", name, "--hmp", read).stdout.strip()


def test_no_command_passes_on_a_base_that_a_rollback_has_outdated(lab, cluster, tmp_path):
    add_storage(cluster)
    cluster.run("backups", "target", "add", "nas", "/srv/vms/nas")
    create(cluster, "db")
    create(cluster, "web")
    overlay = write_layer(cluster, "db")
    array_snapshot(lab, tmp_path / "then")
    cluster.run("vm", "snapshot", "delete", "db", "old", "--yes", "--wait")
    roll_back(cluster, tmp_path / "then")
    repair(cluster)
    for words in ("vm start db", "vm backup db", "vm clone db twin", "vm snapshot create db new", "vm export db /srv/vms/db.tar",
                  "vm template db", "disk move db vda /srv/vms", "disk compact db vda"):
        for option in "--dry-run", "--wait":
            done = cluster.run(*words.split(), option, check=False)
            assert done.returncode == 4 and overlay in done.stderr and "--ignore-images" in done.stderr, done
    cluster.run("vm", "backup", "db", "--ignore-images", "--wait")

    cluster.run("backups", "job", "add", "yearly", "--all", "--schedule", "yearly", "--keep-last", 1)
    cluster.run("backups", "job", "run", "yearly")
    wait_until(lambda: "(job yearly): restore point" in cluster.run("op", "history").stdout, PATIENCE, "the backup of web", step=1)
    wait_until(lambda: overlay in cluster.run("backups", "status", "db").stdout, PATIENCE, "the refusal of db", step=1)
    for option in "--dry-run", "--wait":
        done = cluster.run("storage", "drain", "san", "--to", "/srv/vms", option, check=False)
        assert done.returncode == 4 and overlay in done.stdout, done
    assert sources(cluster, "db")["vda"].startswith(PLACE) and sources(cluster, "web")["vda"].startswith("/srv/vms/")
    cluster.run("disk", "move", "db", "vda", "/srv/vms", "--ignore-images", "--wait")


def test_a_rollback_is_not_accepted_under_memory_that_was_saved_elsewhere(lab, cluster, tmp_path):
    add_storage(cluster)
    for name in "db", "web":
        cluster.run("vm", "create", name, "--folder", "/srv/vms", "--disk", "8M", "--memory", "32M", "--stopped", "--wait")
        cluster.run("disk", "add", name, "8M", "--storage", "san", "--wait")
    array_snapshot(lab, tmp_path / "then")
    cluster.run("vm", "start", "db", "web", "--wait")
    cluster.run("vm", "save", "db", "web", "--wait")
    create(cluster, "new")
    roll_back(cluster, tmp_path / "then")
    wait_until(lambda: not any(active(lab, host) for host in lab.hosts), PATIENCE, "the hosts give the volumes back")
    for option in "--dry-run", "--yes":
        refused(cluster, "vm discard db", "storage", "repair", "san", option)
    cluster.run("vm", "discard", "db", "--yes")
    refused(cluster, "vm discard web", "storage", "repair", "san", "--yes")
    cluster.run("storage", "repair", "san", "--yes", "--force")
    cluster.run("vm", "start", "db", "--wait")
    assert cluster.vms()["web"]["state"] == "saved"


def test_a_vm_that_waits_for_a_rolled_back_lun_starts_on_its_latest_layer(lab, cluster, tmp_path):
    add_storage(cluster)
    create(cluster, "db")
    overlay = write_layer(cluster, "db")
    array_snapshot(lab, tmp_path / "then")
    cluster.run("vm", "snapshot", "delete", "db", "old", "--yes", "--wait")
    roll_back(cluster, tmp_path / "then")
    cluster.run("vm", "start", "db")
    repair(cluster)
    host = cluster.wait_running(["db"])["db"]["node"]
    assert os.path.basename(overlay) in lab.exec(host, "virsh", "domblklist", "db").stdout


def test_a_layer_that_a_rollback_has_brought_back_is_not_skipped(lab, cluster, tmp_path):
    add_storage(cluster)
    create(cluster, "db")
    base, middle = sources(cluster, "db")["vda"], write_layer(cluster, "db")
    cluster.run("vm", "snapshot", "create", "db", "new", "--wait")
    top = sources(cluster, "db")["vda"]
    array_snapshot(lab, tmp_path / "then")
    cluster.run("vm", "snapshot", "delete", "db", "old", "--yes", "--wait")
    roll_back(cluster, tmp_path / "then")
    repair(cluster)
    refused(cluster, middle, "vm", "snapshot", "revert", "db", "new", "--yes", "--wait")
    lab.exec("host1", "sh", "-ec", f"qemu-img commit -d -b {base} {middle}; qemu-img rebase -u -F qcow2 -b {base} {top}; rm {middle}")
    cluster.run("vm", "snapshot", "revert", "db", "new", "--yes", "--wait")
    lab.exec("host1", "qemu-io", "-r", "-c", "read -q -P 7 0 64k", sources(cluster, "db")["vda"])


def test_a_rollback_names_the_clones_on_other_storages(lab, cluster, tmp_path):
    add_storage(cluster)
    create(cluster, "base")
    array_snapshot(lab, tmp_path / "then")
    lab.exec("host1", "qemu-io", "-c", "write -P 7 0 64k", sources(cluster, "base")["vda"])
    cluster.run("vm", "template", "base", "--wait")
    cluster.run("vm", "clone", "base", "web", "--folder", "/srv/vms", "--wait")
    cluster.run("storage", "grow", "san", "--lun", wwid(2))
    roll_back(cluster, tmp_path / "then")
    said = repair(cluster)
    assert "VM web" in said and "VM base" not in said, said
    assert f"--lun {wwid(2)}" in said and f"--lun {wwid(1)}" not in said, said


def test_a_host_that_cannot_write_to_the_lun_is_named_and_gets_no_vm(lab, cluster):
    def findings():
        return cluster.run("status").stdout.count("no longer takes writes"), cluster.run(*move, "--dry-run", check=False).returncode

    move = "vm", "migrate", "db", "host2"
    add_storage(cluster)
    create(cluster, "db")
    cluster.run("vm", "start", "db", "host1", "--wait")
    try:
        lab.exec("host2", "blockdev", "--setro", "/dev/lun1")
        wait_until(lambda: all(findings()), PATIENCE, "status and the plan tell of it", step=1)
    finally:
        lab.exec("host2", "blockdev", "--setrw", "/dev/lun1")
    wait_until(lambda: not any(findings()), PATIENCE, "both are content", step=1)
    cluster.run(*move, "--wait")


def test_a_dry_run_promises_no_trash_on_a_full_storage(lab, cluster):
    remove = "vm", "remove", "db", "--delete-disks"
    add_storage(cluster)
    cluster.run("settings", "set", "trash_days", "3")
    create(cluster, "db")
    assert "deleted at once" not in cluster.run(*remove, "--dry-run").stdout
    leave_free(lab, 100 * MIB)
    wait_until(lambda: "deleted at once" in cluster.run(*remove, "--dry-run").stdout, PATIENCE, "the dry run tells", step=1)
    cluster.run(*remove, "--yes", "--wait")
    wait_until(lambda: not volumes(lab).keys() - {"v" + lab.exec("host1", "stat", "-c", "%i", f"{PLACE}/ballast").stdout.strip()},
               PATIENCE, "the disk is deleted")


def test_recover_keeps_the_disks_once_the_lun_is_taken_over(lab, cluster):
    prepare(lab, cluster)
    add_storage(cluster)
    add(cluster, "db", (PLACE,))
    do(cluster, "vm start db --wait", "backups job run nightly --wait", f"storage grow san --lun {wwid(2)}", "storage repair san")
    refused(cluster, "db is not", "storage", "repair", "san", "--from-copy", "--yes")
    do(cluster, "vm stop db --force --wait")
    write(cluster, "db", 9)
    newer = sums(cluster)
    become_a_new_cluster(lab, cluster)
    recover = "recover", FAR, *PASSWORD, "--off", lab.name, "--yes"
    refused(cluster, "--take-over", *recover)
    assert not any(host["usable"] for host in san(cluster)["hosts"]) and not lab.guests()
    add_storage(cluster, "--take-over", "--yes")
    done = cluster.run(*recover, check=False)
    assert sums(cluster) == newer and not lab.guests(), done.stdout + done.stderr
    do(cluster, "vm start db --wait")


def test_an_array_is_saved_applied_and_keeps_its_secret(lab, cluster):
    """No array answers at these portals. test_lun_kernel.py has one."""
    def portals():
        return [array["portals"] for array in cluster.json("array", "list")["arrays"]]
    secret = "a.secret-0f-the=array"
    lab.exec("host1", "sh", "-ec", f"umask 077; echo {secret} >/run/chap")
    add = "array", "add", "big", "--portals", "127.0.0.1:1,[::1]:2", "--chap-user", "hv", "--chap-secret-file", "/run/chap"
    cluster.run(*add, "--dry-run")
    assert cluster.run(*add, check=False).returncode and not portals()
    cluster.run(*add, "--force")
    wait_until(lambda: cluster.run("status", "--json", check=False).stdout.count("array-login-failed") == 2, PATIENCE, "the condition")
    lab.exec("host1", "sh", "-ec", "cd /run; hvcluster export >all.yaml; hvcluster config save saved; hvcluster debug bundle bundle.tgz")
    assert secret not in lab.exec("host1", "sh", "-ec", "cat /run/all.yaml; tar -xOf /run/bundle.tgz | tr -cd '[:print:]'").stdout
    lab.exec("host1", "sh", "-ec", "grep -q chap_user /run/all.yaml; sed -i 's/127.0.0.1:1/127.0.0.1:7/' /run/all.yaml")
    assert "127.0.0.1:7" in cluster.run("apply", "/run/all.yaml", "--dry-run", check=False).stdout
    cluster.run("array", "remove", "big")
    wait_until(lambda: "array-login-failed" not in cluster.run("status", "--json", check=False).stdout, PATIENCE, "its end")
    cluster.run("config", "restore", "/run/saved", "--yes")
    assert portals() == [["127.0.0.1:1", "[::1]:2"]]
