#!/usr/bin/env bash
# Runs the checks for a change, fastest first, or only one group of them or the tests of one crate.
#
#     scripts/test.sh [lint|web|runner|rust|CRATE]
set -euo pipefail
cd "$(dirname "$0")/.."
PATH=$PWD/target/tools/bin:$PATH
# Many tests wait more than they compute.
export NEXTEST_TEST_THREADS=${NEXTEST_TEST_THREADS:-$((2 * $(nproc)))}
# The default features add only jemalloc, which takes minutes to compile.
features=(--no-default-features --features reelmesh/server)

step() { printf '\n== %d:%02d %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

check_runner() {
  step "System test runner"
  node --test --test-reporter spec tests/run.test.mjs
}

check_web() {
  step "Web UI: formatting, types, lints, unit tests, bundle size"
  scripts/setup.sh web
  (
    cd web
    for script in format:check types:check typecheck lint test; do npm run --silent $script; done
    # A needless rebuild would make cargo recompile the crate that embeds the web UI.
    ignored=(-name node_modules -o -name dist -o -name e2e -o -name test-results)
    if [ ! -e dist/index.html ] ||
      [ -n "$(find . ../monitoring \( "${ignored[@]}" \) -prune -o -type f -newer dist/index.html -print)" ]; then
      npm run --silent build
    fi
    npm run --silent size
  )
}

check_lint() {
  step "Formatting, script lints, licences"
  scripts/setup.sh run web python linters
  cargo fmt --all --check
  scripts/lint.sh
  cargo deny --locked check licenses bans sources

  step "Clippy"
  cargo clippy --locked --workspace --all-targets "${features[@]}" -- -D warnings

  # Tests enable extra features and dependencies, which can hide that the real build lacks one.
  step "Server build without test features"
  cargo check --locked --package reelmesh "${features[@]}"

  step "Client-only build"
  local crates
  crates=$(cargo tree --locked --package reelmesh --no-default-features --edges normal,build --prefix none)
  if grep -E '^(gstreamer|openraft|sled|landlock|seccompiler)[ -]' <<<"$crates" >&2; then
    echo "The client-only build must not depend on these crates. Put them behind the server feature." >&2
    exit 1
  fi
  cargo check --locked --package reelmesh --no-default-features
}

check_rust() {
  step "Rust tests"
  scripts/setup.sh run test gpu nextest
  cargo nextest run --locked "$@"
}

case ${1:-all} in
  all)
    scripts/setup.sh run web test gpu python nextest linters
    check_runner
    check_web
    check_lint
    check_rust --workspace "${features[@]}"
    ;;
  runner | web | lint) "check_$1" ;;
  rust) check_rust --workspace "${features[@]}" ;;
  *)
    # Prints each crate's name, followed by `--lib` if the library has all of its tests.
    crates=$(cargo metadata --no-deps --format-version 1 | node -p '
      JSON.parse(fs.readFileSync(0)).packages.map(({ name, targets }) =>
        name + (targets.some(({ kind }) => ["test", "bin"].includes(kind[0])) ? "" : " --lib")).sort().join("\n")')
    if ! read -r _ targets < <(grep -E -- "^$1( |$)" <<<"$crates"); then
      echo "There is no check or crate \"$1\". Valid names: lint web runner rust $(cut -d' ' -f1 <<<"$crates" | xargs)" >&2
      exit 2
    fi
    # With `--package`, cargo would select other features and compile the dependencies again.
    check_rust --workspace "${features[@]}" ${targets:+"$targets"} --filterset "package(=$1)"
    ;;
esac
step "Passed"
