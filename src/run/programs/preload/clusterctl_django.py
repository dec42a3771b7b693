"""Gives Django the test's copies of its SQLite databases and uploads. See private-files.ts.

It changes the settings when Django has read them, so it does not matter which module has them, or how that is chosen.
"""

import os
import sys

_copies = os.path.join(os.path.dirname(__file__), "preload.sock")


def _ask(kind, subject):
    # Neither the guard nor gevent patches this module.
    import _socket

    channel = _socket.socket(_socket.AF_UNIX)
    try:
        channel.settimeout(None)
        channel.connect(_copies)
        channel.sendall(os.fsencode(kind + "\t" + subject + "\n"))
        return os.fsdecode(b"".join(iter(lambda: channel.recv(4096), b""))).rstrip("\n")
    finally:
        channel.close()


def _copy_of(kind, original):
    path = os.path.abspath(original)
    copy = _ask(kind, path)
    if not copy:
        raise RuntimeError("clusterctl has no copy of " + path + " for this test")
    if isinstance(original, str):
        return os.path.join(copy, "") if original.endswith("/") else copy
    return type(original)(copy)


def _database_copy(name):
    text = str(name)
    if not name or ":memory:" in text or "mode=memory" in text:
        return name
    if not text.startswith("file:"):
        return _copy_of("database", name)
    from urllib.parse import quote, unquote, urlsplit

    url = urlsplit(text)
    return "file:" + quote(_copy_of("database", unquote(url.path))) + "?" + url.query


def _move_data(settings):
    for database in settings.DATABASES.values():
        if "sqlite" in database.get("ENGINE", "") or "spatialite" in database.get("ENGINE", ""):
            database["NAME"] = _database_copy(database.get("NAME"))
    if settings.MEDIA_ROOT:
        settings.MEDIA_ROOT = _copy_of("folder", settings.MEDIA_ROOT)
    for alias, storage in getattr(settings, "STORAGES", {}).items():
        options = storage.get("OPTIONS", {})
        if alias != "staticfiles" and storage.get("BACKEND", "").endswith(".FileSystemStorage") and options.get("location"):
            options["location"] = _copy_of("folder", options["location"])


def _patch(conf):
    read = conf.Settings.__init__

    def __init__(self, *args, **kwargs):
        read(self, *args, **kwargs)
        _move_data(self)
        _ask("django", str(os.getpid()))

    conf.Settings.__init__ = __init__


class _Finder:
    """Patches django.conf when it has been imported."""

    def find_spec(self, name, path, target=None):
        if name != "django.conf":
            return None
        later = sys.meta_path[sys.meta_path.index(self) + 1 :]
        specs = (finder.find_spec(name, path, target) for finder in later if hasattr(finder, "find_spec"))
        spec = next(filter(None, specs), None)
        if spec is not None:
            execute = spec.loader.exec_module

            def exec_module(module):
                execute(module)
                if module.__name__ == name:
                    _patch(module)

            spec.loader.exec_module = exec_module
        return spec


sys.meta_path.insert(0, _Finder())
