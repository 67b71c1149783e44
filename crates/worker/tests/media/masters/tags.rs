//! Tests that files keep the colour tags of their sources.

use protocol::media::FrameRange;
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::Mode;

use super::Source;
use crate::acceptance::proxy;
use crate::first_or_all;
use crate::pieces::{self, Plan};
use crate::render::probe;
use crate::subclips::cut;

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

#[test]
fn renditions_and_encoded_subclips_state_the_transfer_of_their_frames() {
    let srgb = "-colorspace bt709 -color_primaries bt709 -color_trc iec61966-2-1";
    let frames = FrameRange { start: 0, end: 2 };

    for codec in ["prores_aw", "libx264 -pix_fmt yuv420p"] {
        let options = format!("-c:v {codec} {srgb}");
        let source = Source::new("a.mov", "testsrc2=s=256x128:d=0.2", &options);
        let (path, found) = (&source.path, &source.probe);

        let renditions = pieces::render(path, found, found.video.display, Plan::Whole).unwrap();
        let (_folder, subclip) = cut(path, found, frames, Mode::Encode).unwrap();

        for file in [&renditions.files[0], &subclip] {
            let tags = probe(file).expect("playable").video.colour;
            assert_eq!(
                [tags.primaries, tags.transfer, tags.matrix],
                [1, 13, 1],
                "{codec}"
            );
        }
    }
}
