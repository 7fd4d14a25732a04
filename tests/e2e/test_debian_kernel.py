"""Emulated machines with Debian's own kernel: AppArmor confines QEMU, cgroups limit it, and its disks are on NFS."""

import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from ceph_lab import Ceph
from labkit import Cluster, wait_until
from machines import packages

pytestmark = [pytest.mark.emulated, pytest.mark.plain]

VM = "web"
SLOW = 900      # seconds
TOKEN_MS = 20000
DISKS = "vda", "vdb"


class Site:
    def __init__(self, lab):
        self.lab, self.cluster = lab, Cluster(lab)
        self.written = 0

    def sh(self, host, script):
        return self.lab.exec(host, "sh", "-ec", script, timeout=SLOW).stdout

    def run(self, *words, **kwargs):
        print("hvcluster", *words, flush=True)
        return self.cluster.run(*words, timeout=SLOW, **kwargs)

    def on_each(self, work):
        """Calls work(host) for all hosts at once."""
        with ThreadPoolExecutor() as pool:
            return list(pool.map(work, self.lab.hosts))

    def host(self):
        [host] = self.lab.guests()[VM]
        return host

    def write(self):
        """QEMU fills the next 64 KiB of each disk with their number."""
        self.written += 1
        lines = [f"qemu-monitor-command {VM} --hmp 'qemu-io -d /machine/peripheral/virtio-disk{i}/virtio-backend \"{command}\"'"
                 for i in range(len(DISKS)) for command in (f"write -P {self.written} {self.written * 64}k 64k", "flush")]
        assert not self.lab.exec(self.host(), "virsh", ";".join(lines), timeout=SLOW).stdout.strip()

    def files(self):
        return [disk["source"] for disk in self.cluster.json("disk", "list", VM)["disks"] if disk["target"] in DISKS]

    def assert_data(self):
        reads = [word for n in range(1, self.written + 1) for word in ("-c", f"read -q -P {n} {n * 64}k 64k")]
        for file in self.files():
            self.lab.exec(self.host(), "qemu-io", "-r", "-U", "-t", "none", *reads, file, timeout=SLOW)

    def of_qemu(self, file):
        return self.sh(self.host(), f"cat /proc/$(cat /run/libvirt/qemu/{VM}.pid)/{file}")

    def denied(self):
        """The files that the VM's profile forbids it to write. It is confined by that profile, and runs as libvirt-qemu."""
        profile = re.fullmatch(r"(libvirt-\S+) \(enforce\)\n", self.of_qemu("attr/current"))[1]
        assert "Uid:\t0\t" not in self.of_qemu("status")
        return set(re.findall(r'deny "(.*)" w', self.sh(self.host(), f"cat /etc/apparmor.d/libvirt/{profile}.files")))


def set_up(site, token_ms=TOKEN_MS):
    lab, cluster = site.lab, site.cluster

    def prepare(host):
        site.sh(host, "echo Optimize=no-expr-simplify >>/etc/apparmor/parser.conf")     # halves the time for a profile
        lab.install(host, *packages().glob("hvcluster_*.deb"), timeout=SLOW)
        site.sh(host, "virsh capabilities >/dev/null")      # the first time takes longer than `join` waits
        site.sh(host, "ip link add br7 up type bridge; ip link add link eth0 name eth0.7 up master br7 type vlan id 7")
    site.on_each(prepare)
    site.run("init", "lab", "--yes", "--address", "10.77.0.1", "--watchdog", "none")
    # By default an idle token goes round 30 times after each message, which takes a third of an emulated core.
    timers = f"token: {token_ms}\\n    seqno_unchanged_const: 2"
    site.sh("host1", f"sed -i 's/token: .*/{timers}/' /etc/corosync/corosync.conf; corosync-cfgtool -R")
    site.run("set", "manager_grace_ms", "300000")
    site.run("set", "start_timeout_s", str(SLOW))       # AppArmor's parser is slow by emulation
    for i, host in enumerate(lab.hosts[1:], 2):
        site.run("join", "10.77.0.1", cluster.json("token")["token"], "--yes", "--address", f"10.77.0.{i}", "--watchdog", "none", host=host)
        cluster.wait_node(host, "online", SLOW)


def create_on_mounted_storage(site, server="10.77.1.201", version="4.2"):
    (site.lab.shared / "nas").mkdir()
    site.run("storage", "add", "nas", "/srv/nas", "--nfs", f"{server}:/vms/nas")

    def shown():
        hosts = site.cluster.json("storage", "show", "nas")["storages"][0]["hosts"]
        return [host["state"] for host in hosts] == ["shown"] * len(site.lab.hosts)
    wait_until(shown, SLOW, "all hosts have the storage", step=3)
    for host in site.lab.hosts:
        assert {"hard", f"vers={version}", "lookupcache=pos"} <= set(site.sh(host, "findmnt -no OPTIONS /srv/nas").strip().split(","))
    site.run("vm", "create", VM, "--memory", "32M", "--disk", "8M", "--disk", "8M", "--net", "br7", "--folder", "/srv/nas", "--wait")


