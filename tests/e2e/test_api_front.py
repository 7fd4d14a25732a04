# SPDX-License-Identifier: GPL-2.0-or-later
"""hvcluster-api with real workers, and its clients for other computers. tests/integration/api_daemon has the daemon's edge cases."""

from __future__ import annotations

import fcntl
import hashlib
import json
import os
import pty
import select
import signal
import subprocess
import termios
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from api import Api
from labkit import PATIENCE, TOP
from media import write_iso
from new_vms import KEY, prepare

pytestmark = pytest.mark.hosts(1)
REMOTE, INVENTORY = TOP / "api/hvcluster-remote", TOP / "api/hvcluster-inventory"
SMALL = ("--memory", "32M", "--disk", "8M", "--net", "br0")


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


class Laptop:
    def __init__(self, api: Api, folder: Path) -> None:
        self.api, self.folder = api, folder
        self.env = {"PATH": os.environ["PATH"], "HOME": str(folder), "LANG": "C.UTF-8"}

    def run(self, *words, status=0, **options):
        done = self.api.run(REMOTE, *words, env=self.env, cwd=self.folder, **({"stdin": subprocess.DEVNULL} if not options else options))
        assert done.returncode == status, (done.stdout, done.stderr)
        return done

    def log_in(self, token):
        return self.run("login", self.api.url(), "--ca", self.api.ca_file, input=token)

    def start(self, *words, **options):
        return subprocess.Popen(self.api.command(REMOTE, *words), env=self.env, cwd=self.folder, **options)


class Terminal:
    """A command of the laptop with a terminal."""

    def __init__(self, laptop: Laptop, *words: str) -> None:
        self.master, self.slave = pty.openpty()
        self.mode, self.seen = termios.tcgetattr(self.slave), ""
        self.process = laptop.start(*words, stdin=self.slave, stdout=self.slave, stderr=self.slave, start_new_session=True,
                                    preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))

    def expect(self, text: str, answer: str = "") -> None:
        deadline = time.monotonic() + PATIENCE
        while text not in self.seen:
            assert time.monotonic() < deadline, f"no {text!r} in {self.seen!r}"
            if select.select([self.master], [], [], 1)[0]:
                self.seen += os.read(self.master, 4096).decode(errors="replace")
        self.seen = self.seen.partition(text)[2]
        os.write(self.master, answer.encode())

    def end(self) -> int:
        status = self.process.wait(PATIENCE)
        assert termios.tcgetattr(self.slave) == self.mode
        os.close(self.master)
        os.close(self.slave)
        return status


