"""Rewrites the hashes in `wheels.lock` from PyPI. Run it after changing a version there."""

import re
import urllib.request
from pathlib import Path

LOCK = Path(__file__).with_name("wheels.lock")
TAGS = r"(?:py3-none|cp3\d+-abi3|cp3\d+-cp3(?:9|1[0-4]))-(?:any|manylinux[\w.]+(?:x86_64|aarch64))"


def pinned(requirement: re.Match[str]) -> str:
    name, version = requirement.groups()
    with urllib.request.urlopen(f"https://pypi.org/simple/{name}/") as response:
        hashes = re.findall(rf"-{re.escape(version)}-{TAGS}\.whl#sha256=(\w+)", response.read().decode())
    if not hashes:
        raise SystemExit(f"{name} {version} has no wheels for Linux")
    return " \\\n    --hash=sha256:".join([f"{name}=={version}", *sorted(hashes)])


LOCK.write_text(re.sub(r"([\w-]+)==(\S+)(?: \\\n +--hash=\S+)*", pinned, LOCK.read_text()))
