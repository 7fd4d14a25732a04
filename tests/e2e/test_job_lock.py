"""libvirt does not release a VM's job lock."""

import json
import time

import pytest

from backups import Backups, add_tiny, contents, write
from labkit import PATIENCE, wait_until
from support import restart_libvirtd

VM = "web"
CURE = "stop and start the VM"
pytestmark = pytest.mark.hosts(2)


def hosts(lab):
    [host] = lab.guests()[VM]
    return host, next(other for other in lab.hosts if other != host)


def block_jobs(lab, host):
    return json.loads(lab.exec(host, "virsh", "qemu-monitor-command", VM, '{"execute":"query-block-jobs"}').stdout)["return"]


def lose_backup_job(lab, cluster, host):
    """As if libvirtd died when QEMU had begun a backup, and the status file did not have its data yet."""
    files = f"/var/lib/libvirt/qemu/domain-{lab.exec(host, 'virsh', 'domid', VM).stdout.strip()}-{VM}/hvcluster-backup"
    (lab.shared / "job.xml").write_text(f"""<domainbackup mode='pull'><server transport='unix' socket='{files}.sock'/>
        <disks><disk name='vda' type='file'><scratch file='{files}.vda'/></disk></disks></domainbackup>""")
    lab.exec(host, "virsh", "backup-begin", VM, "/srv/vms/job.xml")
    assert block_jobs(lab, host)
    lab.signal(host, "libvirtd", "STOP")
    lab.exec(host, "sed", "-i", r"/<backups>/,/<\/backups>/d", f"/run/libvirt/qemu/{VM}.xml")
    restart_libvirtd(lab, cluster, host, "KILL")
    assert "backup job data missing" in lab.exec(host, "virsh", "domjobinfo", VM, check=False).stderr


def test_a_lost_backup_job_names_its_cure(lab, cluster):
    backups = Backups(cluster)
    add_tiny(cluster, VM)
    backups.take(VM)
    host, other = hosts(lab)
    lose_backup_job(lab, cluster, host)
    plan = cluster.run("vm", "migrate", VM, other, "--dry-run", check=False)
    assert plan.returncode and CURE in plan.stdout + plan.stderr
    for command in ("migrate", VM, other), ("save", VM), ("snapshot-create", VM, "one"), ("backup", VM):
        done = cluster.run("vm", *command, "--wait", check=False)
        assert done.returncode and CURE in done.stdout + done.stderr, command
        cluster.wait_running([VM])
    assert not block_jobs(lab, host), "the scratch file grows for ever"
    write(lab, VM, 7, 0)
    cluster.run("vm", "stop", VM, "--force", "--wait")
    cluster.run("vm", "start", VM, "--wait")
    assert backups.disk(backups.take(VM)) == contents(cluster, VM)
    cluster.run("vm", "migrate", VM, hosts(lab)[1], "--wait")


@pytest.mark.parametrize("verb, cancel", [("migrate", True), ("migrate", False), ("save", False)], ids=["cancel", "migrate", "save"])
def test_a_job_that_waits_for_the_lock_can_be_ended(lab, cluster, verb, cancel):
    def ops():
        return [op["id"] for op in cluster.status().get("ops", []) if op["kind"] == f"vm-{verb}"]
    add_tiny(cluster, VM)
    host, other = hosts(lab)
    lab.signal(host, "qemu-system-x86", "STOP")
    holder = lab.start(host, "virsh", "qemu-monitor-command", VM, '{"execute":"query-status"}')
    wait_until(lambda: "occupied" in lab.exec(host, "virsh", "domcontrol", VM).stdout, PATIENCE, "a call holds the lock")
    cluster.run("vm", verb, VM, *[other] * (verb == "migrate"))
    wait_until(ops, PATIENCE, f"the {verb} begins")
    time.sleep(1)       # the job reaches libvirtd, and waits there
    if cancel:
        [op] = ops()
        cluster.run("op", "cancel", str(op))
        wait_until(lambda: op not in ops(), PATIENCE, "the cancel takes effect")
    cluster.run("vm", "stop", VM, "--force", "--wait", timeout=3 * PATIENCE)
    assert VM not in lab.guests()
    holder.wait(PATIENCE)
