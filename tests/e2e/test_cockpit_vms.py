# SPDX-License-Identifier: GPL-2.0-or-later
"""Every VM action of the Cockpit page, clicked in a browser and checked with the CLI."""

import pytest
from selenium.webdriver import Keys

from browser import Browser
from cockpit_server import ADMINISTRATOR, OPERATOR, VIEWER, CockpitServer
from foreign_vms import blank, make_ova, vmware
from inside import boot
from labkit import PATIENCE, wait_until
from moved_disks import sources
from new_vms import KEY, file_of, folders, prepare

pytestmark = pytest.mark.hosts(2)
MARKUP = "--help <img src=x>"
MAC = "52:54:00:00:00:42"


class Page(Browser):
    def __init__(self, server, cluster):
        super().__init__(server.url, record_requests=False)
        self.password, self.cluster = server.password, cluster

    def press(self, label, menu=None, within=None):
        self.click("button", menu or label, None if menu else within)
        if menu:
            self.click("menuitem", label, within)

    def answer(self, fields):
        """Fills in the dialog; True ticks a box."""
        dialog = self.find("dialog")
        for label, value in fields.items():
            role = "checkbox" if value is True else "field"
            self.wait_drawn()
            if not self.all(role, label, dialog):
                self.click("button", "More options")
            if value is True:
                self.click(role, label, dialog)
            else:
                self.fill(label, value)
        return dialog

    def do(self, label, fields=None, menu=None, submit=None, within=None, refused=None):
        self.press(label, menu, within)
        self.click("button", submit or label, self.answer(fields or {}))
        self.wait(lambda: not self.all("dialog") or "Not done" in self.text("dialog"), f"the result of {label}")
        if refused:
            assert refused in self.text("dialog")
            self.click("button", "Cancel")
        else:
            assert not self.text("dialog")
        self.wait(lambda: not self.all("dialog"), f"the dialog of {label} closes")
        self.cluster.wait_settled()

    def expect(self, name, **wanted):
        self.wait(lambda: wanted.items() <= self.cluster.vms().get(name, {}).items(), f"{name} has {wanted}")

    def expect_rows(self, *names):
        def shown():
            return [line.split()[0] for line in (row.text for row in self.all("row")[1:]) if line]
        self.wait(lambda: shown() == list(names), f"the rows {names}")


@pytest.fixture
def page(lab, cluster):
    prepare(lab, cluster)
    with CockpitServer(lab) as server, Page(server, cluster) as made:
        made.login(ADMINISTRATOR, server.password, administrative=True)
        made.go("/vms")
        yield made
        assert made.errors() == []


def create(cluster, name, *options):
    cluster.run("vm", "create", name, "--memory", "128M", "--disk", "8M", "--wait", *options)


def test_table_bulk_actions_and_roles(lab, cluster, page):
    cluster.add(*lab.mkguest("db", "web10", tiny=True))
    create(cluster, "web2")
    cluster.wait_running(["db", "web2", "web10"])
    page.expect_rows("db", "web2", "web10")
    page.click("button", "Name")
    page.expect_rows("db", "web2", "web10")
    page.do("Lock", {"Reason": "backup"}, "Actions for web10")
    page.click("checkbox", "Select all")
    page.fill("Search VMs", "web")
    page.wait_text("2 VMs selected")
    page.do("Save and stop", menu="Actions for the selection")
    page.wait_text("accepted for 1 of 2 VMs", "alert")
    assert {name: vm["state"] for name, vm in cluster.vms().items()} == {"db": "running", "web2": "saved", "web10": "running"}
    page.press("Unlock", "Actions for web10")
    page.expect("web10", lock="")
    page.do("Discard saved memory", menu="Actions for web2")
    page.expect("web2", state="stopped")
    page.do("Start on host", {"Host": "host2"}, "Actions for the selection", "Start")
    page.expect("web2", state="running", node="host2")
    page.do("Power off", {"Reason": MARKUP}, "Actions for web10")
    page.fill("State", "stopped (1)")
    page.expect_rows("web10")
    page.wait_text(f"alice as root@host1: {MARKUP}", "table", "VMs")

    page.login(OPERATOR, page.password)
    page.go("/vms")
    page.click("button", "Actions for web10")
    page.find("menu")
    assert [item.text for item in page.all("menuitem") if item.is_enabled()] == ["Start", "Start on host", "Lock"]
    assert not page.all("menuitem", "Remove") and not page.all("button", "Create VM")
    page.click("menuitem", "Start")
    page.expect("web10", state="running")

    page.login(VIEWER, page.password)
    page.go("/vms/db")
    for tab, region in {"Summary": "Why", "Snapshots": "Snapshots", "Hardware": "Disks", "Policy": "Failover"}.items():
        page.go(f"/vms/db/{tab.lower()}")
        page.find("region", region)
        page.wait_no_text("Loading")
        assert page.all("button", within=page.find("main")) == page.script("return [...document.querySelectorAll('.ranges button')]")
        assert "Console" not in page.text("navigation", "VM")


