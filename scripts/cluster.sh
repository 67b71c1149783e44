#!/usr/bin/env bash
# Starts three nodes on loopback, in two sites, and runs until Ctrl-C. Their data is in
# ./data/cluster, so running it again restarts the same cluster.
set -euo pipefail

# Ignore environment variables that are meant for a single node.
unset REELMESH_CONFIG REELMESH_DATA_DIR REELMESH_NODE
program=$(realpath "$1")
data=$(realpath -m "${REELMESH_CLUSTER_DIR:-./data/cluster}")
file=$data/cluster.toml
names=(north-1 north-2 south-1)
sites=(north north south)
http() { echo "127.0.0.1:$((8081 + $1))"; }

mkdir -p "$data"
{
  echo "# Written by scripts/cluster.sh."
  echo "[origin]"
  echo "url = \"file://$data/origin\""
  for i in 0 1 2; do
    echo "[[node]]"
    echo "name = \"${names[$i]}\""
    echo "site = \"${sites[$i]}\""
    echo "http = \"$(http "$i")\""
    echo "quic = \"127.0.0.1:$((7444 + i))\""
    echo "data_dir = \"$data/${names[$i]}\""
  done
} >"$file"

pids=()
stop() {
  trap - INT TERM EXIT
  for pid in "${pids[@]}"; do kill -s "${2:-TERM}" "$pid" 2>/dev/null || true; done
  for pid in "${pids[@]}"; do wait "$pid" 2>/dev/null || true; done
  [ "${#pids[@]}" -eq 0 ] || echo "Stopped. Your data is kept in $data."
  exit "${1:-0}"
}
# Forward the signal that was received, so that the nodes log the real reason for stopping.
trap 'stop 0 INT' INT
trap 'stop 0' TERM
trap 'stop $?' EXIT

# Use a separate session, so that only this script receives Ctrl-C and can stop the nodes cleanly.
# Background commands ignore SIGINT by default, so a node that is still starting would miss it.
start() {
  (
    [ -z "${2:-}" ] || export REELMESH_JOIN_TOKEN=$2
    exec env --default-signal=INT setsid "$program" serve --config "$file" --node "${names[$1]}"
  ) >"$data/${names[$1]}.log" 2>&1 &
  pids+=($!)
}
# Waits for a node to respond, and fails if it exits.
await() {
  for _ in $(seq 150); do
    kill -0 "${pids[$1]}" 2>/dev/null || { tail -n 5 "$data/${names[$1]}.log" >&2; stop 1; }
    curl -fsS -o /dev/null "http://$(http "$1")/$2" 2>/dev/null && return
    sleep 0.2
  done
  echo "Node ${names[$1]} did not become ready; see $data/${names[$1]}.log" >&2
  stop 1
}

[ -e "$data/${names[0]}/tls/node.pem" ] ||
  "$program" cluster init --config "$file" --node "${names[0]}"
start 0
await 0 healthz
for i in 1 2; do
  if [ -e "$data/${names[$i]}/tls/node.pem" ]; then
    start "$i"
  else
    start "$i" "$("$program" tokens create --role voter --server "http://$(http 0)")"
  fi
done
for i in 0 1 2; do await "$i" readyz; done
"$program" apply --server "http://$(http 0)" "$file"

echo
for i in 0 1 2; do echo "  ${names[$i]} (${sites[$i]}) is running at http://$(http "$i")"; done
printf '  Data is stored in %s. Press Ctrl-C to stop all three nodes.\n\n' "$data"
# The other nodes keep running if one exits or is killed for a test.
left=(0 1 2)
while [ "${#left[@]}" -gt 0 ]; do
  wait -n || true
  running=()
  for i in "${left[@]}"; do
    if kill -0 "${pids[$i]}" 2>/dev/null; then
      running+=("$i")
    else
      echo "${names[$i]} has stopped; see $data/${names[$i]}.log"
    fi
  done
  left=("${running[@]}")
done
echo "All nodes have stopped." >&2
stop 1
