"""Real S3 servers, each on the loopback of a network namespace of its own: SeaweedFS, and MinIO for versions and policies.

The programs are conda-forge's, which micromamba installs into the machine's cache once. A `weed` in PATH comes first.
"""

import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import threading
from contextlib import contextmanager, suppress

import pytest

from labkit import wait_until
from netns import inside
from releases import CACHE, alone

BUCKET = "backups"
MASTER = "127.0.0.1:9333"
SWITCH = "10.77.1.101"  # a lab's, for which the certificate is also valid
PORTS = {"http": 8333, "https": 8443}
KEY_ID, SECRET_KEY = "WRITER", "the/writer+secret"
READER_KEY_ID, READER_SECRET_KEY = "READER", "the/reader+secret"
# An administrator's put would create a missing bucket.
IDENTITIES = [{"name": key_id, "credentials": [{"accessKey": key_id, "secretKey": secret}], "actions": actions}
              for key_id, secret, actions in ((KEY_ID, SECRET_KEY, ["Read", "List", "Write"]),
                                              (READER_KEY_ID, READER_SECRET_KEY, ["Read", "List"]))]
OPTIONS = ["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.volumeSizeLimitMB=256", "-volume.max=32",
           "-dir=/tmp", "-s3", "-s3.iam=false", "-s3.port.iceberg=0", f"-s3.port={PORTS['http']}", f"-s3.port.https={PORTS['https']}",
           "-s3.config=/tmp/s3.json", "-s3.cert.file=/tmp/cert.pem", "-s3.key.file=/tmp/key.pem"]
# The server has sockets with fixed names in /tmp. Its program may lie there too, so that is opened first.
START = """exec 3<"$0" && ip link set lo up && mount -t tmpfs none /tmp && cp s3.json cert.pem key.pem /tmp && cd /tmp &&
exec /proc/self/fd/3 server "$@" """
TRUST = 'mount --bind "$0" /etc/ssl/certs && exec "$@"'


def installed(name, *packages):
    """The folder of these packages' programs."""
    home = CACHE / name
    with alone(home):
        if not (home / "done").exists():
            if not shutil.which("micromamba"):
                pytest.skip(f"the test needs {name}, or micromamba to install it")
            shutil.rmtree(home / "env", ignore_errors=True)
            subprocess.run(["micromamba", "create", "-q", "-y", "-p", home / "env", "--override-channels", "-c", "conda-forge",
                            *packages], check=True)
            (home / "done").touch()
    return home / "env/bin"


def find_weed():
    return shutil.which("weed") or installed("seaweedfs", "seaweedfs") / "weed"


def in_background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def pass_on(source, sink):
    with suppress(OSError):
        while data := source.recv(1 << 16):
            sink.sendall(data)
    with suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


class S3Server:
    def __init__(self, process, folder):
        self.process, self.folder = process, folder

    @staticmethod
    def location(scheme="http", host="127.0.0.1", bucket=BUCKET):
        return f"s3:{scheme}://{host}:{PORTS[scheme]}/{bucket}"

    def beside(self, trusting=False):
        """The words before a command that is to reach the server, and perhaps to trust its certificate and no other."""
        trust = ["unshare", "--mount", "sh", "-c", TRUST, str(self.folder / "certs")] if trusting else []
        return ["nsenter", f"--net=/proc/{self.process.pid}/ns/net", *trust]

    def visited(self):
        """Meanwhile the programs that this thread starts reach the server, and nothing else."""
        return inside(f"/proc/{self.process.pid}/ns/net")

    @contextmanager
    def lent_to(self, namespace, host="127.0.0.1", scheme="http"):
        """Meanwhile the server's port is also at that address of that network namespace."""
        address, clients = ("127.0.0.1", PORTS[scheme]), []

        def relay(client):
            with suppress(OSError), client, self.visited(), socket.create_connection(address) as server:
                in_background(pass_on, server, client)
                pass_on(client, server)

        def accept():
            with suppress(OSError):
                while True:
                    clients.append(listener.accept()[0])
                    in_background(relay, clients[-1])
        with inside(namespace):
            listener = socket.create_server((host, PORTS[scheme]))
        with listener:
            in_background(accept)
            try:
                yield
            finally:
                for end in (listener, *clients):
                    with suppress(OSError):
                        end.shutdown(socket.SHUT_RDWR)

    def request(self, method, path):
        """`path` follows the bucket's name."""
        return subprocess.run([*self.beside(), "curl", "-fsS", "-m", "60", "--noproxy", "*", "-X", method,
                               "--user", f"{KEY_ID}:{SECRET_KEY}", "--aws-sigv4", "aws:amz:us-east-1:s3",
                               "-H", f"x-amz-content-sha256: {hashlib.sha256().hexdigest()}",
                               f"http://127.0.0.1:{PORTS['http']}/{BUCKET}/{path}"], capture_output=True, text=True, check=True).stdout

    def files(self, folder):
        """Sizes by name."""
        listing = self.request("GET", f"?list-type=2&prefix={folder.replace('/', '%2F')}")
        return {name: int(size) for name, size in re.findall(r"<Key>(.*?)</Key>.*?<Size>(\d+)</Size>", listing)}

    def logged(self, words):
        log = (self.folder / "log").read_text(errors="replace")
        assert self.process.poll() is None, log
        return words in log

    def has_volume(self):
        asked = [*self.beside(), "curl", "-s", "-m", "30", "--noproxy", "*", f"http://{MASTER}/dir/assign?collection={BUCKET}"]
        return '"fid"' in subprocess.run(asked, capture_output=True, text=True, check=False).stdout


