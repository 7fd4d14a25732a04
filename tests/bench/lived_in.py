# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster as users have it. Each VM has memory in use, a disk, a NIC, three tags and a project.

There is a project and an entry of the trash for up to 20 VMs, a firewall group for 10, and a backup job for 50, as far as limits allow.
"""

from __future__ import annotations

import contextlib
import json
import math
import os
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

from labkit import Cluster, Lab, wait_until

NIC = "<interface type='bridge'><source bridge='br0'/><model type='virtio'/><rom enabled='no'/></interface>"
JOBS_MOST, TRASH_MOST = 60, 50


def run_all(cluster: Cluster, lines: list[str], clients: int = 4) -> None:
    """Within the host, because entering it takes longer than a command."""
    cluster.lab.exec(cluster.host, "sh", "-c", f"xargs -r -L1 -P{clients} hvcluster >/dev/null", stdin="".join(f"{it}\n" for it in lines),
                     timeout=3600)


def add_bridge(lab: Lab, host: str) -> None:
    lab.exec(host, "ip", "link", "add", "br0", "up", "type", "bridge")


@contextlib.contextmanager
def empty_cluster(name: str, build: Path, hosts: int) -> Iterator[Cluster]:
    """The cluster "former" has the corosync.conf of 0.19.0's `init`."""
    lab = Lab(f"{name}{os.getpid()}", bindir=build, idle_rotations=30 if name == "former" else None)
    try:
        lab.up(hosts)
        cluster = Cluster(lab)
        cluster.protect()
        for host in lab.hosts:
            add_bridge(lab, host)
        (lab.shared / "new").mkdir()
        (lab.shared / "password").write_text("correct horse\n", encoding="utf-8")
        run_all(cluster, ["settings set vm_folder /srv/vms/new", "settings set trash_days 3", "storage add vms /srv/vms",
                          "backups target add nas /srv/vms/backups --password-file /srv/vms/password"], clients=1)
        yield cluster
    finally:
        lab.down()


def make_guests(lab: Lab, sizes: dict[str, int]) -> list[str]:
    """By name and MiB. Returns the paths of their XML."""
    lab.mkguest("model", options=["--full"], mem=32)
    lab.give_disk("model")
    model = re.sub("<uuid>.*?</uuid>", "", (lab.shared / "model.xml").read_text(encoding="utf-8")).replace("</devices>", NIC + "</devices>")
    for name, mib in sizes.items():
        xml = model.replace("/model.", f"/{name}.").replace("<name>model", f"<name>{name}").replace(">32</memory>", f">{mib}</memory>")
        (lab.shared / f"{name}.xml").write_text(xml, encoding="utf-8")
        shutil.copy(lab.shared / "model.qcow2", lab.shared / f"{name}.qcow2")
    return [f"/srv/vms/{name}.xml" for name in sizes]


def add_stopped(cluster: Cluster, sizes: dict[str, int]) -> None:
    run_all(cluster, [f"vm add {path} --stopped --tag app" for path in make_guests(cluster.lab, sizes)])


def vm_name(number: int) -> str:
    return f"s{number:05}"


def add_many(cluster: Cluster, tools: Path, numbers: range) -> None:
    """Past the command, which compares each new disk with all others."""
    lab = cluster.lab
    paths = make_guests(lab, {vm_name(i): 32 for i in numbers})
    lines = (f"p{i // 20} app{i // 10},env{i % 3},night{i // 50 % JOBS_MOST} {path}\n" for i, path in zip(numbers, paths))
    (lab.shared / "list").write_text("".join(lines), encoding="utf-8")
    shutil.copy(tools / "tests/bench/hvload", lab.shared)
    lab.exec(cluster.host, "/srv/vms/hvload", "define", len(numbers), "/srv/vms/list", timeout=3600)


def grow(cluster: Cluster, tools: Path, have: int, count: int) -> None:
    """Adds stopped VMs, and waits until the hosts have judged them. `tools` is a build with hvload."""
    def numbers(each: int, most: int = count) -> range:
        return range(min(math.ceil(have / each), most), min(math.ceil(count / each), most))

    run_all(cluster, [f"vm create t{i} --memory 32M --disk 4M --stopped --wait" for i in numbers(20, TRASH_MOST)], clients=1)
    run_all(cluster, [f"vm remove t{i} --delete-disks --yes --wait" for i in numbers(20, TRASH_MOST)], clients=1)
    run_all(cluster, [f"project add p{i}" for i in numbers(20)])
    add_many(cluster, tools, numbers(1))
    run_all(cluster, [f"firewall add g{i} --tag app{i} --allow tcp/22,from=10.0.5.0/24 --allow tcp/80,from=tag:app{i // 2}"
                      for i in numbers(10)])
    run_all(cluster, [f"backups job add j{i} --tag night{i} --schedule yearly --keep-last 2" for i in numbers(50, JOBS_MOST)])
    wait_for_libvirtd(cluster.lab)
    cluster.wait_settled()


def limit_line(lab: Lab, mbit: int) -> None:
    """What each host sends in the network 10.77.1.0/24."""
    for host in lab.hosts:
        lab.exec(host, "tc", "qdisc", "replace", "dev", "eth1", "root", "tbf", "rate", f"{mbit}mbit", "burst", "256k", "latency", "20ms")


def sent_bytes(lab: Lab, host: str) -> int:
    return int(json.loads(lab.exec(host, "ip", "-j", "-s", "link", "show", "eth1").stdout)[0]["stats64"]["tx"]["bytes"])


def start_all(cluster: Cluster, names: list[str], host: str) -> None:
    run_all(cluster, [f"vm start {name} {host} --wait" for name in names])
    wait_until(lambda: all(cluster.lab.beats(name) for name in names), 600, "the guests have filled their memory")


def processes(lab: Lab, host: str, name: str) -> list[Path]:
    """Their folders in the machine's /proc, the oldest first."""
    found = []
    for pid in Path(f"/run/hvlab/{lab.name}/hosts/{host}.cgroup/cgroup.procs").read_text(encoding="ascii").split():
        with contextlib.suppress(OSError):
            comm, rest = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").split("(", 1)[1].rsplit(")", 1)
            found += [(int(rest.split()[19]), Path(f"/proc/{pid}"))] if comm == name else []
    return [folder for _, folder in sorted(found)]


def cpu_ms(lab: Lab, host: str, *names: str) -> float:
    """Of these daemons and their ended children."""
    ticks = sum(sum(map(int, (folder / "stat").read_text(encoding="utf-8").rsplit(")", 1)[1].split()[11:15]))
                for name in names for folder in processes(lab, host, name)[:1])
    return ticks * 1000 / os.sysconf("SC_CLK_TCK")


def wait_for_libvirtd(lab: Lab) -> None:
    """Until it has been idle on all hosts for three seconds: it checks new definitions in the background."""
    seen: list[float] = []

    def is_idle() -> bool:
        seen.append(sum(cpu_ms(lab, host, "libvirtd") for host in lab.hosts))
        return len(seen) > 3 and seen[-1] - seen[-4] <= 50 * len(lab.hosts)

    wait_until(is_idle, 3600, "libvirtd has checked all definitions", step=1)
