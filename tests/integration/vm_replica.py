# SPDX-License-Identifier: GPL-2.0-or-later
"""Drives `vm-replica keep` as hypervisord does, and plays the sender. Needs no root and no libvirt.

A disk's contents are bytes with one byte for each block, which is filled with it.
"""
import contextlib
import hashlib
import os
import resource
import shutil
import signal
import socket
import struct
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from vm_backup import RESULTS, Failure, Message, answer_of, pack, unpack

PROGRAM = Path("tests/integration/vm_replica_faulty").resolve()
BLOCK = 65536
UUID = "7b1f0c52-0a0e-4c55-9d2e-5a3f6f1c9e01"
LINK = "0123456789abcdef0123456789abcdef"
CA = b"c" * 32
LIMIT_S = 60
Disks = dict[str, bytes]


def crc32c(data: bytes) -> int:
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


def frame(kind: str, message: Message) -> bytes:
    payload = pack(kind, message)
    return b"HVF1" + struct.pack("<II", len(payload), crc32c(payload)) + payload


def receive_frame(stream: socket.socket) -> bytes:
    def exactly(count: int) -> bytes:
        data = b""
        while len(data) < count:
            data += (more := stream.recv(count - len(data)))
            if not more:
                raise ConnectionError("the keeper has gone")
        return data
    head = exactly(12)
    return head + exactly(struct.unpack("<4xI4x", head)[0])


def receive(stream: socket.socket, kind: str) -> Message:
    return unpack(kind, receive_frame(stream)[12:])


def compressed(value: int, size: int = BLOCK) -> bytes:
    """A zstd frame (RFC 8878) of one run-length block."""
    return b"\x28\xb5\x2f\xfd\xa0" + struct.pack("<I", size) + struct.pack("<I", size << 3 | 3)[:3] + bytes([value])


def digest(value: int) -> bytes:
    return hashlib.sha256(bytes([value]) * BLOCK).digest()


def run(*argv: Any) -> str:
    return subprocess.run(list(map(str, argv)), check=True, capture_output=True, text=True, timeout=LIMIT_S).stdout


def contents(image: Path) -> bytes:
    with tempfile.NamedTemporaryFile() as raw:
        run("qemu-img", "convert", "-f", "qcow2", "-O", "raw", image, raw.name)
        data = Path(raw.name).read_bytes()
    assert data == b"".join(bytes([value]) * BLOCK for value in data[::BLOCK]), f"{image} has a torn block"
    return data[::BLOCK]


def read_state(path: Path) -> Message:
    return unpack("KeptCopy", path.read_bytes().split(b"\n", 1)[1])


@contextlib.contextmanager
def edited_state(path: Path) -> Iterator[Message]:
    """While no keeper runs."""
    yield (kept := read_state(path))
    packed = pack("KeptCopy", kept)
    path.write_bytes(b"hvcluster-replica 1 " + hashlib.sha256(packed).hexdigest().encode() + b"\n" + packed)


def rot(image: Path, offset: int) -> None:
    """Changes data without a trace in the file's length or date."""
    before = image.stat()
    run("qemu-io", "-c", f"write -P 99 {offset} 512", image)
    os.utime(image, ns=(before.st_atime_ns, before.st_mtime_ns))
    assert image.stat().st_size == before.st_size


def disk(name: str, path: Any = None, more: str = "") -> str:
    return (f"<disk type='file' device='disk'><driver name='qemu' type='qcow2'/><source file='{path or f'/there/{name}.qcow2'}'/>"
            f"<target dev='{name}' bus='virtio'/>{more}</disk>")


def nic(bridge: str, mac: str = "52:54:00:00:00:01") -> str:
    return f"<interface type='bridge'><mac address='{mac}'/><source bridge='{bridge}'/></interface>"


def domain(devices: str, name: str = "web", mib: int = 64, system: str = "") -> str:
    return (f"<domain type='kvm'><name>{name}</name><uuid>{UUID}</uuid><memory unit='MiB'>{mib}</memory><vcpu>1</vcpu>"
            f"<os><type arch='x86_64' machine='q35'>hvm</type>{system}</os><devices>{devices}</devices></domain>")


