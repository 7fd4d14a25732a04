"""Machines with a real systemd (tests/machines), the packages on them, and commands out of the documents."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from labkit import PATIENCE, Cluster, wait_until

TOP = Path(__file__).resolve().parents[2]
TOOLS = TOP / "tests" / "machines"
# doc/internals/releases.md has both
FIRST_PACKAGE = "e2121b1"
BEFORE_PACKAGES = "dd12675"


def debian():
    """The folder with the machines' Debian; made by the first test that asks."""
    return made_by(TOOLS / "machines", "root")


def emulated_image():
    return made_by(TOOLS / "image")


def packages(commit=None):
    """The folder with the packages of this source (HV_PACKAGES may name another), or with what a commit or "clean" builds."""
    if not commit and "HV_PACKAGES" in os.environ:
        return Path(os.environ["HV_PACKAGES"])
    return made_by(TOOLS / "release", *([commit] if commit else []))


def made_by(*words):
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    if done.returncode == 77:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stderr
    return Path(done.stdout.strip())


def install(lab, *hosts, commit=None):
    """hvcluster's package, as an administrator installs it; returns what apt said on the last host."""
    said = ""
    for host in hosts:
        said = lab.install(host, *packages(commit).glob("hvcluster_*.deb"))
    return said


def install_from_debian(lab, names, *hosts):
    lab.install_from_debian(debian(), names, *hosts)


def use_lab_watchdog(lab, *hosts):
    """The lab's watchdog is a file, not a device."""
    for host in hosts:
        lab.exec(host, "sh", "-c", "echo CLUSTERD_OPTIONS=--watchdog-any-file >/etc/default/hvcluster")


def corosync_runs(lab, *hosts):
    """Changes when corosync is restarted on one of the hosts."""
    return [lab.exec(host, "systemctl", "show", "-p", "InvocationID", "corosync").stdout for host in hosts]


def make_install(lab, commit):
    """What `make install` of a commit without packages puts on each host."""
    shutil.copy(packages(commit) / "installed.tar", lab.shared)
    for host in lab.hosts:
        lab.exec(host, "tar", "-x", "--keep-directory-symlink", "-f", "/srv/vms/installed.tar", "-C", "/")
        lab.exec(host, "systemctl", "daemon-reload")


# --- commands out of the documents


def marked(document, name):
    """The lines of the indented block below `<!-- tested: NAME -->`."""
    text = (TOP / document).read_text(encoding="utf-8")
    found = re.search(rf"^ *<!-- tested: {re.escape(name)} -->\n\n?((?:(?: {{4}}.*)?\n)+)", text, re.MULTILINE)
    assert found, f"{document} has no block '{name}'"
    lines = found[1].rstrip().split("\n")
    indent = min(len(line) - len(line.lstrip()) for line in lines if line.strip())
    return [line[indent:] for line in lines]


class Reader:
    """Types what a document says. `words` replaces its examples by what is so here: {"10.0.0.": "10.77.0."}

    TOKEN is what the latest command has printed for `hvcluster join`.
    """

    def __init__(self, lab, document, words):
        self.lab, self.document, self.words = lab, document, dict(words)
        self.said = ""

    def here(self, text):
        for example, real in self.words.items():
            text = text.replace(example, real)
        return text

    def commands(self, name):
        """[(host, command)] of lines such as `host1# hvcluster status   # a comment`; `each#` is every host."""
        lines = "\n".join(marked(self.document, name)).replace("\\\n", " ").split("\n")
        found = [re.match(r"(\w+)# +(.*?)(?: {2,}#.*)?$", line) for line in lines if line.strip()]
        assert all(found), lines
        return [(host, line[2]) for line in found
                for host in (self.lab.hosts if line[1] == "each" else [line[1]])]

    def type(self, name, timeout=2 * PATIENCE):
        """Runs the commands of a block, one after the other."""
        for host, command in self.commands(name):
            command = re.sub(r"^hvcluster (init|join) .*", r"\g<0> --yes", command)  # they ask once
            copy = re.match(r"scp -r (\S+) (\w+):(\S+)$", command)
            if copy:
                self.copy(host, *copy.groups())
            else:
                self.said = self.lab.exec(host, "bash", "-c", self.here(command), timeout=timeout).stdout
                token = re.search(r"hvcluster join \S+ (\S+)", self.said)
                if token:
                    self.words["TOKEN"] = token[1]

    def copy(self, host, path, target, to):
        """The machines have no sshd: their shared storage carries it."""
        self.lab.exec(host, "sh", "-c", f"rm -rf /srv/vms/.copy; cp -r {path} /srv/vms/.copy")
        self.lab.exec(target, "sh", "-c", f"rm -rf {to}; mv /srv/vms/.copy {to}")

    def write(self, path, *hosts):
        """A file of which the document shows the content."""
        text = self.here("\n".join(marked(self.document, path))) + "\n"
        for host in hosts:
            self.lab.exec(host, "sh", "-c", f"cat >{path}", stdin=text)


def by_hand(lab, words=None):
    """A cluster as doc/reference/by-hand.md makes it, without its fence devices, and with the lab's token."""
    reader = Reader(lab, "doc/reference/by-hand.md", {"10.0.0.": "10.77.0.", "token: 1000": f"token: {lab.token_ms}", **(words or {})})
    reader.write("/etc/corosync/corosync.conf", *lab.hosts)
    for block in ("corosync", "certificates", "services"):
        reader.type(block)
    cluster = Cluster(lab)
    for host in lab.hosts:
        cluster.wait_node(host, "online")
    cluster.wait_settled()
    cluster.ignore_full_machine()
    return cluster


def init(lab, name="lab", host="host1"):
    """`hvcluster init`, and then the lab's token in place of its 1 s. Returns what it printed."""
    said = Cluster(lab).run("init", name, "--yes", host=host).stdout
    lab.exec(host, "sh", "-ec", f"sed -i 's/ token: .*/ token: {lab.token_ms}/' /etc/corosync/corosync.conf; corosync-cfgtool -R")
    # The watchdog's lease follows from the token, and is chosen when clusterd starts.
    lab.exec(host, "sh", "-ec", "! grep -qs '^CLUSTERD_OPTIONS=.*--watchdog' /etc/default/hvcluster || systemctl restart clusterd")
    Cluster(lab).wait_settled(host=host)
    return said


def add_guests(lab, cluster, wanted):
    """Small guests; a machine has no /dev/kvm."""
    cluster.add(*lab.mkguest(*wanted, tiny=True, options=("--accel", "qemu")))
    cluster.wait_running(wanted)
    wait_until(lambda: all(lab.beats(name) for name in wanted), PATIENCE, "a heartbeat from each guest")
    cluster.wait_settled()


def bring(cluster, name, host):
    """Moves a VM live unless it is there."""
    if cluster.vms()[name]["node"] != host:
        cluster.run("vm", "migrate", name, "--to", host, "--wait")


def qemu(lab):
    """{name: its process}"""
    return {name: pid for _, name, pid in (line.split() for line in lab.run("guests").splitlines())}


def assert_nobody_was_reset(lab):
    """Neither by a watchdog nor by a BMC."""
    assert not lab.run("bites", check=False) and not lab.run("presses"), lab.run("power-log")
