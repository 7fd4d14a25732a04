"""Two labs as two sites, east and west, with a line between them. The fixture `sites` makes them (conftest.py)."""

import json
import re
import subprocess
import time
from pathlib import Path

from labkit import PATIENCE, Cluster, Lab, LabError, wait_until


class Site(Cluster):
    """A cluster whose /srv/vms is the storage `vms`. The other site knows it as `name`."""

    def __init__(self, lab: Lab, name: str) -> None:
        super().__init__(lab)
        self.name = name
        if len(lab.hosts) > 1:
            self.protect()
        else:
            self.ignore_full_machine()
            self.apply_trash_choice()
        self.run("storage", "add", "vms", "/srv/vms")

    def token(self, *words: object) -> str:
        return self.json("site", "token", *words)["token"]

    def sites(self) -> dict[str, dict]:
        return {site["name"]: site for site in self.json("site", "list")["sites"]}

    def replicas(self) -> dict[str, dict]:
        return {vm["name"]: vm for vm in self.json("replica", "list")["vms"]}

    def _wait(self, kind: str, name: str, timeout: float, wanted: dict[str, object]) -> dict:
        def matches() -> dict | None:
            found = (self.sites() if kind == "site" else self.replicas()).get(name)
            return found if found and all(found[key] == value for key, value in wanted.items()) else None
        try:
            return wait_until(matches, timeout, f"{kind} {name} with {wanted} at {self.name}")
        except LabError as error:
            raise type(error)(f"{error}\n{self.run(kind, 'list', check=False).stdout}") from None

    def wait_site(self, name: str, state: str, timeout: float = PATIENCE) -> dict:
        return self._wait("site", name, timeout, {"state": state})

    def wait_replica(self, name: str, timeout: float = PATIENCE, **wanted: object) -> dict:
        """Waits until `replica list` shows these values for the VM: state="ok", role="copy"."""
        return self._wait("replica", name, timeout, wanted)

    def wait_copies(self, *names: str) -> None:
        """Waits until this site's copies have all that was written before the call."""
        now = time.time()
        for name in names:
            self.wait_round(name, now)

    def add_tiny(self, name: str, devices: str = "", system: str = "") -> Path:
        """Adds a running VM that has only a BIOS and a disk of 8 MiB; returns the disk's path on this machine.

        The lab's guests boot from files of the host, which another site refuses.
        """
        xml, = self.lab.mkguest(name, tiny=True, mem=16, options=["--accel", "qemu"])
        self.lab.give_disk(name)
        file = self.lab.shared / f"{name}.xml"
        text = re.sub(r"<loader.*</loader>|<serial.*</serial>|<feature .*?/>", "", file.read_text(), flags=re.S)
        file.write_text(text.replace("</devices>", f"{devices}</devices>").replace("</os>", f"{system}</os>"))
        self.add(xml)
        self.wait_running([name])
        return self.lab.shared / f"{name}.qcow2"

    def wait_round(self, name: str, after: float, timeout: float = PATIENCE) -> None:
        """Waits until the copy is shown to be of a moment after that time.time()."""
        try:
            wait_until(lambda: self.replicas().get(name, {}).get("point_wall_ms", 0) > after * 1000, timeout,
                       f"a new round of {name} at {self.name}")
        except LabError as error:
            raise type(error)(f"{error}\n{self.run('replica', 'list', check=False).stdout}") from None

    def power_off(self) -> None:
        self.lab.off(*self.lab.hosts)

    def power_on(self) -> None:
        self.lab.on(*self.lab.hosts)
        self.wait_settled()


class Sites:
    def __init__(self, east: Lab, west: Lab) -> None:
        east.run("line", "to", west.name)
        self.east, self.west = Site(east, "east"), Site(west, "west")

    def pair(self, storage: str = "vms") -> None:
        """Each site may keep replicas in the other's storage."""
        token = self.west.token("east", "--storage", storage)
        self.east.run("site", "pair", token, "--as", "west", "--storage", storage)
        self.wait_connected()

    def wait_connected(self) -> None:
        self.east.wait_site("west", "connected")
        self.west.wait_site("east", "connected")

    def use_ipv6(self) -> None:
        """Makes the line carry only IPv6, until a host is switched off. Host N of site S is fd77:S::N."""
        def ip(space: str, *lines: str) -> None:
            subprocess.run(["ip", "-n", space, "-batch", "-"], input="\n".join(lines), text=True, check=True)
        self.cut()
        for site, own, other in (self.east, 1, 2), (self.west, 2, 1):
            switch = f"hvlab-{site.lab.name}-sw"
            subprocess.run(["ip", "netns", "exec", switch, "sh", "-c", "echo 1 >/proc/sys/net/ipv6/conf/all/forwarding"], check=True)
            ip(switch, f"address add fd77:{own}::fe/64 dev cluster nodad", f"address add fd77:9::{own}/64 dev line nodad",
               f"route add fd77:{other}::/64 via fd77:9::{other}")
            for number, host in enumerate(site.lab.hosts, 1):
                ip(f"hvlab-{site.lab.name}-{host}", f"address add fd77:{own}::{number}/64 dev eth0 nodad",
                   f"route add fd77::/16 via fd77:{own}::fe")

    def cut(self) -> None:
        self.east.lab.run("line", "cut")

    def slow(self, rate: str) -> None:
        """Limits each direction to a rate as tc spells it: "8mbit"."""
        self.east.lab.run("line", "slow", rate)

    def restore(self) -> None:
        self.east.lab.run("line", "restore")

    def line_bytes(self) -> int:
        """All that has crossed the line in both directions, with the packets' headers."""
        words = ["ip", "-n", f"hvlab-{self.east.lab.name}-sw", "-s", "-j", "link", "show", "line"]
        counts = json.loads(subprocess.run(words, capture_output=True, check=True).stdout)[0]["stats64"]
        return counts["rx"]["bytes"] + counts["tx"]["bytes"]


def error_of(done: subprocess.CompletedProcess) -> dict:
    """Of a command with --json that must have failed."""
    assert done.returncode != 0, done.stdout
    return json.loads(done.stdout)["error"]
