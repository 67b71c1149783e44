#!/usr/bin/env bash
# Builds the stand-in GPU drivers into DIR/nvidia and DIR/va, unless they are up to date.
# Concurrent calls are safe. Needs the packages of `scripts/setup.sh gpu`.
set -euo pipefail
[ $# -eq 1 ] || { echo "Usage: $0 DIR" >&2; exit 2; }
mkdir -p "$1"
output=$(realpath "$1")
cd "$(dirname "$0")"

exec 9>"$output/build.lock"
flock 9
checksum=$(cat build.sh ./*/*.[ch] | sha256sum)
[ "$(cat "$output/checksum" 2>/dev/null)" = "$checksum" ] && exit

# Usage: compile DRIVER LIBRARY ARGUMENT...
compile() {
  local driver=$1 library=$output/$1/$2
  shift 2
  # The library stays loaded until the process exits, so that its usage totals cover the whole process.
  "${CC:-cc}" -std=gnu2x -O2 -Wall -Wextra -Werror -Wno-deprecated-declarations -D_GNU_SOURCE -DDRIVER_NAME="\"$driver\"" \
    -shared -fPIC -Wl,-z,nodelete,-z,defs -o "$library.part" "$@"
  # Renaming leaves the old file intact for processes that have loaded it.
  mv "$library.part" "$library"
}

for driver in nvidia va; do
  mkdir -p "$output/$driver/sessions"
  touch "$output/$driver/sessions/"{0..63}
done
codecs=(-lx264 -lavcodec -lavutil)

compile nvidia libcuda.so.1 common/*.c nvidia/*.c "${codecs[@]}"
for name in libnvidia-{encode,ml}.so.1 libnvcuvid.so.1 libnvrtc.so; do ln -sf libcuda.so.1 "$output/nvidia/$name"; done

compile va standin_drv_video.so common/*.c va/{capabilities,decode,driver,encode,objects,process,surfaces}.c "${codecs[@]}"
# Separate from the driver, because FFmpeg's libraries load libva-drm themselves.
read -ra gobject < <(pkg-config --cflags --libs gobject-2.0)
compile va libva-drm.so.2 common/settings.c va/discovery.c "${gobject[@]}" -lva
ln -sf libva-drm.so.2 "$output/va/libgudev-1.0.so.0"

echo "$checksum" >"$output/checksum"
