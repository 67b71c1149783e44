#!/usr/bin/env bash
# Tests the real program, with browsers, proxies and clusters.
set -euo pipefail
cd "$(dirname "$0")/.."

# A title and a command, with `|` between them. Status 3 says that the machine does not allow the test.
run_line() {
  local title=${1%%|*} log began=$SECONDS status=0
  log=$(mktemp)
  timeout --kill-after=20 15m ${1#*|} >"$log" 2>&1 </dev/null || status=$?
  printf '\n== %s: %d s\n' "$title" $((SECONDS - began))
  case $status in
    0 | 3) tail -n 3 "$log" ;;
    *) cat "$log" && echo "FAILED: $title" ;;
  esac
  rm "$log"
  # After 255, xargs starts no more.
  [ "$status" = 0 ] || [ "$status" = 3 ] || exit 255
}
export -f run_line

source scripts/compile-tests.sh >/dev/null
program=target/debug/reelmesh
# Two at a time, because most of them wait more than they work. The longest comes first.
xargs --delimiter='\n' --max-procs=2 --process-slot-var=TEST_SLOT --max-args=1 bash -c 'run_line "$1"' system-test.sh <<LINES
End to end: a real browser uploads a file and plays it|node scripts/e2e.mjs $program
Faults: three real nodes, kills and power cuts|node scripts/fault-test.mjs $program --rounds 2 --only kill,powerCut
Uploads: the node that takes one dies, and a browser goes on at another|node scripts/elsewhere-test.mjs $program --by page --copies 2 --mib 32
A reverse proxy: the page behind nginx, over TLS and under its public name|node scripts/proxy-test.mjs $program --quick yes --only nginx-default-host
A node dies: the page that is open at it goes on at another one|node web/e2e/node-loss.mjs $program
Camera cards: a copy, a reused card and skipped files|node scripts/cards-test.mjs $program
A team: the first administrator invites an editor, who uploads, deletes, restores and is shut out|node web/e2e/team.mjs $program
A review: guests on phones write, draw, approve a new version, and are shut out|node web/e2e/guests.mjs $program
A company's directory: people sign in with a real provider, over TLS|node scripts/oidc-test.mjs $program
Secrets: ten people are let in, and no password, link, cookie or token is in a file or the log|node scripts/secrets-test.mjs $program
People: who is disabled at one of three nodes is out at all of them|node scripts/shut-out-test.mjs $program
A film is watched while a page uploads it|node scripts/early-test.mjs $program --by page --seconds 30 --upload 40
Three nodes render a film that one of them has|node scripts/parts-test.mjs $program --seconds 24
Alerts: every rule fires when it must, and a node has all its metrics|node scripts/monitoring-test.mjs $program --quick
Strangers: every route refuses them behind nginx, where tokens are required|node scripts/stranger-test.mjs $program --tls
Output files: the CLI overwrites nothing, and a failed command leaves nothing behind|node scripts/output-test.mjs $program
OpenAPI: a generated Python client signs in, uploads, comments and creates a subclip|node scripts/openapi-client-test.mjs $program
Webhooks: the standardwebhooks library verifies real deliveries|node scripts/webhook-test.mjs $program
Released data: folders and backups of released programs open whole|node scripts/released-test.mjs $program
LINES
