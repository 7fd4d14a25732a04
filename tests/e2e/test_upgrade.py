"""Upgrades of a cluster while its VMs run."""

import pytest

from backups import Backups, add_tiny, contents, mib_read, write
from conftest import bindir
from labkit import Cluster, wait_until
from releases import FORMER, LEVEL_3, next_build, this_level
from support import add_guests, assert_alive, assert_once, names
from test_fast_disks import do, has_subclusters


def qemu(lab):
    """{name: process}: whose QEMU is which, by the kernel's word."""
    return {name: pid for _, name, pid in (line.split() for line in lab.run("guests").splitlines())}


def restart(lab, host, **kwargs):
    return lab.exec(host, "hvcluster", "upgrade", "restart", **kwargs)


def daemon(lab, host):
    return lab.exec(host, "pidof", "clusterd").stdout.split()


# --- from the release of level 1, which knows nothing of upgrades


def administrate(cluster, guests):
    """Sets one thing of each kind."""
    cluster.run("vm", "set", guests[0], "priority=7", "restart_limit=3", "failback=off", "heartbeat_s=0")
    cluster.run("vm", "lock", guests[1], "a backup")
    cluster.run("rule", "add", "spread", "apart", ",".join(guests[:2]), "--soft")
    cluster.run("rule", "add", "home", "nodes", guests[2], "host1=2,host2=1", "--soft")
    wait_until(lambda: cluster.json("vm", "show", guests[2])["vm"]["node"] == "host1", 30, "the VM is at home")
    cluster.wait_running(guests)
    cluster.run("set", "start_parallel", "3")
    cluster.run("fence", "level", "host2", "1", "--require", "seen")


def administrated(cluster, guests):
    """What administrators have set, by the cluster's word. The last is a dictionary, which a later release adds to."""
    def cut(answer, keys):
        return {key: answer[key] for key in keys}
    vms, values = {}, {setting["key"]: setting["value"] for setting in cluster.json("settings")["settings"]}
    for name in guests:
        vm = cluster.json("vm", "show", name)
        vms[name] = (cut(vm["vm"], ["uuid", "node", "intent", "state", "priority", "mem_mib", "vcpus", "epoch"]),
                     vm["lock"], cluster.run("vm", "show", name, "--xml").stdout)
        values.update({(name, attribute["key"]): attribute["value"] for attribute in vm["attributes"]})
    devices = [cut(device, ["node", "device", "level", "agent", "options", "secret_names", "require"])
               for device in cluster.json("fence", "list")["devices"]]
    rules = [cut(rule, ["name", "kind", "hard", "mandatory", "vms", "nodes"]) for rule in cluster.json("rule", "list")["rules"]]
    return vms, devices, rules, values


@pytest.mark.former(FORMER)
def test_from_the_release_of_level_1(lab):
    """Disarm, the new version on all hosts in any order, arm. No VM stops, and nothing is lost."""
    cluster, guests = Cluster(lab), names(3)
    cluster.protect()
    add_guests(lab, cluster, guests)
    administrate(cluster, guests)
    before, processes = administrated(cluster, guests), qemu(lab)

    daemons = {host: daemon(lab, host) for host in lab.hosts}
    for host in lab.hosts:
        lab.install(host, bindir())
    refused = restart(lab, "host2", check=False)
    assert refused.returncode != 0 and "hvcluster disarm" in refused.stderr, refused.stderr
    assert daemons == {host: daemon(lab, host) for host in lab.hosts}, "nothing was restarted"

    cluster.run("disarm")
    assert "waits for host1, host3" in restart(lab, "host2").stdout
    assert cluster.status("host1")["active"], "the former release goes on"
    assert not cluster.status("host2")["active"], "a host alone decides nothing"
    restart(lab, "host1")
    wait_until(lambda: cluster.status("host1")["active"], 20, "two hosts of the new release are a cluster")
    armed = cluster.run("arm", check=False)
    assert armed.returncode != 0 and "host3 has not been upgraded" in armed.stderr, armed.stderr
    restart(lab, "host3")
    for host in lab.hosts:
        cluster.wait_node(host, "online")
    cluster.run("arm")

    cluster.wait_settled()
    now = administrated(cluster, guests)
    assert {key: now[3][key] for key in before[3]} == before[3]
    assert now[:3] == before[:3]
    assert qemu(lab) == processes, "no QEMU was started or ended"
    assert_once(lab, cluster, guests)
    assert_alive(lab, guests)
    assert not any(lab.seen_off(host) for host in lab.hosts), "nobody was fenced"
    assert cluster.json("upgrade")["level"] == this_level()


