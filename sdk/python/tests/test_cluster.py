"""Tests the installed wheel. test/long/without-node.deep.test.ts builds the wheel, and runs these tests."""

import json
import signal
import subprocess
import sys
from datetime import timedelta
from pathlib import Path
from typing import Any
from urllib.request import urlopen

import pytest

from clusterctl import Cluster, ClusterError

pytest_plugins = ["pytester"]


def post(cluster: Cluster, method: str) -> Any:
    with urlopen(f"{cluster.endpoints[0]}/v3/kv/{method}", b'{"key":"YQ=="}') as response:
        return json.load(response)


@pytest.mark.parametrize("copy", range(8))
def test_another_member_takes_over(etcd_cluster: Cluster, copy: int) -> None:
    with etcd_cluster.during("kill leader") as killed:
        assert etcd_cluster.new_leader(within=60).name != killed.targets[0]


@pytest.mark.etcd_cluster(members=1, processes=False)
def test_reset_heals_and_empties(etcd_cluster: Cluster) -> None:
    post(etcd_cluster, "put")
    etcd_cluster.fault("stop etcd1")
    with pytest.raises(ClusterError, match="after 50 ms") as raised:
        etcd_cluster.leader(within=0.05)
    assert raised.value.code == "timed-out"
    etcd_cluster.reset()
    assert "kvs" not in post(etcd_cluster, "range")


def test_block_ends_the_cluster_and_keeps_a_state_dir(tmp_path: Path) -> None:
    with Cluster(members=1, tls=True, state_dir=tmp_path) as cluster:
        assert cluster.tls
    assert Path(cluster.tls.cacert).exists()
    with pytest.raises(ClusterError, match="is closed"):
        cluster.leader()
    cluster.close()


def test_failure_shows_the_summary(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import pytest
        @pytest.fixture
        def same(etcd_cluster): return etcd_cluster
        def test_it(same): assert not same.fault('kill etcd1')
    """)
    output = pytester.runpytest_subprocess().stdout
    output.fnmatch_lines(["*Summary of *", "*fault f1: etcd1 is killed*"])
    assert output.str().count("Summary of ") == 1


def test_summary_needs_no_argument_of_the_test(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import pytest
        pytestmark = pytest.mark.etcd_cluster(members=1)
        @pytest.fixture
        def app(etcd_cluster): raise RuntimeError('the application did not start')
        def test_setup(app): pass
        def test_dynamic(request): assert not request.getfixturevalue('etcd_cluster')
    """)
    assert pytester.runpytest_subprocess().stdout.str().count("Summary of etcd_cluster") == 2


@pytest.mark.etcd_cluster(members=3, tls=True)
@pytest.mark.parametrize("etcd_cluster", [{"members": 1}], indirect=True)
def test_indirect_parameter_overrides_the_marker(etcd_cluster: Cluster) -> None:
    assert len(etcd_cluster.members) == 1
    assert etcd_cluster.tls


