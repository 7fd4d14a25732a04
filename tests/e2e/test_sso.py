# SPDX-License-Identifier: GPL-2.0-or-later
"""Single sign-on with a real provider. tests/unit/test_login_flow.c has the answers that no real one gives."""

import shutil
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

from api import ADDRESS, Api
from browser import Browser
from labkit import wait_until
from login_provider import SECRET, TITLE, Provider, cookies_of
from test_api_page import judge_looks, log_in

pytestmark = pytest.mark.skipif(not shutil.which("npm"), reason="oidc-provider comes from npm")
USERS = {"alice": ["staff", "Büro Süd"], "bob": ["staff"], "eve": ["Büro Süd"]}


def provider_of(api):
    api.cluster.run("access", "grant", "add", "group:Büro Süd", "viewer", "--cluster")
    return Provider(api, USERS, unverified=["eve"])


def logins(cluster):
    return [login["user"] for login in cluster.json("access", "login", "list")["logins"]]


def refusal(answer, status=401):
    assert answer.status == status and "__Host-hvcluster" not in cookies_of(answer), answer.body
    return answer.json()["error"]["text"]


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_a_login_counts_on_every_host_until_it_is_ended(lab, cluster):
    api = Api(cluster, "--address", f"{ADDRESS}/24")
    api.wait_ready(ADDRESS)
    other = "host2" if cluster.json("api", "show")["holder"] == "host1" else "host1"
    assert api.client(None).get("/v1/login").json() == {"title": ""}
    with provider_of(api) as provider:
        token = cookies_of(provider.finish(*provider.visit("alice", ADDRESS), other))["__Host-hvcluster"]
        alice = api.client(token, ADDRESS)
        assert logins(cluster) == ["alice@example.org"] and cluster.json("access", "token", "list")["tokens"] == []
        session = alice.get("/v1/session").json()
        assert (session["user"], session["role"], set(session["groups"])) == ("alice@example.org", "viewer", set(USERS["alice"]))
        assert [alice.get(path).status for path in ("/v1/vms", "/v1/login-provider", "/v1/logins")] == [200, 403, 403]
        assert alice.request("DELETE", "/v1/login").status == 200
        assert alice.get("/v1/vms").status == 401 and logins(cluster) == []

        alice = api.client(provider.token("alice"))
        with alice.websocket("/v1/run") as stream:
            stream.send({"words": ["events", "--follow"]})
            stream.receive()
            cluster.run("access", "login", "remove", "alice@example.org")
            assert "revoked" in str(stream.rest())

        alice = api.client(provider.token("alice"))
        assert "namesakes" in cluster.run("access", "provider", "remove").stderr
        assert alice.get("/v1/vms").status == 401


