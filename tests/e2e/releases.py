"""Other releases of hvcluster, built for the tests of upgrades and kept between runs.

former_build()  a former release, from the history of this repository; kept in the machine's cache by its commit
next_build()    this source with next.patch: a release with a new level, built in build-next/
this_level()    of this source

HV_FORMER_BUILD and HV_NEXT_BUILD may name builds that are there. As a program: releases.py COMMIT|next
"""

import fcntl
import hashlib
import os
import platform
import re
import shutil
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

TOP = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME", "/var/cache")) / "hvlab"
FORMER = "dd12675"  # doc/internals/releases.md has the list of releases
LEVEL_3 = "d0d89cf"
# Without its hook a release would start VMs faster than it does when it is installed.
TIMED_TOOLS = "tests/lab/labdog libexec/qemu-hook"
PATCH = Path(__file__).with_name("next.patch")


def this_level():
    header = (TOP / "resource/state/level.h").read_text(encoding="ascii")
    return int(re.search(r"#define HV_LEVEL (\d+)", header).group(1))


@contextmanager
def alone(folder):
    """Two tests may want the same build at the same time."""
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def whole_unions():
    """The flag that configure.ac adds for a new GCC, and that former releases lack."""
    flag = "-fzero-init-padding-bits=all"
    tried = subprocess.run(["gcc", flag, "-fsyntax-only", "-xc", os.devnull], capture_output=True, check=False)
    return f" {flag}" if tried.returncode == 0 else ""


def build(folder, key, unpack, timed=False):
    """folder/src/build, made by unpack() and tests/build unless it is there for this key."""
    with alone(folder):
        stamp, src = folder / "stamp", folder / "src"
        if not stamp.exists() or stamp.read_text(encoding="ascii") != key:
            stamp.unlink(missing_ok=True)
            shutil.rmtree(src, ignore_errors=True)
            unpack(src)
            flags, tools = ("-O2 -g1", TIMED_TOOLS) if timed else ("-O0", "")
            flags += whole_unions()
            done = subprocess.run([TOP / "tests/with-ccache", src / "tests/build", "build", f"CFLAGS={flags}"], capture_output=True,
                                  text=True, check=False, env=dict(os.environ, MAKE_GOAL=f"all noinst_PROGRAMS={tools}"))
            assert done.returncode == 0, done.stderr
            stamp.write_text(key, encoding="ascii")
    return src / "build"


def former_build(commit=FORMER, timed=False):
    """`timed`: for a benchmark, so optimized, and with TIMED_TOOLS."""
    if commit == FORMER and "HV_FORMER_BUILD" in os.environ:
        return Path(os.environ["HV_FORMER_BUILD"])
    git = ["git", "-C", str(TOP)]
    known = subprocess.run([*git, "cat-file", "-e", f"{commit}^{{commit}}"], capture_output=True, check=False)
    if known.returncode != 0:
        pytest.skip(f"the former release is built from the history of this repository, and commit {commit} is not here")

    def unpack(src):
        src.mkdir()
        tar = subprocess.run([*git, "archive", commit], capture_output=True, check=True)
        subprocess.run(["tar", "-x", "-C", src], input=tar.stdout, check=True)

    # Another Debian has other libraries.
    key = platform.freedesktop_os_release()["PRETTY_NAME"] + (TIMED_TOOLS if timed else "")
    return build(CACHE / f"release-{commit}{'-timed' if timed else ''}", key, unpack, timed)


def source_key():
    """Of all that the programs are made of."""
    key = hashlib.sha256(PATCH.read_bytes())
    for folder in ("base", "proto", "quorum", "fence", "resource", "pki", "storage", "backup", "setup", "hypervisor", "clusterd", "cli",
                   "api"):
        for path in sorted((TOP / folder).rglob("*")):
            if path.suffix in (".c", ".h", ".proto") and ".pb-c." not in path.name:
                key.update(path.read_bytes())
    return key.hexdigest()


def built(folder, names):
    """What is no source, for copytree: builds and history."""
    there = Path(folder)
    return [name for name in names if name in (".git", "autom4te.cache", "__pycache__") or
            there == TOP and name.startswith("build") and name != "build-aux"]


def next_build():
    if "HV_NEXT_BUILD" in os.environ:
        return Path(os.environ["HV_NEXT_BUILD"])

    def unpack(src):
        shutil.copytree(TOP, src, ignore=built, symlinks=True)
        patched = subprocess.run(["patch", "-p1", "--fuzz=0", "--no-backup-if-mismatch", "-d", src, "-i", PATCH],
                                 capture_output=True, text=True, check=False)
        assert patched.returncode == 0, f"{PATCH} does not fit this source any more:\n{patched.stdout}"

    return build(TOP / "build-next", source_key(), unpack)


if __name__ == "__main__":
    try:
        print(next_build() if sys.argv[1] == "next" else former_build(sys.argv[1]))
    except pytest.skip.Exception as skipped:
        print(skipped)
        sys.exit(77)
