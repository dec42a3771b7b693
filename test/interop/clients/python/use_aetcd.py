"""Uses etcd through the package aetcd."""
import asyncio

import aetcd
from aetcd import rpc
from story import bulk, endpoints, error_text, field, lost_after_seconds, message, note, order, tell, tell_bulk, written


async def connect(**login):
    host, port = endpoints[0]
    connected = aetcd.Client(host=host, port=port, timeout=10, **login)
    await connected.connect()
    return connected


async def take(watch, count):
    seen = []
    async for event in watch:
        before = event.prev_kv.value if event.prev_kv else None
        seen.append([event.kind, event.kv.key, event.kv.value, before])
        if len(seen) == count:
            return seen


async def tell_error(what, call):
    try:
        tell(what, f"no error, but {await call}")
    except Exception as error:
        tell(what, error_text(error))


async def keys(client):
    first = (await client.put(b"kv/a", b"1")).header.revision
    tell("put with the previous value", (await client.put(b"kv/a", b"2", prev_kv=True)).prev_kv.value)
    await client.put(b"kv/b", b"b")
    got = await client.get(b"kv/a")
    tell("get", [got.value, got.key, got.version, got.mod_revision - first])
    tell("get nothing", await client.get(b"kv/none"))
    tell("prefix", [kv.key for kv in await client.get_prefix(b"kv/", sort_order="descend")])
    tell("delete", [(await client.delete(b"kv/b", prev_kv=True)).prev_kv.value, await client.delete(b"kv/b")])
    tell("replace", [await client.replace(b"kv/a", b"1", b"3"), await client.replace(b"kv/a", b"2", b"3")])
    of = client.transactions
    done, answers = await client.transaction(
        compare=[of.value(b"kv/a") == b"3", of.version(b"kv/a") > 1],
        success=[of.put(b"kv/c", b"c"), of.get(b"kv/a"), of.delete(b"kv/a")],
        failure=[],
    )
    tell("transaction", [done, answers[1][0][0], len(answers)])
    await tell_error("no key", client.put(b"", b"x"))
    return first


async def large(client):
    start = [(await client.put(key.encode(), value.encode())).header.revision for key, value in bulk][0]
    tell("a large value", len((await client.get(b"bulk/002")).value))
    replay = await client.watch_prefix(b"bulk/", start_revision=start)
    tell_bulk("a long replay", await take(replay, len(bulk)))
    await replay.cancel()


async def watches(client, first):
    past = await client.watch_prefix(b"kv/", start_revision=first, prev_kv=True)
    tell("watch from the past", await take(past, 7))
    await client.put(b"kv/d", b"d")
    tell("and on", await take(past, 1))
    await past.cancel()
    deletes = await client.watch(b"kv/d", kind=aetcd.EventKind.DELETE)
    await client.put(b"kv/d", b"e")
    await client.delete(b"kv/d")
    tell("watch deletions", await take(deletes, 1))
    await deletes.cancel()
    await client.compact(first + 2, physical=True)
    compacted = await client.watch(b"kv/a", start_revision=first)
    await tell_error("watch what is compacted", take(compacted, 1))


async def leases_and_locks(client):
    lease = await client.lease(60)
    await client.put(b"lease/a", b"x", lease=lease)
    tell("keep alive", (await lease.refresh()).TTL)
    tell("lease", [await lease.granted_ttl(), 55 < await lease.remaining_ttl() <= 60, list(await lease.keys())])
    await lease.revoke()
    tell("revoked", [await client.get(b"lease/a"), await lease.remaining_ttl()])
    await tell_error("revoke again", lease.revoke())

    lock, other = client.lock(b"name", ttl=30), client.lock(b"name", ttl=30)
    tell("lock", [await lock.acquire(), await lock.is_acquired(), await other.is_acquired()])
    waiting = asyncio.create_task(other.acquire(timeout=20))
    await asyncio.sleep(0)
    tell("unlock", await lock.release())
    tell("the next one", await waiting)
    tell("unlock again", [await lock.release(), await other.release()])


async def elections(client):
    """The package has no methods for them."""

    async def elect(method, *fields):
        return await client.channel.unary_unary(f"/v3electionpb.Election/{method}")(message(*fields), timeout=10)

    async def leader():
        return field(await elect("Leader", b"election"), 2, 5)

    one, two = await client.lease(60), await client.lease(60)
    await tell_error("nobody leads", leader())
    mine = field(await elect("Campaign", b"election", one.id, b"a"), 2)
    tell("elected", await leader())
    await elect("Proclaim", mine, b"still a")
    tell("proclaimed", await leader())
    successor = asyncio.create_task(elect("Campaign", b"election", two.id, b"b"))
    await asyncio.sleep(0)
    await elect("Resign", mine)
    await successor
    tell("the next leader", await leader())
    await tell_error("not the leader", elect("Proclaim", mine, b"c"))
    await one.revoke()
    await two.revoke()


async def users(client):
    auth = rpc.AuthStub(client.channel)
    await auth.UserAdd(rpc.AuthUserAddRequest(name="root", password="r"))
    await auth.UserAdd(rpc.AuthUserAddRequest(name="ann", password="a"))
    await auth.UserGrantRole(rpc.AuthUserGrantRoleRequest(user="root", role="root"))
    await auth.AuthEnable(rpc.AuthEnableRequest())
    await tell_error("nobody", client.put(b"app/a", b"x"))
    await tell_error("a wrong password", connect(username="ann", password="b"))
    ann, root = await connect(username="ann", password="a"), await connect(username="root", password="r")
    await tell_error("not ann's", ann.get(b"app/a"))
    await root.put(b"app/a", b"x")
    tell("root", (await root.get(b"app/a")).value)
    await rpc.AuthStub(root.channel).AuthDisable(rpc.AuthDisableRequest(), metadata=root.metadata)
    for name in ("root", "ann"):
        await auth.UserDelete(rpc.AuthUserDeleteRequest(name=name))
    for one in (ann, root):
        await one.close()


async def loss(client):
    watch = await client.watch_prefix(b"loss/")
    client._timeout = lost_after_seconds
    of = client.transactions
    for i, key in enumerate(written):
        if i == 10:
            order("kill the leader")
        if i == 30:
            order("start it again")
        create = [of.put(key.encode(), b"")]
        while True:
            try:
                await client.transaction(compare=[of.create(key.encode()) == 0], success=create, failure=[])
                break
            except aetcd.ClientError as error:
                note(f"retries after {error_text(error)}")
                await asyncio.sleep(0.05)
    seen = [key.decode() for _, key, *_ in await take(watch, len(written))]
    tell("seen while the leader was lost", seen == written or seen)


async def main():
    client = await connect()
    await watches(client, await keys(client))
    await large(client)
    await leases_and_locks(client)
    await elections(client)
    await users(client)
    await loss(client)
    await client.close()


asyncio.run(main())
