# SPDX-License-Identifier: GPL-2.0-or-later
"""Logins by password: users of the cluster with codes from oathtool, and users of a real slapd and of Samba's domain."""

import hashlib
import re
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from api import Api
from backups import add_tiny
from browser import Browser
from cockpit_steps import choose, press, submit
from directory_server import BASE, PASSWORD, READER, READER_PASSWORD, Directory
from domain_controller import PASSWORD as DOMAIN_PASSWORD, Domain
from labkit import PATIENCE, TOP, wait_until
from login_provider import cookies_of
from test_api_front import Laptop
from test_api_page import judge_looks
from test_sso import refusal

WRONG = "the user name or the password is wrong"


@pytest.fixture(scope="module", autouse=True)
def packages():
    subprocess.run([TOP / "tests/packages/install", "logins"], check=True)


def send(api, user, password, where="host1", **form):
    site = api.client(None, where)
    return site.post("/v1/login/password", {"user": user, "password": password, **form}, {"Origin": site.origin})


def client_of(api, answer):
    assert answer.status == 200, answer.body
    return api.client(cookies_of(answer)["__Host-hvcluster"])


def code_of(secret, ahead_s=0):
    return subprocess.check_output(["oathtool", "--totp", "-b", secret, "-N", f"@{int(time.time()) + ahead_s}"], text=True).strip()


def set_password(lab, user, password, *options):
    return lab.exec("host1", "hvcluster", "access", "user", "set", user, "--password-file", "-", *options, stdin=password, check=False)


def enrol(api, user, password):
    """Returns the secret and the recovery codes."""
    secret = send(api, user, "", second_factor="offer").json()["secret"]
    assert "does not fit" in refusal(send(api, user, password, second_factor="on", secret=secret, code=code_of(secret, 300)), 400)
    return secret, send(api, user, password, second_factor="on", secret=secret, code=code_of(secret)).json()["recovery_codes"]


@pytest.mark.hosts(2)
@pytest.mark.telling
def test_a_code_works_once_in_the_whole_cluster(lab, cluster):
    api = Api(cluster)
    password = cluster.json("access", "user", "add", "alice", "--role", "operator")["password"]
    assert api.client(None).get("/v1/login").json() == {"title": "", "users": True}
    assert [refusal(send(api, *wrong)) for wrong in (("alice", ""), ("alice", "x"), ("nobody", password), ("*", password))] == [WRONG] * 4
    first = client_of(api, send(api, "Alice ", password, "host2"))
    assert [first.get(path).status for path in ("/v1/vms", "/v1/users", "/v1/login-directory")] == [200, 403, 403]

    secret, recovery = enrol(api, "alice", password)
    assert first.get("/v1/vms").status == 401
    assert send(api, "alice", password).json() == {"needs_code": True}
    assert refusal(send(api, "alice", "x", code=recovery[0])) == WRONG
    for code in code_of(secret, 30), recovery[0].upper():
        with ThreadPoolExecutor() as pool:
            answers = pool.map(lambda host: send(api, "alice", password, host, code=code), ["host1", "host2"] * 2)
            assert sorted(answer.status for answer in answers) == [200, 401, 401, 401]
    assert "code is wrong" in refusal(send(api, "alice", password, code="0", second_factor="off"))
    alice = client_of(api, send(api, "alice", password, code=recovery[1], new_password="a longer one"))
    session = alice.get("/v1/session").json()
    assert (session["source"], session["role"], session["second_factor"], session["recovery_codes"]) == ("local", "operator", True, 8)
    assert refusal(send(api, "alice", password)) == WRONG

    for host in ["host1", "host2"] * 2 + ["host1"]:
        refusal(send(api, "alice", "a longer one", host, code="0"))
    assert "5 wrong codes" in refusal(send(api, "alice", "a longer one", "host2", code=recovery[2]), 409)
    assert "at least 8" in set_password(lab, "alice", "short").stderr
    assert set_password(lab, "alice", "reset by root", "--no-second-factor").returncode == 0
    assert alice.get("/v1/vms").status == 401 and send(api, "alice", "reset by root").status == 200