def limits_reach_the_kernel(site):
    site.run("vm", "set", VM, "cpu_weight=300", "cpu_limit=80")
    site.run("nic", "set", VM, "1", "inbound=1M")
    scope = "/sys/fs/cgroup" + re.search(r"::(.*\.scope)", site.of_qemu("cgroup"))[1]
    weight, quota, period = site.sh(site.host(), f"cd '{scope}'; cat cpu.weight libvirt/cpu.max").split()
    assert (weight, int(quota) * 100 // int(period)) == ("300", 80)
    assert "htb" in site.sh(site.host(), "tc qdisc show")
    site.run("vm", "set", VM, "cpu_limit=unlimited")


def a_snapshot_merges_while_it_runs(site):
    originals = site.files()
    site.write()
    site.run("vm", "snapshot-create", VM, "one", "--wait")
    site.write()
    site.run("vm", "snapshot-create", VM, "two", "--wait")
    site.write()
    source = site.host()
    site.run("vm", "migrate", VM, "--wait")
    assert site.host() != source
    assert site.denied() >= set(originals), "the profile is written anew at the target"
    process = site.lab.run("guests")
    site.write()
    site.run("vm", "snapshot-delete", VM, "one", "--wait")      # neither file of this merge is the one that the guest writes to
    site.write()
    site.run("vm", "snapshot-delete", VM, "two", "--wait")
    site.write()
    assert (site.files(), site.lab.run("guests")) == (originals, process)
    assert not site.denied() & set(originals)
    site.assert_data()


def prepare_loss(site):
    """Returns the VM's host. Commands go to the other one from now on."""
    lost = site.host()
    [site.cluster.host] = set(site.lab.hosts) - {lost}
    site.run("set", "fence_timeout_s", str(SLOW))
    site.cluster.protect(login_timeout=120, shell_timeout=120, power_timeout=120)
    site.write()
    return lost


def the_failover_waits_for_the_lease(site):
    cluster, lost = site.cluster, prepare_loss(site)
    site.run("set", "nfs_lock_release", "off")
    site.lab.off(lost)
    wait_until(lambda: f"waits for the storage to drop {lost}'s lock" in site.run("status").stdout, SLOW, "the wait for the lock", step=5)
    wait_until(lambda: cluster.vms()[VM]["state"] == "running", SLOW, "the start", step=5)
    assert site.host() == cluster.host
    events = [event for event in cluster.json("events", "-n", 1000)["events"] if event["object"] == f"vm {VM}"]
    assert not any("failed" in str(event) for event in events), events
    site.write()
    site.assert_data()


def a_running_vm_is_backed_up_and_tested(site):
    """AppArmor lets QEMU make its socket and scratch files, and lets the test boot's QEMU read the point."""
    site.run("backups", "target", "add", "nas", "/srv/vms/backups")
    site.write()
    assert "(crash-consistent)" in site.run("vm", "backup", VM, "--wait").stdout
    site.run("backups", "test", VM, "--timeout", "1", "--wait", check=False)
    assert site.cluster.json("backups", "status", VM)["vms"][0]["test"]["result"] == "no-answer"


def a_copy_runs_from_its_backup(site):
    """AppArmor lets QEMU reach the point's server, and systemd does not end that with clusterd."""
    host = site.cluster.host
    site.sh(host, "head -c 1M /dev/urandom >/srv/vms/noise")
    site.run("vm", "stop", VM, "--force", "--wait")
    site.sh(host, f"qemu-io -c 'write -s /srv/vms/noise 4M 1M' {site.files()[0]}")
    site.run("vm", "backup", VM, "--wait")
    pack = site.sh(host, "ls -S /srv/vms/backups/*/data/*/*").split()[0]
    site.sh(host, f"cp {pack} /root/pack; dd if=/dev/zero of={pack} bs=16 seek=30000 count=1 conv=notrunc")     # holds the fill up
    site.run("vm", "restore", VM, "--as", "copy", "--folder", "/srv/vms", "--instant")
    wait_until(lambda: site.cluster.vms()["copy"]["state"] == "running", SLOW, "the copy runs", step=5)
    assert "(enforce)" in site.sh(host, "cat /proc/$(cat /run/libvirt/qemu/copy.pid)/attr/current")
    server = site.sh(host, "pgrep -fx '[^ ]*/vm-backup serve'")
    site.sh(host, "systemctl restart clusterd")
    assert site.sh(host, "pgrep -fx '[^ ]*/vm-backup serve'") == server
    assert "they need the backup no longer" not in site.run("events", check=False).stdout
    site.sh(host, f"dd if=/root/pack of={pack} conv=notrunc")
    wait_until(lambda: "they need the backup no longer" in site.run("events", check=False).stdout, SLOW, "the fill's end", step=5)
    site.run("vm", "stop", "copy", "--force", "--wait")
    site.sh(host, f"qemu-img compare {site.files()[0]} /srv/vms/copy-*/vda.qcow2")


@pytest.mark.hosts(2)
def test_a_vm_on_nfs_under_apparmor(lab):
    site = Site(lab)
    set_up(site)
    create_on_mounted_storage(site)
    a_snapshot_merges_while_it_runs(site)
    limits_reach_the_kernel(site)
    the_failover_waits_for_the_lease(site)


@pytest.fixture
def linux_lease(monkeypatch):
    monkeypatch.setenv("LAB_NFS_LEASE_S", "90")


@pytest.mark.hosts(2)
@pytest.mark.usefixtures("linux_lease")
def test_a_failover_on_nfs_does_not_wait_for_the_lease(lab):
    """The VM has disks on a server with only NFS 4.1, and on a mount from fstab."""
    site = Site(lab)
    cluster = site.cluster
    set_up(site, token_ms=10000)        # the proof must come well within the lease
    create_on_mounted_storage(site, "10.77.1.202", "4.1")
    site.run("disk", "move", VM, "vdb", "/srv/vms", "--wait")
    lost = prepare_loss(site)

    def forecast():
        return " ".join(site.run("what-if", "lose", lost).stdout.split())
    wait_until(lambda: "released at once" in forecast(), SLOW, "both servers know the host", step=5)
    assert re.search("released at once on: .*nas", site.run("check", check=False).stdout)
    lab.off(lost)
    # Each command takes the emulated host seconds, which would count as the failover's.
    site.sh(cluster.host, f"until [ -e /run/libvirt/qemu/{VM}.pid ]; do sleep 5; done")
    wait_until(lambda: cluster.report()["done"], SLOW, "the failover ends", step=5)
    report, events = cluster.report(), cluster.json("events", "-n", 1000)["events"]
    releases = [event["cause"] for event in events if event["from"] == "NFS locks"]
    print(*releases, f"the start began {(report['vms'][0]['began_us'] - report['fenced_us']) / 1e6:.1f} s after the proof", sep="\n")
    assert ["it has dropped the host's locks" in cause for cause in releases] == [True, True]
    assert not any(event["object"] == f"vm {VM}" and event["to"] == "waiting" for event in events), "the first start succeeds"
    assert site.host() == cluster.host
    site.write()
    site.assert_data()


@pytest.mark.hosts(1)
def test_backups_under_apparmor(lab):
    site = Site(lab)
    set_up(site)
    create_on_mounted_storage(site)
    a_running_vm_is_backed_up_and_tested(site)
    a_copy_runs_from_its_backup(site)


@pytest.mark.hosts(2)
def test_local_disks_under_apparmor(lab):
    """AppArmor lets QEMU write a move's new file, a migration's target, and the socket of the sender to a copy."""
    site = Site(lab)
    set_up(site)
    site.run("storage", "add", "own", "/var/lib/libvirt/images", "--local")
    site.run("vm", "create", VM, "--memory", "32M", "--disk", "8M", "--disk", "8M", "--folder", "/srv/vms", "--wait")
    first = site.host()
    for command in f"disk move {VM} all own --force", f"vm migrate {VM}", f"replica add {VM} {first}", f"vm migrate {VM}":
        site.write()
        site.run(*command.split(), "--wait")
    site.write()
    assert site.host() == first and not site.denied() & set(site.files())
    assert "only what the replica lacked" in " ".join(site.run("events").stdout.split())
    site.assert_data()


@pytest.mark.hosts(1)
def test_ceph_under_apparmor(lab):
    """AppArmor lets QEMU load librbd, also while it runs, and pass its memory to the pool and back."""
    site = Site(lab)
    set_up(site)
    ceph = Ceph(site.cluster)
    ceph.add_storage()
    site.run("backups", "target", "add", "nas", "/srv/vms/backups")
    site.run("vm", "create", VM, "--memory", "32M", "--disk", "8M", "--disk", "8M", "--folder", "/srv/vms", "--wait")
    for commands in ([f"disk move {VM} all ceph"], [f"vm backup {VM}"], [f"vm save {VM}", f"vm start {VM}"],
                     [f"vm snapshot-create {VM} one --with-memory", f"vm snapshot-delete {VM} one"], [f"disk move {VM} all /srv/vms"]):
        site.write()
        for command in commands:
            site.run(*command.split(), "--wait")
    site.write()
    assert not site.denied() & set(site.files()) and not ceph.images()
    site.assert_data()
