# SPDX-License-Identifier: GPL-2.0-or-later
"""ISOs and disk images in storages: added, fetched, named as STORAGE:NAME, and removed."""

import hashlib
import json
import lzma
import os
from pathlib import Path
from subprocess import PIPE

import pytest

from labkit import PATIENCE, Cluster, Lab, wait_until
from media import web_server, write_iso
from support import EXTRA
from test_storages import refused, wait_states

FOLDER = "/srv/vms/new"
STORAGE = "srv-vms-new"
ISO = "/srv/vms/a b.iso"


@pytest.fixture(name="iso")
def iso_outside_of_the_storage(lab: Lab, cluster: Cluster) -> bytes:
    (lab.shared / "new").mkdir()
    cluster.run("set", "vm_folder", FOLDER)
    return write_iso(lab.shared / "a b.iso", 3)


def images(cluster: Cluster, host: str = "host1") -> dict[str, list[str]]:
    """The users of each image."""
    return {image["id"]: image["used_by"] for image in cluster.json("image", "list", host=host)["images"]}


def files(folder: Path) -> list[str]:
    return sorted(name for name in os.listdir(folder) if not name.startswith((".hvcluster-storage", ".hvcluster-probe")))


@pytest.mark.telling
@pytest.mark.hosts(1)
def test_an_image_is_added_used_by_its_name_and_removed_when_nothing_needs_it(lab: Lab, cluster: Cluster, iso: bytes) -> None:
    name = f"{STORAGE}:a b.iso"
    added = cluster.json("image", "add", ISO, "--checksum", hashlib.sha512(iso).hexdigest().upper())
    assert (added["image"]["id"], added["sha256"], added["warning"]) == (name, hashlib.sha256(iso).hexdigest(), "")
    assert (lab.shared / "new" / "a b.iso").read_bytes() == iso
    refused(cluster, "exists already", "image", "add", ISO)
    lab.exec("host1", "sh", "-c", "{ echo boot; cat /dev/zero; } | head -c 64M | hvcluster image add - --name d.raw")
    disk = (lab.shared / "new" / "d.raw").stat()
    assert disk.st_size == 64 << 20 and disk.st_blocks < 2048 and disk.st_mode & 0o777 == 0o600

    refused(cluster, "has no image 'b.iso'", "vm", "create", "web", "--cdrom", f"{STORAGE}:b.iso")
    refused(cluster, "STORAGE:NAME", "vm", "create", "web", "--cdrom", "b.iso")
    refused(cluster, "there is no storage 'nas'", "vm", "create", "web", "--cdrom", "nas:b.iso")
    cluster.run("vm", "create", "web", "--memory", "64M", "--image", f"{STORAGE}:d.raw", "--cdrom", name, "--stopped", "--wait")
    assert images(cluster) == {name: ["web"], f"{STORAGE}:d.raw": []}
    attached = cluster.json("disk", "attach", "web", f"{STORAGE}:d.raw")
    assert list(images(cluster)) == [name]
    refused(cluster, "is used by VM web", "image", "remove", "d.raw")
    wait_until(lambda: len(files(lab.shared / "new")) == 4, PATIENCE, "the VM has a record beside the attached disk")
    cluster.run("disk", "remove", "web", attached["disk"]["target"])
    cluster.wait_settled()
    cluster.run("image", "remove", "d.raw")
    assert len(files(lab.shared / "new")) == 2, "the record goes with its last disk"
    refused(cluster, "is used by VM web", "image", "remove", name)
    cluster.run("media", "eject", "web")
    refused(cluster, "STORAGE:NAME", "media", "insert", "web", "b.iso")
    assert f"is the image {name}" in cluster.run("media", "insert", "web", "a b.iso").stderr
    assert images(cluster) == {name: ["web"]}
    cluster.run("media", "eject", "web")
    cluster.run("media", "insert", "web", name)
    cluster.run("vm", "snapshot-create", "web", "fresh", "--wait")
    cluster.run("media", "eject", "web")
    refused(cluster, "snapshot fresh of VM web", "image", "remove", name)
    cluster.run("vm", "snapshot-delete", "web", "fresh", "--wait")
    [own] = files(lab.shared / "new")[1:]
    refused(cluster, "not the name of an image", "image", "remove", f"{STORAGE}:{own}/vda.qcow2")
    cluster.run("image", "remove", name)
    assert files(lab.shared / "new") == [own] and not images(cluster)
    changes = [event["cause"] for event in cluster.json("events", "--lines", "500")["events"] if event["to"] == "image change"]
    assert changes == [f"root@host1 requested to {words}" for words in
                       ("add a b.iso", "add d.raw", "remove d.raw", "remove a b.iso", "remove a b.iso")]


@pytest.mark.hosts(1)
def test_a_compressed_disk_image_is_kept_as_published(lab: Lab, cluster: Cluster, iso: bytes) -> None:
    disk, name = b"boot".ljust(1 << 20, b"\1"), f"{STORAGE}:router.img.xz"
    (lab.shared / "router.img.xz").write_bytes(packed := lzma.compress(disk))
    sums = f"{hashlib.sha256(iso).hexdigest()}  a b.iso\n{hashlib.sha256(packed).hexdigest()}  router.img.xz"
    assert cluster.json("image", "add", "/srv/vms/router.img.xz", "--checksum", sums)["image"]["kind"] == "disk"
    cluster.run("vm", "create", "web", "--memory", "64M", "--image", name, "--stopped", "--wait")
    [made] = (lab.shared / "new").glob("web-*/vda.qcow2")
    lab.exec("host1", "qemu-img", "convert", f"{FOLDER}/{made.parent.name}/{made.name}", "/srv/vms/made.raw")
    assert (lab.shared / "made.raw").read_bytes() == disk
    refused(cluster, "is compressed", "disk", "attach", "web", name)


