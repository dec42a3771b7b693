"""A shop with five things to fix. `shop.py web` stores an order and queues its mail, and `shop.py worker` stores the mail.

MENDED lists the fixes, which follow the remedies that the search prints.
"""
import os
import signal
import sys
import threading
import time
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg
import redis

mended = os.environ["MENDED"].split()
database = os.environ["DATABASE_URL"]


class Web(BaseHTTPRequestHandler):
    lock = threading.Lock()
    db = None
    queue = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=1)

    def do_POST(self):
        order = self.path[1:]
        try:
            self.store(order)
            self.enqueue(order)
            self.send_response(201)
        except (psycopg.Error, redis.RedisError) as error:
            print("ERROR", repr(error), flush=True)
            self.send_response(500)
        self.end_headers()

    def store(self, order):
        with Web.lock:
            if Web.db is None or Web.db.closed:
                options = {"tcp_user_timeout": 1000} if "silent" in mended else {}
                Web.db = psycopg.connect(database, autocommit=True, **options)
            try:
                Web.db.execute("insert into purchases (id) values (%s)", (order,))
            except psycopg.errors.ReadOnlySqlTransaction:
                if "read-only" in mended:
                    Web.db.close()
                raise

    def enqueue(self, order):
        try:
            Web.queue.rpush("jobs", order)
        except redis.RedisError:
            if "read-only" in mended:
                Web.queue.connection_pool.disconnect()
            # With an outbox, the queue only makes the mail come sooner.
            if "outbox" not in mended:
                raise


@contextmanager
def worker_db():
    """The worker's connections are short, but one may be open when they go silent. That is not one of the five things."""
    signal.setitimer(signal.ITIMER_REAL, 1.5 if "crash" in mended else 0)
    try:
        with closing(psycopg.connect(database, autocommit=True)) as db:
            yield db
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


def send(order):
    with worker_db() as db:
        db.execute("insert into mails (id) values (%s) on conflict do nothing", (order,))


def work(queue):
    if "kept-job" in mended:
        order = queue.lindex("running", 0) or queue.blmove("jobs", "running", 0.5)
    else:
        _, order = queue.blpop("jobs", 0.5) or (None, None)
    if order is not None:
        send(order.decode())
        if "kept-job" in mended:
            queue.lrem("running", 1, order)
    elif "outbox" in mended:
        with worker_db() as db:
            # A newer order is probably about to be queued. Sending it too would make the calls of an action vary.
            unsent = db.execute(
                "select id from purchases where created < now() - interval '0.5 s' except select id from mails"
            ).fetchall()
        for (order,) in unsent:
            send(order)


if sys.argv[1] == "web":
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Web).serve_forever()


def time_out(*_):
    raise psycopg.OperationalError("timeout")


signal.signal(signal.SIGALRM, time_out)
jobs = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=1.5)
while True:
    try:
        work(jobs)
    except (psycopg.Error, redis.RedisError):
        if "crash" not in mended:
            raise
        jobs.connection_pool.disconnect()
        time.sleep(0.1)
