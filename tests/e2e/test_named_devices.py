# SPDX-License-Identifier: GPL-2.0-or-later
"""Named devices with real libvirt. Each host gets a sysfs of plain files, which hides this machine's cards; QEMU gets none."""

import re

import pytest

from labkit import PATIENCE, Cluster, Lab, wait_until

pytestmark = pytest.mark.hosts(3)

WRAPPER = """#!/bin/bash
kept=()
while [ $# -gt 0 ]; do
    case "$1 ${2-}" in
    -device*0000:64:00.0*) echo "vfio 0000:64:00.0: failed to open /dev/vfio/64: Device or resource busy" >&2; exit 1 ;;
    -device*vfio-pci*) shift 2 ;;
    *) kept+=("$1"); shift ;;
    esac
done
exec /usr/bin/qemu-system-x86_64 "${kept[@]}"
"""
# Else libvirt asks for a GiB of locked memory, which not every machine grants.
FEW_LOCKS = "<memtune><hard_limit unit='MiB'>8</hard_limit></memtune>"


def plug(lab: Lab, host: str, bus: int, vendor: str = "10de") -> None:
    """A card with two functions in one IOMMU group."""
    lab.exec(host, "sh", "-ec", f"""
        grep -q '^cards ' /proc/mounts || for folder in /sys/bus /sys/kernel/iommu_groups; do mount -t tmpfs cards $folder; done
        group=/sys/kernel/iommu_groups/{bus} driver=/sys/bus/pci/drivers/vfio-pci
        for card in /sys/bus/pci/devices/0000:{bus}:00.0 /sys/bus/pci/devices/0000:{bus}:00.1; do
            mkdir -p $card $group/devices $driver /dev/vfio; cd $card
            touch /sys/bus/pci/drivers_probe $driver/unbind driver_override /dev/vfio/vfio /dev/vfio/{bus}
            echo 0x{vendor} >vendor; echo 0x20b5 >device; echo 0x030200 >class; head -c 256 /dev/zero >config
            ln -sfn $driver driver; ln -sfn $group iommu_group; ln -sf $card $group/devices/
        done""")


def add(lab: Lab, cluster: Cluster, name: str) -> None:
    [path] = lab.mkguest(name, tiny=True)
    file = lab.shared / f"{name}.xml"
    file.write_text(file.read_text().replace("/usr/bin/qemu-system", "/srv/vms/qemu-system").replace("<os>", FEW_LOCKS + "<os>"))
    cluster.run("vm", "add", path, "--stopped", "--wait")
    assert "live_migration=off" in cluster.run("vm", "set", name, "devices=gpu").stderr


def buses(lab: Lab, host: str, name: str) -> list[str]:
    return re.findall(r"<address domain='0x0000' bus='0x(..)'", lab.exec(host, "virsh", "dumpxml", name).stdout)


def refused(cluster: Cluster, line: str, words: str) -> None:
    done = cluster.run(*line.split(), check=False)
    assert done.returncode and words in done.stderr, done.stderr


def wait_protection(cluster: Cluster, name: str, verdict: str) -> None:
    wait_until(lambda: cluster.vms()[name]["protection"] == verdict, PATIENCE, f"{name} {verdict}")


def mount_huge_pages(lab: Lab, cluster: Cluster) -> None:
    """libvirtd looks for the mounts only when it starts."""
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", "for size in 2M 1G; do mkdir /run/$size; mount -t hugetlbfs -o pagesize=$size none /run/$size; done")
        lab.signal(host, "libvirtd")
    wait_until(lambda: not any(lab.exec(host, "virsh", "list", check=False).returncode for host in lab.hosts), PATIENCE, "libvirtd")
    wait_until(lambda: all(host["hypervisor_ok"] for host in cluster.nodes().values()), PATIENCE, "the connections to libvirtd")


