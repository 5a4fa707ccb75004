"""The test controls of a running server. All durations are in seconds."""

import asyncio
import inspect
import json
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode

from ._objects import Object, to_manifest
from ._server import ClusterError, Server

__all__ = ["Cluster", "ClusterError", "Fault"]

# Returns what is wrong with the state of an object, or None if the wait is over.
Check = Callable[[Object | None], str | None]

DEFAULT_TIMEOUT_SECONDS = 10.0
POLL_INTERVAL_SECONDS = 0.02
MAX_REPORTED_CHARACTERS = 2000
# The server's errors use the names of the JavaScript library.
PYTHON_NAMES = {
    "the option simulatedNodes (--simulated-nodes)": "the setting frontdesk_simulated_nodes",
    "advanceTime()": "advance_time()",
    "failPod()": "fail_pod()",
    "scriptExec()": "script_exec()",
    "setPodBehavior()": "set_pod_behavior()",
    "startNode()": "start_node()",
    "stopNode()": "stop_node()",
}


def _to_ms(seconds: float) -> int:
    __tracebackhide__ = True
    if isinstance(seconds, str) or seconds < 0:
        raise ClusterError(f"expected a number of seconds from 0, not {seconds!r}")
    return round(seconds * 1000)


def _to_camel_case(fields: Mapping[str, object]) -> Object:
    def convert(name: str) -> str:
        first, *rest = name.split("_")
        return first + "".join(word.title() for word in rest)

    return {convert(name): value for name, value in fields.items() if value is not None}


def _call(server: Server, method: str, route: str, body: object = None, wait: float = 0) -> Any:
    __tracebackhide__ = True
    try:
        return server.request(method, f"/test-controls/v1/{route}", body, wait)
    except ClusterError as error:
        message, code = str(error), error.code
    names = {**PYTHON_NAMES, "exitCode": "exit_code"} if route == "fail-pod" else PYTHON_NAMES
    for name, python_name in names.items():
        message = message.replace(name, python_name)
    # The frames of the HTTP request would only bury the server's message.
    raise ClusterError(message, code)


