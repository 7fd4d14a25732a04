# SPDX-License-Identifier: GPL-2.0-or-later
"""The REST routes, the gate and access tokens, through the real daemon."""

import hashlib
import json
import os
import re
from urllib.parse import urlencode

import jsonschema
import pytest

from api import Api
from labkit import wait_until
from new_vms import KEY, prepare
from support import add_guests

ROLES = ("viewer", "operator", "administrator")
SMALL = {"memory": "64M", "disk": "64M", "stopped": True}


def done(answer, status=200):
    assert answer.status == status, answer.body
    return answer.json()


def operations(description):
    for path, methods in description["paths"].items():
        for method, operation in methods.items():
            yield method.upper(), path, operation


def assert_as_described(description, path, method, answer):
    schema = description["paths"][path][method]["responses"][str(answer.status)]["content"]["application/json"]["schema"]
    jsonschema.Draft202012Validator({**schema, "components": description["components"]}).validate(answer.json())


def workers(lab):
    return len(lab.exec("host1", "pgrep", "-x", "api-runner").stdout.split()) - 1


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_a_vms_life_by_rest(lab, cluster):
    prepare(lab, cluster)
    api = Api(cluster)
    admin = api.client(api.token("ci"))
    other = api.client(api.token("eye", "viewer"), "host2")
    description = done(other.get("/v1/openapi.json"))

    begun = admin.post("/v1/vms", {"name": "a", **SMALL, "ssh_key": [KEY]})
    done(begun, 202)
    assert_as_described(description, "/v1/vms", "post", begun)
    assert done(other.get(begun.headers["Location"] + "?wait=true"))["state"] == "done"
    assert admin.post("/v1/vms", {"name": "a", **SMALL}).error == (409, "EXISTS")
    assert "token:ci@host1" in cluster.run("events").stdout

    read = other.get("/v1/vms/a")
    assert_as_described(description, "/v1/vms/{vm}", "get", read)
    assert done(read)["memory"] == "64M" and read.json()["status"]["vm"]["state"] == "stopped"
    assert done(admin.request("PUT", "/v1/vms/a", read.json()))["changed"] is False
    assert done(admin.request("PATCH", "/v1/vms/a?dry_run=true", {"tags": ["x"]}))["steps"] and not cluster.vms()["a"]["tags"]
    assert done(admin.request("PATCH", "/v1/vms/a", {"tags": ["x"]}, {"If-Match": read.headers["ETag"]}))["tags"] == ["x"]
    for method, path in (("PATCH", "/v1/vms/a"), ("DELETE", "/v1/vms/a"), ("DELETE", "/v1/vms/a/disks/vda")):
        assert admin.request(method, path, {}, {"If-Match": read.headers["ETag"]}).status == 412
    assert done(other.get("/v1/vms/a?fields=tags")) == {"tags": ["x"]} and other.get("/v1/vms/a?fields=tgas").status == 400
    assert admin.request("PATCH", "/v1/vms/b", {}).error == (404, "NOT_FOUND")
    assert done(admin.request("PUT", "/v1/vms/b", {"memory": "64M", "disks": {"vda": "64M"}, "state": "stopped"}), 201)["name"] == "b"
    done(admin.request("PATCH", "/v1/vms/b", {"nics": ["br0"]}))
    kept = done(admin.request("PATCH", "/v1/vms/b", {"nics": []}))
    assert kept["nics"] and "keeps its interface 1" in str(kept["notices"])
    assert b"loses its interface" in admin.request("PATCH", "/v1/vms/b?prune=true", {"nics": []}).body
    pruned = done(admin.request("PATCH", "/v1/vms/b?prune=true&yes=true", {"nics": []}))
    assert not pruned["nics"] and len(pruned["steps"]) == 1

    first = done(other.get("/v1/vms?limit=1"))
    second = done(other.get(f"/v1/vms?limit=1&after={first['next']}"))
    assert [vm["name"] for vm in first["vms"] + second["vms"]] == ["a", "b"] and second["next"] is None
    assert other.get("/v1/tags", {"If-None-Match": other.get("/v1/tags").headers["ETag"]}).status == 304
    assert b"hvcluster_" in other.get("/metrics").body

    assert other.post("/v1/vms/a/start").error == (403, "NOT_PERMITTED")
    assert done(admin.post("/v1/vms/a/start", {"wait": True}))["changed"] and "a" in lab.guests()
    assert not done(admin.post("/v1/vms/a/start"))["changed"]
    assert admin.get("/v1/vms/a/screenshot").body[:4] in (b"\x89PNG", b"P6\n7")
    with admin.websocket("/v1/vms/a/display") as screen:
        assert screen.receive().startswith(b"RFB 003")
        cluster.run("access", "token", "remove", "ci")
        assert "BAD_TOKEN" in str(screen.rest()[0])
    assert admin.get("/v1/vms").error == (401, "BAD_TOKEN")


