#!/usr/bin/env bash
# Renders one video with and without this machine's NVIDIA GPU, compares the results, and prints a table.
# Each step's output is saved in ./gpu-report. Exits with 1 if a step fails.
#
#     test-gpu.sh [--seconds 42] [--size 3840x2160] [--minutes 8]
#
# --seconds and --size describe the video, which is 10-bit HEVC. --minutes limits the time of the whole run.
# shellcheck disable=SC2317,SC2329 # `step` calls the functions.
set -uo pipefail
export LC_ALL=C
unset "${!REELMESH_@}"

seconds=42 size=3840x2160 minutes=8
while [ $# -gt 0 ]; do
  case $1=${2:-} in
    --seconds=[1-9]* | --size=[1-9]*x* | --minutes=[1-9]*) declare "${1#--}=$2" ;;
    *) sed -n '2,7s/^# \?//p' "$0" >&2; exit 2 ;;
  esac
  shift 2
done

kit=$(dirname "$(readlink -f "$0")")
PATH=$kit:$kit/libexec:$PATH
# NVIDIA's toolkit installs NVRTC there.
export LD_LIBRARY_PATH=${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}/usr/local/cuda/lib64
frames=$((seconds * 25))
# The subclip starts at a B-frame that precedes a keyframe, and so needs the previous GOP.
subclip_in=24 subclip_out=$((frames < 75 ? frames : 75))
# Another scaler or encoder gives more than this, and a wrong frame less.
psnr_min_db=30
status=0

report=$PWD/gpu-report
mkdir -p "$report" && work=$(mktemp --directory) && cd "$work" || exit 2
trap 'jobs -p | xargs -r kill; wait; rm -rf "$work"' EXIT

# Runs a program for at most half of the remaining time, so that later steps can run after one that hangs.
limited() { timeout --foreground --verbose --kill-after 5 $(((minutes * 60 - SECONDS) / 2 + 1)) "$@"; }
ffmpeg() { limited ffmpeg -nostdin -hide_banner -nostats -y "$@"; }
reelmesh() { limited reelmesh "$@"; }
row() { printf '%-27s %-6s %7s %5s  %s\n' "$@" | tee -a "$report/table.txt"; }