class Sender:
    def __init__(self, site: "Site", ca: bytes = CA, **hello: Any) -> None:
        self.line = socket.socket(socket.AF_UNIX)
        site.sockets.append(self.line)
        self.line.settimeout(LIMIT_S)
        self.line.connect(str(site.root / "replica" / f"{UUID}.sock"))
        self.line.sendall(frame("ReplicaCaller", {"ca": ca, "host": "a1"}))
        self.basis = self.ask(hello={"version": 1, "uuid": UUID, "link": LINK, "term": site.duty["term"], "serial": 5} | hello)["basis"]
        self.sizes: list[Message] | None = None
        self.beginning: Message = {}

    def tell(self, **body: Any) -> None:
        try:
            self.line.sendall(frame("SenderFrame", body))
        except BrokenPipeError:
            self.answer()

    def answer(self) -> Message:
        answer = receive(self.line, "KeeperFrame")
        if answer["rc"]:
            raise Failure(answer["rc"], answer["text"])
        return answer

    def ask(self, **body: Any) -> Message:
        self.tell(**body)
        return self.answer()

    def announce(self, disks: Disks, place: Message | None = None) -> None:
        sizes = [{"name": name, "bytes": len(data) * BLOCK, "place": (place or {}).get(name, "")} for name, data in disks.items()]
        if sizes != self.sizes:
            self.ask(disks={"disks": sizes})
        self.sizes = sizes

    def write(self, index: int, block: int, value: int) -> None:
        self.tell(blocks={"range": {"disk": index, "first": block, "count": 1}, "data": compressed(value) if value else b""})

    def send(self, disks: Disks, place: Message | None = None) -> int:
        """Sends the blocks whose hashes differ, and returns their number."""
        self.ask(begin=self.beginning)
        self.announce(disks, place)
        count = 0
        for index, data in enumerate(disks.values()):
            has = self.ask(hashes={"disk": index, "first": 0, "count": len(data)})["hashes"]
            sums = (has["hashes"][at:at + 32] for at in range(0, len(has["hashes"]), 32))
            for block, value in enumerate(data):
                there = next(sums) if has["present"][block // 8] >> block % 8 & 1 else None
                if there != (digest(value) if value else None):
                    self.write(index, block, value)
                    count += 1
        return count

    def mark(self, point: Message | None = None, bitmap: str = "b") -> None:
        self.ask(mark={"basis": {"bitmap": bitmap, "disks": self.sizes}, "point": point})

    def round(self, disks: Disks, files: Message | None = None, place: Message | None = None, **point: Any) -> int:
        """Returns when the keeper has merged it."""
        count = self.send(disks, place)
        self.mark({"files": {"xml": domain("".join(map(disk, disks)))} | (files or {})} | point)
        self.ask(begin={})
        return count


class Site:
    """A folder with the storage `fast`, and the keeper of one copy."""

    def __init__(self) -> None:
        self.temporary = tempfile.TemporaryDirectory(prefix="keep")
        self.root = Path(self.temporary.name)
        self.keep: Message = {"ca": CA, "storages": []}
        self.storage = self.add_storage("fast")
        self.duty: Message = {"uuid": UUID, "name": "web", "serial": 1, "link": LINK, "term": 1, "keep": self.keep}
        self.process: subprocess.Popen[str] | None = None
        self.sockets: list[socket.socket] = []

    def add_storage(self, name: str) -> Path:
        (self.root / name).mkdir()
        (self.root / name / ".hvcluster-storage").touch()
        self.keep["storages"].append({"from": name, "to": str(self.root / name)})
        return self.root / name

    def plan(self, xml: str, places: list[Message] | None = None, **settings: Any) -> str:
        word = {"uuid": UUID, "link": LINK, "name": "web", "settings": settings}
        query = pack("ReplicaPlanQuery", {"keep": self.keep, "offer": {"word": word, "xml": xml, "places": places or []}})
        done = subprocess.run([PROGRAM, "plan"], input=query, capture_output=True, timeout=LIMIT_S)
        if done.returncode:
            raise Failure(done.returncode, done.stderr.decode())
        return str(answer_of("ReplicaPlan", done.stdout)["xml"])

    @property
    def folder(self) -> Path:
        return self.storage / f"web-{hashlib.sha256(LINK.encode()).hexdigest()[:8]}.hvm"

    def disks(self) -> Disks:
        return {path.stem: contents(path) for path in self.folder.glob("*.qcow2")}

    def start(self, file_bytes: int = resource.RLIM_INFINITY, **faults: str) -> Message:
        def limit() -> None:
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (file_bytes, file_bytes))

        self.stop()
        self.line, theirs = socket.socketpair()
        self.sockets.append(self.line)
        self.line.settimeout(LIMIT_S)
        with theirs:
            self.process = subprocess.Popen([PROGRAM, "keep"], stdin=theirs.fileno(), stdout=theirs.fileno(), stderr=subprocess.PIPE,
                                            text=True, preexec_fn=limit, env=os.environ | {"FAULT_KILL": str(self.root / "kill")} | faults)
        self.line.sendall(frame("ReplicaRun", {"duty": self.duty, "state_dir": str(self.root), "run_dir": str(self.root)}))
        return self.seen()

    def seen(self) -> Message:
        try:
            return receive(self.line, "ReplicaSeen")
        except ConnectionError:
            assert self.process
            text = self.process.communicate(timeout=LIMIT_S)[1]
            raise Failure(self.process.returncode, text) from None

    def change(self, **keep: Any) -> Message:
        """Sends the duty again, and returns its first report."""
        self.keep.update(keep)
        self.duty["serial"] += 1
        self.line.sendall(frame("ReplicaDuty", self.duty))
        while (seen := self.seen())["serial"] != self.duty["serial"]:
            pass
        return seen

    def children_live(self) -> bool:
        """A killed keeper's children die with it, and hold their locks until then."""
        assert self.process
        for path in Path("/proc").glob("[0-9]*/stat"):
            try:
                state, _, group = path.read_text().rsplit(")", 1)[1].split()[:3]
            except (OSError, IndexError):
                continue
            if int(group) == self.process.pid and (state != "Z" or len(os.listdir(path.parent / "task")) > 1):
                return True
        return False

    def stop(self) -> str:
        """Kills the keeper, and returns how it has ended."""
        result = ""
        if self.process:
            self.process.kill()
            result = RESULTS.get(self.process.wait(), "SIGNAL")
            assert self.process.stderr
            self.process.stderr.close()
            for _ in range(10000):
                try:
                    if not self.children_live():
                        break
                except OSError:
                    continue
        self.process = None
        while self.sockets:
            self.sockets.pop().close()
        return result

    def close(self) -> None:
        self.stop()
        self.temporary.cleanup()


