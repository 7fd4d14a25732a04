#!/usr/bin/python3
"""Stands in for site-tunnel (duties.py). /srv/vms/delay has the line's delay in seconds, and /srv/vms/stall stops it."""

import os
import queue
import socket
import struct
import sys
import threading
import time
from pathlib import Path


def relay(source: socket.socket, target: socket.socket, delay: float) -> None:
    under_way: queue.Queue[tuple[float, bytes]] = queue.Queue(64)

    def deliver() -> None:
        try:
            while True:
                due, data = under_way.get()
                time.sleep(max(0, due - time.monotonic()))
                while os.path.exists("/srv/vms/stall"):
                    time.sleep(0.1)
                if not data:
                    break
                target.sendall(data)
        finally:
            os._exit(0)
    threading.Thread(target=deliver).start()
    try:
        while data := source.recv(1 << 20):
            under_way.put((time.monotonic() + delay, data))
    except ConnectionResetError:
        pass    # A killed party resets its line if it has unread bytes.
    finally:
        under_way.put((0, b""))


def main(uuid: str) -> None:
    sender, keeper = socket.socket(fileno=0), socket.socket(socket.AF_UNIX)
    delay = float(Path("/srv/vms/delay").read_text(encoding="utf-8"))
    sender.recv(struct.unpack("<4xI4x", sender.recv(12, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)
    keeper.connect(f"/run/keep/replica/{uuid}.sock")
    keeper.sendall(Path("/srv/vms/caller").read_bytes())
    sender.sendall(b"HVF1" + bytes(8))
    threading.Thread(target=relay, args=(keeper, sender, delay)).start()
    relay(sender, keeper, delay)


if __name__ == "__main__":
    main(sys.argv[1])
