//! Pure: the colours of a job's frames, and the tags that describe them.
//!
//! Code points are those of ITU-T H.273.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::Resolution;
use protocol::media::probe::{Colour, Probe, VideoTrack};
use protocol::preset::EditCodec;

use crate::decode::colour::{self, HD, SD};

/// The only colour space of JPEG (JFIF): full-range BT.601.
pub(crate) const JPEG: Colour = Colour {
    primaries: 1,
    transfer: SRGB,
    matrix: 6,
    full_range: true,
};

pub(super) const SRGB: u16 = 13;
const BT2020_MATRIX: u16 = 9;

/// The colours that a job wants. All have the limited range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Colours {
    /// SDR in a colour space that H.264 players support. The source's is kept if it is one.
    Rendition,
    /// BT.709, but another SDR transfer function is kept and tagged.
    Review,
    /// BT.709, so that frames of different sources can share a track.
    Bt709,
    /// The source's, as far as the codec can state them. After a LUT, they are BT.709.
    Recorded(EditCodec),
}

/// The colour description of encoded frames.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct OutputColour {
    /// What the frames are converted to, without unspecified values.
    pub(crate) frames: Colour,
    /// What the file states.
    pub(crate) tags: Colour,
    pub(crate) gamma: Option<u32>,
}

impl OutputColour {
    /// The colours of frames of `size`. A LUT that changes nothing doesn't count for `has_lut`.
    pub(super) fn of(probe: &Probe, colours: Colours, has_lut: bool, size: Resolution) -> Self {
        let video = &probe.video;
        // A LUT follows the view of an image sequence, and keeps its encoding.
        if has_lut && !is_sequence(video) {
            return Self::stated(HD);
        }

        match colours {
            Colours::Rendition => Self::stated(rendition_colour(video)),
            // Browsers need every tag, and MP4 has no box for a gamma.
            Colours::Review if has_other_curve(video) => Self::stated(Colour {
                transfer: colour::complete(video).transfer,
                ..HD
            }),
            Colours::Review | Colours::Bt709 => Self::stated(HD),
            Colours::Recorded(codec) => Self::recorded(probe, codec, size),
        }
    }

    pub(super) const fn stated(colour: Colour) -> Self {
        Self {
            frames: colour,
            tags: colour,
            gamma: None,
        }
    }

    fn recorded(probe: &Probe, codec: EditCodec, size: Resolution) -> Self {
        let video = &probe.video;
        let (stated, mut frames) = (video.colour, colour::limited(video));
        // DNxHR cannot signal the SD matrix, so decoders assume BT.709.
        if codec.family() == "dnxhd" && frames.matrix != BT2020_MATRIX {
            frames.matrix = HD.matrix;
        }

        // A value stays unspecified unless players would assume another one for the new size.
        let assumed = colour::assumed(stated.primaries, size);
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
            gamma: probe.found.gamma,
        }
    }
}

/// Whether the video needs tone mapping or a smaller gamut for an SDR display.
pub(crate) fn needs_tone_mapping(video: &VideoTrack) -> bool {
    video.hdr || video.wide_primaries().is_some()
}

/// The colours of [`Colours::Rendition`]. They must not change, because workers of different
/// releases render pieces of one video.
pub(crate) fn rendition_colour(video: &VideoTrack) -> Colour {
    let own = colour::limited(video);
    if needs_tone_mapping(video) {
        return HD;
    }

    // The renditions of a probe result without resolved colours don't state their curve.
    let states_curve = has_other_curve(video) && video.resolved_colour.is_some();
    match (own.primaries, own.transfer, own.matrix) {
        _ if is_sequence(video) => own,
        (_, _, 1 | 5 | 6) if states_curve => own,
        (_, _, 1) => HD,
        (4, 1 | 6 | 11, 5 | 6) | (5, 6, 5 | 6) => own,
        _ => SD,
    }
}

/// Whether SDR frames keep a transfer function that isn't that of BT.709 and BT.601, such as sRGB.
fn has_other_curve(video: &VideoTrack) -> bool {
    !needs_tone_mapping(video) && !matches!(colour::complete(video).transfer, 1 | 6 | 11 | 14 | 15)
}

pub(super) fn is_sequence(video: &VideoTrack) -> bool {
    video.codec == crate::source::sequence::CODEC
}

#[cfg(test)]
mod tests {
    use protocol::media::colour::ResolvedColour;
    use testkit_base::probe::ProbeBuilder;
    use testkit_base::samples::resolution;

    use super::*;

    const GAMMA: Option<u32> = Some(157_286);

    /// The tags and the gamma for an HD source, at half its size if `is_small`.
    fn output(
        [primaries, transfer, matrix]: [u16; 3],
        colours: Colours,
        is_small: bool,
        has_lut: bool,
    ) -> ([u16; 3], Option<u32>) {
        let mut probe = ProbeBuilder::new(1920, 1080, 10).build();
        probe.video.colorimetry.clear();
        probe.video.resolved_colour = Some(ResolvedColour::default());
        probe.video.colour = Colour {
            primaries,
            transfer,
            matrix,
            full_range: true,
        };
        probe.found.gamma = GAMMA;
        let divisor = 1 + u32::from(is_small);
        let size = resolution(1920 / divisor, 1080 / divisor);

        let OutputColour { tags, gamma, .. } = OutputColour::of(&probe, colours, has_lut, size);

        assert!(!tags.full_range);
        ([tags.primaries, tags.transfer, tags.matrix], gamma)
    }

    #[test]
    fn tags_are_kept_without_a_conversion_and_replaced_after_one() {
        let master = Colours::Recorded(EditCodec::ProresHq);
        for primaries in [0, 1, 5, 6, 9, 12] {
            for transfer in [0, 1, 4, 6, 13, 17] {
                for matrix in [0, 1, 6, 9] {
                    let tags = [primaries, transfer, matrix];
                    assert_eq!(output(tags, master, false, false), (tags, GAMMA));
                    assert_eq!(output(tags, master, false, true), ([1, 1, 1], None));
                }
            }
        }
    }

    #[test]
    fn a_tag_changes_only_if_the_old_one_would_be_misread() {
        use Colours::{Bt709, Recorded, Rendition, Review};
        use EditCodec::{DnxhrHqx, H264Intra, ProresLt};

        for (source, colours, is_small, expected) in [
            ([0, 0, 0], Recorded(ProresLt), true, [1, 0, 1]),
            ([9, 0, 0], Recorded(ProresLt), true, [9, 0, 0]),
            ([0, 0, 0], Recorded(H264Intra), false, [0, 0, 1]),
            ([6, 0, 6], Recorded(DnxhrHqx), false, [6, 0, 1]),
            ([9, 0, 9], Recorded(DnxhrHqx), true, [9, 0, 9]),
            ([0, 0, 0], Review, true, [1, 1, 1]),
            ([1, 13, 1], Review, true, [1, 13, 1]),
            ([12, 13, 1], Review, true, [1, 1, 1]),
            ([1, 13, 1], Bt709, true, [1, 1, 1]),
            ([0, 0, 0], Rendition, true, [1, 1, 1]),
            ([1, 13, 6], Rendition, true, [1, 13, 6]),
            ([5, 6, 6], Rendition, true, [5, 6, 6]),
            ([1, 1, 6], Rendition, true, [6, 6, 6]),
            ([7, 7, 7], Rendition, true, [6, 6, 6]),
            ([9, 14, 9], Rendition, true, [1, 1, 1]),
        ] {
            let (found, _) = output(source, colours, is_small, false);
            assert_eq!(found, expected, "{source:?} as {colours:?}");
        }
    }
}
