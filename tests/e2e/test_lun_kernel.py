# SPDX-License-Identifier: GPL-2.0-or-later
"""A shared LUN on emulated machines: Debian's kernel, iSCSI over two paths, multipathd, the device mapper, udev, systemd and AppArmor.

A lab takes minutes to come up, so each test has several steps.
"""

import re
import tempfile
import time
from pathlib import Path

import pytest

import numberer
from iscsi_array import CHAP_SECRET, PORTALS, WWID, Array
from labkit import wait_until
from lun_lab import DEVICES, LUN_MIB, PLACE, active, volumes
from machines import Reader
from test_debian_kernel import SLOW, VM, Site, set_up

pytestmark = [pytest.mark.emulated, pytest.mark.plain]

LUN = f"/dev/disk/by-id/dm-uuid-mpath-{WWID}"
SECTOR = 512
OUTAGE_S = 100
LATE_S = 180


def wait(condition, what):
    print("waiting:", what, flush=True)
    return wait_until(condition, SLOW, what, step=5)


class San(Site):
    def __init__(self, lab):
        super().__init__(lab)
        self.array = Array(lab)
        self.guest = numberer.Numberer(lab, VM, SLOW)
        self.guide = Reader(lab, "doc/guide/san.md", {"10.1.0.10": PORTALS[0], "10.2.0.10": PORTALS[1]})

    def prepare(self):
        self.array.start(LUN_MIB)
        self.guide.write("/etc/multipath.conf", *self.lab.hosts)
        self.on_each(lambda host: self.sh(host, f"echo InitiatorName=iqn.2000-01.test:{host} >/etc/iscsi/initiatorname.iscsi; "
                                                f"multipathd reconfigure; umask 077; echo {CHAP_SECRET} >/root/chap"))

    def connect(self):
        self.guide.type("login", SLOW)
        self.wait_paths()

    def wait_paths(self):
        wait(lambda: all(self.sh(host, "multipathd show paths").count("active ready") == 2 for host in self.lab.hosts), "two paths each")

    def add_storage(self):
        assert re.search(f"{WWID}.* free", self.run("storage", "luns").stdout)
        self.run("storage", "add", "san", "--lun", WWID)
        self.run("settings", "set", "vm_storage", "san")
        self.wait_storage()

    def storage_states(self):
        return {host["state"] for host in self.cluster.json("storage", "show", "san")["storages"][0]["hosts"]}

    def wait_storage(self):
        wait(lambda: self.storage_states() == {"shown"}, "all hosts have the storage")

    def protect(self):
        self.run("set", "fence_timeout_s", SLOW)
        self.cluster.protect(login_timeout=120, shell_timeout=120, power_timeout=120)

    def create_guest(self):
        # A guest of an emulated machine would take a third of its processor from the daemons.
        self.on_each(lambda host: self.sh(host, "systemctl set-property machine.slice CPUWeight=15"))
        numberer.make_image(self.lab.shared / "numberer.img")
        self.run("vm", "create", VM, "--memory", "32M", "--disk", numberer.DISK, "--image", "/srv/vms/numberer.img", "--wait")
        self.guest.listen(self.host())

    def migrate(self, target):
        """An emulated libvirt may need more than the target's 30 s for its first look at a guest. Nothing has moved then."""
        def moved():
            done = self.run("vm", "migrate", VM, target, "--wait", check=False)
            assert not done.returncode or "cannot open the disks: no answer" in done.stderr, done.stderr
            return not done.returncode
        wait(moved, "the migration")

    def other(self, host):
        return min(set(self.lab.hosts) - {host})

    def boot(self, host):
        return self.sh(host, "cat /proc/sys/kernel/random/boot_id")

    def lost_paths(self, code="lun-path-lost"):
        return [condition for condition in self.cluster.status()["conditions"] if condition["code"] == code]

    def segments(self):
        """[(length, place on the LUN)] of the guest's disk, in bytes, by the kernel's word."""
        table = self.sh(self.host(), f"dmsetup table $(stat -c '-j %Hr -m %Lr' {self.files()[0].replace(PLACE, DEVICES)})")
        return [(int(words[1]) * SECTOR, int(words[4]) * SECTOR) for words in map(str.split, table.splitlines())]

    def assert_records(self):
        """Reads the array's own file. Returns how many records each of the guest's boots has found."""
        acked = self.guest.acked
        with tempfile.TemporaryDirectory() as folder, self.array.file.open("rb") as lun:
            with Path(folder, "disk").open("wb") as image:
                for length, place in self.segments():
                    lun.seek(place)
                    image.write(lun.read(length))
            found = numberer.found_at_boots(Path(image.name), acked)
        print(f"the array has all {acked} records; the boots found {found}", flush=True)
        return found

    def assert_no_denial(self, host):
        assert not re.findall('.*apparmor="DENIED".*', self.sh(host, "dmesg"))

    def wait_failover(self, survivor):
        wait(lambda: self.sh(survivor, f"find /run/libvirt/qemu -name {VM}.pid"), "the start")
        acked = self.guest.acked
        wait(lambda: self.cluster.vms()[VM]["state"] == "running", "the guest runs")
        self.guest.listen(survivor)
        assert self.assert_records()[-1] >= acked


