#!/usr/bin/env bash
# Checks the formatting of the scripts outside web/ and lints them, with Biome, ShellCheck and Ruff.
# With --fix, formats them instead. New files are included by default.
set -euo pipefail
cd "$(dirname "$0")/.."
PATH=$PWD/target/tools/bin:$PWD/target/python/bin:$PWD/web/node_modules/.bin:$PATH

files() {
  find .ci bench docs monitoring packaging scripts tests -type f \( "$@" \) |
    grep --invert-match --line-regexp --fixed-strings --file .config/lint-exceptions.txt
}
mapfile -t javascript < <(files -name '*.mjs' -o -name '*.js')
mapfile -t shell < <(files -name '*.sh' -o -path .ci/run)
mapfile -t python < <(files -name '*.py')

if [ "${1:-}" = --fix ]; then
  biome check --config-path .config/biome.json --write "${javascript[@]}"
  ruff format --config .config/ruff.toml "${python[@]}"
  exit
fi
biome check --config-path .config/biome.json --error-on-warnings "${javascript[@]}"
shellcheck "${shell[@]}"
ruff format --config .config/ruff.toml --check "${python[@]}"
ruff check --config .config/ruff.toml "${python[@]}"
