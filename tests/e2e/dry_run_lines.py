# SPDX-License-Identifier: GPL-2.0-or-later
"""Random command lines for each row that has a dry run, and the cluster that they are about (dry_run_law.py)."""

import random
import re

# A command that fails has its effect already, so these also mend what random commands have broken.
SETUP = """
arm; host resume host1; host resume host2; storage add more /srv/vms/more; network add lan --bridge br0
backups target add far /srv/vms/far --password-file /root/password; project add red; project add blue
vm create d --memory 64M --disk 8M --net lan --stopped --wait; vm create e --memory 64M --disk 8M --stopped --wait
vm remove e --delete-disks --yes --wait; vm create e --memory 64M --disk 8M --stopped --wait
vm unlock a,b,c,d; vm untemplate d; tag add a,b,d web; project assign red a d; project assign blue b
rule add order after b a; rule add spread apart --tag web --soft; firewall add front --tag web --allow tcp/80
backups job add nightly c --tag web --target far --schedule 2099-01-01 --keep-last 3
vm snapshot create d s1 --wait; vm backup d --target far --wait; image add /root/x.iso --storage more
access token add ci --role viewer; access user add ann; vm start a b c --wait
"""

# The last of each is mostly wrong.
WORDS = {
    "run": "a a b b c c a,b a,b,c b,c nosuch", "one": "a b c a b c nosuch", "disk": "d d d e nosuch", "vm": "a b c d e nosuch",
    "host": "host1 host2 host1 host2 nosuch", "tag": "web web db BAD!", "project": "red blue red blue green",
    "rule": "order spread extra nosuch", "group": "front front back nosuch", "job": "nightly nightly weekly nosuch",
    "storage": "more more nosuch", "target": "far far far near", "snapshot": "s1 s1 s2", "new": "f g d bad/name",
    "token": "ci ci2 bad!", "user": "ann bob bad!",
}

