"""A client of the set workload for the store that its argument names. It reconnects after an error."""
import base64, functools, json, os, subprocess, sys, urllib.request

port = os.environ["NODE_PORT"]


def output(*command):
    return subprocess.check_output(command, text=True).split()


def post(path, **body):
    return json.load(urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", json.dumps(body).encode()))


def redis(key, value):
    return output("redis-cli", "-e", "-p", port, *(["sadd", key, value] if value else ["smembers", key]))


def sql(key, value):
    return f"insert into sets values ('{key}', '{value}')" if value else f"select value from sets where key = '{key}'"


@functools.cache
def cursor():
    import psycopg2

    connection = psycopg2.connect(host="127.0.0.1", port=port, dbname="postgres")
    connection.autocommit = True
    return connection.cursor()


def postgres(key, value):
    cursor().execute(sql(key, value))
    return [] if value else [row[0] for row in cursor()]


def sqlite(key, value):
    return post("/", sql=sql(key, value))


def etcd(key, value):
    encode = lambda text: base64.b64encode(text.encode()).decode()
    if value:
        return post("/v3/kv/put", key=encode(f"{key}/{value}"), value=encode(value))
    found = post("/v3/kv/range", key=encode(f"{key}/"), range_end=encode(f"{key}0"))
    return [base64.b64decode(pair["value"]).decode() for pair in found.get("kvs", [])]


for line in sys.stdin:
    request = json.loads(line)
    try:
        result = globals()[sys.argv[1]](request["key"], request.get("value"))
        response = {"value": result} if request["op"] == "read" else {}
    except Exception as error:
        cursor.cache_clear()
        response = {"error": str(error)}
    print(json.dumps(response), flush=True)
