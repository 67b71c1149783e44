//! Tests that every kind of file gives a LUT the values that the camera recorded.

use media::colour_transforms::{self, curves};
use media::interchange::cube;
use protocol::preset::{EditCodec, Lut, Preset};

use super::{Source, distance, plane};
use crate::acceptance::proxy_with_lut;
use crate::first_or_all;

/// One codec for each pipeline: edit proxies, masters and review files.
const CODECS: [EditCodec; 6] = [
    EditCodec::ProresLt,
    EditCodec::ProresHq,
    EditCodec::H264,
    EditCodec::H264Intra,
    EditCodec::DnxhrLb,
    EditCodec::Prores4444,
];

/// A frame of four stripes, with these 10-bit values of Y, and one value each of Cb and Cr.
fn stripes([a, b, c, d]: [u16; 4], [cb, cr]: [u16; 2], tags: &str) -> Source {
    let luma = format!("if(lt(X,64),{a},if(lt(X,128),{b},if(lt(X,192),{c},{d})))");
    let graph =
        format!("color=s=256x128:d=0.04,format=yuv422p10le,geq=lum='{luma}':cb={cb}:cr={cr}");
    Source::new("log.mp4", &graph, &format!("-c:v libx264 -qp 0 {tags}"))
}

/// Checks Y, Cb and Cr of the stripes after `lut`, and that the file is tagged as BT.709.
fn check(source: &Source, lut: &Lut, expected: [[u16; 4]; 3]) {
    for codec in first_or_all(3, CODECS) {
        let preset = Preset {
            lut: Some(lut.hash()),
            ..Preset::master(codec)
        };
        let (_folder, file, proxy) =
            proxy_with_lut(&source.path, &source.probe, &preset, Some(lut)).expect("a proxy");
        assert_eq!(proxy.facts.video.colorimetry, "bt709", "{codec}");

        // A review file has 8 bits before the LUT, which amplifies their rounding.
        let tolerance = match codec {
            EditCodec::H264 => 10,
            _ if codec.bit_depth() == 8 => 6,
            _ => 4,
        };
        for (name, expected) in ['y', 'u', 'v'].into_iter().zip(expected) {
            let samples = plane(&file, name);
            let is_halved = name != 'y' && codec != EditCodec::Prores4444;
            let found = [32, 96, 160, 224].map(|x| samples[x >> usize::from(is_halved)]);
            assert!(
                distance(&found, &expected) <= tolerance,
                "{codec}, {name}: {found:?} instead of {expected:?}"
            );
        }
    }
}

fn built_in(name: &str) -> Lut {
    colour_transforms::lut(curves::find(name).expect("a built-in curve"))
}

#[test]
fn s_log3_code_values_give_one_image_in_both_ranges() {
    let lut = built_in("s-log3");
    for range in ["tv", "pc"] {
        let tags = format!("-color_range {range} -colorspace bt709");
        // Sony's code values for reflectances of 0, 2, 18 and 90 %.
        let source = stripes([95, 210, 420, 598], [512; 2], &tags);
        check(&source, &lut, [[64, 143, 422, 728], [512; 4], [512; 4]]);
    }
}

#[test]
fn a_lut_recovers_super_whites() {
    let file = "LUT_1D_SIZE 2\nLUT_1D_INPUT_RANGE 0 1.095\n0 0 0\n1 1 1";
    let lut = cube::parse(file, "recover", 5).unwrap();
    let source = stripes([64, 940, 980, 1016], [512; 2], "-colorspace bt709");
    check(&source, &lut, [[64, 864, 901, 933], [512; 4], [512; 4]]);
}

/// Apple Log is tagged as BT.2020, and its LUT converts that gamut.
#[test]
fn a_wide_gamut_is_not_converted_before_a_lut() {
    let halving = cube::parse("LUT_1D_SIZE 2\n0 0 0\n0.5 0.5 0.5", "half", 5).unwrap();
    let tags = "-color_primaries bt2020 -colorspace bt2020nc";
    // The levels of red, green and blue are 0.8, 0.4 and 0.4.
    let source = stripes([506; 4], [462, 691], tags);
    check(&source, &halving, [[276; 4], [491; 4], [602; 4]]);
}