def example(parameter):
    """A value that names nothing."""
    schema = parameter.get("anyOf", [parameter])[0]
    return schema.get("enum", ["nothing"])[0]


def request_for(method, path, operation):
    """With an unknown object or a lone `timeout`, most commands end right behind the gate."""
    body = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
    known = {**{p["name"]: p["schema"] for p in operation["parameters"] if p["in"] == "query"}, **body.get("properties", {})}
    needed = [p["name"] for p in operation["parameters"] if p["in"] == "query" and p["required"]] + body.get("required", [])
    values = {name: ["help"] if name == "words" else example(known[name]) for name in needed}
    if "/-" in path and {"vm", "all"} <= set(known) or "/-" in path and {"vm", "tag"} <= set(known):
        values["vm"] = "nothing"
    if {"wait", "timeout"} <= set(known) and method != "GET":
        values["timeout"] = 1
    path = re.sub(r"{\w+}", "nothing", path)
    return (method, path, values) if body else (method, f"{path}?{urlencode(values)}", None)


@pytest.mark.hosts(1)
def test_every_route_with_every_role(cluster):
    api = Api(cluster)
    clients = {role: api.client(api.token(role, role)) for role in ROLES}
    clients["guests"] = api.client(api.token("guests", "viewer", "--guest-admin"))
    expired, revoked = api.client(api.token("brief", "administrator", "--valid", "10s")), api.client(api.token("gone"))
    assert expired.get("/v1/session").status == revoked.get("/v1/session").status == 200
    cluster.run("access", "token", "remove", "gone")
    wait_until(lambda: expired.get("/v1/session").status == 401, 30, "the token has expired")
    table = {row["name"]: row for row in cluster.json("help")["commands"]}
    routes = list(operations(done(clients["viewer"].get("/v1/openapi.json"))))
    assert {operation.get("x-command") for _, _, operation in routes} >= {name for name, row in table.items() if not row["local"]}

    def status(client, operation, method, path, body):
        if "101" not in operation["responses"]:
            return client.request(method, path, body).status
        with client.websocket(path) as socket:
            messages, code = socket.rest() if socket.status == 101 else ([], 4000 + socket.status)
            return 403 if "NOT_PERMITTED" in str(messages) else code - 4000

    for method, path, operation in sorted(routes, key=lambda route: route[1] == "/v1/api/disable"):
        if operation.get("security") == []:
            assert path.startswith(("/v1/login", "/health")) and "x-command" not in operation  # test_sso.py tries these
            continue
        request = request_for(method, path, operation)
        assert status(api.client(None), operation, *request) == 401, request
        for client in (expired, revoked):  # the daemon itself stops an address that fails too often
            assert status(client, operation, *request) in (401, 429), request
        row = table.get(operation.get("x-command"))
        least = ROLES.index(row["role"] if row and row["name"] not in ("vm notes", "vm console") else operation["x-role"])
        for name, client in clients.items():
            allowed = (name == "guests" and bool(row) and row["guest_admins"]) or ROLES.index(name.replace("guests", "viewer")) >= least
            if path == "/v1/api/disable" and allowed:
                continue  # its answer may not get out
            answer = status(client, operation, *request)
            assert (answer != 403) == allowed and answer not in (401, 429, 502), (name, request, answer)


