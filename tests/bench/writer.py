# SPDX-License-Identifier: GPL-2.0-or-later
"""The guest of writer.S."""

import subprocess
from pathlib import Path


def boot_sector(folder: Path, serial: bool = False) -> bytes:
    """With `serial` the guest sends a byte after each write."""
    subprocess.run(["as", "--32", f"--defsym=SERIAL={int(serial)}", "-o", folder / "writer.o", Path(__file__).with_suffix(".S")],
                   check=True)
    subprocess.run(["ld", "-m", "elf_i386", "-Ttext", "0x7c00", "--oformat", "binary", "-o", folder / "writer", folder / "writer.o"],
                   check=True)
    return (folder / "writer").read_bytes()
