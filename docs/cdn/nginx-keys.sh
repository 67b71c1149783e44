#!/bin/sh
# Updates nginx with the signing keys for private playback, including the next key. To run it daily, install it
# as /etc/cron.daily/reelmesh-keys (cron ignores names with a dot). `make long-test ONLY=cdn` tests this file.
set -eu

reelmesh=${REELMESH:-ssh berlin-1 reelmesh}  # CHANGE: must run reelmesh on a voter
keys=${REELMESH_KEYS:-/etc/nginx/reelmesh-keys.map}
reload=${RELOAD:-nginx -s reload}

umask 077
# Write to a temporary file, so that nginx never reads a partial file and keeps its keys if the node is down.
$reelmesh signing-keys ls --for nginx > "$keys.new"
mv "$keys.new" "$keys"
$reload