@pytest.fixture(name="san")
def hosts_with_the_storage(lab):
    san = San(lab)
    san.prepare()
    set_up(san)
    san.connect()
    san.add_storage()
    return san


@pytest.mark.hosts(3)
def test_45_creates_from_three_hosts(san):
    """Only the disks are made: probing 45 VMs' folders would keep emulated machines from all else."""
    san.on_each(lambda host: san.sh(host, f"for i in $(seq 15); do qemu-img create -q -f qcow2 {PLACE}/{host}-$i 8M; done"))
    for host in san.lab.hosts:
        named = san.sh(host, f"stat -c v%i {PLACE}/host*").split()
        assert len(named) == 45 and sorted(named) == sorted(volumes(san.lab, host, LUN))
    san.on_each(lambda host: san.sh(san.other(host), f"for disk in {PLACE}/{host}-*; do qemu-img check -q $disk; done"))


# ---- a guest's records

def the_disk_grows(san):
    before = san.segments()
    wait(lambda: san.guest.writes(64) or san.segments() != before, "growth")
    return sum(length for length, _ in before)


def a_snapshot_migrates_and_merges(san):
    """The target maps the base read-only, and makes it writable while QEMU has it open."""
    source, originals = san.host(), san.files()
    target = san.other(source)
    san.run("vm", "snapshot-create", VM, "one", "--wait")
    san.guest.writes()
    san.migrate(target)
    san.guest.listen(target)
    wait(lambda: "hvcluster" not in san.sh(source, "dmsetup ls"), "the source has no device")
    base = originals[0].replace(PLACE, DEVICES)
    assert base in san.denied() and san.sh(target, f"blockdev --getro {base}") == "1\n"
    san.run("vm", "snapshot-delete", VM, "one", "--wait")
    san.guest.writes()
    assert san.files() == originals


def each_path_is_lost(san):
    host = san.host()
    for portal in PORTALS:
        san.array.cut(host, (portal,))
        [condition] = wait(san.lost_paths, "the condition")
        assert host in str(condition) and "1 of 2 paths left" in str(condition)
        san.guest.writes()
        san.array.restore()
        wait(lambda: not san.lost_paths(), "the condition ends")


def the_power_is_cut(san):
    lost = san.host()
    san.cluster.host = san.other(lost)
    san.assert_no_denial(lost)
    san.lab.off(lost)
    san.wait_failover(san.cluster.host)
    san.assert_no_denial(san.cluster.host)


@pytest.mark.hosts(2)
def test_a_guest_lacks_no_record(san):
    san.protect()
    san.create_guest()
    first_size = the_disk_grows(san)
    a_snapshot_migrates_and_merges(san)
    each_path_is_lost(san)
    wait(lambda: san.guest.acked * numberer.STRIDE > first_size, "records beyond the first size")
    assert san.assert_records() == [0]
    the_power_is_cut(san)


# ---- the hosts

def lun_findings(san):
    return set(re.findall(r'"(lun-[a-z-]+)"', san.run("check", "--json", check=False).stdout))


def check_finds_a_bad_setup(san):
    assert not lun_findings(san)
    host = san.other(san.host())
    san.array.cut(host, PORTALS[1:])
    san.sh(host, "sed -i 's/retry queue/retry 12/' /etc/multipath.conf; multipathd reconfigure; "
                 f"iscsiadm -m node -p {PORTALS[1]} --logout")
    wait(lambda: lun_findings(san) >= {"lun-single-path", "lun-no-queueing"}, "the findings")
    san.guide.write("/etc/multipath.conf", host)
    san.sh(host, "multipathd reconfigure")
    san.array.restore()
    wait(lambda: not lun_findings(san), "no finding")


def the_lun_grows(san):
    san.array.enlarge(2 * LUN_MIB)
    san.wait_paths()
    assert san.cluster.json("storage", "grow", "san", timeout=SLOW)["size_bytes"] > (LUN_MIB << 20) * 1.5
    assert {int(san.sh(host, f"blockdev --getsize64 {LUN}")) >> 20 for host in san.lab.hosts} == {2 * LUN_MIB}
    san.guest.writes()


