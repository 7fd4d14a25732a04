"""Looking inside a real guest, from a host on which it does not run."""

import json
import termios
import time

import pytest

from inside import MARKS, Console, Freeze, assert_thaws, boot, fails, is_frozen, kill
from labkit import PATIENCE, wait_until

pytestmark = pytest.mark.hosts(2)
FAILED, NOT_FOUND, REFUSED, TIMED_OUT, BAD_INPUT, NOT_PERMITTED = 1, 3, 4, 6, 7, 8


def vm(cluster, *words):
    return cluster.run("vm", *words, check=False)


def shell(cluster, script):
    return cluster.run("vm", "exec", "web", "--", "sh", "-ec", script).stdout


def check_exec(lab, cluster):
    done = lab.exec("host1", "hvcluster", "vm", "exec", "web", "--json", "--input", "-", "--",
                    "sh", "-c", "cat; echo oops >&2; exit 3", stdin="secret\x1b\n", check=False)
    result = json.loads(done.stdout)
    assert done.returncode == FAILED
    assert [result[key] for key in ("node", "exit_status", "output", "error_output")] == ["host2", 3, "secret\ufffd\n", "oops\n"]
    events = " ".join(event["cause"] for event in cluster.json("vm", "explain", "web")["events"])
    assert "root@host1 requested exec with input: sh -c 'cat; echo oops >&2; exit 3'" in events and "secret" not in events
    fails(vm(cluster, "exec", "web", "/missing"), FAILED, "No such file")
    fails(vm(cluster, "exec", "nothing", "true"), NOT_FOUND, "no VM")
    assert vm(cluster, "exec", "web", "--exit-status", "--", "sh", "-c", "exit 42").returncode == 42
    assert vm(cluster, "exec", "nothing", "--exit-status", "true").returncode == 255


def check_info_of_hostile_guest(cluster):
    shell(cluster, r"""printf 'a\033]0;x\007\302\233\342\200\256b' >/proc/sys/kernel/hostname
                       printf 'PRETTY_NAME=%05000d\n' 0 >/etc/os-release""")
    info = cluster.json("vm", "info", "web")
    assert info["hostname"] == "a\ufffd]0;x\ufffd\ufffd\ufffdb"
    assert info["os"] == "0" * 125 + "..."
    assert "127.0.0.1/8" in info["interfaces"][0]["addresses"]
    shell(cluster, "ip address add 192.0.2.7/32 dev lo")
    wait_until(lambda: cluster.json("vm", "show", "web")["addresses"] == ["192.0.2.7"], PATIENCE, "the address in vm show")
    [data] = info["filesystems"]
    assert data["mountpoint"] == "/data" and 0 < data["used_bytes"] < data["total_bytes"] < 64 << 20
    text = cluster.run("vm", "info", "web", host="host2").stdout
    assert "/data" in text and text.replace("\n", "").isprintable()


def check_time_and_screenshot(lab, cluster):
    shell(cluster, "date -s @$(($(date +%s) - 7200))")
    assert cluster.json("vm", "time", "web")["ahead_ms"] == pytest.approx(-7200_000, abs=300_000)
    assert abs(cluster.json("vm", "time", "web", "--sync")["ahead_ms"]) < 30_000
    cluster.run("vm", "screenshot", "web", "/srv/vms/web.png")
    image = (lab.shared / "web.png").read_bytes()
    assert image.startswith(b"\x89PNG") and b"IEND" in image[-8:]
    fails(vm(cluster, "screenshot", "web", "/srv/vms/web.png"), REFUSED, "--overwrite")


def check_rights(lab, cluster):
    def as_oper(*words):
        return lab.exec("host1", "setpriv", "--reuid", "oper", "--regid", "oper", "--init-groups", "/tmp/hvcluster", "vm", *words,
                        check=False, stdin="touch /by-watcher\r\x1d")

    lab.exec("host1", "sh", "-ec", "install -m 755 $(command -v hvcluster) /tmp/hvcluster; useradd -U oper")
    cluster.run("set", "operators=oper")
    fails(as_oper("exec", "web", "true"), NOT_PERMITTED, "guest_admins")
    assert "read-only" in as_oper("console", "web").stderr
    cluster.run("set", "guest_admins=oper")
    assert as_oper("exec", "web", "echo", "hello").stdout == "hello\n"
    assert "oper@host1 requested exec: echo hello" in cluster.run("events").stdout
    assert lab.exec("host2", "stat", "-c", "%U %a", "/run/hvcluster/query.sock").stdout == "root 600\n"


