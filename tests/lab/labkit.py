"""The lab and the cluster in it, for programs: the demonstration and the end-to-end tests.

Lab      the hosts: power, cables, commands inside them; which QEMU really runs where.
Cluster  what the hvcluster program says, as data.
beats()  what the guests say of themselves. `lineage` judges it: a guest that was started twice,
         or ran on two hosts at once, contradicts itself there.
"""

import base64
import contextlib
import functools
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from open_virsh import OpenVirsh

HERE = Path(__file__).resolve().parent
TOP = HERE.parent.parent
# Seconds to wait for something that must happen: more than any load explains. Only a failing test waits so long.
PATIENCE = 120


class LabError(Exception):
    """A command failed; the text has its words."""


class LabTimeout(LabError, TimeoutError):
    """A wait ran out. ./check runs such a test once more, alone."""


def wait_until(condition, timeout, what, step=None):
    """Returns the first true value of condition(), or raises after `timeout` seconds.

    A look starts several processes. Without a `step`, the pause grows with the time that a look takes, which spares a busy machine.
    """
    deadline = time.monotonic() + timeout
    while True:
        began = time.monotonic()
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise LabTimeout(f"not within {timeout} s: {what}")
        time.sleep(step or min(max(0.1, 3 * (time.monotonic() - began)), 0.7))


