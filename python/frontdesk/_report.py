"""Writes the report of a failed test into the directory of FRONTDESK_REPORT_DIR."""

import re
import secrets
from pathlib import Path

from ._cluster import Cluster
from ._server import ClusterError

# A longer text could exceed the server's limit for a request body.
MAX_ERROR_LENGTH = 100_000


def write_report(directory: Path, cluster: Cluster, title: str, error: str) -> str:
    """Returns the report's path or a warning. It raises nothing that would hide the failure."""
    # Parallel workers share the directory, and long titles can start with the same words.
    name = f"{re.sub(r'[^A-Za-z0-9]+', '-', title)[-80:].strip('-')}-{secrets.token_hex(3)}"
    path = directory / f"{name}.html"
    partial = directory / f"{name}.tmp"
    try:
        # pytest prints the failed assertion at the end of its text.
        html = cluster.failure_report(title, error[-MAX_ERROR_LENGTH:])
        directory.mkdir(parents=True, exist_ok=True)
        try:
            partial.write_text(html, encoding="utf-8")
            partial.replace(path)
        finally:
            partial.unlink(missing_ok=True)
    except (ClusterError, OSError) as problem:
        return f"warning: cannot write the report {path}: {problem}"
    return str(path)
