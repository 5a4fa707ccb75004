"""Converts the objects of Kubernetes clients to manifests."""

import re
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from ._server import Server

Object = dict[str, Any]


def to_manifest(server: Server, source: object) -> Object:
    """Takes a dict, or an object of the official client, its dynamic client or kr8s."""
    __tracebackhide__ = True
    if isinstance(source, Mapping):
        return dict(source)
    # The to_dict() of the official client's models has Python's field names.
    if hasattr(type(source), "attribute_map"):
        manifest: Object = _to_json(source)
        is_typed = "apiVersion" in manifest and "kind" in manifest
        return manifest if is_typed else {**_find_type(server, type(source).__name__), **manifest}
    if callable(to_dict := getattr(source, "to_dict", None)):
        return dict(to_dict())
    raise TypeError(f"expected a manifest as a dict, not {type(source).__name__}")


def _to_json(value: Any) -> Any:
    if names := getattr(type(value), "attribute_map", None):
        value = {json_name: getattr(value, name) for name, json_name in names.items()}
    if isinstance(value, Mapping):
        return {name: _to_json(field) for name, field in value.items() if field is not None}
    if isinstance(value, list):
        return [_to_json(item) for item in value]
    return value.isoformat() if isinstance(value, datetime) else value


def _find_type(server: Server, model: str) -> Object:
    """The items of a list, and new models, have their type only in a name such as V1Deployment."""
    __tracebackhide__ = True
    if parts := re.fullmatch(r"([A-Z][a-z]+)?(V\d+(?:(?:alpha|beta)\d+)?)([A-Z]\w+)", model):
        group, version, kind = (parts[1] or "").lower(), parts[2].lower(), parts[3]
        groups = server.request("GET", "/apis")["groups"]
        paths = {"core/v1": "/api/v1"} | {
            each["groupVersion"]: f"/apis/{each['groupVersion']}"
            for served in groups
            for each in served["versions"]
        }
        for name, path in paths.items():
            if name.startswith(group) and name.endswith(f"/{version}"):
                found = server.request("GET", path)
                if any(
                    each["kind"] == kind and "/" not in each["name"] for each in found["resources"]
                ):
                    return {"apiVersion": found["groupVersion"], "kind": kind}
    raise TypeError(f"set api_version and kind of the {model}")
