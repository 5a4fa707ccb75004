"""Runs pytest as a user would, in a project of its own."""

import os

import pytest
from kubernetes import client

FORBIDDEN_WRITE = """
    from kubernetes import client, config

    def test_write(cluster):
        account = {"metadata": {"name": "robot"}}
        client.CoreV1Api().create_namespaced_service_account("default", account)
        robot = config.new_client_from_config(str(cluster.kubeconfig_for("robot")))
        client.CoreV1Api(robot).create_namespaced_config_map("default", {"metadata": {"name": "a"}})
"""


@pytest.fixture
def run(pytester):
    def run_tests(source, *args):
        pytester.makepyfile(source)
        return pytester.runpytest_subprocess(*args, timeout=300)

    return run_tests


@pytest.fixture(autouse=True)
def keep_unpacked_files(monkeypatch):
    # pytester replaces the home directory, and the executable would be unpacked for each test.
    monkeypatch.setenv("XDG_CACHE_HOME", CACHE)


CACHE = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")


def test_no_client_reaches_the_users_own_cluster(cluster, pytester, run, monkeypatch):
    """The outer cluster is the user's own: KUBECONFIG names it when the inner pytest starts."""
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    pytester.makepyfile(
        mirror="""
        import kopf
        from kubernetes import client

        @kopf.on.create("configmaps", labels={"mirror": "yes"})
        def create(name, namespace, **_):
            client.CoreV1Api().create_namespaced_secret(namespace, {"metadata": {"name": name}})
        """
    )
    result = run(
        """
        import os, subprocess, sys
        import kr8s
        from kopf.testing import KopfRunner
        from kubernetes import client, config

        config.load_kube_config()
        OWN = os.environ["KUBECONFIG"]

        def test_clients(cluster):
            assert client.ApiClient().configuration.host == cluster.url
            config.load_kube_config()
            assert client.ApiClient().configuration.host == cluster.url
            assert kr8s.api().auth.server == cluster.url
            child = "import kubernetes as k; k.config.load_config();"
            child += "k.client.CoreV1Api().create_namespace({'metadata': {'name': 'child'}})"
            subprocess.run([sys.executable, "-c", child], check=True)
            assert cluster.get({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "child"}})
            assert "KUBERNETES_SERVICE_HOST" not in os.environ

        def test_kopf(cluster):
            metadata = {"name": "a", "labels": {"mirror": "yes"}}
            with KopfRunner(["run", "-A", "mirror.py"]):
                client.CoreV1Api().create_namespaced_config_map("default", {"metadata": metadata})
                cluster.until({"apiVersion": "v1", "kind": "Secret", "metadata": metadata}, timeout=60)

        def test_restored():
            assert os.environ["KUBECONFIG"] == config.kube_config.KUBE_CONFIG_DEFAULT_LOCATION == OWN
        """  # noqa: E501
    )
    result.assert_outcomes(passed=3)
    assert cluster.requests() == []
    client.CoreV1Api().list_namespace()
    assert len(cluster.requests()) == 1


def test_variables_for_the_users_own_server_are_ignored(pytester, run, monkeypatch):
    own = pytester.makefile(".yaml", own="unchanged")
    monkeypatch.setenv("FRONTDESK_KUBECONFIG", str(own))
    monkeypatch.setenv("FRONTDESK_SIMULATED_NODES", "1")
    result = run(
        """
        def test_node(cluster):
            cluster.until({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "node-1"}})
        """
    )
    result.assert_outcomes(passed=1)
    assert own.read_text() == "unchanged"


def test_a_client_that_cannot_be_redirected_fails_the_test(run):
    result = run(
        """
        from kr8s._api import Api
        del Api._instances

        def test_fixture(cluster): pass
        """
    )
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines(["E *cannot point this version of kr8s at the test's cluster*"])


def test_native_toml_settings_have_the_types_of_the_marker(pytester, run):
    pytester.makefile(".yaml", objects="{apiVersion: v1, kind: Secret, metadata: {name: a}}")
    pytester.makepyprojecttoml(
        """
        [tool.pytest]
        frontdesk_simulated_nodes = 1
        frontdesk_objects = "objects.yaml"
        frontdesk_flags = ["--event-ttl=0"]
        """
    )
    result = run(
        """
        def test_objects(cluster):
            cluster.until({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "node-1"}})
            cluster.until({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}})
            cluster.script_exec({"stdout": "unused"})
        """
    )
    result.assert_outcomes(passed=1)
    # A warning would fail a suite that has `filterwarnings = error`.
    result.stdout.no_fnmatch_line("*never matched*")


def test_a_directory_named_kubernetes_is_not_taken_for_the_client(pytester, run):
    pytester.mkdir("kubernetes")
    # This hides the installed client, which would otherwise take precedence.
    pytester.makeconftest(
        """
        import importlib.machinery, importlib.util, os, sys
        spec = importlib.machinery.PathFinder.find_spec("kubernetes", [os.getcwd()])
        sys.modules["kubernetes"] = importlib.util.module_from_spec(spec)
        """
    )
    run("def test_fixture(cluster): pass").assert_outcomes(passed=1)


