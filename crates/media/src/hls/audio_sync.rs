//! Pure: playlists that combine a video with separately recorded audio.
//!
//! The recording has already been rendered as a video of its own. Its AAC frames are shifted onto
//! the video's timeline on request, so nothing is re-encoded and the sync is sample-accurate. Every
//! name is derived from the two generations and the offset, so the content behind a name never
//! changes.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt::Write as _;
use std::ops::Range;

use protocol::id::{GenerationId, VideoId};
use protocol::media::manifest::Track;

use super::names;
use super::playlist::{self, Ending, Lists, Rendition};

/// Folder of the synced-audio playlists, inside the folder of the video's generation.
const FOLDER: &str = "sound";
/// Relative path from the folder of the multivariant playlist to the generation of the video.
const UP: &str = "../../";
/// The timescale of all audio renditions, and the duration of an AAC frame in ticks.
const TIMESCALE: u32 = 48_000;
const FRAME: i64 = 1024;
/// Maximum number of AAC frames in a segment: one minute.
const FRAMES_MAX: u32 = 2_813;
/// Maximum offset of a recording in ticks: two days.
const START_MAX: i64 = 2 * 86_400 * 48_000;

/// A recording on the timeline of a video.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordingOffset {
    /// Generation of the recording.
    pub recording: GenerationId,
    /// Start of the recording in ticks; negative if it started before the video.
    start: i64,
}

/// A parsed request for a synced-audio file in the folder of a video's generation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileRequest<'a> {
    pub placed: RecordingOffset,
    pub file: File<'a>,
}