@pytest.mark.hosts(1)
def test_files_are_the_callers_own(lab, cluster):
    prepare(lab, cluster)
    cluster.run("storage", "add", "vms", "/srv/vms")
    add_guests(lab, cluster, ["web"])
    api = Api(cluster)
    admin = api.client(api.token("ci"))

    done(admin.request("PUT", "/v1/vms/web/notes", {"file": "/etc/passwd"}))
    assert done(admin.get("/v1/vms/web/notes"))["notes"] == "/etc/passwd"
    assert admin.request("PUT", "/v1/vms/web/notes", {"text": "-"}).error == (400, "BAD_INPUT")
    with admin.websocket("/v1/run") as socket:
        socket.send({"words": ["vm", "notes", "web", "-"]})
        assert json.loads(socket.receive()) == {"input": True}
    wait_until(lambda: workers(lab) == 0, 60, "the command without its input has ended")
    assert done(admin.get("/v1/vms/web/notes"))["notes"] == "/etc/passwd"
    assert admin.post("/v1/images", {"name": "x.iso"}).error == (400, "USAGE")
    ran = done(admin.post("/v1/run", {"words": ["vm", "notes", "web", "--file", "/etc/passwd"]}))
    assert ran["exit_status"] == 7 and "root:" not in cluster.run("vm", "notes", "web").stdout
    words = {"words": ["vm", "notes", "web", "tried"]}
    for path, body in ("/v1/run?dry_run=true", words), ("/v1/run", words | {"dry_run": True}):
        assert admin.post(path, body).error == (400, "USAGE")
    assert "tried" not in cluster.run("vm", "notes", "web").stdout
    assert done(admin.post("/v1/run", {"words": ["config", "save", "/tmp/stolen"]}))["exit_status"] == 2
    assert admin.get("/v1/config/save").status == 200 and lab.exec("host1", "test", "-e", "/tmp/stolen", check=False).returncode
    assert admin.request("PUT", "/v1/vms/web/notes?file=x").error == (400, "USAGE")
    assert admin.post("/v1/vms/web,web/stop").error == (404, "NOT_FOUND")
    assert admin.request("PUT", "/v1/status").headers["Allow"] == "GET"
    for body, status in ((b"{", 400), (b"[]", 400), (b"[" * 100000, 400), (b" " * (2 << 20), 413), (b'{"wait": 1, "wait": 2}', 400)):
        assert admin.post("/v1/vms/web/stop", body).status == status
    assert done(admin.post("/v1/vms/web/start", '{"wait": true}'.encode("utf-16")))["changed"] is False

    image = os.urandom(3 << 20)
    with admin.connect() as stream:
        stream.sendall(admin.head("POST", "/v1/images?name=cut.raw&storage=vms", {"Content-Length": len(image)}) + image[:2 << 20])
    added = admin.post("/v1/images?name=whole.raw&storage=vms", image)
    assert added.json()["sha256"] == hashlib.sha256(image).hexdigest(), added.body
    wait_until(lambda: workers(lab) == 0, 60, "no worker is left")
    assert [image["name"] for image in done(admin.get("/v1/images"))["images"]] == ["whole.raw"]
    wait_until(lambda: not lab.exec("host1", "ls", "/run/hvcluster-api/work").stdout, 30, "no worker's folder is left")


@pytest.mark.hosts(1)
def test_a_worker_keeps_its_folder_when_the_runner_restarts(lab, cluster):
    api = Api(cluster)
    admin = api.client(api.token("ci"))
    with admin.websocket("/v1/run") as socket:
        lab.exec("host1", "kill", "-KILL", lab.exec("host1", "pgrep", "-ox", "api-runner").stdout.strip())
        wait_until(lambda: admin.get("/v1/session").status == 200, 60, "a new runner answers")
        socket.send({"words": ["config", "save", "saved"]})
        while '"write"' not in (message := str(socket.receive())):
            assert "exit_status" not in message
    wait_until(lambda: workers(lab) == 0, 60, "no worker is left")
    done(admin.get("/v1/session"))
    wait_until(lambda: not lab.exec("host1", "ls", "/run/hvcluster-api/work").stdout, 30, "no worker's folder is left")


