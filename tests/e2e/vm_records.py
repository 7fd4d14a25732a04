# SPDX-License-Identifier: GPL-2.0-or-later
"""The VMs' records in a lab, as the hosts find them. A test that uses this has the mark `finds_records`."""

import sys

import pytest

from labkit import TOP

sys.path.append(str(TOP / "tests" / "integration"))

from record_files import FAULTS, ROLES, file_of, plain_record, record_in  # noqa: E402, F401
from vm_backup import unpack  # noqa: E402

FINDER = "/run/lab/build/tests/integration/find_records"
finds_records = pytest.mark.needs("tests/integration/find_records")


def search(cluster, *further):
    """(the FoundRecords with `host`, `local` and `role`; {(host, place): why} of the silent places)"""
    found, silent = [], {}
    for line in cluster.lab.exec(cluster.host, FINDER, *further).stdout.splitlines():
        kind, host, first, second = line.split("\t")
        if kind == "silent":
            silent[host, first] = second
            continue
        one = unpack("FoundRecord", bytes.fromhex(second))
        role = ROLES[one["record"]["role"]] if one["record"] else FAULTS[one["fault"]]
        found.append(one | {"host": host, "local": first == "local", "role": role})
    return found, silent


def records(cluster):
    """Once the cluster is at rest."""
    cluster.wait_settled()
    found, silent = search(cluster)
    assert not silent
    return found


def roles(cluster):
    """Of each record: (role or fault, its folder or image, the host of a local one)."""
    return sorted((one["role"], one["file"].rpartition("/")[0], one["host"] if one["local"] else "") for one in records(cluster))


def newest(found):
    """The record that a reader takes."""
    return max((one for one in found if one["role"] == "VM"), key=lambda one: one["record"]["index"])