class Lab:
    """One lab, named as LAB_NAME does. Hosts are named by strings: "host1"."""

    def __init__(self, name, bindir=None, token=None, env="", watchdog="", witness=False, quorum="",
                 sbd=False, luns=0, locks="", stock=False, root="", site="", cpu_query=False, lun_mib=16, idle_rotations=None):
        self.name = name
        self.hosts = []
        self._installed = {}
        self._idle_virsh = {}
        if os.environ.get("LAB_ALLOW_EMULATION"):
            env += " HVCLUSTER_ALLOW_EMULATION=1"
        self._env = dict(os.environ, LAB_NAME=name, LAB_ENV=env)
        if bindir:
            self._env["LAB_BINDIR"] = str(bindir)
        self.witness = None
        self._env["LAB_WITNESS"] = "1" if witness else ""
        self._env["LAB_QUORUM"] = quorum
        if token:
            self._env["LAB_TOKEN"] = str(token)
        if idle_rotations:
            self._env["LAB_IDLE_ROTATIONS"] = str(idle_rotations)
        self.token_ms = int(self._env.get("LAB_TOKEN") or 1000)
        self._env["LAB_WATCHDOG"] = watchdog
        self._env["LAB_LOCKS"] = locks
        self._env["LAB_STOCK"] = "1" if stock else ""
        if cpu_query:
            self._env["LAB_CPU_QUERY"] = "1"
        self._env["LAB_ROOT"] = str(root)
        self._env["LAB_SITE"] = str(site)
        self._env["LAB_SBD"] = "1" if sbd else ""
        self._env["LAB_LUNS"] = str(luns or int(sbd))
        self._env["LAB_LUN_MIB"] = str(lun_mib)
        self.shared = Path(f"/var/lib/hvlab/{name}/shared")

    def run(self, *words, check=True, timeout=1800, **kwargs):
        """Runs the lab program and returns what it prints. The program has limits of its own, which grow with the load."""
        # A new command is refused by a hung host, but an open virsh would hang with it.
        while words[0] in ("hang", "down") and self._idle_virsh:
            self._idle_virsh.popitem()[1].close()
        done = subprocess.run([str(HERE / "lab"), *map(str, words)], env=self._env, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=timeout,
                              check=False, **kwargs)
        if check and done.returncode != 0:
            raise LabError(f"lab {' '.join(map(str, words))}: {done.stderr.strip()}")
        return done.stdout

    def up(self, count):
        self.run("up", count)
        self.hosts = [f"host{i}" for i in range(1, count + 1)]
        if self._env["LAB_WITNESS"]:
            self.witness = self.hosts.pop()

    def down(self):
        self.run("down")

    def command(self, host, *words):
        """The words that run a command in a host, for subprocess."""
        if host in self.hosts and not self._env["LAB_ROOT"]:
            return [str(HERE / "lib/enter"), f"/run/hvlab/{self.name}/hosts/{host}", *map(str, words)]
        return [str(HERE / "lab"), "exec", host, *map(str, words)]

    def exec(self, host, *words, timeout=PATIENCE, check=True, stdin=None):
        """Runs a command in a host; returns the CompletedProcess."""
        done = subprocess.run(self.command(host, *words), env=self._env, text=True, input=stdin,
                              capture_output=True, timeout=timeout, check=False)
        if check and done.returncode != 0:
            raise LabError(f"{host}# {' '.join(map(str, words))}\n"
                           f"exit status {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def start(self, host, *words, **kwargs):
        """Starts a command in a host; returns the Popen."""
        kwargs.setdefault("stdin", subprocess.DEVNULL)
        return subprocess.Popen(self.command(host, *words), env=self._env, text=True, **kwargs)

    @contextlib.contextmanager
    def lock_kept(self, host: str, path: str, byte: int = 101) -> Iterator[None]:
        """Keeps QEMU's write lock on an image also after that QEMU's end, as a file server does for a dead client.

        QEMU's locks are shared locks on single bytes; byte 101 says "I write", and 201 "nobody else may write".
        """
        script = f"import fcntl, sys; f = open(sys.argv[1]); fcntl.lockf(f, fcntl.LOCK_SH, 1, {byte}); print(flush=True); sys.stdin.read()"
        with self.start(host, "/usr/bin/python3", "-c", script, path, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
            if not holder.stdout.readline():
                raise LabError(f"{host} cannot lock {path}")
            yield

    def give_disk(self, name: str) -> str:
        """Adds an empty disk vda to the XML of a tiny guest; returns its path as hosts see it."""
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", self.shared / f"{name}.qcow2", "8M"], check=True)
        (self.shared / f"{name}.qcow2").chmod(0o600)
        path, xml = f"/srv/vms/{name}.qcow2", self.shared / f"{name}.xml"
        disk = f"<disk type='file'><driver type='qcow2' cache='none'/><source file='{path}'/><target dev='vda' bus='virtio'/></disk>"
        xml.write_text(xml.read_text().replace("</devices>", f"{disk}</devices>"))
        return path

    def network_of(self, host: str) -> Path:
        """The file of a host's network namespace."""
        return Path(f"/run/netns/hvlab-{self.name}-{host}")

    def off(self, *hosts):
        self.run("off", *hosts)

    def on(self, *hosts):
        self.run("on", *hosts)

    def signal(self, host, program, name="KILL"):
        """Sends a signal to every process of that program in a host."""
        self.exec(host, "pkill", f"-{name}", "-x", program[:15])

    def forbid_restart(self, host, program):
        self.exec(host, "touch", f"/run/no-{program}-restart")

    def end_service(self, host, program):
        """It stays dead until allow_restart(), or the next boot."""
        self.forbid_restart(host, program)
        self.signal(host, program)

    def allow_restart(self, host, program):
        self.exec(host, "rm", "-f", f"/run/no-{program}-restart")

    def install(self, host, *what, **kwargs):
        """Puts another build on a host, or packages on a machine; what runs there goes on."""
        self._installed[host] = what[0] if what else None
        return self.run("install", host, *what, **kwargs)

    def build_on(self, host: str) -> Path | None:
        """The build whose programs a host has. None for a machine, whose packages may be of any release."""
        build = self._installed.get(host, self._env.get("LAB_BINDIR"))
        return Path(build).resolve() if build and not self._env["LAB_ROOT"] else None

    def install_from_debian(self, root: Path, names: list[str], *hosts: str) -> None:
        """Packages that the machines' Debian in `root` lacks. Machines reach no package server, so this one downloads them."""
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run(["apt-get", "-qq", "-y", "--download-only", "--no-install-recommends", "-o", "Debug::NoLocking=1",
                                   "-o", f"Dir::State::status={root}/var/lib/dpkg/status", "-o", f"Dir::Cache={folder}",
                                   "-o", f"Dir::Cache::archives={folder}", "install", *names], capture_output=True, text=True, check=False)
            if done.returncode != 0:
                raise LabError(f"cannot download {' '.join(names)}: {done.stderr}")
            for host in hosts:
                self.install(host, *Path(folder).glob("*.deb"), timeout=600)

    def bmc(self, host):
        """Options of a host's BMC, as a dict."""
        return dict(line.split("=", 1) for line in self.run("bmc", host).split())

    def mkguest(self, *names, tiny=False, mem=None, options=()):
        """Makes guests; returns the paths of their XML as hosts see them."""
        words = ["--tiny"] if tiny else []
        words += options
        words += ["--mem", mem] if mem else []
        return self.run("mkguest", *words, *names).split()

    def in_guest(self, host, name, script, check=True):
        """Has a shell in a guest run this, through its agent; does not wait for its end."""
        order = {"execute": "guest-exec", "arguments": {"path": "/bin/sh", "arg": ["-c", script]}}
        return self.exec(host, "virsh", "-q", "qemu-agent-command", "--timeout", 10, name, json.dumps(order),
                         check=check)

    def _virsh(self, host: str, *words: str) -> str:
        """What a command of virsh prints; nothing if it fails."""
        if self._env["LAB_ROOT"]:   # a client would keep a machine's libvirtd from ending when it is idle
            return self.exec(host, "virsh", "-q", *words, check=False).stdout.strip()
        # Taken out while in use, so that another thread opens its own.
        virsh = self._idle_virsh.pop(host, None)
        if not virsh or not virsh.alive():
            virsh = OpenVirsh(functools.partial(self.start, host), PATIENCE)
        try:
            output = virsh.run(*words)
        except TimeoutError:
            virsh.close()
            raise LabTimeout(f"not within {PATIENCE} s: {host}# virsh {' '.join(words)}") from None
        if self._idle_virsh.setdefault(host, virsh) is not virsh:
            virsh.close()
        return output

    def ask_agent(self, host: str, name: str, command: str, patience: int = 10, **arguments: object) -> object:
        """The result of a command of the guest's agent; None if it fails."""
        order = json.dumps({"execute": command, "arguments": arguments})
        reply = self._virsh(host, "qemu-agent-command", "--timeout", str(patience), name, order)
        return json.loads(reply)["return"] if reply else None

    def wait_agent(self, host: str, name: str) -> None:
        wait_until(lambda: self.ask_agent(host, name, "guest-ping") is not None, 300, f"{name}'s agent", step=0.5)

    def guest_output(self, host: str, name: str, script: str) -> str:
        """Runs a shell script in a guest to its end, and returns its output."""
        started = self.ask_agent(host, name, "guest-exec", path="/bin/sh", arg=["-c", f"exec 2>&1; {script}"],
                                 **{"capture-output": True})
        if not started:
            raise LabError(f"{name}# {script}\nthe agent does not run it")

        def ended() -> object:
            # The agent tells of the end only once: after an answer that came too late, the script would seem to hang.
            status = self.ask_agent(host, name, "guest-exec-status", PATIENCE - 10, **started)
            return status if status and status["exited"] else None
        status = wait_until(ended, PATIENCE, f"{name}# {script}")
        output = base64.b64decode(status.get("out-data", "")).decode(errors="replace")
        if status.get("exitcode") != 0:
            raise LabError(f"{name}# {script}\nexit status {status.get('exitcode')}\n{output}")
        return output

    def guests(self):
        """{name: [host, ...]}: whose QEMU runs where, by the kernel's word."""
        found = {}
        for line in self.run("guests").splitlines():
            host, name, _ = line.split()
            found.setdefault(name, []).append(host)
        return found

    def seen_off(self, host):
        """The times (seconds since 1970) at which a host was seen to be off."""
        lines = (line.split() for line in self.run("power-log").splitlines())
        return [float(when) for when, name, what in lines if name == host and what == "off"]

    def bitten(self, host):
        """The times at which a host's watchdog ran out."""
        lines = (line.split() for line in self.run("bites", check=False).splitlines())
        return [float(when) for when, name, _ in lines if name == host]

    def beats(self, name):
        return read_beats(self.shared / f"{name}.log")


# --- what guests say


@dataclass(frozen=True)
class Beat:
    boot: str       # names the boot
    up: float       # the guest's uptime in seconds
    n: int          # counts from 0 in each boot


BEAT = re.compile(r"^hb boot=([0-9a-f]+) up=([0-9.]+) n=([0-9]+)(?: |$)")


def read_beats(path):
    """The heartbeats of a guest's serial log; a line torn by a power cut is left out."""
    if not path.exists():
        return []
    lines = path.read_text(errors="replace").replace("\r", "").split("\n")
    found = (BEAT.match(line) for line in lines[:-1])
    return [Beat(m[1], float(m[2]), int(m[3])) for m in found if m]


@dataclass
class Boot:
    """One boot of a guest, as its heartbeats tell it."""
    name: str
    beats: int
    first_up: float
    last_up: float
    longest_gap: float


def lineage(beats):
    """The boots of a guest, oldest first.

    Raises LabError where the guest contradicts itself: within a boot it counts each number once
    and its time never goes back; once it has booted anew, the former boot is silent for ever.
    """
    boots, ended = [], set()
    last = None
    for beat in beats:
        if last is None or beat.boot != last.boot:
            if beat.boot in ended:
                raise LabError(f"two copies ran: boot {beat.boot} spoke after a newer one, {beat}")
            if last is not None:
                ended.add(last.boot)
            boots.append(Boot(beat.boot, 1, beat.up, beat.up, 0.0))
        else:
            if beat.n != last.n + 1 or beat.up < last.up:
                raise LabError(f"two copies ran, or time went back: {beat} came after {last}")
            boot = boots[-1]
            boot.beats += 1
            boot.longest_gap = max(boot.longest_gap, beat.up - last.up)
            boot.last_up = beat.up
        last = beat
    return boots


# --- what the cluster says

PASSING_VM_STATES = {"starting", "migrating", "resuming", "stopping", "recovering", "checking", "pending"}


def in_progress(status: dict) -> list[str]:
    """What a status shows that will change without an administrator. Each task has an operation."""
    found = [f"operation {op['id']}, {op['kind']}" for op in status.get("ops", [])]
    found += [f"{count['count']} VMs {count['name']}" for count in status.get("vm_states", []) if count["name"] in PASSING_VM_STATES]
    found += [f"{status['records_pending']} records of VMs"] if status.get("records_pending") else []
    return found + [f"{node['name']} {node['state']}" for node in status["nodes"]
                    if node["state"] in ("joining", "fencing") or node["state"] == "manager-down" and node["vms"]]


class Cluster:
    """The hvcluster program, asked on `host` (which a test may change)."""

    check_answer: Callable[..., None] | None = None  # the tests set it to Answers.check (answers.py)
    has_trash = True  # as a new cluster; the mark no_trash clears it

    def __init__(self, lab, host="host1"):
        self.lab = lab
        self.host = host

    def run(self, *words, host=None, check=True, timeout=2 * PATIENCE):
        host = host or self.host
        done = self.lab.exec(host, "hvcluster", *words, check=check, timeout=timeout)
        if Cluster.check_answer:
            Cluster.check_answer(self.lab.build_on(host), list(map(str, words)), done)
        return done

    def json(self, *words, host=None, timeout=PATIENCE):
        """The answer to a command with --json."""
        return json.loads(self.run(*words, "--json", host=host, timeout=timeout).stdout)

    def status(self, host=None):
        return self.json("status", host=host)

    def nodes(self, host=None):
        """{name: node}"""
        return {node["name"]: node for node in self.status(host)["nodes"]}

    def vms(self, host=None):
        """{name: vm}"""
        return {vm["name"]: vm for vm in self.json("vm", "list", host=host).get("vms", [])}

    def report(self, host=None):
        return self.json("report", "failover", host=host)

    def ignore_full_machine(self) -> None:
        """/srv/vms has the figures of this machine's disk. Where that is near the limit of 85 %, no warning shall come of it."""
        disk = shutil.disk_usage(self.lab.shared)
        if disk.used > 0.7 * (disk.used + disk.free):
            self.run("set", "storage_warn_percent", 0, check=False)  # a former release lacks the setting

    def apply_trash_choice(self) -> None:
        if not self.has_trash:
            self.run("set", "trash_days", 0, check=False)  # a former release lacks the setting

    def empty_trash(self) -> None:
        self.run("trash", "empty", "--all", "--yes")

    def protect(self, **more: int) -> None:
        """Tells the cluster the BMC of each host, with `more` options for its agent."""
        for host in self.lab.hosts:
            options = self.lab.bmc(host) | {key: str(value) for key, value in more.items()}
            secret = options.pop("password")
            self.lab.exec(self.host, "sh", "-c", "umask 077; cat >/root/bmc-password",
                          stdin=secret)
            words = [word for pair in options.items() for word in ("-o", "=".join(pair))]
            self.run("fence", "add", host, "ipmi", "--agent", "fence_ipmilan", *words,
                     "--secret-file", "password=/root/bmc-password")
        self.ignore_full_machine()
        self.apply_trash_choice()
        # A device is no proof before it has answered once, and a test may kill the daemon that is asking it.
        self.wait_settled()

    def add(self, *paths):
        for path in paths:
            self.run("vm", "add", path)

    def wait_running(self, names, timeout=PATIENCE, host=None):
        """Waits until these VMs are running by the cluster's word; returns {name: vm}."""
        def running():
            vms = self.vms(host)
            return vms if all(vms.get(name, {}).get("state") == "running" for name in names) else None
        try:
            return wait_until(running, timeout, f"{', '.join(names)} running")
        except LabError as error:
            raise type(error)(f"{error}\n{self.run('status', host=host, check=False).stdout}") from None

    def wait_node(self, name, state, timeout=PATIENCE, host=None):
        return wait_until(lambda: self.nodes(host)[name]["state"] == state, timeout,
                          f"{name} {state}")

    def wait_settled(self, timeout: float = PATIENCE, host: str | None = None) -> None:
        """Waits until the cluster is at rest, as `host` sees it.

        At rest: nothing is in progress, each online node answers with the same state, and that state is the same
        in two looks in a row. A fault that no host has noticed yet, such as a pulled cable, is not waited for.
        """
        last, why = None, ""

        def settled() -> bool:
            nonlocal last, why
            before, last = last, None
            try:
                last, why = self._state_at_rest(host or self.host), "the log still grows"
            except LabError as error:
                why = str(error)
            return last is not None and last == before
        try:
            wait_until(settled, timeout, "the cluster at rest", step=0.25)
        except LabError as error:
            raise type(error)(f"{error}: {why}") from None

    def _state_at_rest(self, host: str) -> tuple[str, int, str]:
        """(epoch, entry, digest) of all online nodes. Raises LabError with the reason if the cluster is not at rest."""
        def state(status: dict) -> tuple[str, int, str]:
            return status["epoch"], int(status["applied"]), status["digest"]

        first = self._active_status(host)
        if not first:
            raise LabError(f"{host} does not answer as an active member")
        if busy := in_progress(first):
            raise LabError("; ".join(busy))
        # A node's name need not be that of its lab host.
        missing = {node["name"] for node in first["nodes"] if node["state"] == "online" and not node["self"]}
        for other in self.lab.hosts:
            status = self._active_status(other) if missing and other != host else None
            if status and status.get("records_pending"):
                raise LabError(f"{other} writes records of VMs")
            if status and state(status) == state(first):
                missing -= {node["name"] for node in status["nodes"] if node["self"]}
        if missing:
            raise LabError(f"{', '.join(sorted(missing))}: online, but without the state of {host}")
        return state(first)

    def _active_status(self, host: str) -> dict | None:
        """None if the host is off or hung, has no clusterd that answers, or is not an active member."""
        done = self.lab.exec(host, "timeout", 10, "hvcluster", "status", "--json", check=False)
        status = json.loads(done.stdout) if done.returncode == 0 else {}
        return status if status.get("active") else None