def test_work_goes_on_without_its_caller_and_streams_do_not(lab, cluster):
    prepare(lab, cluster)
    api = Api(cluster)
    admin, viewer = api.client(api.token("ci")), api.client(api.token("eye", "viewer"))

    def follow():
        stream = viewer.connect()
        stream.sendall(viewer.head("GET", "/v1/events?follow=true&lines=1", {"Accept": "text/event-stream"}))
        seen = b""
        while b"data: {" not in seen:
            seen += stream.recv(4096)
        return stream

    with follow():
        assert lab.exec("host1", "pgrep", "-u", "hvcluster-worker").stdout
    wait_until(lambda: workers(lab) == 0, 30, "the stream's worker has ended")

    body = json.dumps({"memory": "64M", "disks": {"vda": "64M"}, "tags": ["x"], "state": "running"}).encode()
    with admin.connect() as stream:
        stream.sendall(admin.head("PUT", "/v1/vms/a", {"Content-Length": len(body)}) + body)
        wait_until(lambda: "a" in cluster.vms(), 60, "the work has begun", step=0.05)
    cluster.wait_running(["a"])

    with follow() as stream:
        lab.off("host2", "host3")
        while (data := stream.recv(4096)) and not data.endswith(b"0\r\n\r\n"):
            pass
    assert admin.get("/v1/vms").error == (503, "NO_QUORUM")


@pytest.mark.hosts(1)
def test_a_token_is_reported_extended_and_rotated(lab, cluster):
    api = Api(cluster)
    client = api.client(api.token("ci", "administrator", "--valid", "2s"))
    wait_until(lambda: client.get("/v1/vms").status == 401, 60, "the token expires")
    wait_until(lambda: "an access token has expired" in cluster.run("status", check=False).stdout, 60, "status warns")
    assert "token-expired" in cluster.run("metrics").stdout
    cluster.run("access", "token", "set", "ci", "--valid", "30d")
    assert "token rotate" in cluster.run("access", "token", "add", "ci", check=False).stderr
    second = client.with_token(done(client.post("/v1/tokens/ci/rotate", {"grace": "1h"}))["token"])
    listed = done(client.get("/v1/tokens/ci"))
    assert listed["valid_s"] == 30 * 86400 and listed["grace_wall_ms"]
    third = client.with_token(done(second.post("/v1/tokens/ci/rotate"))["token"])
    assert [each.get("/v1/vms").status for each in (client, second, third)] == [401, 401, 200]
    wait_until(lambda: "access token" not in str(cluster.status()["warnings"]), 60, "the warning ends")


@pytest.mark.hosts(1)
def test_items_hints_and_a_read_only_console_speak_the_apis_terms(lab, cluster):
    prepare(lab, cluster)
    api = Api(cluster)
    admin = api.client(api.token("ci"))
    description = done(admin.get("/v1/openapi.json"))
    body = {"memory": "65536K", "disks": {"vda": "8M"}, "nics": ["br0"], "state": "stopped"}
    item = done(admin.request("PUT", "/v1/vms/a", body), 201)
    assert item["mem_mib"] == done(admin.get("/v1/vms"))["vms"][0]["mem_mib"] == 64
    assert not done(admin.request("PUT", "/v1/vms/a", item))["changed"]
    assert admin.request("PATCH", "/v1/vms/a", {"mem_mib": 96}).status == 400
    assert done(admin.get("/v1/vms/a?" + urlencode({"like": json.dumps(body)}))) == body
    assert done(admin.get("/v1/vms/a?" + urlencode({"like": '{"memory": "1G"}'}))) == {"memory": "64M"}
    assert {admin.get("/v1/vms/a?" + urlencode({"like": bad})).status for bad in ("[", '{"password": "x"}', '{"name": "b"}')} == {400}

    done(admin.post("/v1/vms/a/snapshots", {"name": "s", "wait": True}), 201)
    mac = item["nics"][0]["mac"]
    for path, name, key, value in [("disks/{disk}", "disks/vda", "target", "vda"), ("nics/{nic}", "nics/1", "mac", mac),
                                   ("nics/{nic}", f"nics/{mac.upper()}", "number", 1),
                                   ("snapshots/{snapshot}", "snapshots/s", "name", "s")]:
        answer = admin.get(f"/v1/vms/a/{name}")
        assert done(answer)[key] == value
        assert_as_described(description, "/v1/vms/{vm}/" + path, "get", answer)
    assert admin.get("/v1/vms/a/disks/vdz").error == (404, "NOT_FOUND")
    error = done(admin.request("DELETE", "/v1/vms/a?delete_disks=true"), 400)["error"]
    assert "=true" in error["hint"] and "--" not in error["hint"] + error["text"], error

    cluster.run("vm", "start", "a", "--wait")
    with api.client(api.token("op", "operator")).websocket("/v1/vms/a/console") as console:
        console.send(b"root\r")
        while isinstance(message := console.receive(), bytes):
            pass
        assert "your keys are dropped" in json.loads(message)["error"]["text"]
