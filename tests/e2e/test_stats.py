"""Statistics and dynamic memory with real guests."""

import os
import pty
import select
import termios

import pytest

from labkit import PATIENCE, wait_until
from support import add_guests, boots, names

pytestmark = pytest.mark.hosts(2)

BALLOON = "<memballoon model='virtio' autodeflate='on'/>"


def start_on(cluster, path, name, host):
    cluster.run("vm", "add", path, "--stopped", "--wait")
    cluster.run("vm", "start", name, "--on", host, "--wait")


def start_linux(lab, cluster):
    """web: 512 MiB on host2."""
    path, = lab.mkguest("web", mem=512, options=["--agent"])
    xml = lab.shared / "web.xml"
    xml.write_text(xml.read_text().replace("<memballoon model='none'/>", BALLOON))
    start_on(cluster, path, "web", "host2")
    cluster.run("vm", "set", "web", "memory_floor=160M")


def wait_stats(cluster, name, wanted, what):
    def look():
        stats = cluster.json("vm", "show", name)["statistics"]
        return stats if stats and wanted(stats) else None
    return wait_until(look, PATIENCE, what, step=0.3)


def now(stats, figure):
    return stats["figures"][figure]["now"] or 0


def size_mib(lab, host="host2"):
    """web's size by QEMU's word."""
    figures = dict(line.split() for line in lab.exec(host, "virsh", "dommemstat", "web").stdout.strip().splitlines())
    return int(figures["actual"]) // 1024


def signal_qemu(lab, name, signal):
    lab.exec("host2", "sh", "-c", f"kill -{signal} $(cat /run/libvirt/qemu/{name}.pid)")


def filler(lab, cluster, leaving_mib):
    """A guest that takes all of host2's free memory but so much, and touches none of it."""
    return lab.mkguest("big", tiny=True, mem=cluster.nodes()["host2"]["mem_mib"] - leaving_mib, options=["--accel", "qemu"])[0]


class LiveTop:
    def __init__(self, lab):
        self.master, self.slave = pty.openpty()
        self.process = lab.start("host1", "env", "TERM=xterm", "LC_ALL=C.UTF-8", "hvcluster", "top", stdin=self.slave, stdout=self.slave)

    def expect(self, text):
        seen = bytearray()

        def read():
            while select.select([self.master], [], [], 0)[0]:
                seen.extend(os.read(self.master, 65536))
            return text.encode() in seen
        wait_until(read, PATIENCE, f"{text!r} on top's screen")

    def quit(self):
        os.write(self.master, b"q")
        self.expect("\033[?1049l")
        assert self.process.wait(PATIENCE) == 0
        assert termios.tcgetattr(self.slave)[3] & termios.ECHO
        os.close(self.master)
        os.close(self.slave)


def wait_output(cluster, words, *texts):
    def shown():
        out = cluster.run(*words.split()).stdout
        return out if all(text in out for text in texts) else None
    print(wait_until(shown, PATIENCE, f"{texts} in {words}"))


def check_figures(cluster):
    web = wait_stats(cluster, "web", lambda s: now(s, "disk_write_bytes_per_s") and now(s, "memory_used_mib") and now(s, "cpu_permille"),
                     "figures of a guest that writes")
    assert 20 < now(web, "memory_used_mib") < 200
    assert web["figures"]["cpu_permille"]["minutes"]
    wait_output(cluster, "vm show web", "LAST HOUR", "disk write/s", "dynamic memory: 160 MiB to 512 MiB")
    wait_output(cluster, "node show host2", "LAST HOUR", "network in/s")
    wait_output(cluster, "top --sort memory", "\nhost1 ", "\nhost2 ", "\nweb ", "\nrom ")
    host = wait_until(lambda: cluster.json("top")["nodes"][1]["statistics"], PATIENCE, "host2's figures")
    assert now(host, "net_in_bytes_per_s") > 0
    assert {vm["name"] for vm in host["vms"]} == {"web", "rom"}


def check_start_under_pressure(lab, cluster):
    start_on(cluster, filler(lab, cluster, 2 + 220), "big", "host2")
    wait_until(lambda: size_mib(lab) <= 220, PATIENCE, "the idle guest has made room")
    assert size_mib(lab) >= 160
    assert "the host was short of memory" in lab.run("logs", "host2", "clusterd")
    assert "cannot guarantee" in cluster.run("vm", "set", "web", "memory_floor=off", check=False).stderr
    cluster.run("vm", "stop", "big", "--force", "--wait")


def check_growth(lab, cluster):
    """The guest takes more than it has, faster than any steering: its balloon deflates by itself."""
    lab.in_guest("host2", "web", "mkdir /m; mount -t tmpfs -o size=300m m /m; dd if=/dev/zero of=/m/f bs=1M count=170")
    wait_stats(cluster, "web", lambda s: 220 < now(s, "memory_used_mib") < now(s, "memory_mib") - 50, "the guest has room again")
    cluster.run("vm", "set", "web", "memory_floor=off")
    wait_until(lambda: size_mib(lab) == 512, PATIENCE, "the guest has all of its memory")
    assert len(boots(lab, "web")) == 1


