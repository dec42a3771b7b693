# A key-value store in memory, on the Raft library PySyncObj, with a stale read.
# Usage: store.py HTTP_PORT RAFT_PORT RAFT_PORT_OF_EACH_MEMBER...
import json, sys
from contextlib import suppress
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from pysyncobj import SyncObj, SyncObjConf, SyncObjException, replicated_sync


class Store(SyncObj):
    def __init__(self, own, everybody):
        # Without bindAddress, PySyncObj listens on all interfaces, and it unpickles whatever it receives.
        super().__init__(own, [address for address in everybody if address != own], SyncObjConf(bindAddress=own))
        self.values = {}

    # The bug: a node answers from its own copy, which may be old. The next line mends it, by sending reads through the log too.
    # @replicated_sync(timeout=2)
    def read(self, key):
        return (200, self.values[key]) if key in self.values else (404, "")

    @replicated_sync(timeout=2)
    def write(self, key, value, expected):
        if expected is not None and self.values.get(key) != expected:
            return 412, ""
        self.values[key] = value
        return 200, ""

    def status(self):
        status = self.getStatus()
        return 200, json.dumps({"role": ["follower", "candidate", "leader"][status["state"]], "term": status["raft_term"]})


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(lambda: store.status() if self.path == "/status" else store.read(self.path))

    def do_PUT(self):
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.answer(lambda: store.write(self.path, value, self.headers["If-Match"]))

    def answer(self, operation):
        try:
            status, body = operation()
        except SyncObjException as error:
            status, body = 503, f"no agreement: {error.errorCode}"
        self.send_response_only(status)
        self.send_header("Content-Length", len(body.encode()))  # or a kill after the head would read as "no value"
        with suppress(ConnectionError):  # the client may have given up
            self.end_headers()
            self.wfile.write(body.encode())


# HTTPServer would look up the host's name before it listens, which takes half a minute on some Macs.
class Server(ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


port, *raft_ports = sys.argv[1:]
own, *everybody = [f"127.0.0.1:{number}" for number in raft_ports]
store = Store(own, everybody)
Server(("127.0.0.1", int(port)), Handler).serve_forever()
