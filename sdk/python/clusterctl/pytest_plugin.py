"""The fixture `etcd_cluster`. pytest finds this module through the wheel's entry point."""

# pytest loads this module in every run, also in versions that lack the types of the annotations.
from __future__ import annotations

from collections.abc import Generator, Iterator, Mapping
from typing import Any
from weakref import WeakKeyDictionary

import pytest

from . import Cluster, ClusterError
from ._cluster import qualifier_listeners

# A test's `funcargs` lack the cluster if a fixture that needs it has failed, and after `getfixturevalue`.
_own_clusters: WeakKeyDictionary[pytest.Item, Cluster] = WeakKeyDictionary()


@pytest.fixture
def etcd_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """An etcd cluster for this test alone.

    Each `@pytest.mark.etcd_cluster(members=5)` gives the cluster options, and the closest marker wins. A dict as
    indirect parameter overrides those options.
    """
    parameter = getattr(request, "param", None)
    if parameter is not None and not isinstance(parameter, Mapping):
        raise TypeError(f'etcd_cluster takes a dict such as {{"members": 5}}, not {type(parameter).__name__}')
    with Cluster(**{**_marked_options(request.node), **(parameter or {})}) as cluster:
        _own_clusters[request.node] = cluster
        yield cluster


def _marked_options(item: pytest.Item) -> dict[str, Any]:
    """Merges the options of all markers.

    A test may override a value of its class or module. But a second value on the same node, as in the marks of a
    `pytest.param`, could never apply, so it is an error.
    """
    options: dict[str, Any] = {}
    nodes: dict[str, object] = {}
    for node, marker in item.iter_markers_with_node("etcd_cluster"):
        if marker.args:
            raise TypeError("the marker etcd_cluster takes only keywords, such as members=5")
        for name, value in marker.kwargs.items():
            if options.setdefault(name, value) != value and nodes[name] is node:
                raise TypeError(f"two etcd_cluster markers of {node.name} differ in {name}: use an indirect parameter")
            nodes.setdefault(name, node)
    return options


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "etcd_cluster(**options): the options of the fixture etcd_cluster")
    config.pluginmanager.register(_QualifierSummary())


class _QualifierSummary:
    """Repeats the warnings and hints of the tests at the end, because pytest hides the output of a test that passes.

    The lines travel on the report of a teardown, also under pytest-xdist. Captured output would lack the lines that
    `capsys` or a subtest has taken.
    """

    def __init__(self) -> None:
        self._unreported: list[str] = []
        self._tests_by_line: dict[str, list[str]] = {}
        qualifier_listeners.append(self._note)

    def _note(self, line: str) -> None:
        self._unreported.append(line)

    def pytest_unconfigure(self) -> None:
        qualifier_listeners.remove(self._note)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, Any]:
        report = (yield).get_result()
        if report.when == "teardown" and self._unreported:
            report.clusterctl_qualifiers, self._unreported = list(dict.fromkeys(self._unreported)), []

    def pytest_runtest_logreport(self, report: Any) -> None:
        for line in getattr(report, "clusterctl_qualifiers", []):
            self._tests_by_line.setdefault(line, []).append(report.nodeid)

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        if self._tests_by_line:
            terminalreporter.section("clusterctl")
        for line, (first, *others) in self._tests_by_line.items():
            terminalreporter.line(f"{first} and {len(others)} more" if others else first)
            terminalreporter.line(f"  {line}")


# The newer `wrapper=True` would break every test run in an environment with an older pytest.
@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any]:
    """Adds the summary of each cluster among a test's fixtures to the report of the test's failure."""
    report = (yield).get_result()
    if not report.failed or report.when == "teardown":
        return
    # Several fixtures may return the same cluster.
    names = {value: name for name, value in getattr(item, "funcargs", {}).items() if isinstance(value, Cluster)}
    if item in _own_clusters:
        names[_own_clusters[item]] = "etcd_cluster"
    for cluster, name in names.items():
        try:
            lines = cluster.summary()
        except ClusterError as error:
            lines = str(error)
        report.sections.append((f"Summary of {name}", lines))