def test_markers_are_merged_or_refused(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import pytest
        pytestmark = pytest.mark.etcd_cluster(members=3, tls=True)

        @pytest.mark.etcd_cluster(members=1)
        def test_merged(etcd_cluster):
            assert etcd_cluster.tls and len(etcd_cluster.members) == 1

        @pytest.mark.parametrize("etcd_cluster", [5], indirect=True)
        def test_no_dict(etcd_cluster):
            pass

        @pytest.mark.etcd_cluster(members=1)
        @pytest.mark.parametrize("case", [pytest.param(0, marks=pytest.mark.etcd_cluster(members=5))])
        def test_conflict(etcd_cluster, case):
            pass
    """)
    result = pytester.runpytest_subprocess("-W", "error")
    result.assert_outcomes(passed=1, errors=2)
    result.stdout.fnmatch_lines_random(["E *takes a dict*not int", "E *differ in members*"])


def time_out_in_a_wait(cluster: Cluster) -> None:
    """Interrupts a call as pytest-timeout does."""
    previous = signal.signal(signal.SIGALRM, lambda *_: pytest.fail("Timeout"))
    with pytest.raises(pytest.fail.Exception):
        signal.setitimer(signal.ITIMER_REAL, 0.2)
        cluster.new_leader(within="1h")
    signal.signal(signal.SIGALRM, previous)


def test_timeout_delays_neither_the_next_call_nor_close() -> None:
    with Cluster(members=1) as cluster:
        time_out_in_a_wait(cluster)
        cluster.reset()
        assert cluster.leader().name == "etcd1"
        time_out_in_a_wait(cluster)


def test_handled_ctrl_c_leaves_the_cluster_running() -> None:
    script = """
import os, signal, clusterctl
with clusterctl.Cluster(members=1) as cluster:
    signal.signal(signal.SIGINT, lambda *_: None)
    os.killpg(os.getpid(), signal.SIGINT)
    cluster.reset()
"""
    subprocess.run([sys.executable, "-c", script], start_new_session=True, check=True)


def test_timedelta_is_a_time_but_no_flag() -> None:
    with Cluster(members=1, ready_within=timedelta(minutes=1)) as cluster, pytest.raises(ClusterError, match="50 ms"):
        cluster.new_leader(within=timedelta(milliseconds=50))
    flags: Any = {"election-timeout": timedelta(seconds=1)}
    with pytest.raises(ClusterError, match="election-timeout: a timedelta"):
        Cluster(flags=flags)


def test_warning_fails_by_default_and_hides_no_error(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import pytest
        from clusterctl import Cluster

        def miss(cluster):
            with cluster.during("restart etcd1"):
                pass

        @pytest.mark.etcd_cluster(members=1, fail_on_warnings=False)
        def test_lenient(etcd_cluster):
            miss(etcd_cluster)

        @pytest.mark.etcd_cluster(members=1)
        def test_strict(etcd_cluster):
            miss(etcd_cluster)

        def test_own_error():
            with pytest.raises(KeyError), Cluster(members=1) as cluster:
                miss(cluster)
                raise KeyError
    """)
    result = pytester.runpytest_subprocess("-W", "error")
    result.assert_outcomes(passed=3, errors=1)
    result.stdout.fnmatch_lines(["*::test_lenient and 2 more", "  clusterctl: warning: *fault-already-over*"])


@pytest.mark.parametrize(("program", "message"), [("/missing", "install the wheel"), ("false", "gave no answer")])
def test_missing_or_other_program(monkeypatch: pytest.MonkeyPatch, program: str, message: str) -> None:
    monkeypatch.setenv("CLUSTERCTL_PROGRAM", program)
    with pytest.raises(ClusterError, match=message):
        Cluster()


@pytest.mark.parametrize("flags", [[], ["-s"], ["-n", "2"]])
def test_summary_has_the_warnings_that_a_test_captures(pytester: pytest.Pytester, flags: list[str]) -> None:
    pytester.makepyfile("""
        import pytest
        pytestmark = pytest.mark.etcd_cluster(members=1, fail_on_warnings=False)

        def test_output(etcd_cluster, capsys):
            etcd_cluster.accept_warnings("first")
            capsys.readouterr()

        def test_parts(etcd_cluster, subtests):
            with subtests.test():
                etcd_cluster.accept_warnings("second")
    """)
    result = pytester.runpytest_subprocess(*flags)
    assert result.ret == 0
    result.stdout.fnmatch_lines(["*::test_output", "  clusterctl: hint: first *"], consecutive=True)
    result.stdout.fnmatch_lines(["*::test_parts", "  clusterctl: hint: second *"], consecutive=True)


def test_plugin_loads_in_a_pytest_that_exports_no_types() -> None:
    """pytest 6 lacks `Config`, and pytest 5 `FixtureRequest` too."""
    program = "import pytest; del pytest.Config, pytest.FixtureRequest; import clusterctl.pytest_plugin"
    subprocess.run([sys.executable, "-c", program], check=True)
