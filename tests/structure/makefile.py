# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads Makefile.am together with its fragments."""
import re
from pathlib import Path


def text(top: str | Path, name: str = "Makefile.am") -> str:
    """With the fragments in place, and continued lines joined."""
    own = Path(top, name).read_text(encoding="utf-8").replace("\\\n", " ")
    return re.sub(r"(?m)^include (\S+)$", lambda line: text(top, line[1]), own)


def words(top: str | Path, variable: str) -> list[str]:
    return " ".join(re.findall(rf"(?m)^{variable}\s*\+?=(.*)$", text(top))).split()


def pure_files(top: str | Path) -> set[str]:
    return {file for library in words(top, "PURE") for file in words(top, f"{library}_a_SOURCES")}
