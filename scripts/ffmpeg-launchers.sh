# shellcheck shell=bash
# The tests start ffmpeg thousands of times, and it spends much of each start searching its 200 libraries for symbols.
# These launchers put the libraries that supply the most symbols first, which saves about half.
# They ignore the library path of another GStreamer.

# Usage: write_ffmpeg_launchers FOLDER
write_ffmpeg_launchers() {
  local folder=$1 PATH=${PATH//$1:/} name libraries
  [ "$folder/ffprobe" -nt /etc/ld.so.cache ] && return
  # PATH can also reach the folder through a symbolic link, and a launcher must not start itself.
  if [ "$(type -P ffmpeg)" -ef "$folder/ffmpeg" ]; then
    rm "$folder"/{ffmpeg,ffprobe}
    hash -r
  fi

  libraries=$(LD_DEBUG=bindings ffmpeg -version 2>&1 |
    awk '$2 == "binding" && $7 ~ /\/lib[^\/]*$/ { uses[$7]++ } END { for (path in uses) print uses[path], path }' |
    sort --numeric-sort --reverse | cut -d' ' -f2 | xargs)
  mkdir -p "$folder"
  for name in ffmpeg ffprobe; do
    printf '#!/bin/sh\nLD_LIBRARY_PATH= LD_PRELOAD="%s" exec "%s" "$@"\n' "$libraries" "$(command -v $name)" >"$folder/$name.$$"
    chmod +x "$folder/$name.$$"
    mv "$folder/$name.$$" "$folder/$name"
  done
}
