"""The fixture `etcd_cluster`. pytest finds this module through the wheel's entry point."""

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from . import Cluster, ClusterError


@pytest.fixture
def etcd_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """An etcd cluster for this test alone. `@pytest.mark.etcd_cluster(members=5)` gives it options."""
    marker = request.node.get_closest_marker("etcd_cluster")
    with Cluster(*marker.args, **marker.kwargs) if marker else Cluster() as cluster:
        yield cluster


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "etcd_cluster(**options): the options of the fixture etcd_cluster")


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Repeats the warnings and hints of the tests, because pytest hides the output of a test that passes."""
    # The report of a teardown has the output of all phases, also under pytest-xdist.
    reports = [
        one for group in terminalreporter.stats.values() for one in group if getattr(one, "when", "") == "teardown"
    ]
    tests_by_line: dict[str, list[str]] = {}
    for report in reports:
        for line in report.capstderr.splitlines():
            if line.startswith(("clusterctl: warning: ", "clusterctl: hint: ")):
                tests_by_line.setdefault(line, []).append(report.nodeid)
    if tests_by_line:
        terminalreporter.section("clusterctl")
    for line, (first, *others) in tests_by_line.items():
        terminalreporter.line(f"{first} and {len(others)} more" if others else first)
        terminalreporter.line(f"  {line}")


# The newer `wrapper=True` would break every test run in an environment with an older pytest.
@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Adds the last lines of each cluster among a test's fixtures to the report of its failure."""
    report = (yield).get_result()
    if not report.failed or report.when == "teardown":
        return
    for name, value in getattr(item, "funcargs", {}).items():
        if isinstance(value, Cluster):
            try:
                lines = value.call("last-lines")
            except ClusterError as error:
                lines = str(error)
            report.sections.append((f"Last lines of {name}", lines))
