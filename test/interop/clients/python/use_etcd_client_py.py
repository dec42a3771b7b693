"""Uses etcd through the package etcd-client-py, which wraps the Rust crate etcd-client."""
import asyncio

from etcd_client import Client, ClientError, Compare, CompareOp, CondVar, ConnectOptions, EtcdLockOption, Txn, TxnOp
from story import bulk, endpoints, error_text, lost_after_seconds, note, order, tell, tell_bulk, written

host, port = endpoints[0]
client = Client([f"http://{host}:{port}"])


async def take(watch, count):
    seen = []
    async for event in watch:
        seen.append([event.event, bytes(event.key), bytes(event.value), bytes(event.prev_value or b"")])
        if len(seen) == count:
            return seen


async def tell_error(what, call):
    try:
        tell(what, f"no error, but {await call}")
    except Exception as error:
        tell(what, error_text(error))


async def keys(etcd):
    await etcd.put(b"kv/a", b"1")
    await etcd.put(b"kv/b", b"b")
    tell("get", [bytes(await etcd.get(b"kv/a")), await etcd.get(b"kv/none")])
    tell("prefix", [[bytes(one) for one in kv] for kv in await etcd.get_prefix(b"kv/")])
    tell("keys", [bytes(key) for key in await etcd.keys_prefix(b"kv/")])
    txn = Txn().when([Compare.value(b"kv/a", CompareOp.EQUAL, b"1"), Compare.version(b"kv/b", CompareOp.LESS, 2)])
    txn = txn.and_then([TxnOp.delete(b"kv/b"), TxnOp.get(b"kv/a"), TxnOp.put(b"kv/c", b"c")])
    tell("transaction", [(await etcd.txn(txn)).succeeded(), (await etcd.txn(txn)).succeeded()])
    await etcd.delete_prefix(b"kv/")
    tell("deleted", await etcd.get_prefix(b"kv/"))
    await tell_error("no key", etcd.put(b"", b"x"))


async def watched(etcd, watch, changes):
    """Starts a watch, then makes the changes, and returns what the watch sees."""
    ready = CondVar()
    seeing = asyncio.create_task(take(watch(ready), len(changes)))
    await ready.wait()
    for change in changes:
        await change()
    return await seeing


async def large(etcd):
    """The package cannot watch from the past."""
    puts = [lambda key=key, value=value: etcd.put(key.encode(), value.encode()) for key, value in bulk]
    events = await watched(etcd, lambda ready: etcd.watch_prefix(b"bulk/", ready_event=ready), puts)
    tell_bulk("watch large values", events)
    tell("a large value", len(await etcd.get(b"bulk/002")))


async def hold(name):
    """Holds a lock with a lease, which is kept alive."""
    async with client.with_lock(EtcdLockOption(lock_name=b"lock", timeout=20.0, ttl=30)):
        tell("locked", name)
        await asyncio.sleep(0.1)
        tell("unlocks", name)


async def lead(etcd, name):
    """Waits until this candidate leads: the package has no elections, so the first one to create the key wins."""
    absent = [Compare.create_revision(b"leader", CompareOp.EQUAL, 0)]
    while True:
        ready = CondVar()
        change = asyncio.create_task(take(etcd.watch(b"leader", ready_event=ready), 1))
        await ready.wait()
        if (await etcd.txn(Txn().when(absent).and_then([TxnOp.put(b"leader", name)]))).succeeded():
            change.cancel()
            return
        await change


async def elections(etcd):
    await lead(etcd, b"a")
    successor = asyncio.create_task(lead(etcd, b"b"))
    await asyncio.sleep(0.05)
    tell("leader", [bytes(await etcd.get(b"leader")), successor.done()])
    await etcd.delete(b"leader")
    await successor
    tell("the next leader", bytes(await etcd.get(b"leader")))
    await etcd.delete(b"leader")


def as_user(name, password):
    return Client([f"http://{host}:{port}"], ConnectOptions().with_user(name, password)).connect()


async def users(etcd):
    order("turn on authentication")
    await tell_error("nobody", etcd.put(b"app/a", b"x"))
    async with as_user("ann", "a") as ann:
        await ann.put(b"app/a", b"x")
        tell("ann", bytes(await ann.get(b"app/a")))
        await tell_error("not ann's", ann.get(b"b"))
    try:
        async with as_user("ann", "b"):
            tell("a wrong password", "no error")
    except Exception as error:
        tell("a wrong password", error_text(error))
    order("turn off authentication")


async def loss(etcd):
    ready = CondVar()
    watch = etcd.watch_prefix(b"loss/", ready_event=ready)
    seeing = asyncio.create_task(take(watch, len(written)))
    await ready.wait()
    for i, key in enumerate(written):
        if i == 10:
            order("kill the leader")
        if i == 30:
            order("start it again")
        absent = [Compare.create_revision(key.encode(), CompareOp.EQUAL, 0)]
        while True:
            try:
                create = etcd.txn(Txn().when(absent).and_then([TxnOp.put(key.encode(), b"")]))
                await asyncio.wait_for(create, lost_after_seconds)
                break
            except (ClientError, TimeoutError) as error:
                note(f"retries after {error_text(error)}")
                await asyncio.sleep(0.05)
    seen = [key.decode() for _, key, *_ in await seeing]
    tell("seen while the leader was lost", seen == written or seen)


async def main():
    async with client.connect() as etcd:
        await keys(etcd)
        await large(etcd)
        changes = [lambda: etcd.put(b"w/a", b"1"), lambda: etcd.put(b"w/a", b"2"), lambda: etcd.delete(b"w/a")]
        seen = await watched(etcd, lambda ready: etcd.watch_prefix(b"w/", ready_event=ready), changes)
        tell("watch", seen)
        await elections(etcd)
        await users(etcd)
        await loss(etcd)
    await asyncio.gather(hold("one"), hold("one"))


asyncio.run(main())
