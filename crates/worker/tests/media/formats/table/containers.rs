//! Test videos with unusual containers or track metadata.

use super::Row;

pub(super) const TRACKS: &[Row] = &[
    (
        false,
        "still-in-front.mov",
        "out -f lavfi -i color=red:s=640x360:r=1:d=1 $SMALL -map 0 -map 1 -c:v:0 mjpeg -c:v:1 libx264 -pix_fmt:v:1 yuv420p",
        "codec=h264 size=320x180 frames=100",
    ),
    (
        false,
        "still-in-front-of-a-long-film.mov",
        "out -f lavfi -i color=red:s=1280x720:r=1:d=1 -f lavfi -i testsrc2=s=640x360:r=25:d=10 -map 0 -map 1 -c:v:0 mjpeg -c:v:1 libx264 -pix_fmt:v:1 yuv420p",
        "codec=h264 frames=250",
    ),
    (
        false,
        "still-behind.mov",
        "out -f lavfi -i color=red:s=1280x720:r=1:d=1 $MOVING -map 1 -map 0 -c:v:1 mjpeg -c:v:0 libx264 -pix_fmt:v:0 yuv420p",
        "codec=h264 frames=100",
    ),
    (
        false,
        "still-in-front.mkv",
        "out -f lavfi -i color=red:s=1280x720:r=1:d=1 $MOVING -map 0 -map 1 -c:v:0 mjpeg -c:v:1 libx264 -pix_fmt:v:1 yuv420p",
        "codec=h264 frames=100",
    ),
    (
        false,
        "cover.mp4",
        "ff -f lavfi -i color=red:s=300x300:d=1 -frames:v 1 c.png; out $MOVING $TONE -i c.png -map 0 -map 1 -map 2 $AVC -c:v:1 png -disposition:v:1 attached_pic -c:a aac",
        "codec=h264 frames=100",
    ),
    (
        false,
        "cover.mkv",
        "ff -f lavfi -i color=red:s=300x300:d=1 -frames:v 1 c.png; out $MOVING -i c.png -map 0 -map 1 $AVC -c:v:1 png -disposition:v:1 attached_pic",
        "codec=h264 frames=100",
    ),
    (
        true,
        "unknown-second-sound.mov",
        "out $SMALL $TONE -map 0 -map 1 -map 1 $AVC -c:a aac -ac:a:1 4 -tag:a:1 apac -strict unofficial",
        "frames=100 tones=440",
    ),
    (
        false,
        "unknown-first-sound.mov",
        "out $MOVING $TONE -map 0 -map 1 -map 1 $AVC -c:a aac -tag:a:0 apac -strict unofficial",
        "frames=100 tones=440 sound_of=none",
    ),
    (
        false,
        "podcast.mp4",
        "out -f lavfi -i testsrc2=s=640x360:r=0.1:d=10 -f lavfi -i sine=d=10 $AVC -c:a aac",
        "tones=440",
    ),
    (
        true,
        "one-frame.mp4",
        "out -f lavfi -i testsrc2=s=320x180:r=25:d=0.04 -f lavfi -i sine=d=0.04 $AVC -c:a aac",
        "frames=1 sound_of=none",
    ),
    (
        false,
        "short-pictures-long-sound.mov",
        "out -f lavfi -i testsrc2=s=640x360:r=25:d=1 -f lavfi -i sine=d=20 $AVC -c:a aac",
        "pictures=25 frames=500",
    ),
];

pub(super) const EDITS: &[Row] = &[
    (
        true,
        "trimmed-between-keyframes.mp4",
        "ff -f lavfi -i testsrc2=s=320x180:r=25:d=12 -c:v libx264 -pix_fmt yuv420p -bf 0 -g 25 -sc_threshold 0 l.mp4; out -ss 1.32 -i l.mp4 -t 4 -c copy",
        "frames=100",
    ),
    (
        false,
        "trimmed-after-one-keyframe.mp4",
        "ff -f lavfi -i testsrc2=s=640x360:r=25:d=6 $AVC -bf 0 -g 250 -sc_threshold 0 l.mp4; out -ss 1.32 -i l.mp4 -t 2 -c copy",
        "frames=50",
    ),
    (
        false,
        "trimmed-with-b-frames.mov",
        "ff -f lavfi -i testsrc2=s=640x360:r=30:d=8 -f lavfi -i sine=d=8 -c:v libx264 -pix_fmt yuv420p -bf 2 -g 15 -c:a aac l.mp4; out -ss 2.3 -i l.mp4 -t 3 -c copy",
        "",
    ),
    (
        false,
        "trimmed-late.mp4",
        "ff -f lavfi -i testsrc2=s=640x360:r=25:d=30 $AVC -bf 0 -g 250 -sc_threshold 0 l.mp4; out -ss 9.5 -i l.mp4 -t 1 -c copy",
        "frames=25",
    ),
    (
        false,
        "late-sound.mkv",
        "out $FLASH -itsoffset 1.96 $BEEP $AVC -c:a ac3",
        "pictures=100 frames=149",
    ),
    (
        // The first block in the file is a frame that is shown after the audio starts.
        false,
        "sound-before-pictures.mkv",
        "out -f lavfi -i testsrc2=s=640x360:r=10:d=4 -itsoffset -0.15 $BEEP $AVC -bf 2 -c:a pcm_s16le",
        "frames=40 pieces=true",
    ),
    (
        false,
        "late-sound.mov",
        "out $FLASH -itsoffset 1 $BEEP $AVC -c:a aac",
        "pictures=100 frames=125",
    ),
    (
        false,
        "late-pictures.mp4",
        "out -itsoffset 1 $FLASH $BEEP $AVC -c:a aac",
        "",
    ),
];

