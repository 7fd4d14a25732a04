# SPDX-License-Identifier: GPL-2.0-or-later
"""Receivers of alerts, against real servers on the loopback of host1 (mail_server.py)."""

import email
import email.policy
import json
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from chat_services import SERVICES, chat_services
from labkit import PATIENCE, Cluster, Lab, wait_until

pytestmark = pytest.mark.hosts(1)
INBOX = "/srv/vms/inbox"
SECRET = "sesame-4711"


@contextmanager
def servers(lab: Lab) -> Iterator[Path]:
    folder = lab.shared / "inbox"
    folder.mkdir()
    shutil.copy(Path(__file__).with_name("mail_server.py"), folder)
    subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost "
                   "-keyout key.pem -out cert.pem".split(), cwd=folder, check=True, capture_output=True)
    server = lab.start("host1", "/usr/bin/python3", f"{INBOX}/mail_server.py", INBOX, SECRET)
    try:
        wait_until((folder / "ready").exists, PATIENCE, "the servers listen")
        yield folder
    finally:
        lab.off("host1")
        server.wait(PATIENCE)


def mails(inbox: Path) -> list[Any]:
    return [email.message_from_bytes(path.read_bytes(), policy=email.policy.default) for path in sorted(inbox.glob("*.mail"))]


def result_after(lab: Lab, words: str, stdin: str = "") -> str:
    """Adds a receiver afresh, so that no earlier attempt is in flight, and tests it."""
    name = words.split()[0]
    lab.exec("host1", "hvcluster", "alert", "remove", name, check=False)
    lab.exec("host1", "hvcluster", "alert", "add", *words.split(), stdin=stdin)
    done = lab.exec("host1", "hvcluster", "alert", "test", name, check=False)
    assert SECRET not in done.stdout + done.stderr
    return str(done.stderr if done.returncode else done.stdout)


def try_mail(lab: Lab, inbox: Path) -> None:
    mail = f"mail a@lab.invalid b@lab.invalid --ca-file {INBOX}/cert.pem --server"
    assert "not trusted" in result_after(lab, "mail a@lab.invalid --server localhost")
    assert "another name" in result_after(lab, f"{mail} 127.0.0.1")
    assert "does not offer STARTTLS" in result_after(lab, f"{mail} localhost:25")
    assert "refused the mail: 530" in result_after(lab, f"{mail} localhost")
    assert "refused the login: 535 5.7.8" in result_after(lab, f"{mail} localhost --user ops", f"{SECRET}-wrong")
    assert "refused the login: 535 *** is wrong" in result_after(lab, f"{mail} localhost --user echo", SECRET)
    assert "535-5.7.139 No login: the tenant has" in result_after(lab, f"{mail} localhost:2587 --user a@closed.invalid", SECRET)
    assert "554 5.2.252 SendAsDenied" in result_after(lab, f"{mail} localhost:2587 --user a@lab.invalid --from b@lab.invalid", SECRET)
    assert not mails(inbox)
    for server in ("localhost:465", "localhost --tls none", "localhost --user ops@lab.invalid"):
        assert result_after(lab, f"{mail} {server}", SECRET) == "mail: delivered by host1\n"
    got = mails(inbox)
    assert len({one["Message-ID"] for one in got}) == 3 and got[0]["Date"].datetime and not got[0].defects
    assert got[0]["To"] == "a@lab.invalid, b@lab.invalid" and got[0]["Subject"].endswith("notice: test sent")


def try_odd_text(lab: Lab, inbox: Path) -> None:
    text = "Zürich = 東京 " * 8
    alert = json.dumps({"cluster": text, "severity": "error", "object": "vm\r\nBcc: c", "to": "down", "text": f"{text}\n.\nend"})
    lab.exec("host1", "alert-send", stdin="\f".join([alert, "mail", "localhost", "none", "a@lab.invalid"] + [""] * 6))
    got = mails(inbox)[-1]
    assert got["Subject"].startswith(f"[{text}] error") and "Bcc" not in got
    assert got.get_content().splitlines()[:3] == [text, ".", "end"]


