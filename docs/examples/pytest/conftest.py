"""
Provides a Kubernetes API server for the test run and a namespace for each test. Copy this file into
your tests.
"""

import json
from subprocess import PIPE, Popen

import pytest
import yaml
from kubernetes import client, config


@pytest.fixture(scope="session")
def kubeconfig(tmp_path_factory):
    """
    Yields the path of the administrator's kubeconfig. The server exits when its standard input
    closes, either after this block or when pytest exits.
    """
    serve = "frontdesk serve --in-memory --secure-port=0 --ready-format=json --exit-with-stdin"
    folder = tmp_path_factory.mktemp("frontdesk")
    with Popen([*serve.split(), f"--data-dir={folder}"], stdin=PIPE, stdout=PIPE) as server:
        path = json.loads(server.stdout.readline())["kubeconfig"]
        config.load_kube_config(path)
        yield path


@pytest.fixture
def namespace(kubeconfig):
    core = client.CoreV1Api()
    name = core.create_namespace({"metadata": {"generateName": "test-"}}).metadata.name
    yield name
    core.delete_namespace(name)


@pytest.fixture(scope="session")
def kubeconfig_of(kubeconfig, tmp_path_factory):
    """Path of a kubeconfig for a service account: kubeconfig_of("default", "my-operator")."""

    def make(namespace, account):
        request = client.CoreV1Api().create_namespaced_service_account_token(account, namespace, {"spec": {}})
        with open(kubeconfig) as file:
            content = yaml.safe_load(file)
        content["users"][0]["user"] = {"token": request.status.token}
        path = tmp_path_factory.mktemp(account) / "kubeconfig"
        path.write_text(yaml.safe_dump(content))
        return path

    return make
