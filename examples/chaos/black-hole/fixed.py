"""A web page that shows a greeting from etcd. It keeps one connection, and turns to the next member if that fails."""
import base64
import contextlib
import http.client
import http.server
import itertools
import json
import os
import socketserver
import time
import urllib.parse

members = itertools.cycle(os.environ["CLUSTERCTL_ENDPOINTS"].split(","))


def connect():
    member = urllib.parse.urlsplit(next(members))
    print("asking", member.netloc)
    return http.client.HTTPConnection(member.netloc, timeout=2)  # turns silence into an error


def read(key):
    global etcd
    while True:
        try:
            etcd.request("POST", "/v3/kv/range", json.dumps({"key": base64.b64encode(key).decode()}))
            answer = etcd.getresponse()
            if answer.status != 200:
                raise http.client.HTTPException(answer.read())
            return base64.b64decode(json.load(answer)["kvs"][0]["value"])
        except (OSError, http.client.HTTPException) as error:
            print("that member has failed:", error)
            etcd.close()
            time.sleep(0.05)
            etcd = connect()


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        greeting = read(b"greeting")
        with contextlib.suppress(ConnectionError):  # the visitor may have given up
            self.send_response_only(200)
            self.end_headers()
            self.wfile.write(greeting)


etcd = connect()
socketserver.TCPServer.allow_reuse_address = True  # or a restart fails for a minute
socketserver.TCPServer(("127.0.0.1", int(os.environ["PORT"])), Page).serve_forever()
