"""Each party of a replica is killed in each step, and the line fails. The replica must catch up without a command."""

import contextlib
import os
import subprocess
import time

import pytest

from labkit import PATIENCE, wait_until
from recorder import disks_of

MIB = 1 << 20
DISK_BYTES = 8 * MIB
# The keeper's qemu-nbd or its merge stops before vdb while /srv/vms/hold.PROGRAM.UUID exists. The wrappers end with the host's power.
HOLDS = """cd /run/lab/bin; [ ! -e qemu-img ] || exit 0
cat >qemu-img <<'END'
#!/bin/sh
program=${0##*/}
for hold in /srv/vms/hold."$program".*; do
    case "$*" in *"${hold##*.}"*) ;; *) continue ;; esac
    case "$program $*" in "qemu-nbd "*vdb* | "qemu-img commit "*vdb*) ;; *) continue ;; esac
    [ ! -e "$hold" ] || touch -c "$hold"
    while [ -e "$hold" ]; do sleep 0.3; done
done
exec "/usr/bin/$program" "$@"
END
chmod +x qemu-img; cp qemu-img qemu-nbd
"""


def content(disk):
    """None while the image cannot be read."""
    raw = disk.with_name("look.raw")
    done = subprocess.run(["qemu-img", "convert", "-U", "-f", "qcow2", "-O", "raw", disk, raw], capture_output=True, check=False)
    try:
        return raw.read_bytes() if done.returncode == 0 else None
    finally:
        raw.unlink(missing_ok=True)


def wait_answer(site):
    wait_until(lambda: site.run("replica", "list", check=False).returncode == 0, PATIENCE, "clusterd answers")


def kill(sites, site, party):
    if party == "line":
        sites.cut()
        time.sleep(35)  # a stream outlasts 30 s
        sites.restore()
    elif party == "host":
        site.power_off()
        site.lab.on("host1")
    else:
        for program in party.split():
            found = wait_until(lambda: site.lab.exec("host1", "pgrep", "-xr", "R,S,D", program[:15], check=False).stdout, 10, program)
            site.lab.exec("host1", "sh", "-c", 'kill -KILL "$@"; :', "sh", *found.split())  # some may have ended meanwhile
    wait_answer(site)


class Replica:
    """A tiny VM with two disks, and what they must hold."""

    def __init__(self, sites, name="web"):
        self.name, self.source, self.copy = name, sites.east, sites.west
        self.data = [bytearray(DISK_BYTES), bytearray(DISK_BYTES)]
        self.held = None
        second = self.source.lab.shared / f"{name}-2.qcow2"
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", second, str(DISK_BYTES)], check=True)
        second.chmod(0o600)
        self.source.add_tiny(name, f"<disk type='file'><driver type='qcow2' cache='none'/><source file='/srv/vms/{second.name}'/>"
                                   "<target dev='vdb' bus='virtio'/></disk>")
        self.source.run("vm", "set", name, "stop_timeout_s=1")
        self.uuid = self.source.vms()[name]["uuid"]
        if not self.source.sites():
            sites.pair()

    def add(self, *words):
        self.source.run("replica", "add", self.name, self.copy.name, "--interval", 10, *words)

    def write(self, *sizes):
        """Puts new random bytes on both disks, as the guest would. One size is for both."""
        host, orders = self.source.wait_running([self.name])[self.name]["node"], []
        for index, size in enumerate((sizes[0], sizes[-1])):
            noise = self.data[index][:size] = os.urandom(size)
            (self.source.lab.shared / f"noise{index}").write_bytes(noise)
            disk = f"qemu-io -d /machine/peripheral/virtio-disk{index}/virtio-backend"
            orders += [f"qemu-monitor-command --hmp {self.name} '{disk} \"{order}\"'"
                       for order in (f"write -s /srv/vms/noise{index} 0 {size}", "flush")]
        wait_until(lambda: not self.source.lab.exec(host, "virsh", ";".join(orders), check=False).returncode, PATIENCE, "a write")

    def contents(self, site):
        return [content(disk) for disk in disks_of(site, self.name)]

    def has_data(self, site):
        return self.contents(site) == self.data

    def caught_up(self):
        self.copy.wait_replica(self.name, role="copy", state="ok")
        self.source.wait_replica(self.name, role="source", state="ok", text="")
        wait_until(lambda: self.has_data(self.copy), PATIENCE, f"the copy of {self.name} equals its disks")
        self.source.wait_running([self.name])
        assert self.has_data(self.source) and self.name not in self.copy.lab.guests()

    def await_arrival(self, pattern, size):
        def arrived():
            with contextlib.suppress(FileNotFoundError):
                return sum(file.stat().st_size for file in self.copy.lab.shared.rglob(pattern)) >= size
        wait_until(arrived, PATIENCE, f"{size} bytes in {pattern}", step=0.05)

    def hold(self, program):
        for host in self.copy.lab.hosts:
            self.copy.lab.exec(host, "sh", "-c", HOLDS)
        self.held = self.copy.lab.shared / f"hold.{program}.{self.uuid}"
        self.held.touch()
        os.utime(self.held, (0, 0))

    def await_hold(self):
        wait_until(lambda: self.held.stat().st_mtime, PATIENCE, f"{self.held.name} of {self.name}")

    def held_round(self, program):
        """The pause keeps both disks' writes in one round, and spares the wait for the interval."""
        self.source.run("replica", "pause", self.name)
        group = f"/run/hvcluster/replica/{self.uuid}.group"
        wait_until(lambda: self.source.lab.exec("host1", "test", "-e", group, check=False).returncode, PATIENCE, "the sender ends")
        self.write(MIB)
        self.hold(program)
        self.source.run("replica", "resume", self.name)

    def await_one_source(self):
        """A handover may be called off. Returns whether it has happened."""
        def settled():
            assert not all(self.name in site.lab.guests() for site in (self.source, self.copy)), "the VM runs at both sites"
            roles = [site.replicas()[self.name]["role"] for site in (self.source, self.copy)]
            return roles if sorted(roles) == ["copy", "source"] else None
        moved = wait_until(settled, 2 * PATIENCE, "one source and one copy")[0] == "copy"
        if moved:
            self.source, self.copy = self.copy, self.source
        return moved


