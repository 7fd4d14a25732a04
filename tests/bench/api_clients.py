# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients of the remote API for the benchmark `cluster`, which runs this on a lab's host.

time URL_HOST CA TOKEN RUNS     the ms of `GET /v1/vms` on an open connection, on a new one, and of the local command, in turns
crowd URL_HOST CA TOKEN COUNT   so many clients ask without a pause until the input ends; prints their answers by status
"""

from __future__ import annotations

import collections
import http.client
import json
import os
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Callable

mode, host, ca, token, number = sys.argv[1:]
tls = ssl.create_default_context(cafile=ca)


def connect() -> http.client.HTTPSConnection:
    return http.client.HTTPSConnection(host, 8443, context=tls, timeout=120)


def ask(connection: http.client.HTTPSConnection) -> int:
    connection.request("GET", "/v1/vms", headers={"Authorization": f"Bearer {token}"})
    with connection.getresponse() as answer:
        answer.read()
        return answer.status


def ms(work: Callable[[], bool]) -> float:
    began = time.monotonic()
    assert work()
    return (time.monotonic() - began) * 1000


def take_times() -> None:
    kept = connect()
    ask(kept)
    for _ in range(int(number)):
        print(ms(lambda: ask(kept) == 200), ms(lambda: ask(connect()) == 200),
              ms(lambda: subprocess.run(["hvcluster", "vm", "list", "--json"], stdout=subprocess.PIPE, check=False).returncode == 0))


def crowd() -> None:
    statuses: collections.Counter[int] = collections.Counter()
    served = threading.Semaphore(0)

    def client() -> None:
        connection = connect()
        ask(connection)
        served.release()
        while True:
            statuses[ask(connection)] += 1

    os.nice(19)  # real clients have processors of their own
    for _ in range(int(number)):
        threading.Thread(target=client, daemon=True).start()
    for _ in range(int(number)):
        served.acquire()
    print("ready", flush=True)
    sys.stdin.read()
    print(json.dumps(dict(statuses)), flush=True)
    os._exit(0)


{"time": take_times, "crowd": crowd}[mode]()