def write_settings(folder):
    (folder / "s3.json").write_text(json.dumps({"identities": IDENTITIES}))
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", "/CN=test",
                    "-addext", f"subjectAltName=IP:127.0.0.1,IP:{SWITCH}", "-keyout", "key.pem", "-out", "cert.pem"],
                   cwd=folder, check=True, capture_output=True)
    (folder / "certs").mkdir()
    shutil.copy(folder / "cert.pem", folder / "certs/ca-certificates.crt")


@contextmanager
def s3_server(folder):
    weed = find_weed()
    write_settings(folder)
    env = {"PATH": os.environ["PATH"], "HOME": str(folder)}
    with open(folder / "log", "wb") as log:
        process = subprocess.Popen(["setpriv", "--pdeathsig=KILL", "unshare", "--net", "--mount", "sh", "-c", START, weed, *OPTIONS],
                                   cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        server = S3Server(process, folder)
        wait_until(lambda: server.logged(f"at http port {PORTS['http']}"), 120, "the S3 server listens")
        subprocess.run([*server.beside(), weed, "shell", f"-master={MASTER}"], input=f"s3.bucket.create -name {BUCKET}\n",
                       cwd=folder, env=env, text=True, check=True, timeout=120)
        wait_until(server.has_volume, 120, "the S3 server can store files")
        yield server
    finally:
        process.kill()
        process.wait()


class Minio(S3Server):
    """Its `mc` knows it as "s3" with the administrator's key. BUCKET.localhost is the virtual-host style."""

    ROOT = "administrator", "the-administrators-secret"

    def __init__(self, programs, folder):
        self.env = {"PATH": f"{programs}:{os.environ['PATH']}", "HOME": str(folder), "MC_UPDATE": "off"}
        self.know("s3", *self.ROOT)
        settings = {"MINIO_ROOT_USER": self.ROOT[0], "MINIO_ROOT_PASSWORD": self.ROOT[1], "MINIO_DOMAIN": "localhost",
                    "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "MINIO_CALLHOME_ENABLE": "off"}
        with open(folder / "log", "wb") as log:
            super().__init__(subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", "unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                 "minio", "server", "--address", f"127.0.0.1:{PORTS['http']}", "--certs-dir", "certs", "data"],
                cwd=folder, env=self.env | settings, stdin=subprocess.DEVNULL, stdout=log, stderr=log), folder)

    def know(self, alias, key_id, secret_key):
        self.env[f"MC_HOST_{alias}"] = f"http://{key_id}:{secret_key}@127.0.0.1:{PORTS['http']}"

    def shell(self, script, check=True):
        done = subprocess.run([*self.beside(), "bash", "-euo", "pipefail", "-c", script], cwd=self.folder, env=self.env,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=300)
        assert not check or done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    def add_key(self, key_id, bucket, allowed, denied=()):
        """Returns the members of a BackupTarget. mc knows the key by its id."""
        statements = [{"Effect": effect, "Action": list(actions), "Resource": [f"arn:aws:s3:::{bucket}", f"arn:aws:s3:::{bucket}/*"]}
                      for effect, actions in (("Allow", allowed), ("Deny", denied)) if actions]
        (self.folder / "rights.json").write_text(json.dumps({"Version": "2012-10-17", "Statement": statements}))
        self.shell(f"mc admin policy create s3 {key_id} rights.json; mc admin user add s3 {key_id} secret-of-{key_id}; "
                   f"mc admin policy attach s3 {key_id} --user {key_id}")
        self.know(key_id, key_id, f"secret-of-{key_id}")
        return {"key_id": key_id, "secret_key": f"secret-of-{key_id}"}

    def versions(self, bucket):
        """Name, id and date of each version and delete marker, oldest first."""
        found = map(json.loads, self.shell(f"mc ls --json --recursive --versions s3/{bucket}").splitlines())
        return sorted(((v["key"], v.get("versionId", "null"), v["lastModified"]) for v in found), key=lambda v: (v[2], v[0]))


@contextmanager
def minio_server(folder):
    server = Minio(installed("minio", "minio-server", "minio-client"), folder)
    try:
        wait_until(lambda: server.logged("API: "), 120, "MinIO listens")
        server.shell("mc ready s3")
        yield server
    finally:
        server.process.kill()
        server.process.wait()
