#!/usr/bin/env bash
# Runs the GPU test on GStreamer 1.26, in a Debian 13 root. Needs root, and exits with 3 if it is skipped.
#
# @setup package
# @minutes 30
# @seconds 270
# @covers crates/worker/src/gpu node/render/src/gpu node/render/src/sandbox tests/support/gpu
set -euo pipefail

[ "$(id -u)" = 0 ] || { echo "SKIPPED: a Debian 13 root needs root"; exit 3; }
root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"

read -ra for_drivers < <(sed -n 's/^packages_gpu=(\(.*\))$/\1/p' scripts/setup.sh)
packages=("${for_drivers[@]}" ffmpeg fonts-dejavu-core nodejs procps gstreamer1.0-{plugins-{base,good,bad,ugly},libav})
mmdebstrap --quiet --dpkgopt=force-unsafe-io --variant=apt --include="${packages[*]}" trixie "$root" || {
  echo "SKIPPED: the packages of Debian 13 cannot be installed"
  exit 3
}
mkdir -p "$root"/reelmesh/{target,tests/system/long/media}
cp -a scripts "$root/reelmesh/"
cp -a tests/support "$root/reelmesh/tests/"
cp tests/system/long/media/gpu.mjs "$root/reelmesh/tests/system/long/media/"
cp "$REELMESH" "$root/usr/bin/reelmesh"

# The root must be a mount point, because the stand-ins create mount namespaces inside it.
# shellcheck disable=SC2016
unshare --mount bash -ec '
  mount --bind "$1" "$1"
  for folder in dev proc sys; do mount --rbind "/$folder" "$1/$folder"; done
  exec chroot "$1" env --chdir=/reelmesh TMPDIR=/tmp node tests/system/long/media/gpu.mjs /usr/bin/reelmesh --decode no --report yes
' - "$root"
