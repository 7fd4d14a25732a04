"""A random administrator types the commands that touch VMs' data. After each, disks and snapshots must hold what a model says.

ADMINISTRATOR_SEEDS=FIRST..LAST chooses other seeds. A failed test shows the commands that were typed.
"""

import os

import pytest

from administrator import (backup_actions, firmware_actions, foreign_actions, host_copies, image_actions, move_actions,
                           replica_actions, template_actions, tuning_actions)
from administrator import all_kinds, layers, local, on_lun
from administrator.administrator import Administrator
from administrator.two_sites import TwoSites
from lun_lab import with_lun
from test_tls import allow_clear_text

STEPS = 40


def seeds(*usual):
    first, _, last = os.environ.get("ADMINISTRATOR_SEEDS", "").partition("..")
    return range(int(first), int(last or first) + 1) if first else usual


# The telling seed must fail without the check for other users of a file, and without the checks before a revert.
@pytest.mark.parametrize("seed", seeds(pytest.param(28, marks=pytest.mark.telling), 12, 31))
def test_no_command_loses_data(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS)
    print(sorted(outcomes.items()))
    assert sum(count for (_, outcome), count in outcomes.items() if outcome == "done") > STEPS / 3


@pytest.mark.parametrize("seed", seeds(1, 2))
def test_each_backup_has_what_the_disks_held(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS, backup_actions.FIRST_ACTIONS, backup_actions.ACTIONS)
    print(sorted(outcomes.items()))
    assert outcomes["back_up", "done"] > 3


@pytest.mark.parametrize("seed", seeds(1, 2))
def test_moved_disks_and_their_backups_keep_their_data(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS, move_actions.FIRST_ACTIONS, move_actions.ACTIONS)
    print(sorted(outcomes.items()))
    assert outcomes["disk_move", "done"] > 3


