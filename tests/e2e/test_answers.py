# SPDX-License-Identifier: GPL-2.0-or-later
"""Many commands with --json on one host. Cluster.run() validates each answer against its schema (tests/lab/answers.py)."""

import json
from subprocess import CompletedProcess

import pytest

from answers import Answers
from conftest import bindir
from labkit import Cluster, Lab
from new_vms import prepare
from test_confirm import typed

pytestmark = pytest.mark.hosts(1)

# A command after "?" may fail: its error has a schema too.
COMMANDS = """
storage add more /srv/vms/more; storage set more --hosts host1; network add lan --bridge br0; set storage_warn_percent 0
image add /root/x.iso --storage more --progress; image list; image remove more:x.iso
vm create a --memory 64M --disk 8M --dry-run; vm create a --memory 64M --disk 8M --stopped --tag web --wait
disk add a 8M; vm clone a b --wait; nic add b lan; vm set a priority=5; vm notes a text; vm notes a; vm tag a,b eu
rule add r apart a,b --soft; vm export a /srv/vms/a.tar --wait; vm import /srv/vms/a.tar c --dry-run
backups target add far /srv/vms/far; backups job add all a --target far --schedule daily; backups job pause all
vm backup a --target far --wait; backups list; backups usage; backups prune --target far --dry-run; backups prune --target far --wait
vm restore a --as c --dry-run; backups restore a --replace --dry-run; backups status; backups jobs; backups targets
backups target password far; vm snapshot-create b one --wait; vm snapshot list b; vm snapshot list
storage drain more --to /srv/vms --dry-run
vm start a --wait; vm show a; vm explain a; vm history a; vms --wide; disk list a; nic list b; vm send-keys a ctrl-a
?vm migrate a --dry-run; ?host drain host1 --dry-run; shutdown --dry-run; top; ?vm show nothing
status; nodes; node show host1; op list --all; events; ?check; cpu; quorum; upgrade; balance; settings; storage; storages; storage show more
networks; rules; tags; templates; alerts; sites; replicas; fence list; report failover --all; report availability; roll status
what-if lose host1; what-if lose-site; ?token; site token; ?pki show; vm systems; help vm stop --schemas; vm screenshot a /root/a.png
config save /root/saved; config restore /root/saved --dry-run; vm stop --tag web --force --wait; ?vm reset a b
vm restore a --as c --wait; backups configurations; ?fence test host1; ?alert test; ?drill host1 --dry-run; ?roll --dry-run --wait
?vm import /srv/vms/100.conf --dry-run; vm remove c --wait; vm set --tag eu priority=6; ?startup --wait
"""


def test_answers_fit_their_schemas(lab: Lab, cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    prepare(lab, cluster)
    lab.exec("host1", "sh", "-c", "mkdir /srv/vms/more; { head -c 32769 /dev/zero; printf CD001; head -c 32762 /dev/zero; } >/root/x.iso")
    (lab.shared / "100.conf").write_text("name: d\nmemory: 64\nscsi0: local:vm-100-disk-0,size=8M\nnet0: virtio=52:54:00:00:00:01\n")
    answers = Answers(bindir())
    failed = []
    for line in COMMANDS.strip().replace("\n", "; ").split("; "):
        words = line.lstrip("?").split()
        assert answers.title(words), line
        done = cluster.run(*words, "--json", check=False)
        if done.returncode:
            print(line, done.stderr)
            failed += [] if line.startswith("?") else [line]
    assert not failed

    monkeypatch.delenv("LAB_SCHEMA_LOG", raising=False)
    status = cluster.status()
    for wrong in (status | {"further": 1}, status | {"quorate": None}, status | {"nodes": [{"name": "host1"}]}):
        with monkeypatch.context() as patch, pytest.raises(AssertionError, match="does not fit its schema"):
            patch.setattr(lab, "exec", lambda *words, **options: CompletedProcess(words, 0, json.dumps(wrong)))
            cluster.status()


def test_questions_and_answers_tell_the_trash_from_a_purge(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    for line in "vm create a --memory 64M --disk 8M --stopped --wait", "backups target add far /srv/vms/far", "vm backup a --wait":
        cluster.run(*line.split())
    for option, fate, kinds in ("--purge", "deleted for good", []), ("", "moved to the trash", ["replaced"]):
        assert fate in " ".join(typed(cluster, f"vm remove a --delete-disks {option}", "n\n")[1].split())
        cluster.json(*f"backups restore a --replace --again --yes {option}".split())
        assert [entry["kind"] for entry in cluster.json("trash", "list")["entries"]] == kinds
    assert len(cluster.json("trash", "empty", "a")["entries"]) == 1
