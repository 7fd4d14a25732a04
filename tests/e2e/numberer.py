# SPDX-License-Identifier: GPL-2.0-or-later
"""A guest that writes numbered records (numberer.S). Unlike recorder.py's Linux, it is cheap enough for an emulated machine."""

import re
import struct
import subprocess
import threading
from pathlib import Path

from labkit import Lab, wait_until

STRIDE = 64 << 10
DISK = "1G"


def make_image(path: Path) -> None:
    subprocess.run(["as", "--32", "-o", f"{path}.o", Path(__file__).with_name("numberer.S")], check=True)
    subprocess.run(["ld", "-m", "elf_i386", "-Ttext", "0x7c00", "--oformat", "binary", "-o", path, f"{path}.o"], check=True)
    subprocess.run(["truncate", "-s", "1M", path], check=True)


class Numberer:
    def __init__(self, lab: Lab, name: str, patience: float) -> None:
        self.lab, self.name, self.patience = lab, name, patience
        self.acked = 0

    def listen(self, host: str) -> None:
        """`acked` rises until that host's QEMU ends."""
        port = self.lab.start(host, "sh", "-c", f"exec cat $(virsh ttyconsole {self.name})", stdout=subprocess.PIPE)

        def follow() -> None:
            with port:
                for line in port.stdout or ():
                    if re.fullmatch(r"[0-7]{5}\n", line):
                        self.acked = int(line, 8)
        threading.Thread(target=follow, daemon=True).start()
        self.writes()

    def writes(self, records: int = 8) -> None:
        goal = self.acked + records
        wait_until(lambda: self.acked >= goal, self.patience, f"{self.name} writes record {goal}", step=1)


def found_at_boots(image: Path, count: int) -> list[int]:
    """Asserts that a qcow2 image has the first `count` records. Returns how many each boot has found."""
    raw = image.with_suffix(".raw")
    subprocess.run(["qemu-img", "convert", "-f", "qcow2", image, raw], check=True)
    with raw.open("rb") as disk:
        disk.seek(STRIDE)
        records = [struct.unpack_from("<HH", disk.read(STRIDE)) for _ in range(count)]
    assert not [wanted for wanted, (number, _) in enumerate(records, 1) if number != wanted], "records are missing"
    return sorted({found for _, found in records})
