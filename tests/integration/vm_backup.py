# SPDX-License-Identifier: GPL-2.0-or-later
"""Drives the program vm-backup as hypervisord does, for a stopped VM whose disks are image files. Needs no root and no libvirt.

Messages are dictionaries with the names of proto/vmbackup.proto. Debian's restic is the judge of what is stored.
"""
import io
import os
import re
import subprocess
import tarfile
import tempfile
from pathlib import Path
from typing import Any

Message = dict[str, Any]
PROTO = Path(__file__).resolve().parents[2] / "proto"
UUID = "0b0e5c1a-7d52-4f0e-9c55-3a1f6f1d2b01"
PASSWORD = "correct horse"
RESTIC_S = 600  # it would retry a missing file for hours
VERBS = ["READ", "COMMIT", "VERIFY", "FORGET", "PIN", "COPY", "TEST", "CONFIGURATION", "PRUNE"]
RESULTS = {int(number): name for number, name in re.findall(r"X\((\d+), (\w+),", (PROTO / "rc.h").read_text())}
EMPTY: Message = {"string": "", "bytes": b""}
# For each message its fields: name -> (number, type, repeated).
FIELDS = {
    body.split()[0]: {name: (int(number), kind, bool(repeated))
                      for repeated, kind, name, number in re.findall(r"(repeated )?\b([\w.]+) (\w+) = (\d+);", body)}
    for file in ("vmbackup.proto", "vmfiles.proto", "replica.proto", "replicaduty.proto", "replicakept.proto", "replicawire.proto",
                 "hypervisor.proto", "ceph.proto", "compat.proto", "secureboot.proto", "device.proto", "firewall.proto",
                 "vmrecord.proto", "ties.proto", "log.proto", "projects.proto")
    for body in re.sub(r"//.*| ?/\*.*?\*/|enum \w+ \{[^}]*\}", "", (PROTO / file).read_text()).split("\nmessage ")[1:]
}


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def read_varint(stream: io.BytesIO) -> int:
    byte = stream.read(1)[0]
    return byte if byte < 128 else byte & 127 | read_varint(stream) << 7


def pack(kind: str, message: Message) -> bytes:
    packed = b""
    for name, values in message.items():
        number, inner, repeated = FIELDS[kind][name]
        for value in values if repeated else [] if values is None else [values]:
            if isinstance(value, int):
                packed += varint(number << 3) + varint(value)
                continue
            data = pack(inner, value) if inner in FIELDS else value.encode() if isinstance(value, str) else value
            packed += varint(number << 3 | 2) + varint(len(data)) + data
    return packed


def unpack(kind: str, packed: bytes) -> Message:
    names = {number: name for name, (number, _, _) in FIELDS[kind].items()}
    message: Message = {name: [] if repeated else None if inner in FIELDS else EMPTY.get(inner, 0)
                        for name, (_, inner, repeated) in FIELDS[kind].items()}
    stream = io.BytesIO(packed)
    while stream.tell() < len(packed):
        key = read_varint(stream)
        name = names[key >> 3]
        _, inner, repeated = FIELDS[kind][name]
        value: Any = read_varint(stream)
        if key & 7:
            data = stream.read(value)
            value = unpack(inner, data) if inner in FIELDS else data.decode() if inner == "string" else data
        message[name] = message[name] + [value] if repeated else value
    return message


def answer_of(kind: str, output: bytes) -> Message:
    """The message that follows the program's progress."""
    return unpack(kind, bytes.fromhex(output.split(b"\r")[-1].decode()))


class Failure(Exception):
    """vm-backup has failed. `rc` is a name of proto/rc.h, or SIGNAL."""

    def __init__(self, status: int, text: str) -> None:
        self.rc, self.text = RESULTS.get(status, "SIGNAL" if status < 0 else str(status)), text
        super().__init__(f"{self.rc}: {text}")