@pytest.mark.hosts(1)
def test_guesses_are_braked_and_lock_nobody_else_out(lab, cluster):
    api = Api(cluster)
    passwords = {name: cluster.json("access", "user", "add", name, "--role", "viewer")["password"] for name in ("alice", "bob")}
    statuses = [send(api, "alice", f"guess {n}").status for n in range(45)]
    assert statuses[:5] == [401] * 5 and statuses.count(429) >= 30
    assert send(api, "bob", passwords["bob"]).status == api.client(api.token("ci")).get("/v1/vms").status == 200
    set_password(lab, "alice", "reset by root")
    assert send(api, "alice", "reset by root").status == 200
    site = api.client(None)
    assert site.post("/v1/login/password", {"user": "bob", "password": passwords["bob"]}, {"Origin": "https://other.example"}).status == 403
    for body, status in (b"[", 400), (b"x" * 9000, 413):
        refusal(site.post("/v1/login/password", body, {"Origin": site.origin}), status)
    with site.connect() as stream:
        stream.settimeout(40)
        stream.sendall(site.head("POST", "/v1/login/password", {"Origin": site.origin, "Content-Length": 9}))
        assert stream.recv(12).startswith(b"HTTP/1.1 5"), "a client without its body loses the worker"
    assert "local:bob" in cluster.run("op", "history").stdout


@pytest.mark.hosts(1)
def test_secrets_survive_a_restore_and_stay_hidden(lab, cluster):
    api = Api(cluster)
    password = cluster.json("access", "user", "add", "alice", "--role", "viewer")["password"]
    cluster.run("access", "user", "add", "bob", "--role", "administrator")
    secret, recovery = enrol(api, "alice", password)
    with Directory(api) as directory:
        directory.set()
        cluster.run("config", "save", "/root/saved")
        lab.exec("host1", "env", "HVCLUSTER_STATE_DIR=/var/lib/hvcluster", "hvcluster", "debug", "bundle", "/root/bundle.tar.gz")
        lab.exec("host1", "sh", "-c", "cd /root; tar xzf bundle.tar.gz; hvcluster replay $(find . -name replay.history)")
        shown = lab.exec("host1", "sh", "-c", """zcat /root/bundle.tar.gz | strings; hvcluster export | tee /root/exported
            for words in 'access user list' 'access directory show' 'op history' events; do hvcluster $words --json; done""").stdout
        assert "local:alice" in shown
        assert not [text for text in (password, secret, recovery[0], "$y$", READER_PASSWORD) if text in shown]

        for words in ("user", "remove", "alice"), ("user", "remove", "bob"), ("directory", "remove"), ("user", "add", "bob"):
            cluster.run("access", *words)
        assert "no such user" in cluster.run("apply", "/root/exported", "--dry-run", check=False).stderr
        assert "another user" in cluster.run("config", "restore", "/root/saved", "--yes", check=False).stdout
        assert [grant["who"] for grant in cluster.json("access", "grant", "list")["grants"]] == ["local:alice"]
        assert send(api, "alice", password, code=recovery[0]).status == 200
        assert cluster.json("access", "directory", "lookup", "bob")["user"] == "ldap-user:bob"


@pytest.mark.hosts(1)
@pytest.mark.telling
def test_users_and_groups_of_a_directory(lab, cluster):
    def ldap(user, password=PASSWORD):
        return send(api, user, password, source="ldap")

    api = Api(cluster)
    assert "no directory" in refusal(ldap("alice"), 404)
    cluster.run("access", "user", "add", "bob", "--role", "administrator")
    for who in "user:bob", "group:staff", "ldap-group:unix":
        cluster.run("access", "grant", "add", who, "administrator", "--cluster")
    cluster.run("access", "grant", "add", "ldap-group:staff", "viewer", "--cluster")
    with Directory(api) as directory:
        for url in directory.starttls_url, directory.url:
            directory.set(url)
            alice = client_of(api, ldap("ALICE"))
            session = alice.get("/v1/session").json()
            assert (session["user"], session["role"], set(session["groups"])) == ("alice", "viewer", {"staff", "Büro Süd"})
        assert "ldap-user:bob, and the directory has named no group" in refusal(ldap("bob"), 403)
        assert client_of(api, ldap("st*r)")).get("/v1/users").status == 200
        for wrong in ("alice", ""), ("alice", "x"), ("al*",), ("*",), ("alice)(uid=*",), ("\\61lice",), ("twin",), ("nobody",):
            assert refusal(ldap(*wrong)) == WRONG
        assert refusal(ldap("a.it@example.org")) == WRONG, "only a domain has such names"
        assert "more than one entry" in cluster.run("access", "directory", "lookup", "twin", check=False).stderr
        assert "no login" in cluster.run("access", "login", "remove", "local:alice", check=False).stderr
        assert not cluster.json("access", "directory", "set", "--title", "LDAP")["changed"] and alice.get("/v1/vms").status == 200

        cluster.run("access", "directory", "set", "--user-filter", "(!(uid=alice))")
        assert alice.get("/v1/vms").status == 401 and refusal(ldap("alice")) == WRONG
        assert "are kept" in cluster.run("access", "directory", "set", "--kind", "ad", "--user-filter", "none").stderr
        for name in "A.IT", "EXAMPLE\\a.it", "alice@example.org", "a.it@example.org":
            assert "ldap-user:a.it, ldap-group:south, ldap-group:all-staff" in refusal(ldap(name), 403)
        assert refusal(ldap("alice@child.example.org")) == WRONG, "two domains have an alice"


