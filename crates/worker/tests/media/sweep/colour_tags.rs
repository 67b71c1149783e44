//! Every header in which a container or a codec states its colours.

use protocol::media::colour::ColourSource::{self, Assumed, Bitstream, Container, Sei};
use protocol::media::probe::Probe;

use super::case::Case;

const H264: &str = "libx264 -qp 4";
const UNTAGGED_H264: &str = "libx264 -qp 4 -bsf:v h264_metadata=colour_primaries=2:transfer_characteristics=2:matrix_coefficients=2:video_full_range_flag=0";
const HEVC: &str = "libx265 -x265-params qp=4:log-level=none";
const AV1: &str = "libaom-av1 -cpu-used 8 -crf 2";
const VP9: &str = "libvpx-vp9 -lossless 1";
const DNXHR: &str = "dnxhd -profile:v dnxhr_hqx";

/// A colour description, with ffmpeg's names for its matrix and range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Tags {
    name: &'static str,
    codes: [u16; 3],
    matrix: &'static str,
    range: &'static str,
}

const BT709: Tags = limited("bt709", [1, 1, 1], "bt709");
const FULL: Tags = Tags {
    name: "full",
    range: "pc",
    ..BT709
};
const PQ: Tags = limited("pq", [9, 16, 9], "bt2020");
const HLG: Tags = limited("hlg", [9, 18, 9], "bt2020");
const PAL: Tags = limited("pal", [5, 4, 6], "bt601");
const SMPTE_240M: Tags = limited("240m", [7, 7, 7], "smpte240m");
const FCC: Tags = limited("fcc", [4, 4, 4], "fcc");
const BT2020_MATRIX: Tags = limited("bt2020-matrix", [1, 1, 9], "bt2020");

/// File name, encoder, pixel format, the header that decides, and the tags to try.
#[rustfmt::skip]
const HEADERS: &[(&str, &str, &str, ColourSource, &[Tags])] = &[
    ("nclx.mp4", UNTAGGED_H264, "yuv420p", Container, &[BT709, FULL, PQ, HLG]),
    ("nclc.mov", "v210", "yuv422p10le", Container, &[BT709, PQ, HLG]),
    ("nclc-dnxhr.mov", DNXHR, "yuv422p10le", Container, &[PQ, HLG]),
    ("no-colr-aclr.mov", DNXHR, "yuv422p10le", Container, &[FULL]),
    ("no-colr-vpcc.mp4", VP9, "yuv420p10le", Container, &[BT709, FULL, PQ, HLG]),
    ("ffv1.mkv", "ffv1", "yuv422p10le", Container, &[BT709, FULL, PQ, HLG, PAL, SMPTE_240M, FCC, BT2020_MATRIX]),
    ("uyvy.mkv", "rawvideo", "uyvy422", Container, &[BT709, FULL]),
    ("vp9.webm", VP9, "yuv420p", Container, &[BT709, FULL, PQ, HLG]),
    ("av1.mkv", AV1, "yuv420p10le", Container, &[BT709, FULL, PQ, HLG]),
    ("dnxhr.mxf", DNXHR, "yuv422p10le", Container, &[FULL, PQ, HLG]),
    ("mpeg2.mxf", "mpeg2video -q:v 1", "yuv422p", Bitstream, &[BT709]),
    ("prores.mxf", "prores -profile:v 3", "yuv422p10le", Bitstream, &[BT709]),
    ("h264.ts", H264, "yuv420p", Bitstream, &[BT709, FULL, PQ, HLG, PAL, SMPTE_240M, FCC, BT2020_MATRIX]),
    ("h264.flv", H264, "yuv420p", Bitstream, &[BT709, FULL]),
    ("h264.avi", H264, "yuv420p", Bitstream, &[BT709, FULL]),
    ("no-colr-h264.mp4", H264, "yuv420p10le", Bitstream, &[BT709, FULL, PQ, HLG]),
    ("hevc.ts", HEVC, "yuv420p10le", Bitstream, &[BT709, FULL, PQ, HLG]),
    ("no-colr-hevc.mp4", HEVC, "yuv420p10le", Bitstream, &[BT709, FULL, PQ, HLG]),
    ("no-colr-av1.mp4", AV1, "yuv420p10le", Bitstream, &[BT709, FULL, PQ, HLG]),
    ("mpeg2.mpg", "mpeg2video -q:v 1", "yuv420p", Bitstream, &[BT709]),
    ("no-colr-prores.mov", "prores_ks -profile:v 3", "yuv422p10le", Bitstream, &[BT709, PQ, HLG]),
    ("levels.mxf", "mpeg2video -q:v 1", "yuv422p", Container, &[FULL]),
];

const CORE: [&str; 7] = [
    "pq-dnxhr.mxf",
    "full-dnxhr.mxf",
    "full-levels.mxf",
    "full-no-colr-aclr.mov",
    "full-uyvy.mkv",
    "bt709-no-colr-av1.mp4",
    "240m-h264.ts",
];