/// A file of a video with synced audio.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum File<'a> {
    Multivariant,
    /// Media playlist of this rendition of the recording.
    Media(&'a str),
    /// As `Media`, to go with the video's full playlists.
    Full(&'a str),
    /// An init segment, named by its path within the recording's generation folder.
    Init(&'a str),
    Segment(&'a str, Frames),
    /// Index of all waveforms.
    Outlines,
    /// Waveform of this rendition of the recording.
    Outline(&'a str),
}

/// A range of AAC frames in a recording. Frames before its start or after its end are silent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Frames {
    pub first: i64,
    pub count: u32,
}

/// The parts of the recording that make up a segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source<'a> {
    /// Segments by name, with the frames that are taken from each.
    pub parts: Vec<(&'a str, Range<usize>)>,
    /// Number of silent frames to prepend.
    pub before: usize,
}

impl RecordingOffset {
    pub fn new(recording: GenerationId, start_ns: i64) -> Self {
        let ticks = i128::from(start_ns) * i128::from(TIMESCALE) + 500_000_000;
        let ticks = i64::try_from(ticks.div_euclid(1_000_000_000)).unwrap_or(0);
        Self {
            recording,
            start: ticks.clamp(-START_MAX, START_MAX),
        }
    }

    /// URL path of the multivariant playlist.
    pub fn master_url(self, video: VideoId, generation: GenerationId) -> String {
        let Self { recording, start } = self;
        format!(
            "/hls/{video}/{generation}/{FOLDER}/{recording}.{start}/{}",
            names::MASTER
        )
    }

    /// URL path of the waveform index.
    pub fn peaks_url(self, video: VideoId, generation: GenerationId) -> String {
        let master = self.master_url(video, generation);
        let folder = master.strip_suffix(names::MASTER).unwrap_or(&master);
        format!("{folder}{}", names::PEAKS)
    }

    /// Start of the recording in ticks; negative if it started before the video.
    pub const fn start(self) -> i64 {
        self.start
    }

    /// Whether the recording begins at `start_ns`, to the tick.
    pub fn is_at(self, start_ns: i64) -> bool {
        self == Self::new(self.recording, start_ns)
    }

    /// Tick of the video at which a frame of the recording begins; `None` before the video.
    pub fn tick_of(self, frame: i64) -> Option<u64> {
        let tick = frame.checked_mul(FRAME)?.checked_add(self.start)?;
        u64::try_from(tick).ok()
    }

    /// The first frame that begins at `tick` or later.
    const fn frame_from(self, tick: i64) -> i64 {
        let apart = tick.saturating_sub(self.start);
        apart.div_euclid(FRAME) + (apart.rem_euclid(FRAME) > 0) as i64
    }

    fn parse(text: &str) -> Option<Self> {
        let (recording, start) = text.split_once('.')?;
        let placed = Self {
            recording: recording.parse().ok()?,
            start: start.parse().ok()?,
        };
        // Accept only the canonical spelling (no leading zeros or plus sign), so that each file has
        // one URL.
        let is_canonical = format!("{}.{}", placed.recording, placed.start) == text;
        (is_canonical && (-START_MAX..=START_MAX).contains(&placed.start)).then_some(placed)
    }
}

impl<'a> FileRequest<'a> {
    /// Parses a path within a video's generation folder, such as `sound/ID.-4800/audio/media.m3u8`.
    pub fn parse(name: &'a str) -> Option<Self> {
        let name = name.strip_prefix(FOLDER)?.strip_prefix('/')?;
        let (placed, rest) = name.split_once('/')?;
        let file = match rest.split_once('/') {
            None if rest == names::MASTER => File::Multivariant,
            None if rest == names::PEAKS => File::Outlines,
            Some((track, OUTLINE)) => File::Outline(track),
            Some((track, names::MEDIA)) => File::Media(track),
            Some((track, names::FULL)) => File::Full(track),
            Some((track, file)) if file.starts_with(SEGMENT) => {
                File::Segment(track, Frames::parse(file)?)
            }
            Some(_) if names::hash_in(rest).is_some() => File::Init(rest),
            _ => return None,
        };
        Some(Self {
            placed: RecordingOffset::parse(placed)?,
            file,
        })
    }
}

/// Name of a waveform in the folder of its rendition.
pub(super) const OUTLINE: &str = "peaks.dat";

/// Prefix of segment names.
const SEGMENT: &str = "at";

impl Frames {
    fn name(self) -> String {
        format!("{SEGMENT}.{}.{}.m4s", self.first, self.count)
    }

    fn parse(name: &str) -> Option<Self> {
        let numbers = name.strip_prefix(SEGMENT)?.strip_prefix('.')?;
        let (first, count) = numbers.strip_suffix(".m4s")?.split_once('.')?;
        let frames = Self {
            first: first.parse().ok()?,
            count: count.parse().ok()?,
        };
        let is_valid_range = (1..=FRAMES_MAX).contains(&frames.count) && frames.name() == name;
        is_valid_range.then_some(frames)
    }

    /// Locates these frames in the segments of a rendition.
    pub fn of<'a>(self, parts: &[&'a Track]) -> Source<'a> {
        let end = self.first.saturating_add(self.count.into());
        let mut found = Vec::new();
        let mut at = 0_i64;
        for segment in parts.iter().flat_map(|part| &part.segments) {
            let next = at.saturating_add(segment.frames.into());
            let (from, to) = (self.first.max(at), end.min(next));
            if from < to {
                let within = |frame: i64| usize::try_from(frame - at).unwrap_or(0);
                found.push((segment.object.name.as_str(), within(from)..within(to)));
            }
            at = next;
        }
        let before = self.first.min(0).unsigned_abs().min(self.count.into());
        Source {
            parts: found,
            before: usize::try_from(before).unwrap_or(0),
        }
    }
}

/// Returns the multivariant playlist of a video, with the recording's audio listed before the
/// camera's. `master` is the video's own playlist, `audio` holds the renditions of the recording,
/// and `camera` those of the video, once it is finished.
pub fn multivariant(master: &str, audio: &[Rendition<'_>], camera: &[Rendition<'_>]) -> String {
    const HEAD_ENDS: &str = "#EXT-X-INDEPENDENT-SEGMENTS";
    let mut text = String::with_capacity(master.len() * 2);
    for line in master.lines() {
        let line = line.replace("URI=\"", &format!("URI=\"{UP}"));
        let line = if line.starts_with("#EXT-X-MEDIA:TYPE=AUDIO") {
            as_camera_audio(&line)
        } else if line.starts_with("#EXT-X-STREAM-INF:") {
            with_audio(&line, audio, camera)
        } else if line.starts_with('#') {
            line
        } else {
            format!("{UP}{line}")
        };
        let _ = writeln!(text, "{line}");
        if line == HEAD_ENDS {
            playlist::write_audio(&mut text, audio);
        }
    }
    text
}

/// Rewrites a camera audio entry so that players do not select it automatically.
fn as_camera_audio(line: &str) -> String {
    let line = line
        .replace("DEFAULT=YES", "DEFAULT=NO")
        .replace("AUTOSELECT=YES", "AUTOSELECT=NO");
    if line.contains("NAME=\"Sound") {
        return line.replacen("NAME=\"Sound", "NAME=\"Camera", 1);
    }
    // Add a prefix, because track names must be unique within the audio group.
    line.replacen("NAME=\"", "NAME=\"Camera: ", 1)
}

