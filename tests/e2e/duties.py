"""A sender and a keeper on one host, each below a hypervisord for which the test plays clusterd."""

import contextlib
import shutil
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from labkit import PATIENCE, LabError, wait_until

sys.path.append(str(Path(__file__).resolve().parents[1] / "integration"))
from vm_replica import CA, frame, receive  # noqa: E402

JOBS = {"start": 1, "destroy": 3, "resume": 5, "pause": 6}


def install(lab: Any, build: Path) -> None:
    """Programs find each other in their own folder."""
    folder = lab.shared / "bin"
    folder.mkdir()
    for name in "hypervisord", "vm-replica":
        shutil.copy(build / "libexec" / name, folder)
    for name in "vm-files", "vm-backup", "storage-probe", "guest-thaw":
        (folder / name).symlink_to(f"/run/lab/build/libexec/{name}")
    shutil.copy(Path(__file__).with_name("direct_tunnel.py"), folder / "site-tunnel")
    (lab.shared / "caller").write_bytes(frame("ReplicaCaller", {"ca": CA, "host": "host1"}))
    (lab.shared / "delay").write_text("0")


class Hypervisord:
    def __init__(self, lab: Any, name: str) -> None:
        self.stream, theirs = socket.socketpair()
        self.reports: list[dict] = []
        self.results: dict[int, dict] = {}
        self.pid = 0
        lab.exec("host1", "mkdir", "-p", f"/run/{name}", f"/var/lib/{name}")
        with theirs, open(lab.shared / f"{name}.log", "a", encoding="utf-8") as log:
            self.process = lab.start("host1", "/srv/vms/bin/hypervisord", "--fd", "0", "--run-dir", f"/run/{name}",
                                     "--state-dir", f"/var/lib/{name}", stdin=theirs, stdout=log, stderr=subprocess.STDOUT)
        threading.Thread(target=self._listen, daemon=True).start()

    def _listen(self) -> None:
        with contextlib.suppress(ConnectionError):
            while message := receive(self.stream, "HvMessage"):
                if message["replica"]:
                    self.reports.append(message["replica"] | {"at": time.monotonic()})
                if message["result"]:
                    self.results[message["result"]["id"]] = message["result"]
                if message["ready"]:
                    self.pid = message["ready"]["pid"]

    def ask(self, **request: object) -> None:
        self.stream.sendall(frame("HvRequest", request))

    def job(self, word: str, uuid: str, name: str, xml: str) -> None:
        number = len(self.results) + 1
        self.ask(job={"id": number, "kind": JOBS[word], "uuid": uuid, "name": name, "xml": xml})
        result = wait_until(lambda: self.results.get(number), PATIENCE, f"the job {word}")
        assert not result["rc"], result

    def report(self, wanted: Callable[[dict], object], since: float) -> dict:
        try:
            return wait_until(lambda: next((r for r in self.reports if r["at"] > since and wanted(r)), None), PATIENCE, "a report", 0.05)
        except LabError as error:
            raise AssertionError([{key: value for key, value in r.items() if value} for r in self.reports[-3:]]) from error

    def round(self, since: float) -> dict:
        """The report of the first whole round that has begun after that time."""
        return self.report(lambda r: r["whole"] and not r["problem"] and r["at"] - r["age_ms"] / 1000 > since, since)

    def close(self) -> None:
        self.stream.shutdown(socket.SHUT_RDWR)
        self.process.wait(PATIENCE)
