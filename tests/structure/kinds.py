# SPDX-License-Identifier: GPL-2.0-or-later
"""Counts the files outside storage/ that ask for one kind of storage.

A *name* stands for one kind: an ability that only one row of STORAGE_KINDS has, a kind's constant or prefix, or a predicate
that can only be true for one kind. A macro or predicate that merely wraps a name counts as that name.
"""
import re

TABLE = "proto/storage_kind.h"
DEFINE_NAMES = (TABLE, "proto/storage_kind.c")
EACH_MOST = 15
ALL_MOST = 92       # files with any name: only ever lowered
# What the table does not tell: the places of LUNs, and functions that have an answer only for Ceph.
FURTHER = ("LUN_PLACES", "LUN_DEVICES", "disk_image", "disk_volume", "disk_is_raw_volume", "kept_first_image", "rbd_storage_of",
           "storage_keeps_files", "host_keeps_files")
SPELLED = {"HV_RBD": r'"rbd:[^" ]*"', "HV_POOL": r'"pool:[^" ]*"', "LUN_PLACES": r'"/var/lib/hvcluster-lun/'}


def names_in_table(text: str) -> set[str]:
    text = text.replace("\\\n", " ")
    for name, abilities in re.findall(r"^#define (\w+) \(([A-Z_| \t]+)\)", text, re.M):
        text = re.sub(rf"\b{name}\b", abilities, text)
    rows = re.findall(r'\bX\((\w+),\s*"[^"]*",\s*"[^"]*",\s*([^,]+),([^)]*)\)', text)
    had = [ability for _, _, abilities in rows for ability in set(re.findall(r"\w+", abilities))]
    return {*(ability for ability in had if had.count(ability) == 1), *("STORAGE_KIND_" + kind for kind, _, _ in rows),
            *(prefix for _, prefix, _ in rows if prefix.isidentifier())}


def shorthands(path: str, text: str) -> list[tuple[str, str]]:
    """The macros, and the predicates of one statement, that other files can use: each with its expression."""
    found = re.findall(r"^(?:static inline )?bool (\w+)\([^;{]*\)\n\{\s*return ([^;]*);\s*\}", text, re.M)
    return found + (re.findall(r"^#define (\w+)(.*)", text.replace("\\\n", " "), re.M) if path.endswith(".h") else [])


def add_shorthands(names: dict[str, str], texts: dict[str, str]) -> None:
    """`names` maps each word to the name that it counts as."""
    candidates = [found for path, text in texts.items() for found in shorthands(path, text)]
    known = 0
    while known != len(names):
        known = len(names)
        for word, expression in candidates:
            terms = expression.split("&&")
            asked = [(names[w], term) for term in terms for w in re.findall(r"\w+", term) if w in names]
            if word in names or not asked or "||" in expression:
                continue
            if len(terms) == 1:
                names[word] = asked[0][0]
            elif any("!" not in term for _, term in asked):
                names[word] = word


def askers(texts: dict[str, str]) -> dict[str, set[str]]:
    """The files for each name. `texts` have no comments. A declaration does not ask."""
    names = {name: name for name in (*names_in_table(texts.get(TABLE, "")), *FURTHER)}
    add_shorthands(names, texts)
    found: dict[str, set[str]] = {}
    for path, text in texts.items():
        if path.startswith("storage/") or path in DEFINE_NAMES:
            continue
        text = re.sub(r'^#include .*|^#define \w+(\s+".*"\s*$)?|\bstruct \w+|^\w[^\n(=]*\(', "", text, flags=re.M)
        asked = {names[word] for word in names.keys() & re.findall(r"\w+", text)}
        for name in asked | {name for name, spelling in SPELLED.items() if re.search(spelling, text)}:
            found.setdefault(name, set()).add(path)
    return found


def violations(texts: dict[str, str]) -> list[str]:
    found = askers(texts)
    limits = [(name, files, EACH_MOST) for name, files in sorted(found.items())]
    limits.append(("one kind of storage", set().union(*found.values()), ALL_MOST))
    return [f"{len(files)} files ask for {name}, {most} is the most: use a verb (doc/internals/recipes.md)\n  "
            + "\n  ".join(sorted(files)) for name, files, most in limits if len(files) > most]


def show(texts: dict[str, str]) -> None:
    found = askers(texts)
    print(f"{len(set().union(*found.values()))} files outside storage/ ask for one kind of storage:")
    for name in sorted(found, key=lambda name: (-len(found[name]), name)):
        print(f"  {len(found[name]):3} {name}")


def asking(stem: str, question: str, count: int) -> dict[str, str]:
    return {f"cli/{stem}{i}.c": f"int ask(void)\n{{\n\treturn {question};\n}}\n" for i in range(count)}


def predicate(expression: str) -> dict[str, str]:
    return {"storage/far.c": f"bool is_far(const char *p)\n{{\n\treturn {expression};\n}}\n"}


# At the limit for CAN_FLY. Two kinds have CAN_WALK, one of them through AS_DOG.
GOOD = {TABLE: '#define AS_DOG (CAN_WALK | CAN_BARK)\n#define STORAGE_KINDS(X) \\\n\tX(DOG, "dog", "a dog", "", AS_DOG) \\\n'
               '\tX(OWL, "owl", "an owl", HV_OWL, CAN_WALK | \\\n\t\tCAN_FLY)\n',
        **asking("fly", "has(p, CAN_FLY)", EACH_MOST), **asking("walk", "has(p, CAN_WALK)", EACH_MOST + 1)}
PLANTED = [
    asking("bad", "has(p, CAN_FLY)", 1),
    *(asking("bad", question, EACH_MOST + 1)
      for question in ("has(p, CAN_BARK)", "kind == STORAGE_KIND_OWL", "starts(p, HV_OWL)", "starts(p, LUN_PLACES)", 'starts(p, "pool:")')),
    {**predicate("!has(p, CAN_FLY)"), **asking("bad", "is_far(p)", 1)},
    {"storage/far.h": "#define FAR(p) has(p, CAN_FLY)\n", **predicate("FAR(p)"), **asking("bad", "is_far(p)", 1)},
    {**predicate("*p && has(p, CAN_FLY)"), **asking("bad", "is_far(p)", EACH_MOST + 1)},
    {path: text for name in FURTHER for path, text in asking(name, name + "(p)", EACH_MOST).items()},
]