# Usage: step NAME FRAMES COMMAND...
# Prints a row with the command's speed, unless FRAMES is 0. The command can set `details`.
step() {
  local name=$1 count=$2 log=$report/${1// /-}.log start result=ok details='' ms fps=''
  shift 2
  start=$(date +%s%3N)
  "$@" >"$log" 2>&1 || result=FAILED
  ms=$(($(date +%s%3N) - start))

  if [ $result = FAILED ]; then
    status=1
    details=${details:-$(tail -n 1 "$log" | cut -c 1-100)}
  elif [ "$count" -gt 0 ]; then
    fps=$((count * 1000 / ms))
  fi
  row "$name" $result "$((ms / 1000)).$((ms % 1000 / 100))" "$fps" "$details"
  [ $result = ok ]
}

describe_machine() {
  reelmesh --version
  lscpu
  limited nvidia-smi --query-gpu=name,driver_version --format=csv,noheader | tee gpus.txt &&
    details="$(nproc) CPUs; $(head -n 1 gpus.txt)"
}

# Loops two seconds of noisy video with open GOPs, at 50 Mbit/s for UHD. Also writes a 33-point LUT.
generate_source() {
  awk 'BEGIN {
    print "LUT_3D_SIZE 33"
    for (b = 0; b < 33; b++) for (g = 0; g < 33; g++) for (r = 0; r < 33; r++)
      printf "%f %f %f\n", (r / 32) ^ 0.9, (g + b / 8) / 36, (b / 32) ^ 1.1
  }' >look.cube
  local tags=setparams=color_primaries=bt709:color_trc=bt709:colorspace=bt709:range=tv
  ffmpeg -f lavfi -i "testsrc2=s=$size:r=25,noise=alls=12:allf=t,format=yuv420p10le,$tags" -frames:v 50 \
    -c:v libx265 -preset ultrafast -b:v $((${size/x/*} * 6)) -x265-params frame-threads=1:keyint=25:open-gop=1 loop.mov &&
    ffmpeg -stream_loop -1 -i loop.mov -frames:v "$frames" -c copy -tag:v hvc1 -timecode 01:00:00:00 source.mov &&
    details="$frames frames of $size, $(($(stat -c %s source.mov) / seconds / 125000)) Mbit/s"
}

# Usage: configure NAME HARDWARE
configure() {
  local port=$((20000 + RANDOM % 10000))
  export REELMESH_CONFIG=$work/$1.toml REELMESH_NODE=kit REELMESH_URL=http://127.0.0.1:$port
  cat >"$REELMESH_CONFIG" <<TOML
[render]
hardware = "$2"
sandbox = "best-effort"
presets = [{ name = "lut", codec = "prores_proxy", look = true }]

[[node]]
name = "kit"
http = "127.0.0.1:$port"
quic = "127.0.0.1:$port"
data_dir = "$work/$1"
TOML
}

# Waits until the node has tested its encoders and GPUs.
wait_for_node() {
  for _ in {1..120}; do
    reelmesh --json nodes show kit | grep x264enc && reelmesh luts upload look.cube && return
    kill -0 "$node" || return
    sleep 0.5
  done
  return 1
}

# Usage: test_node NAME HARDWARE
test_node() {
  configure "$@"
  "$kit/reelmesh" serve >"$report/$1-node.log" 2>&1 &
  local node=$!
  if step "$1 start" 0 wait_for_node && step "$1 upload and HLS" $frames reelmesh upload source.mov --wait; then
    step "$1 proxy" $frames reelmesh proxies create source.mov --preset prores-proxy -o "$1-proxy.mov"
    reelmesh luts set source.mov look >/dev/null
    step "$1 proxy with LUT" $frames reelmesh proxies create source.mov --preset lut -o "$1-lut.mov"
    step "$1 subclip" 0 reelmesh subclips create source.mov --in $subclip_in --out $subclip_out --mode encode -o "$1-subclip.mp4"
  fi
  step "$1 jobs" 0 check_jobs "$1"
  kill "$node"
  wait "$node"
}

# Prints the log of every job. Fails if one fell back to software, or if a GPU node never used its GPU.
check_jobs() {
  local id on_gpu retries
  for id in $(reelmesh --json jobs ls --all | grep -oP '"id":"\K[^"]+'); do
    reelmesh jobs show "$id"
    reelmesh jobs log "$id"
  done | tee jobs.log
  on_gpu=$(grep -c 'Using GPU' jobs.log) retries=$(grep -c 'failed. Retrying' jobs.log)
  details="$on_gpu used a GPU, $retries fell back"
  [ "$retries" = 0 ] && [[ $1 == CPU || $on_gpu != 0 ]]
}

# Compares the frame count, tags, timecode and images of a file from both nodes.
compare() {
  local fields=stream=nb_frames,width,height,pix_fmt,color_range,color_space,color_transfer,color_primaries,field_order
  local name psnr
  for name in CPU GPU; do
    ffprobe -v error -show_entries "$fields:stream_tags=timecode" "$name-$1" >"$name.tags" || return
  done
  diff CPU.tags GPU.tags || return

  psnr=$(ffmpeg -i "CPU-$1" -i "GPU-$1" -lavfi psnr -f null - 2>&1 | tee psnr.log | grep -oP 'PSNR .* min:\K(\d+|inf)')
  cat psnr.log
  details="same tags; the worst frame has a PSNR of $psnr dB"
  [[ $psnr == inf || $psnr -ge $psnr_min_db ]]
}

# Usage: run_ffmpeg PROCESSES FILTERS
# Each process decodes and scales one part of the source with CUDA, and encodes it as ProRes Proxy.
run_ffmpeg() {
  local part_seconds=$(((seconds + $1 - 1) / $1)) start process processes=() result=0
  for ((start = 0; start < seconds; start += part_seconds)); do
    ffmpeg -hwaccel cuda -hwaccel_output_format cuda -ss "$start" -t "$part_seconds" -i source.mov \
      -vf "scale_cuda=-2:'min(ih,540)',hwdownload,format=p010le,$2" -pix_fmt yuv422p10le \
      -c:v prores_aw -profile:v 0 "part-$start.mov" &
    processes+=($!)
  done
  for process in "${processes[@]}"; do wait "$process" || result=1; done
  [ "$result" = 0 ] && details="${#processes[@]} in parallel"
}

: >"$report/table.txt"
row Step Result Seconds fps Details
step machine 0 describe_machine
configure doctor auto
step doctor 0 reelmesh doctor --gpu

if step source 0 generate_source; then
  test_node GPU auto
  test_node CPU never
  for file in proxy.mov lut.mov subclip.mp4; do step "compare ${file%.*}" 0 compare $file; done
  step "ffmpeg proxy" $frames run_ffmpeg 7 null
  step "ffmpeg proxy with LUT" $frames run_ffmpeg 7 lut3d=look.cube
fi

echo
cat "$report/doctor.log"
echo
echo "The table and each step's output are in $report."
exit $status