# By row. After "!" only the dry run is made: the real command would end the lab, or call a server.
LINES = {
    "token": "; --valid 1h",
    "host drain": "{host}", "host resume": "{host}", "host release": "{host}", "host power on": "{host}",
    "host shutdown": "!host2; nosuch; {host} --cancel", "host reboot": "!host2; nosuch; host2 --execute",
    "host remove": "!host2; host1; nosuch", "host set": "{host} zone=north; {host} zone=none; host2 address=x",
    "vm create": "{new} --memory 64M --disk 8M --stopped", "vm clone": "{disk} {new}",
    "vm template": "{disk}; a", "vm untemplate": "{disk}", "vm rename": "e h; h e; d a",
    "vm export": "{disk} /srv/vms/out.tar; d /nosuch/out.tar", "vm import": "/srv/vms/out.tar {new}",
    "vm adopt": "nosuch", "vm add": "/srv/vms/a.xml; /root/x.iso; /nosuch.xml",
    "vm remove": "e --delete-disks --yes; f,g --delete-disks --yes; a,b; a,e --yes; nosuch",
    "vm start": "{run}; {run}; {one} {host}; --tag nosuch", "vm overlay": "{vm} none --yes",
    "vm stop": "{run}; {run} --force; --all; --tag {tag}", "vm migrate": "{one}; {one} {host}; {run} --to {host}",
    "vm save": "{run}", "vm discard": "{vm} --yes; a,b", "vm pause": "{run}", "vm resume": "{run}",
    "vm reboot": "{disk}", "vm restart": "{run}", "vm reset": "{run}",
    "vm set": "{run} priority=5; {disk} memory=96M priority=3; d vcpus=0 priority=3; {one} nosuch=1; a,d priority=x",
    "vm cloud-init set": "{vm} --user ann", "vm notes": "{vm} text", "vm edit": "{disk} /root/x.iso; d /srv/vms/a.xml",
    "vm enrol": "{disk} --yes; d",
    "vm snapshot create": "{disk} {snapshot}; d,e {snapshot}", "vm snapshot revert": "{disk} {snapshot} --yes",
    "vm snapshot remove": "{disk} {snapshot}; d,e --all", "vm snapshot merge": "{disk}",
    "vm backup": "{disk} --target {target}", "vm restore": "d --as {new} --target {target}",
    "vm lock": "{run} audit", "vm unlock": "{run}", "tag add": "{run} {tag}; {disk} {tag}", "tag remove": "{run} {tag}; --all {tag}",
    "disk add": "{disk} 8M; d 8M bus=x", "disk attach": "{disk} /srv/vms/nosuch.qcow2", "disk set": "{disk} vda iops=100; d vdz iops=100",
    "disk resize": "{disk} vda +1M; d vdz 9M; {disk} vda 4K", "disk move": "{disk} vda {storage}",
    "disk remove": "{disk} vdb --delete --yes",
    "nic add": "{disk} lan", "nic set": "{disk} 1 guard=mac; {disk} 1 link=down", "nic remove": "{disk} 2",
    "media insert": "{disk} more:x.iso", "media eject": "{disk}",
    "storage add": "other /srv/vms/other; more /srv/vms/other; x relative", "storage set": "{storage} --hosts host1,host2",
    "storage grow": "{storage}", "storage repair": "{storage}", "storage remove": "other; nosuch",
    "storage drain": "{storage} --to /srv/vms/new", "storage recount": "{storage}", "storage fetch": "nosuch d {new} --storage more",
    "array add": "big --portals 127.0.0.1:1 --force; bad! --portals 127.0.0.1:1; big", "array remove": "big; big --portals 127.0.0.1:2",
    "disk compact": "{disk} vda; d vdz",
    "network add": "dmz --bridge br0; bad! --bridge br0", "network set": "lan --hosts host1,host2; nosuch --mtu 1400",
    "network remove": "dmz; lan",
    "device add": "gpu host1=0000:ff:00.0; gpu nosuch", "device set": "nosuch --model 10de:1234", "device remove": "nosuch",
    "image add": "/root/x.iso --storage {storage} --name y.iso; /root/password --storage more --name z.iso; /nosuch.iso --storage more",
    "image remove": "more:y.iso; more:x.iso", "trash restore": "e; d; d --swap --yes; e --start; nosuch",
    "trash empty": "e; --all; --all --yes",
    "firewall add": "{group} --vm {disk} --allow tcp/22", "firewall set": "{group} --remove-tag web; {group} --tag web",
    "firewall remove": "{group}; {group} --force",
    "secure-boot add": "/root/x.iso", "secure-boot remove": "nosuch",
    "backups restore": "d --replace --yes; nosuch", "backups verify": "{disk} --target {target}", "backups acknowledge": "{disk}",
    "backups test": "!d --target far --screenshot /root/shot.png; nosuch", "backups pin": "d {point} kept", "backups unpin": "d {point}",
    "backups forget": "d {point} --yes", "backups prune": "--target {target} --yes", "backups copy": "d --target far --to near",
    "backups job add": "{job} {disk} --target far --schedule 2099-01-01",
    "backups job set": "{job} --exclude {vm}; {job} --exclude-tag {tag}; {job} --keep-last 1",
    "backups job pause": "{job}", "backups job resume": "{job}", "backups job run": "!nightly; nosuch", "backups job remove": "{job}",
    "backups target add": "near /srv/vms/near; !new /srv/vms/never; x /srv/vms/no/such; x /srv/vms/far",
    "backups target set": "{target} --parallel 2", "backups target password": "near; !far; nosuch", "backups target remove": "{target}",
    "recover": "nosuch", "site token": "; bad!", "site set": "nosuch --quota 1G", "site remove": "nosuch",
    "replica add": "{vm} nosuch", "replica set": "{vm} --interval 5m", "replica pause": "{run}", "replica resume": "{run}",
    "replica resync": "{vm}", "replica move": "{vm} {host}", "replica remove": "{vm}", "replica test": "{vm}; {vm} --end",
    "replica handover": "{vm}", "replica failover": "{vm} --yes", "replica discard": "{vm} --yes", "replica release": "{vm}",
    "rule add": "{rule} after c {one}; {rule} ban {one} {host}; {rule} hosts {run} {host}; {rule} together a,c; {rule} apart {run}",
    "rule set": "{rule} --soft; {rule} --hard; {rule} --vms a,c", "rule remove": "{rule}", "balance apply": "",
    "fence add": "!{host} second --agent fence_ipmilan --level 2; host1 x --agent fence_nosuch", "fence set": "{host} ipmi --delay 1",
    "fence level": "{host} 1 --require any; host1 99 --require any", "fence remove": "!host2 ipmi; {host} nosuch",
    "fence test": "{host}; --all", "fence confirm": "{host}; nosuch --yes", "fence host": "!host2 --yes; {host}; nosuch --yes",
    "quorum device": "remove; add bad!", "quorum disk": "remove; add nosuch; !add more", "quorum tune": "!",
    "disarm": "!", "arm": "", "shutdown": "!--yes", "startup": "", "roll continue": "", "roll cancel": "",
    "upgrade finish": "", "report acknowledge": "; 7",
    "alert add": "!mail ann@example.org --server 127.0.0.1; mail", "alert set": "nosuch --min-severity error", "alert remove": "nosuch",
    "alert test": "; nosuch", "op cancel": "1; 99999",
    "settings set": "trash_days=9 storage_warn_percent=0; trash_days=8; trash_days=x; trash_days=7 vm_folder=/srv/vms/new; nosuch=1",
    "apply": "/root/wish.yaml --yes; /root/password", "config restore": "/root/password",
    "access grant add": "user:{user} operator --project {project}; user:ann owner --vm a --vm {vm}",
    "access grant remove": "user:{user} --project {project}",
    "access token add": "{token} --role operator", "access token set": "{token} --valid 9d", "access token rotate": "{token}",
    "access token remove": "{token}", "api enable": "!", "api set": "!--new-ca; --certificate /nosuch --key /nosuch", "api disable": "",
    "access user add": "{user}", "access user set": "{user} --disable", "access user remove": "{user}",
    "access directory set": "--url nosuch", "access directory remove": "", "access provider set": "--issuer nosuch",
    "access factor setup-code": "local:{user}", "access factor reset": "local:{user}", "access provider remove": "",
    "access login remove": "nosuch", "proxy set": "http://127.0.0.1:1; socks5://127.0.0.1:1", "proxy remove": "",
    "project add": "{project}", "project set": "{project} --max-vms 9", "project enforce": "{project}", "project remove": "{project}",
    "project assign": "{project} {vm}", "project release": "{vm}",
}
# Their plans are made by the hosts, and so go through the log.
LEFT_OUT = {"roll", "drill"}
# These are drawn more often, because they reach other VMs.
TELLING = ("vm start,vm stop,vm migrate,vm restart,vm save,rule add,rule set,rule remove,tag add,tag remove,backups job set,"
           "project assign,project release,firewall set,host drain,host resume").split(",")


def setup_lines() -> list[list[str]]:
    return [line.split() for line in SETUP.strip().replace("\n", "; ").split("; ")]


def draw_rows(rng: random.Random, count: int) -> list[str]:
    """300 have each row."""
    rows = rng.sample(list(LINES), len(LINES))[:count * 3 // 5]
    rows += [rng.choice(TELLING if rng.random() < 0.7 else list(LINES)) for _ in range(count - len(rows))]
    rng.shuffle(rows)
    return rows


def draw_line(rng: random.Random, row: str, more_words: dict[str, str]) -> tuple[list[str], bool]:
    """The words, and whether the real command may be run."""
    line = rng.choice(LINES[row].split(";")).strip()
    filled = re.sub(r"\{(\w+)\}", lambda found: rng.choice((WORDS | more_words)[found[1]].split()), line.removeprefix("!"))
    return [*row.split(), *filled.split()], not line.startswith("!")