def check_console(lab, cluster):
    writer, watcher = Console(lab, "host1"), Console(lab, "host2")
    watcher.expect("root@host1 has the keyboard")
    watcher.type("touch /by-watcher")
    writer.type(r"printf '<\033]52;c;eA==\007\033[6n\033[31m>\n'")
    for console in (writer, watcher):
        console.expect("<\x1b[31m>")
    cluster.run("vm", "migrate", "web", "--to", "host1", "--wait")
    for console in (writer, watcher):
        console.expect("console of web on host1")
    writer.type("test -e /by-watcher || echo moved-$((6 * 7))")
    watcher.expect("moved-42")
    taker = Console(lab, "host2", "--force")
    writer.expect("root@host2 has the keyboard")
    writer.leave()
    assert termios.tcgetattr(writer.terminal)[3] & termios.ICANON, "the terminal is restored"
    taker.type("echo taken-$((6 * 7))")
    watcher.expect("taken-42")
    taker.leave()
    cluster.run("vm", "stop", "web", "--force", "--wait")
    watcher.expect("does not run")
    assert watcher.process.wait(PATIENCE) == REFUSED


def test_inside_a_guest(lab):
    cluster = boot(lab)
    check_exec(lab, cluster)
    check_info_of_hostile_guest(cluster)
    check_time_and_screenshot(lab, cluster)
    check_rights(lab, cluster)
    Freeze(lab).kill()
    assert_thaws(lab)
    check_console(lab, cluster)


def check_reset_ends_the_mark(lab, cluster):
    freeze = Freeze(lab)
    cluster.run("vm", "pause", "web", "--wait")  # so no agent can confirm a thaw, also after the reset
    assert freeze.end() == "ended early"
    lab.exec("host2", "virsh", "reset", "web")
    wait_until(lambda: not lab.exec("host2", "ls", MARKS).stdout, PATIENCE, "the mark is gone")
    cluster.run("vm", "resume", "web", "--wait")
    lab.wait_agent("host2", "web")


def check_kills_during_a_freeze(lab, cluster):
    freeze = Freeze(lab)  # the caller, its guard and hypervisord die; the next hypervisord thaws
    kill(lab, "host2", "guest-thaw", "hypervisord", "freeze-drive")
    freeze.end()
    assert_thaws(lab)

    freeze = Freeze(lab)
    kill(lab, "host2", "libvirtd")
    assert freeze.end() == "ended early"
    assert_thaws(lab)

    cluster.run("disarm")
    lab.forbid_restart("host2", "clusterd")
    freeze = Freeze(lab)  # only the guard is left
    kill(lab, "host2", "clusterd", "freeze-drive")
    freeze.end()
    assert_thaws(lab)

    freeze = Freeze(lab)  # as systemd stops the service
    kill(lab, "host2", "guest-thaw", "freeze-drive")
    freeze.end()
    assert is_frozen(lab)
    assert not lab.exec("host2", "guest-thaw", "--wait", MARKS).stderr, "a log line would become part of a backup's result"
    assert_thaws(lab)


@pytest.mark.alone  # its steps must fit into the fixed deadline of a freeze
def test_a_freeze_always_ends(lab):
    cluster = boot(lab)
    freeze = Freeze(lab)
    assert is_frozen(lab)
    assert "guest-get-fsinfo" in cluster.json("vm", "info", "web")["refused"]
    assert freeze.end() == "held" and not is_frozen(lab)

    freeze = Freeze(lab)  # the caller hangs beyond the deadline
    assert_thaws(lab)
    assert freeze.end() == "ended early"

    console, freeze = Console(lab, "host1"), Freeze(lab)  # the agent hangs when it should thaw
    signal_agent(console, "STOP")
    assert freeze.end() == "ended early" and lab.exec("host2", "ls", MARKS).stdout
    for command in ("migrate", "save"):
        assert "may be frozen" in vm(cluster, command, "web", "--wait").stderr
    signal_agent(console, "CONT")
    console.leave()
    assert_thaws(lab)
    check_reset_ends_the_mark(lab, cluster)
    check_kills_during_a_freeze(lab, cluster)


