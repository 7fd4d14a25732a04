# SPDX-License-Identifier: GPL-2.0-or-later
"""Grants through the real API: the team "red" beside a foreign VM, all of whose data is marked."""

import hashlib
import json
import re

import pytest

from api import Api
from labkit import PATIENCE, wait_until
from new_vms import FOLDER, KEY

MARK = "xqmark"
FOREIGN, ABSENT = "their-db", "never-db"
SMALL = "--memory 32M --stopped --wait"
NOT_FOUND, NOT_PERMITTED = 3, 8

pytestmark = pytest.mark.hosts(1)


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


class Member:
    def __init__(self, estate, name, role, scope=""):
        self.estate, self.role = estate, role
        self.client = estate.api.client(estate.api.token(name, role, *scope.split()))

    def attempt(self, line, *more):
        answer = self.client.post("/v1/run", {"words": [*line.split(), *more]})
        assert answer.status == 200, answer.body
        self.estate.assert_unmarked(answer.body.decode(), line)
        return answer.json()

    def run(self, line, *more):
        done = self.attempt(line, *more)
        assert done["exit_status"] == 0, (line, done)
        return done["output"] + done["errors"]

    def json(self, line):
        done = self.attempt(line, "--json")
        assert done["exit_status"] == 0, (line, done)
        return json.loads(done["output"])

    def refused(self, line, text, status=NOT_PERMITTED):
        done = self.attempt(line)
        assert done["exit_status"] == status and text in done["errors"], (line, done)


class Estate:
    """Both teams share a storage, a network, a template and a backup target."""

    def __init__(self, lab, cluster):
        self.lab, self.cluster = lab, cluster
        lab.exec("host1", "sh", "-ec", f"""
            mkdir {FOLDER} /srv/vms/{MARK} /srv/vms/blue; cd {FOLDER}
            ip link add br0 up type bridge; ip link add br1 up type bridge
            qemu-img create -f qcow2 os.qcow2 8M; qemu-img create -f qcow2 {MARK}.qcow2 8M; truncate -s 1M tools.iso""")
        self.run(f"storage add new {FOLDER}", f"storage add {MARK} /srv/vms/{MARK}", "network add lan --bridge br0",
                 f"network add {MARK} --bridge br1", "backups target add nas /srv/vms/backups")
        cluster.wait_settled()
        self.run(f"vm create base --storage new --disk 8M --net lan --tag gold {SMALL}", "vm template base",
                 "project add red --storage new --network lan --template base --image new:os.qcow2,new:* --target nas --tag web",
                 f"project add {MARK} --storage new,{MARK}",
                 f"vm clone base {FOREIGN} --project {MARK} --tag web,{MARK} --notes {MARK} --wait",
                 f"disk add {FOREIGN} 8M storage={MARK}", f"vm snapshot create {FOREIGN} {MARK} --wait", f"vm backup {FOREIGN} --wait")
        shown = cluster.json("vm", "show", FOREIGN)
        self.uuid, self.point = shown["vm"]["uuid"], cluster.json("backups", "list")["points"][0]["id"]
        self.marks = [MARK, FOREIGN, self.uuid, shown["nics"][0]["mac"], self.point]
        self.api = Api(cluster)

    def run(self, *lines):
        for line in lines:
            self.cluster.run(*line.split())

    def assert_unmarked(self, text, request):
        """An answer may quote the request."""
        found = [mark for mark in self.marks if mark in text and mark not in request]
        assert not found, (request, found, text[max(0, text.find(found[0]) - 300):][:600])

    def foreign_state(self):
        shown = self.cluster.json("vm", "show", FOREIGN, "--xml")
        files = [*self.lab.shared.glob(f"new/{FOREIGN}-*/*"), *self.lab.shared.glob(f"{MARK}/[!.]*")]
        return ([shown[key] for key in ("xml", "notes", "attributes", "lock")],
                [shown["vm"][key] for key in ("state", "intent", "epoch", "tags", "project", "snapshots")],
                self.cluster.json("backups", "list", FOREIGN)["points"], self.cluster.json("events", "--vm", FOREIGN)["events"],
                {path: hashlib.sha256(path.read_bytes()).digest() for path in files if path.is_file()})


@pytest.fixture
def estate(lab, cluster):
    return Estate(lab, cluster)