def try_closed_mailbox(lab: Lab, cluster: Cluster) -> None:
    def warned() -> bool:
        return "<gone@lab.invalid> (550); the server has said: 550 no such mailbox" in cluster.run("status", check=False).stdout

    words = "alert add --name half mail gone@lab.invalid a@lab.invalid --server localhost --tls none"
    cluster.run(*words.split())
    assert "refused the mail for <gone@lab.invalid> (550)" in cluster.run("alert", "test", "half", check=False).stderr
    cluster.run("disarm")
    wait_until(warned, PATIENCE + 45, "alerts pass the failed test, and status names the refused recipient")
    cluster.run("alert", "remove", "half")
    cluster.run("arm")
    wait_until(lambda: not warned(), PATIENCE, "the warning ends with its receiver")


@pytest.mark.telling
def test_mail_and_webhook(lab: Lab, cluster: Cluster) -> None:
    assert "nobody would be told" in cluster.run("check", check=False).stderr
    with servers(lab) as inbox:
        try_mail(lab, inbox)
        url, ca = f"https://localhost/{SECRET}", (inbox / "cert.pem").read_text()
        assert "not trusted" in result_after(lab, "webhook", url)
        assert "HTTP status 403 and the error code Missing" in result_after(lab, "webhook --ca-file -", f"{url}\n{ca}")
        echoed = result_after(lab, "webhook --ca-file - --headers-file -", f"{url}\nX-Token: outdated\n{ca}")
        assert "HTTP status 403" in echoed and "outdated" not in echoed
        assert "delivered" in result_after(lab, "webhook --ca-file - --headers-file -", f"{url}\nX-Token: {SECRET}\n{ca}")
        assert [json.loads(path.read_text())["kind"] for path in inbox.glob("*.post")] == ["test"] and len(mails(inbox)) == 3
        try_odd_text(lab, inbox)
        try_closed_mailbox(lab, cluster)

        cluster.run("alert", "set", "mail", "--min-severity", "error")
        cluster.run("config", "save", "/root/saved")
        for name in ("mail", "webhook"):
            cluster.run("alert", "remove", name)
        cluster.run("config", "restore", "/root/saved", "--yes")
        assert cluster.run("alert", "test").stdout.count("delivered") == 2
        assert "nobody would be told" not in cluster.run("check", check=False).stderr

        for words in ("alert list", "alert show webhook", "events", "status"):
            assert SECRET not in cluster.run(*words.split(), "--json").stdout
        lab.exec("host1", "env", "HVCLUSTER_STATE_DIR=/var/lib/hvcluster", "hvcluster", "debug", "bundle", "/root/bundle.tar.gz")
        assert lab.exec("host1", "zgrep", "-ac", SECRET, "/root/bundle.tar.gz", check=False).stdout == "0\n"
        lab.exec("host1", "sh", "-c", "cd /root; tar xzf bundle.tar.gz; hvcluster replay $(find . -name replay.history)")

        lab.exec("host1", "touch", "/run/no-corosync-restart")
        lab.exec("host1", "corosync-cfgtool", "-H", "--force")
        wait_until(lambda: mails(inbox)[-1]["Subject"].endswith("host1 inactive"), 2 * PATIENCE, "a host without a cluster tells so")


def test_chat_services_take_our_messages_and_their_refusals_are_told(lab: Lab) -> None:
    def send(service: str, url: str, details: str = "down", headers: str = "") -> str:
        alert = json.dumps({"cluster": "lab", "severity": "error", "kind": "incident", "incident": 1, "cause": details, "details": details})
        return str(lab.exec("host1", "alert-send", check=False,
                            stdin="\f".join([alert, service, "chat", "none", "", "", "", "", url, headers, ""])).stdout)

    with chat_services(lab.network_of("host1"), "127.0.0.1") as chat:
        texts = "down", "*_<&@" * 3000, "東京😀\n" * 3000
        assert [send(name, chat.url(name), text) for name in SERVICES for text in texts] == [""] * 12 and len(chat.accepted) == 12
        assert [send(name, chat.url(name, SECRET)).removeprefix("chat has answered with HTTP status ") for name in SERVICES] == [
            "401 and the error code AuthorizationFailed: No valid signature in ***", "410 and the error code channel_is_archived",
            "404 and the error code 10015: Unknown Webhook", "403 and the error code 40301: forbidden"]
        assert "TriggerInputSchemaMismatch: The body lacks attachments, type." in send("webhook", chat.url("teams"))
        assert "40007: bad priority" in send("ntfy", chat.url("ntfy"), headers="Priority: loud")
