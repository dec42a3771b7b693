"""writer.py postgres|redis stuck|mended: writes over one connection, and prints the time and the outcome of each write.

Both variants connect again when the connection breaks. Only the mended variant also does so after a read-only error.
"""
import os
import sys
import time

import psycopg
import redis

server, variant = sys.argv[1:]


def connect():
    if server == "postgres":
        connection = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
        return connection.close, lambda: connection.execute("insert into orders (note) values (%s)", [variant])
    client = redis.Redis.from_url(os.environ["REDIS_URL"])
    return client.connection_pool.disconnect, lambda: client.incr(variant)


close = write = None
while True:
    began_ms = round(time.time() * 1000)
    try:
        if write is None:
            close, write = connect()
        write()
        print(began_ms, "written", flush=True)
    except (psycopg.errors.ReadOnlySqlTransaction, redis.ReadOnlyError):
        print(began_ms, "refused", flush=True)
        if variant == "mended":
            close()
            write = None
    except (psycopg.OperationalError, redis.ConnectionError):
        print(began_ms, "disconnected", flush=True)
        write = None
    time.sleep(0.05)
