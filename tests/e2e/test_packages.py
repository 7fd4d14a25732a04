"""hvcluster's Debian packages on machines with a real systemd."""

import re
import subprocess
from xml.etree import ElementTree

import pytest

from machines import (BEFORE_PACKAGES, FIRST_PACKAGE, TOP, add_guests, assert_nobody_was_reset, bring, by_hand, install, make_install,
                      packages, qemu)
from support import assert_alive, assert_once, names

pytestmark = [pytest.mark.machines, pytest.mark.plain]

# What dpkg, apt and running services write by themselves.
OWN_LIFE = ["/var/lib/dpkg", "/var/lib/apt", "/var/lib/corosync", "/var/lib/libvirt", "/var/cache", "/var/log", "/var/tmp", "/srv",
            "/etc/ld.so.cache"]
# The remote API's two accounts are made at once, and stay after a purge, as is usual in Debian.
OWN_LIFE += ["/etc/.pwd.lock", *(f"/etc/{name}{former}" for name in ("passwd", "group", "shadow", "gshadow") for former in ("", "-"))]


def files(lab, host):
    """{path: its type, rights, owner, and for a file its size, time and target}"""
    prune = " -o ".join(f"-path {path}" for path in OWN_LIFE)
    lines = lab.exec(host, "sh", "-c", rf"find / -xdev \( {prune} \) -prune -o -type d -printf '%p\t%y%m %u %g\n'"
                     r" -o -printf '%p\t%y%m %u %g %s %T@ %l\n'").stdout.splitlines()
    return dict(line.split("\t") for line in lines)


def services(lab, host):
    """{unit: its main process}, without libvirtd, which comes and goes when it is asked."""
    units = lab.exec(host, "systemctl", "list-units", "--plain", "--no-legend", "--type=service,socket,timer",
                     "--state=active").stdout.splitlines()
    found = [line.split()[0] for line in units if not line.startswith(("libvirtd.service", "apt-", "dpkg-", "systemd-"))]
    return {unit: lab.exec(host, "systemctl", "show", "--value", "--property=MainPID", unit).stdout for unit in found}


@pytest.mark.telling
@pytest.mark.hosts(1)
def test_install_starts_nothing_and_purge_leaves_nothing(lab):
    lab.exec("host1", "virsh", "nwfilter-list")     # libvirtd answers when its first start has rewritten the filters' files
    before, ran = files(lab, "host1"), services(lab, "host1")
    install(lab, "host1")
    after = files(lab, "host1")
    owned = set(lab.exec("host1", "dpkg", "-L", "hvcluster").stdout.split())
    merged = {f"/usr{path}" if path.startswith("/lib/") else path for path in owned}
    assert {path for path in before if after.get(path) != before[path]} == set(), "files of others"
    assert set(after) - set(before) <= merged
    assert services(lab, "host1") == ran
    assert lab.exec("host1", "systemctl", "is-enabled", "clusterd", check=False).stdout == "disabled\n"
    assert lab.exec("host1", "getent", "passwd", "hvcluster-api", "hvcluster-worker", "hvcluster-login").stdout.count("nologin") == 3
    assert "clusterd" in lab.exec("host1", "clusterd", "--version").stdout
    lab.exec("host1", "apt-get", "-q", "-y", "purge", "hvcluster")
    assert files(lab, "host1") == before
    assert services(lab, "host1") == ran


def test_lintian_finds_no_error():
    found = subprocess.run(["lintian", "--fail-on=error", *packages().glob("*.deb")], capture_output=True, text=True, check=False)
    assert found.returncode == 0, found.stdout + found.stderr


def contents(folder, into):
    """{path: mode and link target} of a folder's packages, with the text of the units, which has the configured paths."""
    for name in ("hvcluster", "hvcluster-cockpit", "hvcluster-doc"):
        package, = folder.glob(f"{name}_*.deb")
        subprocess.run(["dpkg-deb", "-x", package, into], check=True)
    return {str(path.relative_to(into)): (path.lstat().st_mode, path.is_symlink() and path.readlink(),
                                          path.suffix == ".service" and path.read_text()) for path in into.rglob("*")}


@pytest.mark.needs("packages-clean")
def test_a_clean_build_installs_the_same_files(tmp_path):
    """All other tests have packages made of the objects in build/."""
    clean = contents(packages("clean"), tmp_path / "clean")
    assert "usr/sbin/clusterd" in clean
    assert clean == contents(packages(), tmp_path / "ordinary")


