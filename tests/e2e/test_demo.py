# SPDX-License-Identifier: GPL-2.0-or-later
"""./demo before its story: when it gives up, and when it takes the short way."""

import shutil
import subprocess

import pytest

from labkit import TOP

pytestmark = pytest.mark.bare


@pytest.fixture
def broken_demo(tmp_path):
    """The demo in a source that cannot be built."""
    shutil.copy(TOP / "demo", tmp_path)
    for folder in ("tests", "debian"):
        shutil.copytree(TOP / folder, tmp_path / folder, symlinks=True)
    (tmp_path / "configure.ac").write_text("AC_INIT([\n")
    return tmp_path / "demo"


def run(*words):
    return subprocess.run(words, capture_output=True, text=True, timeout=1800, check=False)


def test_a_failed_build_ends_the_demo(broken_demo):
    done = run(broken_demo, "--quick")
    assert done.returncode == 1 and "autoreconf" in done.stderr and "demo: cannot begin" in done.stderr, done.stderr
    assert "--lab" not in done.stderr


def test_the_demo_names_what_the_machine_lacks(broken_demo):
    done = run("setpriv", "--bounding-set", "-mknod", "--inh-caps", "-mknod", broken_demo, "--quick")
    assert "going on as ./demo --lab" in done.stderr and "the right to make device files" in done.stderr, done.stderr
    assert "cgroups" not in done.stderr and done.returncode == 1
