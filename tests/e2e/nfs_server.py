"""nfs-ganesha on the loopback of a network namespace of its own, and a client that takes locks there as Linux's would."""

import fcntl
import os
import socket
import struct
import subprocess
from contextlib import contextmanager
from pathlib import Path

from labkit import wait_until
from netns import inside

ADDRESS = "127.0.0.1", 2049
# Without CAP_SYS_RESOURCE version 6 needs Allow_Set_Io_Flusher_Fail. Version 4 only warns of that key.
CONF = """
NFS_CORE_PARAM {{ Protocols = 4; Bind_addr = 127.0.0.1; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false;
                  Allow_Set_Io_Flusher_Fail = true; }}
NFS_KRB5 {{ Active_krb5 = false; }}
NFSV4 {{ Lease_Lifetime = 120; Graceless = true; RecoveryRoot = {folder}; Only_Numeric_Owners = true; DomainName = lab; }}
EXPORT {{ Export_Id = 1; Path = {folder}/vms; Pseudo = /vms; Access_Type = RW; Squash = None; SecType = sys; FSAL {{ Name = VFS; }} }}
"""
# With a /run of its own it finds no rpcbind or D-Bus. It resolves no address while 127.0.0.1 is the only one.
START = ('ip link set lo up; ip address add 127.0.0.2/8 dev lo; '
         'mount -n -t tmpfs tmpfs /run; exec ganesha.nfsd -F -f "$0/conf" -L "$0/log" -p /run/pid')
LOCK, LOOKUP, OPEN, PUTROOTFH, EXCHANGE_ID, CREATE_SESSION, SEQUENCE, RECLAIM_COMPLETE = 12, 15, 18, 24, 42, 43, 53, 58


@contextmanager
def nfs_server(folder):
    """Yields the exported folder. Meanwhile this thread and its programs reach the server, and nothing else."""
    subprocess.run([Path(__file__).parents[1] / "packages/install", "emulated"], check=True)
    (folder / "vms").mkdir()
    (folder / "conf").write_text(CONF.format(folder=folder))
    (folder / "log").touch()
    with subprocess.Popen(["setpriv", "--pdeathsig=KILL", "unshare", "--net", "--mount", "sh", "-ec", START, folder]) as process:
        try:
            wait_until(lambda: process.poll() or "NFS SERVER INITIALIZED" in (folder / "log").read_text(), 120, "the NFS server listens")
            assert process.poll() is None, (folder / "log").read_text()
            with inside(f"/proc/{process.pid}/ns/net"):
                yield folder / "vms"
        finally:
            process.kill()


def is_locked(path):
    """The server takes its clients' locks on the file itself."""
    with open(path, "rb") as file:
        found = fcntl.fcntl(file, fcntl.F_OFD_GETLK, struct.pack("hhqqq", fcntl.F_WRLCK, 0, 0, 0, 0))
    return struct.unpack_from("h", found)[0] != fcntl.F_UNLCK


def words(*numbers):
    return struct.pack(f">{len(numbers)}I", *numbers)


def text(string):
    return words(len(string)) + string.encode() + bytes(-len(string) % 4)


def read_record(line):
    """An RPC message with its record mark."""
    mark = line.recv(4, socket.MSG_WAITALL)
    return mark + line.recv(int.from_bytes(mark, "big") & ~(1 << 31), socket.MSG_WAITALL)


class Client:
    """One boot of a host."""

    def __init__(self, name, minor=2):
        self.line, self.minor, self.turn = socket.create_connection(ADDRESS), minor, 0
        given = self.call(words(EXCHANGE_ID) + os.urandom(8) + text(f"Linux NFSv4.{minor} {name}") + words(0x101, 0, 0))
        channel = words(0, 8192, 8192, 4096, 8, 1, 0)
        self.id = given[:8]
        self.session = self.call(words(CREATE_SESSION) + given[:12] + words(0) + 2 * channel + words(1 << 30, 1, 0))[:16]
        self.in_session(words(RECLAIM_COMPLETE, 0))

    def call(self, *operations):
        """The answer from the first result on."""
        credentials = words(0) + text("host") + words(0, 0, 0)
        message = (os.urandom(4) + words(0, 2, 100003, 4, 1, 1, len(credentials)) + credentials + words(0, 0)
                   + text("") + words(self.minor, len(operations)) + b"".join(operations))
        self.line.sendall(words(1 << 31 | len(message)) + message)
        answer = read_record(self.line)
        assert int.from_bytes(answer[28:32], "big") == 0, answer.hex(" ", 4)
        return answer[48:]

    def in_session(self, *operations):
        self.turn += 1
        self.call(words(SEQUENCE) + self.session + words(self.turn, 0, 0, 0), *operations)

    def lock(self, path):
        """A shared lock on byte 100, as QEMU's."""
        current_stateid = words(1, 0, 0, 0)
        self.in_session(words(PUTROOTFH), words(LOOKUP) + text("vms"),
                        words(OPEN, 0, 1, 0) + self.id + text("opener") + words(0, 0) + text(path.name),
                        words(LOCK, 1, 0, 0, 100, 0, 1, 1, 0) + current_stateid + words(0) + self.id + text("locker"))
        assert is_locked(path)
        return self