pub(super) const TIMECODES: &[Row] = &[
    (
        false,
        "drop-frame-at-30.mov",
        r#"out -f lavfi -i testsrc2=s=320x180:r=30:d=2 $AVC -timecode "'16:37:10;02'""#,
        "timecode=16:37:10;02 rate=30/1",
    ),
    (
        false,
        "counts-30-at-60.mov",
        r#"ff -f lavfi -i testsrc2=s=320x180:r=60000/1001:d=2 $AVC -timecode 00:30:00:00 a.mov; perl -0777 -pe 's/(tmcd\0{7}\x01\0{4}.{12})\x3c/$1\x1e/s' a.mov > "$OUT""#,
        "timecode=01:00:00:00 frames=120",
    ),
    (
        false,
        "counts-60-at-60.mov",
        "out -f lavfi -i testsrc2=s=640x360:r=60000/1001:d=2 $AVC -timecode 00:30:00:00",
        "timecode=00:30:00:00 frames=120",
    ),
    (
        false,
        "own-rate-30-at-60.mov",
        r#"ff -f lavfi -i testsrc2=s=640x360:r=60000/1001:d=2 $AVC -timecode 01:00:00:15 a.mov; perl -0777 -pe 's/\x00\x00\xea\x60\x00\x00\x03\xe9\x3c/\x00\x00\xea\x60\x00\x00\x07\xd2\x1e/s' a.mov > "$OUT""#,
        "timecode=02:00:00:30",
    ),
    (
        false,
        "counts-29-at-29.97.mov",
        r#"ff -f lavfi -i testsrc2=s=640x360:r=30000/1001:d=2 $AVC -timecode 15:44:35:10 a.mov; perl -0777 -pe 's/(tmcd\0{7}\x01\0{4}.{12})\x1e/$1\x1d/s' a.mov > "$OUT""#,
        "timecode=15:44:35:10",
    ),
    (
        false,
        "drop-frame-5994.mov",
        r#"out -f lavfi -i testsrc2=s=640x360:r=60000/1001:d=2 $AVC -timecode "'10:00:59;58'""#,
        "timecode=10:00:59;58",
    ),
    (
        false,
        "120-fps.mov",
        "out -f lavfi -i testsrc2=s=640x360:r=120:d=1 $AVC -timecode 01:00:00:00",
        "timecode=01:00:00:000 frames=120",
    ),
    (
        false,
        "reel.mov",
        "out $MOVING $AVC -timecode 01:00:00:00 -metadata:s:v reel_name=A001R1AB",
        "timecode=01:00:00:00 reel=A001R1AB",
    ),
    (
        false,
        "op1a.mxf",
        "out $MOVING -c:v mpeg2video -b:v 8M -timecode 10:11:12:13",
        "timecode=10:11:12:13 timecode_source=mxf",
    ),
    (
        false,
        "drop-frame.mxf",
        r#"out -f lavfi -i testsrc2=s=640x360:r=30000/1001:d=2 -c:v mpeg2video -b:v 8M -timecode "'10:11:12;13'""#,
        "timecode=10:11:12;13",
    ),
    (
        false,
        "compressed-index.mov",
        r#"ff $MOVING $TONE $AVC -c:a aac a.mov; perl -0777 -MCompress::Zlib -e '$_ = <>; $at = rindex($_, "moov") - 4; $moov = substr($_, $at); $small = compress($moov); $boxes = "\0\0\0\x0cdcomzlib" . pack("N", 12 + length $small) . "cmvd" . pack("N", length $moov) . $small; print substr($_, 0, $at), pack("N", 16 + length $boxes), "moov", pack("N", 8 + length $boxes), "cmov", $boxes' a.mov > "$OUT""#,
        "frames=100 tones=440",
    ),
    (
        true,
        "opatom.mxf",
        "out -f lavfi -i testsrc2=s=1920x1080:r=25:d=0.2 -c:v dnxhd -b:v 120M -pix_fmt yuv422p -timecode 13:46:12:04 -f mxf_opatom",
        "codec=dnxhd frames=5 timecode=13:46:12:04 timecode_source=mxf",
    ),
    (
        false,
        "opatom-long-gop.mxf",
        "out -f lavfi -i testsrc2=s=1280x720:r=50:d=1 -c:v mpeg2video -b:v 20M -pix_fmt yuv422p -bf 2 -f mxf_opatom",
        "codec=mpeg2 frames=50",
    ),
    (
        false,
        "opatom-avc-intra.mxf",
        "out -f lavfi -i testsrc2=s=1920x1080:r=25:d=0.4 -c:v libx264 -x264-params avcintra-class=100 -pix_fmt yuv422p10le -f mxf_opatom",
        "codec=h264 frames=10",
    ),
    (
        false,
        "opatom-dvcpro-hd.mxf",
        "out -f lavfi -i testsrc2=s=1280x1080:r=25:d=0.4 -c:v dvvideo -pix_fmt yuv422p -f mxf_opatom",
        "codec=dv frames=10",
    ),
    (
        false,
        "opatom-sound.mxf",
        "out $TONE -c:a pcm_s24le -f mxf_opatom",
        "refused=no_video_track",
    ),
    (
        false,
        "timecode.mkv",
        "out $MOVING $AVC -timecode 01:02:03:04",
        "timecode=01:02:03:04",
    ),
    (
        false,
        "timecode.mp4",
        "out $MOVING $AVC -timecode 01:02:03:04",
        "timecode=01:02:03:04",
    ),
];

