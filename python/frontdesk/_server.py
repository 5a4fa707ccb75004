"""Runs `frontdesk serve` as a child process, and sends requests to it as the administrator."""

import base64
import json
import os
import re
import shutil
import ssl
import subprocess
import threading
from collections.abc import Sequence
from http.client import HTTPException, HTTPSConnection
from importlib import metadata
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

START_TIMEOUT_SECONDS = 120
STOP_TIMEOUT_SECONDS = 10
REQUEST_TIMEOUT_SECONDS = 120
MAX_WAIT_SECONDS = 24 * 3600
MAX_LOG_LINES = 20
# Other FRONTDESK_ variables are meant for the user's own server, and can name its store or files.
IGNORED_VARIABLE = re.compile(
    "FRONTDESK_(?!SIMULAT|POD_BEHAVIOR_|WATCH_LAG|TEST_RULES_|KUBERNETES_VERSION$)"
)


class ClusterError(Exception):
    """The server did not start, rejected a request, or a wait timed out."""

    def __init__(self, message: str, code: int | None = None) -> None:
        super().__init__(message)
        self.code = code
        """The HTTP status code, if the server rejected a request."""


def find_executable() -> str:
    """Prefers the wheel's own executable, because a virtual environment need not be on PATH."""
    if chosen := os.environ.get("FRONTDESK_EXECUTABLE"):
        return chosen
    try:
        files = metadata.files("frontdesk") or []
    except metadata.PackageNotFoundError:
        files = []
    for file in files:
        if file.name in ("frontdesk", "frontdesk.exe") and Path(file.locate()).is_file():
            return str(Path(file.locate()).resolve())
    if found := shutil.which("frontdesk"):
        return found
    raise ClusterError("cannot find the frontdesk command: set FRONTDESK_EXECUTABLE")


class Server:
    """An in-memory server. It exits when its standard input closes, even if pytest is killed."""

    def __init__(self, directory: Path, flags: Sequence[str], cwd: Path) -> None:
        self.directory = directory
        self.removed_fault_counts: dict[int, int] = {}
        """The final count of each fault rule that the server no longer has, by its ID."""
        self._log = directory / "server.log"
        command = [
            find_executable(),
            "serve",
            "--in-memory",
            "--secure-port=0",
            "--enable-test-controls",
            "--ready-format=json",
            "--exit-with-stdin",
            f"--data-dir={directory / 'data'}",
            *flags,
        ]
        env = {name: text for name, text in os.environ.items() if not IGNORED_VARIABLE.match(name)}
        try:
            with self._log.open("wb") as log:
                # In its own session, the server outlives Ctrl-C until the fixtures are torn down.
                self._process = subprocess.Popen(
                    command,
                    cwd=cwd,
                    env=env,
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE,
                    stderr=log,
                    start_new_session=True,
                )
        except OSError as error:
            raise ClusterError(f"cannot run {command[0]}: {error.strerror}") from None
        try:
            ready = self._read_ready_line()
            self.url: str = ready["url"]
            self.kubeconfig = Path(ready["kubeconfig"])
            self._tls = self._create_tls_context()
        except BaseException:
            self.stop()
            raise

    def request(self, method: str, path: str, body: object = None, wait: float = 0) -> Any:
        """Returns the decoded response. It uses no proxy, whatever the environment says.

        `wait` is the time for which the request asks the server to wait.
        """
        timeout = REQUEST_TIMEOUT_SECONDS + min(wait, MAX_WAIT_SECONDS)
        connection = HTTPSConnection(urlsplit(self.url).netloc, timeout=timeout, context=self._tls)
        headers = {"Content-Type": "application/json", "User-Agent": "frontdesk-pytest"}
        content = None if body is None else json.dumps(body)
        try:
            connection.request(method, path, content, headers)
            response = connection.getresponse()
            result = json.loads(response.read())
        except (OSError, HTTPException) as error:
            raise ClusterError(f"cannot reach frontdesk: {error}\n{self._read_log()}") from None
        finally:
            connection.close()
        if response.status >= 400:
            raise ClusterError(result["message"], response.status)
        return result

    def read_kubeconfig_field(self, name: str) -> str:
        """Returns a base64 field. The standard library has no YAML parser."""
        found = re.search(rf"{name}\W+([\w+/=]+)", self.kubeconfig.read_text("utf-8"))
        if found is None:
            raise ClusterError(f"{self.kubeconfig} has no {name}")
        return found[1]

    def is_running(self) -> bool:
        return self._process.poll() is None

    def stop(self) -> None:
        try:
            self._process.communicate(timeout=STOP_TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.communicate()

    def _read_ready_line(self) -> Any:
        assert self._process.stdout is not None
        timer = threading.Timer(START_TIMEOUT_SECONDS, self._process.kill)
        timer.start()
        try:
            return json.loads(self._process.stdout.readline())
        except ValueError:
            raise ClusterError(f"frontdesk did not start:\n{self._read_log()}") from None
        finally:
            timer.cancel()

    def _read_log(self) -> str:
        return "\n".join(self._log.read_text("utf-8", "replace").splitlines()[-MAX_LOG_LINES:])

    def _create_tls_context(self) -> ssl.SSLContext:
        def decode(name: str) -> str:
            return base64.b64decode(self.read_kubeconfig_field(name)).decode()

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(cadata=decode("certificate-authority-data"))
        # The ssl module reads a client certificate only from a file.
        credential = self.directory / "admin.pem"
        credential.touch(mode=0o600)
        credential.write_text(decode("client-certificate-data") + decode("client-key-data"))
        context.load_cert_chain(credential)
        return context
