#!/usr/bin/env bash
# Installs packages from conda-forge into a new folder.
#
#     scripts/conda-create.sh PREFIX SPEC...
#
# Debian 12 has no conda client. Without one, this uses py-rattler, the conda project's library on PyPI.
set -euo pipefail
[ $# -ge 2 ] || { echo "usage: scripts/conda-create.sh PREFIX SPEC..." >&2; exit 2; }
prefix=$(realpath -m "$1")
shift
cd "$(dirname "$0")/.."

for client in micromamba mamba conda; do
  if command -v $client >/dev/null; then
    exec $client create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$@"
  fi
done

version=0.28.0
venv=target/tools/py-rattler-$version
if ! $venv/bin/python -c 'import rattler' 2>/dev/null; then
  python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null || {
    echo "Installing from conda-forge needs micromamba, mamba, conda, or Python 3.10 or later with venv." >&2
    exit 1
  }
  echo "Installing from PyPI: py-rattler $version"
  python3 -m venv --clear $venv
  $venv/bin/pip install --quiet --disable-pip-version-check --only-binary :all: py-rattler==$version
fi

exec $venv/bin/python - "$prefix" "$@" <<'PYTHON'
import asyncio
import sys

from rattler import Gateway, MatchSpec, SourceConfig, VirtualPackage, install, solve


async def create(prefix, *specs):
    # Not every mirror has the sharded index.
    gateway = Gateway(default_config=SourceConfig(sharded_enabled=False))
    specs = [MatchSpec(spec) for spec in specs]
    records = await solve(["conda-forge"], specs, gateway, virtual_packages=VirtualPackage.detect())
    await install(records, prefix, show_progress=False)


asyncio.run(create(*sys.argv[1:]))
PYTHON
