# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures the soak's hosts, storages and page from outside. A figure's name is "PLACE KIND WHAT"."""

from __future__ import annotations

import collections
import os
import re
from pathlib import Path

from browser import Browser
from labkit import Lab
from lun_lab import volumes

Sample = dict[str, int]
SURVIVORS = "host1", "host2"
NO_SERVICES = {"qemu-system-x86", "supervise", "rc", "tini", "sleep", "nsenter", "hvcluster", "enter", "sh", "bash"}
FOLDERS = {"/var/lib": 2, "/var/log": 2, "/var/cache": 1, "/var/tmp": 0, "/tmp": 0, "/run": 2, "/dev/shm": 0, "/etc/libvirt": 1,
           "/etc/hvcluster": 0}
# A repository spreads its packs over 256 folders. Each is made for its first pack, and stays. The packs in them do count.
PACK_FOLDER = re.compile(r"/[0-9a-f-]{36}/data/[0-9a-f]{2}$")
LISTS = {"domains": "virsh -q list --all --name", "secrets": "virsh -q secret-list", "links": "ip -o link",
         "nft_items": "nft list ruleset | tr , '\\n'", "neighbours": "bridge fdb", "mounts": "cat /proc/mounts",
         "fixed_neighbours": "bridge fdb | grep -wE 'permanent|static'"}


def cpu_seconds(lab: Lab) -> float:
    group = Path(f"/run/hvlab/{lab.name}/hosts/host1.cgroup").resolve().parent.parent
    return int((group / "cpu.stat").read_text().split()[1]) / 1e6


def processes(proc: Path) -> Sample:
    """Of each name the oldest process counts."""
    rows = []
    for folder in proc.glob("[0-9]*"):
        try:
            name, rest = (folder / "stat").read_text().split("(", 1)[1].rsplit(")", 1)
            status = dict(line.split(":", 1) for line in (folder / "status").read_text().splitlines())
            rows.append((int(rest.split()[19]), name, status, len(os.listdir(folder / "fd")), (folder / "maps").read_text().count("\n")))
        except (OSError, IndexError):  # it has ended
            continue
    figures = {"count zombies": sum("Z" in row[2]["State"] for row in rows), "count processes": len(rows)}
    for _, name, status, files, maps in sorted(rows, key=lambda row: -row[0]):
        if name not in NO_SERVICES and "RssAnon" in status:
            figures |= {f"anon_kib {name}": int(status["RssAnon"].split()[0]), f"open {name}": files, f"maps {name}": maps,
                        f"threads {name}": int(status["Threads"])}
    return figures


def folder_sizes(top: Path, title: str, depth: int) -> Sample:
    """Files and bytes, summed up `depth` levels below `top`. The lab's own files and the guests' serial logs do not count."""
    sums: collections.Counter[str] = collections.Counter()
    for folder, below, files in os.walk(top):
        if folder == str(top):
            below[:] = [name for name in below if name != "lab"]
            files = [name for name in files if title != "/srv/vms" or not name.endswith(".log")]
        counted = [name for name in below if not PACK_FOLDER.search(f"{folder}/{name}")]
        for name in counted + files:
            key = re.sub(r"log\.db.*", "log.db", "/".join([title, *Path(folder, name).relative_to(top).parts[:depth]]))
            try:
                sums[f"bytes {key}"] += os.lstat(Path(folder, name)).st_size if name in files else 0
                sums[f"files {key}"] += 1
            except OSError:  # it was deleted
                continue
    return dict(sums)


def of_host(lab: Lab, host: str) -> Sample:
    root = Path(f"/proc/{Path(f'/run/hvlab/{lab.name}/hosts/{host}.pid').read_text().strip()}/root")
    figures = processes(root / "proc")
    for top, depth in FOLDERS.items():
        figures |= folder_sizes(root / top[1:], top, depth)
    counts = lab.exec(host, "sh", "-c", "; ".join(f"{command} | grep -c ." for command in LISTS.values()), check=False).stdout.split()
    return figures | {f"count {name}": int(count) for name, count in zip(LISTS, counts)}


def of_page(page: Browser) -> Sample:
    page.driver.execute_cdp_cmd("HeapProfiler.collectGarbage", {})
    counters = page.driver.execute_cdp_cmd("Memory.getDOMCounters", {})
    heap = page.driver.execute_cdp_cmd("Runtime.getHeapUsage", {})["usedSize"]
    return {"anon_kib heap": int(heap) >> 10, "objects nodes": counters["nodes"], "objects listeners": counters["jsEventListeners"]}


def sample(lab: Lab, page: Browser) -> Sample:
    on_lun = volumes(lab)
    places = {host: of_host(lab, host) for host in SURVIVORS}
    places |= {"shared": folder_sizes(lab.shared, "/srv/vms", 2), "page": of_page(page),
               "lun": {"count volumes": len(on_lun), "bytes volumes": sum(on_lun.values())}}
    return {f"{place} {key}": value for place, figures in places.items() for key, value in figures.items()}