class StoppedVm:
    """The real sender of a stopped VM with one disk. Its site-tunnel hands the stream to the test, which is the line."""

    TUNNEL = """#!/usr/bin/python3 -IS
import socket
test = socket.socket(socket.AF_UNIX)
test.connect("%s")
socket.send_fds(test, [b"."], [0])
"""

    def __init__(self, site: Site) -> None:
        self.site, self.folder = site, site.root / "source"
        self.folder.mkdir()
        self.disk = self.folder / "vda.qcow2"
        self.carried = 0                # bytes, in both directions
        self.keeper_is_old = False      # it offers no hashes of pages
        self.duty: Message = site.duty | {"keep": None, "xml": domain(disk("vda", self.disk))}
        self.process: subprocess.Popen[str] | None = None
        self.sockets: list[socket.socket] = []
        shutil.copy(PROGRAM, self.folder / "vm-replica")
        (self.folder / "site-tunnel").write_text(self.TUNNEL % (self.folder / "line"))
        (self.folder / "site-tunnel").chmod(0o755)
        (self.folder / "replica").mkdir()
        self.listener = socket.create_server(str(self.folder / "line"), family=socket.AF_UNIX)
        self.listener.settimeout(LIMIT_S)

    def start(self, **send: Any) -> None:
        self.stop()
        self.duty["send"] = {"peer": {"name": "west"}} | send
        self.control, theirs = socket.socketpair()
        self.sockets.append(self.control)
        self.control.settimeout(LIMIT_S)
        with theirs:
            self.process = subprocess.Popen([self.folder / "vm-replica", "send"], stdin=theirs.fileno(), stdout=theirs.fileno(),
                                            stderr=subprocess.PIPE, text=True)
        self.control.sendall(frame("ReplicaRun", {"duty": self.duty, "run_dir": str(self.folder)}))

    def seen(self) -> Message:
        try:
            return receive(self.control, "ReplicaSeen")
        except ConnectionError:
            assert self.process
            text = self.process.communicate(timeout=LIMIT_S)[1]
            raise Failure(self.process.returncode, text) from None

    def connect(self, **send: Any) -> None:
        self.start(**send)
        with self.listener.accept()[0] as tunnel:
            self.line = socket.socket(fileno=socket.recv_fds(tunnel, 1, 1)[1][0])
        self.keeper = socket.socket(socket.AF_UNIX)
        for end in self.line, self.keeper:
            self.sockets.append(end)
            end.settimeout(LIMIT_S)
        self.keeper.connect(str(self.site.root / "replica" / f"{UUID}.sock"))
        self.keeper.sendall(frame("ReplicaCaller", {"ca": CA, "host": "a1"}))
        receive_frame(self.line)
        self.line.sendall(frame("KeeperFrame", {}))

    def carry(self, marks: int) -> set[int]:
        """Carries frames up to so many marks. Returns the blocks that were compared or sent."""
        blocks: set[int] = set()
        while marks:
            self.keeper.sendall(data := receive_frame(self.line))
            said = unpack("SenderFrame", data[12:])
            if span := said["blocks"]["range"] if said["blocks"] else said["hashes"]:
                blocks.update(range(span["first"], span["first"] + span["count"]))
            self.carried += len(data)
            if not said["blocks"]:
                data = frame("KeeperFrame", {"begun": {}}) if said["begin"] and self.keeper_is_old else b""
                answer = receive_frame(self.keeper)
                self.line.sendall(data or answer)
                self.carried += len(answer)
            marks -= said["mark"] is not None
        return blocks

    def finish(self) -> set[int]:
        """Carries a whole round, as carry() does, and confirms it."""
        blocks = self.carry(2)
        while not (seen := self.seen())["read"]:
            blocks |= self.carry(1) if seen["permille"] else set()
        self.duty["send"]["confirmed"] = True
        self.control.sendall(frame("ReplicaDuty", self.duty))
        self.carry(1)
        return blocks

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
            assert self.process.stderr
            self.process.stderr.close()
        self.process = None
        while self.sockets:
            self.sockets.pop().close()

    def close(self) -> None:
        self.stop()
        self.listener.close()
