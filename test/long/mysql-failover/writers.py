"""The writers of writers.cjs, with SQLAlchemy. Usage: writers.py PORT"""

import os
import sys
import threading
import time

from sqlalchemy import create_engine, event, text
from sqlalchemy.exc import SQLAlchemyError


def disconnect_replica(context):
    context.is_disconnect |= context.original_exception.args[:1] == (1290,)


def repeat(name, engine):
    while True:
        outcome = "written"
        try:
            with engine.begin() as connection:
                connection.execute(text("insert into orders values (1)"))
        except SQLAlchemyError:
            outcome = "failed"
        os.write(1, f"{name} {outcome}\n".encode())
        time.sleep(0.2)


url = f"mysql+pymysql://app:pw@127.0.0.1:{sys.argv[1]}/shop"
pinging, dropping = create_engine(url, pool_pre_ping=True), create_engine(url)
event.listen(dropping, "handle_error", disconnect_replica)
threading.Thread(target=repeat, args=("sqlalchemy-ping", pinging)).start()
repeat("sqlalchemy-error", dropping)
