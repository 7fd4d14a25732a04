# SPDX-License-Identifier: GPL-2.0-or-later
"""The firewall's commands, as an administrator and an owner use them. The guest is tiny, so the host sends the packets."""

import json

import pytest

from api import Api
from filtered import BOTH, keeper, tables
from labkit import PATIENCE, Cluster, Lab, wait_until

MAC, ADDRESS = "52:54:00:09:00:02", "10.9.0.2"
NOT_FOUND, NOT_PERMITTED = 3, 8
SSH, DENIED = "tcp/22,from=10.9.0.0/24", "udp/69"

pytestmark = pytest.mark.hosts(1)


class Owner:
    def __init__(self, cluster: Cluster) -> None:
        api = Api(cluster)
        self.client = api.client(api.token("ann", "owner", "--project", "red"))

    def run(self, line: str, status: int = 0) -> str:
        done = self.client.post("/v1/run", {"words": line.split()}).json()
        assert done["exit_status"] == status, (line, done)
        return str(done["errors" if status else "output"])


def add_vm(lab: Lab, cluster: Cluster, name: str, mac: str) -> None:
    [path] = lab.mkguest(name, tiny=True)
    file = lab.shared / f"{name}.xml"
    nic = f"<interface type='bridge'><mac address='{mac}'/><source bridge='br0'/><model type='virtio'/></interface>"
    file.write_text(file.read_text().replace("</devices>", nic + "</devices>"))
    cluster.run("vm", "add", path, "--stopped")


def knock(lab: Lab) -> None:
    """Nothing answers, so each connection is given up at once."""
    lab.exec("host1", "bash", "-c", f"""
        for port in 22 80; do timeout 0.2 bash -c "exec 3<>/dev/tcp/{ADDRESS}/$port"; done
        echo >/dev/udp/{ADDRESS}/69""")


def packets(answer: str) -> dict[str, int]:
    return {count["rule"]: count["packets"] for count in json.loads(answer)["groups"][0]["counts"]}


def has_nothing(lab: Lab) -> bool:
    return not tables(lab, "host1") and not keeper(lab, "host1")


@pytest.mark.telling
def test_an_administrator_and_an_owner_filter_a_vm(lab: Lab, cluster: Cluster) -> None:
    def admin(line: str) -> str:
        return str(cluster.run(*line.split()).stdout)

    # Without an address of its own the bridge takes the tap's, and then forgets its neighbours.
    lab.exec("host1", "sh", "-ec", f"""
        ip link add br0 address 02:00:00:00:09:01 up type bridge; ip address add 10.9.0.1/24 dev br0
        ip neighbour add {ADDRESS} lladdr {MAC} dev br0""")
    add_vm(lab, cluster, "db1", MAC)
    add_vm(lab, cluster, "theirs", "52:54:00:09:00:03")
    for line in ("project add red --tag db,web", "project add blue", "tag add db1,theirs db", "vm start db1 --wait"):
        admin(line)
    assert "No firewall groups" in admin("firewall list") and has_nothing(lab)

    assert "guards are on" in cluster.run("project", "assign", "red", "db1").stderr
    assert "'70000' is no port" in cluster.run("firewall", "add", "db", "--allow", "tcp/70000", check=False).stderr
    assert "VM theirs becomes closed" in admin("firewall add db --vm theirs --deny ping --dry-run")
    admin(f"firewall add db --tag db --allow {SSH} --allow ping")
    admin(f"firewall set db --remove-allow ping --deny {DENIED} --json")
    admin("firewall add blue:web --json")
    assert f"group db allows {SSH}" in admin("firewall explain db1 --from 10.9.0.1 tcp/22")
    assert not json.loads(admin("firewall explain db1 --from theirs ping --json"))["reaches"]
    assert "VMs db1, theirs become closed: all traffic but udp/53 to" in admin("firewall set db --allow udp/53,to=any --dry-run")
    assert "DHCP client" in admin("firewall explain db1 --from 10.9.0.9 udp/68")

    owner = Owner(cluster)
    owner.run("firewall add red:web --vm db1 --allow tcp/80 --json")
    owner.run("firewall set red:web --allow tcp/22")
    for line in ("firewall set db --allow any", "firewall remove db --force", "tag remove db1 db", "vm set db1 guard=off",
                 "nic set db1 1 guard=off", "project release db1"):
        owner.run(line, NOT_PERMITTED)
    for line in ("firewall show blue:web", "firewall explain db1 --from theirs ping", "firewall set red:web --vm theirs"):
        owner.run(line, NOT_FOUND)
    assert [(group["name"], group["names"], group["editable"]) for group in json.loads(owner.run("firewall list --json"))["groups"]] == [
        ("db", ["db1"], False), ("red:web", ["db1"], True)]
    assert "no rule of the administrators' groups" in owner.run("firewall explain db1 --from 10.9.0.1 tcp/80")
    assert json.loads(owner.run("firewall explain db1 --from 10.9.0.1 tcp/22 --json"))["reaches"]

    wait_until(lambda: "tcp/22" in packets(admin("firewall show red:web --json")), PATIENCE, "the owner's last rule is loaded")
    assert tables(lab, "host1") == BOTH
    knock(lab)
    counted = packets(admin("firewall show db --json"))
    assert counted[SSH] and counted[DENIED] and "VMs: db1, theirs" in admin("firewall show db")
    counted = packets(owner.run("firewall show red:web --json"))
    assert counted["tcp/22"] and not counted["tcp/80"], "the administrators' group drops what only the owner allows"
    assert not packets(owner.run("firewall show db --json")) and "theirs" not in owner.run("firewall show db")
    [nic] = json.loads(owner.run("firewall list --vm db1 --json"))["nics"]
    assert nic["mac"] == MAC and nic["dropped_in"] >= 2 and MAC in admin("firewall list --vm db1")

    assert "still has VMs" in cluster.run("firewall", "remove", "db", check=False).stderr
    owner.run("firewall remove red:web --force")
    for line in ("firewall remove db --force --json", "firewall remove blue:web", "vm set db1 guard=off"):
        admin(line)
    wait_until(lambda: has_nothing(lab), PATIENCE, "no table and no keeper")
