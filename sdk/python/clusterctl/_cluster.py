"""A cluster as tests see it. Each method is a request of docs/reference/session.md."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import timedelta
from os import PathLike
from typing import Any, Literal
from urllib.parse import urlsplit

from ._session import ClusterError, Session

_TIMES = {"within", "readyWithin", "writeGap", "timeout"}


@dataclass(frozen=True)
class Member:
    """One etcd of the cluster. `endpoint` is the member's URL for clients."""

    name: str
    endpoint: str
    data_dir: str | None

    @property
    def host(self) -> str:
        return urlsplit(self.endpoint).hostname or ""

    @property
    def port(self) -> int:
        return urlsplit(self.endpoint).port or 0


@dataclass(frozen=True)
class Leader(Member):
    term: int


@dataclass(frozen=True)
class Certificates:
    """The paths of the PEM files that a client needs."""

    cacert: str
    cert: str
    key: str


@dataclass(frozen=True)
class Fault:
    """`targets` names the processes that were hit. `id` is empty if nothing was injected, as by "move-leader"."""

    id: str
    targets: list[str]
    text: str


class Cluster:
    """A new cluster, by default of three members. The cluster ends with `close()`, its `with` block, or this process.

    A time is a number of seconds, a timedelta, or a string such as "500ms". Whatever fails raises ClusterError.
    So does the next `reset()` or `close()` after a warning, unless `fail_on_warnings` is false.
    """

    endpoints: list[str]
    members: list[Member]
    tls: Certificates | None
    env: dict[str, str]

    def __init__(
        self,
        *,
        members: int | None = None,
        procfile: str | PathLike[str] | None = None,
        etcd: str | PathLike[str] | Sequence[str] | None = None,
        etcd_version: Literal["3.6", "3.7"] | None = None,
        recovery: Literal["etcd", "fast"] | None = None,
        flags: Mapping[str, str | float | bool] | None = None,
        tls: bool = False,
        links: bool = False,
        disks: bool = False,
        processes: bool = True,
        fsync: bool = True,
        snapshot: str | PathLike[str] | None = None,
        env: Mapping[str, str] | None = None,
        uses_cluster_env: bool = False,
        state_dir: str | PathLike[str] | None = None,
        ready_within: float | str | timedelta | None = None,
        fail_on_warnings: bool = True,
        accept_warnings: Sequence[str] | None = None,
    ) -> None:
        """Returns when the cluster has a leader."""
        options = {name: value for name, value in locals().items() if name != "self"}
        self._session = Session()
        try:
            self.call("start", **options)
        except BaseException:
            self._session.close()
            raise

    def fault(self, words: str) -> Fault:
        """Injects a fault, given as the words after `clusterctl fault`, and waits for its effect."""
        result = self.call("fault", fault=words)
        return Fault(result["id"], result["targets"], result["text"])

    @contextmanager
    def during(self, words: str) -> Iterator[Fault]:
        """Keeps a fault for a `with` block. Raises if the fault had no effect: the block then proves nothing."""
        fault = self.fault(words)
        try:
            yield fault
        except BaseException:
            with suppress(ClusterError):  # the block's own error says more
                self.call("heal", id=fault.id)
            raise
        self.call("heal", id=fault.id)

    def heal(self) -> None:
        """Heals all faults."""
        self.call("heal")

    def leader(self, *, within: float | str | timedelta | None = None) -> Leader:
        """Waits for a leader that a quorum follows, by default for ten seconds."""
        return _leader(self.call("leader", within=within))

    def new_leader(self, *, within: float | str | timedelta | None = None) -> Leader:
        """Waits for a leader that was elected after the last fault or, without a fault, after the first leader."""
        return _leader(self.call("new-leader", within=within))

    def caught_up(self, *, within: float | str | timedelta | None = None) -> None:
        """Waits until every running member has applied what is committed now."""
        self.call("caught-up", within=within)

    def reset(self, *, root_password: str | None = None, within: float | str | timedelta | None = None) -> None:
        """Heals all faults, and deletes all keys, leases, users and roles. Clients stay connected."""
        self.call("reset", root_password=root_password, within=within)

    def accept_warnings(self, *codes: str) -> None:
        """Keeps the warnings with these codes from failing the test, until the next `reset()`."""
        self.call("accept-warnings", codes=codes)

    def log(self, name: str) -> str:
        """Returns what a process has written since the cluster was started."""
        return str(self.call("log", name=name))

    def summary(self) -> str:
        """Returns about 30 lines for a failed test: faults, exits and leaders, and the last lines of your processes."""
        return str(self.call("summary"))

    def call(self, command: str, **fields: object) -> Any:
        """Sends any request, and returns its result. The names of fields may be in snake_case."""
        reply = self._session.ask(dict((_field(name, value) for name, value in fields.items()), command=command))
        _print_qualifiers(reply)
        if not reply["ok"]:
            raise ClusterError(f"{command}: {reply['error']}", reply["code"])
        now = reply["cluster"]
        self.endpoints = now["endpoints"]
        self.members = [Member(one["name"], one["endpoint"], one["dataDir"]) for one in now["members"]]
        self.tls = now["tls"] and Certificates(now["tls"]["cacert"], now["tls"]["cert"], now["tls"]["key"])
        self.env = now["env"]
        return reply["result"]

    def close(self) -> None:
        """Returns when nothing of the cluster is left. The method may be called again."""
        reply = self._session.close()
        if reply is None:
            return
        _print_qualifiers(reply)
        if not reply["ok"]:
            raise ClusterError(f"close: {reply['error']}", reply["code"])

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, error_type: object, *_: object) -> None:
        try:
            self.close()
        except ClusterError:
            if error_type is None:  # otherwise the block's own error says more, and the warnings are printed
                raise


# Each listener gets the line of every warning and hint that is printed. The plugin for pytest adds itself.
qualifier_listeners: list[Callable[[str], None]] = []


def _print_qualifiers(reply: Any) -> None:
    """Prints the hints and warnings. As Python warnings, they would fail suites run with -W error."""
    for item in reply.get("qualifiers", []):
        text = f"{item['place']}: {item['text']}" if item["place"] else item["text"]
        line = f"clusterctl: {item['level']}: {text} [{item['code']}]"
        print(line, file=sys.stderr)
        for listener in qualifier_listeners:
            listener(line)


def _field(name: str, value: object) -> tuple[str, object]:
    """Returns a field as the protocol has it: in camelCase, and with times in milliseconds."""
    name = re.sub("_(.)", lambda match: match[1].upper(), name)
    if name == "flags" and isinstance(value, Mapping):
        _check_flags(value)
    if name in _TIMES and isinstance(value, timedelta):
        value = value.total_seconds()
    if name in _TIMES and isinstance(value, (int, float)):
        return name, value * 1000
    return name, dict(value) if isinstance(value, Mapping) else value


def _check_flags(flags: Mapping[str, object]) -> None:
    for name, value in flags.items():
        if isinstance(value, timedelta):
            raise ClusterError(
                f"flags.{name}: a timedelta is ambiguous, because the flags of etcd differ in their units: "
                "pass the value as etcd takes it, "
                'such as 1000 for election-timeout, or "5s" for grpc-keepalive-timeout',
                "bad-request",
            )


def _leader(result: Any) -> Leader:
    return Leader(result["name"], result["endpoint"], result["dataDir"], result["term"])
