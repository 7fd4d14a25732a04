# SPDX-License-Identifier: GPL-2.0-or-later
"""A Linux guest is probed without pause through all that makes a tap or takes rules away."""

import contextlib
import errno
import socket
import subprocess
import threading
import time
from collections import Counter, deque
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from filtered import BOTH, keeper, tables, taps, wait_new_keeper, wire
from labkit import PATIENCE, Cluster, Lab, wait_until
from netns import inside

FIRST, SECOND = "10.9.0.2", "10.9.1.2"
MACS = {FIRST: "52:54:00:09:00:02", SECOND: "52:54:00:09:01:02"}
ALLOWED, CLOSED = 7, 23
PROBE_S = 0.005
UNANSWERED = 400    # probes, which thus wait a second at least

SERVERS = f"""
for port in {ALLOWED} {CLOSED}; do nc -ll -p $port -e cat & done
for n in 0 1; do
    (until [ -e /sys/class/net/eth$n ]; do sleep 1; done; ip address add 10.9.$n.2/24 dev eth$n; ip link set eth$n up) &
done
"""


def add_guest(lab: Lab, cluster: Cluster, folder: Path) -> None:
    """The kernel unpacks a second archive over the first."""
    [path] = lab.mkguest("web", options=("--rich",))
    (folder / "rich-init").write_text((Path(__file__).parents[1] / "lab/guest/rich-init").read_text() + SERVERS)
    more = subprocess.run(["busybox", "cpio", "-o", "-H", "newc"], input=b"rich-init\n", cwd=folder, capture_output=True, check=True).stdout
    with open(lab.shared / "guest/initrd-rich.cpio", "ab") as initrd:
        initrd.write(bytes(-initrd.tell() % 4) + more)
    cluster.run("vm", "add", path, "--stopped")
    cluster.run("nic", "add", "web", "br0", f"mac={MACS[FIRST]}")


class Probe:
    """Connects from the lab's switch, which knows the MAC addresses, so that no probe waits for ARP."""

    def __init__(self, lab: Lab) -> None:
        self.network = lab.network_of("sw")
        self.connected: Counter[str] = Counter()
        self.judged = 0
        self.ends = threading.Event()
        for address, mac in MACS.items():
            subprocess.run(["ip", "-n", self.network.name, "-batch", "-"], text=True, check=True,
                           input=f"address add {address[:-1]}1/24 dev guests\nneighbour add {address} lladdr {mac} dev guests\n")

    def knock(self) -> None:
        waiting: deque[socket.socket] = deque()
        with inside(self.network):
            while not self.ends.wait(PROBE_S):
                for address in MACS:
                    waiting.append(socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK))
                    waiting[-1].connect_ex((address, CLOSED))
                while len(waiting) > UNANSWERED:
                    self.judge(waiting.popleft())
        for attempt in waiting:
            attempt.close()

    def judge(self, attempt: socket.socket) -> None:
        """Only silence is right: a refusal shows that the guest has got the packet, and another error that none was sent."""
        with attempt, contextlib.suppress(OSError):
            error = attempt.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
            self.connected[errno.errorcode[error] if error else attempt.getpeername()[0]] += 1
        self.judged += 1

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        with ThreadPoolExecutor() as pool:
            knocking = pool.submit(self.knock)
            try:
                yield
            finally:
                self.ends.set()
                knocking.result()

    def connect(self, address: str) -> socket.socket:
        def attempt() -> socket.socket | None:
            with inside(self.network), contextlib.suppress(OSError):
                return socket.create_connection((address, ALLOWED), timeout=2)
            return None
        connection: socket.socket = wait_until(attempt, 3 * PATIENCE, f"the allowed port of {address}")
        connection.settimeout(PATIENCE)
        return connection

    def expect_filtered(self, step: str, addresses: tuple[str, ...] = (FIRST, SECOND)) -> None:
        for address in addresses:
            with self.connect(address) as connection:
                echo(connection)
        sent = self.judged + UNANSWERED
        wait_until(lambda: self.judged > sent, PATIENCE, "the verdicts on all probes so far")
        assert not self.connected, step


