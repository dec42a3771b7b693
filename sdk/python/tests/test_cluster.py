"""Tests the installed wheel. test/long/without-node.deep.test.ts builds it, and runs these."""

import json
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


def test_failure_shows_last_lines(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("def test_it(etcd_cluster): assert False")
    pytester.runpytest_subprocess().stdout.fnmatch_lines(["*Last lines of etcd_cluster*", "etcd1 | *", "etcd3 | *"])


def test_warning_fails_only_with_the_setting_and_hides_no_error(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import pytest
        from clusterctl import Cluster

        def miss(cluster):
            with cluster.during("restart etcd1"):
                pass

        @pytest.mark.etcd_cluster(members=1)
        def test_lenient(etcd_cluster):
            miss(etcd_cluster)

        @pytest.mark.etcd_cluster(members=1, fail_on_warnings=True)
        def test_strict(etcd_cluster):
            miss(etcd_cluster)

        def test_own_error():
            with pytest.raises(KeyError), Cluster(members=1, fail_on_warnings=True) as cluster:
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
