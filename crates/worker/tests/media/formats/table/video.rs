//! Test videos with unusual colours, codecs, frame rates or geometry.

use super::Row;

pub(super) const COLOURS: &[Row] = &[
    (
        true,
        "full-range.mp4",
        r#"out "-filter_complex 'color=black:s=320x360:r=25:d=2[k];color=white:s=320x360:r=25:d=2[w];[k][w]hstack,scale=in_range=tv:out_range=pc,format=yuvj420p'" -c:v libx264"#,
        "full=true frames=50",
    ),
    (
        false,
        "full-range-hd.mov",
        "out -f lavfi -i smptehdbars=s=1280x720:r=25:d=1 -vf scale=in_range=tv:out_range=pc,format=yuvj420p -c:v libx264",
        "full=true",
    ),
    (
        false,
        "full-range-hidden-by-colr.mov",
        "out -f lavfi -i smptehdbars=s=1280x720:r=25:d=1 -vf scale=in_range=tv:out_range=pc:out_color_matrix=bt709,format=yuvj420p,setparams=colorspace=bt709:color_primaries=bt709:color_trc=bt709 -c:v libx264 -movflags +write_colr",
        "full=true",
    ),
    (
        false,
        "full-range.avi",
        "out $MOVING -pix_fmt yuvj422p -c:v mjpeg -q:v 3",
        "full=true codec=mjpeg",
    ),
    (
        false,
        "full-range.mkv",
        "out $MOVING -vf scale=in_range=tv:out_range=pc,format=yuvj420p -c:v libx265 -x265-params frame-threads=1:log-level=none",
        "full=true codec=hevc",
    ),
    (
        false,
        "rgb-matrix-on-420.mp4",
        "out -f lavfi -i smptebars=s=640x352:r=25:d=2 $AVC -bsf:v h264_metadata=matrix_coefficients=0",
        "frames=50",
    ),
    (
        false,
        "matrix-only.mp4",
        "out -f lavfi -i testsrc2=s=1280x720:d=1 $AVC -colorspace bt709",
        "colour=0,0,1",
    ),
    (
        false,
        "pal-matrix-on-hd.mp4",
        "out -f lavfi -i smptehdbars=s=1280x720:r=25:d=1 -vf scale=out_color_matrix=bt601 $AVC -colorspace bt470bg",
        "",
    ),
    (
        false,
        "unnamed-sd.mp4",
        "out -f lavfi -i smptebars=s=720x576:r=25:d=1 -vf scale=out_color_matrix=bt601 $AVC",
        "",
    ),
    (
        false,
        "unnamed-hd.mp4",
        "out -f lavfi -i smptehdbars=s=1280x720:r=25:d=1 -vf scale=out_color_matrix=bt709 $AVC",
        "",
    ),
    (
        false,
        "smpte240m.mp4",
        "out -f lavfi -i smptehdbars=s=1280x720:r=25:d=1 -vf scale=out_color_matrix=smpte240m,setparams=colorspace=smpte240m:color_primaries=smpte240m:color_trc=smpte240m $AVC",
        "colour=7,7,7",
    ),
    (
        false,
        "p3.mov",
        "out -f lavfi -i smptehdbars=s=1280x720:r=25:d=1 -vf setparams=color_primaries=smpte432:color_trc=bt709:colorspace=bt709 -c:v prores_ks -movflags +write_colr",
        "colour=12,1,1 hdr=false pictures_of=none",
    ),
    (
        false,
        "p3-pq.mov",
        "out -f lavfi -i smptehdbars=s=1280x720:r=25:d=1 -vf format=yuv422p10le,setparams=color_primaries=smpte432:color_trc=smpte2084:colorspace=bt2020nc -c:v prores_ks -movflags +write_colr",
        "hdr=true",
    ),
    (
        false,
        "rgb.avi",
        "out $MOVING -c:v rawvideo -pix_fmt bgr24",
        "codec=raw chroma=rgb",
    ),
    (
        false,
        "rgb-24.mov",
        "out $MOVING -c:v rawvideo -pix_fmt rgb24",
        "codec=raw chroma=rgb",
    ),
    (
        false,
        "gray.mp4",
        // ffmpeg assumes full range for greyscale.
        "out $MOVING -c:v libx264 -pix_fmt gray",
        "frames=100 pictures_of=none",
    ),
];

