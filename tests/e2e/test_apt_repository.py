"""debian/repository. Its law: apt accepts the folder at every moment, and gets each published version with the bytes that it had then."""

import functools
import http.server
import shutil
import signal
import subprocess
import threading

import pytest

from apt_repository import TOP, Publisher, make_package, offered

pytestmark = pytest.mark.bare
SOURCES = "trixie/hvcluster.sources"
LONG_AGO = ("--faked-system-time", "20200101T000000")


@pytest.fixture(name="publisher")
def own_keyring(tmp_path):
    with Publisher(tmp_path / "gpg") as made:
        yield made


@pytest.fixture(name="add")
def adder(publisher, tmp_path):
    """Publishes a package for Debian 13, by default in tmp_path/apt."""
    def add(package, *options, to=tmp_path / "apt", **kwargs):
        return publisher.run(to, *options, "--debian", "13", "--add", package, **kwargs)
    return add


def content(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_releases_stay_and_keep_their_bytes(add, tmp_path):
    folder = tmp_path / "with space" / "apt"
    one, two, other = (make_package(tmp_path, "tiny", version, size=9) for version in ("1+deb13", "2+deb13", "1+deb13"))
    both = {"1+deb13": one.read_bytes(), "2+deb13": two.read_bytes()}
    assert "would make the key" in add(one, "--make-key", "--dry-run", to=folder) and not folder.exists()
    assert "made the key" in add(one, "--make-key", to=folder)
    before = content(folder)
    assert "would publish trixie/2+deb13" in add(two, "--dry-run", to=folder)
    assert "published already, with other content" in add(other, to=folder, status=1)
    assert content(folder) == before
    assert "made the key" not in add(two, "--make-key", to=folder)
    assert "published already" in add(one, to=folder)
    assert offered(folder / SOURCES) == both

    with http.server.HTTPServer(("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        add(one, "--url", url, to=folder)
        assert f"{url}/{SOURCES}" in add(one, to=folder), "the URL is remembered"
        assert offered(folder / SOURCES) == both
        shutil.rmtree(folder / "trixie/1+deb13")
        assert "leaves the index" in add(two, to=folder)
        assert list(offered(folder / SOURCES)) == ["2+deb13"]
        assert "published before, with other content" in add(other, to=folder, status=1)
        add(one, to=folder)
        assert offered(folder / SOURCES) == both
        server.shutdown()


def test_a_run_may_be_killed_before_each_rename(add, tmp_path):
    one, two = (make_package(tmp_path, "tiny", version) for version in "12")
    old, new = {"1": one.read_bytes()}, {"1": one.read_bytes(), "2": two.read_bytes()}
    add(one, "--make-key")
    shutil.copytree(tmp_path / "apt", tmp_path / "first")
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/mv").write_text(f'#!/bin/sh\necho >>{tmp_path}/count\n[ "$(wc -l <{tmp_path}/count)" != "$NTH" ] || kill -KILL 0\n'
                                     'exec /bin/mv "$@"\n')
    (tmp_path / "bin/mv").chmod(0o755)
    path = f"{tmp_path}/bin:/usr/bin:/bin"
    add(two, PATH=path, NTH="0")
    seen = []
    for nth in range(1, len((tmp_path / "count").read_text()) + 1):
        (tmp_path / "count").unlink()
        shutil.rmtree(tmp_path / "apt")
        shutil.copytree(tmp_path / "first", tmp_path / "apt")
        add(two, PATH=path, NTH=str(nth), status=-signal.SIGKILL)
        seen.append([old, new].index(offered(tmp_path / "apt" / SOURCES)))
        add(two)
        assert offered(tmp_path / "apt" / SOURCES) == new and not list((tmp_path / "apt").rglob("*.new"))
    assert seen == sorted(seen) and set(seen) == {0, 1}


def test_bad_keys_are_refused_before_the_build(publisher, add, tmp_path):
    folder = tmp_path / "apt"

    def refused(*options, status=1):
        said = publisher.run(folder, *options, status=status, XDG_CACHE_HOME=str(tmp_path / "cache"))
        assert "  try: " in said and "building" not in said, said
        return said

    assert "--make-key" in refused()
    assert "no secret key 'nobody'" in refused("--key", "nobody")
    assert "12 or 13" in refused("--debian", "11", status=2)
    assert "--url takes" in refused("--url", "example.org", status=2)
    assert "has expired on 2020-01-02" in refused("--key", publisher.make_key("old team", *LONG_AGO, expires="2020-01-02"))
    assert "Debian 13 would refuse" in refused("--key", publisher.make_key("short", kind="rsa1024"))
    assert "Debian 13 would refuse" in refused("--key", publisher.make_key("sha1", "--cert-digest-algo=SHA1", kind="rsa2048"))
    locked = publisher.make_key("locked team", passphrase="secret")
    publisher.forget_passphrases()
    assert "passphrase" in refused("--key", locked)
    assert "names several keys" in refused("--key", "team")
    assert not folder.exists()

    first = publisher.make_key("first", expires="1y")
    assert "the key expires on" in add(make_package(tmp_path, "tiny", "1"), "--key", "first")
    before = content(folder)
    assert f"signed with another key, {first}" in refused("--key", publisher.make_key("second"))
    assert f"signed with another key, {first}" in refused("--make-key")
    with Publisher(tmp_path / "empty") as stranger:
        assert f"{first}, whose secret part is not in" in stranger.run(folder, status=1)
    (folder / "hvcluster.asc").rename(tmp_path / "key")
    assert "signed with another key" in refused("--key", "second")
    (tmp_path / "key").rename(folder / "hvcluster.asc")
    assert content(folder) == before


def test_what_others_put_into_the_folder_is_not_signed(add, tmp_path):
    one, two, planted = (make_package(tmp_path, "tiny", version) for version in "129")
    add(one, "--make-key")
    suite = tmp_path / "apt/trixie"
    shutil.copy(planted, suite / "1/tiny_9_all.deb")
    add(two)
    assert sorted(offered(suite / "hvcluster.sources")) == ["1", "2"]
    shutil.copy(planted, suite / "1/tiny_1_all.deb")
    assert "not the file that was published" in add(two, status=1)
    shutil.copy(one, suite / "1/tiny_1_all.deb")
    for index in (suite / "by-hash/SHA256").iterdir():
        index.write_text(index.read_text() + "Package: planted\n")
    assert "not the one that was signed" in add(two, status=1)
    (tmp_path / "text.deb").write_text("no package")
    assert "is no Debian package" in add(tmp_path / "text.deb", "--make-key", to=tmp_path / "other", status=1)


def test_a_full_disk(publisher, add, tmp_path):
    small, large = make_package(tmp_path, "tiny", "1"), make_package(tmp_path, "tiny", "2", size=2 << 20)
    folder = tmp_path / "apt"
    folder.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1M", "tmpfs", folder], check=True)
    try:
        add(small, "--make-key")
        said = add(large, status=1)
        assert "No space left" in said and "try: make room" in said, said
        assert list(offered(folder / SOURCES)) == ["1"]
        assert "the build needs" in publisher.run(folder, status=1, XDG_CACHE_HOME=str(folder / "cache"))
        assert "a release needs" in publisher.run(folder, status=1, XDG_CACHE_HOME=str(tmp_path / "cache"))
        subprocess.run(["mount", "-o", "remount,size=9M", folder], check=True)
        add(large)
        assert sorted(offered(folder / SOURCES)) == ["1", "2"]
    finally:
        subprocess.run(["umount", folder], check=True)


TINY_SOURCE = {
    "control": "Source: tiny\nMaintainer: nobody <nobody@example.org>\nBuild-Depends: hello\nRules-Requires-Root: no\n\n"
               "Package: tiny\nArchitecture: all\nDescription: built on ${built} with ${options}\n",
    "changelog": "tiny (1.0) bookworm; urgency=medium\n\n  * First.\n\n -- nobody <nobody@example.org>  Mon, 01 Jan 2024 10:00:00 +0000\n",
    "rules": "#!/usr/bin/make -f\nclean build:\nbinary:\n\thello\n\tmkdir -p debian/tmp/DEBIAN\n"
             "\tdpkg-gencontrol -Vbuilt=$$(cat /etc/debian_version) '-Voptions=$(DEB_BUILD_OPTIONS)'\n"
             "\tdpkg-deb --root-owner-group --build debian/tmp ..\n"}


def tiny_clone(top):
    """The scripts, beside a source that builds in a second."""
    shutil.copytree(TOP / "tests/packages", top / "tests/packages")
    shutil.copytree(TOP / "debian", top / "debian", ignore=lambda _, names: set(names) - {"repository", "build-clean"})
    for name, text in TINY_SOURCE.items():
        (top / "debian" / name).write_text(text)
    (top / "debian/rules").chmod(0o755)
    subprocess.run("git init -q && git add . && git -c user.name=nobody -c user.email=nobody@example.org commit -q -m first",
                   shell=True, cwd=top, check=True)


def test_builds_in_a_clean_root_of_each_debian(publisher, tmp_path):
    publisher.top, folder = tmp_path / "clone", tmp_path / "apt"
    publisher.env.update(XDG_CACHE_HOME=str(tmp_path / "cache"), DEB_BUILD_OPTIONS="noopt")
    tiny_clone(publisher.top)
    (publisher.top / "debian/rules").write_text("not committed")
    had_hello = shutil.which("hello")
    assert publisher.run(folder, "--make-key", "--dry-run").count("would build and publish") == 2

    (folder / "bookworm").mkdir(parents=True)
    (folder / "bookworm/by-hash").write_text("in the way")
    said = publisher.run(folder, "--make-key", status=1)
    assert "Debian 12: built in" in said and "not committed are left out" in said and "cannot write" in said, said
    (folder / "bookworm/by-hash").unlink()
    said = publisher.run(folder, "--make-key")
    assert "Debian 12: building" not in said and "Debian 13: built in" in said, said
    assert publisher.run(folder).count("is published already") == 2

    versions = ["1.0"]
    for release, suite in (("12", "bookworm"), ("13", "trixie")):
        version, = offered(folder / suite / "hvcluster.sources")
        described = subprocess.check_output(["dpkg-deb", "-f", *folder.glob(f"{suite}/*/*.deb"), "Description"], text=True)
        assert f"built on {release}." in described and "noopt" in described, described
        subprocess.run(["dpkg", "--compare-versions", versions[-1], "lt", version], check=True)
        versions.append(version)
    subprocess.run(["dpkg", "--compare-versions", versions[-1], "lt", "1.0.1"], check=True)
    assert shutil.which("hello") == had_hello, "nothing is installed outside the root"
    assert not [path for path in (tmp_path / "cache/hvcluster-repository").iterdir() if path.is_dir()]
    shutil.rmtree(folder / "trixie" / versions[-1])
    assert "was withdrawn, and is not built again" in publisher.run(folder)