def set_up(api, user, password, setup_code, where="host1", **form):
    """Returns the secret and the answer."""
    secret = send(api, user, "", second_factor="offer", **form).json()["secret"]
    return secret, send(api, user, password, where, second_factor="on", secret=secret, code=code_of(secret), setup_code=setup_code, **form)


def setup_code(cluster, who, *options):
    return cluster.json("access", "factor", "setup-code", who, *options)["setup_code"]


@pytest.mark.hosts(1)
def test_a_required_second_factor_needs_a_setup_code(lab, cluster):
    api = Api(cluster)
    anna, ben = (cluster.json("access", "user", "add", *words)["password"] for words in (("anna", "--role=administrator"),
                                                                                         ("ben", "--role=viewer")))
    annas, bens, token = client_of(api, send(api, "anna", anna)), client_of(api, send(api, "ben", ben)), api.client(api.token("ci"))
    for dry_run in ["--dry-run"], []:
        assert annas.get("/v1/vms").status == 200
        done = cluster.run("settings", "set", "second_factor=owner", *dry_run)
        said = " ".join((done.stdout + done.stderr).split())
        assert all(part in said for part in ("ends 1 login ", "local:anna", "tokens (1)", "single sign-on", "Cockpit")), said
        assert "local:ben" not in said
    assert [client.get("/v1/vms").status for client in (annas, bens, token)] == [401, 200, 200]
    assert bens.post("/v1/tokens", {"name": "mine", "role": "viewer"}).status == 403
    cluster.run("project", "add", "web")
    for dry_run in ["--dry-run"], []:
        said = " ".join(cluster.run("access", "grant", "add", "local:ben", "owner", "--project", "web", *dry_run).stderr.split())
        assert "needs a setup code" in said and "ends 1 login" in said, said
    assert "needs a setup code" in cluster.run("access", "user", "add", "cleo", "--role", "administrator").stderr
    cluster.run("access", "user", "remove", "cleo")
    assert "password alone" in cluster.run("settings", "set", "second_factor=off").stderr
    assert bens.get("/v1/vms").status == 401, "the login has ended for good"
    cluster.run("settings", "set", "second_factor=owner")
    assert bens.get("/v1/vms").status == 401 and not cluster.json("access", "login", "list")["logins"]

    for form in {}, {"new_password": "the thief's"}, {"second_factor": "off"}:
        answer = send(api, "anna", anna, **form)
        assert answer.json() == {"needs_setup": True} and "Set-Cookie" not in answer.headers
    assert refusal(send(api, "anna", "a guess")) == WRONG
    assert "needs a setup code" in refusal(set_up(api, "anna", anna, "")[1], 403)
    replaced, code, bens_code = (setup_code(cluster, who) for who in ("local:anna", "local:anna", "local:ben"))
    for verb in "setup-code", "reset":
        assert "setup_code" not in cluster.json("access", "factor", verb, "local:anna", "--dry-run")
    for wrong in replaced, bens_code:
        assert "setup code is wrong" in refusal(set_up(api, "anna", anna, wrong)[1])
    recovery = set_up(api, "anna", anna, code.upper())[1].json()["recovery_codes"]
    assert "cannot remove" in refusal(send(api, "anna", anna, code=recovery[0], second_factor="off"), 403)
    annas = client_of(api, send(api, "anna", anna, code=recovery[0]))
    assert [(user["who"], user["by_setup_code"]) for user in annas.get("/v1/second-factors").json()["users"]] == [
        ("local:anna", True), ("local:ben", False)]
    for reset in ("factor", "reset", "local:anna"), ("user", "set", "anna", "--no-second-factor"):
        assert re.search("needs a setup code .* ends 2 logins", cluster.run("access", *reset, "--dry-run").stderr)
    wait_until(lambda: re.search("local:anna@host1 +access user set +done", cluster.run("op", "history").stdout), PATIENCE,
               "her own change")
    assert re.search("local:anna +yes, recovery codes: 9 +setup code", cluster.run("access", "factor", "list").stdout)
    assert "already" in cluster.run("access", "factor", "setup-code", "local:anna", check=False).stderr
    for bad in "anna", "user:anna", "ldap-group:x":
        assert "local:NAME" in cluster.run("access", "factor", "reset", bad, check=False).stderr
    cluster.run("access", "factor", "reset", "local:anna")
    assert annas.get("/v1/vms").status == 401 and "setup code is wrong" in refusal(set_up(api, "anna", anna, code)[1])
    assert "second_factor: owner" in cluster.run("export").stdout
    cluster.run("settings", "set", "second_factor=off")
    assert send(api, "anna", anna).status == 200


