"""What the Python programs share: they tell line by line what they see, and ask for faults."""
import os
import sys
import time

# The leader is the last one.
endpoints = [(host, int(port)) for host, port in (one.split(":") for one in os.environ["ETCD_ENDPOINTS"].split(","))]

# Written while the leader is lost. Each key is created once.
written = [f"loss/{i:02}" for i in range(40)]

# Large values, and then enough small ones for a replay of more than 32 KiB. Each is written on its own.
bulk = [(f"bulk/{i:03}", "x" * size) for i, size in enumerate([30_000, 300_000, 1_000_000] + [300] * 100)]

# A write that was on its way to the lost leader is answered after 7 s. The programs give up earlier.
lost_after_seconds = 2


def tell(what, seen=""):
    print(f"{what}: {plain(seen)}", flush=True)


def plain(value):
    if isinstance(value, bytes):
        return value.decode()
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key}: {plain(value[key])}" for key in sorted(value)) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(plain(one) for one in value) + "]"
    return str(value)


def tell_bulk(what, events):
    """Tells whether events, each a list of its type, key and value, are those of `bulk`."""
    tell(what, [len(events), [(plain(key), plain(value)) for _, key, value, *_ in events] == bulk])


def tell_error(what, call):
    """Tells how the call fails."""
    try:
        tell(what, f"no error, but {plain(call())}")
    except Exception as error:
        tell(what, error_text(error))


def error_text(error):
    text = str(error)
    if hasattr(error, "details"):  # from gRPC
        text = error.details()
    elif getattr(error, "detail_text", None):  # Builds of etcd differ in their spaces, so that nobody relies on them.
        text = error.detail_text.replace(', "', ',"').replace("\N{NO-BREAK SPACE}", " ")
    return f"{type(error).__name__} {text}"


def message(*fields):
    """Encodes a message of protobuf whose fields are numbered from 1 on. Few packages know those of elections."""
    encoded = b""
    for number, value in enumerate(fields, 1):
        if isinstance(value, int):
            encoded += varint(number << 3) + varint(value)
        else:
            encoded += varint(number << 3 | 2) + varint(len(value)) + value
    return encoded


def varint(value):
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def field(encoded, *path):
    """Returns a field of bytes in an encoded message, or in the messages within it."""
    for number in path:
        encoded = dict(fields_of(encoded)).get(number, b"")
    return encoded


def fields_of(encoded):
    at = 0

    def number():
        nonlocal at
        value = shift = 0
        while True:
            byte = encoded[at]
            at += 1
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    while at < len(encoded):
        key = number()
        if key & 7 == 0:
            yield key >> 3, number()
        else:
            length = number()
            yield key >> 3, encoded[at : at + length]
            at += length


def note(text):
    """Writes to standard error, which is shown only if the program fails."""
    print(text, file=sys.stderr, flush=True)


def order(what):
    """Has something done to the cluster, and returns when it is done."""
    print(f"> {what}", flush=True)
    if sys.stdin.readline() == "":
        sys.exit("nobody takes orders")


def retry(call, seconds=20):
    """Repeats a call while it fails. Notes on standard error how."""
    end = time.monotonic() + seconds
    while True:
        try:
            return call()
        except Exception as error:
            note(f"retries after {error_text(error)}")
            if time.monotonic() > end:
                raise
            time.sleep(0.05)


def write_while_the_leader_is_lost(create):
    """Writes all keys. `create` creates a key if it does not exist."""
    for i, key in enumerate(written):
        if i == 10:
            order("kill the leader")
        if i == 30:
            order("start it again")
        retry(lambda: create(key, f"{i}"))
