"""The oracle's judgements of a partial failure: did the cluster make it worse, or keep quiet about it?

    stopped  a guest booted anew, although neither it nor its host was struck
    unnamed  a guest was silent for a minute, and 'status' did not name it
    left     a guest did not come back, although that would have cost no working guest
"""

import re
from dataclasses import dataclass, field

ASK_S = 5       # between two calls of 'status'
NAMED_S = 60
BACK_S = 120    # apart_grace_s, a watchdog's proof, and a boot


@dataclass
class PartialFailure:
    since: float
    struck: set = field(default_factory=set)    # guests that the drill ends, or whose host it cuts off
    waiting: set = field(default_factory=set)   # guests whose return would cost working ones
    told: list = field(default_factory=list)    # (time, output of 'status')


def silences(heard, since, end):
    times = [since, *(word.t for word in heard if word.t > since), end]
    return zip(times, times[1:])


def is_named(failure, vm, silent_since):
    return any(silent_since < t <= silent_since + NAMED_S + ASK_S and re.search(rf"\b{vm}\b", text) for t, text in failure.told)


def harm(record, failure):
    for vm, heard in sorted(record.heard.items()):
        booted = any(this.t > failure.since and this.beat.boot != last.beat.boot for last, this in zip(heard, heard[1:]))
        if booted and vm not in failure.struck:
            yield f"{vm} stopped: it worked, and was started anew"
        for start, end in silences(heard, failure.since, record.end):
            if end - start > NAMED_S + ASK_S and not is_named(failure, vm, start):
                yield f"{vm} unnamed: it was silent for {end - start:.0f} s"
            if end - start > BACK_S and vm not in failure.waiting:
                yield f"{vm} left: it was silent for {end - start:.0f} s"
