"""Gives a test its own etcd cluster, which it can break and heal. With pytest, use the fixture `etcd_cluster`."""

from ._cluster import Certificates, Cluster, Fault, Leader, Member
from ._session import ClusterError

__all__ = ["Certificates", "Cluster", "ClusterError", "Fault", "Leader", "Member"]
