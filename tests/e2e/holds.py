"""Stops hypervisord's helper programs at a chosen place, so that a test's fault lands there at any speed.

A test that uses this has the mark needs("tests/integration/vm_backup_faulty"); on the ordinary build, needs("faulty").
"""

import pytest

from labkit import PATIENCE, wait_until

FAULTY = "/run/lab/build/tests/integration/vm_backup_faulty"
# vm-files stops between its work and its answer. The mounts are the host's own, and end with its power.
INSTALL = f"""set -e
mkdir /run/held 2>/dev/null || exit 0
cd /run/held
built=/run/lab/build/libexec
cp $built/vm-files $built/vm-backup .
cp {FAULTY} vm-backup.held
ln -s $built/guest-thaw $built/storage-probe .
cat >wrapper <<'END'
#!/bin/sh
real=/run/held/${{0##*/}}
{{ read -r verb file </srv/vms/hold; }} 2>/dev/null && [ "$verb" = "$1" ] || exec "$real" "$@"
[ -z "$file" ] || FAULT_PAUSE=$file FAULT_WHILE=/srv/vms/holding exec "$real.held" "$@"
"$real" "$@" || exit
: >/srv/vms/backups/paused
[ -e /srv/vms/holding ] || rm -f /srv/vms/backups/paused
while [ -e /srv/vms/backups/paused ]; do sleep 0.1; done
END
chmod +x wrapper
for program in vm-files vm-backup; do mount -n --bind wrapper $built/$program; done
"""


class Hold:
    """Each run of `vm-files VERB` stops at its end. With `file`, `vm-backup VERB` stops at the first such name on the target."""

    def __init__(self, lab, verb, file=""):
        self.lab, self.program = lab, "vm-backup.held" if file else "vm-files"
        self.order, self.holding, self.paused = lab.shared / "hold", lab.shared / "holding", lab.shared / "backups/paused"
        if lab.exec(lab.hosts[0], "test", "-x", FAULTY, check=False).returncode:
            pytest.skip("tests/integration/vm_backup_faulty is not built")
        for host in lab.hosts:
            lab.exec(host, "sh", "-c", INSTALL)
        self.holding.touch()
        self.order.write_text(f"{verb} {file}\n")

    def host(self):
        """Waits until the program has stopped, and has no namesake at work on another host."""
        def only_host():
            hosts = [host for host in self.lab.hosts if not self.lab.exec(host, "pgrep", "-x", self.program, check=False).returncode]
            return len(hosts) == 1 and hosts[0]
        wait_until(self.paused.exists, 2 * PATIENCE, f"{self.program} has stopped")
        return wait_until(only_host, PATIENCE, f"one host has {self.program}")

    def spare_later_runs(self):
        self.order.unlink(missing_ok=True)

    def release(self):
        """Lets the stopped program continue. One that has started but not yet stopped will not stop."""
        self.spare_later_runs()
        self.holding.unlink(missing_ok=True)
        self.paused.unlink(missing_ok=True)
