//! Writes random edits in each format, and compares their pulls with playing them frame by frame.

use serde_json::json;

use super::transitions::{clip_item, otio_clip, otio_range, otio_track, time_remap, xmeml};
use super::*;

/// Length of each video at the timeline's 25 fps.
const MEDIA_FRAMES: i32 = 1000;

/// Number of times that each frame of the timeline is sampled.
const SAMPLES: i32 = 8;

/// A retimed clip, or a retimed sequence of clips.
#[derive(Debug, Clone, Copy)]
struct Item {
    /// The in point, in frames of the stretched source. Like `frames`, it is even.
    first: i32,
    frames: i32,
    /// Twice the speed.
    halves: i32,
}

impl Item {
    fn strategy(max: i32, lengths: std::ops::Range<i32>) -> impl Strategy<Value = Self> {
        (0..max, lengths, -6..=6).prop_map(|(first, frames, halves)| Self {
            first: 2 * first,
            frames: 2 * frames,
            halves,
        })
    }

    /// The source time at `time` of the item, for a source that lasts for `length`.
    fn plays(self, time: f64, length: i32) -> f64 {
        let passed = (f64::from(self.first) + time) * f64::from(self.halves) / 2.0;
        f64::from(self.origin(length)) + passed
    }

    /// The source frame at which the stretched source starts.
    fn origin(self, length: i32) -> i32 {
        match self.halves {
            ..0 => length,
            0 => self.first,
            1.. => 0,
        }
    }

    /// The source frames at the start and at the end of the item.
    fn points(self, length: i32) -> [i32; 2] {
        [self.first, self.first + self.frames]
            .map(|time| self.origin(length) + time * self.halves / 2)
    }

    fn otio(self, mut item: serde_json::Value, length: i32) -> serde_json::Value {
        let [from, to] = self.points(length);
        item["source_range"] = otio_range(from.min(to).unsigned_abs(), self.frames.unsigned_abs());
        item["effects"] = otio_clip(0, 1, f64::from(self.halves) / 2.0)["effects"].take();
        item
    }

    fn fcp7(self, start: i32, source: &str) -> String {
        let frozen = [0, 9000].map(|time| (time, self.first.unsigned_abs()));
        let keyframes: &[_] = if self.halves == 0 { &frozen } else { &[] };
        let points = [
            start,
            start + self.frames,
            self.first,
            self.first + self.frames,
        ];
        clip_item(points, &(time_remap(50 * self.halves, keyframes) + source))
    }

    fn fcpxml(self, tag: &str, id: &str, start: i32, length: i32) -> String {
        let Self {
            first,
            frames,
            halves,
        } = self;
        let (from, to) = (self.origin(length), self.origin(length) + 500 * halves);
        format!(
            "<{tag} ref='{id}' offset='{start}/25s' start='{first}/25s' duration='{frames}/25s'><timeMap>\
            <timept time='0s' value='{from}/25s'/><timept time='40s' value='{to}/25s'/></timeMap></{tag}>"
        )
    }

    fn edl(self, index: usize, start: i32) -> String {
        let timecode = |frame: i32| format!("00:00:{:02}:{:02}", frame / 25, frame % 25);
        let first = self.points(MEDIA_FRAMES)[0] - i32::from(self.halves < 0);
        let points = [first, first + self.frames, start, start + self.frames].map(timecode);
        let speed = 12.5 * f64::from(self.halves);
        format!(
            "00{index} v{index} V C {}\nM2 v{index} {speed:.1} {}\n",
            points.join(" "),
            points[0]
        )
    }
}

