# SPDX-License-Identifier: GPL-2.0-or-later
"""Stand-ins for the chat services, which refuse what those refuse. The path's first part chooses one, and its last must be TOKEN.

    with chat_services(namespace, "127.0.0.1") as chat:
        post_to(chat.url("teams"))
        assert chat.accepted == ["teams"]

The rules and the forms of the errors are from:
    teams    the request schema of the trigger "When a Teams webhook request is received", and the refusal that
             issue 42 of laravel-notification-channels/microsoft-teams shows
    slack    "Improving error conditions for Incoming Webhooks" in Slack's changelog of 2016-05-17
    discord  "Execute Webhook" in Discord's API reference, and the refusal that issue 194 of abahmed/kwatch shows
    ntfy     its server's table of errors (server/errors.go), and its default limit of 4096 bytes
"""

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from socketserver import TCPServer
from typing import Any

from netns import inside

TOKEN = "Zx81kQ-token-of-the-hook"
Answer = tuple[int, object]


def document(headers: Message, body: bytes) -> Any:
    try:
        return json.loads(body) if headers.get_content_type() == "application/json" else None
    except ValueError:
        return None


def teams(path: str, headers: Message, body: bytes) -> Answer:
    if not path.endswith(TOKEN):
        return 401, {"error": {"code": "AuthorizationFailed", "message": f"No valid signature in '{path}'."}}
    post = document(headers, body) or {}
    missing = {"type", "attachments"} - post.keys()
    for attachment in post.get("attachments", []):
        missing |= {"contentType", "contentUrl", "content"} - attachment.keys()
        missing |= {"$schema", "type", "version", "body"} - attachment.get("content", {}).keys()
    if missing:
        return 400, {"error": {"code": "TriggerInputSchemaMismatch", "message": f"The body lacks {', '.join(sorted(missing))}."}}
    return 202, ""


def slack(path: str, headers: Message, body: bytes) -> Answer:
    if not path.endswith(TOKEN):
        return 410, "channel_is_archived"
    post = document(headers, body)
    return (400, "invalid_payload") if not isinstance(post, dict) else (200, "ok") if post.get("text") else (400, "no_text")


def discord(path: str, headers: Message, body: bytes) -> Answer:
    if not path.endswith(TOKEN):
        return 404, {"message": "Unknown Webhook", "code": 10015}
    post = document(headers, body) or {}
    if not post.get("content") and not post.get("embeds"):
        return 400, {"message": "The message is empty", "code": 50006}
    if len(post.get("content", "")) > 2000:
        fault = {"_errors": [{"code": "BASE_TYPE_MAX_LENGTH", "message": "At most 2000 characters."}]}
        return 400, {"message": "Invalid Form Body", "code": 50035, "errors": {"content": fault}}
    return 204, ""


def ntfy(path: str, headers: Message, body: bytes) -> Answer:
    def error(code: int, text: str) -> Answer:
        return code // 100, {"code": code, "http": code // 100, "error": text}

    if not path.endswith(TOKEN):
        return error(40301, "forbidden")
    if headers.get("Priority", "3") not in "1 2 3 4 5 min low default high max urgent".split():
        return error(40007, "bad priority")
    if len(body) > 4096:  # it would become an attachment, which a server does not take by default
        return error(40014, "no attachments")
    return 200, {"event": "message"}


SERVICES = {service.__name__: service for service in (teams, slack, discord, ntfy)}


class Chat(ThreadingHTTPServer):
    """GET gives `files`, by their paths."""

    def __init__(self, address: str, port: int) -> None:
        super().__init__((address, port), Handler)
        self.accepted: list[str] = []
        self.files: dict[str, bytes] = {}
        self.root = f"http://{address}:{self.socket.getsockname()[1]}"

    def server_bind(self) -> None:
        TCPServer.server_bind(self)  # HTTPServer's would ask a name server

    def url(self, service: str, token: str = TOKEN) -> str:
        return f"{self.root}/{service}/{token}"


class Handler(BaseHTTPRequestHandler):
    server: Chat

    def answer(self, status: int, data: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_POST(self) -> None:
        name = self.path.split("/")[1]
        status, answer = SERVICES[name](self.path, self.headers, self.rfile.read(int(self.headers["Content-Length"])))
        if status < 300:
            self.server.accepted.append(name)
        self.answer(status, (answer if isinstance(answer, str) else json.dumps(answer)).encode())

    def do_GET(self) -> None:
        self.answer(200 if self.path in self.server.files else 404, self.server.files.get(self.path, b""))

    def do_HEAD(self) -> None:
        self.answer(404, b"")


@contextmanager
def chat_services(namespace: Path | str, address: str, port: int = 0) -> Iterator[Chat]:
    with inside(namespace):
        chat = Chat(address, port)
    threading.Thread(target=chat.serve_forever, daemon=True).start()
    try:
        yield chat
    finally:
        chat.shutdown()
        chat.server_close()
