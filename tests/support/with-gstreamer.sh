#!/usr/bin/env bash
# Runs a command on a version of GStreamer, which it installs at the first use.
#
#     tests/support/with-gstreamer.sh 1.22|1.26|1.28 COMMAND...
#
# 1.22 is that of a Debian 12 host. 1.26 is in a Debian 13 root, which shares the repository, the build folder and /tmp.
# 1.28 is the portable worker's, with the host's ffmpeg. Those two need root, and are cached in $GSTREAMER_ROOTS.
# Exits with 3 if the version can't run on this machine.
set -euo pipefail

[ $# -ge 2 ] || { sed -n '2,8s/^# \?//p' "$0" >&2; exit 2; }
version=$1
shift
repository=$(realpath "$(dirname "$0")/../..")
target=$(realpath -m "${CARGO_TARGET_DIR:-$repository/target}")
root=$(realpath -m "${GSTREAMER_ROOTS:-${XDG_CACHE_HOME:-$HOME/.cache}/reelmesh/gstreamer}/$version")
# shellcheck source=scripts/ffmpeg-launchers.sh
source "$repository/scripts/ffmpeg-launchers.sh"

skip() { echo "SKIPPED: GStreamer $version $*"; exit 3; }

# Usage: install_once FUNCTION PACKAGE...
install_once() {
  local installer=$1
  shift
  [ "$EUID" = 0 ] || skip "needs root"
  mkdir -p "${root%/*}"
  {
    flock 9
    [ -d "$root" ] && [ "$(cat "$root.packages" 2>/dev/null)" = "$*" ] && return

    echo "Installing GStreamer $version in $root: $*" >&2
    rm -rf --one-file-system "$root.packages" "$root"
    "$installer" "$@"
    echo "$*" >"$root.packages"
  } 9>"$root.lock"
}

install_debian() {
  command -v mmdebstrap >/dev/null || skip "needs mmdebstrap, which scripts/setup.sh gstreamer installs"
  mmdebstrap --quiet --dpkgopt=force-unsafe-io --variant=apt --include="$*" trixie "$root" ||
    skip "can't be installed from Debian 13"
  chroot "$root" /usr/bin/env PATH=/usr/bin bash -ec "$(declare -f write_ffmpeg_launchers); write_ffmpeg_launchers /usr/local/bin"
}

install_conda() {
  command -v micromamba >/dev/null || skip "needs micromamba"
  micromamba create --quiet --yes --prefix "$root" --override-channels --channel conda-forge "$@" ||
    skip "can't be installed from conda-forge"
}

# Runs in a private mount namespace. Each version gets its own cache of generated videos and stand-in drivers.
enter() {
  mkdir -p "$target/tmp" "$target/gpu" "$target/gstreamer/$version/"{tmp,gpu}
  for folder in tmp gpu; do mount --bind "$target/gstreamer/$version/$folder" "$target/$folder"; done
  [ "$version" = 1.26 ] || exec "$@"

  # The root must be a mount point, because the stand-in GPU drivers create mount namespaces inside it.
  mount --bind "$root" "$root"
  for folder in /dev /proc /sys /tmp "$repository" "$target"; do mount --mkdir --rbind "$folder" "$root$folder"; done
  exec chroot "$root" /usr/bin/env --chdir="$(pwd -P)" "$@"
}

case $version in
  1.22)
    [[ $(pkg-config --modversion gstreamer-1.0) == 1.22.* ]] || skip "needs a Debian 12 host"
    exec "$@"
    ;;
  1.26)
    read -ra for_drivers < <(sed -n 's/^packages_gpu=(\(.*\))$/\1/p' "$repository/scripts/setup.sh")
    install_once install_debian "${for_drivers[@]}" ffmpeg fonts-dejavu-core nodejs procps \
      gstreamer1.0-{tools,plugins-{base,good,bad,ugly},libav}
    variables=(PATH=/usr/local/bin:/usr/sbin:/usr/bin LC_ALL=C.UTF-8 TMPDIR=/tmp GST_REGISTRY=/registry.bin)
    ;;
  1.28)
    mapfile -t locked < <(cut -d ' ' -f 1 "$repository/packaging/portable/gstreamer.lock")
    install_once install_conda "${locked[@]}"
    PATH=/usr/bin write_ffmpeg_launchers "$root/launchers"
    variables=(
      PATH="$root/launchers:$root/bin:$PATH"
      LD_LIBRARY_PATH="$root/lib"
      GST_PLUGIN_SYSTEM_PATH="$root/lib/gstreamer-1.0"
      GST_REGISTRY="$root/registry.bin"
      # See crates/worker/tests/media/platform.rs.
      REELMESH_TEST_MISSING="amrwbdec av1dec dvdemux openjpegdec theoradec theoraparse"
      REELMESH_TEST_ENCODERS="$(pkg-config --variable pluginsdir gstreamer-1.0)"
    )
    ;;
  *) echo "There is no GStreamer \"$version\". Use 1.22, 1.26 or 1.28." >&2; exit 2 ;;
esac

exec unshare --mount --propagation private \
  bash -ec "$(declare -p version repository target root; declare -f enter); enter \"\$@\"" - /usr/bin/env "${variables[@]}" "$@"
