//! Tests that edit proxies from ProRes at half resolution match those from a full decode.

use std::path::Path;

use protocol::preset::{Lut, Preset};

use crate::acceptance::proxy_with_lut;
use crate::first_or_all;
use crate::probe::probe;
use crate::render::ffmpeg;

/// The frames of the proxy, reduced to 16×9 RGB pixels.
fn proxy_pixels(source: &Path, preset: &Preset, lut: Option<&Lut>) -> Vec<u8> {
    let facts = probe(source).expect("supported");
    let (_folder, file, _) = proxy_with_lut(source, &facts, preset, lut).expect("rendered");
    let options =
        "-vf scale=16:9:flags=area+accurate_rnd+full_chroma_int -pix_fmt rgb24 -f rawvideo";
    ffmpeg(
        &["-i", file.to_str().expect("a plain path")],
        options,
        Path::new("-"),
    )
}

fn mean_difference(one: &[u8], other: &[u8]) -> usize {
    assert_eq!(one.len(), other.len());
    let differences = one
        .iter()
        .zip(other)
        .map(|(a, b)| usize::from(a.abs_diff(*b)));
    differences.sum::<usize>() / one.len()
}

#[test]
fn proxies_have_the_same_colours_with_and_without_a_lut() {
    gst::init().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let [prores, h264] = ["prores.mov", "h264.mov"].map(|name| folder.path().join(name));
    // The second frame has too much detail for half resolution, so the decoder's caps change twice.
    let pattern = "testsrc2=s=1280x720:r=25:d=0.12,noise=c0s=60:enable='eq(n,1)'";
    let pattern = ["-f", "lavfi", "-i", pattern];
    ffmpeg(
        &pattern,
        "-c:v prores_ks -q:v 6 -pix_fmt yuv422p10le",
        &prores,
    );
    ffmpeg(&pattern, "-c:v libx264 -crf 10 -pix_fmt yuv420p", &h264);
    let inverted = |corner: u8| [1, 2, 4].map(|bit| u16::from(corner & bit == 0) * u16::MAX);
    let negative = Lut {
        name: "negative".to_owned(),
        size: 2,
        input: protocol::preset::LutInput::Levels,
        table: (0..8).flat_map(inverted).collect(),
    };
    // These presets have different pixel formats.
    for mut preset in first_or_all(1, Preset::built_in().into_iter().take(3)) {
        preset.lines = 360;
        let [plain, graded] = [None, Some(&negative)].map(|lut| {
            preset.lut = lut.map(Lut::hash);
            let found = proxy_pixels(&prores, &preset, lut);
            let difference = mean_difference(&found, &proxy_pixels(&h264, &preset, lut));
            assert!(difference < 2, "{preset:?}: {difference}");
            found
        });
        assert!(mean_difference(&plain, &graded) > 100);
    }
}
