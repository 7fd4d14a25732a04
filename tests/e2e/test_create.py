# SPDX-License-Identifier: GPL-2.0-or-later
"""VMs are created, cloned, renamed, exported, imported, adopted and deleted."""

import os
import re
import shutil
import subprocess
from functools import partial

import pytest

from new_vms import KEY, cloud_image, file_of, folders, login_screen, prepare, refused
from support import allow_slow_restarts

pytestmark = pytest.mark.hosts(2)
SMALL = "--memory", "256M"


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    """Not every nested KVM can run Linux, and new VMs must work without KVM anyway."""
    monkeypatch.setenv("LAB_NO_KVM", "1")


def identity(cluster, name):
    xml = cluster.run("vm", "show", name, "--xml").stdout
    return set(re.findall(r"<uuid>.*</uuid>|<mac address=.{19}", xml))


def check_bad_input(lab, cluster, image):
    refuse = partial(refused, lab, cluster)
    lab.exec("host1", "ip", "link", "add", "br1", "type", "bridge")
    lab.exec("host1", "sh", "-c", "mkdir /run/local && touch /run/local/cd.iso")
    for host in lab.hosts:
        lab.exec(host, "sh", "-c", "mkdir /run/tight && mount -t tmpfs -o size=4m tight /run/tight")
    new = "create", "new", *SMALL
    refuse("there is a VM 'web' already", "create", "web", *SMALL, "--disk", "1G")
    refuse("has no unit", *new, "--disk", "40")
    refuse("on host2 bridge br1", *new, "--net", "br1")
    refuse("on host2 file /run/local/cd.iso", *new, "--cdrom", "/run/local/cd.iso")
    refuse("on host2 folder /run/local", *new, "--disk", "1G", "--folder", "/run/local")
    refuse("No such file", *new, "--image", "/srv/vms/none")
    refuse("needs a disk of 64 MiB", *new, "--image", image, "--disk", "10M")
    refuse("not a public SSH key", *new, "--image", image, "--ssh-key", "/etc/hostname")
    refuse("cloud-init would ignore", *new, "--image", image, "--cloud-init", "/etc/hostname")
    refuse("/run/tight is not shared", *new, "--image", image, "--folder", "/run/tight")
    refuse("no room", *new, "--image", image, "--folder", "/run/tight", "--force")
    assert lab.exec("host1", "ls", "/run/tight").stdout == ""
    refuse("not stopped", "clone", "web", "new")
    refuse("not stopped", "remove", "web", "--delete-disks", "--yes")


@pytest.mark.telling
def test_from_a_cloud_image_to_a_login_prompt_and_copies_of_it(lab, cluster):
    prepare(lab, cluster)
    image = cloud_image(lab, "small")
    cluster.run("vm", "create", "web", *SMALL, "--disk", "1G", "--net", "br0", "--image", image,
                "--user", "tester", "--ssh-key", KEY, "--wait")
    check_bad_input(lab, cluster, image)
    assert "boot 1, BIOS, 1024 MiB, key tester@example" in login_screen(lab, "web")
    cluster.run("vm", "migrate", "web", "--wait")
    cluster.run("vm", "stop", "web", "--force", "--wait")

    cluster.json("vm", "clone", "web", "copy", "--wait", host="host2")
    copy = identity(cluster, "copy")
    assert len(copy) == 2 and not copy & identity(cluster, "web")
    assert len(cluster.json("storage")["storages"]) == 1
    cluster.run("vm", "rename", "copy", "zoo")
    refused(lab, cluster, "no room", "export", "zoo", "/run/tight/zoo.tar")
    assert lab.exec("host1", "ls", "/run/tight").stdout == ""
    cluster.run("vm", "export", "zoo", "/run/zoo.tar", "--wait", host="host2")
    cluster.run("vm", "remove", "zoo", "--delete-disks", "--yes", "--wait")
    assert folders(lab) == sorted(cluster.vms()) == ["web"]

    cluster.run("vm", "import", "/run/zoo.tar", "--start", "--wait", host="host2")
    assert identity(cluster, "zoo") == copy
    assert "boot 2, BIOS, 1024 MiB, key tester@example" in login_screen(lab, "zoo", hostname="copy")


@pytest.mark.skipif(not os.path.exists("/usr/share/OVMF"), reason="needs the package ovmf")
def test_uefi_settings_are_on_shared_storage(lab, cluster):
    prepare(lab, cluster)
    cluster.run("vm", "create", "efi", "--memory", "512M", "--uefi", "--image", cloud_image(lab, "small"), "--ssh-key", KEY,
                "--stopped", "--wait")
    fresh = file_of(lab, "efi", "nvram.fd").read_bytes()
    cluster.run("vm", "start", "efi", "--wait")
    assert "boot 1, UEFI" in login_screen(lab, "efi")
    cluster.run("vm", "migrate", "efi", "--wait")
    cluster.run("vm", "stop", "efi", "--force", "--wait")
    cluster.run("vm", "export", "efi", "/srv/vms/efi.tar", "--wait")
    cluster.run("vm", "import", "/srv/vms/efi.tar", "second", "--start", "--wait")
    cluster.run("vm", "clone", "efi", "third", "--wait")
    assert file_of(lab, "third", "nvram.fd").read_bytes() == file_of(lab, "efi", "nvram.fd").read_bytes() != fresh
    cluster.run("vm", "set", "second", "stop_timeout_s=1")
    cluster.run("vm", "remove", "second", "--stop", "--delete-disks", "--yes", "--wait")
    assert folders(lab) == ["efi", "third"] and not lab.guests()


