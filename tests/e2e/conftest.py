"""Fixtures of the end-to-end tests: real hosts, real corosync, libvirt, QEMU and fence agent.

Needs root and a build: LAB_BINDIR says where (default: build-check, build or the source folder,
whichever has clusterd). A test has a lab of its own, so that it starts from nothing, unless it is marked harmless.
"""

import contextlib
import os
import subprocess
import sys
from pathlib import Path

import pytest

TOP = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TOP / "tests" / "lab"), str(TOP / "tests" / "browser")]
sys.path.append(str(TOP / "tests" / "runner"))

# pylint: disable=wrong-import-position
from answers import Answers  # noqa: E402
from by_hand import Recorder  # noqa: E402
from ceph_lab import Ceph  # noqa: E402
from labkit import Cluster, Lab, LabError, wait_until  # noqa: E402
from machines import debian, emulated_image  # noqa: E402
from releases import former_build  # noqa: E402
from sites import Sites  # noqa: E402

os.environ.setdefault("LAB_NAME", "e2e")
# A cluster is to be as healthy without KVM as with it.
os.environ.setdefault("LAB_ALLOW_EMULATION", "1")
# A token that outlasts the pauses of a busy machine. Tests of detection have the short one.
os.environ.setdefault("LAB_TOKEN", "3000")
DETECTION_TOKEN = 1000
PASSED = pytest.StashKey()

# A crash must not look like an orderly end, and leaks are the unit tests' business.
SANITIZERS = ("ASAN_OPTIONS=abort_on_error=1:detect_leaks=0 "
              "UBSAN_OPTIONS=halt_on_error=1:abort_on_error=1:print_stacktrace=1")


def bindir():
    given = os.environ.get("LAB_BINDIR")
    places = [Path(given)] if given else [TOP / "build-check", TOP / "build", TOP]
    return next((place for place in places if (place / "clusterd" / "clusterd").exists()), None)


def pytest_configure(config):
    if bindir():
        Cluster.check_answer = Answers(bindir()).check
    # ./check keeps its own record, and another source's build proves nothing about this one.
    if bindir() and bindir().resolve().is_relative_to(TOP) and not config.pluginmanager.has_plugin("pytest_plugin"):
        config.pluginmanager.register(Recorder())
    config.addinivalue_line("markers", "hosts(n): how many hosts the lab has (default 3)")
    config.addinivalue_line("markers", "site_hosts(east, west): how many hosts the labs of `sites` have (default 1, 1)")
    config.addinivalue_line("markers", "witness: the last host is no node, but a witness with a quorum device")
    config.addinivalue_line("markers", "quorum(line, ...): lines for corosync.conf's quorum section")
    config.addinivalue_line("markers", "environment(NAME=VALUE, ...): variables of the hosts' services and commands")
    config.addinivalue_line("markers", "bare: without clusterd")
    config.addinivalue_line("markers", "watchdog(options, token): each host has one")
    config.addinivalue_line("markers", "luns(n, mib=16): shared block devices /dev/lun1 to /dev/lunN")
    config.addinivalue_line("markers", "locks(which): libvirt's lock manager, lockd")
    config.addinivalue_line("markers", "no_trash: the cluster deletes at once, for a test that looks for files that are left")
    config.addinivalue_line("markers", "stock: hosts as Debian's packages leave them")
    config.addinivalue_line("markers", "cpu_query: a test of CPU models, for which libvirt reads all features of a guest's CPU")
    config.addinivalue_line("markers", "machines: hosts are machines with Debian and systemd (machines.py)")
    config.addinivalue_line("markers", "emulated: hosts are emulated machines with Debian's kernel, on NFS")
    config.addinivalue_line("markers", "sbd: each host runs sbd's watcher on /dev/lun1")
    config.addinivalue_line("markers", "former(commit): the lab begins with a former release (releases.py)")
    config.addinivalue_line("markers", "needs(build, ...): what ./check builds first, such as packages-COMMIT or a sanitized tests/PROGRAM")
    config.addinivalue_line("markers", "telling: the one test of its feature that plain ./check runs")
    config.addinivalue_line("markers", "harmless: changes nothing but VMs of its own, so it shares a lab with other such tests")
    config.addinivalue_line("markers", "alone: a test of detection, or of a large guest: a token of 1 s, and nothing else runs meanwhile")
    config.addinivalue_line("markers", "timing: measures; runs alone, on the ordinary build")
    config.addinivalue_line("markers", "plain: runs on the ordinary build, because a sanitized one cannot do it, or not in time")


