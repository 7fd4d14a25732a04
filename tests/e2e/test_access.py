"""Viewers and operators: real users and groups of a host."""

import json

import pytest

from support import add_guests, assert_once

NOT_PERMITTED = 8
PROGRAM = "/tmp/hvcluster"  # a copy, because other users may not be able to read the build


def assert_permitted_is_true(run, user):
    """`permitted` of the status agrees with clusterd, for commands about objects that do not exist."""
    permitted = json.loads(run(user, PROGRAM, "status", "--json").stdout)["permitted"]
    everything = json.loads(run("root", PROGRAM, "status", "--json").stdout)["permitted"]
    assert set(permitted) < set(everything)
    arguments = {"vm lock": ["9", "why"], "vm exec": ["9", "true"], "vm screenshot": ["9", "-"], "fence test": ["9", "9"],
                 "op list": [], "node list": [], "host list": []}
    script = ""
    for title in {*permitted, "vm start", "vm start --force", "vm show --xml", "vm exec", "vm remove", "node drain"}:
        rest = arguments.get(title, ["9"] if title.startswith(("vm ", "node ", "host ", "disk ", "nic ", "op ")) else [])
        script += f"{PROGRAM} {title} {' '.join(rest)} >&2; [ $? = {NOT_PERMITTED} ] || echo {title}\n"
    assert set(run(user, "sh", "-c", script).stdout.splitlines()) == set(permitted)


@pytest.mark.telling
def test_roles_of_real_users(lab, cluster):
    def run(user, *words):
        # The user's login, so that the login of whoever runs the tests is not inherited.
        script = 'echo "$(id -u "$0")" >/proc/self/loginuid; exec setpriv --reuid "$0" --regid "$0" --init-groups "$@"'
        return lab.exec("host1", "sh", "-c", script, user, *words, check=False)

    def allowed(user, *words):
        done = run(user, PROGRAM, *words)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def refused(user, why, *words):
        done = run(user, PROGRAM, *words)
        assert done.returncode == NOT_PERMITTED and why in done.stderr, done.stderr

    lab.exec("host1", "sh", "-ec", f"""install -m 755 $(command -v hvcluster) {PROGRAM}
        groupadd hv-look; groupadd hv-ops; useradd -U -G hv-look vera; useradd -U -G hv-ops otto; useradd -U sam
        echo 'sam ALL=(root) NOPASSWD: {PROGRAM}' >/etc/sudoers.d/sam""")
    add_guests(lab, cluster, ["web"])
    refused("vera", "set viewers=GROUP", "status")
    cluster.run("set", "viewers=hv-look")
    assert "no group 'hv-ops' on this host" in cluster.run("set", "operators", "hv-ops", host="host2").stderr
    cluster.wait_settled()

    refused("sam", "not in the group 'hv-look'", "status")
    refused("sam", "sudo adduser sam hv-look", "status")
    assert json.loads(allowed("vera", "status", "--json"))["role"] == "viewer"
    assert "web" in allowed("vera", "vm", "explain", "web")
    allowed("vera", "vm", "notes", "web")
    refused("vera", "not in the group 'hv-ops'", "vm", "stop", "web")
    for words in (["fence", "list", "--json"], ["node", "show", "host2", "--json"]):
        address = f'"{lab.bmc("host2")["ip"]}"'
        assert address in cluster.run(*words).stdout and address not in allowed("otto", *words)

    allowed("otto", "node", "drain", cluster.vms()["web"]["node"], "--wait")
    assert_once(lab, cluster, ["web"])
    for words in (["vm", "show", "web", "--xml"], ["vm", "add", "/srv/vms/web.xml"], ["set", "operators=sam"],
                  ["fence", "confirm", "host2", "--yes"], ["upgrade", "restart"], ["site", "token"], ["vm", "notes", "web", "x"]):
        refused("otto", "only root", *words)

    cluster.run("set", "guest_admins=hv-look")
    assert json.loads(allowed("vera", "status", "--json"))["guest_admin"]
    for user in ("vera", "otto"):
        assert_permitted_is_true(run, user)
    allowed("otto", "vm", "stop", "web", "--force", "--wait", "--reason", "ticket 42")
    assert "otto@host1: ticket 42" in allowed("vera", "vm", "list")

    done = run("sam", "sudo", "-n", PROGRAM, "set", "operators=")
    assert done.returncode == 0, done.stderr
    refused("otto", "role operator", "vm", "stop", "web")
    events = allowed("vera", "events", "-n", "100")
    assert "otto@host1" in events and "sam as root@host1" in events

    def actor(login, *words):
        lab.exec("host1", "sh", "-c", 'echo "$0" >/proc/self/loginuid; exec "$@"', login, *words, PROGRAM, "set", "viewers=hv-look")
        return cluster.json("events", host="host1")["events"][-1]["cause"]
    no_login = str(2 ** 32 - 1)
    for login in ("0", no_login):
        assert actor(login, "env", "SUDO_USER=otto") == "requested by root@host1"
    assert actor(lab.exec("host1", "id", "-u", "vera").stdout.strip(), "env", "SUDO_USER=otto") == "requested by vera as root@host1"
    service = ["setpriv", "--reuid", "sam", "--regid", "sam", "--init-groups", "sh", "-c", 'sudo -n "$@"; exit', "sh"]
    assert actor(no_login, *service) == "requested by sam as root@host1"