def test_answers_tell_all(cluster, page):
    """Warnings and advice reach the page, and hosts say when a command has changed nothing."""
    create(cluster, "db", "--vcpus", "1")
    cluster.run("vm", "set", "db", "backup_skip=vdb")
    page.go("/vms/db/hardware")
    page.do("Add disk", {"Size": "8M"})
    page.wait_text("backups leave out the new disk vdb", "alert")
    page.click("button", "Run vm set")
    page.wait_text("hvcluster vm set db backup_skip=none", "dialog")
    page.click("button", "Run", page.find("dialog"))
    page.wait(lambda: "backup_skip" not in str(cluster.json("vm", "show", "db")["changed_attributes"]), "the advice is followed")

    lines = "disk resize db vda 16M", "vm stop db --force --wait", "vm set db vcpus=2", "storage add s /srv/vms"
    changed = {line: [cluster.json(*line.split())["changed"] for _ in range(2)] for line in lines}
    assert changed == dict.fromkeys(lines, [True, False])
    cluster.run("vm", "start", "db", "--wait")
    assert not cluster.json("vm", "set", "db", "vcpus=2")["changed"]
    page.go("/hosts")
    page.press("Drain " + cluster.vms()["db"]["node"])
    page.wait_text("1 of 1 VM can move", "dialog")
    page.wait_no_text("Loading", "dialog")
    cluster.run("set", "vm_folder=")
    assert "the only storage" in cluster.run("vm", "create", "new", "--memory", "32M", "--disk", "8M", "--stopped", "--wait").stderr


def test_template(cluster, page):
    cluster.run("vm", "create", "gold", "--memory", "32M", "--disk", "8M", "--stopped", "--wait")
    page.do("Convert to template", {}, "Actions for gold")
    page.expect("gold", state="template")
    page.do("New VM from template", {"Name": "thin", "Memory": "48M", "Do not start the VM": True}, "Actions for gold", submit="Create")
    page.expect("thin", state="stopped", mem_mib=48)
    page.click("link", "thin")
    page.wait_text("Thin clone of")
    page.go("/")
    page.wait(lambda: page.text("group", "Not running").split() == "Not running 1 stopped 1 template".split(), "the template apart")


