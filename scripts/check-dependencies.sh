#!/usr/bin/env bash
# Checks that a system without apt has the equivalents of some Debian packages, and names the missing ones.
# A missing program or library is an error. A missing plug-in is only a warning, because the build doesn't need it.
#
#     scripts/check-dependencies.sh DEBIAN_PACKAGE...
set -euo pipefail

missing=()
unchecked=()
declare -A seen

program() { command -v "$1" >/dev/null || missing+=("the program $1 (Debian: $package)"); }
library() { pkg-config --exists "$1" 2>/dev/null || missing+=("the development files of $1 (Debian: $package)"); }
plugin() {
  gst-inspect-1.0 --exists "$1" 2>/dev/null ||
    echo "Warning: gst-inspect-1.0 doesn't find the element $1, which rendering needs (Debian: $package)." >&2
}

for package in "$@"; do
  [ -z "${seen[$package]:-}" ] || continue
  seen[$package]=1

  case $package in
    curl | ffmpeg | jq | mount | oathtool | openssl | pkg-config | python3 | strace) program "$package" ;;
    gcc) program cc ;;
    binutils) program objdump ;;
    gstreamer1.0-tools) program gst-launch-1.0 ;;
    rpm) program rpmbuild ;;
    xz-utils) program xz ;;
    libgstreamer1.0-dev) library "gstreamer-1.0 >= 1.22" ;;
    libgstreamer-plugins-base1.0-dev) library "gstreamer-video-1.0 >= 1.22" ;;
    libavcodec-dev) library libavcodec ;;
    libffmpeg-nvenc-dev) library ffnvcodec ;;
    libglib2.0-dev) library gobject-2.0 ;;
    libva-dev) library libva ;;
    libx264-dev) library x264 ;;
    gstreamer1.0-plugins-base) plugin videoconvert ;;
    gstreamer1.0-plugins-good) plugin qtdemux ;;
    gstreamer1.0-plugins-bad) plugin h264parse ;;
    gstreamer1.0-plugins-ugly) plugin x264enc ;;
    gstreamer1.0-libav) plugin avdec_h264 ;;
    # Other distributions install these with curl, the compiler and Python.
    ca-certificates | libc6-dev | python3-venv) ;;
    *) unchecked+=("$package") ;;
  esac
done

if [ ${#unchecked[@]} -gt 0 ]; then
  echo "Assuming that this system has the equivalents of these Debian packages: ${unchecked[*]}" >&2
fi
if [ ${#missing[@]} -gt 0 ]; then
  echo "This system has no apt. Install the following with its package manager, and try again:" >&2
  printf '  %s\n' "${missing[@]}" >&2
  exit 1
fi
