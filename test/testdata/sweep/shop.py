"""Two bugs between calls, on PostgreSQL and Redis. APP=fixed mends both. Usage: shop.py web | worker | reset"""
import os
import sys
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

import psycopg2
import redis

fixed = os.environ.get("APP") == "fixed"
queue = redis.Redis.from_url(os.environ["REDIS_URL"])
errors = (psycopg2.Error, redis.RedisError)
connection = None


def sql(statement, *values):
    global connection
    if connection is None or connection.closed:
        connection = psycopg2.connect(os.environ["DATABASE_URL"])
        connection.autocommit = True
    with connection.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchone()[0] if cursor.description else None


def order():
    if fixed:
        sql("begin")
    sql("update stock set taken = taken + 1")
    sql("insert into orders (card) values (%s)", "s3cret")
    if fixed:
        sql("commit")


def signup():
    sql("begin")
    user = sql("insert into users default values returning id")
    sql("commit")
    queue.lpush("welcome", user)


def audit():
    missing = sql("select taken - (select count(*) from orders) from stock")
    waiting = sql("select count(*) from users where not welcomed")
    return f"{missing} orders are missing, and {waiting} users wait" if missing or waiting else "correct"


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            status, body = 200, {"/order": order, "/signup": signup, "/audit": audit}[self.path]() or ""
        except errors as error:
            status, body = 503, str(error)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())

    do_POST = do_GET


def work():
    while True:
        try:
            job = queue.brpop("welcome", 0.3)
            if job:
                sql("update users set welcomed = true where id = %s", int(job[1]))
            elif fixed:
                sql("update users set welcomed = true where not welcomed and id is not null")
        except errors:
            time.sleep(0.05)


if sys.argv[1] == "reset":
    queue.delete("welcome")
    sql("""drop table if exists stock, orders, users;
        create table stock as select 0 as taken;
        create table orders (card text);
        create table users (id serial, welcomed boolean default false)""")
elif sys.argv[1] == "worker":
    print("working", flush=True)
    work()
else:
    HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
