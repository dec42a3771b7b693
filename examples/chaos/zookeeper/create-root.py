# Creates the znode below which the clients keep their keys, as soon as the ensemble serves.
import os
from kazoo.client import KazooClient

zk = KazooClient(f"127.0.0.1:{os.environ['CLUSTERCTL_PORT_ZK_1']}", connection_retry={"max_tries": -1, "max_delay": 1})
zk.start(timeout=120)
zk.ensure_path("/registers")
zk.stop()
