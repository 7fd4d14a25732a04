# SPDX-License-Identifier: GPL-2.0-or-later
"""Mail servers and a webhook on a lab host's loopback: mail_server.py FOLDER PASSWORD

Ports: 587 STARTTLS with a login, 465 implicit TLS, 25 plain text, 443 HTTPS. FOLDER has cert.pem and key.pem, and gets a file for
each mail and post.

The servers are aiosmtpd. Port 2587 refuses as Microsoft 365 does: other logins than LOGIN (mikel/mail, issue 1357), a tenant without
SMTP AUTH (nodemailer/nodemailer, issue 1484), and after DATA a sender that is not the user (Exchange Online's code 5.2.252).
"""

import ssl
import sys
import time
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import TCPServer
from typing import Any

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

FOLDER, PASSWORD = Path(sys.argv[1]), sys.argv[2]


def record(kind: str, data: bytes) -> None:
    path = FOLDER / str(time.time_ns())
    path.write_bytes(data)
    path.rename(path.with_suffix(f".{kind}"))


class Mailbox:
    async def auth_GSSAPI(self, _server: Any, _args: Any) -> AuthResult:
        """Exchange offers Kerberos beside passwords."""
        return AuthResult(success=False, handled=False)

    async def handle_RCPT(self, _server: Any, session: Any, envelope: Any, address: str, _options: Any) -> str:
        if "." not in session.host_name:
            return "504 need a fully-qualified name in EHLO"
        if address.startswith("gone@"):
            return "550 no such mailbox"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server: Any, _session: Any, envelope: Any) -> str:
        record("mail", envelope.content)
        return "250 OK"


class Exchange(Mailbox):
    async def handle_DATA(self, server: Any, session: Any, envelope: Any) -> str:
        if envelope.mail_from != session.auth_data:
            return f"554 5.2.252 SendAsDenied; {session.auth_data} may not send as {envelope.mail_from}"
        return await super().handle_DATA(server, session, envelope)


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        known = self.path == f"/{PASSWORD}" and self.headers["X-Token"] == PASSWORD
        if known:
            record("post", body)
        answer = b"" if known else f'{{"error": {{"code": "{self.headers["X-Token"] or "Missing"}"}}}}'.encode()
        self.send_response(204 if known else 403)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)


def login(_server: Any, _session: Any, _envelope: Any, _mechanism: str, data: Any) -> AuthResult:
    if data.login == b"echo":
        return AuthResult(success=False, handled=False, message=f"535 {data.password.decode()} is wrong")
    if data.login.endswith(b"@closed.invalid"):
        return AuthResult(success=False, handled=False, message="535-5.7.139 No login:\r\n535 the tenant has turned SMTP AUTH off")
    return AuthResult(success=data.password.decode() == PASSWORD, handled=False, auth_data=data.login.decode())


def serve(port: int, handler: type[Mailbox] = Mailbox, **options: Any) -> None:
    Controller(handler(), hostname="127.0.0.1", port=port, server_hostname="lab", ready_timeout=60, **options).start()


tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain(FOLDER / "cert.pem", FOLDER / "key.pem")
serve(587, tls_context=tls, require_starttls=True, auth_required=True, authenticator=login)
serve(2587, Exchange, tls_context=tls, require_starttls=True, auth_required=True, authenticator=login, auth_exclude_mechanism=["PLAIN"])
serve(465, ssl_context=tls)
serve(25)
web = TCPServer(("127.0.0.1", 443), Webhook)
web.socket = tls.wrap_socket(web.socket, server_side=True)
(FOLDER / "ready").touch()
web.serve_forever()