# A step has a VM of its own, so that one kill lands in several steps. It yields when it is set going, and when it is held for the kill.

def first_copy(replica):
    replica.write(MIB)
    replica.hold("qemu-nbd")
    replica.add()
    yield
    replica.await_hold()
    yield
    replica.caught_up()
    replica.source.run("replica", "remove", replica.name)
    replica.copy.wait_replica(replica.name, state="ended")
    replica.copy.run("replica", "remove", replica.name)
    remove = ["vm", "remove", replica.name, "--delete-disks", "--yes", "--wait"]
    wait_until(lambda: not replica.copy.run(*remove, check=False).returncode, PATIENCE, "the copy is removed")


def open_round(replica):
    former = [bytes(data) for data in replica.data]
    replica.held_round("qemu-nbd")
    yield
    replica.await_hold()
    assert replica.contents(replica.copy) == former
    yield
    replica.caught_up()


def merge(replica):
    replica.held_round("qemu-img")
    yield
    replica.await_hold()
    assert [disk == data for disk, data in zip(replica.contents(replica.copy), replica.data)] == [True, False]
    replica.write(MIB // 2)
    yield
    replica.caught_up()


def handover(replica):
    replica.write(MIB // 8, DISK_BYTES)  # more than the line's buffers take
    replica.hold("qemu-nbd")
    replica.source.run("replica", "handover", replica.name)
    yield
    replica.await_hold()
    yield
    assert replica.await_one_source()
    replica.caught_up()


def takeover(replica):
    replica.write(MIB)
    replica.hold("qemu-img")
    replica.source.run("replica", "handover", replica.name)
    yield
    replica.await_hold()
    replica.copy.wait_replica(replica.name, role="taking-over")
    yield
    assert replica.await_one_source()
    replica.caught_up()


def failover(replica):
    replica.held_round("qemu-img")
    yield
    replica.await_hold()
    replica.source.power_off()
    replica.copy.run("replica", "failover", replica.name, "--yes")
    yield
    replica.copy.wait_running([replica.name])
    assert replica.has_data(replica.copy)
    replica.source.power_on()
    replica.source.wait_replica(replica.name, role="superseded")
    replica.source.run("replica", "discard", replica.name, "--yes", "--wait")
    assert replica.await_one_source()
    replica.caught_up()


STEPS = {"rounds": [first_copy, open_round, merge], "switches": [handover, takeover], "failover": [failover]}
# Programs that no round passes through are killed together, which saves time.
AT_SOURCE = ["vm-replica", "site-tunnel", "site-server site-link", "libvirtd", "hypervisord", "clusterd", "host", "line"]
AT_COPY = ["vm-replica", "qemu-nbd qemu-img", "site-server", "site-link libvirtd", "hypervisord", "clusterd", "host"]
PARTIES = {
    ("rounds", "source"): ["qemu-system-x86_64", *AT_SOURCE],
    ("rounds", "copy"): AT_COPY,
    ("switches", "source"): ["qemu-nbd", *AT_SOURCE],
    ("switches", "copy"): AT_COPY,
    ("failover", "copy"): ["vm-replica", "qemu-img", "hypervisord", "clusterd", "host"],
}


@contextlib.contextmanager
def no_live_round(sites):
    """A short cut leaves the new data to the last round."""
    sites.wait_connected()
    sites.cut()
    yield
    wait_until(lambda: not sites.east.lab.guests() and not sites.west.lab.guests(), PATIENCE, "the VMs stop")
    sites.restore()


@pytest.mark.parametrize("steps, side", PARTIES)
def test_each_party_is_killed(sites, steps, side):
    replicas = {step: Replica(sites, step.__name__) for step in STEPS[steps]}
    lasting = [replica for step, replica in replicas.items() if step is not first_copy]
    for replica in lasting:
        replica.add("--wait")
        replica.caught_up()
    for party in PARTIES[steps, side]:
        print(time.strftime("%T"), party)
        runs = [step(replica) for step, replica in replicas.items()]
        with no_live_round(sites) if steps == "switches" else contextlib.nullcontext():
            for run in runs:
                next(run)
        for run in runs:
            next(run)
        kill(sites, getattr(lasting[0], side), party)
        for replica in replicas.values():
            replica.held.unlink()
        for run in runs:
            next(run, None)
    for replica in lasting:
        replica.write(MIB)
    for replica in lasting:
        replica.caught_up()


@pytest.mark.site_hosts(1, 3)
def test_the_keepers_host_dies_in_a_merge(sites):
    replica, west = Replica(sites), sites.west
    replica.add("--wait")
    replica.held_round("qemu-img")
    replica.await_hold()
    keeper = west.replicas()["web"]["node"]
    west.host = next(host for host in west.lab.hosts if host != keeper)
    west.lab.run("hang", keeper)
    replica.held.unlink()
    replica.write(MIB // 2)
    replica.caught_up()
    assert west.replicas()["web"]["node"] != keeper and west.lab.seen_off(keeper)


def test_the_first_copy_goes_on_where_it_broke_off(sites):
    replica = Replica(sites)
    replica.write(DISK_BYTES)
    sites.slow("4mbit")
    replica.add()
    for side, party, arrived in (("source", "vm-replica", 4), ("copy", "vm-replica", 8), ("source", "host", 12)):
        replica.await_arrival("web-*/vd?.qcow2", arrived * MIB)
        kill(sites, getattr(replica, side), party)
    replica.caught_up()
    print(f"{sites.line_bytes() / (2 * DISK_BYTES):.2f} of the data has crossed the line")
    # A killed keeper loses what came since the latest mark, up to 10 s of the line or 0.3. Beginning anew each time would make it 2.5.
    assert sites.line_bytes() < 1.6 * 2 * DISK_BYTES


def test_a_slow_and_a_flapping_line(sites):
    replica = Replica(sites)
    replica.add("--wait")
    sites.slow("256kbit")
    replica.write(MIB // 2)
    replica.await_arrival("*.round", MIB // 4)
    began = time.monotonic()
    replica.write(MIB // 8)
    assert time.monotonic() - began < 15, "the guest has waited for the line"
    replica.caught_up()

    replica.write(MIB // 8)
    for _ in range(30):
        sites.cut()
        time.sleep(2)
        sites.restore()
        time.sleep(2)
        if replica.has_data(replica.copy):
            break
    else:
        pytest.fail("no round has passed the flapping line")


def test_the_wait_after_an_outage(sites):
    replica, east = Replica(sites), sites.east
    replica.add("--wait")

    def outage():
        east.power_off()
        sites.cut()
        east.lab.on("host1")
        wait_answer(east)

    for go_on in (sites.restore, lambda: east.run("replica", "release", "--site", "west")):
        outage()
        assert "replica release" in east.wait_replica("web", state="waiting")["remedy"]
        east.wait_site("west", "unreachable")
        assert not east.lab.guests()
        go_on()
        east.wait_running(["web"])
    east.run("replica", "set", "web", "--after-outage", "start")
    outage()
    wait_until(east.lab.guests, PATIENCE, "the VM starts without the word")
    sites.restore()
    replica.write(MIB)
    replica.caught_up()
