# SPDX-License-Identifier: GPL-2.0-or-later
"""tests/integration/firewall_kernel on an emulated machine, because Debian's kernel has VLAN-aware bridges."""

import subprocess
from pathlib import Path

import pytest

from machines import packages

pytestmark = [pytest.mark.emulated, pytest.mark.plain, pytest.mark.hosts(1)]

TOP = Path(__file__).parents[2]
PROGRAM = "tests/integration/firewall_kernel"
SLOW = 1800     # seconds


def test_200_sets_of_rules_agree_with_debians_kernel(lab):
    subprocess.run([TOP / "tests/build-ordinary", PROGRAM], check=True)
    # The machines have only libnftables, like a host that needs no more.
    subprocess.run(["install", TOP / "build" / PROGRAM, "/usr/sbin/nft", lab.shared], check=True)
    lab.install("host1", *packages().glob("hvcluster_*.deb"), timeout=SLOW)     # for its libraries
    said = lab.exec("host1", "sh", "-ec", "uname -r; PATH=$PATH:/srv/vms firewall_kernel --vlans", timeout=SLOW).stdout
    print(said)
    assert "200 sets agree" in said