class Vm:
    """A VM with its target. `folder` is for scratch files; `target` has more members of BackupTarget, such as the keys of S3."""

    def __init__(self, program: Path, folder: Path, location: str, **target: Any) -> None:
        self.program, self.folder = program, folder
        self.name, self.uuid = "web", UUID
        self.target: Message = {"name": "t", "location": location, "password": PASSWORD, "cluster": "one", "writer": "a1b2c3d4", **target}
        self.disks: dict[str, Path] = {}  # by target; a file that is not named *.qcow2 is raw
        self.settings: Message = {}  # more members of BackupRun, such as chunk_bytes
        self.environment: dict[str, str] = {}
        self.launcher: list[str] = []  # words before the program, to run it in a lab's host

    def xml(self) -> str:
        disks = "".join(f"<disk type='file' device='disk'><driver name='qemu' type='{'qcow2' if path.suffix == '.qcow2' else 'raw'}'/>"
                        f"<source file='{path}'/><target dev='{name}' bus='virtio'/></disk>" for name, path in self.disks.items())
        return (f"<domain type='kvm'><name>{self.name}</name><uuid>{self.uuid}</uuid><memory unit='MiB'>64</memory><vcpu>1</vcpu>"
                f"<os><type arch='x86_64'>hvm</type></os><devices>{disks}</devices></domain>")

    def request(self, work: Message, **more: Any) -> bytes:
        return pack("BackupRun", {"work": {"target": self.target, **work}, "name": self.name, "uuid": self.uuid, "xml": self.xml(),
                                  "state_dir": str(self.folder), "run_dir": str(self.folder), **self.settings, **more})

    def call(self, verb: str, answer: str, work: Message, **more: Any) -> Message:
        done = subprocess.run([*self.launcher, self.program, verb], input=self.request(work, **more), capture_output=True,
                              env={**os.environ, **self.environment}, check=False)
        if done.returncode:
            raise Failure(done.returncode, done.stderr.decode(errors="replace").strip())
        return answer_of(answer, done.stdout) if answer else {}

    def work(self, verb: str, **work: Any) -> Message:
        return self.call("work", "BackupResult", {"verb": VERBS.index(verb), **work})

    def check_target(self, create: bool = False) -> Message:
        return self.call("target", "BackupTargetState", {}, query={"create": create})

    def backup(self, time_s: int = 0, **work: Any) -> Message:
        """READ and COMMIT. Returns the latter's result, with the draft."""
        draft = self.work("READ", **work)["draft"]
        draft["time_s"] = time_s or draft["time_s"]
        return {**self.work("COMMIT", draft=draft, **work), "draft": draft}

    def listing(self, vm: str = "") -> Message:
        return self.call("list", "BackupList", {}, query={"vm": vm})

    def points(self) -> list[Message]:
        return list(self.listing(self.uuid)["points"])

    def plan(self, point: str = "", name: str = "copy") -> Message:
        spec = {"name": name, "parent_folder": tempfile.mkdtemp(dir=self.folder)}
        return self.call("plan", "BackupPlan", {}, query={"vm": self.uuid, "point": point, "spec": spec})

    def restore(self, point: str = "") -> dict[str, Path]:
        """Restores a copy, and returns its images by target."""
        plan: Message = {**self.plan(point)["plan"], "state_dir": str(self.folder)}
        self.call("restore", "", {}, plan=plan)
        return {path.stem: path for path in Path(plan["files"]["folder"]).glob("*.qcow2")}

    def restic_command(self, *words: str) -> list[str]:
        secrets = {"RESTIC_PASSWORD": "password", "AWS_ACCESS_KEY_ID": "key_id", "AWS_SECRET_ACCESS_KEY": "secret_key"}
        return ["env", *(f"{variable}={self.target.get(member, '')}" for variable, member in secrets.items()),
                "restic", "--no-cache", "--repo", f"{self.target['location']}/{self.uuid}", *words]

    def restic(self, *words: str) -> bytes:
        done = subprocess.run(self.restic_command(*words), capture_output=True, check=False, timeout=RESTIC_S)
        assert done.returncode == 0, f"restic {' '.join(words)}: {(done.stdout[-2000:] + done.stderr).decode(errors='replace')}"
        return done.stdout

    def restic_check(self) -> None:
        self.restic("--no-lock", "check", "--read-data")

    def restic_disk(self, point: Message, disk: str = "vda") -> bytes:
        """As `restic dump SNAPSHOT /vda | tar -xO`."""
        with tarfile.open(fileobj=io.BytesIO(self.restic("--no-lock", "dump", point["snapshot"], f"/{disk}"))) as tar:
            return b"".join(file.read() for file in map(tar.extractfile, tar) if file)


def contents(image: Path) -> bytes:
    """The disk as its guest sees it."""
    if image.suffix != ".qcow2":
        return image.read_bytes()
    with tempfile.NamedTemporaryFile(dir=image.parent) as raw:
        subprocess.run(["qemu-img", "convert", "-f", "qcow2", "-O", "raw", image, raw.name], check=True)
        return Path(raw.name).read_bytes()