def name_the_cards(lab: Lab, cluster: Cluster) -> None:
    for host, bus in ("host1", 17), ("host2", 18), ("host3", 65), ("host3", 66):
        plug(lab, host, bus)
    plug(lab, "host1", 65, vendor="8086")
    assert len(cluster.json("device", "list")["others"]) == 5
    refused(cluster, "device add gpu host3=65:00 host1=65:00", "0000:65:00 on host1 is the model 8086:20b5")
    refused(cluster, "device add gpu host3=65:00.0", "shares its IOMMU group with 0000:65:00.1")
    refused(cluster, "device add gpu host2=65:00", "does not exist")
    refused(cluster, "device add gpu host9=65:00", "host9")
    cluster.json("device", "add", "gpu", "host1=17:00", "host3=65:00,66:00")
    cluster.json("device", "set", "gpu", "host2=0000:18:00")
    refused(cluster, "device add again host1=17:00", "belongs to device gpu")
    assert cluster.json("device", "show", "gpu")["devices"][0]["free"] == 4


def quotas_and_files(lab: Lab, cluster: Cluster) -> None:
    cluster.run("project", "add", "ml", "--device", "gpu:1")
    cluster.run("vm", "create", "spare", "--memory", "32M", "--disk", "1M", "--folder", "/srv/vms", "--project", "ml",
                "--stopped", "--wait")
    refused(cluster, "vm set spare devices=gpu:2", "quota of device gpu")
    assert "no host has enough huge pages" in cluster.run("vm", "set", "spare", "max_memory=4G", "hugepages=1G").stderr
    refused(cluster, "vm set spare memory_floor=32M", "vm set spare hugepages=off")
    cluster.run("vm", "set", "spare", "devices=gpu", "hugepages=2M")
    refused(cluster, "device remove gpu", "spare")
    assert "gets no devices" in cluster.run("vm", "clone", "spare", "twin", "--project", "ml", "--wait").stderr
    assert cluster.json("project", "show", "ml")["projects"][0]["used_devices"] == ["gpu:1"]
    cluster.run("vm", "remove", "twin", "--delete-disks", "--yes", "--wait")
    exported = cluster.run("export").stdout
    (lab.shared / "all.yaml").write_text(exported)
    cluster.run("config", "save", "/srv/vms/saved")
    for way in ("apply", "/srv/vms/all.yaml"), ("config", "restore", "/srv/vms/saved", "--yes"):
        cluster.run("vm", "set", "spare", "devices=none", "hugepages=off")
        cluster.run("device", "remove", "gpu")
        cluster.run(*way)
        assert len(cluster.json("device", "show", "gpu")["devices"][0]["hosts"]) == 3
        cluster.run("apply", "/srv/vms/all.yaml")
        assert cluster.run("export").stdout == exported


def a_busy_card(lab: Lab, cluster: Cluster) -> None:
    plug(lab, "host3", 64)
    cluster.run("device", "set", "gpu", "host3=64:00,65:00")
    cluster.run("vm", "set", "one", "start_retries=1")
    cluster.run("vm", "start", "one", "host3")
    cluster.wait_running(["one"])
    assert buses(lab, "host3", "one") == ["65", "65"]
    wait_until(lambda: "0000:64:00 made a start fail" in cluster.run("status", check=False).stdout, PATIENCE, "the condition")
    wait_until(lambda: "host3 0 of 1" in cluster.run("device", "show", "gpu").stdout, PATIENCE, "one unit less")
    cluster.run("device", "set", "gpu", "host3=66:00")
    wait_until(lambda: "reserved for the next start of one" in cluster.run("device", "show", "gpu").stdout, PATIENCE, "the new unit")
    cluster.run("device", "set", "gpu", "host3=65:00,66:00")