@pytest.mark.telling
def test_an_owners_vm_from_its_clone_to_its_restore(estate):
    owner = Member(estate, "ann", "owner", "--project red")
    assert "gold" in owner.run("vm clone base a --start --wait --ip 192.0.2.5/24 --ssh-key", KEY)
    assert [(vm["name"], vm["role"], vm["tags"]) for vm in owner.json("vm list --wide")["vms"]] == [("a", "owner", []),
                                                                                                    ("base", "none", ["gold"])]
    with owner.client.websocket("/v1/vms/a/display") as screen:
        assert screen.receive().startswith(b"RFB 003")
        estate.run("access grant add token:ann operator --project red")
        screen.rest()
    owner.refused("vm set a memory=48M", "needs the role owner")
    owner.run("vm stop a --force --wait")
    estate.run("access grant add token:ann owner --project red")
    for line in ("vm set a memory=48M heartbeat_s=60", "tag add a web", "vm notes a mine", "disk add a 8M", "disk resize a vdb +8M",
                 "nic add a lan", "media insert a new:tools.iso", "vm snapshot create a one --wait", "vm clone a c --snapshot one --wait",
                 "vm snapshot revert a one --yes --wait", "vm snapshot remove a one --yes --wait", "vm backup a --wait",
                 "vm restore a --replace --yes --wait", "disk remove a vdb --delete --yes", "vm rename a b",
                 "vm remove b --delete-disks --yes --wait"):
        owner.run(line)
    assert [point["vm"] for point in owner.json("backups list")["points"]] == ["a"]
    assert "token:ann" in owner.run("events -n 200") and "vm rename" in owner.run("op history")
    owner.run("vm restore b --wait")
    owner.run(f"vm create d --image new:os.qcow2 --cdrom new:tools.iso --net lan {SMALL}")
    assert [name for name, vm in estate.cluster.vms().items() if vm["project"] == "red"] == ["a", "c", "d"]
    explained = estate.cluster.json("access", "explain", "token:ann", "a")
    assert explained["grants"][0]["project"] == "red" and "vm restore" in explained["allowed"] and "vm edit" not in explained["allowed"]
    assert estate.cluster.json("access", "explain", "token:ann", FOREIGN)["allowed"] == []
    estate.run("access user add carl --role owner --project red")
    assert estate.cluster.json("access", "explain", "local:carl", "a")["allowed"] == explained["allowed"]
    estate.run("access user set carl --disable")
    disabled = estate.cluster.json("access", "explain", "local:carl", "a")
    assert (disabled["role"], disabled["allowed"], disabled["remark"]) == ("none", [], "the user is disabled")


VALUES = {"HOST": "host1", "STORAGE": "new", "NETWORK": "lan", "IMAGE": "new:tools.iso", "TAG": "web", "DISK": "vda", "NIC": "1",
          "SIZE": "8M", "TARGET": "nas", "PROJECT": "red", "KEY": "notes=x", "SETTING": "link=up", "NAME": "base", "ID": "1",
          "ROLE": "owner", "WHO": "token:owner", "OUTPUT": "-", "FILE": "-", "GUEST_PATH": "/", "FIREWALL_GROUP": "db", "SERVICE": "ping"}


def lines_of(row):
    """With {} for a VM: the shortest line, and one for each further way to name or select VMs."""
    types = [(re.findall("[A-Z_]+", word["form"]) or [""])[0] for word in row["words"]]
    options = {option["name"] for option in row["options"]}
    words = ["{}" if name == "VM" else VALUES.get(name, "x") for name in types]
    flags = [f"--{name}" for name in ("yes", "delete-disks", "wide") if name in options]
    tails = [words[:row["min_words"]]]
    if "{}" in words[row["min_words"]:]:
        tails.append(words[:words.index("{}", row["min_words"]) + 1])
    if row["name"] == "firewall explain":
        tails = [[*words, "--from", "192.0.2.1"], ["mine", "ping", "--to", "{}"]]
    if row["name"] in ("firewall add", "firewall set"):
        tails.append(["red:web", "--vm", "{}"])
    if "vm" in options:
        tails.append([*tails[0], "--vm", "{}"])
    for selection in (["--all"], ["--tag", "web"]):
        if selection[0][2:] in options:
            tails.append([*(word for word in tails[0] if word != "{}"), *selection])
    return [" ".join([row["name"], *tail, *flags, *form]) for tail in tails for form in ([], ["--json"]) if not form or "json" in options]


def without_name(answer, name):
    return re.sub(r'wall_ms\\": \d+', "", json.dumps(answer).replace(name, "VM"))


