//! The sources whose frames are copied, with the four-character code that their copies must have.

use crate::formats::sample::TestVideo;

const TAGS: &str = "-timecode 10:11:12:13 -metadata reel_name=A001R1AB -color_primaries bt709 -color_trc bt709 -colorspace bt709";
const HLG: &str = "-color_primaries bt2020 -color_trc arib-std-b67 -colorspace bt2020nc";
const FIELDS: &str = "-vf setfield=tff -flags +ildct+ilme -top 1";
const PRORES: &str = "-c:v prores -profile:v 3 -pix_fmt yuv422p10le";
const X264: &str = "-c:v libx264 -preset veryfast -x264-params keyint=12:scenecut=0:b-adapt=0";
const X265: &str = "-c:v libx265 -preset ultrafast -x265-params log-level=error:frame-threads=1:keyint=12:min-keyint=12:scenecut=0";
const HDR10: &str = "aud=1:chromaloc=2:colorprim=9:transfer=16:colormatrix=9:max-cll=900,200:\"'master-display=G(13250,34500)B(7500,3000)R(34000,16000)WP(15635,16450)L(10000000,50)'\" -color_primaries bt2020 -color_trc smpte2084 -colorspace bt2020nc";
const MPEG2: &str = "-c:v mpeg2video -g 12 -bf 2 -sc_threshold 1000000000 -q:v 4";
const DNXHR: &str = "-c:v dnxhd -profile:v dnxhr_hqx -pix_fmt yuv422p10le";
const DNXHD: &str = "-c:v dnxhd -b:v 120M -pix_fmt yuv422p";
const AVC_INTRA: &str =
    "-c:v libx264 -preset ultrafast -x264-params avcintra-class=100 -pix_fmt yuv422p10le";
const H264_INTRA: &str = "-c:v libx264 -preset ultrafast -g 1 -aud 1 -pix_fmt yuv422p10le";
const IMX: &str = "-c:v mpeg2video -pix_fmt yuv422p -g 1 -b:v 30M -minrate 30M -maxrate 30M -bufsize 1200000 -rc_init_occupancy 1200000 -intra_vlc 1 -non_linear_quant 1 -qmax 28 -f mxf_d10";

const SMALL: &str = "256x144:r=25:d=2.4";
const NTSC: &str = "256x144:r=30000/1001:d=2.3";
const HD: &str = "1920x1080:r=25:d=0.24";
const PAL: &str = "720x576:r=25:d=0.4";

const STEREO: &str = "-map 1:a -ac 2 -c:a pcm_s16le";
const MONO_24: &str = "-map 1:a -c:a pcm_s24le";

