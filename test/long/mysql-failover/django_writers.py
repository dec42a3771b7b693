"""The writers of writers.cjs, with Django and kept connections. Usage: django_writers.py PORT"""

import os
import sys
import threading
import time

import django
import pymysql
from django.conf import settings
from django.db import DatabaseError, OperationalError, close_old_connections, connections
from django.db.backends.signals import connection_created

pymysql.install_as_MySQLdb()
pymysql.version_info = (2, 2, 1)  # Django checks the version of mysqlclient
database = {
    "ENGINE": "django.db.backends.mysql",
    "HOST": "127.0.0.1",
    "PORT": sys.argv[1],
    "NAME": "shop",
    "USER": "app",
    "PASSWORD": "pw",
    "CONN_MAX_AGE": 600,
    "CONN_HEALTH_CHECKS": True,
}
settings.configure(DATABASES={"default": database, "checked": dict(database)})
django.setup()


def refuse_replica(connection, **_):
    if connection.alias != "checked":
        return
    with connection.cursor() as cursor:
        cursor.execute("SELECT @@global.read_only")
        is_replica = cursor.fetchone()[0] in (1, "ON")
    if is_replica:
        connection.close()
        raise OperationalError("a replica")


def repeat(name, alias):
    while True:
        outcome = "written"
        close_old_connections()  # as at the start of a request
        try:
            with connections[alias].cursor() as cursor:
                cursor.execute("insert into orders values (1)")
        except DatabaseError:
            outcome = "failed"
        os.write(1, f"{name} {outcome}\n".encode())
        time.sleep(0.2)


connection_created.connect(refuse_replica)
threading.Thread(target=repeat, args=("django-kept", "default")).start()
repeat("django-signal", "checked")
