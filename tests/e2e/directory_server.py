# SPDX-License-Identifier: GPL-2.0-or-later
"""A real slapd on the lab's switch. It also has the few attributes by which Active Directory names users and groups.

    with Directory(api) as directory:
        directory.set()                                 # runs 'access directory set'
"""

from __future__ import annotations

import socket
import subprocess
from typing import Any

from api import Api
from labkit import wait_until

BASE = "dc=example,dc=org"
READER, READER_PASSWORD = f"cn=reader,{BASE}", "the reader's s3cret"
PASSWORD = "im Büro"
CONFIGURATION = f"""
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
attributetype (1.2.840.113556.1.4.221 NAME 'sAMAccountName' SUP name)
attributetype (1.2.840.113556.1.4.656 NAME 'userPrincipalName' SUP name)
attributetype (1.2.840.113556.1.4.750 NAME 'groupType' SYNTAX 1.3.6.1.4.1.1466.115.121.1.27)
attributetype (1.2.840.113556.1.4.146 NAME 'objectSid' SYNTAX 1.3.6.1.4.1.1466.115.121.1.40)
attributetype (1.2.840.113556.1.4.1301 NAME 'tokenGroups' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40)
objectclass (1.2.840.113556.1.5.9 NAME 'user' AUXILIARY)
objectclass (1.2.840.113556.1.3.30 NAME 'computer' AUXILIARY)
moduleload /usr/lib/ldap/back_mdb.la
pidfile slapd.pid
TLSCertificateFile ca.pem
TLSCertificateKeyFile key.pem
# As Active Directory does, it takes a name without a password as an anonymous client.
allow bind_anon_dn
database mdb
directory .
suffix {BASE}
access to attrs=userPassword by * auth
access to dn.exact=cn=noid,{BASE} attrs=entryUUID by * none
access to * by dn.exact={READER} read by * auth
"""


def entry(rdn: str, kind: str, *lines: str) -> str:
    return "\n".join((f"dn: {rdn},{BASE}", f"objectClass: {kind}", "objectClass: extensibleObject", *lines, "", ""))


def person(cn: str, uid: str, *lines: str) -> str:
    return entry(f"cn={cn}", "person", "sn: x", f"uid: {uid}", f"userPassword: {PASSWORD}", *lines)


def domain_user(name: str, *token: str) -> str:
    return person(name, name, "objectClass: user", f"sAMAccountName: {name}", *(f"tokenGroups: sid-{group}" for group in token))


def domain_group(name: str, *members: str, security: bool = True) -> str:
    return entry(f"cn={name}", "groupOfNames", f"sAMAccountName: {name}", f"objectSid: sid-{name}",
                 f"groupType: {-0x7ffffffe if security else 8}", *(f"member: cn={member},{BASE}" for member in members))


ENTRIES = "".join((
    f"dn: {BASE}\nobjectClass: domain\n\n",
    entry("cn=reader", "person", "sn: x", f"userPassword: {READER_PASSWORD}"),
    person("Alice (IT)", "alice", "objectClass: user", "sAMAccountName: a.it", "userPrincipalName: alice@example.org"),
    # Namesakes in two domains, as a global catalog has them. Neither owns alice@example.org.
    person("Alice 2", "alice2", "objectClass: user", "sAMAccountName: alice"), entry("dc=child", "domain"),
    entry("cn=Alice 3,dc=child", "person", "sn: x", f"userPassword: {PASSWORD}", "objectClass: user", "sAMAccountName: alice"),
    person("Star", "st*r)"), person("Bob", "bob"), person("Twin 1", "twin"), person("Twin 2", "twin"),
    person("Two", "two", "uid: zwei", "uid: twin"), person("noid", "noid"),
    entry("cn=Büro Süd", "groupOfNames", f"member: cn=Alice (IT),{BASE}", f"member: cn=staff,{BASE}", "sAMAccountName: south"),
    entry("cn=staff", "groupOfNames", f"member: cn=Büro Süd,{BASE}", "sAMAccountName: all-staff"),
    # `everybody` is the primary group. The reader does not get the token of `hidden`.
    domain_user("listed", "everybody", "printers"), domain_user("direct", "everybody", "printers", "admins"), domain_user("hidden"),
    domain_group("news", "listed", "hidden", security=False), domain_group("admins", "news", "direct"),
    domain_group("printers", "news", "everybody"), domain_group("everybody", "reader"), domain_group("team", "hidden"),
    entry("cn=unix", "posixGroup", "gidNumber: 5000", "memberUid: st*r)")))


class Directory:
    address = "10.77.1.101"
    url, starttls_url = f"ldaps://{address}:1636", f"ldap://{address}:1389"

    def __init__(self, api: Api, certified: str = f"IP:{address}") -> None:
        self.api, self.folder = api, api.cluster.lab.shared / "directory"
        if not self.folder.exists():
            self.folder.mkdir(mode=0o700)
            (self.folder / "slapd.conf").write_text(CONFIGURATION)
            (self.folder / "secret").touch(0o600)
            (self.folder / "secret").write_text(READER_PASSWORD + "\n")
            subprocess.run(["/usr/sbin/slapadd", "-f", "slapd.conf"], input=ENTRIES.encode(), cwd=self.folder, check=True)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj",
                        f"/CN={self.address}", "-addext", f"subjectAltName={certified}", "-keyout", "key.pem", "-out", "ca.pem"],
                       cwd=self.folder, check=True, capture_output=True)

    def __enter__(self) -> Directory:
        self.process = subprocess.Popen(
            self.api.command("/usr/sbin/slapd", "-d", "0", "-f", "slapd.conf", "-h", f"{self.url} {self.starttls_url}"), cwd=self.folder)
        try:
            wait_until(self.listens, 60, "slapd listens", step=0.3)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        with self.process:
            self.process.kill()

    def listens(self) -> bool:
        assert self.process.poll() is None, "slapd has ended"
        with self.api.inside(), socket.socket() as probe:
            return probe.connect_ex((self.address, 1636)) == 0

    def set(self, *urls: str, check: bool = True, **changed: str) -> Any:
        options = {"base": BASE, "bind_dn": READER, "bind_password_file": "/srv/vms/directory/secret",
                   "ca_file": "/srv/vms/directory/ca.pem", **changed}
        return self.api.cluster.run("access", "directory", "set", *(f"--url={url}" for url in urls or [self.url]),
                                    *(f"--{name.replace('_', '-')}={value}" for name, value in options.items()), check=check)
