# Registers in znodes. If this program crashes or hangs, clusterctl starts another.
import json, os, sys
from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError

zk = KazooClient(f"127.0.0.1:{os.environ['NODE_PORT']}/registers")
zk.start()

def read(key):
    # zk.set("/", b"")  # a write needs a quorum, so the server is up to date afterwards
    return zk.get(key)[0].decode() if zk.exists(key) else None

def write(key, value):
    try:
        zk.create(key, value.encode())
    except NodeExistsError:
        zk.set(key, value.encode())

for line in sys.stdin:
    request = json.loads(line)
    operation = {"read": read, "write": write}[request.pop("op")]
    print(json.dumps({"value": operation(**request)}), flush=True)
