"""Talks to `clusterctl session`, which ends when its input closes, and so with this process."""

from __future__ import annotations

import json
import os
import threading
from contextlib import suppress
from importlib import metadata
from subprocess import PIPE, Popen
from typing import Any


class ClusterError(Exception):
    """A request has failed. docs/reference/session.md lists the values of `code`, such as "timed-out"."""

    def __init__(self, message: str, code: str = "closed") -> None:
        super().__init__(message)
        self.code = code


class Session:
    def __init__(self) -> None:
        self._program = _find_program()
        self._lock = threading.Lock()
        try:
            self._process = Popen([self._program, "session"], stdin=PIPE, stdout=PIPE)
        except OSError as error:
            advice = "install the wheel (docs/guides/python.md), or name the program in CLUSTERCTL_PROGRAM"
            raise ClusterError(f"cannot run {self._program} ({error.strerror}): {advice}", "not-ready") from None

    def ask(self, request: dict[str, object]) -> Any:
        """Returns the reply. Threads take turns."""
        line = json.dumps(request, default=os.fspath).encode() + b"\n"
        requests, replies = self._process.stdin, self._process.stdout
        assert requests and replies
        with self._lock:
            if requests.closed:
                raise ClusterError("the cluster is closed")
            try:
                requests.write(line)
                requests.flush()
                return json.loads(replies.readline())
            except (BrokenPipeError, ValueError):
                self._end()
                raise ClusterError(f"{self._program} session gave no answer: see its standard error") from None
            except BaseException:
                # After Ctrl-C or a test's time-out, the next request would get the reply to this one.
                self._end()
                raise

    def close(self) -> Any:
        """Returns the reply to `close`, or None if the session had ended already."""
        reply = None
        # Closing the input would not be enough, because a forked process may have a copy of it.
        with suppress(ClusterError):
            reply = self.ask({"command": "close"})
        with self._lock:
            self._end()
        return reply

    def _end(self) -> None:
        with suppress(BrokenPipeError), self._process:
            self._process.terminate()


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