@pytest.mark.hosts(1)
def test_bad_settings_and_bad_logins_are_refused(lab, cluster):
    api = Api(cluster)
    admin, secret = api.client(api.token("ci")), ("--client-secret-file", "/srv/vms/provider/secret")
    with provider_of(api) as provider:
        for words, cause in ((("--issuer", provider.issuer.replace("https", "http"), *secret), "https://"),
                             (("--issuer", provider.issuer + "/", *secret), "calls its issuer"),
                             (("--issuer", provider.issuer + "/realm", *secret), "404"),
                             (("--issuer", provider.issuer + "/realm"), "--client-secret-file"),
                             (("--ca-file", "none"), "not trusted"), (("--ca-file", "/srv/vms/api-ca.pem"), "not trusted"),
                             (("--ca-file", "/srv/vms/provider/key.pem"), "no key")):
            assert cause in cluster.run("access", "provider", "set", *words, check=False).stderr
        assert not cluster.json("access", "provider", "set", "--title", TITLE)["changed"]
        assert admin.get("/v1/login-provider").json()["provider"]["client_secret"] == ""

        assert "user:bob@example.org, group:staff" in refusal(provider.finish(*provider.visit("bob")), 403)
        assert "not verified" in refusal(provider.finish(*provider.visit("eve")))
        assert "no such user" in refusal(provider.finish(*provider.visit("nobody")))
        (path, headers), (other_path, other_browser) = provider.visit("alice"), provider.visit("alice")
        assert "state" in refusal(provider.finish(path, other_browser))
        assert "state" in refusal(provider.finish(path, headers | {"Cookie": ""}))
        assert "only the page" in refusal(provider.finish(path, headers | {"Origin": provider.issuer}), 403)
        with_other_code = other_path.partition("&")[0] + "&" + path.partition("&")[2]
        assert "invalid_grant" in refusal(provider.finish(with_other_code, headers)), "PKCE"
        assert logins(cluster) == [] and provider.finish(path, headers).status == 200
        assert "invalid_grant" in refusal(provider.finish(path, headers)), "a code counts once"
        assert admin.request("DELETE", "/v1/login").status == 409

        cluster.run("access", "provider", "set", "--valid", "1s")
        brief = api.client(provider.token("alice"))
        wait_until(lambda: brief.get("/v1/session").status == 401, 60, "the login expires")
        assert admin.request("PATCH", "/v1/login-provider", {"client_secret_file": "wrong"}).status == 200
        assert "client id or secret" in refusal(provider.finish(*provider.visit("alice")))
        history = cluster.run("op", "history").stdout
        assert "alice@example.org" in history and SECRET not in history + lab.run("logs", "host1", "clusterd")

        assert any(provider.finish(path, other_browser).status == 429 for _ in range(61))
        assert admin.get("/v1/vms").status == 200


@pytest.mark.hosts(1)
def test_tokens_and_logins_work_while_the_provider_hangs(lab, cluster):
    def helpers():
        return lab.exec("host1", "ps", "-o", "user:20=", "-C", "api-login", check=False).stdout.split()

    api = Api(cluster)
    stranger = api.client(None)
    origin = {"Origin": stranger.origin}
    with provider_of(api) as provider, ThreadPoolExecutor(45) as pool:
        alice = api.client(provider.token("alice"))
        provider.process.send_signal(signal.SIGSTOP)
        waiting = [pool.submit(stranger.post, "/v1/login", headers=origin) for _ in range(45)]
        wait_until(lambda: helpers() == ["hvcluster-login"] * 6, 60, "as many wait for the provider as may")
        assert api.client(api.token("ci")).get("/v1/vms").status == alice.get("/v1/vms").status == 200
        assert alice.request("DELETE", "/v1/login").status == 200
        assert len(helpers()) <= 6 and not all(login.done() for login in waiting)
        causes = " ".join(refusal(login.result(), 503) for login in waiting)
        assert "does not answer in time" in causes and "too many" in causes

        with stranger.connect() as stream:
            stream.sendall(stranger.head("POST", "/v1/login", origin))
            wait_until(helpers, 60, "the login has begun")
        wait_until(lambda: not helpers(), 7, "it ends with its caller, before its own limit")
        cluster.run("access", "provider", "remove")


@pytest.mark.hosts(1)
def test_the_login_screen(lab, cluster):
    api = Api(cluster)
    with provider_of(api) as provider, api.inside(), Browser(api.url(), other_host=provider.address) as page:
        page.driver.get(api.url() + "/#/vms")
        provider.log_in(page, "alice")
        page.wait_text("as alice@example.org, viewer")
        assert page.script("return [location.href, document.cookie, sessionStorage.length]") == [api.url() + "/#/vms", "", 0]
        assert page.errors() == []
        page.click("button", "Log out")
        page.find("heading", "Log in to the cluster")
        assert page.driver.get_cookies() == [] and logins(cluster) == []

        provider.log_in(page, "bob")
        page.wait_text("no grant for user:bob@example.org, group:staff", "alert")
        page.find("button", f"Log in with {TITLE}")
        judge_looks(page, "provider")
        provider.process.kill()
        page.click("button", f"Log in with {TITLE}")
        page.wait_text("login provider cannot be asked", "alert")
        log_in(page, api.token("anna"))
        page.wait_text("as anna, administrator")