# --- from this release on: host by host, to one that has a field, a command and a decision more


def version(cluster, name, host=None):
    return cluster.nodes(host)[name]["version"]


def add_one(lab, cluster, name, host):
    """A VM that is added without a priority, and the one that it gets: the changed decision."""
    cluster.run("vm", "add", lab.mkguest(name, tiny=True)[0], "--stopped", host=host)
    return cluster.vms(host)[name]["priority"]


def same_state(cluster, hosts):
    """Hosts of both releases hold the same state at the same entry, and none was ever replaced for differing."""
    def equal():
        said = [cluster.status(host) for host in hosts]
        return len({(status["applied"], status["digest"]) for status in said}) == 1 and said
    for status in wait_until(equal, 20, "one state on all hosts"):
        assert not any("differed" in warning for warning in status["warnings"]), status["warnings"]


@pytest.mark.needs("release-next")
def test_host_by_host(lab, cluster):
    """While VMs run: a host dies half-way, one goes back, and at the end the former release is refused."""
    guests, newer = names(3), next_build()
    add_guests(lab, cluster, guests[:2], on="host1")
    add_guests(lab, cluster, guests[2:], on="host3")
    processes = qemu(lab)

    # Half-way: commands, and a decision that the next release would make otherwise.
    lab.install("host1", newer)
    restart(lab, "host1")
    assert version(cluster, "host1") != version(cluster, "host2")
    assert "waits for host2, host3" in cluster.json("upgrade")["text"]
    assert add_one(lab, cluster, "early1", "host1") == add_one(lab, cluster, "early2", "host2") == 0
    assert cluster.run("default-priority", "8", check=False).returncode != 0, "its gate is closed"
    same_state(cluster, lab.hosts)

    # A host of the former release dies: its VM fails over; when it is back it is caught up by the others.
    lab.off("host3")
    cluster.wait_node("host3", "offline")
    cluster.wait_running(guests)
    assert {name: qemu(lab)[name] for name in guests[:2]} == {name: processes[name] for name in guests[:2]}
    add_one(lab, cluster, "missed1", "host1")
    lab.install("host3", newer)
    lab.on("host3")
    cluster.wait_node("host3", "online")
    # The other way round: one of the next release goes back, and is caught up, too.
    lab.install("host1", bindir())
    restart(lab, "host1")
    assert version(cluster, "host1") == version(cluster, "host2")
    same_state(cluster, lab.hosts)

    for host in ("host1", "host2"):
        assert cluster.run("upgrade", "finish", check=False).returncode != 0
        lab.install(host, newer)
        restart(lab, host)
    assert cluster.json("upgrade")["ends_in_ms"] > 23 * 3600 * 1000
    assert add_one(lab, cluster, "late1", "host2") == 0
    cluster.run("upgrade", "finish")
    assert add_one(lab, cluster, "late2", "host3") == 5
    cluster.run("default-priority", "8")
    assert add_one(lab, cluster, "late3", "host2") == 8
    same_state(cluster, lab.hosts)

    # No way back: what would restart it refuses, and so does the daemon itself.
    lab.install("host2", bindir())
    refused = restart(lab, "host2", check=False)
    assert refused.returncode != 0 and f"level {this_level() + 1}" in refused.stderr, refused.stderr
    cluster.run("disarm")
    lab.signal("host2", "clusterd", "TERM")
    said = wait_until(lambda: "too old" in cluster.run("status", host="host2", check=False).stdout and
                      cluster.status("host2")["local_reason"], 20, "the former release says that it is too old")
    assert f"level {this_level() + 1}" in said and version(cluster, "host1") in said, said
    assert cluster.status("host1")["active"]
    lab.install("host2", newer)
    lab.signal("host2", "clusterd", "TERM")
    cluster.wait_node("host2", "online")
    cluster.run("arm")
    assert_once(lab, cluster, guests)
    assert {name: qemu(lab)[name] for name in guests[:2]} == {name: processes[name] for name in guests[:2]}
    assert len(lab.seen_off("host3")) == 1 and not lab.seen_off("host1") and not lab.seen_off("host2")


# --- from former releases, host by host


