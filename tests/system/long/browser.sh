#!/usr/bin/env bash
# Runs the long browser tests in web/e2e.
#
# @setup test browsers
# @build release
# @short --short
# @alone
# @seconds 540
# @covers web/src web/e2e web/package.json web/package-lock.json web/playwright.config.ts
set -euo pipefail

if [ "${1:-}" = --short ]; then
  shift
  # CI checks each page's accessibility at one width and in one theme, and this size adds the opposite ones.
  skipped='1440 px, light|360 px, dark'
  # Another variant of each of these tests still runs.
  skipped+='|overflows in the language "fr"|for the role "editor"|exact frames at 25/1|layout shifts at 1440'
  skipped+='|in Chromium.* a review with the|in Firefox.* a review with the keyboard'
  set -- --workers 2 --grep-invert "$skipped" "$@"
  export REELMESH_TEST_SHORT=1
  export REELMESH_TEST_SHARED_MACHINE=1
fi

# Playwright gives each of its workers a range of ports.
unset TEST_SLOT
LONG=1 exec scripts/browser-test.sh "$@"
