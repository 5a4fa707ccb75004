"""A Kubernetes API server for tests. With pytest, name the `cluster` fixture."""

from ._cluster import Cluster, ClusterError, Fault

__all__ = ["Cluster", "ClusterError", "Fault"]
