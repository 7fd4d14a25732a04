"""A small disk under clusterd's log, and how to fill it."""

STATE = "/var/lib/hvcluster"
FILL = f"dd if=/dev/zero of={STATE}/fill bs=4k"


def move_log(drill, host, folder):
    """From now on clusterd's folder lies in that one."""
    drill.lab.forbid_restart(host, "clusterd")
    drill.signal(host, "clusterd")
    drill.lab.exec(host, "sh", "-ec", f"cp -a {STATE}/. {folder}/; mount --bind {folder} {STATE}")
    drill.lab.allow_restart(host, "clusterd")
    drill.all_online()


def small_disk(drill, host):
    """clusterd's folder lies on a disk of its own, of 16 MiB."""
    drill.lab.exec(host, "sh", "-ec", "mkdir -p /run/small; mount -t tmpfs -o size=16m,mode=0700 small /run/small")
    move_log(drill, host, "/run/small")


def fill_with_reserve(drill, host):
    drill.signal(host, "clusterd", "STOP")
    drill.lab.exec(host, "sh", "-c", f"truncate -s +0 {STATE}/log.db {STATE}/log.db-wal; {FILL}", check=False)
    drill.signal(host, "clusterd", "CONT")
