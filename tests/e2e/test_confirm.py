# SPDX-License-Identifier: GPL-2.0-or-later
"""A command that destroys data asks a person on a terminal, and no script."""

import os
import pty
import select
import subprocess

import pytest

from labkit import PATIENCE

pytestmark = pytest.mark.harmless
USAGE = 2


def typed(cluster, line, keys="", **streams):
    """Runs the line on a terminal where `keys` are typed. Returns the exit status and the screen."""
    master, terminal = pty.openpty()
    try:
        os.write(master, keys.encode())
        streams = {"stdin": terminal, "stdout": terminal, "stderr": terminal, **streams}
        process = cluster.lab.start("host1", "hvcluster", *line.split(), **streams)
        status = process.wait(PATIENCE)
        screen = b""
        while select.select([master], [], [], 0.2)[0]:
            screen += os.read(master, 65536)
        return status, screen.decode()
    finally:
        os.close(master)
        os.close(terminal)


def test_only_a_person_is_asked(cluster):
    def snapshots():
        return [each["name"] for each in cluster.json("vm", "snapshot-list", "asked")["snapshots"]]

    def disks():
        return [each["source"] for each in cluster.json("disk", "list", "asked")["disks"]]

    def declined(line, keys, *lost):
        before = snapshots(), disks()
        status, screen = typed(cluster, line, keys)
        assert status != 0 and "nothing was changed" in screen and all(text in screen for text in lost), screen
        assert (snapshots(), disks()) == before

    def done(line, keys="", **streams):
        status, screen = typed(cluster, line + " --wait", keys, **streams)
        assert status == 0 and ("o on" in screen) == bool(keys), screen

    cluster.run(*"vm create asked --memory 32M --disk 8M --disk 8M --disk 8M --folder /srv/vms --wait".split())
    cluster.run("vm", "save", "asked", "--wait")
    declined("vm discard asked", "n\n", "saved memory of VM asked")
    assert cluster.vms()["asked"]["state"] == "saved"
    done("vm discard asked", "y\n")
    assert cluster.vms()["asked"]["state"] == "stopped"

    assert typed(cluster, "backup list") == typed(cluster, "backups list")
    declined("backup nightly", "n\n", "passwords", "hvcluster help backups")
    declined("backup asked", "n\n", "hvcluster vm backup asked")

    first, _, third = disks()[:3]
    declined("disk remove asked VDC --delete", "\n", third)
    declined("vm disk detach --vm asked vdc --delete", "\n", third)
    done("disk remove asked vdc --delete", "yes\n")
    done("disk remove asked vdb")

    for name in "abcde":
        cluster.run("vm", "snapshot-create", "asked", name, "--wait")
    declined("vm snapshot-revert asked a", "\x04", "back to snapshot a", "on top of snapshot e")
    declined("vm snapshot-delete asked --all", "yesterday\n", "snapshot a,", "snapshot e,")
    declined("vm overlay asked none", "n\n", "wrote to an overlay")
    status, screen = typed(cluster, "vm snapshot-delete asked nosuch --wait")
    assert status != 0 and "nosuch" in screen and "Go on" not in screen, screen
    done("vm snapshot-revert asked e --yes")
    done("vm snapshot-delete asked a", "y\n")
    done("vm snapshot-delete asked b --yes")
    done("vm snapshot-delete asked c --json")
    done("vm snapshot-delete asked d", stdin=subprocess.DEVNULL)
    done("vm snapshot-delete asked e", stderr=subprocess.DEVNULL)
    assert snapshots() == []

    declined("vm remove asked --delete-disks", "y\n", first)
    assert typed(cluster, "vm remove asked --delete-disks --json")[0] == USAGE
    assert typed(cluster, "vm remove asked --delete-disks", stdin=subprocess.DEVNULL)[0] == USAGE
    done("vm remove asked --delete-disks", "asked\n")
    assert "asked" not in cluster.vms()
    cluster.lab.exec("host1", "test", "!", "-e", first)


def test_an_answer_does_not_hold_for_another_vm_of_that_name(cluster):
    for name in ("shown", "other"):
        cluster.run("vm", "create", name, *"--memory 32M --disk 8M --folder /srv/vms --stopped --wait".split())
    master, terminal = pty.openpty()
    with open(master, "r+b", buffering=0) as screen, open(terminal, "r+b", buffering=0):
        process = cluster.lab.start("host1", "hvcluster", "vm", "remove", "shown", "--delete-disks", stdin=terminal, stdout=terminal,
                                    stderr=terminal)
        said = b""
        while b"to go on" not in said:
            said += screen.read(4096)
        cluster.run("vm", "rename", "shown", "former")
        cluster.run("vm", "rename", "other", "shown")
        screen.write(b"shown\n")
        assert process.wait(PATIENCE) == 4 and {"former", "shown"} <= set(cluster.vms())
