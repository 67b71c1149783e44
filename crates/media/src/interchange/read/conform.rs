//! Pure: Final Cut Pro's rate conforming, which plays a clip slightly faster or slower so that each
//! of its frames falls on a frame of the timeline.

use std::collections::BTreeMap;

use protocol::media::FrameRate;
use roxmltree::{Document, Node};

/// The playback speed of a clip, as media time per timeline time.
#[derive(Debug, Clone, Copy)]
pub(super) struct Speed {
    media: i128,
    timeline: i128,
}

impl Speed {
    const NORMAL: Self = Self {
        media: 1,
        timeline: 1,
    };

    /// The speed that the `conform-rate` element of `clip` gives it.
    pub(super) fn of(clip: Node<'_, '_>, formats: &Formats<'_>) -> Self {
        Self::conformed(clip, formats).unwrap_or(Self::NORMAL)
    }

    fn conformed(clip: Node<'_, '_>, formats: &Formats<'_>) -> Option<Self> {
        let conform = clip
            .children()
            .find(|node| node.has_tag_name("conform-rate"))?;
        if conform.attribute("scaleEnabled") == Some("0") {
            return None;
        }
        let mut above = clip.ancestors();
        let timeline =
            above.find(|node| node.has_tag_name("sequence") || node.has_tag_name("multicam"))?;
        let to = formats.rate(timeline)?;
        // A rate with decimals, such as 23.98, is the next whole rate slowed by 1000/1001.
        let from = conform.attribute("srcFrameRate")?;
        let (nominal, slowed) = match from.split_once('.') {
            Some((whole, _)) => (i128::from(whole.parse::<u16>().ok()?) + 1, 1001),
            None => (from.parse::<u16>().ok()?.into(), 1000),
        };
        let (num, den) = (i128::from(to.num()), i128::from(to.den()));
        let frame_for_frame = Self {
            media: num * slowed,
            timeline: den * nominal * 1000,
        };
        // Similar rates, such as 24 and 25 fps, differ by less than 5%.
        if 20 * (frame_for_frame.media - frame_for_frame.timeline).abs() < frame_for_frame.timeline
        {
            return Some(frame_for_frame);
        }
        // Otherwise frames are dropped or repeated, and only the factor 1000/1001 is conformed:
        // 23.98 fps plays as 24 fps in a 30, 50 or 60 fps timeline. PAL rates have no such factor.
        (nominal % 25 != 0).then(|| Self {
            media: num * slowed,
            timeline: den * i128::from(to.num().div_ceil(to.den())) * 1000,
        })
    }

    /// Converts a duration on the timeline to one in the media.
    pub(super) fn in_media(self, time: i64) -> i64 {
        scaled(time, self.media, self.timeline)
    }

    /// Converts a duration in the media to one on the timeline.
    pub(super) fn on_timeline(self, time: i64) -> i64 {
        scaled(time, self.timeline, self.media)
    }
}

/// The frame rates of a document's `format` elements, by id.
#[derive(Debug)]
pub(super) struct Formats<'a>(BTreeMap<&'a str, FrameRate>);

impl<'a> Formats<'a> {
    pub(super) fn of(document: &'a Document<'_>) -> Self {
        let formats = document
            .descendants()
            .filter(|node| node.has_tag_name("format"));
        let rates = formats.filter_map(|format| {
            let duration = format.attribute("frameDuration")?.strip_suffix('s')?;
            let (den, num) = duration.split_once('/')?;
            let rate = FrameRate::new(num.parse().ok()?, den.parse().ok()?)?;
            Some((format.attribute("id")?, rate))
        });
        Self(rates.collect())
    }

    /// The frame rate of an asset or a sequence.
    pub(super) fn rate(&self, node: Node<'_, '_>) -> Option<FrameRate> {
        self.0.get(node.attribute("format")?).copied()
    }
}

fn scaled(time: i64, num: i128, den: i128) -> i64 {
    /// Leaves room to add offsets without overflow.
    const MAX: i64 = i64::MAX / 4;

    let scaled = (i128::from(time) * num / den).clamp((-MAX).into(), MAX.into());
    i64::try_from(scaled).expect("clamped")
}
