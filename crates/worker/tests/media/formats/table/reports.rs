//! Test videos that imitate files from public bug reports of other players and transcoders.

use super::Row;

/// Prefixes a command with its inputs: 50 small frames, and audio with a beep in its second half.
macro_rules! small {
    ($command:literal) => {
        concat!(
            r#"V="-f lavfi -i testsrc2=s=320x180:r=25:d=2"; "#,
            r#"A="-f lavfi -i \"aevalsrc='0.8*sin(6283*t)*between(t,1.2,1.7)':s=48000:d=2\""; "#,
            // `switch` continues a recording halfway with the same content and other muxer options.
            r#"switch() { ff $V $TONE -t 2 $AVC -g 25 -c:a mp2 a.nut; ff -i a.nut -c copy a.ts; ff -i a.nut -c copy "$@" b.ts; perl -0777 -e '$a = <>; $b = <>; $at = 188 * int(length($a) / 376); $at += 188 until substr($a, $at, 3) eq "G\x40\0"; print substr($a, 0, $at), substr($b, $at)' a.ts b.ts > "$OUT"; }; "#,
            $command
        )
    };
}

pub(super) const BROADCASTS: &[Row] = &[
    (
        true,
        "reported-id3-tag",
        small!(
            r#"ff $V $A $AVC -g 12 -c:a aac a.ts; perl -0777 -pe 'print "ID3\4\0\0\0\0\0\x3fPRIV\0\0\0\x35\0\0com.apple.streaming.transportStreamTimestamp", "\0" x 9' a.ts > "$OUT""#
        ),
        "container=ts frames=50 audio=aac/1",
    ),
    (
        false,
        "reported-partial-first-packet.ts",
        small!(r#"ff $V $A $AVC -g 12 -c:a aac a.ts; tail -c +101 a.ts > "$OUT""#),
        "container=ts frames=50 audio=aac/1",
    ),
    (
        false,
        "reported-204-byte-packets.ts",
        small!(
            r#"ff $V $A $AVC -g 12 -c:a aac a.ts; perl -0777 -pe 's/(.{188})/$1 . "\xff" x 16/gse' a.ts > "$OUT""#
        ),
        "container=ts frames=50 audio=aac/1",
    ),
    (
        false,
        "reported-latm.ts",
        small!("out $V $A $AVC -ac 2 -c:a aac -mpegts_flags latm"),
        "frames=50 audio=aac_latm/2",
    ),
    (
        false,
        "reported-audio-without-packets.ts",
        small!("out $V $A $AVC -c:a mp2 -bsf:a noise=drop=1"),
        "frames=50",
    ),
    (
        // The second half has other PIDs, as after an advertising break.
        true,
        "reported-pid-change.ts",
        small!("switch -mpegts_start_pid 512 -tables_version 1"),
        "frames=50 audio=mp2/1 tones=440 pictures_of=none sound_of=none",
    ),
    (
        // Only the version of the PMT changes.
        false,
        "reported-pmt-update.ts",
        small!("switch -tables_version 1"),
        "frames=50 audio=mp2/1 tones=440",
    ),
    (
        // The two PMTs differ but have the same version.
        false,
        "reported-pid-change-same-version.ts",
        small!("switch -mpegts_start_pid 512"),
        "frames=50 audio=mp2/1 tones=440 pictures_of=none sound_of=none",
    ),
    (
        // Joined recordings of two channels.
        false,
        "reported-programme-change.ts",
        small!("switch -mpegts_start_pid 512 -mpegts_service_id 7 -mpegts_pmt_start_pid 64"),
        "frames=50 audio=mp2/1 tones=440 pictures_of=none sound_of=none",
    ),
    (
        // The demuxer's reads start and end within packets.
        false,
        "reported-pid-change-204.ts",
        small!(
            r#"switch -mpegts_start_pid 512 -tables_version 1; perl -0777 -i -pe 's/(.{188})/$1 . "\xff" x 16/gse' "$OUT""#
        ),
        "frames=50 audio=mp2/1 tones=440 pictures_of=none sound_of=none",
    ),
    (
        // The first PMT lists only the video.
        false,
        "reported-audio-added-by-pmt.ts",
        small!(
            r#"ff $V -t 0.4 $AVC -bf 0 a.ts; ff $V $TONE -t 2 $AVC -bf 0 -c:a mp2 -output_ts_offset 0.4 -tables_version 1 b.ts; cat a.ts b.ts > "$OUT""#
        ),
        "frames=60 audio=mp2/1 tones=440",
    ),
    (
        // A recording of one channel that kept the programme table of the whole multiplex.
        false,
        "reported-empty-first-programme.ts",
        small!(
            r#"ff $V $A -map 0 -map 0 -map 1 $AVC -c:a mp2 -program st=0 -program st=1:st=2 a.ts; perl -0777 -ne 'print grep { (unpack("xn", $_) & 0x1fff) != 256 } /.{188}/gs' a.ts > "$OUT""#
        ),
        "frames=50 audio=mp2/1",
    ),
    (
        // The first DTS is before the 33-bit wrap, and the first PTS after it.
        false,
        "reported-dts-wraps-first.ts",
        small!("out $V $TONE -t 2 $AVC -g 12 -c:a mp2 -muxdelay 0 -output_ts_offset 95443.73"),
        "frames=50 tones=440 sound_of=none",
    ),
];

pub(super) const RECORDERS: &[Row] = &[
    (
        false,
        "reported-no-duration.webm",
        small!("out $V $A -c:v libvpx -deadline realtime -b:v 1M -c:a libopus -live 1"),
        "frames=50 audio=opus/1",
    ),
    (
        // Chrome's MediaRecorder: Annex B without CodecPrivate, in elements of unknown size.
        false,
        "reported-annex-b.webm",
        small!(
            r#"ff $V $AVC -profile:v baseline -x264-params aud=1:keyint=12:scenecut=0 a.h264; perl -0777 -ne 'sub e { pack("H*N", $_[0], 0x10000000 | length $_[1]) . $_[1] } print e("1a45dfa3", e("4282", "matroska")), pack("H*", "1853806701ffffffffffffff"), e("1549a966", e("2ad7b1", pack("N", 1e6))), e("1654ae6b", e("ae", e("d7", "\1") . e("73c5", "\1") . e("83", "\1") . e("86", "V_MPEG4/ISO/AVC") . e("e0", e("b0", pack("n", 320)) . e("ba", pack("n", 180))))); for (split /(?=\0\0\0\x01\x09)/) { $at = $n % 12; print pack("H*", "1f43b67501ffffffffffffff"), e("e7", pack("n", 40 * $n)) unless $at; print e("a3", pack("CnC", 0x81, 40 * $at, $at ? 0 : 0x80) . $_); $n++ }' a.h264 > "$OUT""#
        ),
        "codec=h264 frames=50 rate=25/1",
    ),
    (
        // The media duration is written in the movie's timescale.
        false,
        "reported-short-mdhd.mp4",
        small!(
            r#"ff $V $AVC -bf 0 -use_editlist 0 a.mp4; perl -0777 -pe 's/(mdhd.{16}).{4}/$1 . pack("N", 2000)/se' a.mp4 > "$OUT""#
        ),
        "frames=50 rate=25/1",
    ),
    (
        false,
        "reported-starts-after-hours.flv",
        small!("out $V $A $AVC -g 12 -c:a aac -output_ts_offset 24549"),
        "frames=50 audio=aac/1",
    ),
    (
        false,
        "reported-starts-after-hours.mkv",
        small!("out $V $A $AVC -g 12 -c:a aac -output_ts_offset 24549"),
        "frames=50 audio=aac/1",
    ),
    (
        false,
        "reported-header-promises-audio.flv",
        small!(r#"ff $V $AVC a.flv; perl -0777 -pe 'substr($_, 4, 1) = "\5"' a.flv > "$OUT""#),
        "frames=50 audio=",
    ),
    (
        false,
        "reported-header-denies-audio.flv",
        small!(
            r#"ff $V $A $AVC -c:a aac a.flv; perl -0777 -pe 'substr($_, 4, 1) = "\1"' a.flv > "$OUT""#
        ),
        "frames=50 audio=aac/1",
    ),
    (
        false,
        "reported-elementary-stream.h264",
        small!("out $V $AVC"),
        "refused=unsupported_container",
    ),
];

pub(super) const EXPORTS: &[Row] = &[
    (
        false,
        "reported-reserved-colours.mp4",
        small!(
            "out $V $AVC -bsf:v h264_metadata=colour_primaries=3:transfer_characteristics=6:matrix_coefficients=3"
        ),
        "frames=50 hdr=false",
    ),
    (
        false,
        "reported-rgb-h264.mkv",
        small!("out $V -c:v libx264rgb -preset veryfast"),
        "frames=50 chroma=rgb",
    ),
    (
        // Only the container says that the range is full.
        false,
        "reported-full-range-ffv1.mkv",
        small!(
            "out $V -vf scale=out_range=pc,format=yuv444p -color_range pc -colorspace bt470bg -c:v ffv1"
        ),
        "frames=50 full=true",
    ),
    (
        // Opus stores the centre second, and the right channel third.
        false,
        "reported-opus-5.1-centre.mkv",
        small!(
            r#"out $V -f lavfi -i "'aevalsrc=0|0|0.5*sin(2*PI*440*t)|0|0|0:c=5.1:s=48000:d=2'" $AVC -c:a libopus"#
        ),
        "layouts=5.1 sides=b",
    ),
    (
        false,
        "reported-opus-7.1-side-left.mkv",
        small!(
            r#"out $V -f lavfi -i "'aevalsrc=0|0|0|0|0|0|0.5*sin(2*PI*440*t)|0:c=7.1:s=48000:d=2'" $AVC -c:a libopus"#
        ),
        "audio=opus/8 sides=l",
    ),
    (
        // HandBrake marks all audio tracks but the default one as disabled.
        // The default rendition comes first, but a proxy keeps the track order for relinking.
        false,
        "reported-disabled-audio.mp4",
        small!(
            "out $V $TONE -f lavfi -i sine=880:r=48000 -t 2 -map 0 -map 1 -map 2 $AVC -c:a aac -disposition:a:0 0 -disposition:a:1 default"
        ),
        "audio=aac/1,aac/1 tones=880,440 proxy_tones=440,880",
    ),
    (
        false,
        "reported-mp3.mp4",
        small!("out $V $A $AVC -c:a libmp3lame"),
        "audio=mp3/1",
    ),
    (
        false,
        "reported-ac3-5.1.mp4",
        small!(
            r#"out $V -f lavfi -i "'aevalsrc=0|0|0|0|0.5*sin(2*PI*440*t)|0:c=5.1:s=48000:d=2'" $AVC -c:a ac3"#
        ),
        "audio=ac3/6 layouts=5.1 sides=l",
    ),
    (
        false,
        "reported-eac3-5.1.mp4",
        small!(
            r#"out $V -f lavfi -i "'aevalsrc=0|0|0|0|0.5*sin(2*PI*440*t)|0:c=5.1:s=48000:d=2'" $AVC -c:a eac3"#
        ),
        "audio=eac3/6 layouts=5.1 sides=l",
    ),
    (
        // Two joined videos, each with its own sample description and parameter sets.
        true,
        "reported-two-sample-descriptions.mp4",
        small!(
            r#"ff $V -t 1 $AVC -profile:v baseline a.mp4; ff $V -ss 1 $AVC -bf 0 b.mp4; printf 'file %s\n' a.mp4 b.mp4 > list; ff -f concat -auto_convert 0 -i list -c copy c.mp4; perl -0777 -e 'sub body { $at = rindex($_[0], $_[1]); substr($_[0], $at + 4, unpack("N", substr($_[0], $at - 4)) - 8) } sub grow { ($name, $more, @parents) = @_; $end = length(body($c, $name)) + $at + 4; substr($c, $at + 8, 4) = pack("N", 2); substr($c, $end, 0) = $more; for ($name, qw(stbl minf mdia trak moov)) { $at = rindex($c, $_) - 4; substr($c, $at, 4) = pack("N", unpack("N", substr($c, $at)) + length $more) } } $second = <>; $c = <>; $offset = unpack("x8N", body($c, "stco")) + unpack("x12%32N25", body($c, "stsz")); grow("stsd", substr(body($second, "stsd"), 8)); substr($c, rindex($c, "stsc") + 16, 4) = pack("N", 25); grow("stsc", pack("N3", 2, 25, 2)); grow("stco", pack("N", $offset)); print $c' b.mp4 c.mp4 > "$OUT""#
        ),
        "frames=50 pieces=false",
    ),
];