def test_lifecycle(lab, cluster, page):
    page.do("Create VM", {"Name": "new", "Network": "Other…", "Network: other": "br9"}, submit="Create", refused="br9")
    page.press("Create VM")
    page.click("button", "Login and address (cloud-init)")
    page.answer({"Name": "new", "Memory": "128M", "Disks": "8 MB, 16M", "Network": "br0", "Public SSH keys": KEY})
    page.click("button", "Preview the definition")
    page.wait_text("<name>new</name>", "dialog")
    assert not cluster.vms()
    page.click("button", "Create")
    page.expect("new", state="running", mem_mib=128)
    assert file_of(lab, "new", "vdb.qcow2") and KEY.encode() in file_of(lab, "new", "seed.iso").read_bytes()
    page.do("Shut down", {"Seconds to wait": "1"}, "Actions for new")
    page.do("Clone", {"New name": "copy"}, "Actions for new")
    page.do("Export", {"Storage": "Other…", "Storage: other": "/srv/vms"}, "Actions for new")
    page.press("Import VM", "Add existing VM")
    page.fill("File", "Other…")
    page.fill("File: other", "/srv/vms/new.tar")
    page.fill("New name", "imported")
    page.click("button", "Import")
    page.expect("imported", state="stopped")
    cluster.wait_settled()
    assert folders(lab) == ["copy", "imported", "new"]
    page.click("link", "copy")
    page.do("Rename", {"New name": "shop"}, "More actions for copy")
    page.do("Delete with disks", {"Type shop to confirm": "shop"}, "More actions for shop")
    page.do("Remove", menu="Actions for imported")
    assert (list(cluster.vms()), folders(lab)) == (["new"], ["imported", "new"])

    typed, adopted = lab.mkguest("typed", "adopted", tiny=True)
    page.do("Add from XML", {"Domain XML": lab.exec("host1", "cat", typed).stdout, "Priority": "-5"}, "Add existing VM", "Add")
    page.expect("typed", state="running", priority=-5)
    lab.exec("host2", "virsh", "create", adopted)
    page.do("Adopt from libvirt", {"Name": "adopted"}, "Add existing VM", "Adopt")
    page.expect("adopted", state="running", node="host2")


def check_console(page):
    def type_line(line):
        page.find("field", "Console input").send_keys(line, Keys.ENTER)

    page.click("link", "Console")
    page.wait_text("no VNC server", "alert")
    page.wait(lambda: page.find("img", "Screen of web").get_property("naturalWidth"), "the screenshot")
    page.click("link", "Serial console")
    page.wait_text("connected to host2")
    type_line(r"printf '\033[31m<i>%s</i>\033[0m\n' $((6 * 7))x" + Keys.BACKSPACE)
    page.wait_text("<i>42</i>", "log")
    assert page.find("log").find_element("xpath", ".//span[.='<i>42</i>']").value_of_css_property("color") == "rgba(204, 0, 0, 1)"
    page.do("Migrate", {"Host": "host1"})
    page.wait_text("connected to host1")
    page.press("Only watch")
    page.press("Take keyboard")
    page.wait_text("connected to host1")
    type_line("seq 100 160")
    page.wait_text("159", "log")
    assert "<i>42</i>" in page.text("log")
    # Huge counts, a scroll region beyond the screen and an unterminated string neither stop nor reset the terminal.
    type_line(r"printf '\033[1;9999r\033[9999L\033[9999M\033[9999@\033[9999S\033[999999999b\033]0;x\nend%s\n' ed")
    page.wait_text("ended", "log")
    assert "<i>42</i>" in page.text("log")


def test_console_guest_and_power(lab, cluster, page):
    def boot_id():
        return cluster.run("vm", "exec", "web", "cat", "/proc/sys/kernel/random/boot_id", check=False).stdout

    boot(lab)
    page.click("link", "web")
    check_console(page)
    lab.guest_output("host1", "web", "date -s @$(($(date +%s) - 9000))")
    page.click("link", "Monitor")
    page.wait(lambda: not lab.exec("host1", "pgrep", "-f", "^hvcluster vm console", check=False).stdout, "the console has ended")
    page.wait_text("/data", "region", "File systems")
    page.wait_text("min behind host1")
    page.press("Set clock")
    page.wait_no_text("min behind host1")
    page.press("Run program")
    page.click("button", "Run", page.answer({"Program": "sh", "Arguments": "-c\ncat; exit 3", "Standard input": MARKUP}))
    page.wait_text("Exit status 3", "dialog")
    assert MARKUP in page.text("dialog")
    page.click("button", "Close")

    page.do("Pause", menu="More actions for web")
    page.expect("web", state="paused")
    page.press("Resume")
    page.expect("web", state="running")
    for label in ("Reboot", "Reset"):
        before = page.wait(boot_id, "the agent")
        page.do(label, menu="More actions for web")
        page.wait(lambda: boot_id() not in ("", before), f"a new boot after {label}")
    page.click("link", "Monitor")
    page.click("link", "Downtime")
    page.wait_text("paused", "table", "Outages")


