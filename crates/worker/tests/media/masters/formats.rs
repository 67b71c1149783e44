//! Tests the formats of sources and of the files that are encoded from them.

use protocol::media::format::Format;
use protocol::preset::{EditCodec, Lut, Preset};

use super::{Source, distance, plane, video_facts};
use crate::first_or_all;

const FRAME: &str = "testsrc2=s=256x128:r=25:d=0.04";

#[test]
fn a_source_is_described_with_its_profile() {
    let prores = |profile: u8| format!("-c:v prores_aw -profile:v {profile}");
    let dnx = |profile: &str, format: &str| {
        format!("-c:v dnxhd -profile:v dnxhr_{profile} -pix_fmt {format}")
    };
    let codecs = [
        (
            prores(5) + " -pix_fmt yuva444p10le",
            "ProRes 4444 XQ, 12-bit 4:4:4 with alpha",
        ),
        (dnx("hqx", "yuv422p10le"), "DNxHR HQX, 10-bit 4:2:2"),
        (prores(0), "ProRes 422 Proxy, 10-bit 4:2:2"),
        (prores(1), "ProRes 422 LT, 10-bit 4:2:2"),
        (prores(2), "ProRes 422, 10-bit 4:2:2"),
        (prores(3), "ProRes 422 HQ, 10-bit 4:2:2"),
        (
            prores(4) + " -pix_fmt yuv444p10le",
            "ProRes 4444, 12-bit 4:4:4",
        ),
        (dnx("lb", "yuv422p"), "DNxHR LB, 8-bit 4:2:2"),
        (dnx("sq", "yuv422p"), "DNxHR SQ, 8-bit 4:2:2"),
        (dnx("hq", "yuv422p"), "DNxHR HQ, 8-bit 4:2:2"),
        (dnx("444", "yuv444p10le"), "DNxHR 444, 10-bit 4:4:4"),
        (
            "-s 1280x720 -c:v dnxhd -b:v 60M -pix_fmt yuv422p".to_owned(),
            "DNxHD, 8-bit 4:2:2",
        ),
    ];
    let mut cases = Vec::new();
    for (options, expected) in first_or_all(2, codecs) {
        for name in ["a.mov", "a.mxf", "a.mkv"] {
            // GStreamer has no mapping for DNxHD in Matroska.
            if name != "a.mkv" || expected.starts_with("ProRes") {
                cases.push((name, options.clone(), expected));
            }
        }
    }
    cases.extend(
        [
            ("a%d.dpx", "-pix_fmt gbrp10le", "DPX, 10-bit RGB"),
            (
                "a%d.exr",
                "-pix_fmt gbrapf32le -format half",
                "OpenEXR, 16-bit RGB with alpha, HDR",
            ),
        ]
        .map(|(name, options, expected)| (name, options.to_owned(), expected)),
    );

    for (name, options, expected) in cases {
        let source = Source::new(name, FRAME, &options);
        assert_eq!(Format::of(&source.probe).to_string(), expected, "{name}");
    }
}

#[test]
fn every_codec_has_its_predicted_format() {
    let graph = format!("{FRAME}[out0];sine=d=0.04[out1];sine=d=0.04[out2]");
    let options = "-map 0 -c:v prores_ks -profile:v 4 -pix_fmt yuva444p10le -c:a pcm_s16le -color_primaries bt2020 -color_trc arib-std-b67 -colorspace bt2020nc";
    let source = Source::new("hlg.mov", &graph, options);

    for codec in EditCodec::ALL {
        let file = source.master(codec);
        if codec.is_master() {
            let entries = "color_space,color_primaries,color_transfer";
            for section in ["stream", "frame"] {
                let tags = video_facts(&file, &format!("{section}={entries}"));
                let is_kept = ["bt2020nc", "bt2020", "arib-std-b67"]
                    .iter()
                    .all(|tag| tags.split(',').any(|found| found == *tag));
                assert!(is_kept, "{codec}: {tags}");
            }
        }
    }
}

#[test]
fn an_odd_size_is_kept() {
    let graph = "testsrc=s=257x129:d=0.04";
    let source = Source::new(
        "odd.mkv",
        graph,
        "-c:v ffv1 -pix_fmt yuv444p10le -colorspace bt709",
    );

    let codecs = [
        EditCodec::ProresHq,
        EditCodec::DnxhrHqx,
        EditCodec::Prores4444,
        EditCodec::DnxhrHq,
    ];
    for codec in first_or_all(2, codecs) {
        let file = source.master(codec);
        assert_eq!(video_facts(&file, "stream=width,height"), "257,129");
        let difference = distance(&plane(&file, 'y'), &plane(&source.path, 'y'));
        assert!(difference < 40, "{codec}: {difference}");
    }
}

#[test]
fn fields_stay_apart_and_in_order() {
    // Each field has one colour, in which its own chroma rows agree.
    let fields = "geq=lum=60+100*mod(Y\\,2):cb=110+40*mod(Y\\,2):cr=128";
    let lut = Lut::identity();
    let cases = [
        ("bff", EditCodec::ProresHq, 4320, None),
        ("tff", EditCodec::DnxhrHqx, 128, None),
        ("tff", EditCodec::Prores4444, 128, Some(&lut)),
        ("tff", EditCodec::Prores422, 4320, None),
        ("bff", EditCodec::DnxhrSq, 4320, None),
    ];
    for (order, codec, lines, lut) in first_or_all(2, cases) {
        let graph = format!("color=s=512x256:d=0.08,format=yuv420p,{fields},setfield={order}");
        let top = u8::from(order == "tff");
        let options = format!("-c:v libx264 -qp 1 -flags +ildct+ilme -top {top} -colorspace bt709");
        let source = Source::new("fields.mp4", &graph, &options);
        assert_eq!(source.probe.video.field_order, order);

        let preset = Preset {
            lines,
            ..Preset::master(codec)
        };
        let file = source.proxy(preset, lut);
        assert_eq!(
            crate::render::probe(&file).unwrap().video.field_order,
            order
        );
        if codec.family() == "prores" {
            let header = video_facts(&file, "frame=interlaced_frame,top_field_first");
            assert_eq!(header, format!("1,{top}"), "{codec}");
        }
        for (name, expected) in [('y', [240, 640]), ('u', [440, 600])] {
            let samples = plane(&file, name);
            let width = samples.len() / lines.min(256) as usize;
            let found = [20, 21].map(|row| samples[row * width + 20]);
            assert!(distance(&found, &expected) <= 12, "{codec}: {found:?}");
        }
    }
}