def signal_agent(console, name):
    console.type(f"kill -{name} $(pidof qemu-ga); echo sent-$((6 * 7))")
    console.expect("sent-42")


def check_hung_agent(lab, cluster, console):
    signal_agent(console, "STOP")
    fails(vm(cluster, "info", "web"), TIMED_OUT, "agent does not answer")
    fails(vm(cluster, "exec", "web", "touch", "/late"), TIMED_OUT, "agent does not answer")
    assert "does not answer" in lab.exec("host2", Freeze.PROGRAM, "web", check=False).stdout
    crowd = [lab.start("host1", "hvcluster", "vm", "time", "web") for _ in range(25)]  # more than libvirtd's default workers
    assert {asker.wait(PATIENCE) for asker in crowd} == {TIMED_OUT, REFUSED}
    signal_agent(console, "CONT")
    lab.wait_agent("host2", "web")
    shell(cluster, "test ! -e /late")


def check_limits(lab, cluster):
    fails(vm(cluster, "exec", "web", "--timeout", "1", "sleep", "600"), TIMED_OUT, "left running")
    fails(vm(cluster, "exec", "web", "echo", "\udcff"), BAD_INPUT, "UTF-8")
    fails(vm(cluster, "exec", "web", "--", "sh", "-c", "kill -9 $$"), FAILED, "signal 9")
    done = vm(cluster, "exec", "web", "--", "head", "-c", "400000", "/dev/zero")
    assert done.stdout == "\ufffd" * ((1 << 20) // 3) and "truncated" in done.stderr
    fails(vm(cluster, "screenshot", "web", "/missing/web.png"), FAILED, "cannot be written")
    cluster.run("vm", "pause", "web", "--wait")
    fails(vm(cluster, "info", "web"), REFUSED, "paused")
    cluster.run("vm", "resume", "web", "--wait")
    cluster.add(*lab.mkguest("bare", tiny=True))
    cluster.wait_running(["bare"])
    for command, device in (("info", "<channel>"), ("screenshot", "<video>"), ("console", "<serial")):
        fails(vm(cluster, command, "bare"), REFUSED, device)


def restart_without_state(lab, cluster):
    """The new clusterd of host1 cannot catch up while that of host2 stands still."""
    other = lab.exec("host2", "pidof", "clusterd").stdout.split()
    lab.exec("host2", "kill", "-STOP", *other)
    kill(lab, "host1", "clusterd")
    wait_until(lambda: "may be old" in vm(cluster, "show", "web").stderr, PATIENCE, "the new clusterd answers")
    time.sleep(2)       # longer than the console's pause between two tries
    lab.exec("host2", "kill", "-CONT", *other)


def test_guests_and_hosts_that_do_not_answer(lab):
    cluster = boot(lab)
    check_limits(lab, cluster)
    piped = lab.exec("host1", "hvcluster", "vm", "console", "web", "--json", stdin="touch /piped\r\x1d")
    assert json.loads(piped.stdout.splitlines()[0])["writable"]
    wait_until(lambda: "piped" in shell(cluster, "ls /"), PATIENCE, "the piped line has run")
    console = Console(lab, "host1")
    check_hung_agent(lab, cluster, console)
    for host, program in (("host2", "hypervisord"), ("host2", "libvirtd"), ("host2", "join-server"), ("host1", "clusterd")):
        if program == "clusterd":
            restart_without_state(lab, cluster)
        else:
            kill(lab, host, program)
        console.expect("console of web on host2")
        console.type("echo back-$((6 * 7))")
        console.expect("back-42")
    lab.off("host2")
    cluster.wait_node("host2", "lost")
    fails(vm(cluster, "info", "web"), FAILED, "the host is lost")
    cluster.run("fence", "confirm", "host2", "--yes")
    console.expect("console of web on host1")
    console.leave()
    wait_until(lambda: not lab.exec("host1", "pgrep", "query-relay", check=False).stdout, PATIENCE, "no relay is left")