def test_cockpit_package_holds_the_page_that_the_browser_tests_load(tmp_path):
    package, = packages().glob("hvcluster-cockpit_*.deb")
    subprocess.run(["dpkg-deb", "-x", package, tmp_path], check=True)
    novnc = subprocess.check_output([TOP / "tests/browser/novnc"], text=True).strip()
    subprocess.run(["env", f"NOVNC={novnc}", TOP / "cockpit/install-page", tmp_path / "tested"], check=True)
    assert (tmp_path / "tested/novnc/core/rfb.js").is_file()
    (tmp_path / "usr/share/javascript").symlink_to("/usr/share/javascript")  # the package's links are relative
    subprocess.run(["diff", "-r", tmp_path / "tested", tmp_path / "usr/share/cockpit/hvcluster"], check=True)
    metainfo = ElementTree.parse(tmp_path / "usr/share/metainfo/org.hvcluster.cockpit.metainfo.xml")
    assert (tmp_path / "usr/share/cockpit" / metainfo.findtext("launchable") / "manifest.json").is_file()


# --- a cluster


def daemon(lab, host):
    return lab.exec(host, "systemctl", "show", "--value", "--property=MainPID", "clusterd").stdout.strip()


def use_watchdogs(lab):
    for host in lab.hosts:
        lab.exec(host, "sh", "-c", "cat >/etc/default/hvcluster",
                 stdin='CLUSTERD_OPTIONS="--watchdog=/dev/watchdog0 --watchdog-any-file"\n')


def assert_purged(lab, host):
    """Nothing has our name, and libvirt works without our certificates."""
    lab.exec(host, "sh", "-ec", "cd /etc/systemd/system; rm clusterd.service.d/boot-id.conf; rmdir clusterd.service.d")  # the lab's own
    found = lab.exec(host, "find", "/", "-xdev", "(", "-path", "/srv", "-o", "-path", "/var/log", ")", "-prune", "-o",
                     "(", "-name", "*hvcluster*", "-o", "-name", "clusterd*", ")", "-print").stdout
    assert not found, found
    lab.exec(host, "systemctl", "restart", "libvirtd")
    lab.exec(host, "virsh", "list")


@pytest.mark.watchdog("1", 3000)
@pytest.mark.needs(f"packages-{FIRST_PACKAGE}")
def test_upgrade_then_removal(lab):
    """From the first package, while VMs run and watchdogs are armed."""
    guests = names(3)
    install(lab, *lab.hosts, commit=FIRST_PACKAGE)
    use_watchdogs(lab)
    cluster = by_hand(lab)
    cluster.protect()
    add_guests(lab, cluster, guests)
    ran, daemons = qemu(lab), {host: daemon(lab, host) for host in lab.hosts}

    for host in lab.hosts:
        lab.exec(host, "test", "-s", "/run/hvcluster/watchdog")
        said = install(lab, host)
        assert re.search(r"hvcluster \S+ runs here and takes part", said), said
        assert daemon(lab, host) not in ("0", daemons[host])
        assert "--watchdog=" in lab.exec(host, "cat", "/etc/default/hvcluster").stdout, "the administrator's file"
    assert qemu(lab) == ran, "no QEMU was started or ended"
    assert_nobody_was_reset(lab)

    # host1 has the CA, too.
    bring(cluster, guests[0], "host1")
    cluster.host = "host2"
    refused = lab.exec("host1", "apt-get", "-q", "-y", "remove", "hvcluster", check=False)
    assert refused.returncode != 0 and "hvcluster host drain host1 --wait" in refused.stdout + refused.stderr, refused
    assert daemon(lab, "host1") != "0"
    cluster.run("node", "drain", "host1", "--wait")
    lab.exec("host1", "apt-get", "-q", "-y", "purge", "hvcluster")
    assert_purged(lab, "host1")
    assert_once(lab, cluster, guests)
    assert_alive(lab, guests)
    assert_nobody_was_reset(lab)


@pytest.mark.needs(f"packages-{BEFORE_PACKAGES}")
def test_from_make_install(lab):
    """From release 0.1.0, which had no packages: disarm, install, arm."""
    guests = names(3)
    make_install(lab, BEFORE_PACKAGES)
    cluster = by_hand(lab, {"/usr/sbin/hvcluster-qemu-hook": "/usr/libexec/hvcluster/qemu-hook"})
    cluster.protect()
    add_guests(lab, cluster, guests)
    ran, before = qemu(lab), daemon(lab, "host1")
    assert "hvcluster disarm" in install(lab, "host1")
    assert daemon(lab, "host1") == before, "an armed cluster would fence the host"
    cluster.run("disarm")
    cluster.run("upgrade", "restart")
    install(lab, "host2", "host3")
    for host in lab.hosts:
        cluster.wait_node(host, "online")
    cluster.run("arm")
    assert qemu(lab) == ran, "no QEMU was started or ended"
    assert_once(lab, cluster, guests)
    assert_nobody_was_reset(lab)
