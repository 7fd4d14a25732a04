# SPDX-License-Identifier: GPL-2.0-or-later
"""Text for people says "host", and its hints name the present titles of commands."""
import re
from collections.abc import Iterator
from pathlib import Path

FOLDERS = ("base", "proto", "quorum", "fence", "resource", "pki", "storage", "backup", "setup", "hypervisor", "clusterd", "cli")
STRING = r'"(?:\\.|[^"\\\n])*"'
TOKEN = re.compile(rf"/\*.*?\*/|//[^\n]*|'(?:\\.|[^'\\\n])*'|{STRING}(?:[\s\\]*{STRING})*", re.S)
NODE = re.compile(r"(?<![\w=|/.-])nodes?(?![\w|-]|\.\w)", re.I)
# corosync's own terms: its list of hosts, and a host's number in it.
COROSYNC = re.compile(r"node (list|id|%(u|zu|$))")
# Files about corosync.conf, tables of words that users type, and stored formats.
OTHER_FILES = ("setup/corosync_conf.c", "quorum/nodelist.c", "cli/cmd_adopt.c", "cli/abbreviation.c", "cli/commands.c",
               "cli/foreign_words.c", "quorum/log_store_db.c", "clusterd/identity.c")
# Values that programs match, names of JSON keys, and what corosync.conf calls a node.
OTHER_TEXTS = re.compile(r"node( %s| show| release| resume| )$|.*keys of --json|.*corosync\.conf has no node|.*\bnode list has")
PLANTED_HOSTS = [{"cli/bad.c": 'const char *bad = "the node is off";\n'},
                 {"cli/bad.c": 'const char *bad = "waits for "\n\t"nodes";\n'}]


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
            if " " in text and not OTHER_TEXTS.match(text) and any(not COROSYNC.match(text, m.start()) for m in NODE.finditer(text)):
                yield f'{name}:{line}: say "host" to people (resource/state/level.h, if the text reaches a WHY()): {text[:60]}'
