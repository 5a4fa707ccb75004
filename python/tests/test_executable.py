"""The commands of the standalone executable that depend on its files or start further processes."""

import json
import os
import stat
import subprocess
import sys
from contextlib import contextmanager

import pytest

from frontdesk._server import find_executable

FRONTDESK = find_executable()
POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "web"},
    "spec": {"containers": [{"name": "web", "image": "nginx"}]},
}
posix_only = pytest.mark.skipif(sys.platform == "win32", reason="needs POSIX file modes")


def run(*args, **options):
    result = subprocess.run([FRONTDESK, *args], capture_output=True, text=True, **options)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@contextmanager
def running(*args):
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([FRONTDESK, *args], text=True, **pipes) as process:
        try:
            yield process.stdout
        finally:
            process.terminate()


def test_serve_keeps_its_data_on_disk(tmp_path):
    serve = ["serve", f"--data-dir={tmp_path}", "--secure-port=0", "--ready-format=json"]
    kubeconfig = f"--kubeconfig={tmp_path / 'kubeconfig'}"
    with running(*serve) as output:
        output.readline()
        run("apply", kubeconfig, "-f", "-", input=json.dumps(POD))
    with running(*serve) as output:
        output.readline()
        assert run("get", kubeconfig, "pods", "-o", "name") == "pod/web\n"


def test_a_large_yaml_body_is_parsed_by_the_worker_thread(cluster):
    from kubernetes import client

    body = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n"
    body += "".join(f"  key-{index}: value\n" for index in range(20_000))
    pool = client.ApiClient().rest_client.pool_manager
    url = f"{cluster.url}/api/v1/namespaces/default/configmaps"
    response = pool.request("POST", url, body=body, headers={"Content-Type": "application/yaml"})
    assert len(json.loads(response.data)["data"]) == 20_000


def test_try_runs_a_command_that_is_frontdesk_again():
    assert "Passed" in run("try", "--", FRONTDESK, "apply", "-f", "-", input=json.dumps(POD))


def test_test_controller_finds_a_bug_in_a_python_controller(tmp_path):
    """The controller takes its first write as proof that it has also made the second."""
    controller = """
import time
from kubernetes import client, config
config.load_kube_config()
api = client.CoreV1Api()
if not api.list_namespaced_secret("default").items:
    api.create_namespaced_secret("default", {"metadata": {"name": "first"}})
    api.create_namespaced_secret("default", {"metadata": {"name": "second"}})
time.sleep(3600)
"""
    sample = tmp_path / "pod.json"
    sample.write_text(json.dumps(POD))
    flags = [f"--sample={sample}", "--replay=0/crash/create/secrets/default/first", "-o", "json"]
    flags += ["--parallel=3", "--quiet-period=300ms", "--timeout=1s"]
    # The controller ignores the sample on purpose.
    flags += ["--accept=clean-runs-stuck"]
    command = [FRONTDESK, "test-controller", *flags, "--", sys.executable, "-c", controller]
    result = subprocess.run(command, capture_output=True, text=True)
    assert result.returncode == 1, result.stdout + result.stderr
    [finding] = json.loads(result.stdout)["findings"]
    assert "Secret default/second" in json.dumps(finding["differences"])


def test_learn_starts_its_members(tmp_path):
    with running("learn", f"--data-dir={tmp_path}", "--console-port=0") as output:
        assert any("3 members run" in line for line in output)


@posix_only
def test_concurrent_first_runs_unpack_one_private_directory(tmp_path):
    env = {**os.environ, "XDG_CACHE_HOME": str(tmp_path)}
    runs = [subprocess.Popen([FRONTDESK, "version"], env=env) for _ in range(3)]
    assert [each.wait() for each in runs] == [0, 0, 0]
    [unpacked] = (tmp_path / "frontdesk" / "executable").iterdir()
    assert stat.S_IMODE(unpacked.parent.stat().st_mode) == 0o700
    assert "Node.js" in (unpacked / "THIRD_PARTY_LICENSES").read_text("utf-8")


def test_files_that_vanish_from_the_cache_are_unpacked_again(tmp_path):
    env = {**os.environ, "XDG_CACHE_HOME": str(tmp_path)}
    expected = run("version", env=env)
    [main] = tmp_path.glob("frontdesk/executable/*/dist/bundle/commonjs/main.js")
    main.unlink()
    assert run("version", env=env) == expected


@posix_only
def test_a_directory_that_others_can_write_is_not_used(tmp_path):
    shared = [
        tmp_path / "frontdesk" / "executable",
        tmp_path / f"frontdesk-executable-{os.getuid()}",
    ]
    for directory in shared:
        directory.mkdir(parents=True)
        directory.chmod(0o777)
    env = {**os.environ, "XDG_CACHE_HOME": str(tmp_path), "TMPDIR": str(tmp_path)}
    with pytest.raises(AssertionError, match=r"only this user.*Set XDG_CACHE_HOME"):
        run("version", env=env)
    shared[1].chmod(0o700)
    assert run("version", env=env).startswith("frontdesk ")
    assert list(shared[0].iterdir()) == []
