# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds the soak's figures that keep growing. Every round ends in the same state, so none should."""

from __future__ import annotations

import re

# These may grow during a soak, because a limit ends that later, or because they are not the product's.
BOUNDED = {
    r"bytes /var/lib/hvcluster/log\.db": "cut at each snapshot of the state",
    r"(bytes|files) /var/lib/hvcluster/(history|archive)": "kept for a fixed time or size",
    r"bytes /var/log/(hvcluster|corosync|libvirt$|libvirt/libvirtd)": "the journal's, on a real host",
    r"(bytes|files) /var/log/libvirt/qemu": "libvirt's, which keeps the log of a removed VM",
    r"(bytes|files) /srv/vms/backups/0{8}-": "the configuration's last 10 versions, and one of each day",
}
# A smaller rise is noise, and so is one of 2 for other kinds. SQLite's caches and the log's last entries fill memory slowly.
NOISE = {"anon_kib": 4096, "bytes": 16384, "objects": 200}


def growing(samples: list[dict[str, int]]) -> list[str]:
    """A figure grows if its least value rises from each quarter to the next. The first quarter is for warming up."""
    size = len(samples) // 4
    quarters = samples[-3 * size:-2 * size], samples[-2 * size:-size], samples[-size:]
    faults = []
    for key in sorted(samples[-1]):
        second, third, last = (min(one.get(key, 0) for one in quarter) for quarter in quarters)
        noise = NOISE.get(key.split()[1], 2)
        if min(third - second, last - third) <= noise / 4 or last - second <= noise:
            continue
        limit = next((why for pattern, why in BOUNDED.items() if re.search(pattern, key)), None)
        if limit:
            print(f"bounded: {key}: {second}, {third}, {last} ({limit})")
        else:
            faults.append(f"grows: {key}: {second}, {third}, {last}")
    return faults
