#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Renews the manual's samples of output from a new lab. Needs root and a build.

A sample is the indented block below `<!-- sample: NAME -->` in README.md, the guide or the reference. The scenes here type its commands,
and the whole block is replaced. Progress lines are left out, and the cluster and its network get the manual's name and addresses.
No page is changed unless every scene succeeds.
"""

import os
import pty
import re
import shutil
import subprocess
import sys
import textwrap
from pathlib import Path

from labkit import PATIENCE, TOP, Cluster, Lab, LabError, wait_until

BLOCK = re.compile(r"^(<!-- sample: (.+) -->\n\n)(?:\n*    .*\n)+", re.M)
PROGRESS = re.compile(r"^.*(: \d+ %|: \d+ of \d+|: pass \d+, .*)\n", re.M)  # a real terminal draws a bar, and erases it
REPEATED = re.compile(r"^(.+\n)\1+", re.M)  # a step that takes long is told again
COLUMNS = 120
NETWORK, LAB_NETWORK = "10.0.0.", "10.77.0."
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIANjKmPAQTnSS7vvnjQfZfnYt+bd60W3lhMJyXombVs+ admin@example"


class Terminal:
    """Types commands in the lab's hosts, and keeps what an administrator would see."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.cluster = Cluster(lab)
        self.samples: dict[str, str] = {}

    def show(self, name: str, *commands: str, prompt: str = "host1#", setup: str = "") -> None:
        """host1 also stands in for a laptop or a guest, with their `prompt`. `setup` is typed unseen before each command."""
        self.samples[name] = "".join(f"{prompt} {command}\n{self.type(setup + command)}" for command in commands)
        print(f"--- {name}\n{self.samples[name]}", end="", flush=True)

    def type(self, command: str, host: str = "host1") -> str:
        """Output goes to a terminal, so that long lines are wrapped. Input does not, so nothing is asked."""
        ours, theirs = pty.openpty()
        words = "env", "--chdir=/root", f"COLUMNS={COLUMNS}", "TERM=dumb", "timeout", 2 * PATIENCE, "bash", "-c", \
            command.replace(NETWORK, LAB_NETWORK)
        with self.lab.start(host, *words, stdout=theirs, stderr=theirs) as process, open(ours, "rb", buffering=0) as screen:
            os.close(theirs)
            printed = b""
            try:
                while data := screen.read(4096):
                    printed += data
            except OSError:  # how a terminal tells of its end
                pass
        text = "".join(line.rstrip().split("\r")[-1] + "\n" for line in printed.decode().rstrip().split("\n") if printed)
        if process.returncode:
            raise LabError(f"{host}# {command}\nexit status {process.returncode}\n{text}")
        text = REPEATED.sub(r"\1", PROGRESS.sub("", text))
        text = re.sub(rf"({re.escape(LAB_NETWORK)}\S+)  ", r"\1   ", text)  # keeps a table's columns, as NETWORK is shorter
        return re.sub(rf"([Cc]luster:?) {re.escape(self.lab.name)}\b", r"\1 lab", text).replace(LAB_NETWORK, NETWORK)

    def run(self, *commands: str) -> None:
        for command in commands:
            self.type(f"hvcluster {command}")
        self.cluster.wait_settled()


def prepare_host(lab: Lab, host: str) -> None:
    """What plan.md asks for. A lab's host loses it at each boot."""
    lab.exec(host, "sh", "-ec", "ip link add br0 up type bridge; mkdir -p /srv/backup /srv/vms/.backup /srv/fast /srv/vms/.fast; "
             "mount --bind /srv/vms/.backup /srv/backup; mount --bind /srv/vms/.fast /srv/fast; mkdir -p /var/local/vms")


def prepare_guest(t: Terminal) -> None:
    """Waits until web1 has booted, and gives its agent a file system to freeze."""
    host = t.cluster.vms()["web1"]["node"]
    t.lab.wait_agent(host, "web1")
    t.lab.guest_output(host, "web1", "killall recorder; mkdir -p /data && mke2fs /dev/vda2 && mount -t ext4 /dev/vda2 /data")


