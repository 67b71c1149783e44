//! Pure: the values of the placeholders that come from the probe result.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::FrameRate;
use protocol::media::probe::{Probe, VideoTrack};
use protocol::preset::template::{FIRST_FRAME_NUMBER, FRAME, TIMECODE, Values};
use protocol::sequence::FrameNumber;
use protocol::sequence::colour::ColourSpace;
use protocol::subclip::Clock;

use crate::decode::colour;

/// The placeholders that change with each frame.
#[derive(Debug, Clone, Copy)]
pub(super) struct Counters {
    first: FrameNumber,
    pub(super) last_index: u64,
    clock: Option<Clock>,
}

impl Counters {
    pub(super) fn of(probe: &Probe, values: &Values) -> Self {
        let chosen = values.get(FIRST_FRAME_NUMBER);
        let chosen: FrameNumber = chosen.and_then(|it| it.parse().ok()).unwrap_or(0);
        Self {
            first: probe.sequence().map_or(chosen, |sequence| sequence.first),
            last_index: probe.video.frames.saturating_sub(1),
            clock: Clock::of(probe),
        }
    }

    /// The value of the counter `name` for the frame at `index`.
    pub(super) fn value(&self, name: &str, index: u64) -> String {
        match self.clock.filter(|_| name == TIMECODE) {
            Some(clock) => clock.at(index).to_string(),
            None => self.first.saturating_add_unsigned(index).to_string(),
        }
    }
}

/// Adds the values from `probe` to `values`. Counters have their value at the first frame.
pub(super) fn complete(mut values: Values, probe: &Probe) -> Values {
    let counters = Counters::of(probe, &values);
    let space = match probe.sequence() {
        Some(sequence) => sequence_colour_space(sequence.transform.space),
        None => video_colour_space(&probe.video),
    };
    let own = [
        (FRAME, counters.value(FRAME, 0)),
        (TIMECODE, counters.value(TIMECODE, 0)),
        ("first", counters.value(FRAME, 0)),
        ("last", counters.value(FRAME, counters.last_index)),
        ("fps", fps(probe.video.frame_rate)),
        ("colour_space", space.to_owned()),
        ("reel", probe.reel.clone().unwrap_or_default()),
    ];
    values.extend(own.map(|(name, value)| (name.to_owned(), value)));
    values
}

/// The rate with up to three decimals, such as 23.976.
fn fps(rate: FrameRate) -> String {
    let (num, den) = (u64::from(rate.num()), u64::from(rate.den()));
    let thousandths = (num * 1000 + den / 2) / den;
    let text = format!("{}.{:03}", thousandths / 1000, thousandths % 1000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn video_colour_space(video: &VideoTrack) -> &'static str {
    // The code points are those of ITU-T H.273.
    let codes = colour::complete(video);
    match (codes.primaries, codes.transfer) {
        (_, 16) => "Rec.2100 PQ",
        (_, 18) => "Rec.2100 HLG",
        (1, 13) => "sRGB",
        (1, _) => "Rec.709",
        (4..=7, _) => "Rec.601",
        (9, _) => "Rec.2020",
        (11, _) => "DCI-P3",
        (12, _) => "Display P3",
        _ => "",
    }
}

const fn sequence_colour_space(space: ColourSpace) -> &'static str {
    match space {
        ColourSpace::LinearRec709 => "Linear Rec.709",
        ColourSpace::LinearP3 => "Linear P3",
        ColourSpace::LinearRec2020 => "Linear Rec.2020",
        ColourSpace::Acescg => "ACEScg",
        ColourSpace::Aces2065 => "ACES2065-1",
        ColourSpace::Srgb => "sRGB",
        ColourSpace::Rec709 => "Rec.709",
        ColourSpace::Acescct => "ACEScct",
        ColourSpace::Acescc => "ACEScc",
        ColourSpace::Cineon => "Cineon",
        ColourSpace::Logc3 => "ARRI LogC3",
        ColourSpace::Logc4 => "ARRI LogC4",
        ColourSpace::Slog3 => "S-Log3",
        ColourSpace::Slog3Cine => "S-Log3 (S-Gamut3.Cine)",
        ColourSpace::Vlog => "V-Log",
        ColourSpace::Log3g10 => "Log3G10",
    }
}

#[cfg(test)]
mod tests {
    use protocol::preset::template::FROM_PROBE;
    use protocol::sequence::colour::{Transform, View};
    use protocol::sequence::{Format, Header, SequenceProbe};
    use testkit_base::probe::ProbeBuilder;

    use super::*;

    #[test]
    fn a_sequence_counts_from_its_first_frame_number() {
        let probe = ProbeBuilder::new(1920, 1080, 100).frame_rate(24_000, 1001);
        let mut probe = probe.build();
        let shown = |probe: &Probe| {
            let values = complete(Values::new(), probe);
            assert_eq!(values.len(), FROM_PROBE.len());
            FROM_PROBE.map(|name| values[name].clone()).join("|")
        };
        assert_eq!(shown(&probe), "0|00:00:00:00|0|99|23.976|Rec.709|");
        let chosen = Values::from([(FIRST_FRAME_NUMBER.to_owned(), "993".to_owned())]);
        assert_eq!(Counters::of(&probe, &chosen).value(FRAME, 7), "1000");
        assert_eq!(complete(chosen, &probe)["last"], "1092");
        let space = ColourSpace::Acescg;
        probe.found.sequence = Some(Box::new(SequenceProbe {
            header: Header {
                format: Format::Exr,
                number: 1050,
                frame_rate: None,
                timecode: None,
                colour_space: None,
                assumed_colour_space: space,
                layers: Vec::new(),
                odd_frames: None,
            },
            first: 1001,
            transform: Transform::new(space, View::Aces2),
            layer: None,
        }));
        assert_eq!(shown(&probe), "1001|00:00:00:00|1001|1100|23.976|ACEScg|");
        assert_eq!(Counters::of(&probe, &Values::new()).value(FRAME, 7), "1008");
        assert_eq!(fps(FrameRate::new(30, 1).unwrap()), "30");
    }
}
