"""Uses etcd through the package etcd3-py, which speaks to the JSON gateway."""
import itertools
import threading
import warnings

import etcd3
from etcd3.models import RangeRequestSortOrder, authpbPermissionType
from story import bulk, endpoints, lost_after_seconds, retry, tell, tell_error, write_while_the_leader_is_lost, written

warnings.simplefilter("ignore")


def connect(name=None, password=None):
    host, port = endpoints[0]
    connected = etcd3.Client(host, port, timeout=10)
    if name is not None:
        connected.auth(name, password)
    return connected


client = connect()


def take(watcher, count):
    seen = []
    with watcher:
        for event in itertools.islice(watcher, count):
            before = event.prev_kv.value if event.prev_kv else None
            seen.append([event.type.value, event.key, event.value, before])
    return seen


# Keys
first = client.put("kv/a", "1").header.revision
tell("put with the previous value", client.put("kv/a", "2", prev_kv=True).prev_kv.value)
client.put("kv/b", "b")
got = client.range("kv/a").kvs[0]
tell("get", [got.value, got.key, got.version, got.mod_revision - first])
tell("get nothing", client.range("kv/none").kvs)
descending = client.range("kv/", prefix=True, sort_order=RangeRequestSortOrder.DESCEND, limit=1)
tell("prefix", [descending.kvs[0].key, descending.count, descending.more])
tell("delete", [client.delete_range("kv/b", prev_kv=True).prev_kvs[0].value, client.delete_range("kv/b").deleted])
txn = client.Txn()
txn.If(txn.key("kv/a").value == "2").If(txn.key("kv/a").version > 1).If(txn.key("kv/none").create == 0)
txn.Then(txn.put("kv/c", "c")).Then(txn.range("kv/a")).Then(txn.delete("kv/a")).Else(txn.range("kv/c"))
done = txn.commit()
tell("transaction", [done.succeeded, done.responses[1].response_range.kvs[0].value, len(done.responses)])
done = txn.commit()
tell("and again", [done.succeeded, done.responses[0].response_range.kvs[0].value])
tell_error("no key, with a text that the package cannot read", lambda: client.put("", "x"))

# Watches
watcher = client.Watcher(key="kv/", prefix=True, start_revision=first, prev_kv=True)
tell("watch from the past", take(watcher, 6))
client.put("kv/d", "d")
client.delete_range("kv/d")
deletes = client.Watcher(key="kv/d", start_revision=first, no_put=True)
tell("watch deletions", take(deletes, 1))
once = client.put("kv/once", "now").header.revision
tell("watch once", client.Watcher(key="kv/once", start_revision=once).watch_once(timeout=10).value)
client.compact(first + 2, physical=True)
try:
    take(client.Watcher(key="kv/a", start_revision=first), 1)
except etcd3.errors.Etcd3WatchCanceled as error:
    tell("watch what is compacted", error.args[1].compact_revision - first)

# Large values and long replays
revisions = [client.put(key, value).header.revision for key, value in bulk]
tell("a large value", len(client.range("bulk/002").kvs[0].value))
# The package cannot read what follows a response of more than 64 KiB, so this replays only the small values.
replay = take(client.Watcher(key="bulk/", prefix=True, start_revision=revisions[3]), len(bulk) - 3)
tell("a long replay", [(key.decode(), value.decode()) for _, key, value, _ in replay] == bulk[3:])

# Leases
with client.Lease(ttl=60) as lease:
    client.put("lease/a", "x", lease=lease.ID)
    tell("keep alive", [lease.refresh().TTL, lease.keeping])
    tell("lease", [55 < lease.ttl() <= 60, lease.time_to_live(keys=True).keys, lease.alive()])
tell("revoked", [client.range("lease/a").kvs, lease.ttl()])

# Locks
lock, other = client.Lock("name", 30), client.Lock("name", 30)
lock.acquire()
other.acquire(block=False)
tell("lock", [lock.is_acquired, other.is_acquired])
waiting = threading.Thread(target=lambda: tell("the next one", other.acquire(timeout=20).is_acquired))
waiting.start()
retry(lambda: other._watcher._resp.resp)  # The lock misses what happens before it watches.
lock.release()
waiting.join()
other.release()
own = client.lease_grant(30).ID
key = client.lock("name of the service", own).key
tell("lock by the service", key.decode().startswith("name of the service/"))
client.unlock(key)

# Elections, for which the package has no methods, but descriptions


def elect(method, **fields):
    return client.call_rpc(f"/election/{method}", fields)


def leader():
    return elect("leader", name="election").kv.value


one, two = client.lease_grant(60).ID, client.lease_grant(60).ID
tell_error("nobody leads", leader)
mine = elect("campaign", name="election", lease=one, value="a").leader
mine = {"name": mine.name, "key": mine.key, "rev": mine.rev, "lease": mine.lease}
tell("elected", leader())
elect("proclaim", leader=mine, value="still a")
tell("proclaimed", leader())
successor = threading.Thread(target=lambda: elect("campaign", name="election", lease=two, value="b"))
successor.start()
elect("resign", leader=mine)
successor.join()
tell("the next leader", leader())
tell_error("not the leader", lambda: elect("proclaim", leader=mine, value="c"))
client.lease_revoke(one)
client.lease_revoke(two)

# Cluster
tell("members", sorted(member.name for member in client.member_list().members))
tell("status", client.status().version)
tell("health", client.health())
tell("metrics", "etcd_server_has_leader" in client.metrics_raw())

# Users
client.user_add("root", "r")
client.user_add("ann", "a")
client.role_add("app")
client.role_grant_permission("app", key="app/", prefix=True, permType=authpbPermissionType.READWRITE)
client.user_grant_role("ann", "app")
client.role_add("root")
client.user_grant_role("root", "root")
client.auth_enable()
tell_error("nobody", lambda: client.put("app/a", "x"))
tell_error("a wrong password", lambda: connect("ann", "b"))
ann, root = connect("ann", "a"), connect("root", "r")
revision = ann.put("app/a", "x").header.revision
tell("ann", [ann.range("app/a").kvs[0].value, take(ann.Watcher(key="app/", prefix=True, start_revision=revision), 1)])
tell_error("not ann's", lambda: ann.range("b"))
try:
    take(ann.Watcher(key="b"), 1)
except etcd3.errors.Etcd3WatchCanceled as error:
    tell("not for ann to watch", error.args[0])
tell("users", [root.user_list().users, root.role_list().roles])
root.auth_disable()
for name in ("root", "ann"):
    client.user_delete(name)
for name in ("root", "app"):
    client.role_delete(name)

# The loss of the leader
start = client.put("loss", "").header.revision + 1


def create(key, value):
    txn = client.Txn()
    txn.If(txn.key(key).create == 0).Then(txn.put(key, value))
    txn.commit()


seen = []
watcher = client.Watcher(key="loss/", prefix=True, start_revision=start)
watcher.onEvent(lambda event: seen.append(event.key.decode()))
watcher.runDaemon()
client.timeout = lost_after_seconds
write_while_the_leader_is_lost(create)
retry(lambda: seen[len(written) - 1])
watcher.stop()
tell("seen while the leader was lost", seen == written or seen)
tell("counted", client.range("loss/", prefix=True, count_only=True).count)
