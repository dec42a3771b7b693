"""Imports the modules beside this file, and then the sitecustomize that it hides. PYTHONPATH leads here: see preloads.ts."""

import importlib
import importlib.machinery
import importlib.util
import os
import sys


def _load():
    folder = os.path.dirname(__file__)
    # A module is imported once, so a test within a test has only its own.
    for name in os.listdir(folder):
        if name.startswith("clusterctl_") and name.endswith(".py"):
            importlib.import_module(name[: -len(".py")])
    later = [entry for entry in sys.path[sys.path.index(folder) :] if entry != folder]
    spec = importlib.machinery.PathFinder.find_spec("sitecustomize", later)
    if spec is not None:
        sys.modules["sitecustomize"] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(sys.modules["sitecustomize"])


_load()
