# SPDX-License-Identifier: GPL-2.0-or-later
"""Fills a folder target with generated points and repositories, much faster than backups would."""
import ctypes
import hashlib
import json
import os
import time
import uuid
from base64 import b64decode
from pathlib import Path

from vm_backup import Message, Vm

AES256, CTR, POLY1305_AES = 9, 6, 502  # of gcrypt.h
GCRYPT = ctypes.CDLL("libgcrypt.so.20")
GCRYPT.gcry_check_version(None)


def sealed(key: Message, plain: bytes) -> bytes:
    size, nonce = ctypes.c_size_t, os.urandom(16)
    cipher, mac = ctypes.c_void_p(), ctypes.c_void_p()
    box, tag = ctypes.create_string_buffer(plain, len(plain)), ctypes.create_string_buffer(16)
    errors = [GCRYPT.gcry_cipher_open(ctypes.byref(cipher), AES256, CTR, 0),
              GCRYPT.gcry_cipher_setkey(cipher, b64decode(key["encrypt"]), size(32)),
              GCRYPT.gcry_cipher_setctr(cipher, nonce, size(16)),
              GCRYPT.gcry_cipher_encrypt(cipher, box, size(len(plain)), None, size(0)),
              GCRYPT.gcry_mac_open(ctypes.byref(mac), POLY1305_AES, 0, None),
              GCRYPT.gcry_mac_setkey(mac, b64decode(key["mac"]["k"]) + b64decode(key["mac"]["r"]), size(32)),
              GCRYPT.gcry_mac_setiv(mac, nonce, size(16)),
              GCRYPT.gcry_mac_write(mac, box, size(len(plain))),
              GCRYPT.gcry_mac_read(mac, tag, ctypes.byref(size(16)))]
    assert not any(errors)
    GCRYPT.gcry_cipher_close(cipher)
    GCRYPT.gcry_mac_close(mac)
    return nonce + box.raw + tag.raw


def add_daily_points(vm: Vm, count: int) -> None:
    """The newest point is a real backup. The others have its tree."""
    point = vm.backup()["point"]
    key = json.loads(vm.restic("--no-lock", "cat", "masterkey"))
    snapshot = json.loads(vm.restic("--no-lock", "cat", "snapshot", point["snapshot"]))
    for day in range(1, count):
        snapshot["time"] = time.strftime("%FT%TZ", time.gmtime(point["time_s"] - day * 86400))
        snapshot["tags"] = [f"id={day:08x}" if tag.startswith("id=") else tag for tag in snapshot["tags"]]
        file = sealed(key, json.dumps(snapshot).encode())
        Path(vm.target["location"], vm.uuid, "snapshots", hashlib.sha256(file).hexdigest()).write_bytes(file)
    vm.work("PIN", point=point["id"])  # as any job, it renews the hint


def add_twins(vm: Vm, count: int) -> None:
    """Links to the VM's repository, which far_bucket.py serves as further VMs."""
    for _ in range(count):
        Path(vm.target["location"], str(uuid.uuid4())).symlink_to(vm.uuid)
