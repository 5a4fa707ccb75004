import os
import sys
from subprocess import Popen

import pytest
from kubernetes import client, utils, watch


@pytest.fixture(scope="module", autouse=True)
def operator(kubeconfig_of):
    """Runs the operator as its ServiceAccount, with the permissions in passwords.yaml."""
    utils.create_from_yaml(client.ApiClient(), "passwords.yaml")
    environment = {**os.environ, "KUBECONFIG": str(kubeconfig_of("default", "passwords"))}
    with Popen([sys.executable, "-m", "kopf", "run", "--all-namespaces", "passwords.py"], env=environment) as process:
        yield
        process.terminate()


def test_a_password_becomes_a_secret(namespace):
    password = {"apiVersion": "example.com/v1", "kind": "Password", "metadata": {"name": "shop"}, "spec": {"bytes": 32}}
    client.CustomObjectsApi().create_namespaced_custom_object("example.com", "v1", namespace, "passwords", password)
    secrets = watch.Watch().stream(client.CoreV1Api().list_namespaced_secret, namespace, timeout_seconds=20)
    secret = next(secrets)["object"]
    assert secret.metadata.name == "shop"
    assert len(secret.data["password"]) > 32


def test_the_operator_cannot_read_secrets():
    question = {"verb": "get", "resource": "secrets", "namespace": "default"}
    review = {"spec": {"user": "system:serviceaccount:default:passwords", "resourceAttributes": question}}
    assert not client.AuthorizationV1Api().create_subject_access_review(review).status.allowed