/// Adds the recording to a variant. Only one audio track plays at a time, so the variant's bit rates
/// grow by as much as the recording's exceed the camera's.
fn with_audio(line: &str, audio: &[Rendition<'_>], camera: &[Rendition<'_>]) -> String {
    let has_audio = line.contains(",AUDIO=\"");
    // The variant has the planned bit rate of audio that isn't rendered yet.
    if has_audio && camera.is_empty() {
        return line.to_owned();
    }
    let (peak, average) = highest_bit_rates(audio);
    // The recording is cut at the video's segment boundaries, where its peak can be higher. The
    // manifests have no sizes of frames, so this margin is an estimate.
    let peak = peak + peak / 8;
    let (own_peak, own_average) = highest_bit_rates(camera);
    let attributes = line.split(',').map(|attribute| {
        let (name, value) = attribute.split_once('=').unwrap_or((attribute, ""));
        let more = match name.trim_start_matches("#EXT-X-STREAM-INF:") {
            "BANDWIDTH" => peak.saturating_sub(own_peak),
            "AVERAGE-BANDWIDTH" => average.saturating_sub(own_average),
            _ => return attribute.to_owned(),
        };
        let raised = |bits: u64| format!("{name}={}", bits + more);
        value.parse().map_or_else(|_| attribute.to_owned(), raised)
    });
    let line = attributes.collect::<Vec<_>>().join(",");
    if has_audio {
        return line;
    }
    let line = line.replacen("CODECS=\"", "CODECS=\"mp4a.40.2,", 1);
    format!("{line},AUDIO=\"{}\"", playlist::AUDIO_GROUP)
}