class Fault:
    """A rule that `Cluster.inject` added. As a context manager, it is removed at the end."""

    def __init__(self, server: Server, rule_id: int) -> None:
        self._server = server
        self._id = rule_id
        self._route = f"faults/{rule_id}"

    @property
    def count(self) -> int:
        """The number of requests that the rule has affected."""
        if self._is_removed():
            return self._server.removed_fault_counts[self._id]
        return int(_call(self._server, "GET", self._route)["count"])

    def applied(self, count: int = 1, *, timeout: float = DEFAULT_TIMEOUT_SECONDS) -> None:
        """Waits until the rule has affected `count` requests."""
        __tracebackhide__ = True
        if not self._is_removed():
            body = {"count": count, "timeoutMs": _to_ms(timeout)}
            _call(self._server, "POST", f"{self._route}/applied", body, timeout)
        elif self.count < count:
            progress = f"rule {self._id} was applied {self.count} of {count} times"
            raise ClusterError(f"{progress} before it was removed")

    async def applied_async(
        self, count: int = 1, *, timeout: float = DEFAULT_TIMEOUT_SECONDS
    ) -> None:
        """Like `applied`, but lets the event loop run."""
        __tracebackhide__ = True
        await asyncio.to_thread(self.applied, count, timeout=timeout)

    def release(self) -> None:
        """Lets the held requests continue."""
        if not self._is_removed():
            _call(self._server, "POST", f"{self._route}/release", {})

    def remove(self) -> None:
        if not self._is_removed():
            removed = _call(self._server, "DELETE", self._route)
            self._server.removed_fault_counts[self._id] = removed["count"]

    def _is_removed(self) -> bool:
        return self._id in self._server.removed_fault_counts

    def __enter__(self) -> Fault:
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
        faults = _call(self._server, "GET", "faults")["items"]
        self._post("reset")
        self._server.removed_fault_counts.update({each["id"]: each["count"] for each in faults})

    def settled(self, *, quiet: float = 0.2, timeout: float = DEFAULT_TIMEOUT_SECONDS) -> None:
        """Waits until nothing has been written for `quiet` seconds."""
        __tracebackhide__ = True
        body = {"quietMs": _to_ms(quiet), "timeoutMs": _to_ms(timeout)}
        _call(self._server, "POST", "settled", body, quiet + timeout)

    async def settled_async(
        self, *, quiet: float = 0.2, timeout: float = DEFAULT_TIMEOUT_SECONDS
    ) -> None:
        """Like `settled`, but lets the event loop run."""
        __tracebackhide__ = True
        await asyncio.to_thread(self.settled, quiet=quiet, timeout=timeout)

    def until(
        self,
        ref: object,
        predicate: Callable[[Object], object] = bool,
        *,
        timeout: float = DEFAULT_TIMEOUT_SECONDS,
    ) -> Object:
        """Waits until an object exists and satisfies `predicate`, and returns it as a dict.

        `ref` is a client's object, or a dict with `apiVersion`, `kind` and `metadata.name`. An
        exception in `predicate`, such as the KeyError of a missing status, counts as false.

            cluster.until(job, lambda job: job["status"]["succeeded"] == 1)
        """
        __tracebackhide__ = True
        return self._wait(ref, _satisfies(predicate), timeout)

    async def until_async(
        self,
        ref: object,
        predicate: Callable[[Object], object] = bool,
        *,
        timeout: float = DEFAULT_TIMEOUT_SECONDS,
    ) -> Object:
        """Like `until`, but lets the event loop run."""
        __tracebackhide__ = True
        return await self._wait_async(ref, _satisfies(predicate), timeout)

    def until_gone(self, ref: object, *, timeout: float = DEFAULT_TIMEOUT_SECONDS) -> None:
        """Waits until an object does not exist."""
        __tracebackhide__ = True
        self._wait(ref, _is_gone, timeout)

    async def until_gone_async(
        self, ref: object, *, timeout: float = DEFAULT_TIMEOUT_SECONDS
    ) -> None:
        """Like `until_gone`, but lets the event loop run."""
        __tracebackhide__ = True
        await self._wait_async(ref, _is_gone, timeout)

    def _wait(self, ref: object, check: Check, timeout: float) -> Object:
        __tracebackhide__ = True
        manifest = to_manifest(self._server, ref)
        deadline = time.monotonic() + timeout
        while problem := check(found := self.get(manifest)):
            if time.monotonic() >= deadline:
                raise _timeout_error(manifest, timeout, problem, found, self.diagnosis())
            time.sleep(POLL_INTERVAL_SECONDS)
        return found or {}

    async def _wait_async(self, ref: object, check: Check, timeout: float) -> Object:
        """Only the reads run in a thread, so that the wait can be canceled."""
        __tracebackhide__ = True
        manifest = to_manifest(self._server, ref)
        deadline = time.monotonic() + timeout
        while problem := check(found := await asyncio.to_thread(self.get, manifest)):
            if time.monotonic() >= deadline:
                raise _timeout_error(manifest, timeout, problem, found, self.diagnosis())
            await asyncio.sleep(POLL_INTERVAL_SECONDS)
        return found or {}

    def get(self, ref: object) -> Object | None:
        """Returns an object, or None. Faults and the request log do not see this read."""
        __tracebackhide__ = True
        manifest = to_manifest(self._server, ref)
        metadata = manifest.get("metadata", {})
        found: Object | None = self._post(
            "get",
            api_version=manifest.get("apiVersion"),
            kind=manifest.get("kind"),
            namespace=metadata.get("namespace"),
            name=metadata.get("name"),
        ).get("object")
        return found

    def apply(self, manifest: object) -> Object:
        """Creates or updates an object with a forced server-side apply, and returns it.

        Faults and the request log do not see this write.
        """
        __tracebackhide__ = True
        body = to_manifest(self._server, manifest)
        # An object that was read from the server has this field, which an apply may not have.
        metadata = {**body.get("metadata", {})}
        metadata.pop("managedFields", None)
        return dict(_call(self._server, "POST", "apply", {**body, "metadata": metadata})["object"])

    def advance_time(self, seconds: float, *, timeout: float = 60) -> None:
        """Advances the time of simulated workloads."""
        __tracebackhide__ = True
        body = {"ms": _to_ms(seconds), "timeoutMs": _to_ms(timeout)}
        # The timeout applies to each timer, and their number grows with the time.
        _call(self._server, "POST", "advance-time", body, timeout + seconds)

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

    def unused_exec_rules(self) -> list[Object]:
        """Returns the rules of `script_exec` that have not answered any command."""
        return list(_call(self._server, "GET", "unmatched-rules")["execRules"])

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


def _satisfies(predicate: Callable[[Object], object]) -> Check:
    __tracebackhide__ = True
    if not callable(predicate):
        raise TypeError(f"expected a predicate, not {predicate!r}; pass a timeout as timeout=")
    if inspect.iscoroutinefunction(predicate):
        raise TypeError("the predicate cannot be async, because a coroutine always counts as true")

    def check(found: Object | None) -> str | None:
        if found is None:
            return "it does not exist"
        try:
            result = predicate(found)
            return None if result else f"the predicate returned {result!r}"
        except Exception as error:
            return f"the predicate raised {error!r}"

    return check


def _is_gone(found: Object | None) -> str | None:
    return None if found is None else "it still exists"


def _timeout_error(
    ref: Object, timeout: float, problem: str, found: Object | None, diagnosis: list[str]
) -> ClusterError:
    heading = f"waited {timeout:g} s for {ref['kind']} {ref['metadata']['name']}, but {problem}"
    message = "\n  ".join([heading, *diagnosis])
    if found is None:
        return ClusterError(message)
    found["metadata"].pop("managedFields", None)
    # The status comes first, because a long object is cut off.
    shown = {name: found[name] for name in sorted(found, key=lambda name: name != "status")}
    return ClusterError(f"{message}\n{json.dumps(shown, indent=2)[:MAX_REPORTED_CHARACTERS]}")