pub(super) const CODECS: &[Row] = &[
    (
        false,
        "animation.mov",
        "out $SMALL -c:v qtrle",
        "codec=qtrle frames=100",
    ),
    (
        false,
        "cineform.mov",
        "out $MOVING -c:v cfhd -pix_fmt yuv422p10le",
        "codec=cineform frames=100",
    ),
    (
        false,
        "cineform.avi",
        "out $MOVING -c:v cfhd -pix_fmt yuv422p10le",
        "codec=cineform frames=100",
    ),
    (
        false,
        "huffyuv.avi",
        "out $MOVING -c:v huffyuv -pix_fmt yuv422p",
        "codec=huffyuv frames=100",
    ),
    (
        false,
        "ffvhuff.avi",
        "out $MOVING -c:v ffvhuff -pix_fmt yuv420p",
        "refused=unsupported_codec",
    ),
    (
        false,
        "utvideo.avi",
        "out $MOVING -c:v utvideo -pix_fmt yuv422p",
        "refused=unsupported_codec",
    ),
    (
        false,
        "utvideo.mov",
        "out $MOVING -c:v utvideo -pix_fmt yuv422p",
        "refused=unsupported_codec",
    ),
    (
        false,
        "magicyuv.avi",
        "out $MOVING -c:v magicyuv -pix_fmt yuv422p",
        "refused=unsupported_codec",
    ),
    (
        false,
        "sorenson.mov",
        "out $MOVING -c:v svq1 -q:v 2",
        "codec=svq1 frames=100",
    ),
    (
        false,
        "apple-video.mov",
        "out $MOVING -c:v rpza",
        "codec=rpza frames=100 pictures_of=none",
    ),
    (
        false,
        "photo-jpeg.mov",
        "out $MOVING -c:v mjpeg -q:v 2",
        "codec=mjpeg frames=100",
    ),
    (
        false,
        "png.mov",
        "out $MOVING -c:v png",
        "codec=png frames=100",
    ),
    (
        false,
        "jpeg2000.mxf",
        "out $MOVING -c:v jpeg2000 -q:v 2",
        "codec=jpeg2000 frames=100",
    ),
    (
        false,
        "dv.mov",
        "out -f lavfi -i testsrc2=s=720x576:r=25:d=2 -c:v dvvideo -pix_fmt yuv420p",
        "codec=dv frames=50",
    ),
    (
        false,
        "raw.dv",
        "out -f lavfi -i testsrc2=s=720x576:r=25:d=2 -f lavfi -i sine=d=2:r=48000 -ac 2 -c:v dvvideo -pix_fmt yuv420p -f dv",
        "codec=dv frames=50 tones=440",
    ),
    (
        false,
        "ntsc.dv",
        "out -f lavfi -i testsrc2=s=720x480:r=30000/1001:d=2 -f lavfi -i sine=d=2:r=48000 -ac 2 -c:v dvvideo -pix_fmt yuv411p -f dv",
        "codec=dv frames=59 tones=440",
    ),
    (
        false,
        "dv.avi",
        "out -f lavfi -i testsrc2=s=720x576:r=25:d=2 -f lavfi -i sine=d=2:r=48000 -ac 2 -c:v dvvideo -pix_fmt yuv420p",
        "codec=dv frames=50",
    ),
    (
        false,
        "v210.mov",
        "out $MOVING -c:v v210",
        "frames=100 depth=10",
    ),
    (
        false,
        "uncompressed-422.mov",
        "out $MOVING -c:v rawvideo -pix_fmt uyvy422",
        "codec=raw frames=100",
    ),
    (
        true,
        "uncompressed-odd.mov",
        "out $SMALL -vf crop=iw-2:ih-2 -c:v rawvideo -pix_fmt rgb24",
        "codec=raw frames=100",
    ),
    (
        false,
        "uncompressed.avi",
        "out $MOVING -c:v rawvideo -pix_fmt yuv420p",
        "codec=raw frames=100",
    ),
    (
        false,
        "wmv.wmv",
        "out $SMALL $TONE -c:v wmv2 -b:v 4M -c:a wmav2",
        "codec=wmv2 tones=440",
    ),
    (
        false,
        "wmv1.asf",
        "out $MOVING -c:v wmv1 -b:v 4M",
        "codec=wmv1",
    ),
    (
        false,
        "msmpeg4.avi",
        "out $MOVING -c:v msmpeg4 -q:v 2",
        "codec=msmpeg4 frames=100",
    ),
    (
        false,
        "msmpeg4v2.avi",
        "out $MOVING -c:v msmpeg4v2 -q:v 2",
        "frames=100",
    ),
    (
        false,
        "xvid.avi",
        "out $MOVING -c:v mpeg4 -vtag XVID -q:v 2 -bf 2",
        "codec=mpeg4",
    ),
    (
        false,
        "cinepak.avi",
        "out -f lavfi -i testsrc2=s=320x240:r=12:d=1 -c:v cinepak",
        "codec=cinepak frames=12",
    ),
    (
        false,
        "prores-4444.mov",
        "out $MOVING -c:v prores_ks -profile:v 4 -pix_fmt yuva444p10le",
        "codec=prores chroma=4:4:4",
    ),
    (
        false,
        "progressive-422-10.mp4",
        "out -f lavfi -i testsrc2=s=1280x720:r=25:d=1 -c:v libx264 -pix_fmt yuv422p10le -g 12",
        "depth=10 chroma=4:2:2",
    ),
    (
        false,
        "interlaced-422-10.mov",
        "out -f lavfi -i testsrc2=s=1280x720:r=50:d=2 -vf tinterlace=4 -c:v libx264 -pix_fmt yuv422p10le -flags +ildct+ilme",
        "depth=10 fields=tff",
    ),
    (
        false,
        "gif.gif",
        "out -f lavfi -i testsrc2=s=320x240:r=10:d=2",
        "codec=image",
    ),
    (
        false,
        "vp9.mp4",
        "out -f lavfi -i testsrc2=s=320x240:r=25:d=1 -c:v libvpx-vp9 -deadline realtime",
        "codec=vp9 frames=25",
    ),
];

