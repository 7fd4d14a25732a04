# SPDX-License-Identifier: GPL-2.0-or-later
"""./demo: its story, when it gives up, and when it takes the short way."""

import shutil
import subprocess
import sys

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


@pytest.mark.plain
@pytest.mark.telling
def test_the_story_has_a_power_cut_a_drain_and_a_bad_cable(build):
    """As ./demo --lab tells it. The story judges the guests itself; test_first_steps.py makes a cluster of bare hosts."""
    done = run(sys.executable, "-B", TOP / "tests/lab/demo.py", "--quick", build)
    print(done.stdout)
    assert done.returncode == 0, done.stderr
    for words in "loses power", "is drained", "cable goes bad", "✔ each VM runs exactly once", "✔ all of it is gone":
        assert words in done.stdout


def test_a_failed_build_ends_the_demo(broken_demo):
    done = run(broken_demo, "--quick")
    assert done.returncode == 1 and "autoreconf" in done.stderr and "demo: cannot begin" in done.stderr, done.stderr
    assert "--lab" not in done.stderr


def test_the_demo_names_what_the_machine_lacks(broken_demo):
    done = run("setpriv", "--bounding-set", "-mknod", "--inh-caps", "-mknod", broken_demo, "--quick")
    assert "going on as ./demo --lab" in done.stderr and "the right to make device files" in done.stderr, done.stderr
    assert "cgroups" not in done.stderr and done.returncode == 1
