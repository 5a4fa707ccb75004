"""Makes Kubernetes clients and child processes reach the test's cluster instead of the user's."""

import gc
import importlib
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import reduce
from importlib.util import find_spec
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from ._server import ClusterError

# Clients and Helm prefer these variables to KUBECONFIG, and kopf tries the first kind before it.
OVERRIDING_PREFIXES = ("KUBERNETES_SERVICE_", "HELM_KUBE", "KUBERNETES_MASTER", "HELM_NAMESPACE")

# Each of these reads KUBECONFIG once, when it is imported, and has a default configuration.
OFFICIAL_CLIENTS = ("kubernetes", "kubernetes.aio", "kubernetes_asyncio")


# Clients fail on this path. With an empty file, kubectl would try localhost:8080.
NO_KUBECONFIG = Path(os.devnull, "the-cluster-fixture-is-not-active")

_test_urls: set[str] = set()


@contextmanager
def isolate_clients() -> Iterator[None]:
    """Leaves clients without any cluster, except where `redirect_clients` gives them the test's."""
    with pytest.MonkeyPatch.context() as patch:
        _set_kubeconfig(patch, NO_KUBECONFIG)
        for client, url in _find_existing_clients():
            if url not in _test_urls:
                _block(patch, client, url)
        yield


@contextmanager
def redirect_clients(url: str, kubeconfig: Path) -> Iterator[None]:
    """Changes the environment and the clients' defaults, and restores them afterwards."""
    _test_urls.add(url)
    with pytest.MonkeyPatch.context() as patch:
        _set_kubeconfig(patch, kubeconfig)
        # Each server has a new port, for which kubectl would leave a discovery cache in ~/.kube.
        patch.setenv("KUBECACHEDIR", str(kubeconfig.parent / "cache"))
        exempt = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
        for name in ("NO_PROXY", "no_proxy"):
            patch.setenv(name, ",".join(filter(None, [exempt, urlsplit(url).hostname])))
        if official := _import_official_client():
            official.config.load_kube_config(str(kubeconfig), persist_config=False)
            if official.client.Configuration.get_default_copy().host != url:
                raise _redirect_error("kubernetes", "it ignores the test's kubeconfig")
        yield


def _import_official_client() -> Any:
    # A project's own `kubernetes` directory of manifests can be imported too, but has no origin.
    is_installed = getattr(find_spec("kubernetes"), "origin", None) is not None
    return importlib.import_module("kubernetes") if is_installed else None


def _set_kubeconfig(patch: pytest.MonkeyPatch, kubeconfig: Path) -> None:
    # The import comes first, so that what is restored is the user's setting.
    _import_official_client()
    for name in [name for name in os.environ if name.startswith(OVERRIDING_PREFIXES)]:
        patch.delenv(name)
    patch.setenv("KUBECONFIG", str(kubeconfig))
    for package in OFFICIAL_CLIENTS:
        _forget_defaults(patch, package, kubeconfig)
    # kr8s reuses the first client that it created.
    if "kr8s" in sys.modules:
        _replace(patch, "kr8s._api", "Api._instances", {})


def _forget_defaults(patch: pytest.MonkeyPatch, package: str, kubeconfig: Path) -> None:
    # Only some versions have the attributes that are set with raising=False.
    if config := sys.modules.get(f"{package}.config"):
        location = "KUBE_CONFIG_DEFAULT_LOCATION"
        _replace(patch, f"{package}.config.kube_config", location, str(kubeconfig))
        patch.setattr(config, location, str(kubeconfig), raising=False)
    if client := sys.modules.get(f"{package}.client"):
        _replace(patch, f"{package}.client", "Configuration._default", None)
        patch.setattr(client.ApiClient, "_default", None, raising=False)


def _replace(patch: pytest.MonkeyPatch, module: str, path: str, value: object) -> None:
    """Fails if a client has renamed an attribute, because it could reach the user's cluster."""
    *parents, name = path.split(".")
    try:
        patch.setattr(reduce(getattr, parents, sys.modules[module]), name, value)
    except AttributeError, KeyError:
        raise _redirect_error(module.split(".")[0], f"it has no {module}.{path}") from None


def _redirect_error(package: str, reason: str) -> ClusterError:
    return ClusterError(f"cannot point this version of {package} at the test's cluster: {reason}")


def _block(patch: pytest.MonkeyPatch, client: object, url: str) -> None:
    def refuse(*_args: object, **_kwargs: object) -> None:
        raise ClusterError(
            f"this Kubernetes client for {url} was created before the cluster fixture started. "
            "Create it in a test, a handler, or a fixture that depends on the cluster."
        )

    patch.setitem(vars(client), "call_api", refuse)
    # kr8s uses this method for exec and port forwarding.
    patch.setitem(vars(client), "open_websocket", refuse)


def _find_existing_clients() -> list[tuple[object, str]]:
    """Returns the clients that exist already, which no redirection can change, and their URLs."""
    modules = [sys.modules.get(f"{package}.client.api_client") for package in OFFICIAL_CLIENTS]
    official = tuple(module.ApiClient for module in modules if module)
    kr8s = (sys.modules["kr8s._api"].Api,) if "kr8s._api" in sys.modules else ()
    if not official and not kr8s:
        return []
    # The type is compared directly, because isinstance() would evaluate lazy proxy objects.
    clients: list[Any] = [
        each for each in gc.get_objects() if issubclass(type(each), official + kr8s)
    ]
    # A client whose constructor has failed lacks these attributes.
    return [
        (each, url)
        for each in clients
        if (url := getattr(getattr(each, "auth", None), "server", None))
        or (url := getattr(getattr(each, "configuration", None), "host", None))
    ]
