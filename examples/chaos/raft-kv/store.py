# A key-value store in memory, on the Raft library PySyncObj, with a stale read.
import json, os
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pysyncobj import SyncObj, SyncObjException, replicated_sync


class Store(SyncObj):
    def __init__(self, own, everybody):
        super().__init__(own, [address for address in everybody if address != own])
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


def address(variable):
    return f"127.0.0.1:{os.environ[variable]}"


store = Store(address("PORT_RAFT"), [address(f"CLUSTERCTL_PORT_KV_{number}_RAFT") for number in (1, 2, 3)])
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
