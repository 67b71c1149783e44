#!/usr/bin/env bash
# Starts one node, uploads a sample video if the library is empty, and runs until Ctrl-C.
set -euo pipefail

program=$1
data=${REELMESH_DATA_DIR:-./data}
url=http://127.0.0.1:8080

node_pid=
stop() {
  trap - INT TERM EXIT
  if [ -n "$node_pid" ] && kill -0 "$node_pid" 2>/dev/null; then
    kill -s "${2:-TERM}" "$node_pid"
    wait "$node_pid" || true
    echo "Stopped. Your data is kept in $data."
  fi
  exit "${1:-0}"
}
# Forward the signal that was received, so that the node logs the real reason for stopping.
trap 'stop 0 INT' INT
trap 'stop 0' TERM
trap 'stop $?' EXIT

# Use a separate session, so that only this script receives Ctrl-C and can stop the node cleanly.
# Background commands ignore SIGINT by default, so a node that is still starting would miss it.
REELMESH_LOG=${REELMESH_LOG:-warn,openraft=error,openraft::raft::raft_inner=off} \
  env --default-signal=INT setsid "$program" serve --data-dir "$data" &
node_pid=$!

for _ in $(seq 150); do
  kill -0 "$node_pid" 2>/dev/null || { wait "$node_pid" || stop $?; stop 1; }
  curl -fsS -o /dev/null "$url/readyz" 2>/dev/null && break
  sleep 0.2
done

if [ "$("$program" --json ls --limit 1 | wc -l)" -eq 0 ]; then
  echo "The library is empty. Generating a sample video..."
  reel=$(mktemp -d)
  "$program" __reel "$reel/reelmesh-reel.mp4" --seconds 5
  "$program" upload --wait "$reel/reelmesh-reel.mp4"
  rm -r "$reel"
fi

# The node prints its address only on a terminal.
[ -t 1 ] || printf '\n  Reelmesh is running at %s\n' "$url"
printf '\n  Data is stored in %s. Press Ctrl-C to stop the node.\n\n' "$data"
wait "$node_pid"
