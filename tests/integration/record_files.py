# SPDX-License-Identifier: GPL-2.0-or-later
"""VMs' records as bytes and as dictionaries with the names of proto/vmrecord.proto."""

import hashlib

from vm_backup import Message, pack, unpack

ROLES = ["", "VM", "COPY", "SUPERSEDED", "REMOVED"]
FAULTS = ["", "UNREADABLE", "CUT", "DAMAGED", "LATER", "EMPTY", "SHARED"]


def file_of(record: Message, version: int = 1) -> bytes:
    body = pack("VmRecord", record)
    return f"hvcluster-record {version} {len(body)} {hashlib.sha256(body).hexdigest()}\n".encode() + body


def record_in(file: bytes) -> Message:
    return unpack("VmRecord", file.partition(b"\n")[2])


def plain_record(uuid: str, disk: str, name: str = "web", cluster_id: str = "00000000000000a1", **more: object) -> Message:
    xml = f"<domain type='kvm'><name>{name}</name><uuid>{uuid}</uuid></domain>"
    return {"role": ROLES.index("VM"), "cluster_id": cluster_id, "cluster": "one", "index": 7, "level": 20,
            "vm": {"name": name, "uuid": uuid, "xml": xml}, "ties": {}, "beside": [disk]} | more