def ways_back(lab: Lab, cluster: Cluster) -> None:
    """Each way brings the device back together with its VM, and starts that."""
    def do(*lines: str) -> str:
        return "".join(cluster.run(*line.split(), timeout=3 * PATIENCE).stderr for line in lines)

    add(lab, cluster, "back")
    (lab.shared / "password").write_text("a password for tests\n")
    assert "not the same as zone b" in do("host set host1 zone=b", "host set host2 zone=B")
    do("host set host1 zone=none", "host set host2 zone=none", "vm set back stop_timeout_s=1", "vm start back host1 --wait")
    assert "a device cannot be migrated live" in do("vm migrate back --wait")
    do("vm set back live_migration=on", "vm set spare hugepages=off",
       "backups target add far /srv/vms/far --password-file /srv/vms/password",
       "backups job add nightly --all --exclude back --schedule 2099-01-01", "backups job run nightly --wait", "config save /srv/vms/ran")
    assert "gets no devices" in do("vm restore spare --as copy --project ml --wait")
    do("vm remove copy --delete-disks --yes --wait", "vm set spare devices=none")
    (lab.shared / "all.yaml").write_text(cluster.run("export").stdout)
    for way in f"recover far --off {lab.name}", "config restore /srv/vms/ran --start --yes", "apply /srv/vms/all.yaml --off-elsewhere":
        do("vm stop back --force --wait", "vm remove back --yes --wait", "device remove gpu")
        if way.startswith("recover"):
            plug(lab, "host1", 17, vendor="8086")
            plan = cluster.run(*way.split(), "--dry-run").stdout
            assert "0000:17:00 on host1 is the model" in " ".join(plan.split()), plan
            plug(lab, "host1", 17)
        do(way)
        cluster.wait_running(["back"])
        assert buses(lab, lab.guests()["back"][0], "back")
        assert cluster.json("export", "vms", "back")["config"]["vms"]["back"]["live_migration"] is True
    do("vm stop back --force --wait", "vm remove back --yes --wait")


def test_a_vm_fails_over_to_a_card_at_another_address(lab: Lab, cluster: Cluster) -> None:
    (lab.shared / "qemu-system-x86_64").write_text(WRAPPER)
    (lab.shared / "qemu-system-x86_64").chmod(0o755)
    mount_huge_pages(lab, cluster)
    name_the_cards(lab, cluster)
    quotas_and_files(lab, cluster)
    ways_back(lab, cluster)
    for name in "one", "two":
        add(lab, cluster, name)
    a_busy_card(lab, cluster)
    cluster.run("vm", "start", "two", "host3")
    cluster.wait_running(["one", "two"])
    assert sorted(buses(lab, "host3", name) for name in ("one", "two")) == [["65", "65"], ["66", "66"]]
    refused(cluster, "vm save one", "device")
    refused(cluster, "device set gpu host3=none", "too few units")
    wait_protection(cluster, "two", "protected")
    assert "restart" in cluster.run("host", "drain", "host3", "--dry-run").stdout
    cluster.run("vm", "set", "one", "live_migration=on")
    plan = cluster.run("vm", "migrate", "one", "host1", "--dry-run", check=False).stdout
    assert "needs a restart" in plan and "PCI device" not in plan, plan
    assert re.search(r'device_free_units{.*node="host3"} 0', cluster.run("metrics").stdout)

    lab.exec("host2", "sh", "-c", "rm -r /sys/bus/pci/devices/0000:18:00.?")
    wait_protection(cluster, "two", "unprotected")
    wait_until(lambda: "0000:18:00 does not exist" in cluster.run("status", check=False).stdout, PATIENCE, "the condition")
    lab.off("host3")
    wait_until(lambda: cluster.vms()["two"]["state"] == "blocked", PATIENCE, "two without a unit")
    cluster.wait_running(["one"])
    assert buses(lab, "host1", "one") == ["17", "17"]
    plug(lab, "host2", 18)
    cluster.wait_running(["two"])
    assert buses(lab, "host2", "two") == ["18", "18"]
    assert "hostdev" not in cluster.run("export").stdout
