"""The pytest plugin: fixtures, settings and failure reports. It starts nothing until it is used."""

import json
import os
import re
import shlex
import sys
import time
import tomllib
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import ExitStack, nullcontext
from pathlib import Path
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

import pytest

from ._cluster import Cluster
from ._redirect import isolate_clients, redirect_clients
from ._report import MAX_ERROR_LENGTH, write_report
from ._server import ClusterError, Server

SETTINGS = {
    "crds": "files, directories or globs of the CRDs to install, one per line",
    "objects": "files, directories or globs of the objects to create, one per line",
    "simulated_nodes": "the number of simulated Nodes",
    "kubernetes_version": "the Kubernetes release to serve, such as 1.32",
    "flags": "further flags of `frontdesk serve`",
}
MANIFEST_SETTINGS = ("crds", "objects")
KEEP_VARIABLE = "FRONTDESK_KEEP_ON_FAILURE"
REPORT_VARIABLE = "FRONTDESK_REPORT_DIR"
SECONDS_PER_UNIT = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}

_clusters: WeakKeyDictionary[pytest.Item, Cluster] = WeakKeyDictionary()
_passed_items: WeakSet[pytest.Item] = WeakSet()


class _Isolation:
    """Covers all fixtures of the tests that use a cluster, also those that do not depend on it."""

    def __init__(self) -> None:
        self._stack: ExitStack | None = None
        self.has_session_cluster = False

    def begin(self) -> None:
        if self._stack is None:
            stack = ExitStack()
            stack.enter_context(isolate_clients())
            self._stack = stack

    def end(self) -> None:
        # The redirection of `session_cluster` began later, so it must end first.
        if self._stack is not None and not self.has_session_cluster:
            self._stack.close()
            self._stack = None


_isolation = _Isolation()


def pytest_addoption(parser: pytest.Parser) -> None:
    for name, description in SETTINGS.items():
        if name in MANIFEST_SETTINGS:
            parser.addini(f"frontdesk_{name}", description, "linelist")
        else:
            parser.addini(f"frontdesk_{name}", description)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers", f"frontdesk({', '.join(SETTINGS)}): replaces settings of the cluster fixture"
    )
    _read_keep_seconds()


def _uses_cluster(item: pytest.Item | None) -> bool:
    return "_frontdesk_servers" in getattr(item, "fixturenames", ())


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    if _uses_cluster(item):
        _isolation.begin()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_teardown(nextitem: pytest.Item | None) -> Generator[None, Any]:
    yield
    # Consecutive tests share the isolation, because its search for clients visits every object.
    if not _uses_cluster(nextitem):
        _isolation.end()


def pytest_unconfigure() -> None:
    _isolation.end()


def _read_setting(config: pytest.Config, name: str) -> Any:
    try:
        return config.getini(name)
    except TypeError, pytest.UsageError:
        # In native TOML, pytest allows one type for a setting, but these take those of the marker.
        document = tomllib.loads(Path(config.inipath or "").read_text("utf-8"))
        return document.get("tool", document)["pytest"][name]


class _Servers:
    """The server for the configured settings, and the one for the most recent marker."""

    def __init__(self, config: pytest.Config, directories: pytest.TempPathFactory) -> None:
        self._root = config.rootpath
        self._directories = directories
        self._defaults = {name: _read_setting(config, f"frontdesk_{name}") for name in SETTINGS}
        self._running: dict[bool, tuple[Mapping[str, Any], Server]] = {}

    def get(self, overrides: Mapping[str, Any]) -> Server:
        settings = {**self._defaults, **overrides}
        is_default = settings == self._defaults
        if is_default in self._running:
            previous, server = self._running[is_default]
            if previous == settings and server.is_running():
                return server
            self._running.pop(is_default)[1].stop()
        directory = self._directories.mktemp("frontdesk")
        try:
            server = Server(directory, _to_flags(settings, directory), self._root)
        except ClusterError as error:
            raise pytest.fail.Exception(str(error), pytrace=False) from None
        self._running[is_default] = (settings, server)
        return server

    def stop(self) -> None:
        for _, server in self._running.values():
            server.stop()


def _to_flags(settings: Mapping[str, Any], directory: Path) -> list[str]:
    flags = []
    for name in MANIFEST_SETTINGS:
        value = settings[name]
        sources = value if isinstance(value, Sequence) and not isinstance(value, str) else [value]
        for index, source in enumerate(sources):
            path = source
            if isinstance(source, Mapping):
                path = directory / f"{name}-{index}.json"
                path.write_text(json.dumps(source))
            flags.append(f"--{name}={path}")
    if settings["simulated_nodes"]:
        flags.append(f"--simulated-nodes={settings['simulated_nodes']}")
    if settings["kubernetes_version"]:
        flags.append(f"--kubernetes-version={settings['kubernetes_version']}")
    further = settings["flags"]
    return [*flags, *(shlex.split(further) if isinstance(further, str) else further)]


