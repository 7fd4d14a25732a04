"""debian/repository with a keyring of the test's own, and apt as the judge of what it has published."""

import os
import re
import subprocess
import tempfile
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
SUITES = {"12": "bookworm", "13": "trixie"}
# The machines have this machine's Debian.
OWN = "12" if "VERSION_CODENAME=bookworm" in Path("/etc/os-release").read_text(encoding="utf-8") else "13"


class Publisher:
    """A context manager, because gpg starts an agent."""

    def __init__(self, home: Path, top: Path = TOP) -> None:
        home.mkdir(mode=0o700)
        self.top = top
        self.env = {**os.environ, "GNUPGHOME": str(home), "TMPDIR": str(home)}

    def __enter__(self) -> "Publisher":
        return self

    def __exit__(self, *_: object) -> None:
        self.forget_passphrases()

    def forget_passphrases(self) -> None:
        subprocess.run(["gpgconf", "--kill", "gpg-agent"], env=self.env, check=True)

    def gpg(self, *words: str) -> str:
        return subprocess.run(["gpg", "--batch", *words], env=self.env, check=True, capture_output=True, text=True).stdout

    def make_key(self, name: str, *options: str, kind: str = "ed25519", expires: str = "never", passphrase: str = "") -> str:
        said = self.gpg(*options, "--status-fd=1", "--pinentry-mode=loopback", "--passphrase", passphrase,
                        "--quick-generate-key", name, kind, "sign", expires)
        return re.findall(r"KEY_CREATED . (\w+)", said)[0]

    def run(self, *words: object, status: int = 0, **env: str) -> str:
        done = subprocess.run([self.top / "debian/repository", *map(str, words)], env={**self.env, **env}, check=False, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True)
        assert done.returncode == status, done.stdout
        return done.stdout


def make_package(folder: Path, name: str, version: str, postinst: str = "", size: int = 0) -> Path:
    """`size` bytes of it are random."""
    root = Path(tempfile.mkdtemp(dir=folder))
    root.chmod(0o755)
    control = root / "DEBIAN"
    control.mkdir(mode=0o755)
    (control / "control").write_text(f"Package: {name}\nVersion: {version}\nArchitecture: all\n"
                                     "Maintainer: nobody <nobody@example.org>\nDescription: for a test\n")
    (control / "postinst").write_text(f"#!/bin/sh\nset -e\n{postinst}\n")
    (control / "postinst").chmod(0o755)
    if size:
        (root / "random").write_bytes(os.urandom(size))
    subprocess.run(["dpkg-deb", "--root-owner-group", "--build", root, f"{root}.deb"], check=True, capture_output=True)
    return Path(f"{root}.deb")


def offered(sources: Path) -> dict[str, bytes]:
    """{version: package} of `tiny`, as an apt with only this source and no trusted key of its own downloads them."""
    with tempfile.TemporaryDirectory() as name:
        root = Path(name)
        for folder in ("etc/apt/sources.list.d", "etc/apt/apt.conf.d", "etc/apt/preferences.d", "var/lib/apt/lists", "var/cache/apt"):
            (root / folder).mkdir(parents=True)
        (root / "etc/apt/sources.list.d/hvcluster.sources").write_bytes(sources.read_bytes())
        (root / "conf").write_text(f'Dir "{root}"; Dir::State::status "/dev/null"; APT::Sandbox::User "root";\n'
                                   'Acquire::http::Proxy "DIRECT"; Acquire::Retries "0";\n')

        def apt(*words: str) -> str:
            done = subprocess.run(words, cwd=root, env={**os.environ, "APT_CONFIG": str(root / "conf"), "LC_ALL": "C"},
                                  capture_output=True, text=True, check=False)
            assert done.returncode == 0 and not done.stderr, done.stdout + done.stderr
            return done.stdout

        apt("apt-get", "update")
        found = {}
        for line in apt("apt-cache", "madison", "tiny").splitlines():
            version = line.split("|")[1].strip()
            apt("apt-get", "download", f"tiny={version}")
            found[version] = (root / f"tiny_{version}_all.deb").read_bytes()
        return found
