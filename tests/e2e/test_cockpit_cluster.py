"""The Cockpit page's hosts, fencing, rules, events and failovers, its roles, and its banners when things are not well."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium.webdriver import Keys

from backups import Backups
from browser import NARROW, Browser
from cockpit_server import ADMINISTRATOR, OPERATOR, VIEWER, CockpitServer
from cockpit_steps import MARKUP, choose, held_migration, press, submit, wait_no_trouble
from ceph_lab import MONITOR, Ceph
from labkit import Cluster, Lab
from support import add_guests, allow_slow_restarts, names
from test_backup_boot import add_silent
from test_node_address import NEW, give_ca, prepare


@pytest.fixture(name="server")
def cockpit_server(lab: Lab, cluster: Cluster) -> Iterator[CockpitServer]:
    add_guests(lab, cluster, names(2), on="host2")
    with CockpitServer(lab) as server:
        yield server


@pytest.fixture(name="page")
def administrator_page(server: CockpitServer) -> Iterator[Browser]:
    with Browser(server.url, record_requests=False) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        yield page


def check_rules(page: Browser, cluster: Cluster) -> None:
    page.click("link", "Rules")
    page.click("button", "Add rule")
    page.fill("Name", "--help")
    page.fill("Kind", "Run on these hosts")
    page.fill("VMs", "vm01, vm02")
    page.click("checkbox", "host2")
    page.fill("Priority of host2", "5")
    press(page, "Add")
    page.wait_text("'--help' is not the name of a rule", "dialog")
    page.fill("Name", "home")
    submit(page, "Add")
    page.wait_text("vm01, vm02 on host2 (priority 5)", "table", "Rules")
    choose(page, "home", "Edit")
    page.click("checkbox", "Soft rule")
    submit(page, "Save")
    [rule] = cluster.json("rule", "list")["rules"]
    assert (rule["hard"], rule["vms"], rule["nodes"]) == (False, names(2), [{"node": "host2", "priority": 5}])
    choose(page, "home", "Edit")
    page.fill("Kind", "Start after another VM")
    page.fill("VM", "vm01")
    page.fill("Other VM", "vm02")
    page.fill("Delay (seconds)", "20")
    submit(page, "Save")
    page.wait_text("vm01 after vm02 (waits for 20 s; limit 320 s)", "table", "Rules")
    choose(page, "home", "Remove")
    submit(page, "Remove")
    page.wait_text("No rules.")


def check_events(page: Browser, cluster: Cluster) -> None:
    page.click("link", "Events")
    page.fill("Search events", "injected")
    page.wait_text("No event matches.")
    cluster.run("vm", "lock", "vm01", MARKUP)
    page.wait_text(MARKUP, "region", "Events")
    assert not page.all("img", within=page.find("main"))
    assert page.driver.switch_to.active_element == page.find("field", "Search events")
    for label, excluding, including in (("Object", "vm vm02", "Any vm"), ("Severity", "Errors", "Any severity")):
        page.fill(label, excluding)
        page.wait_text("No event matches.")
        page.fill(label, including)
        page.wait_text(MARKUP)
    page.go("/events?time=range&until=2001-01-01T00:00")
    page.wait_text("No event matches.")
    page.fill("Time", "Last hour")
    page.wait_text(MARKUP)


def check_what_if(page: Browser) -> None:
    page.go("/")
    page.click("link", "What if")
    page.click("checkbox", "host2")
    page.wait_text("host2 is fenced by", "dialog")
    page.click("checkbox", "host3")
    page.wait_text("QUORUM IS LOST", "dialog")
    page.fill("What happens if", "a host is drained")
    page.fill("Host", "host2")
    page.wait_text("migrated to", "dialog")
    page.click("button", "Close")


def test_a_stray_enter_submits_no_dialog(page: Browser) -> None:
    page.click("link", "Hosts")
    page.script("""window.submits = 0;
        document.addEventListener("submit", (event) => { window.submits++; event.preventDefault(); event.stopPropagation(); }, true);""")
    choose(page, "host3", "Drill a failover")
    page.find("field", "Take it away by").send_keys(Keys.ENTER)
    page.script("return document.querySelector('dialog [name=trust]')").send_keys(Keys.ENTER, Keys.SPACE, Keys.ENTER)
    assert page.script("return window.submits") == 0
    page.click("button", "Cancel", page.find("dialog"))
    choose(page, "host3", "Change address")
    page.find("field", "New IP address").send_keys(NEW, Keys.ENTER)
    assert page.script("return window.submits") == 1, "a harmless dialog takes Enter after an edit"


def check_keyboard(page: Browser, cluster: Cluster) -> None:
    """A menu stays open and keeps its focus while the page changes."""
    page.click("link", "Hosts")
    opener = page.find("button", "Actions for host2")
    opener.send_keys(Keys.ENTER)
    page.find("menuitem", "Drain").send_keys(Keys.ARROW_DOWN)
    cluster.run("node", "drain", "host3")
    page.find("button", "Resume host3")
    assert page.driver.switch_to.active_element.text == "Reboot"
    page.driver.switch_to.active_element.send_keys(Keys.ARROW_UP, Keys.ENTER)
    page.wait_text("cannot move", "dialog")
    page.driver.switch_to.active_element.send_keys(Keys.ESCAPE)
    page.wait(lambda: page.driver.switch_to.active_element == opener, "the focus returns to the menu's button")


def test_enter_fences_only_by_name_and_a_button_powers_on(lab: Lab, cluster: Cluster, page: Browser) -> None:
    page.click("link", "Hosts")
    choose(page, "host3", "Fence now")
    page.fill("Type host3 to confirm", "host3")
    page.wait(lambda: page.find("button", "Switch off").is_enabled(), "the name is accepted")
    page.find("field", "Type host3 to confirm").send_keys(Keys.ENTER)
    cluster.wait_node("host3", "offline")
    assert cluster.json("host", "power", "status", "host3")["power"] == "off"
    page.click("button", "Power on host3")
    cluster.wait_node("host3", "online")
    choose(page, "host3", "Check power")
    page.wait_text("The power of host3 is on")
    assert not page.errors()


def test_rules_events_and_keyboard(cluster: Cluster, page: Browser) -> None:
    check_what_if(page)
    check_rules(page, cluster)
    check_events(page, cluster)
    check_keyboard(page, cluster)
    assert not page.errors()


@pytest.mark.watchdog("1", 3000)
def test_proof_of_a_watchdog(cluster: Cluster, page: Browser) -> None:
    choose(page, "host3", "Test fencing")
    page.wait_text("Fence test of host3: passed")
    before = cluster.json("fence", "list", "host3")["watchdogs"]
    choose(page, "host3", "Set the watchdog's proof")
    page.fill("Required proof", "The host must be seen off")
    submit(page, "Save")
    assert cluster.json("fence", "list", "host3")["watchdogs"] != before


def test_roll(lab: Lab, page: Browser) -> None:
    def write_program(body: str) -> None:
        lab.exec("host3", "install", "-D", "/dev/stdin", "/etc/hvcluster/update", stdin=f"#!/bin/sh\n{body}\n")

    write_program(f"echo '{MARKUP}'; exit 1")
    page.go("/hosts")
    choose(page, "the cluster", "Update the hosts")
    page.click("checkbox", "host1")
    page.click("checkbox", "host2")
    submit(page, "Begin")
    page.wait_text("host3 stays in maintenance", "region", "Rolling update")
    page.click("button", "Output of host3")
    page.wait_text(MARKUP, "dialog")
    press(page, "Close")
    write_program("true")
    page.click("button", "Continue")
    submit(page, "Continue")
    page.wait_text("1 of 1 host updated", "region", "Rolling update")
    assert not page.errors()


@pytest.mark.hosts(2)
@pytest.mark.former("22d5769c")
def test_an_upgrade_is_finished(lab: Lab, cluster: Cluster, build: Path) -> None:
    def upgrade(host: str) -> None:
        lab.install(host, build)
        lab.exec(host, "hvcluster", "upgrade", "restart")

    upgrade("host1")
    with CockpitServer(lab) as server, Browser(server.url, record_requests=False) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.go("/hosts")
        page.wait_text("waits for host2", "region", "Upgrade")
        assert "Finish upgrade" not in page.text("region", "Upgrade")
        upgrade("host2")
        page.click("button", "Finish upgrade")
        page.wait_text("no host can go back", "dialog")
        assert cluster.json("upgrade")["level"] == 19
        submit(page, "Finish")
        page.wait_no_text("The upgrade can be finished")
        assert cluster.json("upgrade")["level"] > 19 and not page.errors()


@pytest.mark.hosts(2)
def test_ceph(cluster: Cluster, ceph: Ceph, page: Browser) -> None:
    page.click("link", "Storage")
    page.click("button", "Add Ceph pool")
    for label, value in {"Name": "ceph", "Monitors": MONITOR, "Pool": "vms", "User": "hv", "Key": ceph.key}.items():
        page.fill(label, value)
    submit(page, "Add")
    ceph.wait_storage("shown")
    cluster.run(*"vm create db --memory 32M --disk 8M --folder /srv/vms --stopped --wait".split())
    page.go("/vms/db/hardware")
    page.click("button", "Add disk")
    page.fill("Size", "4M")
    page.fill("Storage", "ceph")
    submit(page, "Add disk")
    page.wait_text("vms/db-", "table", "Disks")
    page.go("/storage/ceph")
    page.wait_text("db", "table", "Disks")
    assert not page.errors()


def test_storage(lab: Lab, cluster: Cluster, page: Browser) -> None:
    lab.exec("host1", "sh", "-ec", "mkdir /srv/vms/fast; qemu-img create -f qcow2 /srv/vms/fast/left.qcow2 1M")
    page.click("link", "Storage")
    page.click("button", "Add storage")
    page.fill("Name", "fast")
    page.fill("Folder", "/srv/vms/fast")
    page.click("checkbox", "host3")
    submit(page, "Add")
    assert cluster.json("storage", "show", "fast")["storages"][0]["only_hosts"] == ["host1", "host2"]
    page.click("button", "Add storage")
    page.fill("Name", "fast")
    page.wait_text("replaces its settings", "dialog")
    press(page, "Cancel")
    cluster.run(*"vm create big --memory 32M --disk 900T --folder /srv/vms/fast --stopped --force --wait".split())
    page.wait_text("900 TiB", "table", "Storages")
    page.click("button", "If the hosts were lost")
    page.wait_text("its disks", "table", "Recovered VMs")
    press(page, "Close")
    page.click("link", "fast")
    page.wait_text("/srv/vms/fast/left.qcow2", "table", "Files that no VM needs")
    page.wait_text("excluded", "table", "Hosts")
    page.wait_text("big", "table", "Disks")
    page.go("/vms/big/hardware")
    page.wait_text("900 TiB", "table", "Disks")
    page.go("/storage")
    choose(page, "fast", "Remove")
    submit(page, "Remove", typed="fast")
    assert "fast" not in [storage["name"] for storage in cluster.json("storage", "list")["storages"]]


def add_target_and_job(page: Browser, cluster: Cluster) -> None:
    page.click("link", "Backups")
    page.click("button", "Add target")
    page.fill("Name", "nas")
    page.fill("Location", "/srv/vms/missing/backup")
    password = page.find("field", "New password").get_attribute("value") or ""
    assert not page.find("button", "Add", page.find("dialog")).is_enabled()
    page.click("checkbox", "I have stored the password outside the cluster")
    press(page, "Add")
    page.wait_text("/srv/vms/missing", "alert")
    page.fill("Location", "/srv/vms/backup")
    submit(page, "Add")
    page.wait_text("no job", "table", "Backups of VMs")
    assert len(password) == 34 and password not in page.text()
    cluster.lab.exec("host1", "sh", "-ec", f"umask 77; echo {password} >/root/password")
    cluster.run("backups", "target", "add", "nas", "/srv/vms/backup", "--password-file", "/root/password")
    page.click("button", "Add job")
    page.fill("Name", "nightly")
    page.click("checkbox", "All VMs, also those that are added later")
    page.click("checkbox", "vm01")
    page.fill("Schedule", "Other calendar…")
    page.fill("Calendar", "Sun 03:00 Asia/Tokyo")
    page.wait_text("03:00:00 JST", "dialog")
    submit(page, "Add")
    choose(page, "job nightly", "Edit")
    page.fill("Keep last", "2")
    submit(page, "Save")
    page.wait_text("last 2, daily 7, weekly 4", "table", "Jobs")
    [job] = cluster.json("backups", "jobs")["jobs"]
    assert (job["vms"], job["keep"]["time_zone"]) == (["vm01"], "Asia/Tokyo")


def wait_for_points(page: Browser, cluster: Cluster, number: int) -> list[str]:
    def done() -> bool:
        [vm] = cluster.json("backups", "status", "vm01")["vms"]
        return not vm["run"] and [record["points"] for record in vm["targets"]] == [number]
    page.wait(done, f"{number} points of vm01")
    return [point["id"] for point in cluster.json("backups", "list", "vm01")["points"]]


def test_a_test_boot_shows_its_screen(lab: Lab, cluster: Cluster, page: Browser) -> None:
    backups = Backups(cluster)
    add_silent(lab, cluster, "mute")
    backups.take("mute")
    page.go("/vms/mute/backups")
    page.click("button", "Test boot")
    page.fill("Seconds for the agent to answer", "1")
    submit(page, "Boot")
    page.wait_text("its agent did not answer within 1 s")
    page.wait(lambda: page.find("img", "Screen of the test boot of mute").get_property("naturalWidth"), "the screenshot")


def test_backups(cluster: Cluster, page: Browser) -> None:
    add_target_and_job(page, cluster)
    choose(page, "job nightly", "Run now")
    wait_for_points(page, cluster, 1)
    choose(page, "target nas", "What would be lost today")
    page.wait_text("only for the same machine", "table", "Would be lost")
    page.wait_text("vm01", "table", "Recovered VMs")
    press(page, "Close")
    page.click("link", "vm01")
    page.click("button", "Back up now")
    submit(page, "Back up")
    first, second = wait_for_points(page, cluster, 2)
    page.wait_text("by hand", "table", "Restore points")
    choose(page, f"restore point {first}", "Pin")
    page.fill("Note", MARKUP)
    submit(page, "Pin")
    page.wait_text(f"pinned: {MARKUP}", "table", "Restore points")
    choose(page, f"restore point {second}", "Forget")
    submit(page, "Forget")
    page.wait_no_text(second, "table", "Restore points")
    choose(page, f"restore point {first}", "Restore as a copy")
    page.click("button", "More options")  # before the form is complete: an error of its dry run would open them
    page.fill("New name", "copy")
    page.fill("Folder", "/srv/vms")
    submit(page, "Restore")
    page.wait(lambda: cluster.vms().get("copy", {"task": "none yet"})["task"] == "", "the copy")
    assert cluster.vms()["copy"]["state"] == "stopped"
    page.wait_text("no backup job covers VM copy", "alert")
    page.click("button", "Verify")
    submit(page, "Verify")
    page.wait(lambda: cluster.json("backups", "status", "vm01")["vms"][0]["targets"][0]["verified_wall_ms"], "the verification")
    page.go("/backups/nas")
    page.wait_text(first, "table", "Restore points")
    page.click("button", "Restore lost VMs")
    page.fill("VMs", "vm01")
    page.wait_text("the cluster has it", "table", "Restored VMs")
    page.click("button", "Cancel")
    page.wait_text("vm01", "table", "Room by VM")
    page.click("button", "Prune")
    page.wait_text("This frees")
    submit(page, "Prune")
    page.wait(lambda: "prune the backups on nas" in cluster.run("events").stdout, "the prune")
    page.go("/backups")
    choose(page, "job nightly", "Remove")
    submit(page, "Remove")
    choose(page, "target nas", "Remove")
    submit(page, "Remove", typed="nas")
    page.wait_text("the cluster has no target")
    assert not page.errors()


def test_a_second_copy(cluster: Cluster, page: Browser) -> None:
    Backups(cluster)
    cluster.run("backups", "target", "add", "far", "/srv/vms/far")
    cluster.run("backups", "job", "add", "nightly", "vm01", "--target", "nas", "--schedule", "2099-01-01")
    page.go("/backups")
    choose(page, "job nightly", "Edit")
    page.fill("Backup copy on", "far")
    submit(page, "Save")
    page.wait_text("backup copy on far", "table", "Jobs")
    choose(page, "job nightly", "Edit")
    page.click("checkbox", "All VMs, also those that are added later")
    page.fill("Except these tags", "scratch")
    page.click("checkbox", "The backup copy has a retention of its own")
    page.fill("Copies: monthly", "12")
    submit(page, "Save")
    page.wait_text("copies: monthly 12", "table", "Jobs")
    page.wait_text("but tag scratch", "table", "Jobs")
    choose(page, "job nightly", "Pause")
    submit(page, "Pause")
    page.wait_text("paused", "table", "Jobs")
    cluster.run("vm", "backup", "vm01", "--target", "nas", "--wait")
    [point] = cluster.json("backups", "list", "vm01")["points"]
    page.go("/vms/vm01/backups")
    choose(page, f"restore point {point['id']}", "Copy to another target")
    submit(page, "Copy")
    page.wait(lambda: cluster.json("backups", "status", "vm01")["vms"][0]["copy_state"] == "ok", "the copy")
    page.go("/vms/vm01/backups")
    page.wait_text("copy from nas", "table", "Restore points")
    for row in 0, 1:  # the point and its copy have one id
        menu = page.all("button", f"Actions for restore point {point['id']}")[row]
        target = page.script("return arguments[0].closest('tr').cells[1].innerText", menu)
        menu.click()
        page.click("menuitem", "Forget")
        page.wait_text(f"from target {target} ", "dialog")
        press(page, "Cancel")
    page.go("/backups/far")
    page.wait_text("copy from nas", "table", "Restore points")
    assert not page.errors()


def test_a_burst_of_events(lab: Lab, page: Browser) -> None:
    """The page pauses between its commands, however many events come; long lists come in parts."""
    page.click("link", "Rules")
    page.wait_text("No rules.")
    page.script("""window.asked = [];
        const spawn = cockpit.spawn;
        cockpit.spawn = (argv, options) => (argv[1] == 'rule' && asked.push(Date.now()), spawn(argv, options));""")
    lab.exec("host1", "sh", "-ec", "for i in $(seq 100 219); do hvcluster rule add r$i ban vm01 host3 --soft; done", timeout=240)
    page.click("button", "Show more rules")
    page.wait_text("r219", "table", "Rules")
    asked = page.script("return asked")
    assert min(later - earlier for earlier, later in zip(asked, asked[1:])) >= 400
    page.click("link", "Events")
    page.click("button", "Show older events")
    page.wait_text("rule r100")


READS_ONLY = "return arguments[0].closest('.ranges, header') || arguments[0].textContent == 'Skip to the content'"


def test_roles_and_lost_connection(lab: Lab, cluster: Cluster, server: CockpitServer, page: Browser) -> None:
    allow_slow_restarts(cluster)
    page.login(VIEWER, server.password)
    page.appearance(size=NARROW)
    for route, text in (("/", "vm01"), ("/hosts", "ipmi"), ("/hosts/host2", "Network in"), ("/rules", "No rules"), ("/events", "vm01")):
        page.go(route)
        page.wait_text(text)
        actions = [button.text for button in page.all("button") if not page.script(READS_ONLY, button)]
        assert not actions and page.script("return document.documentElement.scrollWidth") <= NARROW[0], route
    page.appearance()
    page.login(OPERATOR, server.password)
    page.click("button", "Actions for host3")
    assert page.find("menu").text.splitlines() == ["Drain", "Test fencing", "Check power"]
    page.click("menuitem", "Drain")
    submit(page, "Drain")
    page.wait_text("oscar@host1", "region", "Latest events")
    choose(page, "host2", "Drain")
    page.wait_text("can move", "dialog")
    lab.signal("host1", "clusterd", "STOP")
    press(page, "Drain")
    # The button's dry run gets no answer, and the real command follows it.
    page.wait(lambda: lab.exec("host1", "pgrep", "-f", "node drain --json -- host2", check=False).stdout, "the command is sent")
    server.forwarder.connected = False
    page.wait_text("Result unknown", "dialog")
    lab.signal("host1", "clusterd", "CONT")
    page.wait_text("The connection to the host is lost", "alert")
    press(page, "Drain")
    page.wait_text("Not done", "dialog")
    submit(page, "Cancel")
    assert not [button.accessible_name for button in page.all("button") if not page.script(READS_ONLY, button)]
    server.forwarder.connected = True
    wait_no_trouble(page)

    page.login(ADMINISTRATOR, server.password, framed=True)
    page.wait_text("You need administrative access", "alert")
    page.leave_frame()
    page.click("button", "Limited access")
    page.wait(lambda: page.script("return document.querySelector('[type=password]')"), "the prompt").send_keys(server.password, Keys.ENTER)
    page.enter_frame()
    page.wait_text("drained", "region", "Latest events")
    page.leave_frame()
    server.forwarder.connected = False
    page.wait_text("Disconnected")
    cluster.run("node", "resume", "host2", check=False)  # its drain may not have begun
    cluster.run("node", "resume", "host3")
    server.forwarder.connected = True
    page.wait_no_text("Disconnected")
    page.enter_frame()
    page.wait_text("Cluster healthy")


def edit_device(page: Browser, cluster: Cluster) -> None:
    """The password stays, or the next test of the device would fail."""
    def device() -> dict[str, object]:
        [found] = cluster.json("fence", "list", "host2")["devices"]
        return {key: found[key] for key in ("agent", "level", "timeout_s", "delay_s", "options", "secret_names", "proof")}

    before = device()
    choose(page, "bmc of host2", "Edit")
    options = page.find("field", "Options").get_property("value")
    page.fill("Options", f"{options}\nip=10.0.9.1")
    press(page, "Save")
    page.wait_text("The option ip is given twice", "dialog")
    page.fill("Options", f"{options}\nshell_timeout=9")
    page.click("button", "More settings")
    page.fill("Delay in seconds", "2")
    submit(page, "Save")
    page.wait_text("shell_timeout=9", "table", "Fence devices")
    assert device()["delay_s"] == 2
    choose(page, "bmc of host2", "Edit")
    page.fill("Options", str(options))
    page.click("button", "More settings")
    page.fill("Delay in seconds", "")
    submit(page, "Save")
    assert device() == before


def test_fencing(lab: Lab, cluster: Cluster, page: Browser) -> None:
    page.go("/hosts/host2")
    choose(page, "ipmi of host2", "Remove")
    submit(page, "Remove")
    page.wait_text("No fence device: host2")
    options = lab.bmc("host2")
    password = options.pop("password")
    page.click("button", "Add fence device")
    for label, value in (("Name", "bmc"), ("Agent", "fence_ipmilan"), ("Options", "password=x"), ("Password", password)):
        page.fill(label, value)
    press(page, "Add")
    page.wait_text("The option password is a secret", "dialog")
    page.fill("Options", "\n".join(f"{key}={value}" for key, value in options.items()))
    submit(page, "Add")
    page.wait_text("good", "table", "Fence devices")
    edit_device(page, cluster)
    page.click("button", "Test bmc of host2")
    page.wait_text("Fence test of host2, bmc: passed")
    choose(page, "bmc of host2", "Set the level's proof")
    page.fill("Required proof", "The host must be seen off")
    submit(page, "Save")
    page.wait_text("must see the host off")
    page.go("/hosts")
    page.click("button", "Test all")
    page.wait_text("Fence test of all hosts: passed")

    cluster.run("set", "quarantine_fences", "1")
    choose(page, "host2", "Fence now")
    submit(page, "Switch off", typed="host2")
    page.click("link", "Failovers")
    page.wait_text("2 of 2", "table", "Failovers")
    for phase in cluster.report()["phases"]:
        page.wait_text(phase["text"], "region", "Phases")
    lab.on("host2")
    page.click("link", "Overview")
    page.click("button", "Release host2")
    page.wait_no_text("quarantined", "group", "host2")
    assert not page.errors()


def test_maintenance(lab: Lab, cluster: Cluster, page: Browser) -> None:
    cluster.run("vm", "lock", "vm01", "backup")
    choose(page, "host2", "Drain")
    page.wait_text("1 of 2 VMs can move", "dialog")
    with held_migration(lab, "vm02", "host2"):
        submit(page, "Drain")
        page.wait_text("held by", "region", "Tasks")
        page.click("button", "Cancel drain of host2")
        submit(page, "Cancel task")
    page.wait_text("Nothing is in progress.")
    page.go("/hosts")
    for item, label, leaving in (("Reboot", "Begin", "reboots"), ("Prepare for shutdown", "Prepare", "shuts-down")):
        choose(page, "host3", item)
        if item == "Reboot":
            page.click("radio", "Only prepare")
        submit(page, label)
        page.wait_text(leaving, "table", "Hosts")
        page.click("button", "Resume host3")
        page.find("button", "Drain host3")
    choose(page, "host2", "Change address")
    page.fill("New IP address", NEW)
    press(page, "Change")
    page.wait_text("no interface has", "dialog")
    prepare(lab)
    submit(page, "Change")
    choose(page, "the cluster", "Check the cluster")
    page.wait_text(" error", "region", "Check")
    page.go("/hosts")
    give_ca(lab, "host1")
    page.click("button", "Add host")
    press(page, "Create token")
    page.wait_text("hvcluster join 10.77.0.1 ", "dialog")
    submit(page, "Close")
    choose(page, "host3", "Remove from cluster")
    submit(page, "Remove", typed="host3")
    page.wait_no_text("host3", "table", "Hosts")
    assert not page.errors()


def test_old_answer_and_no_quorum(lab: Lab, cluster: Cluster, page: Browser) -> None:
    page.wait_text("vm01", "group", "host2")
    page.click("link", "Hosts")
    choose(page, "the cluster", "Disarm the cluster")
    submit(page, "Disarm")
    page.wait_text("are not protected: the cluster is disarmed")
    page.wait(lambda: not [dismiss.click() for dismiss in page.all("button", "Dismiss")], "the warning is dismissed")
    page.click("link", "Overview")
    lab.signal("host1", "clusterd", "STOP")
    page.wait_text("The state below is from", "alert")
    lab.signal("host1", "clusterd", "CONT")
    page.click("button", "Arm the cluster")
    page.wait_text("Cluster healthy")

    cluster.run("fence", "remove", "host2", "ipmi")
    lab.off("host2")
    page.wait_text("recovering", "group", "host2")
    page.click("button", "Confirm that host2 is off")
    submit(page, "The host is off", typed="host2")
    cluster.wait_running(names(2))
    lab.off("host3")
    page.wait_text("No quorum: 1 of 3 votes, 2 needed", "alert")
    assert not page.all("button", "Actions for host1")
    page.click("button", "Force quorum")
    submit(page, "Force quorum", typed="host2,host3")
    page.wait_text("Votes (1 needed)")
    # The reports of the failovers stay until they are acknowledged.
    page.wait(lambda: not [alert for alert in page.all("alert") if "No quorum" in alert.text], "the page without that alert")
    assert not page.errors()


def test_a_shutdown_of_the_site_is_called_off(lab: Lab, cluster: Cluster, page: Browser) -> None:
    add_guests(lab, cluster, ["deaf"], options=("--deaf",))  # keeps the hosts on
    page.click("link", "Hosts")
    choose(page, "the cluster", "Shut down the site")
    submit(page, "Shut down")
    page.click("link", "Overview")
    page.wait_text("the site is being shut down")
    page.click("link", "Hosts")
    choose(page, "the cluster", "Start the site")
    cluster.wait_running([*names(2), "deaf"])
    assert cluster.status()["site"] == "up" and not page.errors()


def test_balance_proposes_and_moves(page: Browser, cluster: Cluster) -> None:
    cluster.run("set", "placement", "count")
    page.click("link", "Hosts")
    page.wait_text("fewer VMs there", "table", "Proposed moves")

    page.click("button", "Move VMs")

    page.wait_text("no move that is allowed now is worth its cost", "region", "Balance")
    assert len({vm["node"] for vm in cluster.vms().values()}) == 2
    page.click("button", "Change placement")
    page.fill("Prefer the host with", "the least measured load")
    submit(page, "Save")
    page.wait_text("host2", "table", "Measured load")
    page.wait_text("2 VMs have not been measured", "region", "Balance")

    cluster.run("rule", "add", "pin", "nodes", "vm01", cluster.vms()["vm01"]["node"])
    page.click("link", "Overview")
    page.click("button", "Change admission control")
    page.fill("Hosts that may fail", "2")
    press(page, "Save")
    page.wait_text("quorum", "dialog")
    page.fill("Hosts that may fail", "1")
    submit(page, "Save")
    page.wait_text("vm01", "alert")
    page.wait_text("room for the loss of 1 host", "region", "If a host fails")
    assert not page.errors()