def test_every_row_with_every_role_beside_a_foreign_vm(estate):
    cluster = estate.cluster
    estate.run("vm clone base mine --project red --tag web --wait", "vm backup mine --wait", "vm set mine stop_timeout_s=1",
               f"vm start {FOREIGN} --wait", f"vm pause {FOREIGN} --wait", f"rule add apart apart mine,{FOREIGN}", "vm start mine",
               f"firewall add db --tag web --project {MARK} --allow ping,from=project:{MARK}", f"firewall add {MARK}:db --vm {FOREIGN}",
               f"firewall add {MARK} --vm {FOREIGN}", "firewall add red:web")
    members = [Member(estate, "nobody", "none"), Member(estate, "single", "owner", "--vm mine"),
               *(Member(estate, role, role, "--project red") for role in ("viewer", "operator", "owner"))]
    # The removal comes last, so that the other rows meet his own VM.
    rows = sorted(cluster.json("help")["commands"], key=lambda row: row["name"] == "vm remove")
    operations = {line["op"] for line in cluster.json("op", "history", "--vm", FOREIGN)["actions"] if line["op"]}
    before = estate.foreign_state()
    for member in members:
        for path in ("/metrics", "/v1/vms", "/v1/vms/mine", "/v1/vms/base", "/v1/export", "/v1/session", "/redfish/v1/Systems"):
            estate.assert_unmarked(member.client.get(path).body.decode(), path)
        for number in list(operations)[:2]:
            member.refused(f"op show {number}", "no operation", NOT_FOUND)
        for stream in ("console", "display"):
            with member.client.websocket(f"/v1/vms/{FOREIGN}/{stream}") as socket:
                assert re.search("NOT_FOUND|NOT_PERMITTED", str(socket.rest()))
        member.permitted = member.json("status")["permitted"]
    for row in rows:
        if row is rows[-1]:
            assert estate.foreign_state() == before
        for member in members:
            for line in lines_of(row):
                if "{}" in line:
                    foreign, absent = (without_name(member.attempt(line.replace("{}", name)), name) for name in (FOREIGN, ABSENT))
                    assert foreign == absent, (member.role, line)
                own = member.attempt(line.replace("{}", "mine"))
                if row["name"] not in (*member.permitted, "vm notes", "vm console"):
                    assert own["exit_status"] in (NOT_PERMITTED, 2), (member.role, line, own)
    # The foreign VM's record lists the rule "apart", which has ended with the owner's VM.
    [record] = estate.lab.shared.glob(f"new/{FOREIGN}-*/.hvcluster-{estate.uuid}")
    wait_until(lambda: b"apart" not in record.read_bytes(), PATIENCE, "the record loses the rule")
    before[-1][record] = hashlib.sha256(record.read_bytes()).digest()
    assert len(rows) > 150 and operations and estate.foreign_state() == before


def test_an_owner_reaches_nothing_else(estate):
    owner, cluster = Member(estate, "ann", "owner", "--project red"), estate.cluster
    [disk] = estate.lab.shared.glob(f"new/{FOREIGN}-*/vda.qcow2")
    disk = f"{disk.parent.name}/{disk.name}"
    estate.lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", "/etc/passwd", f"{FOLDER}/os.qcow2", "8M")
    estate.run("vm clone base a --project red --wait", "vm set a priority=9 stop_timeout_s=9000", "backups target add other /srv/vms/other")
    for line, text in (("vm create x --image /etc/passwd", "STORAGE:NAME"), (f"vm create x --image new:{disk}", "STORAGE:NAME"),
                       ("vm create x --image new:../../../etc/x.raw", "STORAGE:NAME"), ("vm create x --disk 8M --folder /etc", "--folder"),
                       ("vm create x --net br1", "network"), (f"vm clone a x --net {MARK}", "network"), ("nic add a br0", "network"),
                       (f"nic set a 1 network={MARK}", "network"), ("vm clone a x --mac 52:54:00:00:00:01", "--mac"),
                       ("nic add a lan mac=52:54:00:00:00:01", "mac"), ("vm set a priority=99", "priority"), ("vm start a host1", "host"),
                       ("vm set a managed=off", "managed"), ("tag add a prod", "tag 'prod'"), ("tag remove a gold", "tag 'gold'"),
                       ("vm clone a x --tag prod", "tag 'prod'"), ("disk add a 8M file=/etc/x", "file"), ("vm remove a", "disks"),
                       (f"disk add a 8M storage={MARK}", "storage"), ("disk remove a vda --yes", "--delete"),
                       ("media insert a /etc/passwd", "STORAGE:NAME"), ("disk attach a new:os.qcow2", "administrator"),
                       ("vm import /srv/vms/x.ova", "administrator"), ("image add - --name x.iso", "administrator"),
                       ("vm remove base --delete-disks --yes", "role"), ("vm show a --xml", "--xml"),
                       (f"vm rename a {estate.uuid}", "UUID"), (f"vm clone a {estate.uuid}", "UUID")):
        owner.refused(line, text)
    for line in (f"vm create x --image new:{MARK}.qcow2", f"vm create x --disk 8M --storage {MARK}", f"vm clone a x --project {MARK}",
                 f"vm restore {estate.uuid} --as x", f"vm restore a {estate.point} --as x", "vm backup a --target other"):
        owner.refused(line, "", NOT_FOUND)
    assert "backing" in owner.attempt(f"vm create x --image new:os.qcow2 {SMALL}")["errors"]
    assert "is taken" in owner.attempt(f"vm clone a {FOREIGN}")["errors"]
    owner.run("vm clone a b --wait")
    assert cluster.vms()["b"]["priority"] == 0 and "x" not in cluster.vms()
    assert cluster.json("vm", "show", "b")["stop_timeout_s"] == 600

    (estate.lab.shared / "copy.yaml").write_text(f"format: 1\nvms:\n  copy: {{template: {FOREIGN}, project: red, state: stopped}}\n")
    estate.run("apply /srv/vms/copy.yaml --yes")
    assert FOREIGN in cluster.json("vm", "show", "copy")["origin"]
    assert owner.client.get("/v1/vms/copy/status").json()["origin"] == ""

    # A backup brings back nothing that an administrator has taken away since.
    estate.lab.exec("host1", "truncate", "-s", "1M", "/srv/vms/lent.raw")
    for give, take, text in (("nic add a br1", "nic remove a 2", "network"),
                             ("disk attach a /srv/vms/lent.raw readonly=on", "disk remove a vdb", "lent.raw")):
        estate.run(give, "vm backup a --target nas --wait", take)
        owner.refused("vm restore a --as x", text)
        owner.refused("vm restore a --replace --yes", text)


