"""Talks to `clusterctl session`, which ends when its input closes, and so with this process."""

from __future__ import annotations

import json
import os
import threading
from contextlib import suppress
from importlib import metadata
from subprocess import PIPE, Popen
from typing import IO, Any
from uuid import uuid4


class ClusterError(Exception):
    """A request has failed. docs/reference/session.md lists the values of `code`, such as "timed-out"."""

    def __init__(self, message: str, code: str = "closed") -> None:
        super().__init__(message)
        self.code = code


class Session:
    def __init__(self) -> None:
        self._program = _find_program()
        self._lock = threading.Lock()
        # Stays set if Ctrl-C or a test's timeout interrupts a call.
        self._has_unread_reply = False
        try:
            # In the terminal's process group, it would get a Ctrl-C that is meant for the debugger.
            self._process = Popen([self._program, "session"], stdin=PIPE, stdout=PIPE, start_new_session=True)
        except OSError as error:
            advice = "install the wheel (docs/guides/python.md), or name the program in CLUSTERCTL_PROGRAM"
            raise ClusterError(f"cannot run {self._program} ({error.strerror}): {advice}", "not-ready") from None

    def ask(self, request: dict[str, object]) -> Any:
        """Returns the reply. Threads take turns. The reply also has the qualifiers of interrupted requests."""
        line = json.dumps(request, default=os.fspath).encode() + b"\n"
        requests, replies = self._process.stdin, self._process.stdout
        assert requests and replies
        with self._lock:
            if requests.closed:
                raise ClusterError("the cluster is closed")
            try:
                missed = _cancel(requests, replies) if self._has_unread_reply else []
                self._has_unread_reply = True
                requests.write(line)
                requests.flush()
                reply = json.loads(replies.readline())
                self._has_unread_reply = False
                return {**reply, "qualifiers": missed + reply.get("qualifiers", [])}
            except BrokenPipeError, ValueError:
                self._end()
                raise ClusterError(f"{self._program} session gave no answer: see its standard error") from None

    def close(self) -> Any:
        """Returns the reply to `close`, or None if the session had ended or its last request was interrupted."""
        try:
            with self._lock:
                if self._has_unread_reply:  # a start, for example, cannot be cancelled
                    return None
            # Closing the input would not be enough, because a forked process may have a copy of it.
            return self.ask({"command": "close"})
        except ClusterError:
            return None
        finally:
            with self._lock:
                self._end()

    def _end(self) -> None:
        with suppress(BrokenPipeError), self._process:
            self._process.terminate()


def _cancel(requests: IO[bytes], replies: IO[bytes]) -> list[Any]:
    """Cancels the waits of interrupted requests, skips their replies, and returns their qualifiers."""
    # An interruption can cut a line in either direction, so counting replies would not be reliable.
    cancel_id = uuid4().hex
    requests.write(b"\n" + json.dumps({"command": "cancel", "id": cancel_id}).encode() + b"\n")
    requests.flush()
    qualifiers = []
    for line in replies:
        with suppress(ValueError):
            qualifiers += json.loads(line).get("qualifiers", [])
        if cancel_id.encode() in line:
            break
    return qualifiers


def _find_program() -> str:
    """Prefers the wheel's own program to the PATH, because an editor may not activate the virtual environment."""
    if named := os.environ.get("CLUSTERCTL_PROGRAM"):
        return named
    with suppress(metadata.PackageNotFoundError):
        wheel = metadata.distribution("clusterctl")
        recorded = [str(file) for file in wheel.files or [] if file.name == "clusterctl"]
        # `pip install --target` puts it into bin, and records another place.
        for file in ["bin/clusterctl", *recorded]:
            if os.path.isfile(path := str(wheel.locate_file(file))):
                return path
    return "clusterctl"
