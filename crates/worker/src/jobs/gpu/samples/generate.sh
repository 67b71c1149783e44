#!/bin/sh
# Regenerates the samples with which the trial and the report test a GPU's decoders. Needs
# gst-launch-1.0 and ffmpeg.
set -eu
cd "$(dirname "$0")"

# The pattern, size and frame count must match `test_frames` in ../trial.rs.
sample() {
    name=$1 format=$2
    shift 2
    gst-launch-1.0 -q videotestsrc num-buffers=4 pattern=smpte75 \
        ! video/x-raw,format=I420,width=384,height=256,framerate=30/1,colorimetry=bt709 ! fdsink |
        ffmpeg -v error -y -f rawvideo -s 384x256 -r 30 -i - -pix_fmt "$format" "$@" \
            -colorspace bt709 -color_primaries bt709 -color_trc bt709 -bitexact "$name.mkv"
}

x265="-c:v libx265 -x265-params frame-threads=1:log-level=none:info=0"
sample h264 yuv420p -c:v libx264 -bsf:v filter_units=remove_types=6
sample hevc yuv420p $x265
sample hevc-10 yuv420p10le $x265
sample hevc-10-422 yuv422p10le $x265
sample vp9 yuv420p -c:v libvpx-vp9
sample vp9-10 yuv420p10le -c:v libvpx-vp9
sample av1 yuv420p -c:v libaom-av1 -cpu-used 8
sample av1-10 yuv420p10le -c:v libaom-av1 -cpu-used 8

# Moving bars. `RENDERED` in ../report.rs starts at frame 25, a B-frame before the keyframe at 26.
report_sample() {
    name=$1 format=$2
    shift 2
    gst-launch-1.0 -q videotestsrc num-buffers=75 pattern=smpte75 horizontal-speed=48 \
        ! video/x-raw,format=I420,width=1920,height=1080,framerate=25/1,colorimetry=bt709 ! fdsink |
        ffmpeg -v error -y -f rawvideo -s 1920x1080 -r 25 -i - -pix_fmt "$format" -preset superfast -crf 40 \
            -colorspace bt709 -color_primaries bt709 -color_trc bt709 "$@" -bitexact "report-$name.mov"
}

gop=keyint=26:open-gop=1:bframes=3:b-adapt=0:scenecut=0
report_sample h264 yuv420p -c:v libx264 -x264-params $gop
report_sample hevc yuv420p10le $x265:$gop
report_sample hlg yuv420p10le $x265:$gop -colorspace bt2020nc -color_primaries bt2020 -color_trc arib-std-b67
