# SPDX-License-Identifier: GPL-2.0-or-later
"""The remote API behind real nginx and HAProxy, with the configurations of the guide. They listen on the loopback of the lab's switch."""

import hashlib
import http.client
import json
import socket
import subprocess
import time
from contextlib import ExitStack, contextmanager

import pytest

from api import Api
from labkit import PATIENCE, TOP, wait_until
from machines import marked
from media import write_iso
from new_vms import prepare
from web_client import Client, chunked, read_answer

GUIDE, NAME = "doc/guide/api-proxy.md", "cluster.example.org"
PORTS = {"nginx": 4441, "haproxy": 4442}
QUIET_S = 180


class Front:
    def __init__(self, cluster, folder):
        subprocess.run([TOP / "tests/packages/install", "clients"], check=True)
        self.api, self.folder = Api(cluster), folder
        with self.api.dial() as stream:
            own_address = stream.getsockname()[0]
        cluster.run(*marked(GUIDE, "cluster")[0].replace("10.0.0.9", own_address).split()[1:])
        self.api.run("ip", "link", "set", "lo", "up", check=True)
        (folder / "ca.pem").write_text(self.api.ca)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=proxy",
                        "-addext", f"subjectAltName=DNS:{NAME}", "-addext", "keyUsage=keyCertSign,digitalSignature",
                        "-keyout", "proxy.pem.key", "-out", "proxy.pem"], cwd=folder, check=True, capture_output=True)

    def configuration(self, proxy, limit):
        text = "\n".join(marked(GUIDE, proxy)).replace("10.0.0.", "10.77.1.").replace("/etc/ssl/cluster", str(self.folder))
        text = text.replace("listen 443", f"listen 127.0.0.1:{PORTS[proxy]}").replace("bind :443", f"bind 127.0.0.1:{PORTS[proxy]}")
        assert text.count("127.0.0.1:") == 1
        if proxy == "haproxy":
            return text.replace(" 1h", f" {limit}") + "\n"
        spools = "".join(f"{kind}_temp_path {self.folder}/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        return (f"daemon off; master_process off; pid {self.folder}/nginx.pid; events {{}}\n"
                f"http {{ access_log off; {spools}\n{text.replace(' 1h', f' {limit}')} }}")

    @contextmanager
    def running(self, proxy, limit="1h"):
        file = self.folder / f"{proxy}.conf"
        file.write_text(self.configuration(proxy, limit))
        words = ("nginx", "-e", "stderr", "-c", file) if proxy == "nginx" else ("haproxy", "-db", "-f", file)
        with subprocess.Popen(self.api.command(*words)) as process:
            try:
                wait_until(lambda: self.answers(proxy), PATIENCE, f"{proxy} answers")
                yield
            finally:
                process.terminate()

    def answers(self, proxy):
        try:
            return self.client(proxy).get("/health").status == 200
        except OSError:
            return False

    def client(self, proxy, token=None, source="127.0.0.1"):
        def dial():
            with self.api.inside():
                return socket.create_connection(("127.0.0.1", PORTS[proxy]), PATIENCE, (source, 0))
        return Client(dial, NAME, PORTS[proxy], (self.folder / "proxy.pem").read_text(), token)


def post_in_chunks(client, path, kind, *parts):
    with client.connect() as stream:
        stream.sendall(client.head("POST", path, {"Content-Type": kind, "Transfer-Encoding": "chunked"}) + chunked(*parts))
        return read_answer(stream)


def follow(client, accept):
    stream = client.connect()
    stream.sendall(client.head("GET", "/v1/events?follow=true&lines=1", {"Accept": accept}))
    response = http.client.HTTPResponse(stream)
    response.begin()
    return response


def read_until(read, text):
    seen = b""
    while text not in seen:
        more = read()
        assert more, f"the stream has ended after {seen[-200:]}"
        seen += more
    return seen