def test_a_disk_moves_and_its_storage_is_drained(cluster, page):
    def wait_in(storage):
        wait_until(lambda: f"/{storage}/" in sources(cluster, "db")["vda"] and not cluster.status()["tasks"], PATIENCE, "the move")

    for name in ("slow", "fast"):
        (cluster.lab.shared / name).mkdir()
        cluster.run("storage", "add", name, f"/srv/vms/{name}")
    create(cluster, "db", "--stopped")
    page.go("/vms/db/hardware")
    page.do("Move to storage", {"Storage": "slow"}, "Actions for vda", "Move")
    wait_in("slow")
    page.go("/storage")
    page.do("Drain", {"To storage": "fast"}, "Actions for slow")
    wait_in("fast")
    before = sources(cluster, "db")["vda"]
    page.go("/vms/db/hardware")
    page.do("Compact", {}, "Actions for vda")
    wait_until(lambda: sources(cluster, "db")["vda"] != before, PATIENCE, "the compacted copy")
    wait_in("fast")


def test_hardware_and_policy(lab, cluster, page):
    def xml():
        return cluster.run("vm", "show", "db", "--xml").stdout

    create(cluster, "db", "--stopped")
    lab.exec("host1", "truncate", "-s", "1M", "/srv/vms/data", "/srv/vms/cd.iso")
    page.go("/vms/db/hardware")
    page.do("Edit resources", {"Memory": "256M", "vCPUs": "2"}, submit="Apply")
    page.expect("db", mem_mib=256, vcpus=2)
    page.do("Add disk", {"Size": "8M", "File": "/srv/vms/more.qcow2"})
    page.do("Grow", {"Size": "+8M"}, "Actions for vdb")
    assert "16 MiB" in lab.exec("host1", "qemu-img", "info", "/srv/vms/more.qcow2").stdout
    page.do("Limit", {"Requests a second": "500"}, "Actions for vdb", "Apply")
    page.do("Attach image", {"File": "/srv/vms/data", "Format": "raw"})
    page.do("Insert ISO", {"File": "Other…", "File: other": "/srv/vms/cd.iso"})
    page.do("Add interface", {"Network": "br0", "MAC address": MAC})
    page.do("Edit", {"Link": "down"}, f"Actions for {MAC}", "Apply")
    assert all(part in xml() for part in (">500<", "/srv/vms/data", "cd.iso", MAC))
    page.wait_text("down", "table", "Network interfaces")
    page.do("Remove", menu=f"Actions for {MAC}")
    page.do("Eject", menu="Actions for sda")
    page.do("Detach", {"Delete the file": True}, "Actions for vdb")
    assert not any(part in xml() for part in ("more.qcow2", "cd.iso", MAC)) and not (lab.shared / "more.qcow2").exists()

    for stale in (True, False):
        page.press("Edit XML")
        page.find("field", "Domain XML").send_keys(Keys.CONTROL, Keys.HOME, Keys.NULL, Keys.DOWN, Keys.END, "<title>edited</title>")
        if stale:
            cluster.run("vm", "set", "db", "vcpus=1")
        page.click("button", "Apply")
        if stale:
            page.wait_text("changed", "alert")
            page.click("button", "Cancel")
        page.wait(lambda: not page.all("dialog"), "the editor is closed")
        assert ("edited" in xml()) != stale

    page.click("link", "Options")
    page.do("Edit: When the guest shuts itself down", {"When the guest shuts itself down": "stay-off"}, submit="Save")
    page.wait_text("leave it off", "region", "Shutdown and migration")
    assert {"key": "guest_shutdown", "value": "stay-off"} in cluster.json("vm", "show", "db")["attributes"]


