import os
import sys
from subprocess import Popen

import pytest
from kubernetes import client

PASSWORD = {"apiVersion": "example.com/v1", "kind": "Password", "metadata": {"name": "shop"}, "spec": {"bytes": 32}}
SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "shop"}}


@pytest.fixture
def operator(cluster):
    """Runs the operator as its ServiceAccount, with the permissions in passwords.yaml."""
    environment = {**os.environ, "KUBECONFIG": str(cluster.kubeconfig_for("passwords"))}
    with Popen([sys.executable, "-m", "kopf", "run", "--all-namespaces", "passwords.py"], env=environment) as process:
        yield
        process.terminate()


def create_password():
    client.CustomObjectsApi().create_namespaced_custom_object("example.com", "v1", "default", "passwords", PASSWORD)


def test_a_password_becomes_a_secret(cluster, operator):
    create_password()
    secret = cluster.until(SECRET, timeout=30)
    assert len(secret["data"]["password"]) > 32
    assert cluster.requests(code=403) == []


def test_the_operator_retries_after_a_server_error(cluster, operator):
    rule = {"match": {"verb": "create", "resource": "secrets"}, "times": 1, "action": {"type": "error", "code": 500}}
    cluster.inject(rule)
    create_password()
    cluster.until(SECRET, timeout=30)
    assert [request["code"] for request in cluster.requests(verb="create", resource="secrets")] == [500, 201]
