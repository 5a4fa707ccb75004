"""The test controls of a running server. All durations are in seconds."""

import json
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode

from ._server import ClusterError, Server

__all__ = ["Cluster", "ClusterError", "Fault"]

Object = dict[str, Any]

DEFAULT_TIMEOUT_SECONDS = 10.0
POLL_INTERVAL_SECONDS = 0.02
MAX_REPORTED_CHARACTERS = 2000


def _to_ms(seconds: float) -> int:
    return round(seconds * 1000)


def _to_camel_case(fields: Mapping[str, object]) -> Object:
    def convert(name: str) -> str:
        first, *rest = name.split("_")
        return first + "".join(word.title() for word in rest)

    return {convert(name): value for name, value in fields.items() if value is not None}


def _call(server: Server, method: str, route: str, body: object = None) -> Any:
    __tracebackhide__ = True
    try:
        return server.request(method, f"/test-controls/v1/{route}", body)
    except ClusterError as error:
        # The frames of the HTTP request would only bury the server's message.
        raise error.with_traceback(None) from None


class Fault:
    """A rule that `Cluster.inject` added. As a context manager, it is removed at the end."""

    def __init__(self, server: Server, rule_id: object) -> None:
        self._server = server
        self._route = f"faults/{rule_id}"
        self._final_count: int | None = None

    @property
    def count(self) -> int:
        """The number of requests that the rule has affected."""
        if self._final_count is not None:
            return self._final_count
        return int(_call(self._server, "GET", self._route)["count"])

    def applied(self, count: int = 1, *, timeout: float = DEFAULT_TIMEOUT_SECONDS) -> None:
        """Waits until the rule has affected `count` requests."""
        __tracebackhide__ = True
        body = {"count": count, "timeoutMs": _to_ms(timeout)}
        _call(self._server, "POST", f"{self._route}/applied", body)

    def release(self) -> None:
        """Lets the held requests continue."""
        _call(self._server, "POST", f"{self._route}/release", {})

    def remove(self) -> None:
        if self._final_count is None:
            self._final_count = int(_call(self._server, "DELETE", self._route)["count"])

    def __enter__(self) -> "Fault":
        return self

    def __exit__(self, *_: object) -> None:
        self.remove()