def check_dead_host(lab, cluster):
    lab.off("host2")
    shown = cluster.json("node", "show", "host2")
    assert shown["statistics"] is None and shown["statistics_error"]
    assert shown["node"]["state"] != "online" or shown["statistics_error"] == "host2 has not answered in time", \
        "the command has waited for the connection to fail"
    wait_output(cluster, "top", "\nhost1 ", "host2: no figures")


def test_figures_and_dynamic_memory_beside_a_hung_qemu(lab, cluster):
    start_linux(lab, cluster)
    start_on(cluster, lab.mkguest("rom", tiny=True)[0], "rom", "host2")
    assert "autodeflate='on'" in cluster.run("vm", "set", "rom", "memory_floor=64M", check=False).stderr
    top = LiveTop(lab)
    top.expect("by cpu")
    os.write(top.master, b"m")
    top.expect("by memory")
    signal_qemu(lab, "rom", "STOP")
    top.expect("unresponsive")
    check_figures(cluster)
    top.quit()
    check_start_under_pressure(lab, cluster)
    signal_qemu(lab, "rom", "CONT")
    check_growth(lab, cluster)
    wait_stats(cluster, "rom", lambda s: not s["unresponsive"], "the QEMU answers again")
    check_dead_host(lab, cluster)


def test_an_idle_guest_shrinks_slowly_and_at_once_for_a_migration(lab, cluster):
    start_linux(lab, cluster)
    start_on(cluster, lab.mkguest("mover", tiny=True, mem=256)[0], "mover", "host1")
    applied = cluster.status()["applied"]
    web = wait_stats(cluster, "web", lambda s: s["dynamic_memory"]["target_mib"], "the first step")
    assert 480 < web["dynamic_memory"]["target_mib"] < 512
    assert cluster.status()["applied"] - applied < 5, "statistics and steps are not in the log"
    cluster.run("vm", "set", "web", "memory_floor=off")
    wait_until(lambda: size_mib(lab) == 512, PATIENCE, "the guest has all of its memory")
    start_on(cluster, filler(lab, cluster, 512), "big", "host2")
    cluster.run("vm", "set", "web", "memory_floor=160M")
    lab.signal("host2", "hypervisord")
    wait_stats(cluster, "web", lambda s: s["dynamic_memory"] and not s["dynamic_memory"]["problem"], "a new hypervisord steers")

    cluster.run("vm", "migrate", "mover", "host2", "--wait")
    wait_until(lambda: size_mib(lab) <= 256, PATIENCE, "the idle guest has made room")

    cluster.run("vm", "migrate", "web", "host1", "--wait")
    cluster.run("vm", "set", "web", "memory_floor=400M")
    wait_until(lambda: size_mib(lab, "host1") == 400, PATIENCE, "the new host steers")


def test_a_failover_and_figures_beside_many_hung_qemus(lab, cluster):
    add_guests(lab, cluster, names(7), on="host2")
    start_on(cluster, lab.mkguest("db", tiny=True)[0], "db", "host1")
    for name in names(7):
        signal_qemu(lab, name, "STOP")
    wait_until(lambda: cluster.run("top").stdout.count("unresponsive") == 4, PATIENCE, "four calls hang")
    cluster.host = "host2"
    lab.off("host1")
    wait_until(lambda: lab.guests().get("db") == ["host2"], PATIENCE, "the failover")
    wait_stats(cluster, "db", lambda s: s["figures"]["cpu_permille"]["now"] is not None, "figures of the recovered VM")
    hung = [line.split()[0] for line in cluster.run("top").stdout.splitlines() if "unresponsive" in line]
    assert len(hung) == 4
    cluster.run("vm", "stop", hung[0], "--force", "--wait")


def test_figures_of_a_guest_with_an_interface_and_an_empty_drive(lab, cluster):
    path, = lab.mkguest("web", options=["--rich"])
    xml = lab.shared / "web.xml"
    xml.write_text(xml.read_text().replace("</devices>", "<interface type='ethernet'><model type='virtio'/></interface></devices>"))
    start_on(cluster, path, "web", "host2")
    lab.wait_agent("host2", "web")
    lab.in_guest("host2", "web", "ifconfig eth0 192.0.2.1 up; ping -c 120 -s 1400 192.0.2.255 >/dev/null & "
                 "for i in $(seq 120); do dd if=/dev/zero of=/data/f bs=1M count=1 conv=fsync; sleep 1; done")
    web = wait_stats(cluster, "web", lambda s: now(s, "net_out_bytes_per_s") > 1000 and now(s, "disk_write_bytes_per_s") > 200_000,
                     "the guest's traffic")
    assert now(web, "net_in_bytes_per_s") < 1000 < now(web, "net_out_bytes_per_s") < 2000
    assert now(web, "memory_used_mib") and web["dynamic_memory"] is None
