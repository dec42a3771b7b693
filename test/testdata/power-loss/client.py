"""A client of the set workload for the store that its argument names. Any error ends it."""
import base64, json, os, subprocess, sys, urllib.request

port = os.environ["NODE_PORT"]


def output(*command):
    return subprocess.check_output(command, text=True).split()


def post(path, **body):
    return json.load(urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", json.dumps(body).encode()))


def redis(key, value):
    return output("redis-cli", "-e", "-p", port, *(["sadd", key, value] if value else ["smembers", key]))


def sql(key, value):
    return f"insert into sets values ('{key}', '{value}')" if value else f"select value from sets where key = '{key}'"


def postgres(key, value):
    return output("psql", "-XAt", "-h", "127.0.0.1", "-p", port, "-c", sql(key, value), "postgres")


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
    result = globals()[sys.argv[1]](request["key"], request.get("value"))
    print(json.dumps({"value": result} if request["op"] == "read" else {}), flush=True)
