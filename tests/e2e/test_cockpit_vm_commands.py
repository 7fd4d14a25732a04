# SPDX-License-Identifier: GPL-2.0-or-later
"""The Cockpit page offers every VM command and option of the CLI, and no others. Needs neither lab nor browser."""

import json
import re
import shutil
import subprocess
from collections import defaultdict

import pytest

from labkit import TOP

GROUPS = ("vm", "disk", "nic", "media")
# Each dialog adds --dry-run itself, and the page reads the exit status from the JSON.
COMMON_OPTIONS = {"--json", "--color", "--help", "--wait", "--no-wait", "--dry-run", "--exit-status"}
FOR_APPLY = {"--origin", "--mac"}  # of a new VM; the page gives a MAC address with `nic add`
# The page selects VMs in its list, and sends a command for each.
SELECTORS = ("the VMs with this tag", "all VMs to which", "import every VM")
# Commands whose output the page shows, with the options that need no form.
VIEWS = {
    "vm display": set(),
    "vm list": {"--host", "--state", "--wide", "--project"}, "vm notes": {"--file"},
    "vm show": {"--xml"}, "vm explain": set(), "vm history": set(), "vm snapshot-list": set(),
    "vm info": set(), "vm console": {"--read-only", "--force"}, "vm screenshot": {"--overwrite"}, "disk list": set(), "nic list": set(),
    "vm systems": set(), "vm addresses": set(), "vm cloud-init show": set(), "vm stats": {"--range"},
}
DUMP_ACTIONS = """
const modules = await Promise.all(process.argv.slice(1).map((path) => import(path)));
console.log(JSON.stringify(modules.flatMap(Object.values).filter((value) => value.command)));
"""


def resource_keys():
    return re.findall(r"\tX\((\w+),", (TOP / "proto/resource_keys.h").read_text())


@pytest.fixture(scope="module")
def offered(tmp_path_factory):
    """{command: the words, options and settings of its actions}"""
    folder = shutil.copytree(TOP / "cockpit/vms/actions", tmp_path_factory.mktemp("actions"), dirs_exist_ok=True)
    (folder / "package.json").write_text('{"type": "module"}')
    found = defaultdict(set)
    for action in json.loads(subprocess.check_output(["node", "--input-type=module", "-e", DUMP_ACTIONS, *folder.glob("*.js")])):
        fields = action.get("fields", [])
        found[action["command"]].update([field["arg"] for field in fields],
                                        [flag for field in fields if field.get("type") == "flag" for flag, _ in field["choices"]],
                                        [f"--{name}" for name in action.get("options", {})])
    return {command: args for command, args in found.items() if command.split()[0] in GROUPS}


@pytest.fixture(scope="module")
def helps(build):
    """{command: its help}"""
    def cli(*words):
        return subprocess.check_output([build / "cli/hvcluster", *words], text=True, env={"ASAN_OPTIONS": "detect_leaks=0"})
    titles = {f"{group} {name}" for group in GROUPS for name in cli("__complete", group, "").split()} - {"vm snapshot", "vm cloud-init"}
    titles |= {f"vm cloud-init {name}" for name in cli("__complete", "vm", "cloud-init", "").split()}
    # The page sends the former titles of these.
    titles |= {"vm snapshot-" + name.replace("remove", "delete") for name in cli("__complete", "vm", "snapshot", "").split()}
    return {title: cli("help", *title.split()) for title in titles | {"vm tag", "vm untag"}}


@pytest.mark.telling
def test_commands(offered, helps):
    assert {*offered, *VIEWS} == set(helps), "add an action to cockpit/vms/actions/"
    source = "".join(path.read_text() for path in (TOP / "cockpit").rglob("*.js")).replace("`${kind} stats`", '"vm stats"')
    assert [view for view in VIEWS if f'verb: "{view}"' not in source] == []


@pytest.mark.telling
def test_options(offered, helps):
    for command, args in (offered | VIEWS).items():
        lines = re.findall(r"^  (?:-\w,|   ) (--[\w-]+)(.*)", helps[command], re.MULTILINE)
        options = {option for option, meaning in lines if not re.search("with --wait|the operation goes on", meaning)} - COMMON_OPTIONS
        options -= {option for option, meaning in lines if meaning.strip().removeprefix("TAG").strip().startswith(SELECTORS)}
        options -= FOR_APPLY - args
        options -= {"--off-elsewhere"} - args  # another spelling of --off
        options -= {"--yes", "--ignore-images"} - args  # a dialog gets a box for these when a refusal names them
        options -= {"--host"} if "host" in args else set()  # the page starts the new VM there itself
        assert {arg for arg in args if arg.startswith("--")} == options, command


@pytest.mark.telling
def test_settings(offered, helps):
    for command, args in offered.items():
        if "SETTING=VALUE" in helps[command]:
            assert set(re.findall(r"\b[a-z_]+=", helps[command])) <= args, command
    # The other keys of `vm set` are attributes, whose forms the page makes from `vm show`.
    assert {arg[:-1] for arg in offered["vm set"] if arg.endswith("=")} == set(resource_keys())


@pytest.mark.telling
def test_effects_have_the_weights_of_their_table():
    rows = re.findall(r'X\(\w+, +"([a-z-]+)", +\w+, +(\w+),', (TOP / "proto/effect_list.h").read_text())
    for weight in "GRAVE", "NOTE":
        [listed] = re.findall(rf"^const {weight} = (.*);", (TOP / "cockpit/lib/effects.js").read_text(), re.MULTILINE)
        assert set(json.loads(listed)) == {kind for kind, own in rows if own == weight}


def test_each_setting_and_attribute_has_words(build, tmp_path):
    shutil.copy(TOP / "cockpit/settings/words.js", tmp_path / "words.mjs")
    words = json.loads(subprocess.check_output(
        ["node", "--input-type=module", "-e", "console.log(JSON.stringify(await import(process.argv[1])))", tmp_path / "words.mjs"]))
    for table, command in (("SETTINGS", ["set"]), ("ATTRIBUTES", ["vm", "set"])):
        text = subprocess.check_output([build / "cli/hvcluster", "help", *command], text=True, env={"ASAN_OPTIONS": "detect_leaks=0"})
        listed = set(re.findall(r"^  ([a-z_]+)  ", text, re.MULTILINE)) - set(resource_keys()) - {"tags", "notes"}
        assert {key for topic in words[table].values() for key in topic} == listed, "edit cockpit/settings/words.js"
