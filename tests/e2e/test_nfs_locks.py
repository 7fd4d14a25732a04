"""The program nfs-locks against a real NFS server. test_debian_kernel.py has a whole failover."""

import fcntl
import signal
import socket
import subprocess

import pytest

from nfs_server import ADDRESS, Client, is_locked, nfs_server, read_record

SERVER = "127.0.0.1:2049/4.2"


@pytest.fixture(name="disks")
def two_disks(tmp_path):
    with nfs_server(tmp_path) as folder:
        made = folder / "web.qcow2", folder / "db.qcow2"
        for disk in made:
            disk.touch()
        yield made


@pytest.fixture(name="start")
def starter(build):
    return lambda *words: subprocess.Popen([build / "libexec/nfs-locks", *words], stdout=subprocess.PIPE, text=True)


def assert_says(program, expected, succeeds=True):
    said = program.communicate(timeout=60)[0]
    assert expected in said and (program.returncode == 0) == succeeds, said


@pytest.mark.telling
def test_a_release_ends_the_locks_of_one_client(start, disks):
    web, db = disks
    other = Client("host2").lock(db)
    for minor in 1, 2:
        server = f"127.0.0.1:2049/4.{minor}"
        dead = Client("ab/host1", minor).lock(web)
        assert_says(start("ask", server, "ab/host1"), "it knows the client")
        assert_says(start("release", server, "host1", web), "knows no client", succeeds=False)
        dead.in_session()
        assert is_locked(web)
        assert_says(start("release", server, "ab/host1", web.parent / "gone", web), "has dropped")
        assert not is_locked(web) and is_locked(db)
        assert_says(start("ask", server, "ab/host1"), "knows no client", succeeds=False)
    other.in_session()


@pytest.mark.parametrize("passed", [0, 1, 2], ids=["question", "exchange_id", "create_session"])
def test_a_host_that_boots_while_a_message_is_late_keeps_its_locks(start, disks, passed):
    web, db = disks
    Client("host1").lock(web)
    with socket.create_server(("127.0.0.1", 3049)) as relay, socket.create_connection(ADDRESS) as server:
        program = start("release", "127.0.0.1:3049/4.2", "host1", web)
        with relay.accept()[0] as caller:
            for number in range(max(passed + 1, 2)):
                message = read_record(caller)
                if number == passed:
                    booted = Client("host1").lock(db)
                server.sendall(message)
                caller.sendall(read_record(server))
            assert_says(program, "no disk is locked" if passed < 2 else "refuses", succeeds=passed < 2)
    booted.in_session()
    assert is_locked(db) and not is_locked(web)


def test_errors_name_their_cause_and_change_nothing(start, disks):
    web, db = disks
    living = Client("host1").lock(web)
    assert_says(start("release", SERVER, "host1", db), "no disk is locked")
    with socket.create_server(("127.0.0.1", 3049)):
        for server, disk, cause in (("127.0.0.1:2049/4.9", web, "refuses the call"), (SERVER, web.parent / "gone", "No such file"),
                                    ("127.0.0.1:3049/4.2", web, "does not answer"), ("127.0.0.1:3050/4.2", web, "cannot be reached"),
                                    ("127.0.0.1:2049/4.0", web, "4.1 or later"), ("nas", web, "ADDRESS:PORT")):
            assert_says(start("release", server, "host1", disk), cause, succeeds=False)
    living.in_session()
    assert is_locked(web)


def test_an_open_that_is_held_back_counts_as_a_lock(start, disks):
    """Linux's server makes a write delegation of such a lease, and its client then takes no locks there."""
    web, db = disks
    Client("host1").lock(web)
    with open(db, "r+b") as delegated:
        fcntl.fcntl(delegated, fcntl.F_SETSIG, signal.SIGURG)       # ignored: the holder never answers
        fcntl.fcntl(delegated, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        assert_says(start("release", SERVER, "host1", db), "has dropped")
