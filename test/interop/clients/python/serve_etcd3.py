"""Serves HTTP, and puts a key through the package etcd3 for each request. REMEDY=1 adds what the guide recommends."""
import os
from collections import deque
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

import etcd3
import grpc

urls = [urlsplit(url) for url in os.environ["CLUSTERCTL_ENDPOINTS"].split(",")]
# A client takes only one member.
if os.environ.get("REMEDY") == "1":
    clients = deque(etcd3.client(url.hostname, url.port, timeout=0.3) for url in urls)
else:
    clients = deque([etcd3.client(urls[0].hostname, urls[0].port)])


def put() -> bool:
    for _ in range(len(clients)):
        try:
            clients[0].put("python", "here")
            return True
        except (etcd3.Etcd3Exception, grpc.RpcError):
            clients.rotate(-1)
    return False


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        status = 200 if put() else 503
        with suppress(ConnectionError):
            self.send_response(status)
            self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