@pytest.mark.hosts(1)
def test_a_restore_requires_the_second_factor_last(lab, cluster, tmp_path):
    api = Api(cluster)
    laptop = Laptop(api, tmp_path)
    cluster.run("settings", "set", "second_factor=operator")
    cluster.run("project", "add", "saved")
    cluster.run("config", "save", "/srv/vms/saved")
    cluster.run("project", "remove", "saved")
    (lab.shared / "file").write_text("format: 1\nsettings: {second_factor: operator}\nprojects: {applied: {}}\n")
    for words in ("config", "restore", str(lab.shared / "saved"), "--yes"), ("apply", str(lab.shared / "file"), "--yes"):
        cluster.run("settings", "set", "second_factor=")
        cluster.run("access", "user", "remove", "rescue", check=False)
        password = cluster.json("access", "user", "add", "rescue", "--role=administrator")["password"]
        token = cookies_of(send(api, "rescue", password))["__Host-hvcluster"]
        laptop.log_in(token)
        laptop.run(*words)
        assert api.client(token).get("/v1/vms").status == 401
    assert {project["name"] for project in cluster.json("project", "list")["projects"]} == {"saved", "applied"}


@pytest.mark.hosts(1)
def test_a_recovery_requires_the_second_factor_before_its_restores(lab, cluster, tmp_path):
    add_tiny(cluster, "web", 8, 4)
    (lab.shared / "pw").write_text("correct horse\n")
    for line in ("storage add vms /srv/vms", "settings set second_factor=operator",
                 "backups target add nas /srv/vms/nas --password-file /srv/vms/pw", "backups job add n --all --schedule yearly",
                 "backups job run n --wait"):
        cluster.run(*line.split())
    wait_until(lambda: cluster.json("backups", "configurations").get("points"), PATIENCE, "the configuration is stored", step=1)
    subprocess.run(["cp", "-a", *(lab.shared / name for name in ("nas", "guest", "pw")), tmp_path], check=True)
    lab.down()
    lab.up(1)
    subprocess.run(["cp", "-a", tmp_path / "nas", tmp_path / "guest", lab.shared], check=True)
    api = Api(cluster)
    laptop = Laptop(api, tmp_path)
    recover = "recover", "/srv/vms/nas", "--password-file", str(tmp_path / "pw"), "--off", lab.name, "--yes"
    password = cluster.json("access", "user", "add", "rescue", "--role=administrator")["password"]
    laptop.log_in(cookies_of(send(api, "rescue", password))["__Host-hvcluster"])
    assert "would end your login" in laptop.run(*recover, status=4).stderr and not cluster.vms()
    laptop.log_in(cluster.json("access", "token", "add", "laptop", "--role=administrator")["token"])
    laptop.run(*recover)
    events = cluster.run("events").stdout
    assert events.index("second_factor") < events.index("restore")


@pytest.mark.hosts(1)
def test_a_pruning_caller_keeps_its_access_until_the_last_step(lab, cluster, tmp_path):
    def prune(settings, status=0):
        (lab.shared / "file").write_text(f"format: 1\ncluster: {lab.name}\n{settings}projects: {{red: {{}}}}\ngrants: {{}}\n")
        return laptop.run("apply", str(lab.shared / "file"), "--yes", "--prune", status=status)

    def grantees():
        return [grant["who"] for grant in cluster.json("access", "grant", "list")["grants"]]

    api = Api(cluster)
    laptop = Laptop(api, tmp_path)
    passwords = {name: cluster.json("access", "user", "add", name, "--role=administrator")["password"] for name in ("al", "me", "zed")}
    laptop.log_in(cookies_of(send(api, "me", passwords["me"]))["__Host-hvcluster"])
    assert "ends your login" in prune("settings: {second_factor: operator}\n", status=4).stderr and len(grantees()) == 3
    prune("")
    assert grantees() == []


