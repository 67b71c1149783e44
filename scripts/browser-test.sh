#!/usr/bin/env bash
# Runs the Playwright tests in web/e2e against the debug binary, or against REELMESH. Arguments go to Playwright.
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/setup.sh run web test
PATH=$PWD/target/tools/bin:$PATH
REELMESH=$(scripts/build.sh debug)
export REELMESH
# The headless shell has no browser UI, and needs less CPU time.
CHROMIUM=${CHROMIUM:-$(command -v chromium-headless-shell || true)}
export CHROMIUM
cd web
if [ $# -gt 0 ] && ! npx playwright test --list "$@" >/dev/null; then
  echo "No browser test matches \"$*\". The tests are:" >&2
  npx playwright test --list >&2
  exit 2
fi
exec npx playwright test "$@"
