//! Every pixel format that ffmpeg can write for each supported codec.

use std::process::Command;

use protocol::media::probe::{Alpha, Probe};

use super::case::Case;

/// An encoder with its options, the file extension, and the formats for every `make test`.
const ENCODERS: &[(&str, &str, &str)] = &[
    ("cfhd", "mov", ""),
    ("cinepak", "avi", ""),
    ("dnxhd", "mov", ""),
    ("dvvideo", "mov", ""),
    ("ffv1 -level 1 -coder range_tab", "mkv", "yuva444p"),
    ("ffv1 -level 3", "avi", "yuv422p16le"),
    ("flashsv", "flv", ""),
    ("flv", "flv", ""),
    ("h263", "3gp", ""),
    ("huffyuv", "avi", ""),
    ("jpeg2000", "mov", "yuv444p"),
    ("libaom-av1 -cpu-used 8", "mkv", "gbrp10le"),
    ("libopenjpeg -format j2k", "mxf", ""),
    ("libtheora -g 1", "ogg", ""),
    ("libvpx -auto-alt-ref 0", "webm", ""),
    ("libvpx-vp9", "webm", "yuv440p"),
    ("libx264", "mp4", ""),
    ("libx264rgb", "mp4", ""),
    (
        "libx265 -x265-params frame-threads=1:pools=none:log-level=none",
        "mp4",
        "gray12le",
    ),
    ("mjpeg -strict -1", "mov", ""),
    ("mpeg1video", "mpg", ""),
    ("mpeg2video", "mpg", ""),
    ("mpeg4", "mp4", ""),
    ("msmpeg4", "avi", ""),
    ("msmpeg4v2", "avi", ""),
    ("msvideo1", "avi", ""),
    ("png", "mov", "rgb48be gray16be"),
    ("prores_ks", "mov", ""),
    ("qtrle", "mov", ""),
    ("r10k", "mov", "gbrp10le"),
    ("r210", "mov", ""),
    ("rpza", "mov", ""),
    ("smc", "mov", "pal8"),
    ("svq1", "mov", ""),
    ("v210", "avi", ""),
    ("v210", "mov", ""),
    ("v308", "mov", ""),
    ("v410", "mov", "yuv444p10le"),
    ("wmv1", "wmv", ""),
    ("wmv2", "wmv", ""),
    ("zmbv", "avi", ""),
];

/// The formats of `rawvideo` that a container can label, and their name if they are refused.
const UNCOMPRESSED: &[(&str, &str, Option<&str>)] = &[
    ("avi", "bgr24 bgra gray uyvy422 yuv420p yuyv422", None),
    ("avi", "monow rgb555le", Some("uncompressed RGB")),
    ("avi", "nv12", Some("NV12")),
    ("avi", "nv21", Some("NV21")),
    ("avi", "pal8", Some("8-bit indexed colour")),
    ("avi", "rgba", Some("RGBA")),
    ("avi", "yuv410p", Some("YUV9")),
    ("avi", "yuv411p", Some("Y41B")),
    ("avi", "yuv422p", Some("Y42B")),
    ("avi", "yvyu422", Some("YVYU")),
    ("mkv", "gray uyvy422 yuv420p yuyv422", None),
    ("mkv", "nv12 nv21 rgba yvyu422", Some("uncompressed")),
    ("mkv", "yuv410p yuv411p yuv422p", Some("uncompressed")),
    ("mov", "abgr argb bgr24 bgra rgb24 rgb555be rgba", None),
    ("mov", "uyvy422 yuyv422", None),
    ("mov", "gray monow pal8", Some("greyscale, indexed")),
    ("mov", "gray16be", Some("b16g")),
    ("mov", "rgb555le", Some("L555")),
    ("mov", "rgb565be", Some("B565")),
    ("mov", "rgb565le", Some("L565")),
];

#[test]
fn every_pixel_format_plays_or_is_named() {
    let mut cases = Vec::new();
    for &(options, extension, core) in ENCODERS {
        let formats = if super::is_full_sweep() {
            formats_of(encoder_of(options))
        } else {
            core.to_owned()
        };

        // x264 codes these as it does the planar formats, and ffmpeg can't convert to all of them.
        let formats = formats
            .split_whitespace()
            .filter(|format| !format.starts_with("nv"));
        cases.extend(formats.map(|format| Case {
            is_core: true,
            refusal: refusal(encoder_of(options), format),
            ..case(options, format, extension)
        }));
    }
    super::run(cases);
}

#[test]
fn uncompressed_video_plays_or_is_named() {
    let mut cases = vec![Case {
        name: "unaligned-rows.mov".to_owned(),
        size: (126, 96),
        is_core: true,
        ..case("rawvideo", "bgr24", "mov")
    }];

    for &(extension, formats, name) in UNCOMPRESSED {
        cases.extend(formats.split(' ').map(|format| Case {
            refusal: name.map(str::to_owned),
            ..case("rawvideo", format, extension)
        }));
    }
    super::run(cases);
}

