# SPDX-License-Identifier: GPL-2.0-or-later
"""The soak's work. Each round ends in the state in which it began."""

from __future__ import annotations

import json
import re
import socket
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from api import Api  # type: ignore[attr-defined]  # mypy finds the folder api/
from browser import Browser
from labkit import Cluster, wait_until
from lun_lab import add_storage

STEADY = {"web": "host1", "db": "host2", "idle": "host1", "far": "host3"}
CUT_EVERY = 8
RETURN_S = 300
VIEWS = ("status", "vm list --wide", "vm show web", "metrics", "events", "op history", "vm stats web", "storage list", "trash list",
         "firewall show front", "network show back", "backups status")
ROUTES = ("status", "vms", "vms/web", "metrics", "events", "what-if/lose?host=host3")
PAGES = {"/": "host3", "/vms": "idle", "/hosts": "host2", "/storage": "san", "/networks": "back", "/backups": "yearly", "/vms/db": "host2"}


class Rounds:
    def __init__(self, cluster: Cluster, failures: Path) -> None:
        self.cluster, self.lab, self.failures = cluster, cluster.lab, failures
        self.number = self.requests = self.cuts = self.bites = 0
        self.follower: socket.socket | None = None
        self.add_resources()
        self.add_vms()
        self.api = Api(cluster)
        self.token = self.api.token("soak")

    def add_resources(self) -> None:
        self.cluster.protect()
        (self.lab.shared / "new").mkdir()
        (self.lab.shared / "password").write_text("correct horse\n")
        add_storage(self.cluster)
        for line in ("settings set vm_folder /srv/vms/new", "settings set trash_days 3",
                     "network add back --private --subnet 10.0.7.0/24",
                     "firewall add front --tag front --allow tcp/22 --allow tcp/80,from=tag:front",
                     "backups target add nas /srv/vms/backups --password-file /srv/vms/password"):
            self.cluster.run(*line.split())

    def add_vms(self) -> None:
        run = self.cluster.run
        for name, path in zip([*STEADY, "base"], self.lab.mkguest(*STEADY, "base", tiny=True)):
            self.lab.give_disk(name)
            if name == "base":  # its clones would share the serial log
                file = self.lab.shared / "base.xml"
                file.write_text(re.sub(r"<serial.*?</serial>", "", file.read_text(), flags=re.S))
            run("vm", "add", path, "--stopped", "--wait")
            run("nic", "add", name, "back")
            run("tag", "add", name, "front")
        for name in "db", "far":
            run("disk", "move", name, "vda", "san", "--wait")
        run("vm", "template", "base", "--wait")
        for name, host in STEADY.items():
            run("vm", "start", name, host, "--wait")
        run("backups", "job", "add", "yearly", "db", "--schedule", "yearly", "--keep-last", 2)

    def log_in(self, page: Browser) -> None:
        page.driver.get(self.api.url() + "/#/vms")
        page.fill("Access token", self.token)
        page.click("button", "Log in")
        page.wait_text("idle", "table")
        page.errors()  # the 401 before the login

    def failed(self, what: str, text: str) -> None:
        with open(self.failures, "a", encoding="utf-8") as file:
            print(json.dumps({"round": self.number, "time": time.strftime("%T"), "what": what, "text": text.strip()[-600:]}), file=file)

    def do(self, line: str, host: str = "host1") -> None:
        self.requests += 1
        try:
            done = self.cluster.run(*line.split(), host=host, check=False)
            if done.returncode:
                self.failed(line, f"exit status {done.returncode}: {done.stdout[-200:]} {done.stderr}")
        except subprocess.TimeoutExpired:
            self.failed(line, "no answer")

    def ask(self, method: str, route: str, body: object = None, host: str = "host1") -> None:
        self.requests += 1
        try:
            answer = self.api.client(self.token, host).request(method, f"/v1/{route}", body)
            if answer.status >= 300:
                self.failed(f"{method} {route}", f"{answer.status} {answer.body.decode(errors='replace')}")
        except OSError as error:
            self.failed(f"{method} {route}", repr(error))

    def next(self, page: Browser) -> Iterator[None]:
        """Yields where the soak may pause."""
        self.number += 1
        for part in self.move, self.keep_states, self.make_and_remove, self.read:
            part()
            yield
        self.look(page)
        if self.number % CUT_EVERY == 0:
            self.cut_power()
            self.note_errors(page, "status of 503")  # a host answers so while the members change
        yield

    def move(self) -> None:
        port = 1000 + self.number
        self.do("vm stop idle --wait")
        self.ask("POST", "vms/idle/start", {"on": "host1", "wait": True})
        self.do("vm migrate web host2 --wait")
        self.do("vm migrate db host1 --wait")
        self.do(f"firewall set front --allow tcp/{port}")
        self.ask("POST", "vms/web/migrate", {"to": "host1", "wait": True}, "host2")
        self.do("vm migrate db host2 --wait")
        self.do(f"firewall set front --remove-allow tcp/{port}", "host2")

    def keep_states(self) -> None:
        name = "db" if self.number % 2 else "web"
        self.do(f"vm snapshot create {name} s{self.number} --wait")
        self.do(f"vm snapshot remove {name} s{self.number} --yes --wait")
        self.do(f"vm set web priority={self.number % 5}")
        if self.number % 2:
            self.do("backups job run yearly --wait")

    def make_and_remove(self) -> None:
        clone, new = f"t{self.number}", f"c{self.number}"
        self.do(f"vm clone base {clone} --wait")
        self.do(f"vm start {clone} host{1 + self.number % 2} --wait")
        self.do(f"vm remove {clone} --stop --delete-disks --yes --wait")
        self.do(f"vm create {new} --memory 32M --disk 4M --net back --storage san --stopped --wait", "host2")
        self.ask("DELETE", f"vms/{new}?delete_disks=true&yes=true&wait=true")
        self.do("trash empty --all --yes")

    def read(self) -> None:
        host = f"host{1 + self.number % 2}"
        for line in (*VIEWS, "export"):
            self.do(line, host)
        for route in ROUTES:
            self.ask("GET", route, host=host)
        # A follower of the events that leaves without a word.
        if self.follower:
            self.follower.close()
        client = self.api.client(self.token)
        self.follower = follower = client.connect()
        follower.sendall(client.head("GET", "/v1/events?follow=true"))

    def look(self, page: Browser) -> None:
        """The page is never loaded again. It ends on the overview, so that its samples are alike."""
        route, text = list(PAGES.items())[self.number % len(PAGES)]
        for route, text in (route, text), ("/", PAGES["/"]):
            page.go(route)
            page.wait_text(text)
        self.note_errors(page)
        bites = self.lab.run("bites", check=False).splitlines()
        for bite in bites[self.bites:]:
            self.failed("a watchdog has reset a host", bite)
        self.bites = len(bites)

    def note_errors(self, page: Browser, excused: str | None = None) -> None:
        for error in page.errors():
            if not excused or excused not in error:
                self.failed("the page", error)

    def cut_power(self) -> None:
        self.cuts += 1
        self.lab.off("host3")
        wait_until(lambda: self.lab.guests().get("far"), RETURN_S, "far runs elsewhere", step=2)
        self.cluster.wait_running(["far"])
        if self.lab.run("power", "host3").strip() != "on":
            self.lab.run("on", "host3", check=False)
        self.lab.run("wait-ready", RETURN_S)
        self.cluster.wait_node("host3", "online", RETURN_S)
        self.cluster.run("host", "release", "host3", check=False)  # three losses in an hour put it into quarantine
        self.cluster.wait_settled(RETURN_S)
        wait_until(lambda: not self.cluster.run("vm", "migrate", "far", "host3", "--dry-run", check=False).returncode, RETURN_S,
                   "host3 can run far", step=2)
        self.do("vm migrate far host3 --wait")