pub(super) const RECORDINGS: &[Row] = &[
    (
        false,
        "date.mov",
        "out $MOVING $AVC -metadata creation_time=2026-05-01T12:34:56Z",
        "recorded=2026-05-01T12:34:56Z",
    ),
    (
        true,
        "phone.mov",
        "out $SMALL $AVC -movflags use_metadata_tags -metadata com.apple.quicktime.make=Apple -metadata com.apple.quicktime.model=iPhone -metadata com.apple.quicktime.creationdate=2026-05-01T12:34:56+0200",
        "recorded=2026-05-01T12:34:56+02:00 camera=Apple_iPhone",
    ),
    (
        false,
        "place-of-an-iphone.mov",
        "out $MOVING $AVC -movflags use_metadata_tags -metadata com.apple.quicktime.location.ISO6709=+48.8577+002.2950+035.0/",
        "place=48.8577,2.295",
    ),
    (
        false,
        "place-of-a-drone.mov",
        "out $MOVING $AVC -metadata location=-33.8568+151.2153/",
        "place=-33.8568,151.2153",
    ),
    (
        false,
        "place-of-an-old-phone.3gp",
        "out $MOVING $AVC -metadata location=+48.5000-002.5000/",
        "place=48.5,-2.5",
    ),
    (
        false,
        "date.mkv",
        "out $MOVING $AVC -metadata creation_time=2026-05-01T12:34:56Z",
        "recorded=2026-05-01T12:34:56Z",
    ),
];

pub(super) const CONTAINERS: &[Row] = &[
    (
        false,
        "clock-wraps.ts",
        "out $FLASH $BEEP $AVC -c:a aac -muxdelay 0 -output_ts_offset 95441.7",
        "frames=100 sound_of=none",
    ),
    (
        false,
        "fragments.mp4",
        "out $FLASH $BEEP $AVC -c:a aac -movflags frag_keyframe+empty_moov",
        "frames=100",
    ),
    (
        false,
        "fragments-after-index.mp4",
        "out $FLASH $BEEP $AVC -g 25 -c:a aac -movflags frag_keyframe",
        "frames=100",
    ),
    (
        false,
        "3gp.3gp",
        "out -f lavfi -i testsrc2=s=176x144:r=15:d=2 -f lavfi -i sine=r=8000:d=2 -c:v h263 -c:a aac",
        "codec=h263 frames=30",
    ),
    (
        false,
        "flv1.flv",
        "out -f lavfi -i testsrc2=s=320x240:r=25:d=2 -f lavfi -i sine=r=44100:d=2 -c:v flv -q:v 2 -c:a libmp3lame",
        "codec=flv1",
    ),
    (
        false,
        "mpeg1.mpg",
        "out -f lavfi -i testsrc2=s=352x288:r=25:d=2 -f lavfi -i sine=r=44100:d=2 -c:v mpeg1video -q:v 2 -c:a mp2",
        "codec=mpeg1 frames=50",
    ),
    (
        false,
        "resize.ts",
        r#"ff -f lavfi -i testsrc2=s=640x360:r=25:d=2 $AVC a.ts; ff -f lavfi -i testsrc2=s=320x180:r=25:d=2 $AVC -output_ts_offset 2 b.ts; cat a.ts b.ts > "$OUT""#,
        "frames=100 pictures_of=none",
    ),
    (
        false,
        "two-programs.ts",
        "out $MOVING -f lavfi -i testsrc=s=320x180:r=25:d=4 -map 0 -map 1 $AVC -program title=one:st=0 -program title=two:st=1",
        "size=640x360 frames=100",
    ),
];
