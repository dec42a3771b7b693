"""A key-value store on raftos, whose members use UDP. Reads go through the log."""
import asyncio, threading, time
from server import NotLeader, Unknown, address, folder, peers, serve


# The library uses two parts of asyncio that Python has removed since.
class Queue(asyncio.Queue):
    def __init__(self, loop=None):
        super().__init__()


asyncio.Queue = Queue
asyncio.futures.InvalidStateError = asyncio.InvalidStateError

import raftos
from raftos.cryptors import DummyCryptor
from raftos.serializers import JSONSerializer
from raftos.server import Node
from raftos.state import Leader


async def status():
    return {"role": type(member.state).__name__, "term": member.storage.term, "commit": member.log.commit_index}


# The library's execute_command has one future for all callers, so it can return before the caller's entry is committed.
async def execute(key, value):
    leader, log = member.state, member.log
    if not isinstance(leader, Leader):
        raise NotLeader()
    log.write(member.storage.term, {} if value is None else {key: value})
    index, deadline = log.last_log_index, time.monotonic() + 2
    await leader.append_entries()
    while member.state is leader and time.monotonic() < deadline:
        if log.last_applied >= index:
            return member.state_machine[key] if member.state_machine.exists(key) else None
        await asyncio.sleep(0.02)
    raise Unknown("the entry is not committed")


def run(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, loop).result()


loop = asyncio.new_event_loop()
threading.Thread(target=loop.run_forever, daemon=True).start()
raftos.configure({"log_path": folder, "heartbeat_interval": 0.1, "serializer": JSONSerializer, "cryptor": DummyCryptor})
run(raftos.register(address, cluster=peers, loop=loop))
member = Node.nodes[0].state
serve(lambda: run(status()), lambda key, value: run(execute(key, value)))
