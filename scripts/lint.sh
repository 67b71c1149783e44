#!/usr/bin/env bash
# Checks formatting, lints, types and licences, fastest first, or only some groups. With --fix, formats the scripts.
#
# The group `advisories` needs the internet, and `workflows` another tool, so they run only if they are named.
#
#     scripts/lint.sh [scripts|web|rust|advisories|workflows]... | --fix
set -euo pipefail
cd "$(dirname "$0")/.."
source scripts/steps.sh

# The scripts outside web/. New files are included by default.
files() {
  find .ci bench clients crates/speech/python docs monitoring packaging scripts tests -type f \( "$@" \) |
    grep --invert-match --line-regexp --fixed-strings --file .config/lint-exceptions.txt
}
mapfile -t javascript < <(files -name '*.mjs' -o -name '*.js')
mapfile -t shell < <(files -name '*.sh' -o -path .ci/run)
mapfile -t python < <(files -name '*.py')

check_scripts() {
  biome check --config-path .config/biome.json --error-on-warnings "${javascript[@]}" &&
    shellcheck --external-sources "${shell[@]}" &&
    ruff format --config .config/ruff.toml --check "${python[@]}" &&
    ruff check --config .config/ruff.toml "${python[@]}" &&
    mypy --config-file clients/python/pyproject.toml clients/python/src &&
    mypy --strict --ignore-missing-imports --no-site-packages --cache-dir target/mypy crates/speech/python
}

# Building the binary also builds the web UI, and routes.json.br is the last output.
is_web_built() {
  local output=web/dist/routes.json.br
  [ -s $output ] &&
    [ -z "$(find web/* monitoring \( -path web/dist -o -path web/node_modules \) -prune -o -newer $output -print -quit)" ]
}

check_web() {
  for script in format:check types:check typecheck lint build size; do
    if [ "$script" = build ] && is_web_built; then continue; fi
    npm --prefix web run --silent "$script" || return
  done
}

# Lists the dependencies of the selected packages, with their features.
dependencies() { cargo tree --locked --prefix none --format '{p} {f}' "$@" | sed 's/ (\*)//' | sort -u; }

check_features() {
  if dependencies --package reelmesh --no-default-features --edges normal,build |
    grep -E '^(catalog|gstreamer|openraft|sled|landlock|seccompiler)[ -]' >&2; then
    echo "The client-only build must not depend on these crates. Put them behind the server feature." >&2
    return 1
  fi
  if comm -23 <(dependencies --workspace "${server[@]}") <(dependencies --package workspace-features) |
    grep -vE '^(bench|reelmesh|xtask) |^$' >&2; then
    echo "Add these dependencies or features to crates/workspace-features/Cargo.toml." >&2
    return 1
  fi
}

# CI compiles everything through Clippy. There, a build replays the cached warnings instead of linting again.
clippy() {
  if [ "${RUSTC_WORKSPACE_WRAPPER:-}" = clippy-driver ]; then
    cargo build --locked --color never "$@" 2>&1 | awk '{ print } /^warning/ { found = 1 } END { exit found }'
  else
    cargo clippy --locked "$@" -- -D warnings
  fi
}

lint_scripts() { step "Script lints" check_scripts; }
lint_web() { step "Web lints, types and bundle size" check_web; }
lint_rust() {
  step "Rust formatting" cargo fmt --all --check
  step "Licences" cargo deny --locked check licenses bans sources
  step "Dependency features" check_features
  step "Client-only build" clippy --package reelmesh --package workspace-features --bins --examples --no-default-features
  step "Clippy" clippy --workspace --bins --tests --examples "${server[@]}"
}
lint_workflows() {
  scripts/setup.sh actionlint
  step "GitHub workflows" actionlint .github/workflows/*.yml
}
lint_advisories() {
  step "Security advisories for crates" cargo deny --locked check advisories
  step "Security advisories for the web UI" npm --prefix web audit --omit dev
}

case ${1:-} in
  --fix)
    biome check --config-path .config/biome.json --write "${javascript[@]}"
    ruff format --config .config/ruff.toml "${python[@]}"
    ;;
  "" | scripts | web | rust | advisories | workflows)
    step "Set-up for the lints" scripts/setup.sh run web python linters
    [ $# -gt 0 ] || set -- scripts web rust
    for group in "$@"; do "lint_$group"; done
    ;;
  *) echo "There is no lint group \"$1\". Valid names: scripts web rust advisories workflows" >&2 && exit 2 ;;
esac
