//! Tests that files keep the colour tags of their sources.

use protocol::preset::{EditCodec, Preset};

use super::Source;
use crate::acceptance::proxy;
use crate::first_or_all;

#[test]
fn an_unspecified_transfer_and_the_gamma_are_kept() {
    let gamma = "-movflags +write_colr+write_gama -mov_gamma 2.4 -strict -2";
    let bt709 = "-colorspace bt709 -color_primaries bt709";
    let cases = [
        (format!("{bt709} {gamma}"), [1, 0], Some(157_286)),
        ("-colorspace bt709".to_owned(), [0, 0], None),
        (format!("{bt709} -color_trc iec61966-2-1"), [1, 13], None),
        (format!("{bt709} -color_trc linear"), [1, 8], None),
    ];
    let codecs = [
        EditCodec::ProresHq,
        EditCodec::H264Intra,
        EditCodec::DnxhrHqx,
        EditCodec::ProresProxy,
        EditCodec::DnxhrLb,
        EditCodec::Prores4444,
    ];

    for (options, expected, gamma) in first_or_all(1, cases) {
        let options = format!("-c:v prores_aw {options}");
        let source = Source::new("a.mov", "testsrc2=s=256x128:d=0.04", &options);
        for codec in first_or_all(3, codecs) {
            let (_folder, _, made) =
                proxy(&source.path, &source.probe, &Preset::master(codec)).unwrap();
            let (tags, found) = (made.facts.video.colour, made.facts.found.gamma);
            let found = ([tags.primaries, tags.transfer], tags.matrix, found);
            assert_eq!(found, (expected, 1, gamma), "{options} as {codec}");
        }
    }
}
