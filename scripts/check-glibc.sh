#!/usr/bin/env bash
# Fails if a binary needs a newer glibc than that of Rocky Linux 9 and AlmaLinux 9, and names the symbols.
#
#     scripts/check-glibc.sh BINARY
set -euo pipefail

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