def filtered_guest(lab: Lab, cluster: Cluster, folder: Path) -> Probe:
    wire(lab)
    add_guest(lab, cluster, folder)
    cluster.run("firewall", "add", "echo", "--vm", "web", "--allow", f"tcp/{ALLOWED}")
    return Probe(lab)


def echo(connection: socket.socket) -> None:
    connection.sendall(b"x")
    assert connection.recv(1) == b"x"


def migrate(cluster: Cluster, probe: Probe, host: str) -> None:
    with probe.connect(FIRST) as busy, probe.connect(SECOND) as silent, ThreadPoolExecutor() as pool:
        migration = pool.submit(cluster.run, "vm", "migrate", "web", host, "--wait")
        while not migration.done():
            echo(busy)
            time.sleep(0.02)
        migration.result()
        echo(busy)
        echo(silent)
    probe.expect_filtered("migration")


def lose_parts(lab: Lab, cluster: Cluster, probe: Probe, host: str) -> None:
    lab.exec(host, "nft", "flush", "ruleset")
    wait_until(lambda: tables(lab, host) == BOTH, PATIENCE, "the plain table is back")
    probe.expect_filtered("flush")
    lab.signal(host, "hypervisord")
    lab.exec(host, "nft", "flush", "ruleset")
    wait_until(lambda: tables(lab, host) == BOTH, PATIENCE, "the plain table is back")
    probe.expect_filtered("killed hypervisord")
    former = keeper(lab, host)
    lab.signal(host, "hypervisord", "STOP")
    lab.exec(host, "kill", "-KILL", former)
    wait_until(lambda: tables(lab, host) == {"hvcluster"}, PATIENCE, "only the plain table is left")
    probe.expect_filtered("killed keeper")
    lab.signal(host, "hypervisord", "CONT")
    wait_new_keeper(lab, host, former)
    probe.expect_filtered("new keeper")
    cluster.wait_settled()


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_only_the_allowed_port_answers_on_either_host(lab: Lab, cluster: Cluster, tmp_path: Path) -> None:
    probe = filtered_guest(lab, cluster, tmp_path)
    cluster.run("vm", "start", "web", "host1", "--wait")
    probe.connect(FIRST).close()
    with probe.running():
        probe.expect_filtered("start", (FIRST,))
        cluster.run("vm", "migrate", "web", "host2", "--wait")
        probe.expect_filtered("migration", (FIRST,))
        cluster.run("vm", "set", "web", "firewall=none")
        wait_until(lambda: FIRST in probe.connected, PATIENCE, "the same probe connects without the group")


def test_no_connection_reaches_a_closed_port(lab: Lab, cluster: Cluster, tmp_path: Path) -> None:
    probe = filtered_guest(lab, cluster, tmp_path)
    with probe.running():
        cluster.run("vm", "start", "web", "host1", "--wait")
        probe.expect_filtered("start", (FIRST,))
        cluster.run("nic", "add", "web", "br0", f"mac={MACS[SECOND]}")
        probe.expect_filtered("hotplug")
        names = taps(lab, "host1", "web")
        assert [name[:3] for name in names] == ["hvt", "hvt"]
        migrate(cluster, probe, "host2")
        lose_parts(lab, cluster, probe, "host2")

        cluster.run("vm", "snapshot", "create", "web", "awake", "--with-memory", "--wait")
        cluster.run("vm", "snapshot", "revert", "web", "awake", "--yes", "--wait")
        probe.expect_filtered("revert")
        cluster.run("vm", "save", "web", "--wait")
        cluster.run("vm", "start", "web", "host3", "--wait")
        probe.expect_filtered("restore")
        assert taps(lab, "host3", "web") == names
        lab.off("host3")
        probe.expect_filtered("failover")

        cluster.run("vm", "set", "web", "firewall=none")
        wait_until(lambda: set(MACS) <= set(probe.connected), PATIENCE, "the same probe connects without the group")
