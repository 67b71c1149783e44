#!/usr/bin/env bash
# Runs a command on stand-in GPUs: with-gpu.sh DRIVER_FOLDER[:DRIVER_FOLDER] COMMAND...
# Sets the library paths, and provides device files in a private mount namespace. The command keeps the process id.
# With --check, only tests whether this user can create the namespace, and exits with 3 if not.
set -euo pipefail

if [ "${1:-}" = --check ]; then
  { unshare --mount true || unshare --mount --map-root-user true; } 2>/dev/null && exit
  echo "SKIPPED: the GPU tests need root or unprivileged user namespaces"
  exit 3
fi

if [ "${1:-}" != --in-namespace ]; then
  [ $# -ge 2 ] || { echo "Usage: $0 DRIVER_FOLDER[:DRIVER_FOLDER] COMMAND..." >&2; exit 2; }
  namespaces=(--mount)
  unshare --mount true 2>/dev/null || namespaces+=(--map-root-user)
  exec unshare "${namespaces[@]}" "$BASH" "$0" --in-namespace "$@"
fi
IFS=: read -ra folders <<<"$2"
shift 2

dev=$(mktemp -d)
mount --no-mtab -t tmpfs -o mode=755 tmpfs "$dev"

# Usage: add_device NAME [EXISTING_DEVICE]
add_device() {
  : >"$dev/$1"
  mount --no-mtab --bind "${2:-/dev/null}" "$dev/$1"
}

for name in null zero random urandom; do add_device $name /dev/$name; done
mkdir -m 1777 "$dev/shm"
ln -s /proc/self/fd "$dev/fd"
ln -s fd/0 "$dev/stdin"
ln -s fd/1 "$dev/stdout"
ln -s fd/2 "$dev/stderr"

for folder in "${folders[@]}"; do
  folder=$(realpath -e "$folder")
  export LD_LIBRARY_PATH=$folder${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
  count=$(sed -n '/^devices=/{s///p;q}' "$folder/standin.conf" 2>/dev/null || true)
  if [ -e "$folder/libcuda.so.1" ]; then
    add_device nvidiactl
    add_device nvidia-uvm
    for ((gpu = 0; gpu < ${count:-1}; gpu++)); do add_device "nvidia$gpu"; done
  else
    export LIBVA_DRIVERS_PATH=$folder
    mkdir "$dev/dri"
    for ((gpu = 0; gpu < ${count:-1}; gpu++)); do add_device "dri/renderD$((128 + gpu))"; done
  fi
done

mount --no-mtab --move "$dev" /dev
rmdir "$dev"
exec "$@"