@pytest.mark.hosts(2)
def test_an_entry_with_two_names_is_one_user(lab, cluster):
    def ldap(user, password=PASSWORD, where="host1", **form):
        return send(api, user, password, where, source="ldap", **form)

    api = Api(cluster)
    for who, role in ("zwei", "operator"), ("twin", "administrator"), ("noid", "viewer"):
        cluster.run("access", "grant", "add", f"ldap-user:{who}", role, "--cluster")
    with Directory(api) as directory:
        directory.set()
        first = client_of(api, ldap("two"))
        assert first.get("/v1/session").json()["role"] == "operator", "twin is also the name of others"
        cluster.run("access", "login", "remove", "ldap-user:zwei")
        assert first.get("/v1/vms").status == 401 and ldap("noid").status == 200
        assert "entryUUID" in refusal(set_up(api, "noid", PASSWORD, "", source="ldap")[1], 409)
        assert "entryUUID" in cluster.run("access", "factor", "setup-code", "ldap-user:noid", check=False).stderr

        secret, answer = set_up(api, "zwei", PASSWORD, "", source="ldap")
        assert ldap("two").json() == {"needs_code": True} and "entryUUID" in refusal(ldap("noid"), 409)
        code = code_of(secret, 30)
        assert ldap("two", code=code).status == 200 and "used already" in refusal(ldap("zwei", where="host2", code=code))

        pending = setup_code(cluster, "ldap-user:bob")
        cluster.run("config", "save", "/root/saved")
        lab.exec("host1", "env", "HVCLUSTER_STATE_DIR=/var/lib/hvcluster", "hvcluster", "debug", "bundle", "/root/bundle.tar.gz")
        lab.exec("host1", "sh", "-c", "cd /root; tar xzf bundle.tar.gz; hvcluster replay $(find . -name replay.history)")
        shown = lab.exec("host1", "sh", "-c", """zcat /root/bundle.tar.gz | strings; hvcluster export
            for words in 'access factor list' 'op history' events; do hvcluster $words --json; done""").stdout
        assert not [text for text in (secret, pending, hashlib.sha256(pending.replace("-", "").encode()).hexdigest()) if text in shown]
        cluster.run("access", "directory", "remove")
        directory.set()
        assert ldap("two").json() == {"needs_code": True}
    assert "latest login" in cluster.run("access", "factor", "reset", "ldap-user:two").stderr, "while the directory is down"
    assert "second factor of ldap-user:two" in cluster.run("config", "restore", "/root/saved", "--yes").stdout
    with Directory(api) as directory:
        directory.set()
        assert ldap("zwei", code=answer.json()["recovery_codes"][0]).status == 200
        check_brake_of_spellings(api, directory)


def check_brake_of_spellings(api, directory):
    def statuses(*names):
        return [send(api, name, "a guess", source="ldap").status for name in names]

    directory.set(kind="ad")
    for user in "direct", "nobody":
        assert 429 in statuses(*(f"X{n}\\{user}" for n in range(8)))
    statuses(*["alice@example.org", "a.it@example.org"] * 3)
    time.sleep(2)  # the next failure makes the wait longer
    assert 429 in statuses("a.it", "a.it")
    assert refusal(send(api, "alice@example.org", PASSWORD, source="ldap")) == WRONG, "the wait would show whose name it is"


@pytest.mark.hosts(1)
def test_a_slow_directory_leaves_room_for_local_users(lab, cluster):
    api = Api(cluster)
    password = cluster.json("access", "user", "add", "root", "--role", "administrator")["password"]
    cluster.run("access", "grant", "add", "ldap-user:alice", "viewer", "--cluster")
    with Directory(api) as directory, ThreadPoolExecutor(8) as pool:
        directory.set(server_timeout="30s")
        directory.process.send_signal(signal.SIGSTOP)
        logins = [pool.submit(send, api, name, PASSWORD, source="ldap") for name in ["alice"] * 4]
        time.sleep(4)  # longer than the default time limit
        for answer in [pool.submit(send, api, "bob", PASSWORD, source="ldap") for _ in range(4)]:
            assert "the directory is slow" in refusal(answer.result(), 503)
        assert send(api, "root", password).status == 200 and not any(login.done() for login in logins)
        directory.process.send_signal(signal.SIGCONT)
        assert [login.result().status for login in logins] == [200] * 4


@pytest.mark.hosts(1)
def test_a_mailing_list_gives_no_role_in_a_domain(lab, cluster):
    def groups(user):
        return {name.removeprefix("ldap-group:") for name in cluster.json("access", "directory", "lookup", user)["groups"]}

    api = Api(cluster)
    cluster.run("access", "grant", "add", "ldap-group:admins", "administrator", "--cluster")
    with Directory(api) as directory:
        directory.set()
        assert groups("listed") == {"news", "admins", "printers"}, "plain LDAP knows no mailing lists"
        directory.set(kind="ad")
        assert (groups("listed"), groups("direct"), groups("hidden")) == ({"printers"}, {"admins"}, {"team"})
        assert [send(api, user, PASSWORD, source="ldap").status for user in ("direct", "listed", "hidden")] == [200, 403, 403]