FORMER_RELEASES = [pytest.param(3, marks=pytest.mark.former(LEVEL_3)),
                   pytest.param(4, marks=pytest.mark.former("1632118")),
                   pytest.param(5, marks=pytest.mark.former("bf0005e")),
                   pytest.param(6, marks=pytest.mark.former("aa67c5c")),
                   pytest.param(7, marks=pytest.mark.former("536eba0")),
                   pytest.param(8, marks=pytest.mark.former("1716d4c")),
                   pytest.param(9, marks=pytest.mark.former("d2dda9b")),
                   pytest.param(10, marks=pytest.mark.former("c362948")),
                   pytest.param(11, marks=pytest.mark.former("3b34c8a")),
                   pytest.param(12, marks=pytest.mark.former("6aa32c2")),
                   pytest.param(13, marks=pytest.mark.former("08cf237")),
                   pytest.param(14, marks=pytest.mark.former("c9a725d")),
                   pytest.param(15, marks=pytest.mark.former("ac644b6")),
                   pytest.param(16, marks=pytest.mark.former("b06dc88")),
                   pytest.param(17, marks=pytest.mark.former("3164d1d8")),
                   pytest.param(18, marks=pytest.mark.former("6470ec11")),
                   pytest.param(19, marks=[pytest.mark.former("22d5769c"), pytest.mark.telling])]


def assert_tasks_wait(cluster, name):
    for words in ("set", name, "max_vcpus=2"), ("save", name), ("snapshot-create", name, "early"):
        refused = cluster.run("vm", *words, check=False)
        assert refused.returncode != 0 and "level 4" in refused.stderr, refused.stderr


def run_tasks_across_releases(cluster):
    """host1 has this release and host2 the former one. Each asks for tasks that the other one carries out."""
    cluster.run("vm", "create", "made", "--memory", "64M", "--disk", "8M", "--folder", "/srv/vms", "--stopped", "--wait", host="host2")
    for asks, runs in ("host1", "host2"), ("host2", "host1"):
        cluster.run("vm", "start", "made", runs, "--wait", host=asks)
        cluster.run("vm", "snapshot-create", "made", f"on-{runs}", "--wait", host=asks)
        cluster.run("vm", "save", "made", "--wait", host=asks)
    assert [one["name"] for one in cluster.json("vm", "snapshot-list", "made")["snapshots"]] == ["on-host2", "on-host1"]


@pytest.mark.parametrize("level", FORMER_RELEASES)
def test_from_the_release_of_level(lab, cluster, level):
    """Hosts of both releases migrate, fail over and agree. VM tasks work from level 4 on."""
    guests = names(2)
    add_guests(lab, cluster, guests, on="host3")
    lab.install("host1", bindir())
    if level >= 18:  # the new program, while the former clusterd still runs
        assert guests[0] in cluster.run("export", host="host1").stdout
    if level == 18:
        assert "level 19" in cluster.run("what-if", "lose", "host2", "--zone", "a", host="host1", check=False).stderr
    restart(lab, "host1")
    for host in lab.hosts:
        cluster.wait_node(host, "online")
        cluster.run("vm", "migrate", guests[0], "--to", host, "--wait")
    assert cluster.json("upgrade")["level"] == level
    if level < 4:
        assert_tasks_wait(cluster, guests[0])
    else:
        run_tasks_across_releases(cluster)
    assert guests[0] in cluster.run("vm", "show", guests[0]).stdout
    if level < 18:
        for line in ("project add web", f"access grant add group:web owner --vm {guests[0]}"):
            assert "level 18" in cluster.run(*line.split(), host="host1", check=False).stderr
    same_state(cluster, lab.hosts)

    lab.off("host3")
    cluster.wait_node("host3", "offline")
    cluster.wait_running(guests)
    processes = qemu(lab)
    lab.on("host3")
    cluster.wait_node("host3", "online")
    same_state(cluster, lab.hosts)
    for host in ("host2", "host3"):
        lab.install(host, bindir())
        restart(lab, host)
        cluster.wait_node(host, "online")
    cluster.run("upgrade", "finish")
    assert cluster.json("upgrade")["level"] == this_level()
    cluster.run("vm", "set", guests[0], "max_vcpus=2")
    for line in ("project add web --max-vcpus 1", f"project assign web {guests[0]}", "access grant add group:web owner --project web"):
        cluster.run(*line.split())
    assert [cluster.json("access", "explain", "group:web", name)["role"] for name in guests] == ["owner", "none"]
    assert "quota" in cluster.run("vm", "set", guests[0], "vcpus=2", check=False).stderr
    places = [one["path"] for one in cluster.json("storage")["storages"]]
    assert places or level < 4
    wait_until(lambda: sorted(one["place"] for one in cluster.json("storage", "list")["storages"]
                              if all(host["state"] == "shown" for host in one["hosts"])) == places, 60, "the hosts' markers")
    wait_until(lambda: len({cluster.run("cpu", "--xml", host=host).stdout for host in lab.hosts}) == 1, 30, "one CPU on all hosts")
    same_state(cluster, lab.hosts)
    assert qemu(lab) == processes


