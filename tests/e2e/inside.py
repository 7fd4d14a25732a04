"""Helpers of the tests that look inside a guest: the VM "web", which starts on host2."""

import os
import pty
import select
import subprocess

from labkit import PATIENCE, Cluster, wait_until

MARKS = "/run/hvcluster/frozen"


def boot(lab):
    cluster = Cluster(lab)
    cluster.run("vm", "add", *lab.mkguest("web", options=["--rich"]), "--stopped")
    cluster.run("vm", "start", "web", "--on", "host2", "--wait")
    lab.wait_agent("host2", "web")
    return cluster


def fails(done, status, text):
    assert done.returncode == status and text in done.stderr, (done.returncode, done.stderr)


def kill(lab, host, *programs):
    lab.exec(host, "kill", "-KILL", *lab.exec(host, "pidof", *programs).stdout.split())


class Console:
    """`vm console` on a terminal of its own."""

    def __init__(self, lab, host, *options):
        self.master, self.terminal = pty.openpty()
        self.seen = b""
        self.position = 0
        self.process = lab.start(host, "setsid", "--ctty", "--wait", "hvcluster", "vm", "console", "web", *options,
                                 stdin=self.terminal, stdout=self.terminal, stderr=self.terminal)
        self.expect("[console of web")

    def expect(self, text):
        def arrived():
            while select.select([self.master], [], [], 0)[0]:
                self.seen += os.read(self.master, 65536)
            return text.encode() in self.seen[self.position:]
        try:
            wait_until(arrived, PATIENCE, f"{text!r} on the console", step=0.02)
        finally:
            print(self.seen[self.position:][-500:])
        self.position = self.seen.index(text.encode(), self.position) + len(text)

    def type(self, line):
        os.write(self.master, line.encode() + b"\r")

    def leave(self):
        os.write(self.master, b"\x1d")
        assert self.process.wait(PATIENCE) == 0


class Freeze:
    """A caller of the freeze guard, in the middle of its freeze."""

    PROGRAM = "/run/lab/build/libexec/freeze-drive"

    def __init__(self, lab):
        self.lab = lab
        self.process = lab.start("host2", self.PROGRAM, "web", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        said = self.process.stdout.readline()
        assert said.startswith("frozen by"), said
        self.pid = said.split()[-1]

    def kill(self):
        self.lab.exec("host2", "kill", "-KILL", self.pid)
        self.end()

    def end(self):
        return self.process.communicate(timeout=PATIENCE)[0].strip()


def is_frozen(lab):
    return lab.ask_agent("host2", "web", "guest-fsfreeze-status") == "frozen"


def assert_thaws(lab):
    wait_until(lambda: not lab.exec("host2", "ls", MARKS).stdout, PATIENCE, "the guard has ended", step=0.3)
    assert lab.guest_output("host2", "web", "echo written >/data/file; sync; cat /data/file") == "written\n"