def test_snapshots(lab, cluster, page):
    def parents():
        return {item["name"]: item["parent"] for item in cluster.json("vm", "snapshot-list", "db")["snapshots"]}

    create(cluster, "db")
    page.go("/vms/db/snapshots")
    page.do("Take snapshot", {"Name": "a", "Description": MARKUP})
    page.wait_text(MARKUP, "group", "a")
    page.do("Take snapshot", {"Name": "b", "Include memory": True})
    page.wait_text("with memory", "group", "b")
    page.do("Revert", within=page.find("group", "a"))
    page.do("Take snapshot", {"Name": "c"})
    assert parents() == {"a": "", "b": "a", "c": "a"}
    page.do("Delete", within=page.find("group", "b"))
    assert parents() == {"a": "", "c": "a"}

    # The merge fails midway if QEMU may not write to the base image.
    base = file_of(lab, "db")
    base.chmod(0o444)
    page.do("Delete", within=page.find("group", "a"))
    page.wait_text("Files of a deleted snapshot are not merged")
    base.chmod(0o644)
    page.press("Finish merge")
    page.wait(lambda: not cluster.json("vm", "snapshot-list", "db")["merge_due"], "the merge is finished")
    cluster.wait_settled()

    # The merge is refused while another program holds a lock on the base image.
    cluster.run("vm", "stop", "db", "--force", "--wait")
    with lab.lock_kept("host1", f"/srv/vms/{base.relative_to(lab.shared)}"):
        page.do("Delete all snapshots")
        page.wait_text("Delete all snapshots: db: failed")
    assert parents() == {"c": ""}
    page.do("Delete all snapshots")
    page.wait(lambda: list(base.parent.glob("*.qcow2")) == [base], "the overlays are merged")


def test_overlay(lab, cluster, page):
    overlay = "/srv/vms/later.qcow2"
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "/srv/vms/base.qcow2", "8M")
    create(cluster, "db", "--stopped")
    cluster.run("disk", "attach", "db", "/srv/vms/base.qcow2")
    cluster.run("backup", "/srv/vms/backup")
    cluster.run("vm", "remove", "db", "--wait")
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "-F", "qcow2", "-b", "/srv/vms/base.qcow2", overlay)
    lab.exec("host1", "qemu-io", "-c", "write 0 64k", overlay)
    cluster.run("restore", "/srv/vms/backup", "--yes")
    page.go("/vms/db")
    page.press("Start")
    page.wait_text(overlay, "region", "Why")
    page.do("Choose overlay", {"Overlay files": overlay}, "More actions for db")
    page.expect("db", state="running")
    assert overlay in lab.exec(cluster.vms()["db"]["node"], "virsh", "domblklist", "db").stdout


def test_import_of_an_ova(lab, cluster, page):
    make_ova(lab, blank(lab.shared / "blank.raw", 2))
    page.press("Import VM", "Add existing VM")
    page.find("field", "Upload an archive").send_keys(str(lab.shared / "shop.ova"))
    page.wait_text("NIC 2 was on 'Back'", "dialog")
    assert "the device 'Floppy'" in page.text("dialog")
    page.answer({"Network of NIC 1": "br0", "Network of NIC 2": "Leave it out", "Disk disk2 (8 MiB)": "Leave it out"})
    page.wait_no_text("Still needed", "dialog")
    page.wait_text("the disk disk2", "dialog")
    page.click("button", "Import")
    page.expect("Web-Shop", state="stopped", mem_mib=256)
    cluster.wait_settled()
    xml = cluster.run("vm", "show", "Web-Shop", "--xml").stdout
    assert xml.count("<interface") == 1 and "00:50:56:0a:0b:0c" in xml and "sdb.qcow2" not in xml


def test_import_of_a_datastore(lab, cluster, page):
    disk = blank(lab.shared / "blank.raw", 2)
    for number, name in enumerate(("busy", "shop", "wiki")):
        vmware(lab, disk, disk, name, number)
    (lab.shared / "old/busy/busy.vswp").touch()
    page.press("Import VM", "Add existing VM")
    page.answer({"File": "Other…", "File: other": "/srv/vms/old"})
    page.wait_text("0 of 3 VMs will be imported", "dialog")
    page.answer({"In place of VM Network": "br0"})
    page.wait_text("2 of 3 VMs will be imported", "dialog")
    assert "busy.vswp" in page.text("dialog")
    page.click("checkbox", "wiki")
    page.answer({"Start at once on the original disks, and copy them while the VM runs": True})
    page.answer({"The original is shut down, and its autostart and high availability are off": True})
    page.wait_text("1 of 3 VMs will be imported", "dialog")
    page.click("button", "Import")
    page.expect("shop", state="running")
    assert "wiki" not in cluster.vms()
