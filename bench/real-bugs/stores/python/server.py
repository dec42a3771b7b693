"""What the Python stores share. Usage of each: STORE FOLDER OWN_RAFT_PORT RAFT_PORT_OF_EACH_MEMBER..."""
import json, os, sys
from contextlib import suppress
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

folder = sys.argv[1]
address = f"127.0.0.1:{sys.argv[2]}"
peers = [f"127.0.0.1:{port}" for port in sys.argv[3:] if port != sys.argv[2]]
os.makedirs(folder, exist_ok=True)


class NotLeader(Exception):
    """The request has had no effect."""


class Unknown(Exception):
    """The request may have had an effect."""


class Server(ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 512


def serve(status, execute):
    """Serves HTTP at $PORT. execute(key, value) returns the key's value or None, and is a read if value is None."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.respond(*((200, json.dumps(status())) if self.path == "/status" else self.outcome(None)))

        def do_PUT(self):
            self.respond(*self.outcome(self.rfile.read(int(self.headers["Content-Length"])).decode()))

        def outcome(self, value):
            try:
                current = execute(self.path, value)
            except NotLeader:
                return 421, "not the leader"
            except Unknown as error:
                return 503, str(error)
            return (404, "") if current is None else (200, current)

        def respond(self, code, text):
            with suppress(ConnectionError):  # the client may have given up
                self.send_response_only(code)
                self.send_header("Content-Length", len(text.encode()))
                self.end_headers()
                self.wfile.write(text.encode())

    Server(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