@pytest.mark.telling
def test_the_daemon_and_a_laptop(lab, cluster, tmp_path):
    prepare(lab, cluster)
    api = Api(cluster)
    token = api.token("anna")
    admin, laptop = api.client(token), Laptop(api, tmp_path)
    assert lab.exec("host1", "ps", "-o", "user:20=", "-C", "hvcluster-api").stdout.split() == ["hvcluster-api"]
    assert api.client(None).get("/hvcluster-remote").body == REMOTE.read_bytes()
    assert api.client(None).get("/v1/vms").error == (401, "BAD_TOKEN")
    cookie = {"Cookie": admin.post("/v1/session").headers["Set-Cookie"].partition(";")[0]}
    assert api.client(None).get("/v1/session", cookie).json()["name"] == "anna"
    assert api.client(None).post("/v1/run", {"words": ["status"]}, cookie).error == (403, "NOT_PERMITTED")
    with ThreadPoolExecutor(40) as pool:
        assert set(pool.map(lambda _: admin.get("/v1/vms").status, range(80))) == {200}

    assert "not logged in" in laptop.run("status", status=8).stderr
    assert "--ca FILE" in laptop.run("login", api.url(), input=token, status=5).stderr
    assert "as anna (administrator)" in laptop.log_in(token).stdout
    assert (tmp_path / ".config/hvcluster/remote.json").stat().st_mode & 0o777 == 0o600
    assert laptop.run("settings").stdout == cluster.run("settings").stdout
    assert laptop.run("vm", "show", "nobody", status=3).stderr == cluster.run("vm", "show", "nobody", check=False).stderr

    iso = write_iso(tmp_path / "big.iso", 48)
    laptop.run("image", "add", "big.iso", "--checksum", hashlib.sha256(iso).hexdigest())
    laptop.run("image", "add", "-", "--name", "piped.iso", "--checksum", hashlib.sha256(iso).hexdigest(), input=iso, text=False)
    assert "No such file" in laptop.run("image", "add", "/srv/vms/api-ca.pem", status=7).stderr
    laptop.run("config", "save", "saved")
    assert (tmp_path / "saved").stat().st_size and not list(tmp_path.glob(".hvcluster-*"))

    with laptop.start("events", "--follow", stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as events:
        events.stdout.readline()
        cluster.run("access", "token", "remove", "anna")
        assert "hvcluster-remote login" in events.communicate(timeout=PATIENCE)[1] and events.returncode == 8
    assert "failed login from 10.77.1.101" in lab.run("logs", "host1", "clusterd")


def test_questions_consoles_and_files_on_a_laptop(lab, cluster, tmp_path):
    prepare(lab, cluster)
    api = Api(cluster)
    laptop = Laptop(api, tmp_path)
    laptop.log_in(api.token("anna"))
    lab.mkguest("web", options=["--rich"])
    laptop.run("vm", "add", lab.shared / "web.xml")
    (tmp_path / "key.pub").write_text(KEY)
    laptop.run("vm", "create", "small", *SMALL, "--ssh-key=key.pub", "--stopped", "--wait")

    removal = Terminal(laptop, "vm", "remove", "small", "--delete-disks", "--wait")
    removal.expect("small")
    removal.expect(": ", "small\r")
    assert removal.end() == 0 and "small" not in cluster.vms()

    cluster.wait_running(["web"])
    lab.wait_agent("host1", "web")
    console = Terminal(laptop, "vm", "console", "web")
    console.expect("Ctrl-]", "echo $((6 * 7))x\r")
    console.expect("42x", "\x03")
    console.expect("^C", "echo $((6 * 8))x\r")
    console.expect("48x", "\x1d")
    assert console.end() == 0
    echo = laptop.run("vm", "exec", "web", "--input", "-", "--exit-status", "--", "sh", "-c", "cat; exit 3", input="ä\n", status=3)
    assert echo.stdout == "ä\n"

    laptop.run("vm", "screenshot", "web")
    assert (tmp_path / "web.png").read_bytes().startswith(b"\x89PNG")
    with laptop.start("events", "--follow", stdout=subprocess.PIPE) as events:
        events.stdout.readline()
        events.send_signal(signal.SIGINT)
        assert events.wait(PATIENCE) in (0, 130)

    (tmp_path / "password").write_text("from a file")
    (tmp_path / "cluster.yaml").write_text("backup_targets:\n  one: {location: /srv/vms/one, password: {file: password}}\n"
                                           "  two:\n    location: /srv/vms/two\n    password:\n      env: PASSWORD\n")
    for name in "one", "two":
        (lab.shared / name).mkdir()
    assert "not set" in laptop.run("apply", "cluster.yaml", status=7).stderr
    laptop.env["PASSWORD"] = "from a variable"
    laptop.run("apply", "cluster.yaml")
    assert not json.loads(laptop.run("apply", "-", "--json", input=(tmp_path / "cluster.yaml").read_text()).stdout)["changed"]


def test_a_first_login_shows_the_fingerprint(lab, cluster, tmp_path):
    api = Api(cluster)
    laptop, token = Laptop(api, tmp_path), api.token("anna", "viewer")
    fingerprint = cluster.json("api", "ca")["fingerprint"]
    doubter = Terminal(laptop, "login", "10.77.1.1")
    doubter.expect("[y/N]", "\r")
    assert doubter.end() == 1 and not (tmp_path / ".config").exists()
    login = Terminal(laptop, "login", "10.77.1.1")
    login.expect(fingerprint)
    login.expect("[y/N]", "y\r")
    login.expect("Access token:", token + "\r")
    login.expect("as anna (viewer)")
    assert login.end() == 0 and token not in login.seen
    laptop.run("status")
    laptop.env["HVCLUSTER_URL"] = "https://10.77.1.1:8444"
    assert "not logged in" in laptop.run("status", status=8).stderr


def test_ansible_reads_the_inventory(lab, cluster, tmp_path):
    subprocess.run([TOP / "tests/packages/install", "clients"], check=True)
    prepare(lab, cluster)
    api = Api(cluster)
    cluster.run("vm", "create", "web-1", *SMALL, "--tag", "web-shop", "--ip", "192.0.2.7/24", "--wait")
    cluster.run("vm", "create", "db", *SMALL, "--stopped", "--wait")
    cluster.run("vm", "create", "gold", *SMALL, "--stopped", "--wait")
    cluster.run("vm", "template", "gold")
    env = Laptop(api, tmp_path).env | {"HVCLUSTER_URL": api.url(), "HVCLUSTER_CA": str(api.ca_file)}
    done = api.run("ansible-inventory", "-i", INVENTORY, "--list", env=env | {"HVCLUSTER_TOKEN": api.token("ansible", "viewer")},
                   stdin=subprocess.DEVNULL)
    found = json.loads(done.stdout)
    assert not done.stderr
    assert {name: sorted(group["hosts"]) for name, group in found.items() if "hosts" in group} == {
        "hvcluster": ["db", "web-1"], "tag_web_shop": ["web-1"], "host_host1": ["web-1"],
        "state_running": ["web-1"], "state_stopped": ["db"]}
    assert found["_meta"]["hostvars"]["web-1"]["ansible_host"] == "192.0.2.7"
    refused = api.run(INVENTORY, "--list", env=env | {"HVCLUSTER_TOKEN": "hvt_" + "0" * 64})
    assert refused.returncode == 1 and "token" in refused.stderr and not refused.stdout