/// The timelines of `clips`, which each have their own video, within the sequence `outer`.
fn timelines(clips: &[Item], outer: Option<Item>, rate: u32) -> Vec<String> {
    let (mut otio, mut fcp7, mut spine, mut assets, mut edl) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new(), Vec::new());
    let mut length = 0;
    for (index, clip) in clips.iter().enumerate() {
        let name = format!("v{index}");
        let mut item = clip.otio(otio_clip(0, 1, 1.0), MEDIA_FRAMES);
        item["media_reference"]["target_url"] = json!(name);
        otio.push(item);
        let item = clip.fcp7(length, "").replace("A001C003", &name);
        fcp7.push(item.replace("id='f'", &format!("id='{name}'")));
        spine.push(clip.fcpxml("asset-clip", &name, length, MEDIA_FRAMES));
        assets.push(format!(
            "<asset id='{name}' name='{name}' format='f' duration='40s'/>"
        ));
        edl.push(clip.edl(index, length));
        length += clip.frames;
    }

    let (mut otio, mut fcp7, inner) = (otio_track(&otio), fcp7.concat(), spine.concat());
    let mut spine = inner.clone();
    if let Some(outer) = outer {
        otio = outer.otio(otio, length);
        let sequence = format!(
            "<sequence><duration>{length}</duration><media><video><track>{fcp7}</track></video></media></sequence>"
        );
        fcp7 = outer.fcp7(0, &sequence);
        spine = outer.fcpxml("ref-clip", "m", 0, length);
    }
    let fcpxml = format!(
        "<fcpxml><resources><format id='f' frameDuration='1/{rate}s'/>{}\
        <media id='m'><sequence><spine>{inner}</spine></sequence></media></resources>\
        <project><sequence><spine>{spine}</spine></sequence></project></fcpxml>",
        assets.concat()
    );

    let mut timelines = vec![otio.to_string(), xmeml(&[fcp7]), fcpxml];
    // The last event tells the rate of the EDL.
    edl.push("009 BL V C 00:00:00:20 00:00:01:05 01:00:00:00 01:00:00:10\n".to_owned());
    timelines.extend((outer.is_none() && rate == 25).then(|| edl.concat()));
    timelines
}

/// The frames of each clip's video that playback shows.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "frame numbers are small and positive"
)]
fn played(clips: &[Item], outer: Option<Item>, rate: u32) -> Vec<Vec<u64>> {
    let length: i32 = clips.iter().map(|clip| clip.frames).sum();
    let mut frames = vec![Vec::new(); clips.len()];
    for sample in 0..SAMPLES * outer.map_or(length, |outer| outer.frames) {
        let time = (f64::from(sample) + 0.5) / f64::from(SAMPLES);
        let mut time = outer.map_or(time, |outer| outer.plays(time, length));
        for (clip, frames) in clips.iter().zip(&mut frames) {
            if (0.0..f64::from(clip.frames)).contains(&time) {
                frames.push((clip.plays(time, MEDIA_FRAMES) * f64::from(rate) / 25.0) as u64);
            }
            time -= f64::from(clip.frames);
        }
    }
    frames
}

proptest! {
    #[test]
    fn a_pull_has_the_frames_that_playback_shows_and_hardly_more(
        clips in proptest::collection::vec(Item::strategy(100, 25..50), 3),
        outer in proptest::option::of(Item::strategy(10, 1..15).prop_filter("moves", |it| it.halves != 0)),
        rate in proptest::sample::select(&[24_u32, 25, 25, 30, 50][..]),
    ) {
        let clock = Clock::starting(FrameRate::new(rate, 1).unwrap(), "00:00:00:00").unwrap();
        let library = library((0..3).map(|index| Candidate {
            clock,
            ..candidate(&format!("v{index}.mov"), None, "00:00:00:00", 40 * u64::from(rate))
        }).collect());
        let played = played(&clips, outer, rate);

        for list in timelines(&clips, outer, rate) {
            let cuts = parse_for(list.as_bytes(), Purpose::Pull).unwrap().cuts;
            prop_assert_eq!(cuts.len(), played.iter().filter(|it| !it.is_empty()).count(), "{}", list);
            for (found, cut) in library.find(&cuts).iter().zip(&cuts) {
                let Offer { index, shown, missing_frames, .. } = found.offers[0];
                let frames = played[index].iter();
                let (first, last) = (*frames.clone().min().unwrap(), *frames.max().unwrap());
                prop_assert!(shown.start <= first && last < shown.end, "{:?} {} {} {}", shown, first, last, list);
                // Rounding to the timeline's frames, and the gaps between the samples.
                prop_assert!(first - shown.start <= 3 && shown.end - last <= 4, "{:?} {} {} {}", shown, first, last, list);
                prop_assert_eq!((missing_frames, cut.certainty), (0, Certainty::Exact));
            }
        }
    }
}
