# SPDX-License-Identifier: GPL-2.0-or-later
"""No code decides by the words of our own sentences: facts travel as codes (proto/code_list.h).

A search is a violation if its needle is words of a sentence, or if it looks into a sentence for any fixed text.
Searches in XML, paths and users' files are neither. text_mentions() may look for the part that its caller would add.
"""
import re
from collections.abc import Iterator
from pathlib import Path

from words import STRING, c_files

READER = "proto/phrases.c"
# Files that read the words of an outside program or format.
ADAPTERS = {
    "libvirt": """hypervisor/change/apply_devices.c hypervisor/change/apply_words.c hypervisor/compat/needs_probe.c
                  hypervisor/compat/qemu_command.c hypervisor/migration/migrate.c hypervisor/migration/migrate_call.c
                  hypervisor/migration/migrate_hint.c hypervisor/migration/steer.c hypervisor/query/console.c
                  hypervisor/running/activate.c hypervisor/running/job_lock.c""",
    "QEMU": """hypervisor/backup/fill_step.c hypervisor/compat/needs_remote.c hypervisor/definition/originals.c
               hypervisor/running/start_files.c""",
    "qemu-img": """hypervisor/vm_files/foreign_image.c hypervisor/vm_files/soundness.c storage/copy.c storage/lvm/failure.c
                   storage/program.c""",
    "the guest agent": "hypervisor/guest/agent.c hypervisor/query/guest_exec.c",
    "guestfish": "hypervisor/vm_backup/fish.c",
    "LVM": "storage/lvm/server/request.c",
    "systemd": "cli/backups/calendar.c",
    "corosync": "setup/qdevice.c",
    "ip and nft": "hypervisor/network/vlan_bridge.c hypervisor/firewall/keeper/tables.c",
    "/proc/cpuinfo": "hypervisor/compat/host_cpu.c setup/check/probe_system.c",
    "other hypervisors' files": "hypervisor/vm_files/foreign_vm.c",
    "LDAP and OpenID Connect": "api/login/ldap_link.c api/login/flow.c",
    "jansson": "api/worker/call.c",
}
# Marks of ours that read like sentences, but are part of a format, and never change.
MARKS = ("HOST_MARK", "UNFILTERED", "FIRMWARE_IN_PLACE", "DESCRIPTION", "PROGRAM")
# Here a member `text` is no sentence, or the search is the mechanism itself.
OTHER_TEXTS = ("base/text.c", "proto/redact_xml.c", "cli/access/gate.c", "cli/vm/cloud_network.c")

# function: the places of the haystack and the needle among its arguments
SEARCHES = {"strstr": (0, 1), "strcasestr": (0, 1), "memmem": (0, 2), "text_starts": (0, 1), "text_ends": (0, 1), "text_after": (0, 1),
            "strncmp": (0, 1), "strncasecmp": (0, 1), "sscanf": (0, 1), "fnmatch": (1, 0), "text_mentions": (0, 1)}
COMPARISONS = {"strcmp": (0, 1), "strcasecmp": (0, 1), "value_is": (0, 1)}
CALL = re.compile(rf"\b({'|'.join({**SEARCHES, **COMPARISONS})})\(")
TOKEN = re.compile(rf"/\*.*?\*/|//[^\n]*|'(?:\\.|[^'\\\n])*'|{STRING}", re.S)
# A variable that is just called `text` may hold anything; a member of that name holds a sentence.
NOUNS = "why|errors?|problem|reason|remarks?|cause|obstacle|fault|warnings?|hint|remedy|refusal|sentence|summary|failure|said"
SENTENCE = re.compile(rf"(?:(?:(?:\b|_)(?:{NOUNS})|^verdict|vm_verdict)(?:\([^()]*\))?|(?:->|\.|\w_)text)(?:\[[^\]]*\])?(?: \+ .*)?$")
# These hold values of several words, such as "vm set", which programs match and which do not change.
VALUE = re.compile(r"(?:\b|_)(?:verb|title|action|object)$")
WORDS = re.compile(r"(?<![<\w/=-])(?:[A-Za-z]+[,:;]? [a-z]+|[a-z]+[,:;]? [A-Za-z]+)(?![\w=])")
OURS = re.compile(r"\b(PHRASE_\w+|HV_WARNING)\b")

