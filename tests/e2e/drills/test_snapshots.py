# SPDX-License-Identifier: GPL-2.0-or-later
"""Snapshots that a host had no time to report."""

import random
import re
import time

from labkit import wait_until

from .drill import SETTLE

ROUNDS = 6


def written(lab, vm):
    """[(boot, seq)] as the guest said it; each boot goes on 100 above the last one that is on its disk."""
    log = (lab.shared / f"{vm}.log").read_text(errors="replace")
    return [(boot, int(seq)) for boot, seq in re.findall(r"^hb boot=(\w+) .* seq=(\d+) ", log, re.M)]


def test_the_power_goes_right_after_a_snapshot(drill):
    """power cut 0 to 10 s after an external snapshot, six times: no write of the guest is lost"""
    drill.brakes_off()
    chance = random.Random()
    drill.cluster.run("vm", "add", *drill.lab.mkguest("db"), "--wait")
    drill.running("db")
    drill.speak(["db"])
    drill.mark()
    for count in range(ROUNDS):
        host = drill.where("db")[0]
        drill.lab.exec(host, "virsh", "snapshot-create-as", "db", "backup", "--disk-only", "--no-metadata",
                       "--diskspec", f"vda,file=/srv/vms/db.{count}.qcow2")
        pause = chance.uniform(0, (10, 3)[count % 2])     # the host reports its disks every 5 s
        time.sleep(pause)
        drill.note(f"power cut {pause:.2f} s after snapshot {count}")
        drill.cut(host)
        before = written(drill.lab, "db")
        boot, last = before[-1]
        wait_until(lambda: written(drill.lab, "db")[-1][0] != boot, SETTLE, "db runs again")
        first = next(seq for other, seq in written(drill.lab, "db")[len(before):] if other != boot)
        assert first - 100 >= last - 1, f"{pause:.2f} s after a snapshot: the guest lost {last - (first - 100)} writes"
        drill.speak(["db"], elsewhere_than=[host])
        drill.on(host)
    found = drill.cluster.run("events").stdout.count("a snapshot that its lost host had not reported")
    drill.note(f"{found} of {ROUNDS} snapshots were found by their overlay")
