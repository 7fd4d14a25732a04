"""A guest with snapshots, and the files that it must have."""

import re

from labkit import LabError, wait_until

NAME = "db"
SLOW = 240      # seconds: a guest's boot on an overloaded machine
SECOND = "/srv/vms/db.second.img"
SECOND_XML = f"<disk type='file' device='disk'><driver name='qemu' type='raw' cache='none'/><source file='{SECOND}'/>" \
    "<target dev='vdb' bus='virtio'/></disk>"
# A file holds its own name, and is reported on the serial port once it is synced.
WRITER = "touch /writing; n=0; while [ -e /writing ]; do n=$((n+1)); echo {0}-$n >/data/f/{0}-$n && sync &&" \
    " echo \"synced {0}-$n.\" >/dev/ttyS0; usleep 150000; done"
RESTART_AGENT = "sleep 1; set -- $(tr '\\0' ' ' </proc/$(pidof qemu-ga)/cmdline); killall -9 qemu-ga; sleep 1; setsid \"$@\" &"


class Guest:
    """The VM db: a qcow2 disk with a file system on /data, and perhaps a raw second disk."""

    def __init__(self, cluster, second_disk=True):
        self.cluster, self.lab = cluster, cluster.lab
        path = self.lab.mkguest(NAME, options=["--rich"])[0]
        if second_disk:
            self.lab.exec("host1", "truncate", "-s", "1M", SECOND)
            self.lab.exec("host1", "sed", "-i", f"s|</devices>|{SECOND_XML}</devices>|", path)
        cluster.run("vm", "add", path, "--wait", timeout=SLOW)
        self.host = None
        self.wait()
        self.run("mkdir /data/f; sync")

    def wait(self):
        """Until the VM runs without a task, and its agent answers."""
        def ready():
            try:
                shown = self.cluster.json("vm", "show", NAME)
                self.host = shown["vm"]["node"]
                return not shown.get("task") and shown["vm"]["state"] == "running" and "up" in self.run("echo up")
            except LabError:
                return False
        wait_until(ready, SLOW, f"{NAME} runs without a task", step=0.5)

    def run(self, script):
        return self.lab.guest_output(self.host, NAME, script)

    def snapshot(self, verb, *words, check=True):
        return self.cluster.run("vm", f"snapshot-{verb}", NAME, *words, "--wait", check=check, timeout=SLOW)

    def snapshots(self):
        return {one["name"]: one for one in self.cluster.json("vm", "snapshot-list", NAME).get("snapshots", [])}

    def snapshot_files(self):
        return sorted(self.lab.shared.glob(f"{NAME}-*"))

    def write(self, name):
        """A synced file; the second disk gets the name, too. Only fsync flushes a disk that is not mounted."""
        self.run(f"echo {name} >/data/f/{name}; [ ! -b /dev/vdb ] || echo {name} | dd of=/dev/vdb conv=fsync; sync")

    def files(self):
        """The files that have the right content on the disk, not only in the guest's cache."""
        lines = self.run("sync; echo 3 >/proc/sys/vm/drop_caches; cd /data/f; grep -H . *; true").split()
        return {name for name, _, text in (line.partition(":") for line in lines) if name == text}

    def second_disk(self):
        return self.run("head -n 1 /dev/vdb").strip()

    def start_writer(self, stem):
        self.lab.in_guest(self.host, NAME, WRITER.format(stem))
        self.wait_synced(stem)

    def synced(self, stem):
        return set(re.findall(rf"synced ({stem}-\d+)\.", (self.lab.shared / f"{NAME}.log").read_text(errors="replace")))

    def wait_synced(self, stem):
        """Until a file is synced that was begun after now."""
        count = len(self.synced(stem))
        wait_until(lambda: len(self.synced(stem)) > count + 1, SLOW, "the guest syncs files")