def fencing(t: Terminal) -> None:
    t.cluster.protect()
    t.run("pki init", "token")  # the hosts of a lab answer `check` only after a first token
    t.show("fence test", "hvcluster fence test --all")
    t.show("storage add", "hvcluster storage add vms /srv/vms")
    t.run("settings set vm_folder /srv/vms")


def first_vm(t: Terminal) -> None:
    for host in t.lab.hosts:
        prepare_host(t.lab, host)
    subprocess.run([TOP / "tests/lab/guest/cloud-image", "recorder", t.lab.shared / "cloud.qcow2"], check=True)
    t.type(f"mv /srv/vms/cloud.qcow2 ~; mkdir -p ~/.ssh; echo {KEY} >~/.ssh/id_ed25519.pub")
    wait_until(lambda: "Warnings" not in t.type("hvcluster status"), PATIENCE, "a status without warnings")
    t.show("first status", "hvcluster status")
    t.show("drill", "hvcluster drill host3 --yes --wait")
    prepare_host(t.lab, "host3")
    wait_until(lambda: "no findings" in t.type("hvcluster check /srv/vms; true"), PATIENCE, "a check without findings")
    t.show("check", "hvcluster check /srv/vms")
    t.show("vm create", "hvcluster vm create web1 --memory 1G --disk 20G --net br0 \\\n"
           "           --image ~/cloud.qcow2 --user admin --ssh-key ~/.ssh/id_ed25519.pub --wait")
    t.cluster.wait_settled()
    t.show("first vm list", "hvcluster vm list")
    for name, host in {"db1": "host1", "web2": "host2", "mail": "host3"}.items():  # without a guest, and so without an agent
        t.run(f"vm create {name} --memory 2G --disk 40G --host {host} --wait", f"vm set {name} freeze=off")
    prepare_guest(t)
    t.show("vm migrate", "hvcluster vm migrate web1 host3 --wait")


def failover(t: Terminal) -> None:
    t.cluster.wait_settled()
    t.show("status", "hvcluster status")
    t.show("vm list", "hvcluster vm list")
    t.show("what-if lose", "hvcluster what-if lose host3")
    t.lab.off("host3")
    t.cluster.wait_node("host3", "offline")
    t.cluster.wait_running(["web1", "mail"])
    t.show("report failover", "hvcluster report failover")
    t.show("status after failover", "hvcluster status")
    t.show("host power", "hvcluster host power on host3 --wait")
    t.cluster.wait_node("host3", "online")
    prepare_host(t.lab, "host3")
    t.show("vm history", "hvcluster vm history web1")


def vms(t: Terminal) -> None:
    prepare_guest(t)
    t.show("vm set", "hvcluster vm set web1 memory=2G vcpus=2")
    t.show("disk add", "hvcluster disk add web1 40G", "hvcluster disk resize web1 vdb +20G")
    t.show("snapshot create", "hvcluster vm snapshot create web1 clean --wait", "hvcluster vm snapshot list web1")
    t.show("snapshot revert", "hvcluster vm snapshot revert web1 clean --wait")
    prepare_guest(t)
    t.run("vm snapshot remove web1 clean --wait", "vm create debian --image ~/cloud.qcow2 --net br0 --stopped --wait")
    t.show("vm template", "hvcluster vm template debian")
    t.show("vm clone", "hvcluster vm clone debian web4 --disk 40G --ssh-key ~/.ssh/id_ed25519.pub --wait")
    t.show("vm remove", "hvcluster vm remove web4 --delete-disks --yes --wait")
    t.show("trash restore", "hvcluster trash restore web4")
    t.run("vm remove web4 --delete-disks --yes --wait")


def storage_and_networks(t: Terminal) -> None:
    t.show("storage local", "hvcluster storage add own /var/local/vms --local")
    t.run("storage add fast /srv/fast")
    t.show("disk move", "hvcluster disk move web1 vdb fast --wait")
    t.show("storage list", "hvcluster storage list")
    t.show("image add", "hvcluster image add ~/cloud.qcow2")
    t.show("network add", "hvcluster network add lan --bridge br0")
    t.show("nic add", "hvcluster nic add web2 lan")
    t.show("network list", "hvcluster network list")


