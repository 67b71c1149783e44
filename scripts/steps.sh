# shellcheck shell=bash
# Sourced by the scripts that test and lint.

PATH=$PWD/target/tools/bin:$PWD/target/python/bin:$PWD/web/node_modules/.bin:$PATH
# The default features add only jemalloc, which takes minutes to compile.
# shellcheck disable=SC2034
server=(--no-default-features --features reelmesh/server)

# Runs a command under a heading, and records its wall and CPU time for scripts/ci-summary.mjs.
step() {
  local name=$1 TIMEFORMAT=$1$'\t%0R\t%0U\t%0S'
  shift
  printf '\n== %d:%02d %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$name"
  mkdir -p target/test-logs
  { time "$@" 2>&3 3>&-; } 3>&2 2>>target/test-logs/steps.tsv
}