pub(super) const RATES: &[Row] = &[
    (
        false,
        "gaps.mp4",
        r#"out $FLASH $BEEP -vf "\"select='lt(mod(n,7),4)'\"" -vsync vfr $AVC -c:a aac"#,
        "variable=true rate=25/1 frames=100 pictures=58 pieces=true",
    ),
    (
        false,
        "gaps.mkv",
        r#"out $FLASH $BEEP -vf "\"select='lt(mod(n,7),4)'\"" -vsync vfr $AVC -c:a aac"#,
        "variable=true rate=25/1 pictures=58",
    ),
    (
        false,
        "240-fps.mp4",
        "out -f lavfi -i testsrc2=s=640x360:r=240:d=1 $AVC",
        "rate=240/1 frames=240",
    ),
    (
        false,
        "19.62-fps.avi",
        "out -f lavfi -i testsrc2=s=320x240:r=1962/100:d=4 -f lavfi -i sine=r=11025:d=4 -c:v mjpeg -q:v 2 -c:a pcm_u8",
        "tones=440",
    ),
];

pub(super) const SHAPES: &[Row] = &[
    (
        false,
        "dv-pal-wide.mov",
        "out -f lavfi -i testsrc2=s=720x576:r=25:d=1 -aspect 16:9 -c:v dvvideo -pix_fmt yuv420p",
        "codec=dv",
    ),
    (
        false,
        "bottom-field-first.mov",
        "out -f lavfi -i testsrc2=s=720x576:r=50:d=2 -vf tinterlace=5 -c:v prores_ks -flags +ildct",
        "frames=50",
    ),
    (
        false,
        "rotated.mp4",
        "ff $MOVING $AVC a.mp4; rotated a.mp4 90",
        "size=360x640",
    ),
    // ProRes that is large enough to be decoded at half resolution, and other sources that are
    // converted while they are scaled.
    (
        false,
        "scaled-uhd.mov",
        "out -f lavfi -i testsrc2=s=3840x2160:r=25:d=0.08 -c:v prores_aw -pix_fmt yuv422p10le",
        "size=3840x2160 frames=2",
    ),
    (
        false,
        "scaled-rotated-anamorphic.mov",
        "ff -f lavfi -i testsrc2=s=1440x1080:r=25:d=0.2 -aspect 16:9 -c:v prores_aw -pix_fmt yuv422p10le a.mov; rotated a.mov 90",
        "size=1080x1920",
    ),
    (
        true,
        "scaled-alpha.mov",
        "out -f lavfi -i testsrc2=s=1280x720:r=25:d=0.2 -c:v prores_aw -profile:v 4 -pix_fmt yuva444p10le",
        "chroma=4:4:4",
    ),
    // The noisy frames have too much detail for half resolution, so the decoder's caps alternate.
    (
        false,
        "scaled-alternating.mov",
        r#"out -f lavfi -i testsrc2=s=1280x720:r=25:d=1.2 -vf "\"noise=c0s=60:enable='eq(mod(n,7),3)'\"" -c:v prores_ks -q:v 6 -pix_fmt yuv422p10le"#,
        "frames=30 pieces=true",
    ),
    (
        false,
        "scaled-odd-half.mov",
        "out -f lavfi -i testsrc2=s=1282x722:r=25:d=0.2 -c:v prores_aw -pix_fmt yuv422p10le",
        "size=1282x722",
    ),
    (
        false,
        "scaled-packed.mov",
        "out -f lavfi -i testsrc2=s=1280x720:r=25:d=0.2 -c:v v210",
        "depth=10 chroma=4:2:2",
    ),
    (
        false,
        "scaled-rotated-10.mp4",
        "ff -f lavfi -i testsrc2=s=1280x720:r=25:d=0.2 -c:v libx264 -pix_fmt yuv420p10le a.mp4; rotated a.mp4 270",
        "size=720x1280 depth=10",
    ),
    (
        false,
        "odd.mp4",
        "out -f lavfi -i smptebars=s=641x361:r=25:d=1 -c:v libx264 -pix_fmt yuv444p",
        "size=641x361",
    ),
    (
        false,
        "Take 1: 50% \"ok\" <é> & 🎬.mov",
        r#"ff $MOVING $AVC -timecode 01:00:00:00 x.mov; mv x.mov "$OUT""#,
        "frames=100",
    ),
];