def pytest_collection_modifyitems(items):
    if os.geteuid() != 0:
        reason = "the lab needs root"
    elif bindir() is None:
        reason = "clusterd is not built (LAB_BINDIR says where to look)"
    else:
        reason = None
    for item in items:
        if reason and (os.geteuid() != 0 or not item.get_closest_marker("bare")):
            item.add_marker(pytest.mark.skip(reason=reason))
        if item.get_closest_marker("timing") and sanitized():
            item.add_marker(pytest.mark.skip(reason="figures of a sanitized build mean nothing"))
        if item.get_closest_marker("plain") and sanitized():
            item.add_marker(pytest.mark.skip(reason="on the ordinary build"))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    """Before any fixture, because those of a module make clusters, too."""
    Cluster.has_trash = not item.get_closest_marker("no_trash")


def sanitized():
    place = bindir()
    return place is not None and b"__asan_init" in (place / "clusterd" / "clusterd").read_bytes()


def lab_name():
    return os.environ["LAB_NAME"]


def first_build(request):
    former = request.node.get_closest_marker("former")
    return former_build(*former.args) if former else bindir()


def quorum_of(request):
    marker = request.node.get_closest_marker("quorum")
    return ";".join(marker.args) if marker else ""


@contextlib.contextmanager
def running(made, hosts):
    """The lab is up meanwhile. A report of a sanitizer in it is a failure."""
    made.down()
    try:
        made.up(hosts)
        yield made
        crashes = sanitizer_reports(made)
    finally:
        made.down()
    assert not crashes, crashes


class SharedLab(contextlib.ExitStack):
    """The lab of the harmless tests. A test that fails, or whose VMs cannot be removed, costs the next one a new lab."""
    cluster = None

    @contextlib.contextmanager
    def lend(self, test):
        cluster, self.cluster = self.cluster, None
        if not cluster:
            self.close()
            made = Lab(lab_name() + "-all", bindir=bindir(), env=SANITIZERS if sanitized() else "")
            cluster = Cluster(self.enter_context(running(made, 3)))
            cluster.protect()
        yield cluster.lab
        crashes = sanitizer_reports(cluster.lab)
        assert not crashes, crashes
        if test.stash.get(PASSED, False):
            with contextlib.suppress(LabError):
                remove_vms(cluster)
                self.cluster = cluster


def remove_vms(cluster):
    for name in cluster.vms():
        cluster.run("vm", "stop", name, "--force", "--wait")
        cluster.run("vm", "remove", name)
    wait_until(lambda: not cluster.vms() and not cluster.lab.guests(), 60, "no VM is left")


@pytest.fixture(scope="session")
def shared_lab():
    with SharedLab() as made:
        yield made


@pytest.fixture
def lab(request, shared_lab):
    with shared_lab.lend(request.node) if request.node.get_closest_marker("harmless") else own_lab(request) as made:
        yield made


def root_of(test):
    if test.get_closest_marker("emulated"):
        return emulated_image()
    return debian() if test.get_closest_marker("machines") else ""


def luns_of(test):
    luns = test.get_closest_marker("luns")
    return {"luns": luns.args[0], "lun_mib": luns.kwargs.get("mib", 16)} if luns else {}


