"""Bad input: a clear error with the cause, an exit status by kind, and no change of state."""

import re
import subprocess

import pytest

from labkit import PATIENCE, Cluster, wait_until
from support import add_guests, assert_once, names

NOT_FOUND, CONFLICT, UNAVAILABLE, BAD_INPUT, CAPACITY = 3, 4, 5, 7, 9
SELF_TEST = ("test_wall_ms", "paths")  # the cluster tests its fence devices whenever they are due


@pytest.fixture
def refused(lab, cluster):
    """Runs a command that must fail with that status and say that word, and change nothing."""
    def state():
        devices = cluster.json("fence", "list")["devices"]
        return cluster.vms(), [{key: value for key, value in device.items() if key not in SELF_TEST} for device in devices]

    def check(status, word, *command):
        cluster.wait_settled()
        before = state()
        done = cluster.run(*command, check=False)
        assert done.returncode == status, (command, done.stdout, done.stderr)
        assert word in done.stderr, (command, done.stderr)
        assert state() == before
    return check


@pytest.mark.harmless
@pytest.mark.telling
def test_each_kind_of_bad_input(lab, cluster, refused):
    add_guests(lab, cluster, names(1))
    xml = (lab.shared / "vm01.xml").read_text()

    def variant(name, text):
        (lab.shared / name).write_text(text)
        return f"/srv/vms/{name}"

    refused(BAD_INPUT, "XML", "vm", "add", variant("broken.xml", xml[:200]))
    refused(BAD_INPUT, "XML", "vm", "add", variant("empty.xml", ""))
    refused(BAD_INPUT, "DOCTYPE", "vm", "add",
            variant("entity.xml", '<!DOCTYPE a [<!ENTITY x "y">]>' + xml.replace("vm01", "&x;")))
    refused(CONFLICT, "vm01", "vm", "add", "/srv/vms/vm01.xml")
    same_uuid = variant("same.xml", xml.replace("<name>vm01", "<name>other"))
    refused(CONFLICT, "uuid", "vm", "add", same_uuid)
    refused(1, "nothere.xml", "vm", "add", "/srv/vms/nothere.xml")
    refused(NOT_FOUND, "nobody", "vm", "start", "nobody")
    refused(NOT_FOUND, "host9", "node", "drain", "host9")
    refused(BAD_INPUT, "fence_nothing", "fence", "add", "host1", "x", "--agent", "fence_nothing")
    refused(NOT_FOUND, "host9", "fence", "add", "host9", "x", "--agent", "fence_ipmilan")
    refused(2, "frobnicate", "vm", "frobnicate")
    assert_once(lab, cluster, names(1))


@pytest.mark.harmless
def test_an_xml_was_copied_and_its_disk_forgotten(lab, cluster, refused):
    """Refused, unless both VMs share the disk on purpose. A MAC address that was forgotten is a warning."""
    nic = "<interface type='user'><mac address='52:54:00:00:00:01'/></interface></devices>"

    def copy(name):
        xml = re.sub("<uuid>.*</uuid>", "", (lab.shared / f"{name}.xml").read_text())
        (lab.shared / "copy.xml").write_text(xml.replace(f"<name>{name}", "<name>copy").replace("</devices>", nic))
        return "/srv/vms/copy.xml"

    lab.mkguest("own")
    own = lab.shared / "own.xml"
    own.write_text(own.read_text().replace("</devices>", nic))
    cluster.run("vm", "add", "/srv/vms/own.xml", "--stopped")
    refused(CONFLICT, "/srv/vms/own.img is that of VM own", "vm", "add", copy("own"))
    cluster.run("vm", "add", *lab.mkguest("--shareable", "both"), "--stopped")
    done = cluster.run("vm", "add", copy("both"), "--stopped")
    assert "warning: vm copy: MAC address 52:54:00:00:00:01 is that of VM own" in done.stderr


@pytest.mark.harmless
def test_a_vm_larger_than_any_node(lab, cluster):
    """Refused, or accepted and blocked with a reason: in no case half started."""
    [path] = lab.mkguest("huge", tiny=True, mem=4 * 1024 * 1024)
    done = cluster.run("vm", "add", path, "--wait", check=False)
    assert done.returncode == CAPACITY, done.stderr
    assert "memory" in done.stderr.lower() or "MiB" in done.stderr
    assert not lab.guests()


def test_no_daemon_no_corosync_no_quorum(lab):
    """Each is named, and the refused command is not carried out later. Without fence devices host3 stays on."""
    cluster = Cluster(lab)
    cluster.run("vm", "add", *lab.mkguest("idle", tiny=True), "--stopped")
    cluster.wait_settled()

    def assert_unavailable(cause):
        done = cluster.run("vm", "start", "idle", host="host3", check=False)
        assert done.returncode == UNAVAILABLE and cause in done.stderr, done

    def wait_inactive(cause):
        def says():
            done = cluster.run("status", host="host3", check=False)
            return cause in " ".join((done.stdout + done.stderr).split())
        wait_until(says, PATIENCE, f"host3 says: {cause}")

    def assert_back_and_unchanged():
        cluster.wait_settled(host="host3")
        assert (cluster.vms("host3")["idle"]["intent"], lab.guests()) == ("stopped", {})

    for program in ("clusterd", "corosync"):
        cause = f"{program} is not running on this host"
        lab.forbid_restart("host3", program)
        lab.signal("host3", program)
        wait_inactive(cause)
        assert_unavailable(cause)
        lab.allow_restart("host3", program)
        assert_back_and_unchanged()

    lab.run("cut", "host3")
    wait_inactive("sees 1 of 3 votes")
    assert_unavailable("sees 1 of 3 votes, 2 are needed")
    lab.run("join", "host3")
    assert_back_and_unchanged()


@pytest.mark.harmless
def test_followers_leave_room_for_the_administrator(lab, cluster):
    """70 programs follow events: 64 may, 6 are told why not, and everything else works."""
    script = """for i in $(seq 70); do hvcluster events --follow >/dev/null 2>/srv/vms/told.$i & done
                read line; kill $(jobs -p)"""
    crowd = lab.start("host1", "bash", "-c", script, stdin=subprocess.PIPE)

    def told():
        texts = [path.read_text() for path in lab.shared.glob("told.*")]
        return [text for text in texts if "64 programs follow events" in text and "another host" in text]
    wait_until(lambda: len(told()) == 6, PATIENCE, "those too many were told")
    assert cluster.status()["quorate"]
    cluster.run("set", "migrate_parallel", "2")
    cluster.run("set", "migrate_parallel", "")
    assert len(told()) == 6
    crowd.communicate("end\n", timeout=PATIENCE)


@pytest.mark.harmless
def test_secrets_are_seen_nowhere(lab, cluster):
    secret = lab.bmc("host1")["password"]
    for words in (["fence", "list"], ["fence", "list", "--json"], ["node", "show", "host1"],
                  ["events"], ["status", "--json"]):
        assert secret not in cluster.run(*words).stdout
    cluster.run("fence", "test", "host2", check=False)
    for host in lab.hosts:
        log = lab.run("logs", host, "clusterd")
        assert "ipmi" in log and secret not in log


@pytest.mark.harmless
def test_an_answer_for_programs_is_json(cluster):
    for words in (["status"], ["vm", "list"], ["node", "list"], ["fence", "list"], ["events"]):
        cluster.json(*words)
