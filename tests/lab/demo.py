"""The demonstration's story: see ../../demo, which builds first and then starts this."""

import argparse
import os
import re
import signal
import socket
import subprocess
import sys
import textwrap
import threading
import time
from pathlib import Path

from labkit import TOP, Cluster, Lab, LabError, lineage, wait_until
from web_client import Client

VMS = ["web", "mail", "db"]
HOSTS = 3
WIDTH = 110
PATIENCE = 600  # seconds for any one step: emulated guests are slow on a busy machine


class Teller:
    """What the person in front of the terminal sees: chapters, commands, their output."""

    def __init__(self, quick):
        self.fancy = sys.stdout.isatty()
        self.colour = self.fancy and "NO_COLOR" not in os.environ
        self.quick = quick or not self.fancy
        self.began = time.monotonic()
        self.chapters = 0

    def paint(self, code, text):
        return f"\033[{code}m{text}\033[0m" if self.colour else text

    def out(self, text=""):
        print(text, flush=True)

    def chapter(self, title):
        self.chapters += 1
        clock = time.monotonic() - self.began
        self.out()
        self.out(self.paint("1;36", f"━━ {self.chapters}. {title} ") +
                 self.paint("2", f"({clock:.0f} s)"))

    def say(self, text):
        """A paragraph; its line breaks are as written."""
        self.out()
        for line in text.strip().splitlines():
            self.out(line.strip())
        self.pause(0.4 + len(text) / 120)

    def pause(self, seconds):
        if not self.quick:
            time.sleep(seconds)

    def prompt(self, host, words):
        self.out()
        self.out(self.paint("2", f"{host}# ") + self.paint("1", " ".join(words)))

    def line(self, text):
        prose = len(text) > WIDTH and "  " not in text
        for part in textwrap.wrap(text, WIDTH) if prose else [text]:
            self.out(self.paint("2", "│ ") + part)

    def good(self, text):
        self.out(self.paint("1;32", "✔ ") + text)

    def bad(self, text):
        self.out(self.paint("1;31", "✘ ") + text)


