# SPDX-License-Identifier: GPL-2.0-or-later
"""The remote API of a lab's cluster, reached from the lab's switch on the mgmt network: host N is 10.77.1.N.

    api = Api(cluster)                                  # enables it, and waits until each host answers
    admin = api.client(api.token("ci", "administrator"))
    admin.get("/v1/vms").json()                         # tests/lab/web_client.py
    api.run("curl", "--cacert", api.ca_file, api.url() + "/v1/vms")
"""

from __future__ import annotations

import re
import socket
import subprocess
from contextlib import AbstractContextManager
from typing import Any

from labkit import wait_until
from netns import inside
from web_client import Client

ADDRESS = "10.77.1.50"  # free on the mgmt network, for the cluster's address


def address_of(where: str) -> str:
    """Of a host's name; an address stays."""
    return re.sub(r"^host", "10.77.1.", where)


class Api:
    """`options` are those of `api enable`."""

    def __init__(self, cluster: Any, *options: str, port: int = 8443) -> None:
        self.cluster, self.port = cluster, port
        self.network = cluster.lab.network_of("sw")
        cluster.run("api", "enable", *options)
        self.ca = wait_until(lambda: cluster.json("api", "show")["settings"].get("ca_certificate"), 60, "the API has a CA")
        self.ca_file = cluster.lab.shared / "api-ca.pem"
        self.ca_file.write_text(self.ca)
        for host in cluster.lab.hosts:
            self.wait_ready(host)

    def token(self, name: str, role: str = "administrator", *options: str) -> str:
        return str(re.findall(r"hvt_[0-9a-f]{64}", self.cluster.run("access", "token", "add", name, "--role", role, *options).stdout)[0])

    def inside(self) -> AbstractContextManager[None]:
        """Meanwhile this thread, and what it starts, is in the network that reaches the hosts."""
        return inside(self.network)

    def dial(self, where: str = "host1", timeout: float = 120) -> socket.socket:
        with self.inside():
            stream = socket.create_connection((address_of(where), self.port), min(timeout, 10))
        stream.settimeout(timeout)
        return stream

    def client(self, token: str | None, where: str = "host1", timeout: float = 120) -> Client:
        return Client(lambda: self.dial(where, timeout), address_of(where), self.port, self.ca, token)

    def url(self, where: str = "host1") -> str:
        return f"https://{address_of(where)}:{self.port}"

    def wait_ready(self, where: str) -> None:
        """Until a worker refuses an unknown token there."""
        def refuses() -> bool:
            try:
                return self.client("hvt_" + "0" * 64, where, 10).get("/v1/session").status == 401
            except OSError:
                return False
        wait_until(refuses, 120, f"the API answers at {where}", step=0.3)

    def command(self, *words: object) -> list[str]:
        """A program of this machine, in a network that reaches the hosts."""
        return ["nsenter", f"--net={self.network}", *map(str, words)]

    def run(self, *words: object, **options: Any) -> subprocess.CompletedProcess[Any]:
        return subprocess.run(self.command(*words), **{"capture_output": True, "text": True, "timeout": 300, "check": False, **options})
