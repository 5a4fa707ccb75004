"""Packs dist/executable and the pytest plugin into a wheel for this platform, in dist/.

The format is https://packaging.python.org/en/latest/specifications/binary-distribution-format/.
"""

import base64
import hashlib
import json
import platform
import re
import sys
import sysconfig
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

ROOT = Path(__file__).resolve().parent.parent
BUILT = ROOT / "dist" / "executable"
EXECUTABLE = BUILT / ("frontdesk.exe" if sys.platform == "win32" else "frontdesk")
LICENSES = ("LICENSE", "NOTICE", "THIRD_PARTY_LICENSES")
DESCRIPTION = """\
frontdesk is a Kubernetes API server in one process. It needs no containers and no Node.js.

This package has the `frontdesk` command and a pytest plugin. A test that names the `cluster`
fixture gets a cluster in its initial state, which Kubernetes clients reach by default:

```python
def test_settings(cluster):
    settings = cluster.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}})
    cluster.until(settings)
```"""


def platform_tag() -> str:
    machine = platform.machine()
    if platform.system() == "Darwin":
        # Node.js needs macOS 13.5, and a tag can name only a major version.
        return f"macosx_14_0_{machine}"
    if platform.libc_ver()[0] != "glibc":
        return re.sub(r"[-.]", "_", sysconfig.get_platform())
    # lmdb needs a newer glibc, but only a server with its data on disk loads it.
    minor = max(int(found) for found in re.findall(rb"GLIBC_2\.(\d+)", EXECUTABLE.read_bytes()))
    return f"manylinux_2_{minor}_{machine}"


def record_line(name: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(content)}\n"


def main() -> None:
    manifest = json.loads((ROOT / "package.json").read_text("utf-8"))
    prefix = f"frontdesk-{manifest['version']}"
    tag = f"py3-none-{platform_tag()}"
    metadata = [
        "Metadata-Version: 2.4",
        "Name: frontdesk",
        f"Version: {manifest['version']}",
        "Summary: A Kubernetes API server for tests, with a pytest fixture",
        f"License-Expression: {manifest['license']}",
        *(f"License-File: {name}" for name in LICENSES),
        "Classifier: Framework :: Pytest",
        "Requires-Python: >=3.15",
        "Description-Content-Type: text/markdown",
        "",
        DESCRIPTION,
    ]
    wheel = ["Wheel-Version: 1.0", "Generator: frontdesk", "Root-Is-Purelib: false", f"Tag: {tag}"]
    info = f"{prefix}.dist-info"
    script = f"{prefix}.data/scripts/{EXECUTABLE.name}"
    sources = sorted(path for path in (ROOT / "python" / "frontdesk").iterdir() if path.is_file())
    files = {
        **{f"frontdesk/{path.name}": path.read_bytes() for path in sources},
        script: EXECUTABLE.read_bytes(),
        **{f"{info}/licenses/{name}": (BUILT / name).read_bytes() for name in LICENSES},
        f"{info}/METADATA": "\n".join([*metadata, ""]).encode(),
        f"{info}/WHEEL": "\n".join([*wheel, ""]).encode(),
        f"{info}/entry_points.txt": b"[pytest11]\nfrontdesk = frontdesk.plugin\n",
    }
    record = "".join(record_line(name, content) for name, content in files.items())
    files[f"{info}/RECORD"] = f"{record}{info}/RECORD,,\n".encode()

    target = ROOT / "dist" / f"{prefix}-{tag}.whl"
    # With one wheel in dist/, `pip install dist/*.whl` is unambiguous.
    for earlier in target.parent.glob("frontdesk-*.whl"):
        earlier.unlink()
    with ZipFile(target, "w") as archive:
        for name, content in files.items():
            entry = ZipInfo(name)
            entry.external_attr = (0o100755 if name == script else 0o100644) << 16
            archive.writestr(entry, content, ZIP_DEFLATED)
    print(target.relative_to(ROOT).as_posix())


if __name__ == "__main__":
    main()
