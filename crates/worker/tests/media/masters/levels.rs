//! Tests that master codecs keep the levels and the colours of their sources.

use std::collections::BTreeSet;

use protocol::preset::{BurnIn, EditCodec, Lut, Preset};

use super::{Source, distance, plane};
use crate::{first_or_all, is_long_run};

const TEN_BIT: [EditCodec; 4] = [
    EditCodec::DnxhrHqx,
    EditCodec::ProresHq,
    EditCodec::Prores4444,
    EditCodec::Prores422,
];

#[test]
fn a_10_bit_ramp_keeps_800_levels() {
    // One row is computed and then repeated, because `geq` is slow.
    let ramp = |format: &str, samples: &str| {
        format!(
            "color=s=1920x2:d=0.04,format={format},geq={samples},scale=1920:1080:flags=neighbor"
        )
    };
    let yuv = ramp("yuv422p10le", "lum=64+X*877/W:cb=512:cr=512");
    let rgb = ramp("gbrp10le", "r=X*1024/W:g=X*1024/W:b=X*1024/W");
    let video = Source::new("ramp.mov", &yuv, "-c:v v210");
    let dpx = Source::new("ramp%d.dpx", &rgb, "");
    let lut = Lut::identity();

    let paths = [
        ("YUV", &video, None),
        ("YUV with a LUT", &video, Some(&lut)),
        ("DPX", &dpx, None),
        ("DPX with a LUT", &dpx, Some(&lut)),
    ];
    for (row, (name, source, lut)) in paths.into_iter().enumerate() {
        for (column, codec) in TEN_BIT.into_iter().enumerate() {
            if row != column && !is_long_run() {
                continue;
            }
            let preset = Preset {
                burn_in: BurnIn {
                    timecode: true,
                    name: true,
                },
                ..Preset::master(codec)
            };
            let luma = plane(&source.proxy(preset, lut), 'y');

            let middle = &luma[540 * 1920..][..1920];
            let levels = middle.iter().collect::<BTreeSet<_>>().len();
            let expected: Vec<u16> = (0..1920_u32)
                .map(|x| u16::try_from(64 + x * 877 / 1920).unwrap())
                .collect();
            println!("{codec} from {name}: {levels} levels");
            assert!(levels >= 800, "{codec} from {name}: {levels}");
            assert!(distance(middle, &expected) <= 3, "{codec} from {name}");
        }
    }
}

#[test]
fn ranges_and_matrices_are_converted_exactly() {
    let yuv = |format: &str, [y, cb, cr]: [u16; 3]| {
        format!("format={format},geq=lum={y}:cb={cb}:cr={cr}")
    };
    let bt709 = "-colorspace bt709 -color_primaries bt709 -color_trc bt709";
    let full = format!("-c:v libx264 -qp 0 -color_range pc {bt709}");
    let ffv1 = format!("-c:v ffv1 {bt709}");
    let (hq, hqx) = (EditCodec::ProresHq, EditCodec::DnxhrHqx);
    let red = "format=gbrp,geq=r=255:g=0:b=0".to_owned();

    // The colours are those of the 100% bars in SMPTE RP 219.
    let cases = [
        (
            "8-bit.mkv",
            yuv("yuv420p", [235, 128, 128]),
            &*ffv1,
            hq,
            [940, 512, 512],
        ),
        (
            "full.mp4",
            yuv("yuv420p", [255, 128, 255]),
            &full,
            hq,
            [940, 512, 958],
        ),
        (
            "bt601.mkv",
            yuv("yuv422p10le", [326, 361, 960]),
            "-c:v ffv1 -colorspace smpte170m",
            hqx,
            [250, 409, 960],
        ),
        (
            "rgb.mov",
            red.clone(),
            "-c:v png -pix_fmt rgb24",
            EditCodec::Prores4444,
            [250, 409, 960],
        ),
        (
            "full-10.mp4",
            yuv("yuv420p10le", [1023, 512, 512]),
            &full,
            hqx,
            [940, 512, 512],
        ),
        (
            "full-8.mp4",
            yuv("yuv420p", [255, 128, 128]),
            &full,
            EditCodec::DnxhrHq,
            [940, 512, 512],
        ),
        (
            "super-white.mkv",
            yuv("yuv422p10le", [1000, 512, 512]),
            "-c:v ffv1 -colorspace smpte170m",
            hqx,
            [1000, 512, 512],
        ),
        (
            "packed.mov",
            yuv("yuv422p", [235, 128, 128]),
            "-c:v rawvideo -pix_fmt uyvy422",
            hq,
            [940, 512, 512],
        ),
        (
            "4-1-1.mkv",
            yuv("yuv411p", [235, 128, 128]),
            &ffv1,
            hq,
            [940, 512, 512],
        ),
        (
            "12-bit.mkv",
            yuv("yuv444p12le", [1000, 1636, 3840]),
            &ffv1,
            hq,
            [250, 409, 960],
        ),
        (
            "grey.mkv",
            "format=gray,geq=lum=255".to_owned(),
            "-c:v ffv1",
            hq,
            [940, 512, 512],
        ),
        (
            "rgb-10.mkv",
            "format=gbrp10le,geq=r=1023:g=0:b=0".to_owned(),
            "-c:v ffv1",
            EditCodec::DnxhrSq,
            [252, 408, 960],
        ),
        ("red%d.tif", red, "-pix_fmt rgb24", hqx, [250, 409, 960]),
    ];
    for (name, filters, options, codec, expected) in first_or_all(4, cases) {
        let source = Source::new(name, &format!("color=s=256x580:d=0.04,{filters}"), options);
        let file = source.master(codec);

        let found = ['y', 'u', 'v'].map(|name| plane(&file, name)[1000]);
        assert!(distance(&found, &expected) <= 1, "{name}: {found:?}");
    }
}
