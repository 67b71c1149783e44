//! Tests that ProRes 4444 has straight alpha, and that other master codecs show it over black.

use protocol::media::probe::Alpha;
use protocol::preset::{BurnIn, EditCodec, Lut, Preset};

use super::{Source, distance, plane};
use crate::{first_or_all, is_long_run};

/// The positions of a transparent, a half-transparent and an opaque pixel.
const POSITIONS: [usize; 3] = [40, 190, 340];

/// White in thirds of increasing opacity.
fn title(is_premultiplied: bool) -> String {
    let alpha = "65535*floor(X/128)/2";
    let white = if is_premultiplied { alpha } else { "65535" };
    format!("color=s=384x128:d=0.04,format=gbrap16le,geq=r={white}:g={white}:b={white}:a={alpha}")
}

#[test]
fn alpha_is_kept_straight_or_composited() {
    let (straight, premultiplied) = (title(false), title(true));
    let cases = [
        (
            "title.mov",
            &straight,
            "-c:v prores_ks -profile:v 4 -pix_fmt yuva444p10le",
        ),
        ("title%d.png", &straight, "-pix_fmt rgba"),
        ("title%d.exr", &premultiplied, "-pix_fmt gbrapf32le"),
        ("title.png", &straight, "-pix_fmt rgba"),
        ("title%d.tif", &straight, "-pix_fmt rgba64le"),
        ("title%d.dpx", &premultiplied, "-pix_fmt rgba"),
        ("yuva420p.mkv", &straight, "-c:v ffv1 -pix_fmt yuva420p"),
        (
            "yuva422p10.mkv",
            &straight,
            "-c:v ffv1 -pix_fmt yuva422p10le",
        ),
        ("animation.mov", &straight, "-c:v qtrle -pix_fmt argb"),
        ("uncompressed.avi", &straight, "-c:v rawvideo -pix_fmt bgra"),
    ];
    for (name, graph, options) in first_or_all(4, cases) {
        check(name, &Source::new(name, graph, options));
    }
}

#[test]
fn premultiplied_video_becomes_straight() {
    let options = "-c:v prores_ks -profile:v 4 -pix_fmt yuva444p10le";
    let mut source = Source::new("title.mov", &title(true), options);
    // FFmpeg can't write the graphics mode that says so.
    source.probe.video.alpha = Alpha::Premultiplied;

    check("premultiplied", &source);
}

#[test]
fn burn_ins_are_opaque() {
    let source = Source::new(
        "clear%d.png",
        "color=c=black@0:s=384x128:d=0.04,format=rgba",
        "",
    );

    for timecode in [true, false] {
        let preset = Preset {
            burn_in: BurnIn {
                timecode,
                name: !timecode,
            },
            ..Preset::master(EditCodec::Prores4444)
        };
        let alpha = plane(&source.proxy(preset, None), 'a');
        assert!(alpha[0] == 0 && alpha.iter().any(|value| *value > 900));
    }
}

fn check(name: &str, source: &Source) {
    let samples = |file: &std::path::Path, name| {
        let plane = plane(file, name);
        POSITIONS.map(|at| plane[at])
    };

    let lut = Lut::identity();
    for lut in first_or_all(1, [None, Some(&lut)]) {
        let file = source.proxy(Preset::master(EditCodec::Prores4444), lut);
        let (alpha, luma) = (samples(&file, 'a'), samples(&file, 'y'));
        assert_eq!([alpha[0], alpha[2]], [0, 1023], "{name}");
        assert!(alpha[1].abs_diff(511) <= 4, "{name}: {alpha:?}");
        assert!(distance(&luma[1..], &[940; 2]) <= 6, "{name}: {luma:?}");
    }

    if is_long_run() || name == "title%d.png" {
        let luma = samples(&source.master(EditCodec::ProresHq), 'y');
        // Half the light of an EXR file is brighter than half the signal.
        let half = if name.ends_with("exr") { 707 } else { 501 };
        assert!(distance(&luma, &[64, half, 940]) <= 6, "{name}: {luma:?}");
    }
}
