"""Installs or downloads the wheels in `wheels.lock`.

It needs neither pip nor venv, which a stock Debian lacks: pip can run from its own wheel.
"""

from __future__ import annotations

import argparse
import hashlib
import importlib.util
import os
import platform
import shutil
import subprocess
import sys
import urllib.request
from pathlib import Path

HERE = Path(__file__).parent
PYTHON_MINORS = range(9, 15)
PIP_WHEEL = "pip-25.3-py3-none-any.whl"
PIP_FOLDER = (
    "https://files.pythonhosted.org/packages/44/3c/d717024885424591d5376220b5e836c2d5293ce2011523c9de23ff7bf068"
)
PIP_SHA256 = "9655943313a94722b7774661c21049070f6bbb0a1516bf02f7c8d5d9201514cd"


def install(folder: Path, wheels: Path | None, has_gpu: bool) -> None:
    if sys.version_info.minor not in PYTHON_MINORS:
        versions = f"3.{PYTHON_MINORS[0]} to 3.{PYTHON_MINORS[-1]}"
        sys.exit(f"it needs Python {versions}, but {sys.executable} is {platform.python_version()}")

    groups = groups_for(sys.version_info.minor)
    if has_gpu and (wheels is None or any(wheels.glob("nvidia_cublas*"))):
        groups.append("cuda")

    # The node runs as another user.
    os.umask(0o022)
    packages = str(folder / "packages")
    source = ["--no-index", "--find-links", str(wheels)] if wheels else []
    run_pip(find_pip(wheels), groups, "install", "--target", packages, "--no-compile", *source)

    # This checks that the libraries load, and compiles only the modules that the engine imports.
    subprocess.run([sys.executable, "-I", "-S", str(HERE), "--packages", packages], check=True)
    shutil.copyfile(HERE / "wheels.lock", folder / "wheels.lock")
    (folder / "interpreter").write_text(os.path.realpath(sys.executable))


def download(folder: Path, has_gpu: bool) -> None:
    """Downloads the wheels for Linux on this machine's architecture, for every version of Python."""
    machine = "aarch64" if platform.machine().lower() in ("aarch64", "arm64") else "x86_64"
    platforms = [f"--platform=manylinux{glibc}_{machine}" for glibc in ("_2_28", "_2_27", "2014")]
    pip = find_pip(None)
    for minor in PYTHON_MINORS:
        groups = groups_for(minor)
        if minor == PYTHON_MINORS[0]:
            groups += ["pip", "cuda"] if has_gpu else ["pip"]
        run_pip(pip, groups, "download", "--dest", str(folder), f"--python-version=3.{minor}", *platforms)


def groups_for(minor: int) -> list[str]:
    return ["all", "from-3.11" if minor >= 11 else "before-3.11"]


def find_pip(wheels: Path | None) -> list[str]:
    """Returns the interpreter's arguments that start pip."""
    if importlib.util.find_spec("pip"):
        return ["-m", "pip"]

    if wheels:
        content = (wheels / PIP_WHEEL).read_bytes()
    else:
        try:
            with urllib.request.urlopen(f"{PIP_FOLDER}/{PIP_WHEEL}", timeout=180) as response:
                content = response.read()
        except OSError as error:
            sys.exit(f"cannot download pip from PyPI: {error}. To use a mirror, install python3-pip first.")
    if hashlib.sha256(content).hexdigest() != PIP_SHA256:
        sys.exit(f"{PIP_WHEEL} has the wrong hash")

    (HERE / PIP_WHEEL).write_bytes(content)
    return [str(HERE / PIP_WHEEL / "pip")]


def run_pip(pip: list[str], groups: list[str], *arguments: str) -> None:
    sections = [section.split("]", 1) for section in (HERE / "wheels.lock").read_text().split("\n[")[1:]]
    requirements = HERE / "requirements.txt"
    requirements.write_text("\n".join(lines for group, lines in sections if group in groups))

    pinned = ["--require-hashes", "--no-deps", "--only-binary=:all:", "--requirement", str(requirements)]
    quiet = ["--quiet", "--disable-pip-version-check", "--no-cache-dir"]
    # /tmp can be too small for cuBLAS.
    environment = {**os.environ, "TMPDIR": str(HERE), "PIP_ROOT_USER_ACTION": "ignore", "PIP_USER": "0"}
    subprocess.run([sys.executable, "-I", *pip, *arguments, *pinned, *quiet], check=True, env=environment)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("action", choices=["install", "download"])
    parser.add_argument("folder", type=Path)
    parser.add_argument("--wheels", type=Path)
    parser.add_argument("--gpu", action="store_true")
    args = parser.parse_args()

    try:
        if args.action == "install":
            install(args.folder, args.wheels, args.gpu)
        else:
            download(args.folder, args.gpu)
    except subprocess.CalledProcessError as error:
        sys.exit(f"Python exited with status {error.returncode}")
    except OSError as error:
        sys.exit(str(error))


main()
