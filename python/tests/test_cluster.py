"""The controls of the `cluster` fixture, against the installed executable."""

import asyncio
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest
from kubernetes import client
from kubernetes.stream import stream

from frontdesk import ClusterError, _server

SETTINGS = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}}
POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "web"},
    "spec": {"containers": [{"name": "web", "image": "nginx"}]},
}
CREATES = {"verb": "create", "resource": "configmaps"}


def create_settings():
    return client.CoreV1Api().create_namespaced_config_map("default", SETTINGS)


@pytest.mark.parametrize("attempt", [1, 2])
def test_each_test_starts_with_a_reset_cluster(cluster, attempt):
    assert cluster.get(SETTINGS) is None
    create_settings()
    cluster.settled()
    assert cluster.get(SETTINGS)["metadata"]["name"] == "settings"


def test_until_reports_the_exception_of_the_predicate(cluster):
    create_settings()
    with pytest.raises(ClusterError, match=r"ConfigMap settings.*raised KeyError\('data'\)"):
        cluster.until(SETTINGS, lambda found: found["data"], timeout=0.05)


def test_until_rejects_an_unknown_kind_at_once(cluster):
    with pytest.raises(ClusterError, match="ConfigMapp"):
        cluster.until({**SETTINGS, "kind": "ConfigMapp"}, timeout=3600)


def test_until_rejects_a_timeout_in_place_of_the_predicate(cluster):
    with pytest.raises(TypeError, match="timeout="):
        cluster.until(SETTINGS, 30)


def test_until_gone_waits_for_the_deletion(cluster):
    create_settings()
    with pytest.raises(ClusterError, match="still exists"):
        cluster.until_gone(SETTINGS, timeout=0)
    client.CoreV1Api().delete_namespaced_config_map("settings", "default")
    cluster.until_gone(SETTINGS)


def test_an_injected_error_reaches_the_client_and_the_request_log(cluster):
    rule = {"match": CREATES, "action": {"type": "error", "code": 500}}
    with cluster.inject(rule) as fault, pytest.raises(client.ApiException, match="500"):
        create_settings()
    create_settings()
    assert fault.count == 1
    assert [request["code"] for request in cluster.requests(**CREATES)] == [500, 201]
    assert len(cluster.requests(rejected=True, resource=["configmaps", "pods"])) == 1


def test_a_held_write_is_committed_when_it_is_released(cluster):
    fault = cluster.inject({"match": CREATES, "action": {"type": "hold", "at": "before-commit"}})
    with ThreadPoolExecutor() as pool:
        creating = pool.submit(create_settings)
        fault.applied()
        assert cluster.get(SETTINGS) is None
        fault.release()
        assert creating.result().metadata.name == "settings"


def test_a_reset_removes_a_fault_that_is_still_in_use(cluster):
    with cluster.inject({"match": CREATES, "action": {"type": "delay", "ms": 1}}) as fault:
        create_settings()
        cluster.reset()
        fault.release()
    assert fault.count == 1
    with pytest.raises(ClusterError, match="1 of 2 times before it was removed"):
        fault.applied(2)


def test_the_asynchronous_waits_let_other_tasks_run(cluster):
    async def while_waiting(wait, act):
        waiting = asyncio.ensure_future(wait)
        await asyncio.sleep(0.05)
        assert not waiting.done()
        act()
        return await waiting

    async def scenario():
        fault = cluster.inject({"match": {"verb": "delete"}, "action": {"type": "delay", "ms": 1}})
        found = await while_waiting(cluster.until_async(SETTINGS), create_settings)
        assert found["metadata"]["name"] == "settings"
        waits = asyncio.gather(cluster.until_gone_async(SETTINGS), fault.applied_async())
        api = client.CoreV1Api()
        await while_waiting(waits, lambda: api.delete_namespaced_config_map("settings", "default"))
        await while_waiting(cluster.settled_async(quiet=0.5), lambda: None)

    asyncio.run(scenario())


