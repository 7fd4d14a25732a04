# SPDX-License-Identifier: GPL-2.0-or-later
"""The rule `hints` of tests/structure/check: a refusal's hint declares its options, commands and ways (proto/wording.h)."""
import os
import re
from collections.abc import Iterator

FOLDERS = ("cli", "resource", "clusterd", "hypervisor/query")
# The functions that refuse, and the place of the hint among their arguments.
HINT_AT = {"cli_fail": 2, "cli_obstacle": 1, "plan_refuse": 2, "answer_no": 1, "view_fail": 2, "control_refuse": 4,
           "command_plan_hint": 1, "query_fail": 2}
# A statement that composes a hint for one of them.
COMPOSES = re.compile(r"(\bhint =\s*(hv_xasprintf\()?|snprintf\(\s*hint, sizeof\(hint\),)\s*$")
TOKEN = re.compile(r"""/\*.*?\*/|//[^\n]*|(?:"(?:\\.|[^"\\\n])*"\s*)+|'(?:\\.|[^'\\\n])*'|\w+|\S""", re.S)
DECLARES = re.compile(r"(\w+_)?(OPT|CMD)|SAME_WITH(OUT)?")
OTHER_PROGRAM = re.compile(r"(?<!\w)'(?!hvcluster )[^']*'|\b(virsh|ssh|systemctl) [^,;]*")
COMMAND_LINE = re.compile(r"hvcluster(?!.*([,;] | (first|then|or|and|for|there|again|shows)\b))")
FAULTS = ((r"(?<![^ (])--[a-z]", "an option without OPT()"), (r"; or\b", "a further way without OR_ELSE"),
          (r"(?<![^ '])hvcluster [a-z]", "a command among other words without CMD()"), ("the same command", "no SAME_COMMAND"))

PLANTED = [{"cli/bad.c": f"void bad(void)\n{{\n\t{call};\n}}\n"} for call in (
    'cli_fail(cli, rc, "add --force", "no")', 'answer_no(rc, a ? "wait" : "another name, "\n"or --overwrite", "no")',
    'view_fail(r, rc, "hvcluster vm stop VM first", "no")', 'hint = hv_xasprintf(CMD("hvcluster status") "; or wait")')]


def hints_in(source: str) -> Iterator[tuple[int, str]]:
    """The strings of hints that stand in no declaring macro, with their offsets."""
    calls: list[tuple[str, int]] = []       # the open ones, each with the argument that it has come to
    last, composing = "", False
    for m in TOKEN.finditer(source):
        token = m.group()
        if token == "(":
            calls.append((last, 0))
        elif token == ")" and calls:
            calls.pop()
        elif token == "," and calls:
            calls[-1] = (calls[-1][0], calls[-1][1] + 1)
        composing = token not in ";{}," and (composing or bool(COMPOSES.search(source, max(0, m.start() - 60), m.start())))
        if token[0] == '"' and not (calls and DECLARES.fullmatch(calls[-1][0])):
            if composing or any(HINT_AT.get(name) == at for name, at in calls):
                yield m.start(), "".join(re.findall(r'"((?:\\.|[^"\\])*)"', token))
        last = token


def rule_hints(src: str, build: str) -> Iterator[str]:
    for folder in FOLDERS:
        for base, _, names in os.walk(os.path.join(src, folder)):
            for path in sorted(os.path.join(base, name) for name in names if name.endswith(".c")):
                with open(path, encoding="utf-8") as f:
                    source = f.read()
                if not any(name in source for name in (*HINT_AT, "hint =")):
                    continue
                for at, text in hints_in(source):
                    own = "" if COMMAND_LINE.match(text) else OTHER_PROGRAM.sub("", text)
                    for pattern, fault in FAULTS:
                        if re.search(pattern, own):
                            yield f"{os.path.relpath(path, src)}:{source.count(chr(10), 0, at) + 1}: {fault} (proto/wording.h)"