@pytest.mark.hosts(1)
def test_a_download_or_upload_that_fails_leaves_nothing(lab: Lab, cluster: Cluster, iso: bytes) -> None:
    def add(*words: object) -> str:
        done = lab.exec("host1", "env", "no_proxy=*", "hvcluster", "image", "add", *words, check=False)
        return f"{done.returncode} {done.stdout}{done.stderr}"

    (lab.shared / "page.iso").write_text("<!DOCTYPE html><title>Choose a mirror</title>")
    (lab.shared / "half.iso").write_bytes(iso[:1 << 20])
    with web_server(lab, "host1", "/srv/vms") as url:
        assert f"its SHA256 is {hashlib.sha256(iso).hexdigest()}" in add(f"{url}/a%20b.iso", "--checksum", "0" * 64)
        assert "404" in add(f"{url}/missing.iso")
        assert "the download has failed" in add(f"{url}/cut/a.img")
        assert "web page" in add(f"{url}/page.iso")
        assert "must begin with https://" in add("file:///srv/vms/half.iso")
        assert "the image needs --name" in add(f"{url}/?id=3")
        assert "/srv/vms is a folder" in add("/srv/vms")
        assert "cut off" in add("/srv/vms/half.iso")
        assert "has ended after 1048576 of 3145728 bytes" in add("/srv/vms/half.iso", "--size", len(iso))
        assert not files(lab.shared / "new")
        lines = add(f"{url}/moved/a%20b.iso?x=1", "--checksum", f"md5:{hashlib.md5(iso).hexdigest()}", "--json", "--progress").splitlines()
    assert lines[0] == '0 {"progress":{"bytes":0,"total_bytes":3145728}}' and json.loads(lines[-1])["image"]["name"] == "a b.iso"
    assert (lab.shared / "new" / "a b.iso").read_bytes() == iso

    lab.exec("host1", "sh", "-ec", "mkdir -p /srv/small; mount -t tmpfs -o size=2M none /srv/small")
    cluster.run("storage", "add", "small", "/srv/small")
    assert "there is no room for 3 MiB" in add(ISO, "--storage", "small")
    piped = lab.exec("host1", "sh", "-c", f"cat '{ISO}' | hvcluster image add - --name a.iso --storage small", check=False)
    assert "there is no room for more than" in piped.stderr
    assert int(lab.exec("host1", "df", "--output=used", "/srv/small").stdout.split()[1]) < 64


@pytest.mark.hosts(2)
def test_a_file_server_of_one_host_that_hangs(lab: Lab, cluster: Cluster, iso: bytes) -> None:
    """FUSE, like NFS, has no files without a name."""
    def signal(name: str, pid_file: str) -> None:
        lab.exec("host2", "sh", "-c", f"kill -{name} $(cat {pid_file})")

    far = lab.shared / "extra"
    lab.exec("host2", "mkdir", "-p", "/srv/vms/extra", EXTRA)
    lab.start("host2", "sh", "-c", f"echo $$ >/run/fuse.pid; exec bindfs -f -o subtype=glusterfs,direct_io /srv/vms/extra {EXTRA}")
    wait_until(lambda: lab.exec("host2", "mountpoint", "-q", EXTRA, check=False).returncode == 0, PATIENCE, "the mount")
    cluster.run("storage", "add", "far", EXTRA, "--hosts", "host2")
    wait_until(lambda: cluster.json("storage", "show", "far")["storages"][0]["hosts"][1]["usable"], PATIENCE, "host2's look")
    refused(cluster, "but host2 can", "image", "add", ISO, "--storage", "far")

    for ending in ("TERM", "KILL"):
        script = "echo $$ >/run/add.pid; exec hvcluster image add - --name a.iso --storage far --json --progress"
        with lab.start("host2", "sh", "-c", script, stdin=PIPE, stdout=PIPE) as upload:
            assert "progress" in upload.stdout.readline() and len(files(far)) == 1
            signal(ending, "/run/add.pid")
            upload.wait(PATIENCE)
        wait_until(lambda left=int(ending == "KILL"): len(files(far)) == left, PATIENCE, "the unfinished file's end")
    lab.exec("host2", "touch", "-d", "1 hour ago", f"{EXTRA}/{files(far)[0]}")
    assert "warning" not in cluster.run("image", "add", ISO, "--storage", "far", host="host2").stderr
    wait_until(lambda: files(far) == ["a b.iso"], PATIENCE, "only the image")
    assert (far / "a b.iso").read_bytes() == iso
    cluster.run("image", "add", ISO)
    assert list(images(cluster)) == [f"{STORAGE}:a b.iso", "far:a b.iso"]

    signal("STOP", "/run/fuse.pid")
    try:
        with lab.start("host2", "hvcluster", "image", "list", "far", stdout=PIPE, stderr=PIPE) as early:
            wait_states(cluster, "far", "excluded fails")
            assert list(images(cluster, "host2")) == [f"{STORAGE}:a b.iso"]
            assert "does not answer" in "".join(early.communicate(timeout=PATIENCE))
        assert "cannot use storage far" in cluster.run("image", "remove", "far:a b.iso", host="host2", check=False).stderr
    finally:
        signal("CONT", "/run/fuse.pid")
    wait_until(lambda: "far:a b.iso" in images(cluster), PATIENCE, "the storage's return")
    cluster.run("image", "remove", "far:a b.iso")
    assert not files(far)
