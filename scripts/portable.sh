#!/usr/bin/env bash
# Builds the portable worker: a relocatable folder with the binary, GStreamer from conda-forge, and fonts.
# Needs `scripts/setup.sh run web conda`.
#
#     scripts/portable.sh BINARY [FOLDER]            FOLDER must not exist; without it, this replaces target/portable
#     scripts/portable.sh --gpu-kit BINARY FOLDER    adds ffmpeg, and a script that tests and measures a GPU
#     scripts/portable.sh --update-lock              locks the newest packages of GStreamer 1.28
set -euo pipefail
shopt -s inherit_errexit
# Farm jobs run as other users.
umask 022
export LC_ALL=C

repository=$(realpath "$(dirname "$0")/..")
PATH=$repository/target/tools/node-bin:$PATH
lock=$repository/packaging/portable/gstreamer.lock
# The libraries keep this path as a default, so it must not be in /tmp, where any user of a farm could create it.
prefix=$repository/target/portable-gstreamer

fail() { echo "portable.sh: $*" >&2; exit 1; }

install_packages() {
  rm -rf "$prefix" "$prefix.lock"
  "$repository/scripts/conda-create.sh" "$prefix" "$@"
}

# Prints the installed packages in the format of the lock file.
installed_packages() {
  node -e '
    for (const file of process.argv.slice(1)) {
      const { name, version, build, sha256 } = require(file);
      console.log([name, version, build].join("="), sha256);
    }' "$prefix"/conda-meta/*.json | sort
}

install_locked_packages() {
  [ -d "$prefix" ] && cmp --silent "$lock" "$prefix.lock" && return

  local specs
  mapfile -t specs < <(cut -d ' ' -f 1 "$lock")
  echo "Installing from conda-forge: GStreamer, in ${#specs[@]} packages"
  install_packages "${specs[@]}"
  installed_packages | diff "$lock" - >&2 || fail "these packages differ from $lock; check your conda mirror"
  cp "$lock" "$prefix.lock"
}

# Copies the libraries that the given files link to, except glibc's. Most of the installation isn't needed.
copy_libraries() {
  local libraries name path
  libraries=$(LD_LIBRARY_PATH=$prefix/lib ldd "$@" | sed -nE 's/ \(0x[0-9a-f]+\)$//; s/^\t(\S+) => /\1 /p' | sort -u)
  while read -r name path; do
    case $name in
      lib[cm].so.* | libdl.so.* | libmvec.so.* | libpthread.so.* | libresolv.so.* | librt.so.* | libutil.so.*) continue ;;
      *ld-linux*) continue ;;
    esac
    [[ $path == "$prefix"/* ]] || fail "the library $name ($path) is in none of the locked packages"
    [ -e "$work/lib/$name" ] || install --strip "$path" "$work/lib/$name"
  done <<<"$libraries"
}

copy_gstreamer() {
  local scanner=libexec/gstreamer-1.0/gst-plugin-scanner plugins=() plugin
  for plugin in "$prefix"/lib/gstreamer-1.0/*.so; do
    case ${plugin##*/} in
      # Network and audio device plug-ins, which would load further modules from outside the folder.
      libgstadaptivedemux2.so | libgstgio.so | libgstsoup.so | libgstalsa.so | libgstjack.so | libgstpulseaudio.so) ;;
      *) plugins+=("$plugin") ;;
    esac
  done

  install -D --strip --target-directory "$work/lib/gstreamer-1.0" "${plugins[@]}"
  install -D "$prefix/$scanner" "$work/$scanner"
  copy_libraries "$binary" "$prefix/$scanner" "${plugins[@]}"
}

# conda-forge lacks DejaVu Sans Bold, and text must not change between the pieces that different machines render.
copy_fonts() {
  local name path
  for name in DejaVuSans.ttf DejaVuSans-Bold.ttf; do
    path=$(find /usr/share/fonts -name "$name" -print -quit) || true
    [ -n "$path" ] || fail "$name is not in /usr/share/fonts; install DejaVu Sans on this machine"
    install -D --mode 644 "$path" "$work/fonts/dejavu/$name"
  done
  install --mode 644 "$repository/packaging/portable/fonts.conf" "$work/fonts"
  install -D --mode 644 --target-directory "$work/fonts/conf.d" "$prefix"/etc/fonts/conf.d/*.conf
}

copy_gpu_kit() {
  install --strip "$prefix"/bin/{ffmpeg,ffprobe} "$work/libexec"
  copy_libraries "$prefix"/bin/{ffmpeg,ffprobe}
  install "$repository/packaging/portable/test-gpu.sh" "$work"
}

[ "$(uname -m)" = x86_64 ] || fail "the portable worker is only available for x86-64"
if [ "$*" = --update-lock ]; then
  install_packages gstreamer=1.28 gst-plugins-{base,good,bad,ugly} gst-libav
  installed_packages >"$prefix.lock"
  cp "$prefix.lock" "$lock"
  exit
fi

is_gpu_kit=false
if [[ $# == 3 && $1 == --gpu-kit ]]; then
  is_gpu_kit=true
  shift
fi
[[ $# == [12] && $1 != -* ]] || { sed -n '2,7s/^# \?//p' "$0" >&2; exit 2; }
binary=$(realpath --canonicalize-existing "$1")
folder=$(realpath --canonicalize-missing "${2:-$repository/target/portable}")
[ $# = 2 ] || rm -rf "$repository/target/portable"
[ ! -e "$folder" ] || fail "$folder exists, and workers may be running from it; choose a new folder"
install_locked_packages

mkdir -p "$(dirname "$folder")"
work=$(mktemp --directory "$folder.XXXXXX")
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"

copy_gstreamer
copy_fonts
if $is_gpu_kit; then copy_gpu_kit; fi
install --strip "$binary" "$work/libexec/reelmesh"
install "$repository/packaging/portable/launcher.sh" "$work/reelmesh"
install --mode 644 "$lock" "$repository"/LICENSE* "$work"
node "$repository/scripts/components.mjs" --notices >"$work/THIRD-PARTY-NOTICES"

version=$("$work/reelmesh" --version)
glibc=$(objdump --dynamic-syms "$binary" | grep -oP 'GLIBC_\K[0-9.]+' | sort --version-sort | tail -n 1)
mv --no-target-directory "$work" "$folder"
echo "Built $folder with $version. It needs glibc $glibc or later."
if $is_gpu_kit; then
  echo "Copy it to a machine with an NVIDIA GPU, and run there: FOLDER/test-gpu.sh"
else
  echo "Copy it to a share, and run on a farm machine: FOLDER/reelmesh work --join-file TOKEN_FILE"
fi
