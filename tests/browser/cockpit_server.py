# SPDX-License-Identifier: GPL-2.0-or-later
"""Cockpit with its real login in a lab host, reached on a loopback port of this machine."""

from __future__ import annotations

import contextlib
import ctypes
import os
import select
import signal
import socket
import socketserver
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from labkit import TOP, Lab, wait_until

ADMINISTRATOR, OPERATOR, VIEWER = "alice", "oscar", "vera"

# Root in a lab host is root on this machine, so the password is random.
ADD_USERS = f"""
if [ ! -s /root/cockpit-password ]; then
    password=$(head -c 12 /dev/urandom | base64)
    mkdir -p /var/home
    for pair in {ADMINISTRATOR}:sudo {OPERATOR}:hv-operators {VIEWER}:hv-viewers; do
        groupadd -f "${{pair#*:}}"
        id "${{pair%:*}}" >/dev/null 2>&1 || useradd -m -b /var/home -s /bin/bash "${{pair%:*}}"
        usermod -G "${{pair#*:}}" -p "$(openssl passwd -6 "$password")" "${{pair%:*}}"
    done
    hvcluster set viewers=hv-viewers >&2
    hvcluster set operators=hv-operators >&2
    (umask 077; echo "$password" >/root/cockpit-password)
fi
cat /root/cockpit-password
"""

# A lab host's /usr is read-only: each server gets a /usr/local of its own. /run/lab/env has the sanitizers' options.
# Cockpit's pages for systemd cannot work there, and are not preloaded.
# Without systemd's socket for sessions, Cockpit 337 has to be told to start them itself.
START_SERVER = """
printf '[Basic]\\nCommand = /usr/lib/cockpit/cockpit-session\\n' >/etc/cockpit/cockpit.conf
echo '{"preload": []}' >/etc/cockpit/systemd.override.json
cp /run/lab/env /etc/environment
echo 'Defaults env_file=/run/lab/env' >/etc/sudoers.d/lab
mount -n -t tmpfs -o mode=0755 tmpfs /usr/local
mkdir -p /usr/local/bin /usr/local/share/cockpit
cp -a "$1" /usr/local/share/cockpit/hvcluster
chmod -R a+rX /usr/local
ln -s /run/lab/bin/hvcluster /usr/local/bin/hvcluster
exec /usr/lib/cockpit/cockpit-ws --no-tls --address 127.0.0.1 --port "$2"
"""


def add_users(lab: Lab, host: str) -> str:
    """Makes a user of each role on the host; returns their password."""
    return lab.exec(host, "sh", "-ec", ADD_USERS).stdout.strip()


class Forwarder(socketserver.ThreadingTCPServer):
    """Forwards a loopback port of this machine to a loopback port of a lab host."""

    daemon_threads = True
    allow_reuse_address = True
    request_queue_size = 64

    def __init__(self, lab: Lab, host: str, port: int = 0, host_port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), socketserver.BaseRequestHandler)
        self.port = self.server_address[1]
        self.url = f"http://127.0.0.1:{self.port}"
        self.host_port = host_port or self.port
        self.namespace = f"/run/netns/hvlab-{lab.name}-{host}"
        self.connected = True  # False closes every connection, old or new
        self.delays: dict[str, float] = {}  # seconds for which the request for a file of that name is held
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def connect(self) -> socket.socket:
        """Moves the calling thread into the host's network for good."""
        with open(self.namespace, "rb") as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
                raise OSError(ctypes.get_errno(), f"cannot enter {self.namespace}")
        return socket.create_connection(("127.0.0.1", self.host_port))

    def finish_request(self, request: object, client_address: object) -> None:
        assert isinstance(request, socket.socket)
        with contextlib.suppress(OSError), self.connect() as server:
            peer = {request: server, server: request}
            for end in peer:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while self.connected:
                for end in select.select(list(peer), [], [], 0.1)[0]:
                    data = end.recv(1 << 18)
                    if not data:
                        return
                    time.sleep(sum(seconds for name, seconds in self.delays.items() if f"/{name} HTTP/".encode() in data))
                    peer[end].sendall(data)

    def close(self) -> None:
        self.connected = False
        self.shutdown()
        self.server_close()


class CockpitServer:
    """Serves this source's page as `make install` installs it. novnc=False: as on a host that lacked noVNC then."""

    def __init__(self, lab: Lab, host: str = "host1", port: int = 0, novnc: bool = True) -> None:
        self.password = add_users(lab, host)
        self.forwarder = Forwarder(lab, host, port)
        self.url, port = self.forwarder.url, self.forwarder.port
        with tempfile.TemporaryDirectory(dir=lab.shared) as folder:
            library = subprocess.check_output([TOP / "tests/browser/novnc"], text=True).strip() if novnc else "/nonexistent"
            subprocess.run([TOP / "cockpit/install-page", folder], check=True, env={**os.environ, "NOVNC": library})
            self.process = lab.start(host, "unshare", "--mount", "sh", "-ec", f"exec 2>>/var/log/cockpit.log; {START_SERVER}", "sh",
                                     f"/srv/vms/{Path(folder).name}", port, start_new_session=True, stdout=subprocess.DEVNULL)
            wait_until(lambda: lab.exec(host, "ss", "-Hltn", f"sport = {port}").stdout, 60,
                       f"cockpit-ws listens (see /var/log/cockpit.log on {host})")

    def __enter__(self) -> CockpitServer:
        return self

    def __exit__(self, *_: object) -> None:
        self.forwarder.close()
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGTERM)
        self.process.wait()
