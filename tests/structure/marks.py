# SPDX-License-Identifier: GPL-2.0-or-later
"""A field whose name or type suggests a secret or XML has a mark (proto/redact.h, resource/state/record.h)."""
import re
from collections.abc import Iterator
from pathlib import Path

SUSPECT = re.compile(r"xml|secret|passw|passphrase|key|token|cookie|credential|user_data|corosync_conf|definition$|^changes$")
FIELD = re.compile(r"(\w+)\s+(\w+)\s*=\s*\d+[^;]*;")
MARK = re.compile(r"= \d+ /\* (packed|\w+(?= \*))( [A-Za-z]+)? \*/;")
MARKS = {"string": ("secret", "private", "xml", "public"), "bytes": ("secret", "xml", "packed", "public"),
         "KeyValue": ("secret", "public")}
ROW = re.compile(r"\b(TEXTS?|NAME|SENTENCE|SIZED|ROW)\(\d+,\s*([\w.]+)([^)]*)")
PLANTED = [{"proto/bad.proto": "message Bad { string api_token = 1; }\n"},
           {"proto/bad.proto": "message Bad { bytes body = 1; }\n"},
           {"proto/bad.proto": "message Bad { string word = 1 /* secert */; }\n"},
           {"resource/state/bad_fields.c": "TEXT(1, password),\n"},
           {"resource/state/bad_fields.c": "SIZED(1, plan, CONTENT, ),\n"}]


def rule_marks(src: str, build: str) -> Iterator[str]:
    for path in sorted(Path(src).glob("proto/*.proto")):
        for field in FIELD.finditer(re.sub(r"//.*", "", path.read_text("utf-8"))):
            kind, name = field.groups()
            mark = MARK.search(field[0])
            needs = "/*" in field[0] or kind == "bytes" or (kind in MARKS and SUSPECT.search(name))
            if needs and not (mark and mark[1] in MARKS.get(kind, ())):
                yield f"proto/{path.name}: {kind} {name} needs a mark that fits its type: see proto/redact.h"
    for path in sorted(Path(src).glob("resource/state/*_fields.c")):
        for macro, name, rest in ROW.findall(path.read_text("utf-8")):
            is_text = macro not in ("SIZED", "ROW") or "TEXT" in rest
            needs = "CONTENT" in rest or (is_text and SUSPECT.search(name))
            if needs and not re.search(r"FIELD_(SECRET|PRIVATE|XML|PACKED|PUBLIC)", rest):
                yield f"resource/state/{path.name}: {name} needs FIELD_SECRET, FIELD_PRIVATE, FIELD_XML, FIELD_PACKED or FIELD_PUBLIC"