def test_earlier_clients_and_fixtures_cannot_reach_the_users_own_cluster(cluster, run):
    result = run(
        """
        import os, kr8s, pytest
        from frontdesk import ClusterError
        from kubernetes import client, config

        OWN = os.environ["KUBECONFIG"]
        EARLY = client.CoreV1Api(config.new_client_from_config())
        EARLY_KR8S = kr8s.api()

        @pytest.fixture(scope="module")
        def independent():
            with pytest.raises(config.ConfigException):
                config.load_kube_config()
            yield
            assert os.environ["KUBECONFIG"] != OWN

        def test_clients(cluster):
            with pytest.raises(ClusterError, match="was created before the cluster fixture"):
                EARLY.list_namespace()
            with pytest.raises(ClusterError, match="was created before the cluster fixture"):
                EARLY_KR8S.version()

        def test_without_the_fixture():
            EARLY.list_node()

        def test_fixture(independent, cluster): pass

        def test_session(session_cluster): pass

        def test_during_the_session():
            assert os.environ["KUBECONFIG"] != OWN
            client.CoreV1Api().list_namespace()
        """
    )
    result.assert_outcomes(passed=5)
    assert [each["resource"] for each in cluster.requests(verb="list")] == ["nodes"]


def test_a_rule_that_never_matched_fails_a_test_that_would_pass(run):
    result = run(
        """
        import pytest
        RULE = {"match": {"resource": "pods"}, "action": {"type": "watch-close"}}

        def test_unmatched(cluster):
            cluster.inject(RULE)

        def test_optional(cluster):
            cluster.inject({**RULE, "optional": True})

        def test_skipped(cluster):
            cluster.inject(RULE)
            pytest.skip()
        """
    )
    result.assert_outcomes(passed=2, skipped=1, errors=1)
    result.stdout.fnmatch_lines(["*teardown of test_unmatched*", "*never matched*", "*pods*"])


def test_a_failure_shows_the_rejected_requests_and_keeps_the_cluster_open(run, monkeypatch):
    monkeypatch.setenv("FRONTDESK_KEEP_ON_FAILURE", "100ms")
    result = run(FORBIDDEN_WRITE)
    assert result.ret == 1
    result.stdout.fnmatch_lines(["*- frontdesk -*", "*create ConfigMap by *robot: 403*"])
    result.stderr.fnmatch_lines(["E *403*", "*test_write failed. Its cluster stays*", "  http*"])


def test_a_failure_writes_a_report_or_warns_that_it_cannot(run, pytester, monkeypatch):
    monkeypatch.setenv("FRONTDESK_REPORT_DIR", "reports")
    result = run(FORBIDDEN_WRITE)
    [path] = (pytester.path / "reports").iterdir()
    result.stdout.fnmatch_lines(["*- frontdesk report -*", str(path)])
    assert "::test_write" in path.read_text(encoding="utf-8")
    monkeypatch.setenv("FRONTDESK_REPORT_DIR", str(path))
    result = run(FORBIDDEN_WRITE)
    result.stdout.fnmatch_lines(["E *403*", "warning: cannot write the report*", "*1 failed*"])


def test_a_server_that_does_not_start_shows_its_own_error(run):
    result = run(
        """
        import pytest

        @pytest.mark.frontdesk(flags="--no-such-flag")
        def test_flag(cluster): pass

        @pytest.mark.frontdesk(crds="missing.yaml")
        def test_file(cluster): pass

        @pytest.mark.frontdesk(nodes=1)
        def test_marker(cluster): pass
        """
    )
    result.assert_outcomes(errors=3)
    result.stdout.fnmatch_lines(["*unknown flag*no-such-flag*", "*missing.yaml*", "*not 'nodes'*"])


def test_each_worker_has_its_own_server_with_the_configured_objects(pytester, run):
    pytester.makefile(".yaml", objects="{apiVersion: v1, kind: Secret, metadata: {name: a}}")
    pytester.makeini("[pytest]\nfrontdesk_objects = objects.yaml")
    result = run(
        """
        import pathlib, pytest

        @pytest.mark.parametrize("attempt", [1, 2])
        def test_objects(cluster, attempt):
            assert cluster.get({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}})
            pathlib.Path(f"port-{cluster.url.split(':')[-1]}").touch()
        """,
        "--numprocesses=2",
        "--dist=each",
    )
    result.assert_outcomes(passed=4)
    assert len(list(pytester.path.glob("port-*"))) == 2


def test_the_variable_chooses_the_release_of_tests_that_name_none(run, monkeypatch):
    monkeypatch.setenv("FRONTDESK_KUBERNETES_VERSION", "1.31")
    result = run(
        """
        import pytest
        from kubernetes import client

        def test_variable(cluster):
            assert client.VersionApi().get_code().minor == "31"

        @pytest.mark.frontdesk(kubernetes_version="1.33")
        def test_marker(cluster):
            assert client.VersionApi().get_code().minor == "33"
        """
    )
    result.assert_outcomes(passed=2)