#[test]
fn the_tags_of_every_header_are_applied() {
    let mut cases = Vec::new();
    for &(name, encoder, format, source, all_tags) in HEADERS {
        for &tags in all_tags {
            let mut case = expecting(tagged(name, encoder, format, tags), format, tags, source);
            case.is_core = CORE.contains(&case.name.as_str());
            if name.starts_with("no-colr") {
                case.edit = Some(Box::new(|bytes: &mut Vec<u8>| hide_colr(bytes)));
            }
            cases.push(case);
        }
    }
    super::run(cases);
}

#[test]
fn the_alternative_transfer_sei_makes_a_video_hlg() {
    let hevc = format!("{HEVC}:atc-sei=18");
    let h264 = format!("{H264} -x264-params alternative-transfer=arib-std-b67");
    let (format, sdr) = ("yuv420p10le", limited("sei", [9, 14, 9], "bt2020"));

    let files = [("hevc.ts", &hevc), ("hevc.mp4", &hevc), ("h264.mkv", &h264)];
    super::run(files.map(|(name, encoder)| Case {
        is_core: true,
        ..expecting(tagged(name, encoder, format, sdr), format, HLG, Sei)
    }));
}

#[test]
fn untagged_video_gets_the_matrix_of_its_visible_size_or_its_codec() {
    let imx = "-c:v mpeg2video -pix_fmt yuv422p -g 0 -flags +ildct+low_delay -b:v 30M -minrate 30M -maxrate 30M -bufsize 1200k -rc_init_occupancy 1200k";
    let d10 = format!("{imx} -f mxf_d10");
    let ffv1 = "-c:v ffv1 -pix_fmt yuv422p";
    // qtdemux labels it as BT.601 at any size.
    let uyvy = "-c:v rawvideo -pix_fmt uyvy422";
    let jpeg = "-c:v mjpeg -q:v 1 -pix_fmt yuvj422p";
    let limited_jpeg = "-c:v mjpeg -q:v 1 -pix_fmt yuv422p -strict -1 -color_range tv";

    let files = [
        ("imx.mxf", d10.as_str(), (720, 608), PAL, Assumed),
        ("imx.mov", imx, (720, 608), PAL, Assumed),
        ("imx-ffv1.mkv", ffv1, (720, 608), PAL, Assumed),
        ("hd-uyvy.mov", uyvy, (1280, 96), BT709, Assumed),
        ("hd-jpeg.avi", jpeg, (1280, 96), PAL, Bitstream),
        (
            "hd-limited-jpeg.avi",
            limited_jpeg,
            (1280, 96),
            PAL,
            Bitstream,
        ),
    ];
    super::run(files.map(|(name, options, size, tags, source)| Case {
        size,
        read_as: format!("in_color_matrix={}", tags.matrix),
        check_probe: Some(Box::new(move |probe: &Probe| {
            let colour = probe.video.resolved_colour.expect("resolved");
            assert_eq!(colour.values.matrix, tags.codes[2]);
            assert_eq!(colour.matrix_source, source);
        })),
        is_core: source == Assumed,
        ..Case::new(name, options)
    }));
}

const fn limited(name: &'static str, codes: [u16; 3], matrix: &'static str) -> Tags {
    Tags {
        name,
        codes,
        matrix,
        range: "tv",
    }
}

/// A file with `tags`. Its size is SD, so BT.601 is assumed if they are missed.
fn tagged(name: &str, encoder: &str, format: &str, tags: Tags) -> Case {
    let Tags { matrix, range, .. } = tags;
    let [primaries, transfer, matrix_code] = tags.codes;
    let options = format!(
        "-vf scale=out_color_matrix={matrix}:out_range={range},format={format},setparams=color_primaries={primaries}:color_trc={transfer}:colorspace={matrix_code}:range={range} -color_range {range} -c:v {encoder}"
    );
    Case {
        size: (256, 128),
        read_as: format!("in_color_matrix={matrix}:in_range={range}"),
        ..Case::new(&format!("{}-{name}", tags.name), &options)
    }
}

/// Expects that the probe finds `tags` in `source`. HDR must look as it does in a lossless file.
fn expecting(case: Case, format: &str, tags: Tags, source: ColourSource) -> Case {
    let is_hdr = tags == PQ || tags == HLG;
    let check = move |probe: &Probe| {
        let colour = probe.video.resolved_colour.expect("resolved");
        let values = colour.values;
        assert_eq!((probe.video.hdr, values.full_range), (is_hdr, tags == FULL));

        if tags == FULL {
            assert_eq!(colour.range_source, source);
        } else {
            assert_eq!(
                [values.primaries, values.transfer, values.matrix],
                tags.codes
            );
            assert_eq!(colour.transfer_source, source);
        }
    };
    Case {
        twin: is_hdr.then(|| Box::new(tagged("twin.mkv", "ffv1", format, tags))),
        check_probe: Some(Box::new(check)),
        ..case
    }
}

fn hide_colr(bytes: &mut [u8]) {
    let at = bytes.windows(4).rposition(|kind| kind == b"colr");
    bytes[at.expect("a colr box")..][..4].copy_from_slice(b"free");
}
