#!/usr/bin/env bash
# Fails if a binary needs a newer glibc than that of Rocky Linux 9 and AlmaLinux 9, and names the symbols.
#
#     scripts/check-glibc.sh BINARY
#     scripts/check-glibc.sh --host      fails if no binary built on this machine can pass
set -euo pipefail

if [ "${1:-}" = --host ]; then
  # Rust's standard library links to pidfd_spawnp if glibc has it, which is from 2.39.
  host=$(getconf GNU_LIBC_VERSION)
  [ "$(cut -d. -f2 <<<"$host")" -lt 39 ] && exit
  echo "A binary built with $host doesn't start on Debian 12 or Rocky Linux 9; build it on Debian 12." >&2
  exit 1
fi

binary=${1:?usage: scripts/check-glibc.sh BINARY}
max_minor=34
too_new=$(objdump --dynamic-syms "$binary" | awk -v max=$max_minor '
  match($0, /GLIBC_2\.[0-9]+/) && substr($0, RSTART + 8, RLENGTH - 8) + 0 > max {
    print "  " $NF " (" substr($0, RSTART, RLENGTH) ")"
  }')
if [ -n "$too_new" ]; then
  printf '%s\n' "$binary would not start with glibc 2.$max_minor, because it needs:" "$too_new" \
    "Avoid these functions, or build on a system with an older glibc, such as Debian 12." >&2
  exit 1
fi
echo "$binary runs with glibc 2.$max_minor."
