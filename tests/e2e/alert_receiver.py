"""Receives alerts inside a lab host: alert_receiver.py ADDRESS FOLDER

HTTP on port 8080: bodies that are posted to /hook go to FOLDER/posts. SMTP on port 2525: mails go to FOLDER/smtp.
While FOLDER/stall exists, a post from host1 is recorded but never answered.
"""

import json
import sys
import threading
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingTCPServer

ADDRESS, FOLDER = sys.argv[1], Path(sys.argv[2])


def record(name, data):
    with open(FOLDER / name, "ab") as file:
        file.write(data)


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path != "/hook" or self.headers["Content-Type"] != "application/json":
            self.send_error(404)
            return
        record("posts", body)
        if (FOLDER / "stall").exists() and json.loads(body)["sender"] == "host1":
            threading.Event().wait()
        self.send_response(204)
        self.end_headers()


class Smtp(StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 lab\r\n")
        for line in self.rfile:
            if line.startswith(b"RCPT"):
                record("smtp", line)
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                while (text := self.rfile.readline()) not in (b".\r\n", b""):
                    record("smtp", text)
            self.wfile.write(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")


for port, handler in ((8080, Webhook), (2525, Smtp)):
    threading.Thread(target=ThreadingTCPServer((ADDRESS, port), handler).serve_forever).start()
record("posts", b"")
threading.Event().wait()