def placement_and_maintenance(t: Terminal) -> None:
    t.show("vm explain", "hvcluster vm explain db1")
    t.show("balance", "hvcluster balance")
    t.show("host drain", "hvcluster host drain host2 --wait")
    t.show("host resume", "hvcluster host resume host2 --wait")
    for host in t.lab.hosts:  # a lab's host cannot use apt
        t.type("echo '#!/bin/sh' >/etc/hvcluster/update; chmod +x /etc/hvcluster/update", host)
    t.cluster.wait_settled()
    t.show("roll", "hvcluster roll --dry-run")
    t.show("rule add", "hvcluster rule add spread apart web1,web2", "hvcluster rule list")
    t.cluster.wait_settled()
    t.show("disarm", "hvcluster disarm", "hvcluster arm")
    t.cluster.wait_settled()
    t.show("quorum", "hvcluster quorum")
    t.show("upgrade", "hvcluster upgrade")


def backups(t: Terminal) -> None:
    t.show("target add", "hvcluster backups target add nas /srv/backup")
    t.show("vm backup", "hvcluster vm backup web1 --wait")
    t.show("backups list", "hvcluster backups list web1")
    t.show("job add", "hvcluster backups job add nightly --all --schedule 02:30 --keep-daily 7 --keep-weekly 4")
    t.run("backups job run nightly --wait")
    t.show("backups status", "hvcluster backups status")
    t.show("backups test", "hvcluster backups test web1 --screenshot web1.png")
    t.show("backups verify", "hvcluster backups verify web1 --wait")
    t.show("backups usage", "hvcluster backups usage")
    t.show("recover", "hvcluster recover nas --if-lost")
    t.show("restore as", "hvcluster vm restore web1 --as web1-old --wait")
    t.show("restore replace", "hvcluster vm restore web1 --replace --stop --start --wait")
    prepare_guest(t)
    t.show("restore many", "hvcluster backups restore web1 db1 --replace --stop --start --dry-run")


def replicas(t: Terminal) -> None:
    t.run("vm create db --memory 1G --disk 20G --storage own --host host1 --wait")
    t.show("replica add", "hvcluster replica add db host2 --max-loss 3m --wait")
    wait_until(lambda: t.cluster.vms()["db"]["protection"] == "protected", PATIENCE, "db protected")
    wait_until(lambda: not t.cluster.json("replica", "list", "db")["vms"][0]["text"], PATIENCE, "a replica without a remark")
    t.show("replica list", "hvcluster replica list db")
    t.show("replica what-if", "hvcluster what-if lose host1")


def laptop(t: Terminal, name: str, *commands: str) -> None:
    t.show(name, *commands, prompt="laptop$", setup="export PATH=$PATH:~ LANG=C.UTF-8; TOKEN=$(cat ci.token); ")


def remote_api(t: Terminal) -> None:
    for client in "hvcluster-remote", "hvcluster-inventory":
        shutil.copy(TOP / "api" / client, t.lab.shared)
        t.type(f"mv /srv/vms/{client} ~")
    t.show("api enable", "hvcluster api enable --address 10.0.0.50/24 --name cluster.example.org")
    answers = "hvcluster api ca >ca.pem && curl -s --cacert ca.pem https://10.0.0.50:8443/health && echo answered; true"
    wait_until(lambda: "answered" in t.type(answers), PATIENCE, "the API at the cluster's address")
    t.cluster.wait_settled()
    t.show("api token", "hvcluster access token add ci --role operator >ci.token")
    t.show("token set", "hvcluster access token set ci --valid 90d")
    t.show("token rotate", "hvcluster access token rotate ci --grace 1h >ci.token")
    laptop(t, "curl", "curl --cacert ca.pem -H \"Authorization: Bearer $TOKEN\" 'https://10.0.0.50:8443/v1/vms/web1?fields=memory,vcpus'")
    t.show("token add", "hvcluster access token add alice --role administrator >alice.token")
    laptop(t, "remote login", "hvcluster-remote login https://10.0.0.50:8443 --ca ca.pem <alice.token")
    laptop(t, "remote command", "hvcluster-remote host list")
    t.run("tag add web1,web2 web")
    laptop(t, "inventory", "ansible -i ./hvcluster-inventory tag_web --list-hosts")
    t.show("provider show", "hvcluster access provider show")
    t.show("sso grant", "hvcluster access grant add group:ops viewer --cluster")
    t.show("grant list", "hvcluster access grant list")