PLANTED = [{"cli/bad.c": code} for code in (
    'bool bad = strstr(x, "has no room");',
    'bool bad = strstr(x, "has no "\n\t"room");',
    '#define FULL "has no room"\nbool bad = text_starts(x, FULL);',
    'static const char full[] = "has no room";\nbool bad = memmem(x, len, full, sizeof(full));',
    'bool bad = strstr(op->text, "full");',
    'bool bad = strcasestr(why, "full");',
    'bool bad = strcmp("full", seen->problem) == 0;',
    'bool bad = sscanf(r.last_error, "%u", &n);',
    'bool bad = strstr(vm_verdict(vm, n), file);',
    'bool bad = text_mentions(x, "full");',
    '#define FULL "full"\nbool bad(void)\n{\n\treturn text_mentions(x, FULL);\n}\n',
)] + [{"cli/bad.c": "bool bad = strncmp(res->text, FULL, 4);", "proto/full.h": '#define FULL OTHER\n#define OTHER "full"\n'},
      {"storage/copy.c": "bool bad = strstr(error, PHRASE_NO_ROOM);"}]
GOOD = {"cli/searches.c": """#define MORE "and more"
void good(void)
{
    strstr(xml, "<disk type='file' device="), strstr(path, "/data/"), strstr(text, "PRIVATE"), text_starts(d->verb, "vm set");
    strcmp(old->text, new->text), strcmp(line->to, "not done"); /* strstr(why, "no room") */
    if (!text_mentions(all, MORE))
        add(all, MORE);
}
"""}


def without_comments(path: Path) -> str:
    return TOKEN.sub(lambda m: re.sub(r"[^\n]", " ", m[0]) if m[0][0] == "/" else m[0], path.read_text("utf-8"))


def constants(source: str) -> dict[str, str]:
    """Macros, and variables that begin as a literal."""
    macros = re.findall(r"^#define (\w+)[ \t]+(.*)", source.replace("\\\n", " "), re.M)
    return dict(macros + re.findall(rf"\bchar [ *]*(?:const )?(\w+)(?:\[\])? =\s*({STRING}(?:\s*{STRING})*)[;,]", source))


def literal(expression: str, known: dict[str, str], depth: int = 0) -> str | None:
    """The text of an expression of literals and constants."""
    parts = re.findall(rf"{STRING}|\w+|\S", expression)
    texts = [part[1:-1] if part[0] == '"' else literal(known[part], known, depth + 1) if part in known and depth < 8 else None
             for part in parts]
    return None if not texts or None in texts else "".join(text or "" for text in texts)


def arguments(source: str, start: int) -> list[str]:
    found, depth = [""], 0
    for token in re.compile(rf"{TOKEN.pattern}|.", re.S).finditer(source, start):
        depth += (token[0] in "([{") - (token[0] in ")]}")
        if depth < 0:
            break
        if token[0] == "," and not depth:
            found.append("")
        else:
            found[-1] += token[0]
    return [" ".join(argument.split()) for argument in found]


def is_added(source: str, at: int, needle: str) -> bool:
    """Does the function that asks text_mentions() for a constant also use it otherwise?"""
    body = source[source.rfind("\n{", 0, at) + 1:source.find("\n}", at)]
    return '"' not in needle and len(re.findall(rf"\b{re.escape(needle)}\b", body)) > 1


def searches_words(function: str, haystack: str, text: str | None) -> bool:
    if SENTENCE.search(haystack):
        return text is not None or function in SEARCHES
    return function in SEARCHES and not VALUE.search(haystack) and bool(WORDS.search(re.sub(r"<[^>]*>?", "", text or "")))


def violations(source: str, known: dict[str, str]) -> Iterator[tuple[int, str]]:
    for call in CALL.finditer(source):
        function, given = call[1], arguments(source, call.end())
        places = {**SEARCHES, **COMPARISONS}[function]
        if len(given) <= max(places) or given[0].startswith("const ") or given[places[1]] in MARKS:
            continue
        haystack, needle = (given[place] for place in places)
        if literal(needle, known) is None and function in (*COMPARISONS, "strncmp") and literal(haystack, known) is not None:
            haystack, needle = needle, haystack
        text = literal(needle, known)
        if function == "text_mentions":
            bad = text is not None and not is_added(source, call.start(), needle)
        else:
            bad = not needle.startswith("strerror(") and (bool(OURS.search(needle)) or searches_words(function, haystack, text))
        if bad:
            yield source.count("\n", 0, call.start()) + 1, f"{function}({haystack}, {needle})"


def rule_sentences(src: str, build: str) -> Iterator[str]:
    sources = {str(path.relative_to(src)): without_comments(path) for path in c_files(src)}
    shared = {name: value for path, source in sources.items() if path.endswith(".h") for name, value in constants(source).items()
              if name.isupper()}
    adapters = {path for paths in ADAPTERS.values() for path in paths.split()}
    for path, source in sources.items():
        found = [] if path.startswith((READER, *OTHER_TEXTS)) else list(violations(source, {**shared, **constants(source)}))
        if path in adapters and not found:
            yield f"{path}: reads no program's words any more: take it out of ADAPTERS in tests/structure/sentences.py"
        for line, call in found:
            if path not in adapters or OURS.search(call):
                yield f"{path}:{line}: {call[:90]} searches a sentence: use a code (proto/code_list.h)"