def _read_markers(item: pytest.Item) -> dict[str, Any]:
    """Merges the markers of the module, the class and the test. The closest one wins."""
    overrides: dict[str, Any] = {}
    for marker in reversed(list(item.iter_markers("frontdesk"))):
        if unknown := [*marker.args, *(marker.kwargs.keys() - SETTINGS.keys())]:
            message = f"the frontdesk marker takes {'=, '.join(SETTINGS)}=, not {unknown[0]!r}"
            pytest.fail(message, pytrace=False)
        overrides.update(marker.kwargs)
    return overrides


@pytest.fixture(scope="session")
def _frontdesk_servers(
    pytestconfig: pytest.Config, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[_Servers]:
    servers = _Servers(pytestconfig, tmp_path_factory)
    yield servers
    servers.stop()


@pytest.fixture(scope="session")
def session_cluster(_frontdesk_servers: _Servers) -> Iterator[Cluster]:
    """The configured cluster, for fixtures that outlive a test. It does not cause a reset."""
    # `request.getfixturevalue` can ask for a fixture that the test has not declared.
    _isolation.begin()
    server = _frontdesk_servers.get({})
    with redirect_clients(server.url, server.kubeconfig):
        _isolation.has_session_cluster = True
        yield Cluster(server)
    _isolation.has_session_cluster = False


@pytest.fixture
def cluster(request: pytest.FixtureRequest, _frontdesk_servers: _Servers) -> Iterator[Cluster]:
    """A Kubernetes cluster in its initial state, which clients and child processes reach."""
    _isolation.begin()
    server = _frontdesk_servers.get(_read_markers(request.node))
    cluster = Cluster(server)
    cluster.reset()
    _clusters[request.node] = cluster
    with redirect_clients(server.url, server.kubeconfig):
        yield cluster
    if request.node in _passed_items and server.is_running():
        _fail_on_unmatched_rules(cluster)


def _fail_on_unmatched_rules(cluster: Cluster) -> None:
    if rules := cluster.unmatched_rules():
        heading = 'these rules never matched, so no fault was tested (or set "optional": True):'
        pytest.fail("\n  ".join([heading, *map(json.dumps, rules)]), pytrace=False)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any]:
    report = (yield).get_result()
    if report.when == "call" and report.passed:
        _passed_items.add(item)
    # Only the items of test functions have `funcargs`.
    cluster = _clusters.get(item, getattr(item, "funcargs", {}).get("session_cluster"))
    if not report.failed or report.when == "teardown" or not isinstance(cluster, Cluster):
        return
    try:
        if lines := cluster.diagnosis():
            # The captured output, such as an operator's log, can be very long.
            report.sections.insert(0, ("frontdesk", "\n".join(lines)))
        if directory := os.environ.get(REPORT_VARIABLE):
            path = item.config.invocation_params.dir / directory
            outcome = write_report(path, cluster, item.nodeid, report.longreprtext)
            report.sections.append(("frontdesk report", outcome))
        if seconds := _read_keep_seconds():
            _keep_open(item, cluster, seconds, report.longreprtext)
    except ClusterError as error:
        report.sections.append(("frontdesk", str(error)))


def _read_keep_seconds() -> float:
    text = os.environ.get(KEEP_VARIABLE, "")
    part = r"(\d+(?:\.\d+)?)(ms|s|m|h)"
    if not re.fullmatch(rf"0|(?:{part})*", text):
        raise pytest.UsageError(f"{KEEP_VARIABLE} must be a duration such as 5m, not {text!r}")
    return sum(float(count) * SECONDS_PER_UNIT[unit] for count, unit in re.findall(part, text))


def _keep_open(item: pytest.Item, cluster: Cluster, seconds: float, failure: str) -> None:
    """Waits before the fixtures are torn down, so that the operator under test is still running."""
    # pytest prints the failure only at the end of the session, when the cluster is gone.
    message = (
        f"\n{failure}\n\n"
        f"frontdesk: {item.nodeid} failed. Its cluster stays open for {seconds:g} s, or until "
        f"Ctrl-C.\n  {cluster.console_link(item.nodeid, failure[-MAX_ERROR_LENGTH:])}\n"
        f"  export KUBECONFIG={shlex.quote(str(cluster.kubeconfig))}"
    )
    capture: Any = item.config.pluginmanager.getplugin("capturemanager")
    with capture.global_and_fixture_disabled() if capture else nullcontext():
        # pytest-xdist passes on only the standard error of a worker.
        print(message, file=sys.stderr, flush=True)
    try:
        time.sleep(seconds)
    except KeyboardInterrupt:
        item.session.shouldfail = "interrupted while the cluster was kept open"
