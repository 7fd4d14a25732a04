"""The longer tests of tests/integration/repository: vm-backup beside restic and other clusters, with damage, and killed. No lab."""

import subprocess

import pytest

from labkit import TOP


@pytest.mark.needs("tests/integration/vm_backup_faulty", "tests/bench/hvchunks")
@pytest.mark.parametrize("cases", ["Rivals", "Readers", "Damage", "Kills", "CopyFaults", "Configuration", "Costs", "LedgerFaults",
                                   "RoomKills", "Resumes", "Outages", "Certificates", "PasswordKills", "LastGood", "Salvages"])
def test_no_good_point_is_lost(build, cases):
    if not (build / "tests/integration/vm_backup_faulty").exists():
        pytest.skip("tests/integration/vm_backup_faulty is not built")
    status = subprocess.run([TOP / "tests/integration/repository", cases], cwd=build, check=False).returncode
    if status == 77:
        pytest.skip("restic and qemu-utils are needed")
    assert status == 0
