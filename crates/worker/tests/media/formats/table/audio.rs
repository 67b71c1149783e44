//! Test videos with unusual audio.

use super::Row;

pub(super) const AUDIO: &[Row] = &[
    (
        true,
        "surround-pcm-left.mov",
        r#"out $SMALL -f lavfi -i "'aevalsrc=0.5*sin(2*PI*440*t)|0|0|0|0|0:c=5.1:s=48000:d=4'" $AVC -c:a pcm_s24le"#,
        "layouts=5.1 sides=l",
    ),
    (
        false,
        "surround-pcm-lfe.mov",
        r#"out $MOVING -f lavfi -i "'aevalsrc=0|0|0|0.5*sin(2*PI*60*t)|0|0:c=5.1:s=48000:d=4'" $AVC -c:a pcm_s24le"#,
        "layouts=5.1 sides=-",
    ),
    (
        false,
        "surround-pcm-96k.mov",
        r#"out $MOVING -f lavfi -i "'aevalsrc=0|0.5*sin(2*PI*440*t)|0|0|0|0:c=5.1:s=96000:d=4'" $AVC -c:a pcm_s24le"#,
        "layouts=5.1 sides=r rates=96000",
    ),
    (
        false,
        "surround-aac.mp4",
        r#"out $MOVING -f lavfi -i "'aevalsrc=0|0|0|0|0.5*sin(2*PI*440*t)|0:c=5.1:s=48000:d=4'" $AVC -c:a aac"#,
        "layouts=5.1 sides=l",
    ),
    (
        false,
        "96-khz.mov",
        "out $SMALL -f lavfi -i sine=r=96000:d=4 $AVC -c:a pcm_s24le",
        "rates=96000 bits=24 tones=440",
    ),
    (
        false,
        "eight.mxf",
        r#"out -f lavfi -i testsrc2=s=720x576:r=25:d=2 -filter_complex "'sine=300:r=48000:d=2[a];sine=400:r=48000:d=2[b];sine=500:r=48000:d=2[c];sine=600:r=48000:d=2[d];sine=700:r=48000:d=2[e];sine=800:r=48000:d=2[f];sine=900:r=48000:d=2[g];sine=1000:r=48000:d=2[h]'" -map 0 -map "'[a]'" -map "'[b]'" -map "'[c]'" -map "'[d]'" -map "'[e]'" -map "'[f]'" -map "'[g]'" -map "'[h]'" -c:v mpeg2video -pix_fmt yuv422p -b:v 8M -c:a pcm_s24le"#,
        "tones=300,400,500,600,700,800,900,1000 bits=24,24,24,24,24,24,24,24",
    ),
    (
        false,
        "pcm-in-mp4.mp4",
        "out $FLASH $BEEP $AVC -c:a pcm_s16be -f mov -brand mp42",
        "audio=pcm/1",
    ),
    (
        false,
        "ac3.m2ts",
        "out $MOVING $TONE $AVC -c:a ac3 -mpegts_m2ts_mode 1 -f mpegts",
        "audio=ac3/1 tones=440",
    ),
    (
        false,
        "eac3.ts",
        "out $MOVING $TONE $AVC -c:a eac3",
        "audio=eac3/1 tones=440",
    ),
    (
        false,
        "truehd.mkv",
        "out $MOVING $TONE $AVC -ac 2 -c:a truehd -strict -2",
        "audio=truehd/2 tones=440",
    ),
    (
        false,
        "alac.mov",
        "out $MOVING $TONE $AVC -c:a alac",
        "audio=alac/1 tones=440",
    ),
    (
        false,
        "flac.mkv",
        "out $MOVING $TONE $AVC -c:a flac",
        "audio=flac/1 tones=440",
    ),
    (
        false,
        "opus.mp4",
        "out $MOVING $TONE $AVC -c:a libopus",
        "tones=440",
    ),
    (
        false,
        "mulaw.mov",
        "out $MOVING -f lavfi -i sine=r=8000:d=4 $AVC -c:a pcm_mulaw",
        "tones=440",
    ),
    (
        false,
        "ima4.mov",
        "out $MOVING $TONE $AVC -ac 2 -c:a adpcm_ima_qt",
        "tones=440",
    ),
    (
        false,
        "ima-adpcm.avi",
        "out $MOVING $TONE -c:v mjpeg -ac 2 -c:a adpcm_ima_wav",
        "tones=440",
    ),
    (
        false,
        "eight-bits.mov",
        "out $MOVING -f lavfi -i sine=r=22050:d=4 $AVC -c:a pcm_u8",
        "tones=440",
    ),
    (
        false,
        "float.mov",
        "out $MOVING $TONE $AVC -c:a pcm_f32le",
        "tones=440",
    ),
    (
        false,
        "mp3.avi",
        "out $MOVING $TONE -c:v mpeg4 -q:v 2 -c:a libmp3lame",
        "audio=mp3/1 tones=440",
    ),
    (
        false,
        "dvd.vob",
        "out -f lavfi -i testsrc2=s=720x576:r=25:d=2 -f lavfi -i sine=d=2 -target pal-dvd",
        "codec=mpeg2 audio=ac3/1",
    ),
    (
        false,
        "dvd-pcm.vob",
        "out -f lavfi -i testsrc2=s=720x576:r=25:d=2 -f lavfi -i sine=d=2:r=48000 -c:v mpeg2video -b:v 5M -ac 2 -c:a pcm_dvd -f vob",
        "codec=mpeg2 tones=440",
    ),
    (
        true,
        "one-frame-of-sound.ts",
        "out -f lavfi -i testsrc2=s=320x240:r=25:d=0.12 -f lavfi -i sine=r=48000:d=0.02 $AVC -c:a mp2",
        "audio=mp2/1 frames=3",
    ),
    (
        false,
        "sound-without-a-frame.mkv",
        "out -f lavfi -i testsrc2=s=320x240:r=25:d=0.12 $TONE $AVC -c:a flac -bsf:a noise=drop=1",
        "audio= frames=3",
    ),
    (
        false,
        "one-frame-of-vorbis.mkv",
        "out -f lavfi -i testsrc2=s=320x240:r=25:d=0.12 $TONE $AVC -c:a libvorbis -bsf:a noise=drop=n",
        "audio=vorbis/1 frames=3",
    ),
];