@pytest.mark.hosts(1)
def test_a_bad_directory_gives_the_cause(lab, cluster):
    api = Api(cluster)
    password = cluster.json("access", "user", "add", "root", "--role", "administrator")["password"]
    cluster.run("access", "grant", "add", "ldap-user:alice", "viewer", "--cluster")
    with Directory(api, certified="DNS:other.example") as directory:
        for url in directory.url, directory.starttls_url:
            said = directory.set(url, check=False).stderr
            assert "another name" in said and "does not match subjectAltName" in said
    with Directory(api) as directory:
        closed = f"ldaps://{directory.address}:1637"
        for changed, cause in (({"ca_file": "none"}, "not trusted"), ({"ca_file": "/srv/vms/api-ca.pem"}, "not trusted"),
                               ({"bind_dn": f"cn=Bob,{BASE}"}, "Invalid credentials"), ({"base": f"ou=x,{BASE}"}, "No such object"),
                               ({"user_filter": "(a=b))(c=d"}, "brackets"), ({"user_filter": "(a)"}, "Bad search filter")):
            assert cause in directory.set(check=False, **changed).stderr
        assert "refuses the connection" in directory.set(closed, directory.url).stderr
        assert "--bind-password-file" in cluster.run("access", "directory", "set", "--url", directory.starttls_url, check=False).stderr
        assert send(api, "alice", PASSWORD, source="ldap").status == 200, "by the second server"
        directory.set(directory.url, directory.starttls_url)
        directory.process.send_signal(signal.SIGSTOP)
        assert refusal(send(api, "alice", PASSWORD, source="ldap"), 503).count("does not answer in time") == 2
    for _ in range(7):
        assert f"{directory.url} refuses the connection" in refusal(send(api, "alice", PASSWORD, source="ldap"), 503)
    assert send(api, "root", password).status == 200
    with Directory(api):  # with a new certificate
        assert "(TLS: " in cluster.run("access", "directory", "lookup", "alice", check=False).stderr
        assert refusal(send(api, "alice", PASSWORD, source="ldap"), 503).endswith("an own CA needs --ca-file")
        assert "an own CA needs --ca-file (TLS: " in lab.run("logs", "host1", "clusterd")


def check_trust(domain):
    domain.certify("other")
    for url in "ldap://127.0.0.1", "ldaps://127.0.0.1":
        said = domain.set("other", url=url, check=False).stderr
        assert "issuer is unknown" in said or "unable to get local issuer" in said, "GnuTLS's words, or OpenSSL's"
        domain.set("root", url=url)
        domain.set("issuing", url=url)


def check_names(api, domain):
    def user_of(typed):
        answer = send(api, typed, DOMAIN_PASSWORD, source="ldap")
        return answer.json()["user"] if answer.status == 200 else refusal(answer)

    domain.change("alice", "userPrincipalName", "a.smith@mail.example")
    for typed in "alice", "EXAMPLE\\alice", "a.smith@mail.example", "ALICE@Example.org":
        assert user_of(typed) == "alice"
    assert [user_of(typed) for typed in ("alice@mail.example", "alice@org", "alice@", "@example.org", "al*@example.org")] == [WRONG] * 5
    assert api.cluster.json("access", "directory", "lookup", "administrator@example.org")["user"] == "ldap-user:Administrator"


def check_refusals(api, domain):
    cluster, wrong = api.cluster, send(api, "alice", "a guess", source="ldap")
    states = "protected", "disabled", "expired", "locked", "password-expired", "smart-card", "workstations"
    for user in states:
        domain.db.newuser(user, DOMAIN_PASSWORD)
    domain.db.add_remove_group_members("Protected Users", ["protected"])
    domain.db.setexpiry("(sAMAccountName=alice)", 86400)
    for user, attribute, value in (("disabled", "userAccountControl", 0x202), ("expired", "accountExpires", 130 * 10**15),
                                   ("locked", "lockoutTime", (int(time.time()) + 11644473600) * 10**7),
                                   ("password-expired", "pwdLastSet", 0), ("smart-card", "userAccountControl", 0x40200),
                                   ("workstations", "userWorkstations", "desk1")):
        domain.change(user, attribute, value)
    for user in states:
        assert cluster.json("access", "directory", "lookup", user)["account_states"] == [user]
    assert cluster.json("access", "directory", "lookup", "alice")["account_states"] == []
    assert "Protected Users" in cluster.run("access", "directory", "lookup", "protected").stderr
    assert "533: the account is disabled" in domain.set(account="disabled", check=False).stderr

    for user, cause in ("protected", "52f: an account restriction"), ("disabled", "533: "), ("expired", "701: "), ("locked", "775: "):
        answer = send(api, user, DOMAIN_PASSWORD, source="ldap")
        assert (answer.status, answer.body) == (401, wrong.body)
        assert re.search(f"ldap-user:{user} cannot log in: .*{cause}", cluster.lab.run("logs", "host1", "clusterd"))
    assert "has expired" in refusal(send(api, "password-expired", DOMAIN_PASSWORD, source="ldap"))
    assert send(api, "typed here by mistake", "a guess", source="ldap").body == wrong.body
    log = cluster.lab.run("logs", "host1", "clusterd")
    assert "no entry for the typed name" in log and "by mistake" not in log and "a guess" not in log