class Cluster:
    """The value of the `cluster` fixture. Every method raises `ClusterError` if it fails."""

    def __init__(self, server: Server) -> None:
        self._server = server
        self.url = server.url
        """The API server's URL, such as `https://127.0.0.1:40123`."""
        self.kubeconfig = server.kubeconfig
        """The path of the administrator's kubeconfig."""

    def reset(self) -> None:
        """Restores the initial objects, and removes all faults."""
        self._post("reset")

    def settled(self, *, quiet: float = 0.2, timeout: float = DEFAULT_TIMEOUT_SECONDS) -> None:
        """Waits until nothing has been written for `quiet` seconds."""
        __tracebackhide__ = True
        self._post("settled", quiet_ms=_to_ms(quiet), timeout_ms=_to_ms(timeout))

    def until(
        self,
        ref: Mapping[str, Any],
        predicate: Callable[[Object], object] = bool,
        *,
        timeout: float = DEFAULT_TIMEOUT_SECONDS,
    ) -> Object:
        """Waits until an object exists and satisfies `predicate`, and returns it.

        `ref` is a manifest, or has at least its `apiVersion`, `kind` and `metadata.name`. An
        exception in `predicate`, such as the KeyError of a missing status, counts as false.

            cluster.until(job, lambda job: job["status"]["succeeded"] == 1)
        """
        __tracebackhide__ = True
        if not callable(predicate):
            raise TypeError(f"expected a predicate, not {predicate!r}; pass a timeout as timeout=")
        deadline = time.monotonic() + timeout
        while True:
            found = self.get(ref)
            problem = "it does not exist"
            if found is not None:
                try:
                    if result := predicate(found):
                        return found
                    problem = f"the predicate returned {result!r}"
                except Exception as error:
                    problem = f"the predicate raised {error!r}"
            if time.monotonic() >= deadline:
                raise _timeout_error(ref, timeout, problem, found)
            time.sleep(POLL_INTERVAL_SECONDS)

    def until_gone(
        self, ref: Mapping[str, Any], *, timeout: float = DEFAULT_TIMEOUT_SECONDS
    ) -> None:
        """Waits until an object does not exist."""
        __tracebackhide__ = True
        deadline = time.monotonic() + timeout
        while (found := self.get(ref)) is not None:
            if time.monotonic() >= deadline:
                raise _timeout_error(ref, timeout, "it still exists", found)
            time.sleep(POLL_INTERVAL_SECONDS)

    def get(self, ref: Mapping[str, Any]) -> Object | None:
        """Returns an object, or None. Faults and the request log do not see this read."""
        __tracebackhide__ = True
        if not isinstance(ref, Mapping):
            raise TypeError(f"expected a manifest as a dict, not {type(ref).__name__}")
        metadata = ref.get("metadata", {})
        found: Object | None = self._post(
            "get",
            api_version=ref.get("apiVersion"),
            kind=ref.get("kind"),
            namespace=metadata.get("namespace"),
            name=metadata.get("name"),
        ).get("object")
        return found

    def advance_time(self, seconds: float, *, timeout: float = 60) -> None:
        """Advances the time of simulated workloads."""
        __tracebackhide__ = True
        self._post("advance-time", ms=_to_ms(seconds), timeout_ms=_to_ms(timeout))

    def inject(self, rule: Mapping[str, Any]) -> Fault:
        """Adds a fault rule, which has the same fields as in a rule file.

        cluster.inject({"match": {"verb": "create"}, "action": {"type": "error", "code": 500}})
        """
        __tracebackhide__ = True
        return Fault(self._server, _call(self._server, "POST", "faults", rule)["id"])

    def script_exec(self, rule: Mapping[str, Any]) -> None:
        """Sets the output and the exit code of a command in a simulated Pod."""
        __tracebackhide__ = True
        _call(self._server, "POST", "exec-rules", rule)

    def requests(self, **match: str | int | bool | Sequence[str]) -> list[Object]:
        """Returns the logged requests, oldest first, as in `requests(verb="create", code=403)`."""
        __tracebackhide__ = True
        query = {
            name: json.dumps(value) if isinstance(value, bool) else value
            for name, value in _to_camel_case(match).items()
        }
        route = f"requests?{urlencode(query, doseq=True)}"
        return list(_call(self._server, "GET", route)["items"])

    def set_pod_behavior(
        self, name: str, behavior: str | Mapping[str, Any], *, namespace: str = "default"
    ) -> None:
        """Replaces the behavior of a simulated Pod, for example with `crash-loop`."""
        __tracebackhide__ = True
        self._post("set-pod-behavior", namespace=namespace, name=name, behavior=behavior)

    def fail_pod(self, name: str, *, namespace: str = "default", **failure: str | int) -> None:
        """Ends a Pod in the phase Failed, as in `fail_pod("web", exit_code=137)`."""
        __tracebackhide__ = True
        self._post("fail-pod", namespace=namespace, name=name, **failure)

    def stop_node(self, name: str) -> None:
        """Makes a simulated Node unreachable."""
        __tracebackhide__ = True
        self._post("stop-node", name=name)

    def start_node(self, name: str) -> None:
        """Brings back a Node that `stop_node` took down."""
        __tracebackhide__ = True
        self._post("start-node", name=name)

    def kubeconfig_for(self, service_account: str, *, namespace: str = "default") -> Path:
        """Returns the path of a kubeconfig with the permissions of an existing ServiceAccount."""
        path = f"/api/v1/namespaces/{quote(namespace)}/serviceaccounts/{quote(service_account)}"
        request = {"spec": {"expirationSeconds": 24 * 3600}}
        token = self._server.request("POST", f"{path}/token", request)["status"]["token"]
        ca = self._server.read_kubeconfig_field("certificate-authority-data")
        name = "frontdesk"
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [
                {"name": name, "cluster": {"server": self.url, "certificate-authority-data": ca}}
            ],
            "users": [{"name": name, "user": {"token": token}}],
            "contexts": [
                {"name": name, "context": {"cluster": name, "user": name, "namespace": namespace}}
            ],
            "current-context": name,
        }
        file = self._server.directory / f"kubeconfig-{namespace}.{service_account}"
        file.touch(mode=0o600)
        file.write_text(json.dumps(config))
        return file

    def diagnosis(self) -> list[str]:
        """Describes recent rejections, Pods that are not ready, and rules that never matched."""
        return list(_call(self._server, "GET", "diagnosis")["lines"])

    def unmatched_rules(self) -> list[Object]:
        """Returns the fault rules that have not affected any request."""
        return list(_call(self._server, "GET", "unmatched-rules")["items"])

    def console_link(self, title: str | None = None, error: str = "") -> str:
        """Returns a link to the web console that works once. With a title, it shows a failure."""
        failure = {} if title is None else {"title": title, "error": error}
        return str(self._post("console-link", **failure)["url"])

    def failure_report(self, title: str, error: str = "") -> str:
        """Returns one HTML page with the failure, the requests and their changes."""
        return str(self._post("failure-report", title=title, error=error)["html"])

    def _post(self, route: str, **fields: object) -> Any:
        __tracebackhide__ = True
        return _call(self._server, "POST", route, _to_camel_case(fields))


def _timeout_error(
    ref: Mapping[str, Any], timeout: float, problem: str, found: Object | None
) -> ClusterError:
    message = f"waited {timeout:g} s for {ref['kind']} {ref['metadata']['name']}, but {problem}"
    if found is None:
        return ClusterError(message)
    found["metadata"].pop("managedFields", None)
    # The status comes first, because a long object is cut off.
    shown = {name: found[name] for name in sorted(found, key=lambda name: name != "status")}
    return ClusterError(f"{message}:\n{json.dumps(shown, indent=2)[:MAX_REPORTED_CHARACTERS]}")
