# SPDX-License-Identifier: GPL-2.0-or-later
"""Samba's domain controller on host1's loopback. Its certificate comes from an issuing CA below a root, as at most Windows sites.

    with Domain(cluster) as domain:
        domain.db.newuser("alice", PASSWORD)            # Samba's SamDB
        domain.set()                                    # runs 'access directory set'
"""

from __future__ import annotations

import importlib
import subprocess
from typing import Any

from labkit import TOP, wait_until

BASE, PASSWORD = "DC=example,DC=org", "Passw0rd-1!"


class Domain:
    def __init__(self, cluster: Any) -> None:
        subprocess.run([TOP / "tests/packages/install", "domain"], check=True)
        self.cluster, self.folder = cluster, cluster.lab.shared / "domain"
        self.inside = ["nsenter", f"--net={cluster.lab.network_of('host1')}"]
        self.folder.mkdir(mode=0o700)
        self.certify("root")
        self.certify("issuing", "-CA", "root.pem", "-CAkey", "root.key")
        self.certify("server", "-CA", "issuing.pem", "-CAkey", "issuing.key", "-addext", "basicConstraints=CA:FALSE",
                     "-addext", "subjectAltName=IP:127.0.0.1")
        (self.folder / "chain.pem").write_text("".join((self.folder / name).read_text() for name in ("server.pem", "issuing.pem")))
        (self.folder / "secret").touch(0o600)
        (self.folder / "secret").write_text(PASSWORD + "\n")
        self.provision()
        settings = importlib.import_module("samba.param").LoadParm()
        settings.load(str(self.folder / "etc/smb.conf"))
        self.db = importlib.import_module("samba.samdb").SamDB(
            str(self.folder / "private/sam.ldb"), session_info=importlib.import_module("samba.auth").system_session(), lp=settings)
        self.db.newuser("reader", PASSWORD)

    def run(self, *words: object) -> str:
        done = subprocess.run([*self.inside, *map(str, words)], cwd=self.folder, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def certify(self, name: str, *options: str) -> None:
        self.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", f"/CN={name}",
                 "-keyout", f"{name}.key", "-out", f"{name}.pem", *options)

    def provision(self) -> None:
        self.run("samba-tool", "domain", "provision", f"--targetdir={self.folder}", "--realm=EXAMPLE.ORG", "--domain=EXAMPLE",
                 "--host-name=dc1", "--host-ip=127.0.0.1", "--dns-backend=NONE", f"--adminpass={PASSWORD}", "--configfile=/dev/null")
        paths = {"tls keyfile": "server.key", "tls certfile": "chain.pem", "tls cafile": "root.pem", "pid directory": ".",
                 "log file": "log", "ncalrpc dir": "rpc", "winbindd socket directory": "winbind"}
        with open(self.folder / "etc/smb.conf", "a") as conf:
            conf.write("[global]\nserver services = ldap\ninterfaces = 127.0.0.1\nbind interfaces only = yes\n")
            conf.writelines(f"{key} = {self.folder / name}\n" for key, name in paths.items())

    def __enter__(self) -> Domain:
        # Samba ends when its input does.
        self.process = subprocess.Popen([*self.inside, "/usr/sbin/samba", "-i", "-M", "single", "-s", str(self.folder / "etc/smb.conf")],
                                        stdin=subprocess.PIPE)
        try:
            wait_until(lambda: "127.0.0.1:636" in self.run("ss", "-ltn"), 90, "Samba listens", step=0.3)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        with self.process:
            self.process.kill()

    def change(self, user: str, attribute: str, value: object) -> None:
        self.db.modify_ldif(f"dn: CN={user},CN=Users,{BASE}\nchangetype: modify\nreplace: {attribute}\n{attribute}: {value}\n")

    def set(self, ca: str = "issuing", account: str = "reader", url: str = "ldaps://127.0.0.1", check: bool = True) -> Any:
        return self.cluster.run("access", "directory", "set", "--kind", "ad", "--url", url, "--base", BASE,
                                "--bind-dn", f"{account}@example.org", "--bind-password-file", "/srv/vms/domain/secret",
                                "--ca-file", f"/srv/vms/domain/{ca}.pem", check=check)
