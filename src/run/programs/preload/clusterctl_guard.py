"""Asks the test where each connection to this machine goes. It is loaded where there is no tap: see preloads.ts."""

import errno
import os
import socket

_guard = os.path.join(os.path.dirname(__file__), "preload.sock")
_caller = os.environ.get("CLUSTERCTL_GUARD_CALLER", "")
_socket = socket.socket
_connect, _connect_ex = _socket.connect, _socket.connect_ex


def _ask(*target):
    try:
        with _socket(socket.AF_UNIX) as channel:
            channel.settimeout(None)
            _connect(channel, _guard)
            channel.sendall(os.fsencode("\t".join([_caller, *target]) + "\n"))
            with channel.makefile("rb") as lines:
                return os.fsdecode(lines.readline()).strip() or "refuse"
    except OSError:
        return "refuse"


def _address_for(own, address):
    """Returns None if the call is refused."""
    if own.type != socket.SOCK_STREAM:
        return address
    if own.family == socket.AF_UNIX and isinstance(address, (str, bytes)) and os.fsdecode(address)[:1] != "\0":
        response = moved = _ask(os.path.abspath(os.fsdecode(address)))
    elif own.family in (socket.AF_INET, socket.AF_INET6) and isinstance(address, tuple) and len(address) >= 2:
        response = _ask(os.fsdecode(address[0]) or "localhost", str(address[1]))
        host = "127.0.0.1" if own.family == socket.AF_INET else "::ffff:127.0.0.1"
        moved = (host, int(response)) if response.isdigit() else None
    else:
        return address
    return {"direct": address, "refuse": None}.get(response, moved)


def connect(self, address):
    moved = _address_for(self, address)
    if moved is None:
        raise ConnectionRefusedError(errno.ECONNREFUSED, os.strerror(errno.ECONNREFUSED))
    return _connect(self, moved)


def connect_ex(self, address):
    moved = _address_for(self, address)
    return errno.ECONNREFUSED if moved is None else _connect_ex(self, moved)


_socket.connect, _socket.connect_ex = connect, connect_ex
