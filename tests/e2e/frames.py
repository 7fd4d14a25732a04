# SPDX-License-Identifier: GPL-2.0-or-later
"""Hand-made frames at the taps of tiny VMs, thousands at a time, and whether they arrive."""

import contextlib
import itertools
import os
import random
import socket
import struct
from functools import cache
from typing import NamedTuple

from stacks import Stack, inside, shell

MARK, ALL_FRAMES, SO_RCVBUFFORCE, PACKET_IGNORE_OUTGOING, SOL_PACKET = b"probe", 3, 33, 23, 263
STRANGER_MAC = "02:00:00:00:00:99"
PROTOCOLS = {"tcp": 6, "udp": 17, "gre": 47}
SYN, SYN_ACK = 0x02, 0x12
BURST, QUEUES = 50, 4  # frames that fit the kernel's queue when they are flooded; times that a frame is queued
NUMBERS = itertools.count()


class Wire:
    """An interface of a stack that has no address, and so answers nothing by itself."""

    def __init__(self, stack, interface):
        with inside(stack.path):
            self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_FRAMES))
            self.socket.bind((interface, ALL_FRAMES))
        self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        self.socket.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)

    def take(self):
        """The numbers of the probes that have come."""
        numbers = set()
        with contextlib.suppress(BlockingIOError):
            while True:
                frame = self.socket.recv(256, socket.MSG_DONTWAIT)
                if frame[-13:-8] == MARK:
                    numbers.add(frame[-8:])
        return numbers


def outside(lab, host, bridge):
    """An unfiltered port of the bridge, which becomes a hub. So that port can play any machine."""
    stack, space = Stack(), lab.network_of(host)
    shell(space, f"ip link set {bridge} type bridge ageing_time 0; ip link set {stack.cable('eth0', space)} master {bridge}")
    return Wire(stack, "eth0")


class End(NamedTuple):
    wire: Wire
    mac: str
    address: str


class Hop(NamedTuple):
    """A connection on one bridge."""
    client: End
    server: End
    service: str  # tcp/22, udp/53, ping or gre
    client_port: int
    multicast: str = ""


@cache
def packed(address):
    return socket.inet_pton(socket.AF_INET6 if ":" in address else socket.AF_INET, address)


def frame_of(hop, is_answer, number):
    source, target = (hop.server, hop.client) if is_answer else (hop.client, hop.server)
    is_6, (name, _, port) = ":" in source.address, hop.service.partition("/")
    if hop.multicast:
        target = End(target.wire, "33:33:00:00:00:12" if is_6 else "01:00:5e:00:00:12", hop.multicast)
    first, second = (int(port or 0), hop.client_port) if is_answer else (hop.client_port, int(port or 0))
    if name == "ping":
        first = ((129 if is_answer else 128) if is_6 else (0 if is_answer else 8)) << 8
    protocol = PROTOCOLS.get(name, 58 if is_6 else 1)
    payload = struct.pack("!3H6x2B6x", first, second, 33, 0x50, SYN_ACK if is_answer else SYN) + MARK + number
    addresses = packed(source.address) + packed(target.address)
    if is_6:
        header = b"\x86\xdd" + struct.pack("!IH2B", 6 << 28, len(payload), protocol, 255) + addresses
    else:
        words = struct.pack("!2HI2B", 0x4500, 20 + len(payload), 0, 255, protocol)
        header = b"\x08\0" + words + struct.pack("!H", 0xffff - int.from_bytes(words + addresses, "big") % 0xffff) + addresses
    return bytes.fromhex((target.mac + source.mac).replace(":", "")) + header + payload


@contextlib.contextmanager
def on_one_processor():
    allowed = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {random.choice(sorted(allowed))})
    try:
        yield
    finally:
        os.sched_setaffinity(0, allowed)


def arrive(wires, hops, is_answer):
    """A busy kernel leaves frames to a thread of the processor that has sent them. A later frame on it shows that they are through."""
    numbers = [next(NUMBERS).to_bytes(8, "big") for _ in hops]
    with on_one_processor(), socket.socket(type=socket.SOCK_DGRAM) as loop:
        loop.bind(("127.0.0.1", 0))
        for count, (hop, number) in enumerate(zip(hops, numbers), 1):
            (hop.server if is_answer else hop.client).wire.socket.send(frame_of(hop, is_answer, number))
            for _ in range(QUEUES if count % BURST == 0 or count == len(hops) else 0):
                loop.sendto(b"", loop.getsockname())
                loop.recv(1)
    came = {wire: wire.take() for wire in wires}
    return [number in came[(hop.client if is_answer else hop.server).wire] for hop, number in zip(hops, numbers)]


def connect(wires, hops):
    """For each: does its first packet arrive, and then the answer? Nobody answers a multicast."""
    opened = arrive(wires, hops, False)
    answers = iter(arrive(wires, [hop for hop, came in zip(hops, opened) if came and not hop.multicast], True))
    return [came and bool(hop.multicast or next(answers)) for hop, came in zip(hops, opened)]