def test_a_restore_takes_no_vm_out_of_its_project(estate):
    owner = Member(estate, "bob", "owner", "--project red")
    estate.run("project add blue --storage new --network lan --target nas", "vm clone base a --project blue --wait", "vm set a priority=9",
               "vm backup a --wait", "access grant add token:bob owner --project blue")
    owner.run("vm remove a --delete-disks --yes --wait")
    owner.refused("vm restore a --project red --wait", "another project")
    owner.run("vm restore a --wait")
    assert [estate.cluster.vms()["a"][key] for key in ("project", "priority")] == ["blue", 9]


def test_a_vm_brings_its_backups_into_a_project(estate):
    estate.run("vm clone base a --wait", "vm backup a --wait", "backups target add own /srv/vms/own", "storage add blue /srv/vms/blue",
               "project add blue --storage blue --target own")
    warnings = estate.cluster.run("project", "assign", "blue", "a").stderr
    assert "network lan" in warnings and "tag gold" in warnings
    owner = Member(estate, "bob", "owner", "--project blue")
    owner.run("vm restore a --replace --yes --wait")
    owner.refused("vm backup a --target nas", "may not use")
    owner.refused("disk add a 8M", "storage=")
    owner.run("vm backup a --wait")
    assert len(owner.json("backups list")["points"]) == 2
    fence = Member(estate, "fence", "operator", "--vm a")
    assert fence.json("project list")["projects"][0]["used"] is None and fence.client.get("/metrics").status == 200


def test_an_owner_who_also_views_the_cluster(estate):
    owner = Member(estate, "ann", "viewer")
    estate.run("access grant add token:ann owner --project red", f"settings set vm_folder /srv/vms/{MARK}")
    owner.run("vm clone base a --wait")
    xml = estate.cluster.json("vm", "show", "a", "--xml")["xml"]
    (estate.lab.shared / "a.xml").write_text(xml.replace("<graphics ", f"<graphics passwd='{MARK}' "))
    estate.run("vm edit a /srv/vms/a.xml")
    assert "passwd" in owner.run("vm clone a x --dry-run")
    for line in ("vm backup a --wait", "vm remove a --delete-disks --yes --wait", "vm restore a --wait",
                 "disk remove a vda --delete --yes", "vm remove a --delete-disks --yes --wait", "help disk add"):
        owner.run(line)
    assert "a" not in estate.cluster.vms()


def test_a_name_inherits_nothing(estate):
    owner, single = Member(estate, "ann", "owner", "--project red"), Member(estate, "bob", "owner", f"--vm {FOREIGN}")
    estate.run(f"vm snapshot remove {FOREIGN} --all --yes --wait", f"vm remove {FOREIGN} --delete-disks --yes --wait")
    estate.marks.remove(FOREIGN)
    owner.run(f"vm clone base {FOREIGN} --wait")
    estate.run(f"backups pin {estate.uuid} {estate.point} {MARK} --wait")
    estate.cluster.run("vm", "create", FOREIGN, "--disk", "8M", "--memory", "32M", "--storage", MARK, check=False)
    wait_until(lambda: "refused" in estate.cluster.run("op", "history").stdout, 30, "the archive has the refusal")
    assert owner.json(f"backups list {FOREIGN}")["points"] == []
    owner.refused(f"vm restore {FOREIGN} --as x", "no backup", NOT_FOUND)
    for line in ("events -n 500", f"vm explain {FOREIGN}", "op history", "op list --all", "backups target list"):
        owner.json(line)
    assert single.client.get(f"/v1/vms/{FOREIGN}/status").status == 404

    estate.run("access token remove ann")
    assert Member(estate, "ann", "none").json("vm list")["vms"] == []