@pytest.mark.former("d2dda9b")
def test_backups_go_on_from_level_9(lab, cluster):
    """Hosts of both releases add to one repository. What is new waits for the upgrade's end."""
    backups, points = Backups(cluster), []
    add_tiny(cluster, "web")
    cluster.run("backups", "job", "add", "nightly", "--all", "--schedule", "yearly")
    lab.install("host1", bindir())
    restart(lab, "host1")
    for host in "host2", "host1", "host3":
        cluster.wait_node(host, "online")
        cluster.run("vm", "migrate", "web", "--to", host, "--wait")
        write(lab, "web", len(points) + 1, 64 * len(points))
        cluster.run("backups", "job", "run", "nightly", "--wait", host=host)
        points.append((backups.points("web")[-1], contents(cluster, "web")))
        same_state(cluster, lab.hosts)
    for words in ("vm", "backup", "web", "--full"), ("vm", "restore", "web", "--as", "new", "--instant"), ("backups", "test", "web"):
        refused = cluster.run(*words, host="host1", check=False)
        assert refused.returncode != 0 and "needs level 10" in refused.stderr, refused.stderr

    for host in "host2", "host3":
        lab.install(host, bindir())
        restart(lab, host)
        cluster.wait_node(host, "online")
    cluster.run("upgrade", "finish")
    assert mib_read(backups.take("web")) < 1, "the former release's bitmap is used"
    backups.check(points[0][0])
    assert len({disk for _, disk in points}) == len(points)
    for point, disk in points:
        assert backups.disk(point) == disk
    cluster.run("vm", "stop", "web", "--force", "--wait")
    cluster.run("vm", "restore", "web", points[0][0]["id"], "--replace", "--yes", "--wait")
    assert contents(cluster, "web") == points[0][1]
    same_state(cluster, lab.hosts)


@pytest.mark.former("3164d1d8")
def test_a_test_failover_of_level_17_ends(sites):
    """The disk of an earlier test has the same kind of name, and stays."""
    east, west = sites.east, sites.west
    sites.pair()
    (east.lab.shared / "user-data").write_text("#cloud-config\n")
    do(east, "vm create db --folder /srv/vms --memory 32M --disk 8M --cloud-init /srv/vms/user-data --stopped", "replica add db west")
    do(west, "replica test db", "vm stop db-test --force", "vm remove db-test")
    [earlier] = west.lab.shared.glob("db-test-*/vda.qcow2")
    do(west, "replica test db", "vm stop db-test --force", f"disk attach db-test /srv/vms/{earlier.parent.name}/vda.qcow2")
    west.lab.install("host1", bindir())
    restart(west.lab, "host1")
    west.wait_settled()
    west.run("upgrade", "finish")
    done = west.run("replica", "test", "db", "--end", "--wait", check=False)
    assert done.returncode and earlier.parent.name in done.stderr, done
    do(west, "disk remove db-test vdb", "replica test db --end")
    assert set(west.vms()) == {"db"} and list(west.lab.shared.glob("db-test-*/*.qcow2")) == [earlier]


@pytest.mark.hosts(1)
@pytest.mark.former("3164d1d8")
def test_no_overlay_has_subclusters_at_level_17(lab, cluster):
    """A host of that release would start the VM with copy_on_read."""
    lab.install("host1", bindir())
    restart(lab, "host1")
    cluster.wait_settled()
    do(cluster, "vm create db --folder /srv/vms --memory 32M --disk 8M --stopped", "vm template db", "vm clone db early --folder /srv/vms")
    cluster.run("upgrade", "finish")
    do(cluster, "vm clone db late --folder /srv/vms")
    assert not has_subclusters(cluster, "early") and has_subclusters(cluster, "late")