def check_primary_group(api, domain):
    cluster = api.cluster
    domain.db.newgroup("everybody")
    domain.db.add_remove_group_members("everybody", ["Domain Users"])
    assert "--primary-group" in cluster.run("access", "grant", "add", "ldap-group:Domain Users", "viewer", "--cluster").stderr
    assert "--primary-group" not in cluster.run("access", "grant", "add", "ldap-group:team", "viewer", "--cluster").stderr
    assert "primary group Domain Users" in cluster.run("access", "directory", "lookup", "bob").stderr
    assert send(api, "bob", DOMAIN_PASSWORD, source="ldap").status == 403
    assert "admits the whole domain" in cluster.run("access", "directory", "set", "--primary-group", "on").stderr
    bob = client_of(api, send(api, "bob", DOMAIN_PASSWORD, source="ldap"))
    assert {"Domain Users", "everybody"} <= set(bob.get("/v1/session").json()["groups"])
    assert re.search(r"this ends \d+ login", cluster.run("access", "directory", "set", "--primary-group", "off").stderr)
    assert bob.get("/v1/vms").status == 401
    assert "global catalog" in domain.set(url="ldaps://127.0.0.1:3269").stderr


@pytest.mark.hosts(1)
def test_a_domain_of_samba(lab, cluster):
    api = Api(cluster)
    cluster.run("access", "grant", "add", "ldap-group:admins", "administrator", "--cluster")
    with Domain(cluster) as domain:
        for user in "alice", "bob":
            domain.db.newuser(user, DOMAIN_PASSWORD)
        for group, kind, members in ("news", 0x8, ["bob"]), ("team", -0x7ffffffe, ["alice"]), ("admins", -0x7ffffffc, ["news", "team"]):
            domain.db.newgroup(group, grouptype=kind)
            domain.db.add_remove_group_members(group, members)
        check_trust(domain)
        assert set(cluster.json("access", "directory", "lookup", "alice")["groups"]) == {"ldap-group:team", "ldap-group:admins"}
        assert cluster.json("access", "directory", "lookup", "bob")["groups"] == []
        check_refusals(api, domain)
        check_names(api, domain)
        check_primary_group(api, domain)


def log_in(page, user, password, source=None):
    page.fill("User name", user)
    page.fill("Password", password)
    if source:
        page.fill("Account of", source)
    page.click("button", "Log in")


def set_up_second_factor(page, password):
    page.click("button", "Account")
    page.click("button", "Set up second factor")
    secret = page.find("field", "Key").get_attribute("value")
    judge_looks(page, "enrol")
    page.fill("Current password", password)
    page.fill("Code", code_of(secret))
    page.click("button", "Set up second factor")
    page.wait_text("Keep these recovery codes")
    judge_looks(page, "recovery")
    recovery = page.script("return [...document.querySelectorAll('li code')].map(e => e.innerText)")
    page.click("button", "Continue")
    return secret, recovery


