#!/bin/sh
# Gives nginx the keys of private playback, the next one included. To run it each day, install it as
# /etc/cron.daily/reelmesh-keys (cron passes over names with a dot). `make long-test ONLY=cdn` runs this very file.
set -eu

reelmesh=${REELMESH:-ssh berlin-1 reelmesh}  # CHANGE: on a voter of the cluster
keys=${REELMESH_KEYS:-/etc/nginx/reelmesh-keys.map}
reload=${RELOAD:-nginx -s reload}

umask 077
# Written beside: nginx never reads half a file, and keeps what it has if the node does not answer.
$reelmesh delivery keys --for nginx > "$keys.new"
mv "$keys.new" "$keys"
$reload
