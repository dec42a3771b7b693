"""run.py DRIVER PORT: runs the sessions on standard input, each on a new connection. Errors are part of the test."""

import asyncio
import json
import re
import sys
from contextlib import closing, suppress

driver, port = sys.argv[1:]
address = {"host": "127.0.0.1", "port": int(port), "user": "app"}


def run_batches(connection, session, error):
    """Sends each batch as one query."""
    for batch in session:
        with suppress(error), connection.cursor() as cursor:
            cursor.execute("; ".join(re.sub(r"\$\d", "%s", sql) for sql, _ in batch), [v for _, vs in batch for v in vs])


async def run_psycopg2(session):
    import psycopg2

    with suppress(psycopg2.Error), closing(psycopg2.connect(**address)) as connection:
        connection.autocommit = True
        run_batches(connection, session, psycopg2.Error)


async def run_pymysql(session):
    import pymysql

    options = {"client_flag": pymysql.constants.CLIENT.MULTI_STATEMENTS, "autocommit": len(session) % 2 == 0}
    # PyMySQL raises AttributeError when it reads a further result from a closed connection.
    errors = (pymysql.Error, AttributeError)
    with suppress(errors), pymysql.connect(**address, **options, database="app") as connection:
        run_batches(connection, session, errors)


async def run_psycopg(session):
    import psycopg

    with suppress(psycopg.Error), closing(psycopg.connect(**address, autocommit=True)) as connection:
        libpq = connection.pgconn
        libpq.enter_pipeline_mode()
        for batch in session:
            for sql, values in batch:
                libpq.send_query_params(sql.encode(), [str(value).encode() for value in values])
            libpq.pipeline_sync()
            while not connection.closed and getattr(libpq.get_result(), "status", None) != psycopg.pq.ExecStatus.PIPELINE_SYNC:
                pass


async def run_asyncpg(session):
    import asyncpg

    with suppress(asyncpg.PostgresError, asyncpg.InterfaceError, OSError):
        connection = await asyncpg.connect(**address)
        for sql, values in sum(session, []):
            with suppress(asyncpg.PostgresError):
                if sql.endswith("-- copy\n"):
                    await connection.copy_records_to_table(sql.split()[2], records=[(values[0], 0, "")])
                else:
                    await (connection.fetchval if sql.startswith("insert") else connection.fetch)(sql, *values)
        await connection.close()


for each in json.load(sys.stdin):
    asyncio.run(globals()[f"run_{driver}"](each))