def guest_fencing(t: Terminal) -> None:
    t.run("vm create db2 --memory 1G --disk 20G --wait")
    t.show("fence token", "hvcluster access token add db-fence --role operator --vm db1 --vm db2 --valid 365d >db-fence.token")
    t.show("fence_redfish", "fence_redfish --ip 10.0.0.50 --ipport 8443 --username any --password $(cat db-fence.token) \\\n"
           "         --systems-uri /redfish/v1/Systems/db2 --action status", prompt="db1#", setup="export REQUESTS_CA_BUNDLE=ca.pem; ")
    t.show("redfish list", "hvcluster access token add metal --role operator --redfish-list on >metal.token")
    t.run("vm stop db2 --force --wait", "vm remove db2 --delete-disks --yes --wait")  # it has no guest that would shut down


def projects(t: Terminal) -> None:
    t.show("project add", "hvcluster project add web --max-vms 10 --max-memory 64G --max-disk 2T --max-snapshots 20 \\\n"
           "           --network lan --storage vms --template debian --tag web")
    t.show("project assign", "hvcluster project assign web web1 web2")
    t.show("grant add", "hvcluster access grant add ldap-group:web owner --project web")
    t.show("project token", "hvcluster access token add web-ci --role owner --project web >web-ci.token")
    t.show("access explain", "hvcluster access explain ldap-group:web web1")
    t.type("./hvcluster-remote login https://10.0.0.50:8443 --ca ca.pem <web-ci.token")
    laptop(t, "project show", "hvcluster-remote project show web")
    laptop(t, "owner clone", "hvcluster-remote vm clone debian web3 --ssh-key ~/.ssh/id_ed25519.pub --wait")
    t.show("api disable", "hvcluster api disable")


def apply(t: Terminal) -> None:
    t.show("export", "hvcluster export storages")
    t.type("printf '%s\\n' vms: '  wiki:' '    template: debian' '    memory: 512M' '    tags: [intern]' >wiki.yaml")
    t.show("apply file", "cat wiki.yaml")
    t.show("apply dry run", "hvcluster apply wiki.yaml --dry-run")
    t.show("apply", "hvcluster apply wiki.yaml", "hvcluster apply wiki.yaml")
    t.run("export >cluster.yaml", "rule add old apart db1,web3")
    t.show("apply prune", "hvcluster apply cluster.yaml --prune --dry-run")


SCENES = (fencing, first_vm, failover, vms, backups, storage_and_networks, placement_and_maintenance, replicas, remote_api, guest_fencing,
          projects, apply)


def renew(pages: list[Path], samples: dict[str, str]) -> None:
    texts = {page: page.read_text("utf-8") for page in pages}
    marked = {block[2] for text in texts.values() for block in BLOCK.finditer(text)}
    if odd := marked ^ samples.keys():
        raise LabError(f"only in a page, or only in a scene: {', '.join(sorted(odd))}")
    for page, text in texts.items():
        page.write_text(BLOCK.sub(lambda block: block[1] + textwrap.indent(samples[block[2]], "    "), text), "utf-8")


def main() -> None:
    os.environ["LAB_ALLOW_EMULATION"] = "1"
    os.environ["LAB_NO_KVM"] = "1"  # nested KVM may be there and fail
    lab = Lab(os.environ.get("LAB_NAME", "example"), token=3000)
    lab.up(3)
    try:
        terminal = Terminal(lab)
        for scene in SCENES:
            scene(terminal)
    finally:
        lab.down()
    renew([TOP / "README.md", *sorted([*TOP.glob("doc/guide/*.md"), *TOP.glob("doc/reference/*.md")])], terminal.samples)


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"samples: {error}")