def the_server_outlives_clusterd(san):
    host = san.host()
    server = san.sh(host, "pidof lun-server")
    san.sh(host, "systemctl restart clusterd")
    san.cluster.wait_settled(SLOW)
    assert san.sh(host, "pidof lun-server") == server
    san.sh(host, "for program in clusterd libvirtd qemu-system-x86_64; do "
                 f"cd /proc/$(pidof -s $program)/root; ls .{PLACE}/{VM}*/vda.qcow2 .{DEVICES}/{VM}*/vda.qcow2; done")
    san.sh(host, f"kill -KILL {server}")
    the_disk_grows(san)


def assert_untouched_by_the_host(san, host):
    san.sh(host, "udevadm trigger --settle --action=add --subsystem-match=block; vgchange --activate y")
    assert not san.sh(host, "pvs --config devices/scan_lvs=1")
    names = san.sh(host, "dmsetup info --columns --noheadings --options name").split()
    names.remove(WWID)
    for name in names:
        assert name.endswith("-guest") and "ID_FS" not in san.sh(host, f"udevadm info /dev/mapper/{name}")


def a_guest_has_uefi_and_its_own_lvm(san):
    host = san.host()
    # A late udev would activate the new group, which then keeps the loop device.
    san.sh(host, "truncate -s 16M /root/own; loop=$(losetup --find --show /root/own); udevadm settle; "
                 "vgcreate own $loop; lvcreate -an -Zn -l 1 own; udevadm settle; vgchange -an own; losetup --detach $loop; "
                 f"install -m 600 /root/own {PLACE}/own.raw")
    wait(lambda: not san.sh(host, "losetup --associated /root/own"), "the loop device is gone")
    san.run("vm", "create", "own", "--memory", "128M", "--disk", "8M", "--uefi", "--stopped", "--host", host, "--wait")
    san.run("disk", "attach", "own", f"{PLACE}/own.raw", "format=raw")
    san.run("vm", "start", "own", host, "--wait")
    san.run("vm", "pause", "own", "--wait")     # the firmware would take the whole processor
    assert len([file for file in active(san.lab, host) if file.startswith("own")]) == 3
    san.sh(host, f"head -c 1K {DEVICES}/own.raw | grep -q LABELONE")
    assert_untouched_by_the_host(san, host)
    san.run("vm", "stop", "own", "--force", "--wait")
    san.assert_no_denial(host)


def a_host_reboots(san):
    host = san.host()
    san.cluster.host = san.other(host)
    boot, presses = san.boot(host), san.lab.run("presses")
    san.sh(host, "systemd-run --on-active=1 systemctl reboot")
    wait(lambda: san.cluster.nodes()[host]["state"] == "offline", "the host has left")
    wait(lambda: san.cluster.nodes()[host]["state"] == "online", "the host is back")
    san.wait_paths()
    san.wait_storage()
    assert san.boot(host) != boot and san.lab.run("presses") == presses
    assert_untouched_by_the_host(san, host)
    san.cluster.wait_running([VM], SLOW)
    san.guest.listen(san.host())
    san.assert_records()


@pytest.mark.hosts(2)
def test_multipathd_udev_and_systemd(san):
    san.protect()
    san.create_guest()
    check_finds_a_bad_setup(san)
    the_lun_grows(san)
    the_server_outlives_clusterd(san)
    a_guest_has_uefi_and_its_own_lvm(san)
    a_host_reboots(san)


# ---- logins

def wrong_logins_are_named_and_undone(san):
    san.sh("host1", "umask 077; echo another.secret.0 >/root/wrong")
    for portal, secret, reason in (PORTALS[0], "wrong", "authorization failure"), (f"{PORTALS[0]}:3261", "chap", "refused"):
        done = san.run("array", "add", "big", "--portals", portal, "--chap-user", "hv", "--chap-secret-file", f"/root/{secret}",
                       check=False)
        assert done.returncode and reason in done.stderr, done.stderr
        assert not san.cluster.json("array", "list")["arrays"]


def the_array_boots_last(san):
    for host in san.lab.hosts:
        san.lab.off(host)
    san.array.cut()
    began = time.monotonic()
    san.on_each(san.lab.on)
    wait(lambda: "array-login-failed" in san.run("status", "--json", check=False).stdout, "the hosts name the array")
    assert not any(san.sh(host, "systemctl list-jobs --no-legend open-iscsi.service") for host in san.lab.hosts)
    time.sleep(max(0.0, began + LATE_S - time.monotonic()))