def own_lab(request):
    marker = request.node.get_closest_marker("hosts")
    alone = request.node.get_closest_marker("alone") or request.node.get_closest_marker("timing")
    bare = request.node.get_closest_marker("bare")
    dog = request.node.get_closest_marker("watchdog")
    sbd, locks = (request.node.get_closest_marker(name) for name in ("sbd", "locks"))
    variables = [word for mark in request.node.iter_markers("environment") for word in mark.args]
    build = first_build(request)
    made = Lab(lab_name(), bindir="/nonexistent" if bare else build,
               witness=bool(request.node.get_closest_marker("witness")), quorum=quorum_of(request),
               env=" ".join([SANITIZERS if sanitized() else "", *variables]), watchdog=dog.args[0] if dog else "",
               token=dog and dog.args[1] or alone and DETECTION_TOKEN, sbd=bool(sbd), **luns_of(request.node),
               locks=locks.args[0] if locks else "", stock=bool(request.node.get_closest_marker("stock")),
               root=root_of(request.node), cpu_query=any(map(request.node.get_closest_marker, ("cpu_query", "timing"))))
    return running(made, marker.args[0] if marker else 3)


def sanitizer_reports(made):
    """What the sanitizers said in the hosts' logs."""
    found = []
    for host in made.hosts:
        text = made.run("logs", host, "clusterd", check=False)
        found += [f"{host}: {line}" for line in text.splitlines()
                  if "ERROR: AddressSanitizer" in line or "runtime error:" in line]
    return "\n".join(found)


@pytest.fixture(name="build", scope="session")
def build_folder():
    """For tests that make a lab of their own."""
    return bindir()


@pytest.fixture
def cluster(request, lab):
    """A cluster that may fence: every host's BMC is known to it."""
    made = Cluster(lab)
    if not request.node.get_closest_marker("harmless"):
        made.protect()
    return made


@pytest.fixture
def ceph(cluster):
    """A Ceph in the lab, not yet a storage. It ends with the lab."""
    return Ceph(cluster)


@pytest.fixture
def sites(request):
    """Two clusters with a line between them, not yet paired (sites.py)."""
    marker = request.node.get_closest_marker("site_hosts")
    with contextlib.ExitStack() as stack:
        yield Sites(*(stack.enter_context(running(Lab(f"{lab_name()}-{'ew'[i]}", bindir=first_build(request), site=i + 1,
                                                      env=SANITIZERS if sanitized() else "", **luns_of(request.node)), hosts))
                      for i, hosts in enumerate(marker.args if marker else (1, 1))))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """A failed test says what its lab looked like, while it is still there."""
    outcome = yield
    report = outcome.get_result()
    made = getattr(item, "funcargs", {}).get("lab")
    if report.when == "call":
        item.stash[PASSED] = report.passed
    if report.when == "call" and report.failed and made:
        report.sections.append(("lab", describe(made)))
    both = getattr(item, "funcargs", {}).get("sites")
    if report.when == "call" and report.failed and both:
        report.sections += [(site.name, describe(site.lab)) for site in (both.east, both.west)]


def describe(made):
    parts = []

    def add(title, call):
        try:
            parts.append(f"--- {title}\n{call()}")
        except (LabError, OSError, ValueError, subprocess.TimeoutExpired) as error:
            parts.append(f"--- {title}: {error}")

    def tail(text, lines):
        return "\n".join(text.splitlines()[-lines:])

    add("lab status", lambda: made.run("status"))
    add("lab guests", lambda: made.run("guests"))
    add("lab power-log", lambda: made.run("power-log"))
    for host in made.hosts:
        add(f"{host}: hvcluster status",
            lambda host=host: made.exec(host, "timeout", 3, "hvcluster", "status", check=False).stdout)
        add(f"{host}: clusterd", lambda host=host: tail(made.run("logs", host, "clusterd"), 40))
        add(f"{host}: supervise",
            lambda host=host: tail(made.run("logs", host, "supervise", check=False), 5))
        add(f"{host}: QEMU's errors",
            lambda host=host: tail(made.exec(host, "grep", "-r", "qemu-system-[^ ]*: ", "/var/log/libvirt/qemu", check=False).stdout, 10))
    return "\n".join(parts)