def test_until_rejects_an_asynchronous_predicate(cluster):
    with pytest.raises(TypeError, match="cannot be async"):
        cluster.until(SETTINGS, asyncio.sleep)


def test_apply_creates_updates_and_validates(cluster):
    created = cluster.apply({**SETTINGS, "data": {"a": "1"}})
    assert cluster.apply({**created, "data": {"b": "2"}})["data"] == {"b": "2"}
    with pytest.raises(ClusterError, match="datta"):
        cluster.apply({**SETTINGS, "datta": {}})
    with pytest.raises(ClusterError, match="apiVersion"):
        cluster.apply({})


def test_the_objects_of_clients_stand_for_manifests(cluster):
    import kr8s.objects

    metadata = client.V1ObjectMeta(name="reader", namespace="default")
    rule = client.V1PolicyRule(api_groups=[""], resources=["pods"], verbs=["get"])
    role = cluster.apply(client.V1Role(metadata=metadata, rules=[rule]))
    assert role["rules"][0]["apiGroups"] == [""]
    [listed] = client.RbacAuthorizationV1Api().list_namespaced_role("default").items
    assert cluster.until(listed) == cluster.apply(listed) == role
    assert cluster.until(create_settings()) == cluster.get(kr8s.objects.ConfigMap(SETTINGS))


def test_a_timeout_starts_with_the_diagnosis(cluster):
    cluster.inject({"match": CREATES, "action": {"type": "error", "code": 500}})
    with pytest.raises(client.ApiException):
        create_settings()
    with pytest.raises(ClusterError, match=r"does not exist\n  1 x create ConfigMap by .*: 500"):
        cluster.until(SETTINGS, timeout=0)


def test_errors_have_the_names_of_python(cluster):
    with pytest.raises(ClusterError, match=r"fail_pod\(\) requires .* frontdesk_simulated_nodes"):
        cluster.fail_pod("web")


def test_a_request_that_gets_no_response_times_out(cluster, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as silent, monkeypatch.context() as patch:
        patch.setattr(_server, "REQUEST_TIMEOUT_SECONDS", 0.05)
        patch.setattr(cluster._server, "url", f"https://127.0.0.1:{silent.getsockname()[1]}")
        with pytest.raises(ClusterError, match="timed out"):
            cluster.get(SETTINGS)


def test_an_invalid_rule_names_its_field(cluster):
    with pytest.raises(ClusterError, match=r"action\.type"):
        cluster.inject({"action": {"type": "eror"}})


@pytest.mark.frontdesk(simulated_nodes=1, objects=POD)
class TestSimulatedNodes:
    @pytest.fixture(autouse=True)
    def running(self, cluster):
        cluster.until(POD, lambda pod: pod["status"]["phase"] == "Running")

    def test_fail_pod_sets_the_exit_code(self, cluster):
        cluster.fail_pod("web", exit_code=137)
        [container] = cluster.get(POD)["status"]["containerStatuses"]
        assert container["state"]["terminated"]["exitCode"] == 137

    def test_a_crash_loop_restarts_as_time_advances(self, cluster):
        cluster.set_pod_behavior("web", "crash-loop")
        cluster.advance_time(600)
        assert cluster.get(POD)["status"]["containerStatuses"][0]["restartCount"] > 3

    def test_a_stopped_node_evicts_its_pods(self, cluster):
        node = cluster.get(POD)["spec"]["nodeName"]
        cluster.stop_node(node)
        cluster.advance_time(301)
        cluster.start_node(node)
        cluster.advance_time(60)
        cluster.until_gone(POD)

    def test_a_scripted_command_has_its_output(self, cluster):
        cluster.script_exec({"match": {"pod": "web"}, "stdout": "PONG"})
        run = client.CoreV1Api().connect_get_namespaced_pod_exec
        assert stream(run, "web", "default", command=["ping"], stdout=True) == "PONG"
