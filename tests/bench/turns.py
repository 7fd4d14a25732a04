# SPDX-License-Identifier: GPL-2.0-or-later
"""The time of commands in a cluster of this build and in one of 0.19.0, which take turns."""

from __future__ import annotations

import os
import statistics
from pathlib import Path

from figures import emit
from labkit import Cluster
from releases import former_build

FORMER = "22d5769c"
# Timed within the host, because entering it takes longer than a command.
TIMED = 'for line; do began=${EPOCHREALTIME/./}; hvcluster $line >/dev/null 2>&1 || exit; echo $((${EPOCHREALTIME/./} - began)); done'


def former(short: object) -> dict[str, Path]:
    """The build of 0.19.0 as "former", or nothing: its first build takes minutes, and its turns as long as this build's."""
    return {} if short or os.environ.get("BENCH_FORMER") == "no" else {"former": former_build(FORMER, timed=True)}


def times_ms(cluster: Cluster, lines: tuple[str, ...]) -> list[float]:
    return [int(us) / 1000 for us in cluster.lab.exec("host1", "bash", "-c", TIMED, "-", *lines).stdout.split()]


def pair_ms(cluster: Cluster, pair: tuple[str, str]) -> float:
    """Of a command and the one that undoes it."""
    return sum(times_ms(cluster, pair))


def emit_turns(bench: str, turns: list[dict[str, float]]) -> None:
    """Each turn has the milliseconds of "now", and of what that is compared with."""
    medians = {name: statistics.median(turn[name] for turn in turns) for name in turns[0]}
    for name, value in medians.items():
        emit(bench, f"{name}_p50", value, "ms", len(turns))
        if name != "now":
            emit(bench, f"over_{name}", medians["now"] / value, "ratio", len(turns))
