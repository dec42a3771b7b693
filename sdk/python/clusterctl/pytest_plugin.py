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
