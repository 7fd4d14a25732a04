"""A Linux guest that writes to a real Ceph all the while."""

from backups import Backups
from recorder import Recorder, records_in
from test_kept import run


def test_no_record_is_lost_by_a_drain_a_failover_a_revert_or_a_restore(lab, cluster, ceph):
    def starts_with_at_least(acked):
        said = guest.listen(cluster)
        assert said.found[0] - said.found[1] in (0, 1) and said.found[1] >= acked > 0
        return said

    ceph.add_storage()
    ceph.never_expire_locks()
    cluster.host = "host3"
    guest, backups = Recorder(cluster, "db", add=False), Backups(cluster)
    for command in "vm add /srv/vms/db.xml --stopped", "disk move db all ceph", "vm start db host1":
        run(cluster, command)
    boot = guest.listen(cluster).boot
    before_snapshot = guest.acked(boot)
    run(cluster, "vm snapshot-create db early")

    run(cluster, "node drain host1")
    assert guest.listen(cluster).boot == boot and not ceph.blocklist()
    before_backup = guest.acked(boot)
    backups.take("db")

    victim, cluster.host = cluster.vms()["db"]["node"], "host1"
    lab.off(victim)
    cluster.wait_node(victim, "offline")
    assert starts_with_at_least(guest.acked(boot)).boot != boot

    for command in "vm stop db --force", "vm snapshot-revert db early", "vm start db":
        run(cluster, command)
    assert starts_with_at_least(before_snapshot).found[1] < before_backup

    for command in "vm stop db --force", "vm snapshot-delete db --all", "vm restore db --replace --start --yes":
        run(cluster, command)
    last = starts_with_at_least(before_backup)
    run(cluster, "vm stop db --force")
    for disk in ceph.disks("db"):
        assert set(records_in(disk)) == {boot, last.boot}
