"""Uses etcd through the package etcd3."""
import itertools
import os
from concurrent.futures import ThreadPoolExecutor

import etcd3
from etcd3 import etcdrpc
from etcd3.events import PutEvent
from story import (
    bulk,
    endpoints,
    field,
    lost_after_seconds,
    message,
    retry,
    tell,
    tell_bulk,
    tell_error,
    write_while_the_leader_is_lost,
    written,
)


def connect(**login):
    host, port = endpoints[0]
    connected = etcd3.client(host=host, port=port, timeout=10, **login)
    # The token is also in the metadata, and gRPC refuses to send credentials without TLS.
    connected.call_credentials = connected.watcher._credentials = None
    return connected


client = connect()


def take(events, count):
    return [
        [type(event).__name__, event.key, event.value, event.prev_value]
        for event in itertools.islice(events, count)
    ]


# Keys
first = client.put("kv/a", "1").header.revision
tell("put with the previous value", client.put("kv/a", "2", prev_kv=True).prev_kv.value)
client.put("kv/b", "b")
value, meta = client.get("kv/a")
tell("get", [value, meta.key, meta.version, meta.create_revision - first, meta.mod_revision - first])
tell("get nothing", client.get("kv/none"))
tell("prefix", [[value, meta.key] for value, meta in client.get_prefix("kv/", sort_order="descend")])
tell("range", [meta.key for _, meta in client.get_range("kv/a", "kv/b")])
tell("delete", [client.delete("kv/b"), client.delete("kv/b")])
tell("replace", [client.replace("kv/a", "1", "3"), client.replace("kv/a", "2", "3")])
of = client.transactions
done, answers = client.transaction(
    compare=[of.value("kv/a") == "3", of.version("kv/a") > 1, of.create("kv/none") == 0],
    success=[
        of.put("kv/c", "c"),
        of.get("kv/a"),
        of.txn(compare=[], success=[of.get("kv/c")], failure=[]),
        of.delete("kv/a"),
    ],
    failure=[],
)
tell("transaction", [done, answers[1][0][0], str(answers[2]).count("kv/c"), len(answers)])
tell_error("the same key twice", lambda: client.transaction([], [of.put("x", "1"), of.put("x", "2")], []))
tell_error("no key", lambda: client.put("", "x"))
tell_error("a revision that is not there yet", lambda: client.kvstub.Range(etcdrpc.RangeRequest(key=b"x", revision=10**9)))

# Watches
past, cancel = client.watch_prefix("kv/", start_revision=first, prev_kv=True)
tell("watch from the past", take(past, 7))
client.put("kv/d", "d")
tell("and on", take(past, 1))
cancel()
once = client.put("kv/once", "now").header.revision
tell("watch once", client.watch_once("kv/once", timeout=10, start_revision=once).value)
client.compact(first + 2, physical=True)
compacted, cancel = client.watch("kv/a", start_revision=first)
tell_error("watch what is compacted", lambda: next(compacted))
cancel()

# Large values and long replays
start = [client.put(key, value).header.revision for key, value in bulk][0]
tell("a large value", len(client.get("bulk/002")[0]))
replay, cancel = client.watch_prefix("bulk/", start_revision=start)
tell_bulk("a long replay", take(replay, len(bulk)))
cancel()

# Leases
lease = client.lease(60)
client.put("lease/a", "x", lease=lease)
tell("keep alive", [one.TTL for one in lease.refresh()])
tell("lease", [lease.granted_ttl, 55 < lease.remaining_ttl <= 60, list(lease.keys)])
lease.revoke()
tell("revoked", [client.get("lease/a"), lease.granted_ttl, lease.remaining_ttl])
tell_error("revoke again", lease.revoke)
tell("keep nothing alive", [one.TTL for one in lease.refresh()])

# Locks
lock, other = client.lock("name", ttl=30), client.lock("name", ttl=30)
tell("lock", [lock.acquire(), lock.is_acquired(), other.acquire(timeout=0), other.is_acquired()])
with ThreadPoolExecutor() as threads:
    waiting = threads.submit(other.acquire, timeout=20)
    retry(lambda: list(client.watcher._callbacks)[0])  # The lock misses what happens before it watches.
    tell("unlock", lock.release())
    tell("the next one", waiting.result())
tell("unlock again", [lock.release(), other.release()])

# Elections, for which the package has no methods


def elect(method, *fields):
    return client.channel.unary_unary(f"/v3electionpb.Election/{method}")(message(*fields), timeout=10)


def leader():
    return field(elect("Leader", b"election"), 2, 5)


one, two = client.lease(60), client.lease(60)
tell_error("nobody leads", leader)
mine = field(elect("Campaign", b"election", one.id, b"a"), 2)
tell("elected", leader())
elect("Proclaim", mine, b"still a")
tell("proclaimed", leader())
with ThreadPoolExecutor() as threads:
    successor = threads.submit(elect, "Campaign", b"election", two.id, b"b")
    elect("Resign", mine)
    successor.result()
tell("the next leader", leader())
tell_error("not the leader", lambda: elect("Proclaim", mine, b"c"))
one.revoke()
two.revoke()

# Cluster
tell("members", sorted(member.name for member in client.members))
tell("status", [client.status().version, client.status().leader is not None])
tell("alarms", list(client.list_alarms()))
with open("/dev/null", "wb") as file:
    client.snapshot(file)

# Users
auth = etcdrpc.AuthStub(client.channel)
auth.UserAdd(etcdrpc.AuthUserAddRequest(name="root", password="r"))
auth.UserAdd(etcdrpc.AuthUserAddRequest(name="ann", password="a"))
auth.RoleAdd(etcdrpc.AuthRoleAddRequest(name="app"))
permission = {"permType": 2, "key": b"app/", "range_end": b"app0"}
auth.RoleGrantPermission(etcdrpc.AuthRoleGrantPermissionRequest(name="app", perm=permission))
auth.UserGrantRole(etcdrpc.AuthUserGrantRoleRequest(user="ann", role="app"))
tell_error("no root role", lambda: auth.AuthEnable(etcdrpc.AuthEnableRequest()))
auth.UserGrantRole(etcdrpc.AuthUserGrantRoleRequest(user="root", role="root"))
auth.AuthEnable(etcdrpc.AuthEnableRequest())
tell_error("nobody", lambda: client.put("app/a", "x"))
tell_error("a wrong password", lambda: connect(user="ann", password="b"))
ann, root = connect(user="ann", password="a"), connect(user="root", password="r")
mine, cancel = ann.watch_prefix("app/")
ann.put("app/a", "x")
tell("ann", [ann.get("app/a")[0], take(mine, 1)])
cancel()
tell_error("not ann's", lambda: ann.get("b"))
as_root = {"metadata": root.metadata}
etcdrpc.AuthStub(root.channel).AuthDisable(etcdrpc.AuthDisableRequest(), **as_root)
for name in ("root", "ann"):
    auth.UserDelete(etcdrpc.AuthUserDeleteRequest(name=name))
auth.RoleDelete(etcdrpc.AuthRoleDeleteRequest(role="app"))

# The loss of the leader
events, cancel = client.watch_prefix("loss/")
client.timeout = lost_after_seconds
write_while_the_leader_is_lost(client.put_if_not_exists)
seen = [key.decode() for _, key, *_ in take(events, len(written))]
tell("seen while the leader was lost", seen == written or seen)
cancel()
tell("counted", len(list(client.get_prefix("loss/", keys_only=True))))
# client.close() makes the watcher's daemon thread print a traceback, which can abort Python during its shutdown.
os._exit(0)
