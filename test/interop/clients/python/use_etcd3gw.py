"""Uses etcd through the package etcd3gw, which speaks to the JSON gateway."""
import itertools
import threading
from base64 import b64decode, b64encode

import etcd3gw
from story import bulk, endpoints, lost_after_seconds, tell, tell_bulk, tell_error, write_while_the_leader_is_lost, written


def connect(name=None, password=None):
    host, port = endpoints[0]
    connected = etcd3gw.client(host=host, port=port, timeout=10)
    if name is not None:
        login = {"name": name, "password": password}
        token = connected.post(connected.get_url("/auth/authenticate"), json=login)["token"]
        connected.session.headers["Authorization"] = token
    return connected


client = connect()


def post(path, on=client, **request):
    return on.post(on.get_url(path), json=request)


def base64(text):
    return b64encode(text.encode()).decode()


def take(events, count):
    return [
        [event.get("type", "PUT"), event["kv"]["key"], event["kv"].get("value"), event.get("prev_kv", {}).get("value")]
        for event in itertools.islice(events, count)
    ]


# Keys
first = int(post("/kv/put", key=base64("kv/a"), value=base64("1"))["header"]["revision"])
tell("put", client.put("kv/a", "2"))
client.put("kv/b", "b")
value, meta = client.get("kv/a", metadata=True)[0]
tell("get", [value, meta["key"], meta["version"], int(meta["mod_revision"]) - first])
tell("get nothing", client.get("kv/none"))
tell("prefix", [[value, meta["key"]] for value, meta in client.get_prefix("kv/", sort_order="descend")])
tell("delete", [client.delete("kv/b"), client.delete("kv/b")])
tell("replace", [client.replace("kv/a", "1", "3"), client.replace("kv/a", "2", "3")])
tell("create", [client.create("kv/a", "4"), client.create("kv/e", "4")])
answer = client.transaction(
    {
        "compare": [{"key": base64("kv/a"), "target": "VERSION", "result": "GREATER", "version": 1}],
        "success": [
            {"request_put": {"key": base64("kv/c"), "value": base64("c"), "prev_kv": True}},
            {"request_range": {"key": base64("kv/a")}},
            {"request_delete_range": {"key": base64("kv/a"), "prev_kv": True}},
        ],
    }
)
kinds = [sorted(one) for one in answer["responses"]]
tell("transaction", [answer["succeeded"], kinds, answer["responses"][1]["response_range"]["kvs"][0]["value"]])
twice = {"request_put": {"key": base64("x"), "value": ""}}
tell_error("the same key twice", lambda: client.transaction({"success": [twice, twice]}))
tell_error("no key", lambda: client.put("", "x"))
tell_error("not a number", lambda: client.get("x", limit="many"))
tell_error("a revision that is not there yet", lambda: client.get("x", revision=10**9))

# Watches
past, cancel = client.watch_prefix("kv/", start_revision=first, prev_kv=True)
tell("watch from the past", take(past, 8))
client.put("kv/d", "d")
tell("and on", take(past, 1))
cancel()
deletes, cancel = client.watch("kv/d", filters=["NOPUT"])
client.put("kv/d", "e")
client.delete("kv/d")
tell("watch deletions", take(deletes, 1))
cancel()
once = int(post("/kv/put", key=base64("kv/once"), value=base64("now"))["header"]["revision"])
tell("watch once", take([client.watch_once("kv/once", timeout=10, start_revision=once)], 1))

# Large values and long replays
start = int(post("/kv/put", key=base64("bulk"))["header"]["revision"]) + 1
live, cancel_live = client.watch_prefix("bulk/", start_revision=start)
for key, value in bulk:
    client.put(key, value)
tell("a large value", len(client.get("bulk/002")[0]))
tell_bulk("watch large values", take(live, len(bulk)))
cancel_live()
replay, cancel = client.watch_prefix("bulk/", start_revision=start)
tell_bulk("a long replay", take(replay, len(bulk)))
cancel()

# Leases
lease = client.lease(60)
client.put("lease/a", "x", lease=lease)
tell("keep alive", lease.refresh())
tell("lease", [55 < lease.ttl() <= 60, lease.keys()])
tell("revoked", [lease.revoke(), client.get("lease/a"), lease.ttl(), lease.refresh()])
tell_error("revoke again", lease.revoke)

# Locks
lock, other = client.lock("name", ttl=30), client.lock("name", ttl=30)
tell("lock", [lock.acquire(), lock.is_acquired(), other.acquire(), other.is_acquired()])
tell("refresh", lock.refresh())
tell("unlock", [lock.release(), other.acquire(), lock.release(), other.release()])

# Elections, for which the package has no methods
one, two = client.lease(60), client.lease(60)
election = {"name": base64("election")}


def leader():
    return b64decode(post("/election/leader", **election)["kv"]["value"])


tell_error("nobody leads", leader)
mine = post("/election/campaign", **election, lease=one.id, value=base64("a"))["leader"]
tell("elected", leader())
post("/election/proclaim", leader=mine, value=base64("still a"))
tell("proclaimed", leader())
successor = threading.Thread(target=lambda: post("/election/campaign", **election, lease=two.id, value=base64("b")))
successor.start()
post("/election/resign", leader=mine)
successor.join()
tell("the next leader", leader())
tell_error("not the leader", lambda: post("/election/proclaim", leader=mine, value=base64("c")))
one.revoke()
two.revoke()

# Cluster
tell("members", sorted(member["name"] for member in client.members()))
tell("status", sorted(client.status()))

# Users
post("/auth/user/add", name="root", password="r")
post("/auth/user/add", name="ann", password="a")
post("/auth/role/add", name="app")
permission = {"permType": "READWRITE", "key": base64("app/"), "range_end": base64("app0")}
post("/auth/role/grant", name="app", perm=permission)
post("/auth/user/grant", user="ann", role="app")
post("/auth/user/grant", user="root", role="root")
post("/auth/enable")
tell_error("nobody", lambda: client.put("app/a", "x"))
tell_error("a wrong password", lambda: connect("ann", "b"))
ann, root = connect("ann", "a"), connect("root", "r")
mine, cancel = ann.watch_prefix("app/")
ann.put("app/a", "x")
tell("ann", [ann.get("app/a"), take(mine, 1)])
cancel()
tell_error("not ann's", lambda: ann.get("b"))
tell("role", post("/auth/role/get", on=root, role="app")["perm"])
post("/auth/disable", on=root)
for name in ("root", "ann"):
    post("/auth/user/delete", name=name)
post("/auth/role/delete", role="app")

# The loss of the leader
events, cancel = client.watch_prefix("loss/")
client.timeout = lost_after_seconds
write_while_the_leader_is_lost(client.create)
seen = [key.decode() for _, key, *_ in take(events, len(written))]
tell("seen while the leader was lost", seen == written or seen)
cancel()
tell("counted", post("/kv/range", key=base64("loss/"), range_end=base64("loss0"), count_only=True)["count"])
