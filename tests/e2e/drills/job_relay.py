#!/usr/bin/python3
"""Stands in for hypervisord in a lab: starts the real one, and relays its messages, so that a drill can hold a job.

The drill writes "JOB MOMENT" to /srv/vms/hold. JOB is a task's step, or start, destroy or resume. At that moment the file is
renamed to /srv/vms/held-HOST-PID, and the job's result is kept back until the drill removes that. The moments:

    before    hypervisord has not got the job yet
    during    hypervisord has just got the job
    after     the work is done, and the cluster does not know
"""

import contextlib
import os
import select
import socket
import sys
from pathlib import Path

REAL = "/run/lab/build/real/hypervisord"
HOLD, HELD = Path("/srv/vms/hold"), Path(f"/srv/vms/held-{socket.gethostname()}-{os.getpid()}")
KINDS = {1: "start", 3: "destroy", 5: "resume"}     # hypervisor/job/job_kind.h
HEADER = 12                                         # proto/wire.h


def varint(data, at):
    value = shift = 0
    while True:
        value |= (data[at] & 127) << shift
        at, shift = at + 1, shift + 7
        if data[at - 1] < 128:
            return value, at


def fields(data):
    """{number: value} of a protobuf message."""
    found, at = {}, 0
    while at < len(data):
        tag, at = varint(data, at)
        value, at = varint(data, at)
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        found[tag >> 3] = value
    return found


def read_frame(source):
    header = source.recv(HEADER, socket.MSG_WAITALL)
    if len(header) < HEADER:
        raise ConnectionError
    length = int.from_bytes(header[4:8], "little")
    return header + (source.recv(length, socket.MSG_WAITALL) if length else b"")


def moment_for(job):
    name = KINDS.get(job.get(3)) or fields(job.get(500, b"")).get(2, b"").decode()
    with contextlib.suppress(FileNotFoundError, ValueError):
        wanted, moment = HOLD.read_text().split()
        return moment if wanted == name else None
    return None


def release(kept):
    while kept and not HELD.exists():
        target, frame = kept.pop(0)
        target.sendall(frame)


def relay(clusterd, hypervisord):
    kept, job_id, moment = [], None, None
    while True:
        for source in select.select([clusterd, hypervisord], [], [], 0.05 if kept else None)[0]:
            release(kept)
            frame = read_frame(source)
            body = fields(fields(frame[HEADER:]).get(1, b""))       # HvJob or HvResult
            is_job = source is clusterd
            if is_job and body and (wanted := moment_for(body)):
                job_id, moment = body[1], wanted
            chosen = job_id and body.get(1) == job_id
            if chosen and is_job != (moment == "after") and HOLD.exists():
                HOLD.rename(HELD)
            target = hypervisord if is_job else clusterd
            if chosen and is_job == (moment == "before"):
                kept.append((target, frame))
                job_id = None
            else:
                target.sendall(frame)
        release(kept)


def main():
    ours, theirs = socket.socketpair()
    if os.fork():       # the real program keeps the process id that clusterd knows
        theirs.setblocking(False)
        os.dup2(theirs.fileno(), 3)
        os.execv(REAL, [REAL, *sys.argv[1:]])
    theirs.close()
    Path("/proc/self/comm").write_text("job-relay")
    clusterd = socket.socket(fileno=3)
    clusterd.setblocking(True)
    with contextlib.suppress(ConnectionError):
        relay(clusterd, ours)


if __name__ == "__main__":
    main()
