#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""mutate: puts the mutants, faults that the simulator must find, into a copy of the sources.

usage: mutate.py --out DIR FILE...     write these files below DIR, with all faults in them, and DIR/mutants.h
       mutate.py                       check that each fault still fits its file, as make check does

The mutants stand in the *.list files beside this script:

    mutant NAME (HUNT): what is wrong
    model SEARCH
    file FOLDER/FILE.c
     a line that stays: it begins with a space
    -a line that the fault replaces
    +its replacement, in which MUTANT is true when this mutant was chosen

The lines with a space or a minus must stand in the file exactly once: add lines that stay until they do. A mutant may have
several places, each with a `file` line. A line with `#` is a comment. HUNT is a row of HUNTS or TEST_HUNTS below. Whoever
changes a line that a mutant needs changes it in the list, too.

The optional `model` line names the search of tests/model/run that has the same flaw. Each flaw of lease.pml, hung.pml and
restart.pml, and of the last host's note, needs a mutant.
"""
import argparse
import os
import re
import subprocess
import sys
from dataclasses import dataclass, field

HERE = os.path.dirname(os.path.realpath(__file__))
# How the simulator looks for a mutant.
HUNTS: dict[str, list[str]] = {
    "log": ["--log"],               # the log alone, under a trivial state machine
    "vms": [],                      # hosts with VMs, hypervisors and administrators
    "pair": ["--nodes", "2"],       # the same with two hosts
    "stacks": ["--stacks"],         # the same with VMs that rules tie to each other
    "alerts": ["--alerts"],         # the same with alert programs
    "readiness": ["--readiness"],   # the same with rules that wait for guests
    "snapshots": ["--snapshots"],   # the same with snapshots, on disks that remember what was written
    "ceph": ["--ceph"],             # the same on RBD images
    "local": ["--local"],           # the same with local disks
    "backups": ["--backups"],       # the same with backups
    "days": ["--days", "60"],       # two months of backup jobs
    "sites": ["--sites"],           # two brains that replicate VMs to each other
    "lun": ["--lun"],               # three hosts on a shared LUN
    "lists": ["--node-list", "--nodes", "3"],       # hosts that join and leave
    "duel": ["--duel"],             # two hosts that lose each other
    "lease": ["--lease"],           # the watchdogs' figures change
    "probes": ["--probes"],         # the direct lease
    "pair_probes": ["--probes", "--nodes", "2"],    # the same with two hosts
    "halves": ["--probes", "--nodes", "4"],         # the same where half of the hosts may be quorate
    "lms": ["--probes", "--witness", "--nodes", "3"],   # and where a single host may be
    "marks": ["--marks"],           # and where a host is given up at the worst moments
    "disk": ["--disk-witness"],     # two hosts and a disk witness
    "ties": ["--disk-witness", "--duel"],           # the same with one fault at a time
    "mixed": ["--probes", "--upgrade"],             # and beside the release before it
    "growing": ["--probes", "--node-list", "--nodes", "3"],     # and while the node list changes
    "gray": ["--gray"],             # hosts that fail by halves
    "hung": ["--hung"],             # storages hang on a host that is apart
    "nfs": ["--nfs"],               # releases of NFS locks
    "witness": ["--witness"],       # two hosts and a quorum device whose vote moves
}
# Storms: the log alone in so many hosts, with faults all the time and short timeouts; `witness3`: and with a quorum device.
HUNTS.update({f"storm{n}": ["--log", "--storm", "--nodes", str(n)] for n in (2, 3, 4, 5)})
HUNTS.update({f"witness{n}": ["--log", "--storm", "--nodes", str(n), "--witness"] for n in (3, 6)})
# Tests that must fail with the mutant: for code that the simulator does not run, and for what few seeds reach.
TEST_HUNTS = {
    "keeper": ["tests/sim/keeper-mutants", "--jobs=1"],
    "units": ["tests/sim/unit-mutants", "--jobs=1"],
    "law": ["tests/sim/hvsim-mutants", "law", "bmc/fenced:2/clusterd-crash:1"],
    "brake": ["tests/sim/hvsim-mutants", "scenario", f"{HERE}/../scenarios/brake-holds-second-host.json"],
    "returned": ["tests/sim/hvsim-mutants", "scenario", f"{HERE}/../scenarios/brake-not-for-one-that-is-back.json"],
}


class Misfit(Exception):
    """A list that cannot be applied: where, and what to do."""


@dataclass
class Place:
    where: str          # in the list
    file: str
    lines: list[str] = field(default_factory=list)


@dataclass
class Mutant:
    name: str
    hunt: str
    what: str
    places: list[Place] = field(default_factory=list)
    flaw: str = ""      # of a model


@dataclass
class Source:
    """A file of the product, and what the mutants do to its lines."""
    lines: list[str]
    removed: set[int] = field(default_factory=set)
    added: dict[tuple[int, bool], list[str]] = field(default_factory=dict)     # (before this line, instead of it?)

    def text(self) -> str:
        out: list[str] = []
        for i in range(len(self.lines) + 1):
            out += self.added.get((i, False), []) + self.added.get((i, True), [])
            if i < len(self.lines) and i not in self.removed:
                out.append(self.lines[i])
        return "\n".join(out)


def read_list(path: str) -> list[Mutant]:
    mutants: list[Mutant] = []
    place = None
    with open(path, encoding="utf-8") as f:
        for number, line in enumerate(f.read().split("\n"), 1):
            where = f"tests/mutants/{os.path.basename(path)}:{number}"
            head = re.fullmatch(r"mutant (\w+) \((\w+)\): (.+)", line)
            if head:
                mutants.append(Mutant(head.group(1), head.group(2), head.group(3)))
                place = None
            elif line.startswith("model ") and mutants:
                mutants[-1].flaw = line[6:].strip()
            elif line.startswith("file ") and mutants:
                place = Place(where, line[5:].strip())
                mutants[-1].places.append(place)
            elif place and (not line or line[0] in " -+"):
                place.lines.append(line or " ")
            elif line and line[0] != "#":
                raise Misfit(f"{where}: neither a mutant, a file nor a line of it: {line}")
    for place in [p for m in mutants for p in m.places]:
        while place.lines and place.lines[-1] == " ":
            place.lines.pop()
    return mutants


def read_all() -> list[Mutant]:
    mutants = [m for name in sorted(os.listdir(HERE)) if name.endswith(".list") for m in read_list(os.path.join(HERE, name))]
    names = [m.name for m in mutants]
    twice = sorted({n for n in names if names.count(n) > 1})
    if twice:
        raise Misfit(f"two mutants have one name: {', '.join(twice)}")
    for m in mutants:
        if m.hunt not in HUNTS and m.hunt not in TEST_HUNTS:
            raise Misfit(f"mutant {m.name}: there is no hunt {m.hunt}, but {', '.join([*HUNTS, *TEST_HUNTS])}")
        if not m.places:
            raise Misfit(f"mutant {m.name} changes nothing: name a file, and lines of it")
    return mutants


def check_flaws(mutants: list[Mutant]) -> None:
    planted = subprocess.check_output([sys.executable, os.path.join(HERE, "../model/run"), "--flaws"], text=True).splitlines()
    for m in mutants:
        if m.flaw and m.flaw not in planted:
            raise Misfit(f"mutant {m.name}: tests/model/run has no flaw '{m.flaw}'; its --flaws lists them")
    for flaw in planted:
        if flaw.startswith(("lease:", "hung:", "restart:", "alone: note")) and all(m.flaw != flaw for m in mutants):
            raise Misfit(f"a flaw of a model has no mutant. Add one to a list, with the line 'model {flaw}'")


def put(source: Source, mutant: Mutant, place: Place) -> None:
    """Adds this fault to the source."""
    clean = [line[1:] for line in place.lines if line[0] != "+"]
    found = [i for i in range(len(source.lines)) if source.lines[i:i + len(clean)] == clean]
    fault = f"{place.where}: mutant {mutant.name}: {place.file}"
    if not clean or not found:
        raise Misfit(f"{fault} has no such lines. Copy them from the file as they are now, and put the fault into them again; "
                     "if the rule has gone, delete the mutant")
    if len(found) > 1:
        raise Misfit(f"{fault} has these lines {len(found)} times. Add lines around them that stay, until they are found once")
    if not any(line[0] == "+" and re.search(r"\bMUTANT\b", line) for line in place.lines):
        raise Misfit(f"{fault}: no added line asks for MUTANT, so that all mutants would have this fault")
    at, slot = found[0], (found[0], False)
    for line in place.lines:
        if line[0] == "+":
            text = re.sub(r"\bMUTANT\b", f"hv_mutants[MUTANT_{mutant.name}]", line[1:])
            source.added.setdefault(slot, []).append(text)
            continue
        if line[0] == "-" and at in source.removed:
            raise Misfit(f"{fault}: another mutant replaces the same line. Let one of them add lines instead")
        if line[0] == "-":
            source.removed.add(at)
        slot = (at, True) if line[0] == "-" else (at + 1, False)
        at += 1


def mutate(src: str, mutants: list[Mutant]) -> dict[str, Source]:
    """The files with faults in them, by name."""
    sources: dict[str, Source] = {}
    for mutant in mutants:
        for place in mutant.places:
            if place.file not in sources:
                try:
                    sources[place.file] = Source(read(os.path.join(src, place.file)).split("\n"))
                except OSError as e:
                    raise Misfit(f"{place.where}: mutant {mutant.name}: {e}. Name the file that has the rule now") from e
            put(sources[place.file], mutant, place)
    return sources


def check_itself() -> None:
    """Each planted fault must be found: a line that is not there, one that stands there twice, a fault in all mutants, a clash."""
    mutant = Mutant("planted", "vms", "")
    fits = Source(["a", "b"])
    put(fits, mutant, Place("", "", ["-a", "+c(MUTANT)", " b"]))
    assert fits.text() == "c(hv_mutants[MUTANT_planted])\nb"
    for source, lines in ((Source(["b"]), ["-a", "+MUTANT"]), (Source(["a", "a"]), ["-a", "+MUTANT"]), (Source(["a"]), ["-a", "+b"]),
                          (fits, ["-a", "+MUTANT"])):
        try:
            put(source, mutant, Place("", "", lines))
        except Misfit:
            continue
        raise AssertionError(f"not found: {lines} in {source.lines}")


def header(mutants: list[Mutant]) -> str:
    return ("/* Made by tests/mutants/mutate.py. */\n"
            "enum hv_mutant { MUTANT_none" + "".join(f", MUTANT_{m.name}" for m in mutants) + " };\n"
            "#define MUTANT_NAMES \"none\"" + "".join(f", \"{m.name}\"" for m in mutants) + "\n"
            "extern _Bool hv_mutants[]; /* tests/sim/mutant.c */\n")


def read(path: str) -> str:
    with open(path, encoding="utf-8") as f:
        return f.read()


def write(path: str, text: str) -> None:
    """What is the same keeps its time, so that make does not compile it again."""
    if os.path.exists(path) and read(path) == text:
        return
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)


def main() -> int:
    ap = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    ap.add_argument("--src", default=os.path.join(HERE, "../.."))
    ap.add_argument("--out")
    ap.add_argument("files", nargs="*")
    args = ap.parse_args()
    check_itself()
    try:
        mutants = read_all()
        check_flaws(mutants)
        sources = mutate(args.src, mutants)
        if args.out:
            left = sorted(set(sources) - set(args.files))
            if left:
                raise Misfit(f"no program with mutants is made of {', '.join(left)}: no mutant there would be found")
            write(os.path.join(args.out, "mutants.h"), header(mutants))
            for name in args.files:
                write(os.path.join(args.out, name), sources[name].text() if name in sources else read(os.path.join(args.src, name)))
    except Misfit as e:
        print(f"mutants: {e}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
