"""ask_postgres.py PORT simple|extended: sends each list of statements in the JSON input over a new connection, and prints the results.

The password is in PGPASSWORD.
"""
import json
import sys

from psycopg import pq

port, protocol = sys.argv[1:]


def result_of(connection, sql):
    result = connection.exec_(sql) if protocol == "simple" else connection.exec_params(sql, None)
    columns = range(result.nfields)
    fields = (pq.DiagnosticField.SQLSTATE, pq.DiagnosticField.MESSAGE_PRIMARY)
    return {
        "error": b" ".join(result.error_field(field) or b"" for field in fields).decode().strip(),
        "columns": [[result.fname(column).decode(), result.ftype(column)] for column in columns],
        "rows": [[repr(result.get_value(row, column)) for column in columns] for row in range(result.ntuples)],
        "transaction": connection.transaction_status,
    }


def session(statements):
    connection = pq.PGconn.connect(f"host=127.0.0.1 port={port} user=app dbname=postgres".encode())
    results = [result_of(connection, sql.encode()) for sql in statements]
    reported = [repr(connection.parameter_status(name)) for name in (b"in_hot_standby", b"default_transaction_read_only")]
    connection.finish()
    return {"statements": statements, "results": results, "reported": reported}


json.dump([session(statements) for statements in json.load(sys.stdin)], sys.stdout)