@pytest.mark.hosts(1)
def test_the_page(lab, cluster):
    api = Api(cluster)
    password = cluster.json("access", "user", "add", "anna", "--role", "administrator")["password"]
    cluster.run("access", "grant", "add", "ldap-group:staff", "viewer", "--cluster")
    with Directory(api) as directory, api.inside(), Browser(api.url()) as page:
        page.driver.get(api.url() + "/#/settings?search=users")
        log_in(page, "anna", "a guess")
        page.wait_text(WRONG[1:], "alert")
        log_in(page, "anna", password)
        secret, recovery = set_up_second_factor(page, password)
        page.click("button", "Account")
        page.click("button", "Change password")
        for label, text in ("Current password", password), ("New password", "her own one"), ("New password again", "her own one"):
            page.fill(label, text)
        page.fill("Code", recovery[0])
        page.click("button", "Change password")
        page.click("button", "Continue")

        page.click("button", "Add user")
        page.fill("Name", "ben")
        press(page, "Add")
        page.find("dialog", "Password of ben")
        assert send(api, "ben", page.find("field", "Password").get_attribute("value")).status == 200
        press(page, "Close")
        choose(page, "user ben", "Disable")
        submit(page, "Disable")
        page.click("button", "Set up directory")
        for label, text in (("Kind", "ldap"), ("Servers", directory.url), ("Base DN", BASE), ("Bind DN", READER),
                            ("Bind password", READER_PASSWORD), ("The directory's CA", (directory.folder / "ca.pem").read_text())):
            page.fill(label, text)
        judge_looks(page, "directory")
        submit(page, "Save")
        page.click("button", "Look up user")
        page.fill("User name", "alice")
        press(page, "Look up")
        page.wait_text("ldap-group:Büro Süd", "dialog")
        press(page, "Close")
        page.wait_text("disabled", "table", "Users")
        judge_looks(page, "users")

        page.click("button", "Log out")
        page.find("field", "Account of")
        judge_looks(page, "password")
        log_in(page, "alice", PASSWORD)
        page.wait_text("as alice, viewer")
        page.click("button", "Account")
        page.find("button", "Set up second factor")
        assert not page.all("button", "Change password")
        page.click("button", "Back")
        page.click("button", "Log out")
        log_in(page, "anna", "her own one", "This cluster")
        page.fill("Code", code_of(secret, 30))
        page.click("button", "Log in")
        page.wait_text("as anna, administrator")


@pytest.mark.hosts(1)
def test_a_user_of_samba_must_set_up_a_second_factor(lab, cluster):
    api = Api(cluster)
    password = cluster.json("access", "user", "add", "anna", "--role", "administrator")["password"]
    cluster.run("access", "grant", "add", "ldap-group:admins", "administrator", "--cluster")
    with Domain(cluster) as domain:
        domain.db.newuser("alice", DOMAIN_PASSWORD)
        for group, member in ("team", "alice"), ("admins", "team"):
            domain.db.newgroup(group)
            domain.db.add_remove_group_members(group, [member])
        domain.set()
        with api.inside(), Browser(api.url()) as page:
            page.driver.get(api.url() + "/#/access")
            log_in(page, "anna", password, "This cluster")
            page.click("button", "Make setup code")
            page.fill("User", "ldap-user:alice")
            press(page, "Make code")
            page.find("dialog", "Setup code of ldap-user:alice")
            code = page.find("field", "Setup code").get_attribute("value")
            press(page, "Close")
            page.click("button", "Change requirement")
            page.fill("Required of", "Administrators")
            press(page, "Save")
            page.wait_text("You were logged out")

            log_in(page, "alice", DOMAIN_PASSWORD)
            page.wait_text("Your role requires a second factor")
            secret = page.find("field", "Key").get_attribute("value")
            judge_looks(page, "required")
            for typed, said in ("a guess", "etup code is wrong"), (code, "Keep these recovery codes"):
                page.fill("Setup code", typed)
                page.fill("Code", code_of(secret))
                page.click("button", "Set up second factor")
                page.wait_text(said)
            page.click("button", "Continue")
            page.wait_text("as alice, administrator")
            page.wait_text("setup code", "table", "Second factors")
            judge_looks(page, "factors")
            check_renaming(api, domain, secret)
            choose(page, "second factor of ldap-user:smith", "Reset second factor")
            press(page, "Reset second factor")
            page.wait_text("You were logged out")


def check_renaming(api, domain, secret):
    guid = domain.run("samba-tool", "user", "show", "alice", "--attributes=objectGUID", "-H", "private/sam.ldb", "-s", "etc/smb.conf")
    assert f"objectGUID: {api.cluster.json('access', 'directory', 'lookup', 'alice')['id']}" in guid
    domain.change("alice", "userPrincipalName", "smith@example.org")
    domain.change("alice", "sAMAccountName", "smith")
    domain.db.newuser("newcomer", DOMAIN_PASSWORD)
    domain.db.add_remove_group_members("team", ["newcomer"])
    domain.change("newcomer", "sAMAccountName", "alice")
    assert send(api, "alice", DOMAIN_PASSWORD, source="ldap", code=code_of(secret, 30)).json() == {"needs_setup": True}
    assert send(api, "smith", DOMAIN_PASSWORD, source="ldap", code=code_of(secret, 30)).status == 200
