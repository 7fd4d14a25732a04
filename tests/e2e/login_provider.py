# SPDX-License-Identifier: GPL-2.0-or-later
"""A real OpenID Connect provider, npm's oidc-provider, on the lab's switch. The cluster knows "alice" as alice@example.org.

    with Provider(api, {"alice": ["web"]}) as provider:         # users with their groups; runs 'access provider set'
        cluster.run("access", "grant", "add", "group:web", "owner", "--project", "web")
        with api.inside(), Browser(api.url(), other_host=provider.address) as page:
            page.driver.get(api.url())
            provider.log_in(page, "alice")
        alice = api.client(provider.token("alice"))             # the same without a browser
"""

from __future__ import annotations

import json
import socket
import subprocess
from collections.abc import Collection
from typing import Any
from urllib.parse import urlsplit

from api import Api
from labkit import TOP, wait_until
from web_client import Answer, Client

TITLE = "Example ID"
SECRET = "s3cret of+the:client%"


def cookies_of(answer: Answer) -> dict[str, str]:
    return dict(line.partition(";")[0].split("=", 1) for line in answer.headers.get_all("Set-Cookie", []))


def cookie_header(cookies: dict[str, str]) -> dict[str, str]:
    return {"Cookie": "; ".join(f"{name}={value}" for name, value in cookies.items())}


class Provider:
    address, port = "10.77.1.101", 9443
    issuer = f"https://{address}:{port}"

    def __init__(self, api: Api, users: dict[str, list[str]], unverified: Collection[str] = ()) -> None:
        self.api, self.folder = api, api.cluster.lab.shared / "provider"
        self.folder.mkdir(mode=0o700)
        subprocess.run([TOP / "tests/browser/install", "provider"], check=True)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc",
                        "-subj", "/CN=provider", "-addext", f"subjectAltName=IP:{self.address}", "-keyout", "key.pem", "-out", "ca.pem"],
                       cwd=self.folder, check=True, capture_output=True)
        self.client = Client(self.dial, self.address, self.port, (self.folder / "ca.pem").read_text())
        uris = {*api.cluster.json("access", "provider", "show")["redirect_uris"], *(api.url(host) + "/" for host in api.cluster.lab.hosts)}
        (self.folder / "secret").touch(0o600)
        (self.folder / "secret").write_text(SECRET + "\n")
        (self.folder / "settings.json").write_text(json.dumps({
            "issuer": self.issuer, "key": (self.folder / "key.pem").read_text(), "cert": self.client.ca,
            "client": {"client_id": "hvcluster", "client_secret": SECRET, "redirect_uris": sorted(uris)},
            "users": {name: {"email": f"{name}@example.org", "email_verified": name not in unverified, "groups": groups}
                      for name, groups in users.items()}}))

    def __enter__(self) -> Provider:
        self.process = subprocess.Popen(self.api.command("node", TOP / "build-provider/server.js", self.folder / "settings.json"),
                                        stdin=subprocess.PIPE)
        try:
            wait_until(self.listens, 120, "the provider listens", step=0.3)
            self.api.cluster.run("access", "provider", "set", "--issuer", self.issuer, "--client-id", "hvcluster", "--title", TITLE,
                                 "--client-secret-file", "/srv/vms/provider/secret", "--ca-file", "/srv/vms/provider/ca.pem")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        with self.process:
            self.process.kill()

    def dial(self) -> socket.socket:
        with self.api.inside():
            return socket.create_connection((self.address, self.port), 60)

    def listens(self) -> bool:
        assert self.process.poll() is None, "the provider has ended"
        try:
            self.dial().close()
        except ConnectionRefusedError:
            return False
        return True

    def log_in(self, page: Any, user: str) -> None:
        """From the login screen, until the page has a user or shows a refusal."""
        page.driver.execute_cdp_cmd("Network.clearBrowserCookies", {})  # else the provider remembers the former user
        page.click("button", f"Log in with {TITLE}")
        page.fill("User", user)
        page.click("button", "Sign in")
        page.wait(lambda: page.script("return !!(window.cockpit?.session.user || window.cockpit?.session.failure)"), "the login's end")

    def visit(self, user: str, where: str = "host1") -> tuple[str, dict[str, str]]:
        """Does what a browser does until it is back from the provider. Returns the path and the headers of its next POST."""
        site = self.api.client(None, where)
        headers = {"Origin": site.origin, "Host": urlsplit(site.origin).netloc}
        begun = site.post("/v1/login", headers=headers)
        assert begun.status == 200, begun.body
        url, cookies = begun.json()["url"], dict[str, str]()
        for body in None, f"user={user}".encode(), None:
            answer = self.client.request("POST" if body else "GET", url.removeprefix(self.issuer), body, cookie_header(cookies))
            assert answer.status == 303, answer.body
            url, cookies = answer.headers["Location"], cookies | cookies_of(answer)
        assert url.startswith(site.origin + "/?")
        return "/v1/login/finish?" + urlsplit(url).query, headers | cookie_header(cookies_of(begun))

    def finish(self, path: str, headers: dict[str, str], where: str = "host1") -> Answer:
        return self.api.client(None, where).post(path, headers=headers)

    def token(self, user: str) -> str:
        answer = self.finish(*self.visit(user))
        assert answer.status == 200, answer.body
        return cookies_of(answer)["__Host-hvcluster"]
