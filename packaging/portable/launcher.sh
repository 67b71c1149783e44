#!/bin/sh
# Runs Reelmesh with the GStreamer and the fonts in this folder.
set -eu

# Resolve symbolic links now, so that a running worker keeps its version when a link is switched to a newer one.
launcher=$(readlink -f -- "$0")
folder=${launcher%/*}
case $folder in
  *[:\;]*)
    echo "reelmesh: can't load libraries from $folder, because its path has a colon or a semicolon; move the folder" >&2
    exit 2
    ;;
esac

# The inherited folders can contain NVIDIA's libraries.
export LD_LIBRARY_PATH="$folder/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
export GST_PLUGIN_SYSTEM_PATH_1_0="$folder/lib/gstreamer-1.0"
export FONTCONFIG_PATH="$folder/fonts"
# conda-forge's fontconfig doesn't look for its main file in that path.
export FONTCONFIG_FILE="$folder/fonts/fonts.conf"
exec "$folder/libexec/reelmesh" "$@"