@pytest.mark.hosts(2)
@pytest.mark.parametrize("seed", seeds(1))
def test_drained_disks_keep_their_data(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS // 2, move_actions.FIRST_DRAIN_ACTIONS, move_actions.DRAIN_ACTIONS)
    print(sorted(outcomes.items()))
    assert outcomes["storage_drain", "done"] > 1


@pytest.mark.site_hosts(2, 1)
@pytest.mark.parametrize("seed", seeds(1))
def test_the_copies_of_moved_disks_keep_up(sites, seed):
    admin = TwoSites(sites, seed)
    outcomes = admin.work(STEPS // 3, move_actions.FIRST_REPLICA_ACTIONS, move_actions.REPLICA_ACTIONS)
    admin.step(replica_actions.compare_copies)
    print(sorted(outcomes.items()))
    assert outcomes["disk_move", "done"] > 2


@pytest.mark.parametrize("seed", seeds(1))
def test_no_image_that_is_needed_is_removed(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS, image_actions.FIRST_ACTIONS, image_actions.ACTIONS)
    print(sorted(outcomes.items()))
    assert sum(count for (action, outcome), count in outcomes.items() if "remove" in action and outcome == "refused") > 3


@pytest.mark.parametrize("seed", seeds(1, 2))
def test_templates_stay_as_they_are_under_their_clones(cluster, seed):
    outcomes = template_actions.WithTemplates(cluster, seed).work(STEPS, template_actions.FIRST_ACTIONS, template_actions.ACTIONS)
    print(sorted(outcomes.items()))
    assert sum(count for (action, _), count in outcomes.items() if "clone" in action) > 2


@pytest.mark.hosts(2)
@pytest.mark.parametrize("seed", seeds(1))
def test_options_of_disks_and_migrations_cost_no_vm_and_no_data(cluster, seed):
    allow_clear_text(cluster.lab, cluster)
    outcomes = tuning_actions.WithSmallRequests(cluster, seed).work(STEPS // 2, tuning_actions.FIRST_ACTIONS, tuning_actions.ACTIONS)
    print(sorted(outcomes.items()))
    assert outcomes["edit_drivers", "done"] > 1 and outcomes["snapshot_delete", "done"]


@pytest.mark.parametrize("seed", seeds(1, 2))
def test_imported_vms_have_and_keep_their_disks(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS, foreign_actions.FIRST_ACTIONS, foreign_actions.ACTIONS)
    print(sorted(outcomes.items()))
    assert outcomes["import_ova", "done"] + outcomes["import_proxmox", "done"] > 2


@pytest.mark.parametrize("seed", seeds(1, 2))
def test_vms_on_originals_keep_their_disks_and_spare_the_originals(cluster, seed):
    outcomes = foreign_actions.WithOriginals(cluster, seed).work(STEPS, foreign_actions.FIRST_INSTANT_ACTIONS,
                                                                 foreign_actions.INSTANT_ACTIONS)
    print(sorted(outcomes.items()))
    assert outcomes["import_instantly", "done"] > 1


@pytest.mark.hosts(2)
@pytest.mark.parametrize("seed", seeds(1, 2))
def test_changes_of_firmware_and_tpm_lose_and_leave_nothing(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS, firmware_actions.FIRST_ACTIONS, firmware_actions.ACTIONS)
    print(sorted(outcomes.items()))
    assert outcomes["set_firmware", "done"] and outcomes["set_tpm", "done"]


@pytest.mark.hosts(2)
@pytest.mark.parametrize("seed", seeds(1))
def test_an_enrolment_changes_only_the_nvram(cluster, seed):
    Administrator(cluster, seed).work(STEPS // 10, firmware_actions.FIRST_ENROL_ACTIONS, firmware_actions.ENROL_ACTIONS)
    assert "secure-boot remove" in cluster.run("op", "history").stdout


@pytest.mark.hosts(2)
@pytest.mark.parametrize("seed", seeds(1, 2))
def test_local_disks_are_on_one_host_and_lose_nothing(cluster, seed):
    allow_clear_text(cluster.lab, cluster)
    outcomes = local.LocalAdministrator(cluster, seed).work(STEPS, local.FIRST_ACTIONS, local.ACTIONS)
    print(sorted(outcomes.items()))
    assert outcomes["migrate", "done"] > 2


@pytest.mark.hosts(2)
@pytest.mark.parametrize("seed", seeds(1))
def test_a_copy_on_a_host_has_what_the_disks_hold(cluster, seed):
    admin = host_copies.WithCopies(cluster, seed)
    outcomes = admin.work(STEPS // 2, host_copies.FIRST_ACTIONS, host_copies.ACTIONS)
    while any(vm.replica for vm in admin.model.vms):
        admin.step(host_copies.replica_remove)
    print(sorted(outcomes.items()))
    assert outcomes["failover", "done"] > 1


@pytest.mark.hosts(2)
@pytest.mark.parametrize("seed", seeds(4, 5))
def test_layers_travel_and_copies_follow_them(cluster, seed):
    outcomes = layers.WithLayers(cluster, seed).work(STEPS // 2, layers.FIRST_ACTIONS, layers.ACTIONS)
    print(sorted(outcomes.items()))
    assert sum(count for (_, outcome), count in outcomes.items() if outcome == "done") > STEPS / 3


@pytest.mark.hosts(2)
@pytest.mark.no_trash  # test_administrator_mistakes.py has this administrator with a trash
@pytest.mark.parametrize("seed", seeds(1, 2))
def test_disks_on_all_kinds_of_storage_lose_and_leave_nothing(cluster, ceph, seed):
    admin = all_kinds.AllKinds(cluster, ceph, seed)
    outcomes = admin.work(STEPS + 20, all_kinds.FIRST_ACTIONS, all_kinds.ACTIONS)
    print(sorted(outcomes.items()), admin.moves)
    assert {kind for move in admin.moves for kind in move} == set(all_kinds.PLACES)


@with_lun
@pytest.mark.hosts(2)
@pytest.mark.parametrize("seed", seeds(1, 2))
def test_disks_on_a_shared_lun_lose_and_leave_nothing(cluster, seed):
    outcomes = on_lun.OnLun(cluster, seed).work(STEPS, on_lun.FIRST_ACTIONS, on_lun.ACTIONS)
    print(sorted(outcomes.items()))
    assert sum(count for (_, outcome), count in outcomes.items() if outcome == "done") > STEPS / 3


@with_lun
@pytest.mark.hosts(2)
@pytest.mark.parametrize("seed", seeds(1, 2, 3, 4, 5, 6))
def test_a_full_lun_keeps_its_reserve_and_gets_room_back(cluster, seed):
    admin = on_lun.OnFullLun(cluster, seed)
    outcomes = admin.work(STEPS, on_lun.FIRST_ACTIONS, on_lun.ACTIONS)
    print(sorted(outcomes.items()))
    assert admin.squeezed > STEPS / 5
    admin.stop_all()


@pytest.mark.site_hosts(2, 1)
@pytest.mark.parametrize("seed", seeds(1, 2))
def test_each_copy_has_what_the_disks_hold(sites, seed):
    admin = TwoSites(sites, seed)
    outcomes = admin.work(STEPS + 10, replica_actions.FIRST_ACTIONS, replica_actions.ACTIONS)
    admin.step(replica_actions.compare_copies)
    while any(vm.replica for vm in admin.model.vms):
        admin.step(replica_actions.replica_remove)
    print(sorted(outcomes.items()), admin.comparisons)
    assert admin.comparisons > 5