class Demo:
    """The story on lab hosts, which are a cluster from the start and have BMCs."""

    guest_options = ()

    def __init__(self, lab, teller):
        self.lab = lab
        self.cluster = Cluster(lab)
        self.tell = teller
        self.failures = 0

    # --- commands, shown with what they print

    def show(self, *words, host=None):
        """Runs a command in a host and shows it, line by line as it comes. Returns what it printed."""
        host = host or self.cluster.host
        self.tell.prompt(host, words)
        command = self.lab.start(host, *words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        printed = ""
        for line in command.stdout:
            printed += line
            self.tell.line(line.rstrip().split("\r")[-1])
        if command.wait() != 0:
            raise LabError(f"that command failed (exit status {command.returncode})")
        return printed

    def hv(self, *words, host=None):
        return self.show("hvcluster", *words, host=host)

    def check(self, true, text):
        if true:
            self.tell.good(text)
        else:
            self.tell.bad(text)
            self.failures += 1

    # --- the story

    def hosts(self):
        self.tell.chapter(f"{HOSTS} hosts on this machine")
        self.tell.say("""Each is a set of namespaces with its own network, disks and process table, and runs
            the real corosync, libvirt and clusterd. Each has a BMC, too, to be powered off by.""")
        self.tell.prompt("machine", ["tests/lab/lab", "up", str(HOSTS)])
        self.lab.up(HOSTS)
        for line in self.lab.run("status").splitlines():
            self.tell.line(line.rstrip())

    def set_up(self):
        self.tell.chapter("Fencing: how the cluster makes sure that a lost host is off")
        self.tell.say("""A host that is silent may still run its VMs. Before they are started elsewhere it is
            powered off through its BMC, and seen to be off. So the cluster is told the BMCs.""")
        self.cluster.protect()
        self.hv("fence", "list")
        self.hv("fence", "test", "host2")

    def guests(self):
        self.tell.chapter("Three virtual machines")
        self.tell.say("""Each boots a small real Linux, which writes a heartbeat to its serial log once a
            second: which boot it is, and how long it has been up. We shall hold that against
            what the cluster claims.""")
        for path in self.lab.mkguest(*VMS, options=self.guest_options):
            self.hv("vm", "add", path)
        self.cluster.wait_running(VMS, PATIENCE)
        wait_until(lambda: all(self.lab.beats(name) for name in VMS), PATIENCE, "a heartbeat from each guest")
        self.cluster.wait_settled(PATIENCE)
        self.hv("status")
        self.heartbeats()

    def heartbeats(self):
        for name in VMS:
            beat = self.lab.beats(name)[-1]
            self.tell.line(f"{name:5} boot {beat.boot}  up {beat.up:7.2f} s")

    def power_cut(self):
        victim = self.cluster.vms()["web"]["node"]
        self.cluster.host = next(host for host in self.lab.hosts if host != victim)
        self.tell.chapter(f"{victim} loses power")
        lost = [name for name, hosts in self.lab.guests().items() if victim in hosts]
        self.tell.say(f"""{', '.join(lost)} {'runs' if len(lost) == 1 else 'run'} there. The plug is pulled: no goodbye, not even a last packet.
            Here is what {self.cluster.host} sees.""")
        events = Follower(self, self.cluster.host)
        boots = {name: len(lineage(self.lab.beats(name))) for name in lost}
        self.tell.prompt("machine", ["tests/lab/lab", "off", victim])
        began = time.monotonic()
        self.lab.off(victim)
        wait_until(lambda: all(len(lineage(self.lab.beats(name))) > boots[name] for name in lost),
                   PATIENCE, f"{', '.join(lost)} alive elsewhere")
        alive = time.monotonic() - began
        self.cluster.wait_running(lost, PATIENCE)
        events.stop()
        self.tell.good(f"{', '.join(lost)}: running Linux again {alive:.1f} s after the power cut")
        self.hv("report", "failover")
        self.hv("vm", "explain", lost[0])
        return victim

    def comes_back(self, victim):
        self.tell.chapter(f"{victim} comes back")
        self.tell.say("""The host starts nothing by itself: its VMs belong to other hosts now. It reports what it
            runs (nothing), gets what it missed of the log, and is a member again.""")
        self.tell.prompt("machine", ["tests/lab/lab", "on", victim])
        self.lab.on(victim)
        self.cluster.wait_node(victim, "online", PATIENCE)
        self.cluster.wait_settled(PATIENCE)
        self.hv("host", "list")

    def add_busy_guest(self, host: str) -> None:
        """Only this guest meets the slow line, on which QEMU before 9.0 can damage an emulated Linux."""
        self.tell.say("""A fourth guest, cache, rewrites all its memory twice a second, which is faster than its migration may send.
            The cluster lets its pause grow until it arrives, and throttles it meanwhile if that takes long.""")
        self.hv("vm", "add", *self.lab.mkguest("cache", options=["--busy", "--mem", "32"]), "--stopped")
        self.hv("vm", "set", "cache", "max_pause_ms=10000")
        self.hv("vm", "start", "cache", self.cluster.host, "--wait")
        self.hv("settings", "set", "migration_bandwidth", "24M")
        wait_until(lambda: self.lab.beats("cache"), PATIENCE, "a heartbeat of cache")
        self.hv("vm", "migrate", "cache", "--to", host, "--wait")
        self.hv("vm", "history", "cache")
        self.hv("settings", "set", "migration_bandwidth", "off")

    def drained(self):
        where = self.cluster.vms()
        load = {host: [name for name in VMS if where[name]["node"] == host] for host in self.lab.hosts}
        host = max(self.lab.hosts, key=lambda name: len(load[name]))
        self.cluster.host = next(name for name in self.lab.hosts if name != host)
        self.tell.chapter(f"Maintenance: {host} is drained")
        self.add_busy_guest(host)
        load[host].append("cache")
        self.tell.say(f"""{', '.join(load[host])} must leave, running. This is live migration: the guests are not told.""")
        before = {name: self.lab.beats(name)[-1] for name in load[host]}
        self.hv("host", "drain", host, "--wait")
        self.tell.pause(2)
        wait_until(lambda: all(self.lab.beats(name)[-1].n >= before[name].n + 3 for name in load[host]),
                   PATIENCE, "three more heartbeats of each")
        self.hv("status")
        self.tell.say("What the guests say:")
        now = self.lab.guests()
        for name in load[host]:
            self.judge_moved(name, host, before[name], now.get(name, []))
        self.tell.say("Maintenance is over: the VMs come home the same way.")
        self.hv("host", "resume", host)
        self.came_home(load[host], host)

    def came_home(self, names, host):
        """Live, and of their own: the cluster remembers whom it sent away (setting maintenance_return)."""
        def home():
            vms = self.cluster.vms()
            return all(vms[name]["node"] == host and vms[name]["state"] == "running" for name in names)
        wait_until(home, PATIENCE, f"{', '.join(names)} back on {host}")
        copies = self.lab.guests()
        for name in names:
            boot = lineage(self.lab.beats(name))[-1]
            self.check(copies.get(name) == [host], f"{name}: home on {host}, still boot {boot.name}")

    def judge_moved(self, name, source, before, hosts):
        boot = lineage(self.lab.beats(name))[-1]
        self.check(boot.name == before.boot and len(hosts) == 1 and hosts[0] != source,
                   f"{name}: {source} -> {', '.join(hosts)}, still boot {boot.name}, "
                   f"up {before.up:.1f} s before and {boot.last_up:.1f} s now, "
                   f"{boot.beats} heartbeats without a gap")

    def managed(self) -> None:
        self.cluster.host = next(host for host in self.lab.hosts if host != self.cluster.vms()["db"]["node"])
        self.tell.chapter("Managing VMs from any host")
        self.tell.say("db runs on another host. It gets a snapshot, which is merged again while the guest writes.")
        before = self.lab.beats("db")[-1]
        self.hv("vm", "snapshot", "create", "db", "before-upgrade", "--wait")
        self.hv("vm", "snapshot", "list", "db")
        self.hv("vm", "snapshot", "remove", "db", "before-upgrade", "--wait")
        beats = len(self.lab.beats("db"))
        wait_until(lambda: len(self.lab.beats("db")) > beats, PATIENCE, "another heartbeat of db")
        self.check(self.lab.beats("db")[-1].boot == before.boot, f"db: still boot {before.boot}")
        self.tell.say("A new VM needs no XML.")
        self.hv("vm", "create", "test", "--memory", "256M", "--disk", "10G", "--folder", "/srv/vms", "--wait")
        self.hv("disk", "resize", "test", "vda", "+5G")
        self.hv("top")

    def backed_up(self) -> None:
        self.tell.chapter("Backup and restore")
        self.tell.say("""db is backed up while it runs. No server is needed, and restic can read what is stored. A real
            target lies on other storage than the VMs.""")
        self.hv("backups", "target", "add", "nas", "/srv/vms/backups")
        self.hv("vm", "backup", "db", "--wait")
        self.hv("backups", "list")
        self.hv("vm", "restore", "db", "--as", "db-copy", "--folder", "/srv/vms", "--wait")
        self.check(self.cluster.vms()["db-copy"]["state"] == "stopped", "db-copy: restored beside db")

    def bad_cable(self) -> None:
        host = self.cluster.vms()["web"]["node"]
        self.cluster.host = next(name for name in self.lab.hosts if name != host)
        self.tell.chapter(f"{host}'s cable goes bad")
        self.tell.say("""It loses seven packets of ten, which stalls corosync on all hosts. They also probe each other directly, so
            nobody is reset: the host finds that the fault is its own, and leaves the ring with its VMs running.""")
        boots = {name: self.lab.beats(name)[-1].boot for name in VMS}
        self.tell.prompt("machine", ["tests/lab/lab", "lossy", host, "70"])
        self.lab.run("lossy", host, 70)
        for asked, words in (host, "loses packets"), (self.cluster.host, "on, unprotected"):
            wait_until(lambda: words in self.cluster.run("status", host=asked, check=False).stdout, PATIENCE, f"'{words}' on {asked}", step=1)
        self.hv("status")
        self.tell.say("The cable is replaced. The host comes back by itself after a minute without loss.")
        self.lab.run("lossy", host, 0)
        self.cluster.wait_node(host, "online", PATIENCE)
        beats = {name: len(self.lab.beats(name)) for name in VMS}
        wait_until(lambda: all(len(self.lab.beats(name)) > beats[name] for name in VMS), PATIENCE, "another heartbeat of each guest")
        for name in VMS:
            self.check(self.lab.beats(name)[-1].boot == boots[name], f"{name}: still boot {boots[name]}")

    def summing_up(self):
        self.tell.chapter("Summing up")
        copies = self.lab.guests()
        self.check(all(len(copies.get(name, [])) == 1 for name in VMS),
                   "each VM runs exactly once")
        for name in VMS:
            boots = lineage(self.lab.beats(name))
            self.tell.good(f"{name}: {len(boots)} boot{'s' if len(boots) > 1 else ''} in its life, never two at a time")
        self.tell.out()

    def run(self):
        self.hosts()
        self.set_up()
        self.guests()
        victim = self.power_cut()
        self.comes_back(victim)
        self.drained()
        self.managed()
        self.backed_up()
        self.bad_cable()
        self.summing_up()
        return 1 if self.failures else 0


class FromBareHosts(Demo):
    """The story with the README's commands, on machines as Debian's installer leaves them."""

    guest_options = ("--accel", "qemu")  # a machine has no /dev/kvm

    def __init__(self, lab: Lab, teller: Teller, package: str) -> None:
        super().__init__(lab, teller)
        self.package = package

    def hosts(self) -> None:
        self.tell.chapter(f"{HOSTS} fresh Debian hosts on this machine")
        self.tell.say("""Each host is a container with its own systemd, corosync, libvirt and watchdog.
            /srv/vms is their shared storage. Nothing is configured.""")
        self.tell.prompt("machine", ["tests/machines/machines", "up", str(HOSTS)])
        self.lab.up(HOSTS)
        for host in self.lab.hosts:
            self.tell.prompt(host, ["apt-get", "install", f"./{os.path.basename(self.package)}"])
            for line in self.lab.install(host, self.package, timeout=PATIENCE).splitlines():
                if line.startswith("Setting up"):
                    self.tell.line(line)
            # The emulated watchdog is a file, not a device.
            self.lab.exec(host, "sh", "-c", "echo CLUSTERD_OPTIONS=--watchdog-any-file >/etc/default/hvcluster")

    def set_up(self) -> None:
        self.tell.chapter("One host makes the cluster, the others join it")
        self.join("host2", self.hv("init", "demo", "--yes"))
        self.tell.say("These two errors are expected: two hosts need BMCs or a witness. The third host fixes both.")
        self.join("host3", self.hv("token"))
        self.tell.say("""A host that loses the others is now reset by its watchdog, so they may start its VMs once that
            time has passed. A BMC gives the same proof in a second: ./demo --lab shows it.""")

    def join(self, host: str, invitation: str) -> None:
        address, token = re.findall(r"hvcluster join (\S+) (\S+)", invitation)[-1]
        self.hv("join", address, token, "--yes", host=host)


class Follower:
    """`hvcluster events --follow` in the background, each line with the seconds gone by."""

    def __init__(self, demo, host):
        self.tell = demo.tell
        self.tell.prompt(host, ["hvcluster", "events", "--follow"])
        self.began = time.monotonic()
        self.command = demo.lab.start(host, "hvcluster", "events", "--follow", "-n", "1", start_new_session=True,
                                      stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.thread = threading.Thread(target=self.pump, daemon=True)
        self.thread.start()
        time.sleep(0.5)

    def pump(self):
        for line in self.command.stdout:
            self.tell.line(line.rstrip())

    def stop(self):
        time.sleep(0.3)
        os.killpg(self.command.pid, signal.SIGTERM)  # nsenter does not pass a signal on
        self.command.wait()
        self.thread.join(2)


def open_api(lab: Lab, teller: Teller, debian: str, package: str) -> None:
    """Says where the API and its page are, and shows that the token works."""
    cluster, ca = Cluster(lab), lab.shared / "api-ca.pem"
    if debian:
        lab.install_from_debian(Path(debian), ["cockpit-bridge", "cockpit-system", "libjs-term.js"], "host1")
        lab.install("host1", *Path(package).parent.glob("hvcluster-cockpit_*.deb"), timeout=PATIENCE)
    cluster.run("api", "enable", "--name", "127.0.0.1")
    ca.write_text(cluster.run("api", "ca").stdout)
    token = cluster.json("access", "token", "add", "demo", "--role", "administrator")["token"]
    port = subprocess.check_output([TOP / "tests/lab/forward"], env={**os.environ, "LAB_NAME": lab.name}, text=True).strip()
    client = Client(lambda: socket.create_connection(("127.0.0.1", int(port)), PATIENCE), "127.0.0.1", int(port), ca.read_text(), token)
    for path in ("/v1/vms", "/"):
        if (answer := client.get(path)).status != 200:
            raise LabError(f"the remote API answers {path} with {answer.status}: {answer.body.decode()}")
    teller.say("The remote API and its web page are open to this machine. A browser will not know the API's own CA.")
    for what, text in (("URL", client.origin), ("token", token),
                       ("try", f'curl --cacert {ca} -H "Authorization: Bearer {token}" {client.origin}/v1/vms')):
        teller.out(f"  {what:6} {text}")


def farewell(lab, teller, keep):
    if keep:
        enter = f"LAB_NAME={lab.name} tests/lab/lab"
        teller.say("The lab is still there.")
        for what, command in (("enter a host", "shell host1"), ("ask the cluster", "exec host1 hvcluster status"),
                              ("pull a plug", "off host2"), ("remove it all", "down")):
            teller.line(f"{what:16} {enter} {command}")
        teller.line(f"{'open Cockpit':16} LAB_NAME={lab.name} tests/browser/serve")
    else:
        lab.down()
        teller.good("all of it is gone: hosts, networks, disks")


def main():
    parser = argparse.ArgumentParser(prog="demo")
    parser.add_argument("--keep", action="store_true")
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--machines", nargs=2, metavar=("DEBIAN", "PACKAGE"), default=("", ""))
    parser.add_argument("bindir")
    options = parser.parse_args()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(143))
    teller = Teller(options.quick)
    debian, package = options.machines
    os.environ["LAB_ALLOW_EMULATION"] = "1"
    os.environ["LAB_NO_KVM"] = "1"  # nested KVM may be there and fail, so all guests are emulated
    name = os.environ.get("LAB_NAME", "demo")
    lab = Lab(name, bindir=os.path.abspath(options.bindir), token=3000, root=debian, watchdog="1" if debian else "")
    if os.path.exists(f"/run/hvlab/{name}"):
        print(f"demo: the lab '{name}' is still there, perhaps from an earlier --keep\n"
              f"  try: LAB_NAME={name} tests/lab/lab down", file=sys.stderr)
        return 1
    status = 1
    keep = False
    try:
        status = (FromBareHosts(lab, teller, package) if debian else Demo(lab, teller)).run()
        keep = options.keep
        if keep:
            open_api(lab, teller, debian, package)
    except (LabError, subprocess.TimeoutExpired) as error:
        teller.bad(re.sub(r"\n\s*", "\n  ", str(error)))
        teller.out("  " + lab.run("status", check=False).replace("\n", "\n  "))
    except KeyboardInterrupt:
        status = 130
        teller.out("\ninterrupted")
    finally:
        farewell(lab, teller, keep)
    return status


if __name__ == "__main__":
    sys.exit(main())
