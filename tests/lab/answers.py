"""Validates the answers of `hvcluster --json` against the schemas of `hvcluster help --schemas`.

With LAB_SCHEMA_LOG=FILE, violations are appended to that file and fail no test.
"""

import functools
import json
import os
import subprocess
from collections.abc import Hashable, Iterator, Sequence
from pathlib import Path
from typing import Any


def shape(value: Any) -> Hashable:
    """The keys and types of a value. The schemas ask for nothing else, so equal shapes have equal verdicts."""
    if isinstance(value, dict):
        return tuple((key, shape(part)) for key, part in value.items())
    if isinstance(value, list):
        return frozenset(map(shape, value))
    return type(value).__name__


def documents(text: str) -> Iterator[Any]:
    while text := text.lstrip():
        document, end = json.JSONDecoder().raw_decode(text)
        text = text[end:]
        yield document


def causes(error: Any) -> list[str]:
    """The sentences of a validation error; of alternatives, those of the one that comes nearest."""
    if not error.context:
        return [f"/{'/'.join(map(str, error.absolute_path))}: {error.message[-300:]}"]
    choices: dict[int, list[Any]] = {}
    for part in error.context:
        choices.setdefault(part.relative_schema_path[0], []).append(part)
    nearest = min(choices.values(), key=lambda parts: sum(not part.relative_path and not part.context for part in parts))
    return [cause for part in nearest for cause in causes(part)]


class Answers:
    """The schemas of one build."""

    def __init__(self, build: Path) -> None:
        self.build = build.resolve()
        self.program = self.build / "cli/hvcluster"
        self.verdicts: dict[Hashable, list[str]] = {}

    @functools.cached_property
    def table(self) -> dict[str, Any]:
        return json.loads(subprocess.run([self.program, "help", "--schemas"], capture_output=True, check=True).stdout)

    @functools.cached_property
    def schemas(self) -> dict[str, Any]:
        """By title, former ones too. A command without --json has None."""
        return {title: row["answer"] for row in self.table["commands"] for title in (row["name"], row["former_name"]) if title}

    def title(self, words: Sequence[str]) -> str:
        """The command that the words name, or "". A plural stands for its group, and alone for the group's list."""
        first, *rest = [word for word in words if word != "--json"] or [""]
        titles = [" ".join([group, *rest[:count]]) for count in (2, 1) for group in (first, first.removesuffix("s")) if rest]
        return next((title for title in (*titles, first, first.removesuffix("s") + " list") if title in self.schemas), "")

    def violations(self, title: str, document: Any) -> list[str]:
        from jsonschema import Draft202012Validator  # type: ignore  # slow to import, and many tests never need it

        key = title, shape(document)
        if key not in self.verdicts:
            validator = Draft202012Validator(self.schemas[title] | {"components": self.table["components"]})
            self.verdicts[key] = [cause for error in validator.iter_errors(document) for cause in causes(error)]
        return self.verdicts[key]

    def check(self, build: Path | None, words: Sequence[str], done: subprocess.CompletedProcess[str]) -> None:
        """Raises AssertionError, because a test that polls takes a LabError for "not yet". `build` has answered."""
        own = words[:words.index("--")] if "--" in words else words
        if "--json" not in own or {"--help", "-h"} & set(own) or build != self.build or not self.program.exists():
            return
        title = self.title(own)
        if not self.schemas.get(title):
            return
        found = []
        try:
            for document in documents(done.stdout):
                found += self.violations(title, document)
        except json.JSONDecodeError as error:
            if done.returncode == 0:  # a power cut may end the output anywhere
                found.append(f"not JSON: {error}")
        text = "".join(f"{title}: {line}\n" for line in found)
        if text and (log := os.environ.get("LAB_SCHEMA_LOG")):
            with open(log, "a", encoding="utf-8") as file:
                file.write(text)
        elif text:
            raise AssertionError(f"the answer does not fit its schema (proto/answers.proto):\n{text}")