/// Every source. Its `expect` is the four-character code.
pub(super) fn sources() -> Vec<TestVideo> {
    let atom = "-f mxf_opatom";
    let eight: Vec<String> = (0..8)
        .map(|n| format!("-map 1:a -filter:a:{n} volume=0.{n}9"))
        .collect();
    let eight = format!("{} -c:a pcm_s24le", eight.join(" "));
    let variable = r#"-vf "\"select='not(eq(mod(n,7),3))'\"" -vsync vfr"#;

    #[rustfmt::skip]
    let table = [
        ("prores.mxf", NTSC, format!("{PRORES} {eight}"), "apch"),
        ("prores-alpha.mxf", SMALL, format!("-c:v prores -profile:v 4 -pix_fmt yuva444p10le {STEREO}"), "ap4h"),
        ("prores-fields.mxf", SMALL, format!("{PRORES} {FIELDS} {HLG} {STEREO}"), "apch"),
        ("prores.mkv", SMALL, format!("{PRORES} {MONO_24} -map 1:a -c:a:1 pcm_f32le"), "apch"),
        ("prores.mov", NTSC, format!("{PRORES} {MONO_24} {MONO_24}"), "apch"),
        ("dnxhr.mxf", SMALL, format!("{DNXHR} {STEREO}"), "AVdh"),
        ("dnxhr-atom.mxf", SMALL, format!("{DNXHR} {atom}"), "AVdh"),
        ("dnxhd-fields.mxf", HD, format!("{DNXHD} {FIELDS} {MONO_24}"), "AVdn"),
        ("avc-intra.mxf", HD, format!("{AVC_INTRA} {MONO_24}"), "ai12"),
        ("avc-intra-atom.mxf", HD, format!("{AVC_INTRA} {atom}"), "ai12"),
        ("avc-intra-fields.mxf", HD, format!("{AVC_INTRA} {FIELDS}"), "ai15"),
        ("avc-intra-2k.mxf", "2048x1080:r=25:d=0.24", H264_INTRA.to_owned(), "aivx"),
        ("avc-intra-small.mxf", SMALL, format!("{H264_INTRA} {STEREO}"), "avc1"),
        ("avc-intra-small-atom.mxf", SMALL, format!("{H264_INTRA} {atom}"), "avc1"),
        ("h264-422.mxf", SMALL, format!("{X264} -pix_fmt yuv422p10le {MONO_24}"), "avc1"),
        ("h264-open.mxf", SMALL, format!("{X264}:open-gop=1 {STEREO}"), "avc1"),
        ("h264-open.mkv", SMALL, format!("{X264}:open-gop=1"), "avc1"),
        ("h264-open.mp4", SMALL, format!("{X264}:open-gop=1 -map 1:a"), "avc1"),
        ("h264-fields.m2ts", SMALL, format!("{X264}:open-gop=1:b-pyramid=none {FIELDS} -map 1:a -c:a ac3"), "avc1"),
        ("h264-fields.mkv", SMALL, format!("{X264} {FIELDS} {STEREO}"), "avc1"),
        ("h264-variable.mp4", SMALL, format!("{X264} {variable}"), "avc1"),
        ("h264-fragments.mp4", SMALL, format!("{X264} -movflags frag_keyframe+empty_moov"), "avc1"),
        ("h264.ts", SMALL, X264.to_owned(), "avc1"),
        ("h264.flv", SMALL, format!("{X264} -map 1:a -c:a aac"), "avc1"),
        ("hevc.mp4", SMALL, format!("{X265} -tag:v hvc1 -pix_fmt yuv420p10le {HLG}"), "hvc1"),
        ("hevc.ts", SMALL, format!("{X265} -pix_fmt yuv420p10le {HLG} -map 1:a -c:a aac"), "hvc1"),
        ("hevc-leading.mp4", SMALL, format!("{X265}:open-gop=0:radl=2 -tag:v hvc1"), "hvc1"),
        ("hevc-422.mov", SMALL, format!("{X265}:{HDR10} -tag:v hev1 -pix_fmt yuv422p10le -color_range pc -vf setsar=2"), "hev1"),
        // Its first GOPs are so large that a remux discards them, and its frames need level 5.
        ("hevc-noise.mp4", "512x288:r=25:d=3", format!("{X265}:qp=0 -vf noise=alls=60:allf=t -bsf:v hevc_metadata=level=5 -movflags frag_keyframe+empty_moov"), "hvc1"),
        ("hevc-hlg.mov", SMALL, format!("{X265}:min-cu-size=8:atc-sei=18 -tag:v hvc1 -s 248x136 -color_trc bt2020-10"), "hvc1"),
        ("hevc.mkv", SMALL, X265.to_owned(), "hvc1"),
        ("mpeg2.mxf", NTSC, format!("{MPEG2} -pix_fmt yuv422p {FIELDS} {MONO_24}"), "mp2v"),
        // Its frames are located by the index tables.
        ("mpeg2-long.mxf", "64x64:r=25:d=122", format!("{MPEG2} {STEREO}"), "mp2v"),
        ("mpeg2-atom.mxf", SMALL, format!("{MPEG2} {atom}"), "mp2v"),
        ("mpeg2.mov", SMALL, format!("{MPEG2} -pix_fmt yuv422p {STEREO}"), "m2v1"),
        ("mpeg2.mkv", SMALL, format!("{MPEG2} {FIELDS} {STEREO}"), "mp2v"),
        ("mpeg2.ts", SMALL, format!("{MPEG2} {FIELDS} -map 1:a -c:a mp2"), "mp2v"),
        ("xdcam.mxf", "1920x1080:r=25:d=1.2", format!("{MPEG2} -pix_fmt yuv422p {FIELDS} {eight}"), "xd5c"),
        ("imx.mxf", "720x608:r=25:d=0.4", format!("{IMX} {FIELDS} {STEREO}"), "mp2v"),
        ("dv.mxf", PAL, format!("-c:v dvvideo -pix_fmt yuv420p {STEREO}"), "dvcp"),
        ("dv50.dv", PAL, format!("-c:v dvvideo -pix_fmt yuv422p {STEREO}"), "dv5p"),
        ("dvcpro-hd-atom.mxf", "1440x1080:r=25:d=0.24", format!("-c:v dvvideo -pix_fmt yuv422p {atom}"), "dvh5"),
        ("mjpeg.mkv", SMALL, "-c:v mjpeg -pix_fmt yuvj422p".to_owned(), "jpeg"),
    ];
    let upright =
        format!("ff -f lavfi -i testsrc2=s={SMALL} {TAGS} {X265} -tag:v hvc1 upright.mov");
    let make = format!("{upright}; rotated upright.mov 90");

    let sources = table.into_iter();
    sources
        .map(|(name, size, options, code)| source(name, size, &options, code))
        .chain([TestVideo::new("hevc-rotated.mov", &make, "hvc1")])
        .collect()
}

/// A moving pattern of `size`, with noise as the second input.
fn source(name: &str, size: &str, options: &str, code: &str) -> TestVideo {
    let inputs =
        format!("-f lavfi -i testsrc2=s={size} -f lavfi -i anoisesrc=r=48000:seed=1:a=0.5");
    let seconds = size
        .rsplit('=')
        .next()
        .expect("the size ends with the duration");
    let make = format!("out {inputs} -t {seconds} -map 0:v {TAGS} {options}");
    TestVideo::new(name, &make, code)
}

/// The path of the source with this name.
pub(super) fn file(name: &str) -> std::path::PathBuf {
    gst::init().expect("GStreamer is installed");
    let source = sources().into_iter().find(|source| source.name == name);
    source.expect("it is in the table").file().expect(name)
}
