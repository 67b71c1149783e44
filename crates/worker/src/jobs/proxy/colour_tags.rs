//! Pure: the colours of a proxy's frames, and the tags that describe them.
//!
//! Without a conversion, a file keeps the tags of its source. After a LUT, it is BT.709.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::probe::Colour;
use protocol::preset::Lut;
use protocol::worker::ProxyTask;

use crate::decode::colour::{self, HD};
use crate::jobs::ladder::pipeline::needs_tone_mapping;

/// The ITU-T H.273 code point of the BT.2020 matrix.
pub(super) const BT2020: u16 = 9;

/// The colour description of an encoded file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct OutputColour {
    /// What the frames are converted to, without unspecified values.
    pub(crate) frames: Colour,
    /// What the file states.
    pub(crate) tags: Colour,
    pub(crate) gamma: Option<u32>,
}

impl OutputColour {
    pub(super) fn of(task: &ProxyTask) -> Self {
        let (video, codec) = (&task.probe.video, task.preset.codec);
        // The LUT of a preset follows the view of an image sequence, and keeps its encoding.
        let is_sequence = video.codec == crate::source::sequence::CODEC;
        if task.lut.as_ref().is_some_and(Lut::converts) && !is_sequence {
            return Self::stated(HD);
        }

        let (stated, mut frames) = (video.colour, colour::limited(video));
        if codec.is_review() {
            // Browsers need every tag, and MP4 has no box for a gamma.
            let is_bt709 = needs_tone_mapping(video) || matches!(frames.transfer, 6 | 14 | 15);
            let transfer = if is_bt709 { 1 } else { frames.transfer };
            return Self::stated(Colour { transfer, ..HD });
        }

        // DNxHR cannot signal the SD matrix, so decoders assume BT.709.
        let is_converted = codec.family() == "dnxhd" && !matches!(frames.matrix, 1 | BT2020);
        if is_converted {
            frames.matrix = 1;
        }
        // A value stays unspecified unless players would assume another one for the new size.
        let assumed = colour::assumed(stated.primaries, task.size);
        let keep = |stated: u16, meant: u16, assumed: u16| match stated {
            0 if meant != assumed => meant,
            _ => stated,
        };
        // The frames of the other codecs always state a matrix.
        let keeps_matrix = codec.family() == "prores" && video.chroma != "rgb";
        let tags = Colour {
            primaries: keep(stated.primaries, frames.primaries, assumed.primaries),
            transfer: stated.transfer,
            matrix: if keeps_matrix {
                keep(stated.matrix, frames.matrix, assumed.matrix)
            } else {
                frames.matrix
            },
            full_range: false,
        };
        Self {
            frames,
            tags,
            gamma: task.probe.found.gamma,
        }
    }

    const fn stated(colour: Colour) -> Self {
        Self {
            frames: colour,
            tags: colour,
            gamma: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::media::Resolution;
    use protocol::preset::{EditCodec, LutInput, Preset};

    use super::*;
    use crate::jobs::ladder::pipeline::tests::probe;

    const GAMMA: Option<u32> = Some(157_286);

    /// The tags and the gamma of a file from an HD source, which has half its size if `is_small`.
    fn output(
        [primaries, transfer, matrix]: [u16; 3],
        codec: EditCodec,
        is_small: bool,
        lut: Option<&Lut>,
    ) -> ([u16; 3], Option<u32>) {
        let mut probe = probe();
        probe.video.colorimetry.clear();
        probe.video.colour = Colour {
            primaries,
            transfer,
            matrix,
            full_range: true,
        };
        probe.found.gamma = GAMMA;
        let mut task =
            super::super::pipeline::task(&probe, &Preset::master(codec), lut, 1).unwrap();
        let divisor = 1 + u32::from(is_small);
        task.size = Resolution {
            width: 1920 / divisor,
            height: 1080 / divisor,
        };

        let OutputColour { tags, gamma, .. } = OutputColour::of(&task);
        assert!(!tags.full_range);
        ([tags.primaries, tags.transfer, tags.matrix], gamma)
    }

    #[test]
    fn tags_are_kept_without_a_conversion_and_replaced_after_one() {
        let log = Lut {
            input: LutInput::CodeValues,
            ..Lut::identity()
        };
        for primaries in [0, 1, 5, 6, 9, 12] {
            for transfer in [0, 1, 4, 6, 13, 17] {
                for matrix in [0, 1, 6, 9] {
                    let tags = [primaries, transfer, matrix];
                    let master = |lut| output(tags, EditCodec::ProresHq, false, lut);
                    assert_eq!(master(None), (tags, GAMMA));
                    assert_eq!(master(Some(&log)), ([1, 1, 1], None));

                    let graded = output(tags, EditCodec::ProresHq, false, Some(&Lut::identity()));
                    assert_eq!(graded, (tags, GAMMA));
                }
            }
        }
    }

    #[test]
    fn a_tag_changes_only_if_the_old_one_would_be_misread() {
        use EditCodec::{DnxhrHqx, H264, H264Intra, ProresLt};

        for (source, codec, is_small, expected) in [
            ([0, 0, 0], ProresLt, true, [1, 0, 1]),
            ([9, 0, 0], ProresLt, true, [9, 0, 0]),
            ([0, 0, 0], H264Intra, false, [0, 0, 1]),
            ([6, 0, 6], DnxhrHqx, false, [6, 0, 1]),
            ([9, 0, 9], DnxhrHqx, true, [9, 0, 9]),
            ([0, 0, 0], H264, true, [1, 1, 1]),
            ([1, 13, 1], H264, true, [1, 13, 1]),
            ([12, 13, 1], H264, true, [1, 1, 1]),
        ] {
            let (found, _) = output(source, codec, is_small, None);
            assert_eq!(found, expected, "{source:?} as {codec}");
        }
    }
}