#[test]
fn deep_rgb_plays_in_every_container() {
    let master = |name: &str, options: &str, format: &str| Case {
        name: name.to_owned(),
        check_probe: Some(Box::new(|probe: &Probe| {
            let video = &probe.video;
            let found = (video.bit_depth, video.chroma.as_str(), video.alpha);
            assert_eq!(found, (12, "rgb", Alpha::None));
        })),
        ..case(&format!("libopenjpeg {options}"), format, "")
    };

    super::run([
        Case {
            is_core: true,
            ..master("imf.mxf", "-format j2k", "gbrp12le")
        },
        Case {
            is_core: true,
            edit: Some(Box::new(|bytes: &mut Vec<u8>| set_cinema_profile(bytes))),
            ..master("dcp.mxf", "-format j2k -f mxf_opatom", "xyz12le")
        },
        master("master.mov", "", "gbrp12le"),
        Case {
            is_core: true,
            check_probe: Some(Box::new(|probe: &Probe| {
                assert_eq!(
                    (probe.video.bit_depth, probe.video.alpha),
                    (16, Alpha::None)
                );
            })),
            ..case("rawvideo", "rgb48be", "mov")
        },
        case("png", "rgb48be", "mkv"),
        case("png", "rgb48be", "mp4"),
    ]);
}

fn encoder_of(options: &str) -> &str {
    options.split(' ').next().unwrap_or_default()
}

/// The pixel formats that ffmpeg lists for `encoder`, separated by spaces.
fn formats_of(encoder: &str) -> String {
    let output = Command::new("ffmpeg")
        .args(["-hide_banner", "-h", &format!("encoder={encoder}")])
        .output()
        .expect("ffmpeg is installed");

    let help = String::from_utf8_lossy(&output.stdout);
    let formats = help
        .lines()
        .find_map(|line| line.trim().strip_prefix("Supported pixel formats:"));
    formats
        .unwrap_or_else(|| panic!("ffmpeg lacks {encoder}"))
        .to_owned()
}

fn case(options: &str, format: &str, extension: &str) -> Case {
    let encoder = encoder_of(options);
    let extra = match (encoder, format) {
        ("dnxhd", "yuv422p") => "-profile:v dnxhr_hq",
        ("dnxhd", "yuv422p10le") => "-profile:v dnxhr_hqx",
        ("dnxhd", _) => "-profile:v dnxhr_444",
        // Flat patches instead of a dither pattern, which a proxy can't keep.
        (_, "monob") => "-vf format=gray,lut=255*gt(val\\,127)",
        _ => "",
    };
    let mut case = Case::new(
        &format!("{encoder}-{format}.{extension}"),
        &format!("-c:v {options} -pix_fmt {format} {extra}"),
    );

    case.size = match encoder {
        "dnxhd" => (256, 128),
        "dvvideo" => (720, 576),
        _ => case.size,
    };
    // Only ffmpeg's direct conversion expands five bits to the full range.
    if format.starts_with("rgb5") {
        case.read_as.push_str("flags=bilinear,format=rgb24");
    }
    case
}

/// The name of `format`, if one of the supported GStreamer versions can't decode it.
fn refusal(encoder: &str, format: &str) -> Option<String> {
    let digits = format
        .trim_end_matches(['l', 'b', 'e'])
        .rsplit(char::is_alphabetic)
        .next()?;
    let depth: u16 = match digits.parse() {
        Ok(depth @ 9..=16) => depth,
        Ok(48 | 64) => 16,
        _ => 8,
    };
    let is_usual_depth = matches!(depth, 8 | 10 | 12);

    let (model, is_refused) = if let Some(layout) = format.strip_prefix("yuv") {
        let sampling = &layout.trim_start_matches(['a', 'j'])[..3];
        let lacks_alpha = layout.starts_with('a') && depth != 10 && format != "yuva420p";
        // A bare codestream doesn't say that it is YUV.
        let is_read_as_rgb = (encoder, sampling) == ("libopenjpeg", "444");
        (
            format!("YUV 4:{}:{}", &sampling[1..2], &sampling[2..]),
            !is_read_as_rgb && (!is_usual_depth || sampling == "440" || lacks_alpha),
        )
    } else if format.starts_with("ya") {
        ("greyscale with alpha".to_owned(), encoder != "png")
    } else if format.starts_with("gray") {
        let is_refused = matches!(
            (encoder, depth),
            ("libaom-av1", 8) | ("ffv1" | "libx265", 9..=14)
        );
        ("greyscale".to_owned(), is_refused)
    } else {
        ("RGB".to_owned(), encoder == "ffv1" && !is_usual_depth)
    };
    is_refused.then(|| format!("{depth}-bit {model}"))
}

/// Marks each JPEG 2000 frame as 2K digital cinema, which implies XYZ.
fn set_cinema_profile(file: &mut [u8]) {
    const START: [u8; 8] = [0xff, 0x4f, 0xff, 0x51, 0, 47, 0, 0];
    while let Some(at) = file.windows(START.len()).position(|bytes| bytes == START) {
        file[at + 7] = 3;
    }
}
