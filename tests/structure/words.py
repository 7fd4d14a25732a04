# SPDX-License-Identifier: GPL-2.0-or-later
"""Text for people says "host", and its hints name the present titles of commands."""
import re
from collections.abc import Iterator
from pathlib import Path

FOLDERS = ("base", "proto", "quorum", "fence", "resource", "pki", "storage", "backup", "setup", "hypervisor", "clusterd", "cli", "api")
STRING = r'"(?:\\.|[^"\\\n])*"'
TOKEN = re.compile(rf"/\*.*?\*/|//[^\n]*|'(?:\\.|[^'\\\n])*'|{STRING}(?:[\s\\]*{STRING})*", re.S)
NODE = re.compile(r"(?<![\w=|/.-])nodes?(?![\w|-]|\.\w)", re.I)
# corosync's own terms: its list of hosts, and a host's number in it.
COROSYNC = re.compile(r"node (list|id|%(u|zu|$))")
# Files about corosync.conf, tables of words that users type, and stored formats.
OTHER_FILES = ("setup/corosync_conf.c", "quorum/nodelist.c", "cli/members/cmd_adopt.c", "cli/parse/abbreviation.c", "cli/parse/commands.c",
               "cli/parse/foreign_words.c", "quorum/log_store_db.c", "clusterd/identity.c", "hypervisor/archive/db.c",
               "hypervisor/archive/action_table.c")
# Values that programs match, names of JSON keys, and what corosync.conf calls a node.
OTHER_TEXTS = re.compile(r"NUMA node$|node( %s| show| release| resume| fence| )$|"
                         r".*keys of --json|.*corosync\.conf has no node|.*\bnode list has")
ISCSIADM = "iscsiadm -m node"
PLANTED_HOSTS = [{"cli/bad.c": 'const char *bad = "the node is off";\n'},
                 {"cli/bad.c": 'const char *bad = "waits for "\n\t"nodes";\n'}]
COMMAND = re.compile(r"(['`])?(?<![\w/.-])hvcluster((?: [a-z][a-z-]*\b){1,3})")
OTHER_SOURCES = ("README.md", "doc/**/*.md", "man/*", "cockpit/**/*.js", "monitoring/*",
                 "clusterd/**/*", "setup/*", "hypervisor/programs/*")
ROWS = {"cli/rows/hosts.h": 'COMMAND("host", "drain", "HOST")\n', "cli/parse/commands.c": '{"node drain", "host", "drain"},\n'}
PLANTED_TITLES = [{**ROWS, "cli/bad.c": 'const char *bad = "hvcluster node "\n\t"drain %s";\n'},
                  {**ROWS, "README.md": "    hvcluster host empty host2\n"},
                  {**ROWS, "cockpit/bad.js": "const bad = \"see 'hvcluster hots drain'\";\n"}]


def texts(path: Path) -> Iterator[tuple[int, str]]:
    """The line and the text of each string in a C file. Adjacent literals are one string."""
    source = path.read_text("utf-8")
    for token in TOKEN.finditer(source):
        if token[0].startswith('"'):
            text = "".join(part[1:-1] for part in re.findall(STRING, token[0]))
            yield source.count("\n", 0, token.start()) + 1, re.sub(r"\\[nt]", " ", text)


def c_files(src: str) -> Iterator[Path]:
    for folder in FOLDERS:
        yield from (path for path in sorted(Path(src, folder).rglob("*.[ch]")) if ".pb-c." not in path.name)


def rule_hosts(src: str, build: str) -> Iterator[str]:
    for path in c_files(src):
        name = str(path.relative_to(src))
        for line, text in () if name in OTHER_FILES else texts(path):
            text = text.replace(ISCSIADM, "")
            if " " in text and not OTHER_TEXTS.match(text) and any(not COROSYNC.match(text, m.start()) for m in NODE.finditer(text)):
                yield f'{name}:{line}: say "host" to people (resource/state/level.h, if the text reaches a WHY()): {text[:60]}'


def titles(src: str) -> tuple[set[str], set[str]]:
    """The present titles and the former ones."""
    rows = "".join(path.read_text("utf-8") for path in Path(src).glob("cli/rows/*.h"))
    present = {f"{group} {name}".strip() for group, name in re.findall(r'^(?:COMMAND|DESTROYS|LIST)\("(.*?)",\s*"(.*?)"', rows, re.M)}
    present |= {f"{'vm' if kind == 'VM' else 'host'} {name}" for kind, name in re.findall(r'^(VM|NODE)_ASK\("(.*?)"', rows, re.M)}
    table = "".join(path.read_text("utf-8") for path in Path(src).glob("cli/parse/commands.c"))
    return present, set(re.findall(r'\{"([^"]+)", "\w+", "[^"]+"\}', table))


def lines_for_people(src: str) -> Iterator[tuple[Path, int, str]]:
    for path in c_files(src):
        yield from ((path, line, text) for line, text in texts(path))
    for path in sorted(path for pattern in OTHER_SOURCES for path in Path(src).glob(pattern) if path.is_file()):
        if path.suffix not in (".c", ".h", ".o"):
            yield from ((path, n, text) for n, text in enumerate(path.read_text("utf-8", "replace").splitlines(), 1))


def is_present(words: list[str], quoted: bool, present: set[str], former: set[str]) -> bool:
    """Outside of quotes only a group's name tells a command from a sentence about hvcluster."""
    beginnings = {" ".join(words[:n]) for n in range(1, len(words) + 1)}
    if beginnings & present or any(title.startswith(" ".join(words) + " ") for title in present - former):
        return True
    return not quoted and not beginnings & former and not any(title.startswith(words[0] + " ") for title in present)


def rule_titles(src: str, build: str) -> Iterator[str]:
    present, former = titles(src)
    for path, line, text in lines_for_people(src):
        for m in COMMAND.finditer(text):
            if not is_present(m[2].split(), bool(m[1]), present, former):
                yield f"{path.relative_to(src)}:{line}: 'hvcluster{m[2]}' names no present title"