/// The highest peak and average bit rates among `tracks`.
fn highest_bit_rates(tracks: &[Rendition<'_>]) -> (u64, u64) {
    let peaks = tracks.iter().map(|it| it.peak_bandwidth(it.longest_s()));
    let averages = tracks.iter().map(Rendition::average_bandwidth);
    (peaks.max().unwrap_or(0), averages.max().unwrap_or(0))
}

/// The media playlist for a rendition of the recording, with the same segment boundaries as the
/// video. `video_playlist` is the media playlist of any video rendition; returns `None` if it cannot be
/// parsed.
pub fn media(
    video_playlist: &str,
    rendition: &Rendition<'_>,
    placed: RecordingOffset,
) -> Option<String> {
    let (target_s, ends) = cuts(video_playlist)?;
    // All playlists of a video must have the same type (RFC 8216, 6.2.4).
    let ending = if video_playlist.contains("#EXT-X-PLAYLIST-TYPE:VOD") {
        Ending::Whole
    } else {
        Ending::Grown
    };
    let lists = Lists { target_s, ending };
    let mut text = lists.head() + lists.start();
    let _ = writeln!(text, "#EXT-X-MAP:URI=\"{}\"", rendition.init());
    let mut clock = playlist::Clock::new(TIMESCALE.into());
    let mut first = placed.frame_from(0);
    // Measure the first segment's duration from zero, even though its first AAC frame can start
    // slightly later.
    let mut last = 0;
    for end in ends {
        // End the segment at the AAC frame boundary nearest to the end of the video segment.
        let next = placed.frame_from(end - FRAME / 2).max(first);
        let mut left = u32::try_from(next - first).ok()?;
        while left > 0 {
            let frames = Frames {
                first,
                count: left.min(FRAMES_MAX),
            };
            first += i64::from(frames.count);
            let next = placed.tick_of(first)?;
            clock.write(&mut text, next - last);
            last = next;
            let _ = writeln!(text, "{}", frames.name());
            left -= frames.count;
        }
    }
    text.push_str(playlist::END);
    Some(text)
}

/// Target duration of a media playlist, and the ends of its segments in ticks.
fn cuts(playlist: &str) -> Option<(u64, Vec<i64>)> {
    let target = playlist
        .lines()
        .find_map(|line| line.strip_prefix("#EXT-X-TARGETDURATION:"))?;
    let mut micros = 0_i64;
    let mut ends = Vec::new();
    let durations = playlist
        .lines()
        .filter_map(|line| line.strip_prefix("#EXTINF:"));
    for duration in durations {
        let (secs, fraction) = duration.trim_end_matches(',').split_once('.')?;
        micros += secs.parse::<i64>().ok()? * 1_000_000 + fraction.parse::<i64>().ok()?;
        ends.push(micros * i64::from(TIMESCALE) / 1_000_000);
    }
    Some((target.parse().ok()?, ends))
}

#[cfg(test)]
mod tests {
    use protocol::id::BlobHash;
    use protocol::media::manifest::{Object, Segment, TrackKind};
    use protocol::time::Timestamp;
    use testkit_base::samples;

    use super::*;

    fn placed(start_ns: i64) -> RecordingOffset {
        let id = GenerationId::derived(Timestamp::from_millis(0), 7, 0);
        RecordingOffset::new(id, start_ns)
    }

    fn object(name: &str) -> Object {
        samples::object(name, 1000, BlobHash::from_bytes([7; 32]))
    }

    /// Segments of 100 frames each, and one of 30.
    fn track() -> Track {
        let segment = |(number, frames): (u32, u32)| Segment {
            object: object(&format!("audio/{number:06}-0123456789abcdef.m4s")),
            duration: u64::from(frames) * 1024,
            frames,
            keys: Vec::new(),
        };
        Track {
            name: "audio".to_owned(),
            kind: TrackKind::Audio {
                channels: 2,
                sample_rate: 48_000,
                language: None,
                label: Some("Boom".to_owned()),
            },
            codec: "mp4a.40.2".to_owned(),
            timescale: 48_000,
            init: object("audio/init-0123456789abcdef.mp4"),
            segments: [(0, 100), (1, 100), (2, 30)].map(segment).into(),
        }
    }

    const VIDEO_PLAYLIST: &str = "#EXTM3U\n#EXT-X-TARGETDURATION:2\n#EXTINF:2.000000,\na.m4s\n#EXTINF:2.000000,\nb.m4s\n#EXTINF:0.400000,\nc.m4s\n#EXT-X-ENDLIST\n";

    /// The segments in the playlist of a recording that starts at `start_ns`.
    fn segments(start_ns: i64) -> Vec<Frames> {
        let track = track();
        let rendition = Rendition::join(vec![&track]).unwrap();
        let text = media(VIDEO_PLAYLIST, &rendition, placed(start_ns)).unwrap();
        assert!(
            text.contains("#EXT-X-MAP:URI=\"init-0123456789abcdef.mp4\""),
            "{text}"
        );
        let names = text.lines().filter(|line| !line.starts_with('#'));
        names.map(|name| Frames::parse(name).unwrap()).collect()
    }

    #[test]
    fn audio_covers_the_video_from_start_to_end() {
        for start_ns in [
            0,
            1,
            500_000_000,
            -500_000_000,
            9_000_000_000,
            -1_234_567_890,
        ] {
            let frames = segments(start_ns);
            let at = |frame| placed(start_ns).tick_of(frame).unwrap();
            assert_eq!(frames.len(), 3);
            assert!(at(frames[0].first) < 1024);
            let mut next = frames[0].first;
            for (segment, cut) in frames.iter().zip([96_000, 192_000, 211_200]) {
                assert_eq!(segment.first, next);
                next += i64::from(segment.count);
                assert!(at(next).abs_diff(cut) <= 512, "{start_ns}: {frames:?}");
            }
        }
    }

    #[test]
    fn frames_come_from_the_segments_that_have_them() {
        let track = track();
        let check = |first, count, before, expected: &[(usize, Range<usize>)]| {
            let found = Frames { first, count }.of(&[&track]);
            let name = |number: usize| track.segments[number].object.name.as_str();
            let expected = expected
                .iter()
                .map(|(number, frames)| (name(*number), frames.clone()));
            assert_eq!(found.parts, expected.collect::<Vec<_>>());
            assert_eq!(found.before, before);
        };
        check(0, 100, 0, &[(0, 0..100)]);
        check(90, 20, 0, &[(0, 90..100), (1, 0..10)]);
        check(-20, 30, 20, &[(0, 0..10)]);
        check(-90, 30, 30, &[]);
        check(210, 90, 0, &[(2, 10..30)]);
        check(400, 90, 0, &[]);
        check(i64::MAX, 5, 0, &[]);
        check(i64::MIN, 5, 5, &[]);
    }

    #[test]
    fn an_offset_out_of_range_is_rejected() {
        let recording = placed(0).recording;
        let parse = |start: i64| RecordingOffset::parse(&format!("{recording}.{start}"));
        assert!(parse(-START_MAX).is_some());
        assert!(parse(START_MAX + 1).is_none());
        assert!(parse(i64::MIN).is_none());
    }

    #[test]
    fn each_file_has_one_name() {
        let placed = placed(-100_000_000);
        let video = VideoId::derived(Timestamp::from_millis(0), 3, 0);
        let url = placed.master_url(video, placed.recording);
        let name = url.splitn(5, '/').nth(4).unwrap();
        let request = |file| Some(FileRequest { placed, file });
        assert_eq!(FileRequest::parse(name), request(File::Multivariant));
        let folder = name.strip_suffix("master.m3u8").unwrap();
        let frames = Frames {
            first: -3,
            count: 94,
        };
        for (file, expected) in [
            ("audio/media.m3u8", Some(File::Media("audio"))),
            ("audio2/at.-3.94.m4s", Some(File::Segment("audio2", frames))),
            (
                "audio/init-0123456789abcdef.mp4",
                Some(File::Init("audio/init-0123456789abcdef.mp4")),
            ),
            ("audio/at.-3.094.m4s", None),
            ("audio/at.3.0.m4s", None),
            ("audio/at.3.99999.m4s", None),
            ("peaks.json", Some(File::Outlines)),
            ("audio/peaks.dat", Some(File::Outline("audio"))),
            ("audio/other.mp4", None),
            ("media.m3u8", None),
        ] {
            let name = format!("{folder}{file}");
            assert!(names::is_valid(&name), "{name}");
            assert_eq!(
                FileRequest::parse(&name),
                expected.and_then(request),
                "{name}"
            );
        }
        assert_eq!(FileRequest::parse("sound/x.1/master.m3u8"), None);
        assert_eq!(FileRequest::parse("clips/1-2/master.m3u8"), None);
    }

    #[test]
    fn the_recording_comes_before_the_camera_audio() {
        let track = track();
        let audio = [Rendition::join(vec![&track]).unwrap()];
        let master = "#EXTM3U\n#EXT-X-INDEPENDENT-SEGMENTS\n\
            #EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"audio\",NAME=\"Sound\",DEFAULT=YES,AUTOSELECT=YES,CHANNELS=\"2\",URI=\"audio/media.m3u8\"\n\
            #EXT-X-STREAM-INF:BANDWIDTH=900,AVERAGE-BANDWIDTH=800,CODECS=\"avc1,mp4a.40.2\",AUDIO=\"audio\"\n720p/media.m3u8\n";
        let text = multivariant(master, &audio, &audio);
        let lines: Vec<&str> = text.lines().skip(2).collect();
        assert_eq!(
            lines,
            [
                "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"audio\",NAME=\"Boom\",DEFAULT=YES,AUTOSELECT=YES,CHANNELS=\"2\",URI=\"audio/media.m3u8\"",
                "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"audio\",NAME=\"Camera\",DEFAULT=NO,AUTOSELECT=NO,CHANNELS=\"2\",URI=\"../../audio/media.m3u8\"",
                "#EXT-X-STREAM-INF:BANDWIDTH=1621,AVERAGE-BANDWIDTH=800,CODECS=\"avc1,mp4a.40.2\",AUDIO=\"audio\"",
                "../../720p/media.m3u8",
            ]
        );
        // The recording has 5770 bit/s at its peak and 4892 on average, and this camera 2885 and 2446.
        let mut quiet = track.clone();
        for segment in &mut quiet.segments {
            segment.object.size_bytes /= 2;
        }
        let text = multivariant(master, &audio, &[Rendition::join(vec![&quiet]).unwrap()]);
        assert!(
            text.contains(":BANDWIDTH=4506,AVERAGE-BANDWIDTH=3246,"),
            "{text}"
        );
        let unrendered = multivariant(master, &audio, &[]);
        assert!(unrendered.contains(":BANDWIDTH=900,AVERAGE-BANDWIDTH=800,"));
        let silent = "#EXT-X-STREAM-INF:BANDWIDTH=900,AVERAGE-BANDWIDTH=800,CODECS=\"avc1\",FRAME-RATE=25.000\n720p/media.m3u8\n";
        let text = multivariant(silent, &audio, &[]);
        assert_eq!(
            text.lines().next(),
            Some(
                "#EXT-X-STREAM-INF:BANDWIDTH=7391,AVERAGE-BANDWIDTH=5692,CODECS=\"mp4a.40.2,avc1\",FRAME-RATE=25.000,AUDIO=\"audio\""
            )
        );
    }
}