@pytest.mark.hosts(2)
def test_the_guides_proxies_pass_the_page_uploads_and_clients_addresses(lab, cluster, tmp_path):
    prepare(lab, cluster)
    front = Front(cluster, tmp_path)
    token, iso = front.api.token("anna"), write_iso(tmp_path / "some.iso", 4)
    with front.running("nginx"), front.running("haproxy"):
        for number, proxy in enumerate(PORTS, 2):
            admin, browser = front.client(proxy, token), front.client(proxy)
            cookie = {"Cookie": admin.post("/v1/session").headers["Set-Cookie"].partition(";")[0]}
            with browser.websocket("/v1/run", cookie | {"Origin": browser.origin}) as run:
                run.send({"words": ["vm", "list"]})
                assert json.loads(run.rest()[0][-1]) == {"exit_status": 0}
            assert browser.post("/v1/run", {"words": ["status"]}, cookie | {"Origin": "https://other.example.org"}).status == 403
            other_port = "https://" + browser.origin.removeprefix("https://").partition(":")[0] + ":9090"
            assert browser.post("/v1/run", {"words": ["status"]}, cookie | {"Origin": other_port}).status == 403

            assert post_in_chunks(admin, "/v1/run", "application/json", b'{"words": ', b'["vm", "list"]}').json()["exit_status"] == 0
            assert post_in_chunks(admin, "/v1/run", "application/json", b" " * (1 << 20), b"{}").status == 413
            added = post_in_chunks(admin, f"/v1/images?name={proxy}.iso", "application/octet-stream", iso[:100001], iso[100001:])
            assert added.json()["sha256"] == hashlib.sha256(iso).hexdigest()

            guesser = front.client(proxy, source=f"127.0.0.{number}")
            forged = {"X-Forwarded-For": "127.0.0.1"}
            assert [guesser.with_token(f"hvt_{n:064x}").get("/v1/vms", forged).status for n in range(31)][-1] == 429
            assert front.client(proxy, front.api.token(proxy, "viewer")).get("/v1/vms").status == 200

        lab.forbid_restart("host1", "clusterd")
        lab.signal("host1", "clusterd", "TERM")
        wait_until(lambda: front.api.client(None).get("/health").status == 503, PATIENCE, "host1 is not ready")
        for proxy in PORTS:
            wait_until(lambda proxy=proxy: b'"host2"' in front.client(proxy, token).get("/v1/session").body, PATIENCE, "host2 answers")


@pytest.mark.hosts(1)
def test_quiet_consoles_and_streams_outlive_a_proxys_time_limit(lab, cluster, tmp_path):
    lab.mkguest("web", options=["--rich"])
    cluster.run("vm", "add", "/srv/vms/web.xml")
    cluster.wait_running(["web"])
    lab.wait_agent("host1", "web")
    front = Front(cluster, tmp_path)
    token = front.api.token("anna")
    with front.running("nginx", "50s"), front.running("haproxy", "50s"), ExitStack() as streams:
        clients = [front.client(proxy, token) for proxy in PORTS]
        consoles = [streams.enter_context(client.websocket("/v1/vms/web/console" + query))
                    for client, query in zip(clients, ("?force=true", "?read_only=true"))]
        events = [streams.enter_context(follow(client, "text/event-stream")) for client in clients]
        lines = [streams.enter_context(follow(client, "application/x-ndjson")) for client in clients]
        began = time.monotonic()
        assert all(stream.readline().startswith(b"data: {") for stream in events) and time.monotonic() - began < 15, "held back"
        time.sleep(QUIET_S)
        consoles[0].send(b"echo $((6 * 7))x\r")
        front.api.token("late")
        for console in consoles:
            read_until(console.receive, b"42x")
        for stream in events:
            assert b"\n:\n" in read_until(stream.readline, b"token late")
        for stream in lines:
            assert all(json.loads(line) for line in read_until(stream.readline, b"token late").splitlines())