def one_portal_is_later_still(san):
    san.array.restore()
    san.array.cut("host2", PORTALS[1:])
    san.cluster.wait_running([VM], SLOW)
    san.guest.listen(san.host())
    san.assert_records()
    wait(lambda: "1 of 2 paths left" in str(san.lost_paths()) and "host1" not in str(san.lost_paths()), "host2 is named")
    san.array.restore()
    san.wait_paths()
    wait(lambda: not san.lost_paths() + san.lost_paths("array-login-failed"), "the conditions end")


def a_portal_is_removed(san):
    assert "last path" in san.run("array", "remove", "big", check=False).stderr
    san.run("array", "remove", "big", "--portals", PORTALS[1])
    for host in san.lab.hosts:
        assert PORTALS[1] not in san.sh(host, "iscsiadm -m session; iscsiadm -m node")
    san.guest.writes()
    time.sleep(20)
    assert not san.lost_paths() + san.lost_paths("array-login-failed")


@pytest.mark.hosts(2)
def test_the_vms_start_when_the_array_comes_late(lab):
    san = San(lab)
    san.prepare()
    set_up(san)
    wrong_logins_are_named_and_undone(san)
    san.connect()
    san.add_storage()
    san.create_guest()
    san.guest.writes()
    the_array_boots_last(san)
    one_portal_is_later_still(san)
    a_portal_is_removed(san)


# ---- outages

def the_array_is_away(san):
    before = san.on_each(san.boot), san.lab.run("guests"), san.lab.run("presses")
    san.array.cut()
    time.sleep(OUTAGE_S / 2)
    acked = san.guest.acked
    time.sleep(OUTAGE_S / 2)
    assert san.guest.acked == acked
    san.array.restore()
    san.guest.writes()
    san.wait_paths()
    san.wait_storage()
    assert (san.on_each(san.boot), san.lab.run("guests"), san.lab.run("presses")) == before
    san.assert_records()


def all_paths_of_a_host_return_late(san):
    """Its queued writes arrive after the other host has made a volume."""
    host = san.host()
    san.cluster.host = san.other(host)
    san.array.cut(host)
    wait(lambda: "0 of 2 paths left" in str(san.lost_paths()) and san.storage_states() != {"shown"}, "the host lacks the storage")
    san.sh(san.cluster.host, f"head -c 4M /dev/urandom | tee /srv/vms/noise >{PLACE}/noise")
    san.array.restore()
    san.guest.writes()
    san.wait_storage()
    san.sh(host, f"cmp /srv/vms/noise {PLACE}/noise; rm {PLACE}/noise")
    san.assert_records()


def add_witness(san):
    """A watchdog allows no token above 9 s."""
    san.on_each(lambda host: san.sh(host, "sed -i 's/token: .*/token: 8000/' /etc/corosync/corosync.conf"))
    san.sh("host1", "corosync-cfgtool -R")
    for host in san.lab.hosts:
        san.sh(host, "echo softdog >/etc/modules-load.d/hvcluster.conf; "
                     "echo CLUSTERD_OPTIONS=--watchdog=/dev/watchdog0 >/etc/default/hvcluster; systemctl restart clusterd")
        san.cluster.wait_settled(SLOW)
    san.run("quorum", "disk", "add", "san")


def the_hosts_lose_each_other(san):
    """The host with the VM goes on. The other one is reset by its watchdog, and then waits."""
    winner = san.cluster.host = san.host()
    loser = san.other(winner)
    wait(lambda: san.cluster.json("quorum")["disk_state"] == "ready", "the witness is ready")
    boots, qemu = {host: san.boot(host) for host in san.lab.hosts}, san.lab.run("guests")
    san.lab.run("drop", winner, loser)
    san.lab.run("drop", loser, winner)
    wait(lambda: san.cluster.nodes()[loser]["state"] == "offline", "the proof")
    san.sh(winner, f"head -c 4M /dev/urandom >{PLACE}/alone")
    wait(lambda: '"active": false' in san.run("quorum", "--json", host=loser, check=False).stdout, "the other host has booted")
    assert [host for host in boots if san.boot(host) == boots[host]] == [winner] and san.lab.run("guests") == qemu
    san.guest.writes()
    san.lab.run("undrop")
    wait(lambda: san.cluster.nodes()[loser]["state"] == "online", "the host is back")
    san.assert_records()


@pytest.mark.hosts(2)
def test_outages_and_a_partition_with_the_disk_witness(san):
    san.create_guest()
    add_witness(san)
    the_array_is_away(san)
    all_paths_of_a_host_return_late(san)
    the_hosts_lose_each_other(san)
