#!/usr/bin/env bash
# Builds the GPU kit, and runs it outside the checkout: without a GPU, and on a stand-in GPU without an encoder.
#
# @setup media conda gpu
# @seconds 120
# @covers packaging/portable crates/worker/src/jobs/gpu tests/support/gpu
set -euo pipefail

support=$PWD/tests/support/gpu
"$support/with-gpu.sh" --check
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
"$support/build.sh" target/gpu
cp -a target/gpu/nvidia "$folder/driver"
printf 'encoder=0\nnvrtc=0\n' >"$folder/driver/standin.conf"
scripts/portable.sh --gpu-kit "$REELMESH" "$folder/built"
mv "$folder/built" "$folder/moved kit"
cd "$folder"

# Usage: check FAILED_STEPS [COMMAND...]
check() {
  local expected=$1 failed
  shift
  "$@" "moved kit/test-gpu.sh" --seconds 2 --size 640x360 || [ $? = 1 ]
  failed=$(sed -n 's/ *FAILED .*//p' gpu-report/table.txt | paste -sd ,)
  [ "$failed" = "$expected" ] || { echo "These steps failed: $failed. Expected: $expected." >&2; exit 1; }
}

check "machine,GPU jobs,ffmpeg proxy,ffmpeg proxy with LUT"
# The stand-in has no nvidia-smi, and can't run FFmpeg's CUDA kernels.
check "machine,ffmpeg proxy,ffmpeg proxy with LUT" "$support/with-gpu.sh" driver
