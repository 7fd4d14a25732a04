# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster's proxy, with Debian's tinyproxy on the lab's switch. The host's firewall closes the direct way.

The law: a server is reached if and only if the proxy takes it or it is an exception, and the proxy's log tells which.
"""

import base64
import json
import shutil
import subprocess
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from api import Api
from backups import Backups, add_tiny, contents
from browser import Browser
from chat_services import chat_services
from labkit import PATIENCE, TOP, wait_until
from login_provider import Provider
from media import write_iso
from netns import inside
from s3_server import KEY_ID, PORTS, SECRET_KEY, SWITCH, s3_server
from test_api_page import log_in
from test_vm_instant import wait_whole

pytestmark = pytest.mark.hosts(1)
PROXY, PASSWORD = f"http://{SWITCH}:3128", "open-sesame.4711"
LOGIN = "--user", "hv", "--password-file", "/srv/vms/proxy-password"
CHAT_PORT, REFUSED_PORT = 8080, 444
SETTINGS = f"""Listen {SWITCH}
Port 3128
Allow 10.77.1.0/24
BasicAuth hv {PASSWORD}
ConnectPort {Provider.port}
ConnectPort {PORTS["https"]}
LogLevel Connect
"""


@contextmanager
def tinyproxy(lab):
    """Yields a function that gives its log."""
    subprocess.run([TOP / "tests/packages/install", "proxy"], check=True)
    settings, log = lab.shared / "tinyproxy.conf", lab.shared / "tinyproxy.log"
    settings.write_text(f'{SETTINGS}LogFile "{log}"\n')
    (lab.shared / "proxy-password").touch(0o600)
    (lab.shared / "proxy-password").write_text(PASSWORD + "\n")
    with subprocess.Popen(["nsenter", f"--net={lab.network_of('sw')}", "tinyproxy", "-d", "-c", settings]) as process:
        try:
            wait_until(lambda: lab.exec("host1", "bash", "-c", f": </dev/tcp/{SWITCH}/3128", check=False).returncode == 0,
                       PATIENCE, "the proxy listens")
            yield log.read_text
        finally:
            process.kill()


def close_direct_way(lab):
    ports = ", ".join(map(str, (CHAT_PORT, Provider.port, *PORTS.values())))
    lab.exec("host1", "nft", "-f", "-", stdin=f"""table ip closed {{ chain out {{ type filter hook output priority 0;
        ip daddr {SWITCH} tcp dport {{ {ports} }} reject with tcp reset; }}; }}""")


def failure(cluster, *words):
    done = cluster.run(*words, check=False)
    assert done.returncode and PASSWORD not in done.stdout + done.stderr, done.stdout + done.stderr
    return done.stdout + done.stderr


def alert(lab, url):
    """Adds the receiver again, so that no earlier attempt is in flight, and tests it."""
    lab.exec("host1", "hvcluster", "alert", "remove", "chat", check=False)
    lab.exec("host1", "hvcluster", "alert", "add", "webhook", "--name", "chat", "--format", "teams", stdin=url)
    done = lab.exec("host1", "hvcluster", "alert", "test", "chat", check=False)
    return done.stdout + done.stderr


def test_alerts_and_downloads_pass_the_proxy_and_its_refusals_are_named(lab, cluster):
    cluster.run("settings", "set", "vm_folder", "/srv/vms")
    with chat_services(lab.network_of("sw"), SWITCH, CHAT_PORT) as chat:
        chat.files["/a.iso"], hook, iso = write_iso(lab.shared / "source"), chat.url("teams"), f"{chat.root}/a.iso"
        with tinyproxy(lab) as log:
            assert "delivered" in alert(lab, hook)
            assert f"receiver chat ({chat.root})" in cluster.run("proxy", "set", PROXY, "--dry-run").stderr
            assert not cluster.json("proxy", "show")["proxy"]["url"]
            cluster.run("proxy", "set", PROXY, "--except", "10.77.1.0/24")
            assert "delivered" in alert(lab, hook) and "POST" not in log()

            close_direct_way(lab)
            assert "connect" in alert(lab, hook)
            assert "through the proxy from now on: receiver chat" in cluster.run("proxy", "set", "--except", "none").stderr
            for said in (alert(lab, hook), failure(cluster, "image", "add", iso), failure(cluster, "proxy", "test"),
                         failure(cluster, "proxy", "test", Provider.issuer)):
                assert f"the proxy {PROXY} demands a login (HTTP 407)" in said and "--password-file" in said
            lab.exec("host1", "hvcluster", "proxy", "set", "--user", "hv", "--password-file", "-", stdin="wrong")
            assert "refuses the user or password" in failure(cluster, "proxy", "test", Provider.issuer)

            cluster.run("proxy", "set", *LOGIN)
            assert "delivered" in alert(lab, hook) and f"POST {hook}" in log()
            lab.exec("host1", "env", "no_proxy=*", "http_proxy=http://127.0.0.1:1", "hvcluster", "image", "add", iso)
            assert f"GET {iso}" in log()
            assert [(trial["reached"], trial["through_proxy"]) for trial in cluster.json("proxy", "test")["trials"]] == [(True, True)]
            assert "refuses the server (HTTP 403)" in alert(lab, f"https://{SWITCH}:{REFUSED_PORT}/hook")
            assert "cannot reach the server" in failure(cluster, "image", "add", f"{Provider.issuer}/b.iso")
        assert f"the proxy {PROXY} cannot be reached" in alert(lab, hook)
        assert f"the proxy {PROXY} cannot be reached" in failure(cluster, "image", "add", iso, "--name", "b.iso")


def test_a_password_is_sent_as_typed_and_masked_in_a_refusal(lab, cluster):
    """tinyproxy takes no percent sign in a password, and quotes no request."""
    class Quoting(BaseHTTPRequestHandler):
        def do_POST(self):
            logins.append(self.headers["Proxy-Authorization"])
            self.rfile.read(int(self.headers["Content-Length"]))
            self.wfile.write(f"HTTP/1.0 403 Forbidden\r\n\r\nBlocked by policy: {logins[-1]}".encode())

    logins, wanted = [], base64.b64encode(b"a%41:Sommer%2026").decode()
    with inside(lab.network_of("sw")):
        server = HTTPServer((SWITCH, 3128), Quoting)
    with server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        lab.exec("host1", "hvcluster", "proxy", "set", PROXY, "--user", "a%41", "--password-file", "-", stdin="Sommer%2026")
        said = alert(lab, f"http://{SWITCH}:{CHAT_PORT}/hook")
        server.shutdown()
    assert set(logins) == {f"Basic {wanted}"}
    assert "Blocked by policy: Basic ***" in said and wanted not in said


def test_the_setting_is_saved_and_exported_and_its_password_is_not_shown(lab, cluster):
    def setting():
        return cluster.json("proxy", "show")["proxy"]

    assert "must not hold a login" in failure(cluster, "proxy", "set", f"http://hv:{PASSWORD}@{SWITCH}:3128")
    assert "HOST:PORT" in failure(cluster, "proxy", "set", "socks5://proxy.example.org:1080")
    assert "without a port" in failure(cluster, "proxy", "set", PROXY, "--except", "s3.example.org:9000")
    with tinyproxy(lab), chat_services(lab.network_of("sw"), SWITCH, CHAT_PORT) as chat:
        cluster.run("proxy", "set", f"{SWITCH}:3128/", "--except", "*.Example.org, 192.0.2.0/24", *LOGIN)
        wanted = {"url": PROXY, "exceptions": ["example.org", "192.0.2.0/24"], "user": "hv", "password": ""}
        assert setting() == wanted and not cluster.json("proxy", "set", PROXY)["changed"]
        assert "needs its password" in failure(cluster, "proxy", "set", f"http://{SWITCH}:3129")
        cluster.run("config", "save", "/root/saved")
        exported = cluster.json("export", "proxy")["config"]
        for words in ("proxy show", "export", "events", "op history", "status"):
            assert PASSWORD not in cluster.run(*words.split(), "--json").stdout
        lab.exec("host1", "env", "HVCLUSTER_STATE_DIR=/var/lib/hvcluster", "hvcluster", "debug", "bundle", "/root/bundle.tar.gz")
        assert lab.exec("host1", "zgrep", "-ac", PASSWORD, "/root/bundle.tar.gz", check=False).stdout == "0\n"
        lab.exec("host1", "sh", "-c", "cd /root; tar xzf bundle.tar.gz; hvcluster replay $(find . -name replay.history)")

        cluster.run("proxy", "remove")
        cluster.run("config", "restore", "/root/saved", "--yes")
        assert setting() == wanted and "through the proxy" in cluster.run("proxy", "test", chat.root).stdout

        cluster.run("proxy", "remove")
        file = {"format": 1, "proxy": {"cluster": exported["proxy"]["cluster"]}}
        (lab.shared / "file").write_text(json.dumps(file))
        assert "needs its secret" in failure(cluster, "apply", "/srv/vms/file")
        file["proxy"]["cluster"]["password"] = {"file": "/srv/vms/proxy-password"}
        for exceptions in (file["proxy"]["cluster"]["except"], [".example.com"], []):
            file["proxy"]["cluster"]["except"] = exceptions
            (lab.shared / "file").write_text(json.dumps(file))
            assert "proxy set" in cluster.run("apply", "/srv/vms/file").stdout
            assert "proxy set" not in cluster.run("apply", "/srv/vms/file").stdout
            assert setting()["exceptions"] == [name.lstrip(".") for name in exceptions]
        cluster.run("proxy", "test", chat.root)


@pytest.mark.skipif(not shutil.which("npm"), reason="oidc-provider comes from npm")
def test_a_login_by_the_provider_passes_the_proxy(lab, cluster):
    api = Api(cluster)
    cluster.run("access", "grant", "add", "group:staff", "viewer", "--cluster")
    stranger = api.client(None)
    with Provider(api, {"alice": ["staff"]}) as provider, api.inside(), Browser(api.url(), other_host=provider.address) as page:
        check = "hvcluster", "access", "provider", "set", "--title", "Example ID"
        with tinyproxy(lab) as log:
            close_direct_way(lab)
            in_shell = lab.exec("host1", "env", f"https_proxy=http://hv:{PASSWORD}@{SWITCH}:3128", "no_proxy=", *check, check=False)
            assert "cannot be asked" in in_shell.stderr and f"CONNECT {SWITCH}" not in log(), "logins would not follow the shell"
            cluster.run("proxy", "set", PROXY)
            assert f"the proxy {PROXY} demands a login" in failure(cluster, *check[1:])

            page.driver.get(api.url() + "/#/settings")
            log_in(page, api.token("anna"))
            page.click("button", "Change proxy")
            page.fill("User", "hv")
            page.fill("Password", PASSWORD)
            page.click("button", "Save")
            wait_until(lambda: cluster.json("proxy", "show")["proxy"]["user"], PATIENCE, "the page has set the login")
            page.click("button", "Test proxy")
            page.wait_text("Each server answers")
            page.click("button", "Log out")

            tunnels = log().count(f"CONNECT {SWITCH}:{provider.port}")
            provider.log_in(page, "alice")
            page.wait_text("as alice@example.org, viewer")
            assert log().count(f"CONNECT {SWITCH}:{provider.port}") > tunnels

        refused = stranger.post("/v1/login", headers={"Origin": stranger.origin})
        assert refused.status == 503 and b"prox" not in refused.body and b"3128" not in refused.body
        wait_until(lambda: f"the proxy {PROXY} cannot be reached" in lab.run("logs", "host1", "clusterd"), PATIENCE, "the log says why")
        lab.exec("host1", "hvcluster", "access", "user", "add", "bob", "--role", "viewer", "--password-file", "-", stdin="a long password")
        form = {"user": "bob", "password": "a long password"}
        assert stranger.request("POST", "/v1/login/password", form, {"Origin": stranger.origin}).status == 200


@pytest.mark.skipif(not shutil.which("npm"), reason="oidc-provider comes from npm")
@pytest.mark.environment(f"https_proxy=http://hv:{PASSWORD}@{SWITCH}:3128")
def test_without_the_setting_the_provider_follows_clusterds_environment(lab, cluster):
    close_direct_way(lab)
    api = Api(cluster)
    cluster.run("access", "grant", "add", "group:staff", "viewer", "--cluster")
    with tinyproxy(lab), Provider(api, {"alice": ["staff"]}) as provider:
        assert api.client(provider.token("alice")).get("/v1/vms").status == 200
        for words in "proxy test", "access provider set --title ID":
            lab.exec("host1", "env", "-u", "https_proxy", "hvcluster", *words.split())


def test_backups_to_a_bucket_pass_the_proxy(lab, cluster, tmp_path):
    def add(name, scheme):
        return "backups", "target", "add", name, server.location(scheme, SWITCH) + f"/{name}", *keys

    keys = "--key-id", KEY_ID, "--secret-key-file", "/srv/vms/key", "--password-file", "/srv/vms/password"
    backups, switch = Backups(cluster), lab.network_of("sw")
    add_tiny(cluster, "web")
    (lab.shared / "key").write_text(SECRET_KEY + "\n")
    close_direct_way(lab)
    with s3_server(tmp_path) as server, server.lent_to(switch, SWITCH), server.lent_to(switch, SWITCH, "https"), tinyproxy(lab) as log:
        shutil.copytree(tmp_path / "certs", lab.shared / "certs")
        lab.exec("host1", "mount", "--bind", "/srv/vms/certs", "/etc/ssl/certs")
        cluster.run("proxy", "set", PROXY)
        for scheme in PORTS:
            assert f"the proxy {PROXY} demands a login" in failure(cluster, *add("cloud", scheme))
        cluster.run("proxy", "set", *LOGIN)
        cluster.run(*add("cloud", "https"))
        cluster.run(*add("plain", "http"))
        assert cluster.run("proxy", "test").stdout.count(": reached through the proxy") == 2
        point = backups.named_in("web", cluster.run("vm", "backup", "web", "--target", "cloud", "--wait").stdout)
        cluster.run("backups", "copy", "web", "--target", "cloud", "--to", "plain", "--wait")
        cluster.run("backups", "verify", "web", "--target", "plain", "--wait")
        assert server.files(f"cloud/{point['uuid']}/data/") and f"CONNECT {SWITCH}:{PORTS['https']}" in log()
        assert f"PUT http://{SWITCH}:{PORTS['http']}/" in log()

        cluster.run("vm", "restore", "web", point["id"], "--as", "copy", "--target", "cloud", "--folder", "/srv/vms", "--instant")
        cluster.wait_running(["copy"])
        wait_whole(cluster, "copy")
        assert contents(cluster, "copy") == contents(cluster, "web")

        assert "without the proxy from now on: target cloud" in cluster.run("proxy", "remove", "--dry-run").stderr
        cluster.run("backups", "job", "add", "nightly", "web", "--target", "cloud", "--schedule", "yearly")
        cluster.run("backups", "job", "run", "nightly", "--wait")
        wait_until(lambda: cluster.json("backups", "configurations").get("points"), PATIENCE, "the configuration is stored")
        cluster.run("backups", "job", "remove", "nightly", "--yes")
        for name in "plain", "cloud":
            cluster.run("backups", "target", "remove", name, "--yes")
        recover = "recover", server.location("https", SWITCH) + "/cloud", *keys, "--dry-run"
        assert "web" in cluster.run(*recover, check=False).stdout
        cluster.run("proxy", "remove")
        lab.exec("host1", "nft", "delete table ip closed")
        assert f"{PROXY} is not set, because the bucket works without it" in cluster.run(*recover, check=False).stdout
