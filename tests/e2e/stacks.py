# SPDX-License-Identifier: GPL-2.0-or-later
"""Real IP stacks behind the taps of tiny VMs.

A network namespace stands for the guest's system. tc hands it each frame that the tap sends to QEMU, and lets its own
frames arrive at the tap. So its packets meet the host's rules as a guest's do.
"""

from __future__ import annotations

import contextlib
import ctypes
import itertools
import os
import socket
import struct
import subprocess
import threading
from collections.abc import Iterator

from labkit import PATIENCE, Lab, wait_until

LIBC, NEWNET, NUMBERS = ctypes.CDLL(None), 0x40000000, itertools.count()
# As on a Debian without Docker.
NO_BR_NETFILTER = "for f in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $f ] || echo 0 >$f; done"
LEASE = 'ip address add "$ip/$mask" dev "$interface"; echo "LEASE $ip/$mask|$router|$dns|$domain|$mtu|$serverid"'


@contextlib.contextmanager
def inside(path: str | os.PathLike[str] | None) -> Iterator[None]:
    """Without a path the namespace is a new one."""
    with open("/proc/thread-self/ns/net", "rb") as own:
        if path:
            with open(path, "rb") as other:
                assert LIBC.setns(other.fileno(), NEWNET) == 0
        else:
            assert LIBC.unshare(NEWNET) == 0
        try:
            yield
        finally:
            LIBC.setns(own.fileno(), NEWNET)


def shell(path: str | os.PathLike[str], script: str, check: bool = True) -> str:
    with inside(path):
        done = subprocess.run(["sh", "-ec", script], capture_output=True, text=True, timeout=PATIENCE, check=False)
    assert not (check and done.returncode), f"{script}: {done.stderr}"
    return done.stdout


class Stack:
    """It ends with the test's process."""

    def __init__(self) -> None:
        with inside(None):
            self.fd = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.path = f"/proc/{os.getpid()}/fd/{self.fd}"
        self.sh("ip link set lo up")

    def sh(self, script: str, check: bool = True) -> str:
        return shell(self.path, script, check)

    def socket(self, kind: int = socket.SOCK_STREAM) -> socket.socket:
        with inside(self.path):
            return socket.socket(socket.AF_INET, kind)

    def cable(self, name: str, other: os.PathLike[str], options: str = "") -> str:
        """Returns the name of its end in the other namespace."""
        end = f"veth{os.getpid() % 10000}x{next(NUMBERS)}"
        self.sh(f"ip link add {name} {options} up type veth peer name {end} netns {other}")
        shell(other, f"echo 1 >/proc/sys/net/ipv6/conf/{end}/disable_ipv6; ip link set {end} up")
        return end

    def serve(self, *ports: int) -> Stack:
        def accept(listener: socket.socket) -> None:
            while True:
                with listener.accept()[0] as line, contextlib.suppress(OSError):
                    line.sendall(line.recv(99))
        for port in ports:
            listener = self.socket()
            listener.bind(("", port))
            listener.listen()
            threading.Thread(target=accept, args=(listener,), daemon=True).start()
        return self

    def connects(self, address: str, port: int, source: str = "") -> bool:
        with self.socket() as line, contextlib.suppress(OSError):
            line.settimeout(1.5)
            line.bind((source, 0))
            line.connect((address, port))
            line.sendall(b"hello")
            return line.recv(99) == b"hello"
        return False

    def resolves(self, server: str, name: str) -> str:
        """Its IPv4 address, or nothing."""
        question = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0\0\1\0\1"
        with self.socket(socket.SOCK_DGRAM) as line, contextlib.suppress(OSError):
            line.settimeout(1.5)
            line.sendto(struct.pack("!6H", 1, 0x100, 1, 0, 0, 0) + question, (server, 53))
            answer = line.recv(512)
            return socket.inet_ntoa(answer[-4:]) if answer[7] else ""
        return ""


class Guest(Stack):
    """Its interfaces are eth0, eth1 and so on. After a start or a migration it must be plugged in again."""

    def __init__(self, lab: Lab, name: str) -> None:
        super().__init__()
        self.lab, self.name = lab, name
        self.plug()

    def plug(self) -> None:
        host = wait_until(lambda: self.lab.guests().get(self.name), PATIENCE, f"{self.name} runs")[0]
        space, every = self.lab.network_of(host), "protocol all u32 match u32 0 0 action mirred"
        nics = self.lab.exec(host, "virsh", "-q", "domiflist", self.name).stdout.strip().splitlines()
        for number, (tap, *_, mac) in enumerate(line.split() for line in nics):
            self.sh(f"ip link del eth{number}", check=False)
            end = self.cable(f"eth{number}", space, f"address {mac}")
            shell(space, f"""tc qdisc add dev {tap} clsact; tc qdisc add dev {end} clsact
                tc filter add dev {tap} egress {every} egress redirect dev {end}
                tc filter add dev {end} ingress {every} ingress redirect dev {tap}""")

    def lease(self, number: int = 0, tries: int = 15) -> list[str]:
        """Address, router, name servers, domain, MTU and server. The interface gets that address. Empty: no offer came."""
        script = self.lab.shared / "lease"
        if not script.exists():
            script.write_text(f'#!/bin/sh\n[ "$1" = bound ] || exit 0\nip -4 address flush dev "$interface"\n{LEASE}\n')
            script.chmod(0o755)
        said = self.sh(f"busybox udhcpc -f -q -n -t {tries} -T 1 -O mtu -i eth{number} -s {script}", check=False)
        return said.partition("LEASE ")[2].splitlines()[0].split("|") if "LEASE" in said else []

    def is_refused_its_lease(self) -> bool:
        """Asks all servers to extend the lease of eth0's address, as a client does shortly before its end."""
        mac, address = self.sh("ip -br link show eth0; ip -br -4 address show eth0").split()[2::4][:2]
        own = socket.inet_aton(address.partition("/")[0])
        request = (b"\1\1\6\0" + os.urandom(4) + b"\0\0\x80\0" + own + bytes(12) + bytes.fromhex(mac.replace(":", "")) + bytes(202) +
                   b"\x63\x82\x53\x63\x35\1\3\xff")
        with self.socket(socket.SOCK_DGRAM) as line, contextlib.suppress(TimeoutError):
            line.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
            line.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"eth0")
            line.settimeout(1.5)
            line.bind(("", 68))
            line.sendto(request, ("255.255.255.255", 67))
            return line.recv(1500)[240:243] == b"\x35\1\6"
        return False


def machine(lab: Lab, *addresses: str) -> Stack:
    """A computer on the switch of filtered.wire()."""
    one, switch = Stack(), lab.network_of("sw")
    shell(switch, f"{NO_BR_NETFILTER}; ip link set {one.cable('eth0', switch)} master guests")
    for address in addresses:
        one.sh(f"ip address add {address} dev eth0")
    return one