@pytest.mark.alone
def test_debian_with_the_real_cloud_init(lab, cluster):
    """The guest has no network interface, and its cloud-init knows only the NoCloud source. Emulated, its boot needs a whole core."""
    prepare(lab, cluster)
    cluster.run("vm", "create", "deb", "--memory", "768M", "--disk", "2G", "--image", cloud_image(lab, "debian"),
                "--user", "tester", "--ssh-key", KEY, "--wait")
    login_screen(lab, "deb", timeout=900)
    [host] = lab.guests()["deb"]
    lab.wait_agent(host, "deb")
    # The banner may be printed while nobody reads, and later prompts lack it.
    assert "Debian GNU/Linux 12" in lab.guest_output(host, "deb", "cat /etc/issue")
    assert lab.guest_output(host, "deb", "cat ~tester/.ssh/authorized_keys; sudo -utester sudo -n whoami").split() == [*KEY.split(), "root"]


@pytest.mark.skipif(not shutil.which("virt-install"), reason="needs the package virtinst")
def test_a_vm_of_virt_install_is_adopted(lab, cluster):
    prepare(lab, cluster)
    # libosinfo reads this file, and a host of the lab has a /var of its own.
    if os.path.exists("/var/lib/usbutils/usb.ids"):
        shutil.copy("/var/lib/usbutils/usb.ids", lab.shared)
        lab.exec("host2", "install", "-D", "/srv/vms/usb.ids", "/var/lib/usbutils/usb.ids")
    lab.exec("host2", "/usr/bin/python3", "/usr/bin/virt-install", "--connect", "qemu:///system", "--name", "shop", "--memory", 256,
             "--osinfo", "debian11", "--import", "--disk", cloud_image(lab, "small"), "--network", "bridge=br0", "--graphics", "vnc",
             "--virt-type", "qemu", "--autostart", "--noautoconsole", timeout=240)
    refused(lab, cluster, "no domain 'shoq'", "adopt", "shoq")
    cluster.run("vm", "adopt", "shop", "--wait")
    assert lab.guests() == {"shop": ["host2"]}
    assert "boot 1," in login_screen(lab, "shop", hostname="unnamed")
    cluster.run("vm", "migrate", "shop", "--wait")
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    cluster.run("vm", "rename", "shop", "store")
    cluster.run("vm", "start", "store", "host2", "--wait")
    assert "boot 2," in login_screen(lab, "store", hostname="unnamed")
    cluster.run("vm", "stop", "store", "--force", "--wait")
    cluster.run("vm", "export", "store", "/srv/vms/store.tar", "--wait")
    cluster.run("vm", "import", "/srv/vms/store.tar", "second", "--start", "--wait")


def freeze_copy(lab, cluster, *words):
    """Begins a task on host1, and freezes its qemu-img in the copy. Returns the operation."""
    watcher = lab.start("host1", "timeout", 120, "sh", "-c", "echo; until pkill -STOP -f '^qemu-img convert'; do :; done",
                        stdout=subprocess.PIPE)
    watcher.stdout.readline()
    op = cluster.json("vm", *words, host="host1")["op"]
    assert watcher.wait() == 0
    return op


def succeeds(cluster, op):
    done = cluster.run("op", "show", op, "--wait", check=False)
    print(done.stdout, done.stderr)
    return done.returncode == 0


@pytest.mark.hosts(3)
def test_nothing_half_made_is_left_whoever_dies(lab, cluster):
    prepare(lab, cluster)
    allow_slow_restarts(cluster)
    cluster.host = "host3"
    image = lab.shared / "data.raw"
    image.write_bytes(os.urandom(1 << 20) * 200)
    options = *SMALL, "--image", "/srv/vms/data.raw", "--stopped"
    for victim in "hypervisord", "clusterd":
        op = freeze_copy(lab, cluster, "create", victim, *options)
        lab.signal("host1", victim)
        assert succeeds(cluster, op)
        assert lab.exec("host1", "pgrep", "-x", "qemu-img", check=False).stdout == ""

    op = freeze_copy(lab, cluster, "create", "cancelled", *options)
    cluster.run("op", "cancel", op)
    assert not succeeds(cluster, op)
    op = freeze_copy(lab, cluster, "create", "killed", *options)
    lab.signal("host1", "qemu-img")
    assert not succeeds(cluster, op)

    for words, ends_well in ((("create", "lost", *options), False), (("export", "clusterd", "/srv/vms/new/lost.tar"), False),
                             (("clone", "clusterd", "copy"), True)):
        if cluster.nodes()["host1"]["state"] != "online":
            lab.on("host1")
            cluster.wait_node("host1", "online")
        op = freeze_copy(lab, cluster, *words)
        lab.off("host1")
        assert succeeds(cluster, op) == ends_well

    assert folders(lab) == sorted(cluster.vms()) == ["clusterd", "copy", "hypervisord"]
    for name in folders(lab):
        subprocess.run(["qemu-img", "compare", "-q", image, file_of(lab, name)], check=True)
