//! Pure: full playlists, which list a video's whole duration before it is rendered.
//!
//! They follow from the render plan alone, so every node writes the same text at any time. The plan
//! is turned into tracks with placeholder segments, which the ordinary playlist writers then list.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use protocol::id::BlobHash;
use protocol::job::Unit;
use protocol::media::manifest::{Manifest, Object, Segment, Subtitles, Track, TrackKind};
use protocol::media::{FrameRange, VideoCodec};

use super::playlist::{
    self, Captions, Ending, Error, Lists, PendingRendition, Planned, Rendition, Variants,
};
use super::{codec, names, subclip, subtitles};

const IFRAMES: &str = "full-iframes.m3u8";
const INIT: &str = "init.mp4";
/// AAC-LC (RFC 6381, 3.3).
const AUDIO_CODEC: &str = "mp4a.40.2";

/// A file that only nodes serve, in the folder of a rendition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum File {
    Playlist,
    Iframes,
    Init,
    Segment(u32),
}

impl File {
    /// Parses a name such as `720p/part-000123.m4s` into the rendition and the file. Only the
    /// canonical form of a number is accepted, so that each segment has one URL.
    pub fn parse(name: &str) -> Option<(&str, Self)> {
        let (rendition, name) = name.split_once('/')?;
        let file = match name {
            names::FULL => Self::Playlist,
            IFRAMES => Self::Iframes,
            INIT => Self::Init,
            _ => {
                let digits = name.strip_prefix("part-")?.strip_suffix(".m4s")?;
                let number = digits.parse().ok();
                Self::Segment(number.filter(|number| segment_name(*number) == name)?)
            }
        };
        Some((rendition, file))
    }
}

fn segment_name(number: u32) -> String {
    format!("part-{number:06}.m4s")
}

/// The position of an on-demand segment in the source and in its track.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Span {
    pub frames: FrameRange,
    pub ticks: Range<u64>,
}

/// The on-demand segments of all video renditions, or of all audio renditions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Timeline {
    pub timescale: u32,
    /// In order and without gaps.
    pub segments: Vec<Span>,
}

impl Timeline {
    /// `tick` converts a source frame at which a segment starts or ends.
    pub fn new(timescale: u32, segments: &[FrameRange], tick: impl Fn(u64) -> u64) -> Self {
        let span = |frames: &FrameRange| Span {
            frames: *frames,
            ticks: tick(frames.start)..tick(frames.end),
        };
        Self {
            timescale,
            segments: segments.iter().map(span).collect(),
        }
    }

    pub fn get(&self, number: u32) -> Option<&Span> {
        self.segments.get(usize::try_from(number).ok()?)
    }

    /// The segment that contains a source frame, and its number.
    pub fn at(&self, frame: u64) -> Option<(u32, &Span)> {
        let segments = &self.segments;
        let index = segments.partition_point(|span| span.frames.end <= frame);
        u32::try_from(index).ok().zip(segments.get(index))
    }

    /// A track of placeholders. Its frame counts are those of the source, and its sizes are zero.
    fn track(&self, name: &str, kind: TrackKind, codec: String) -> Track {
        let object = |file: &str| Object {
            name: format!("{name}/{file}"),
            size_bytes: 0,
            blake3: BlobHash::from_bytes([0; 32]),
        };
        let segment = |(number, span): (u32, &Span)| Segment {
            object: object(&segment_name(number)),
            duration: span.ticks.end.saturating_sub(span.ticks.start),
            frames: u32::try_from(span.frames.len()).unwrap_or(u32::MAX),
            keys: Vec::new(),
        };
        Track {
            name: name.to_owned(),
            kind,
            codec,
            timescale: self.timescale,
            init: object(INIT),
            segments: (0..).zip(&self.segments).map(segment).collect(),
        }
    }
}

/// Everything that a video's full playlists are computed from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    /// The video renditions, highest first.
    pub videos: Vec<PendingRendition>,
    /// The audio renditions by name. The first is the default.
    pub audio: Vec<(String, TrackKind)>,
    /// The bit rates. It has no pending renditions of its own.
    pub bit_rates: Planned,
    pub video_timeline: Timeline,
    pub audio_timeline: Timeline,
    /// The target duration of all playlists.
    pub target_s: u64,
}

/// How much of a video the multivariant playlist can rely on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Progress {
    /// The manifests contain at most the subtitles.
    Rendering,
    /// The manifests contain all pieces.
    Finished,
    /// As `Finished`, but nothing else can be rendered, because the original is missing.
    OriginalMissing,
}

impl Plan {
    /// Whether `name` is a video or audio rendition.
    pub fn has_rendition(&self, name: &str) -> bool {
        self.videos.iter().any(|video| video.name == name)
            || self.audio.iter().any(|(audio, _)| audio == name)
    }

    /// The full playlist of a rendition, or of a subtitle track in `manifests`.
    pub fn media(&self, name: &str, manifests: &BTreeMap<Unit, Manifest>) -> Option<String> {
        if let Some(track) = texts(manifests).iter().find(|track| track.name == name) {
            return Some(subtitles::playlist(track, self.lists()));
        }
        let mut tracks = self.video_tracks(|video| video == name);
        tracks.extend(self.audio_tracks(|audio| audio == name));
        let rendition = Rendition::join(tracks.iter().collect()).ok()?;
        Some(playlist::media(&rendition, self.lists()))
    }

    /// The I-frame playlist of a rendition whose pieces are all in `manifests`.
    pub fn iframes(&self, name: &str, manifests: &BTreeMap<Unit, Manifest>) -> Option<String> {
        playlist::iframes(&rendered(name, manifests)?, self.lists())
    }

    /// The multivariant playlist that lists the full playlists.
    ///
    /// # Errors
    /// There is no video rendition.
    pub fn multivariant(
        &self,
        manifests: &BTreeMap<Unit, Manifest>,
        progress: Progress,
    ) -> Result<String, Error> {
        fn join(tracks: &[Track]) -> Result<Vec<Rendition<'_>>, Error> {
            let join = |track| Rendition::join(vec![track]);
            tracks.iter().map(join).collect()
        }

        let videos = self.playable_tracks(manifests, progress);
        let audio = self.audio_tracks(|_| true);
        let captions = self.captions(manifests, progress);
        let mut text = playlist::multivariant(&Variants {
            videos: &join(&videos)?,
            audio: &join(&audio)?,
            texts: texts(manifests),
            captions: captions.as_ref().map_or(Captions::Unknown, Captions::Known),
            target_s: self.target_s,
            planned: &self.bit_rates,
        })?;
        for video in &self.videos {
            if let Some(rendition) = rendered(&video.name, manifests) {
                playlist::write_iframe_variant(&mut text, &rendition, self.target_s);
            }
        }
        Ok(with_full_playlists(&text))
    }

    /// A playlist of a subclip that consists of on-demand segments; `None` if there is no such
    /// rendition or frame.
    ///
    /// # Errors
    /// There is no video rendition.
    pub fn subclip(
        &self,
        request: &subclip::FileRequest<'_>,
        manifests: &BTreeMap<Unit, Manifest>,
        progress: Progress,
    ) -> Result<Option<String>, Error> {
        // Audio segments are longer than video segments, and both playlists must start together.
        let FrameRange { start, end } = request.frames;
        let audio_at = |frame| self.audio_timeline.at(frame).map(|(_, span)| span.frames);
        let covered = FrameRange {
            start: audio_at(start).map_or(start, |frames| frames.start),
            end: audio_at(end.saturating_sub(1)).map_or(end, |frames| frames.end),
        };
        let manifest = |tracks| Manifest {
            tracks,
            ..Manifest::default()
        };
        let videos = manifest(self.playable_tracks(manifests, progress));
        let audio = manifest(self.audio_tracks(|_| true));
        let planned = BTreeMap::from([(Unit::Piece(0), videos), (Unit::Audio(0), audio)]);
        let captions = self.captions(manifests, progress);
        let captions = captions.as_ref().map_or(Captions::Unknown, Captions::Known);
        let text = subclip::write(&planned, request, covered, captions, &self.bit_rates)?;
        Ok(text.as_deref().map(with_full_playlists))
    }

    const fn lists(&self) -> Lists {
        Lists {
            target_s: self.target_s,
            ending: Ending::Whole,
        }
    }

    fn playable_tracks(
        &self,
        manifests: &BTreeMap<Unit, Manifest>,
        progress: Progress,
    ) -> Vec<Track> {
        self.video_tracks(|name| {
            progress != Progress::OriginalMissing || rendered(name, manifests).is_some()
        })
    }

    fn video_tracks(&self, is_match: impl Fn(&str) -> bool) -> Vec<Track> {
        let track = |video: &PendingRendition| {
            let (resolution, frame_rate) = (video.resolution, video.frame_rate);
            let kind = TrackKind::Video {
                resolution,
                frame_rate,
            };
            let codec = codec::expected(video.codec, resolution, frame_rate);
            self.video_timeline.track(&video.name, kind, codec)
        };
        let videos = self.videos.iter().filter(|video| is_match(&video.name));
        videos.map(track).collect()
    }

    fn audio_tracks(&self, is_match: impl Fn(&str) -> bool) -> Vec<Track> {
        let timeline = &self.audio_timeline;
        let audio = self.audio.iter().filter(|(name, _)| is_match(name));
        audio
            .map(|(name, kind)| timeline.track(name, kind.clone(), AUDIO_CODEC.to_owned()))
            .collect()
    }

    /// The closed captions by rendition, once they are known. Every H.264 rendition has those that
    /// were found in the rendered one.
    fn captions<'a>(
        &'a self,
        manifests: &'a BTreeMap<Unit, Manifest>,
        progress: Progress,
    ) -> Option<BTreeMap<&'a str, BTreeSet<&'a str>>> {
        let found = playlist::captions(manifests).into_values();
        let found: BTreeSet<&str> = found.flatten().collect();
        let videos = self.videos.iter();
        let videos = videos.filter(|video| video.codec == VideoCodec::H264 && !found.is_empty());
        let captions = videos.map(|video| (video.name.as_str(), found.clone()));
        (progress != Progress::Rendering).then(|| captions.collect())
    }
}

/// Makes a multivariant playlist refer to full playlists.
pub fn with_full_playlists(multivariant: &str) -> String {
    let mut text = multivariant.to_owned();
    // A URI is a line of its own or the last attribute of a tag, so labels are never changed.
    for (from, to) in [(names::MEDIA, names::FULL), (names::IFRAMES, IFRAMES)] {
        for end in ["\n", "\"\n"] {
            text = text.replace(&format!("/{from}{end}"), &format!("/{to}{end}"));
        }
    }
    text
}

fn texts(manifests: &BTreeMap<Unit, Manifest>) -> &[Subtitles] {
    let manifest = manifests.get(&Unit::Subtitles);
    manifest.map_or(&[][..], |manifest| &manifest.subtitles)
}

/// Joins the rendered pieces of a rendition.
fn rendered<'a>(name: &str, manifests: &'a BTreeMap<Unit, Manifest>) -> Option<Rendition<'a>> {
    let tracks = manifests.values().flat_map(|manifest| &manifest.tracks);
    Rendition::join(tracks.filter(|track| track.name == name).collect()).ok()
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRate;
    use protocol::media::manifest::{KeyframeRange, TextSegment};
    use testkit_base::samples;

    use super::*;

    fn ranges(frames: u64, length: u64) -> Vec<FrameRange> {
        let range = |number| FrameRange {
            start: number * length,
            end: frames.min((number + 1) * length),
        };
        (0..frames.div_ceil(length)).map(range).collect()
    }

    /// A video at 29.97 frames per second, with GOPs of 60 frames and segments of 180.
    fn plan(frames: u64) -> Plan {
        let video = |height: u32| PendingRendition {
            name: format!("{height}p"),
            resolution: samples::resolution(height * 16 / 9, height),
            frame_rate: FrameRate::new(30_000, 1001).unwrap(),
            codec: VideoCodec::H264,
        };
        let stereo = TrackKind::Audio {
            channels: 2,
            sample_rate: 48_000,
            language: None,
            label: Some("a/media.m3u8".to_owned()),
        };
        let aac_tick = |frame: u64| (frame * 8008 / 5 + 512) / 1024 * 1024;
        Plan {
            videos: vec![video(720), video(360)],
            audio: vec![("audio".to_owned(), stereo)],
            bit_rates: Planned {
                videos: [("720p".to_owned(), 2_800_000), ("360p".to_owned(), 800_000)].into(),
                audio: 128_000,
                awaited: Vec::new(),
            },
            video_timeline: Timeline::new(30_000, &ranges(frames, 60), |frame| frame * 1001),
            audio_timeline: Timeline::new(48_000, &ranges(frames, 180), aac_tick),
            target_s: 6,
        }
    }

    fn total_us(text: &str) -> u64 {
        let durations = text.lines();
        let durations = durations.filter_map(|line| line.strip_prefix("#EXTINF:"));
        let micros = |text: &str| text.replace(['.', ','], "").parse::<u64>().unwrap();
        durations.map(micros).sum()
    }

    fn uris(text: &str) -> Vec<&str> {
        text.lines().filter(|line| !line.starts_with('#')).collect()
    }

    #[test]
    fn each_file_has_one_name() {
        let parsed = File::parse("720p/part-000123.m4s");
        assert_eq!(parsed, Some(("720p", File::Segment(123))));
        assert_eq!(File::parse("audio/init.mp4"), Some(("audio", File::Init)));
        for name in [
            "720p/part-123.m4s",
            "720p/part-0000123.m4s",
            "720p/part-+00123.m4s",
            "720p/part-99999999999.m4s",
            "720p/media.m3u8",
            "clips/0-9/720p/full.m3u8",
            "full.m3u8",
        ] {
            assert_eq!(File::parse(name), None, "{name}");
        }
    }

    #[test]
    fn a_full_playlist_is_complete_from_the_start() {
        let expected = "\
#EXTM3U
#EXT-X-VERSION:7
#EXT-X-TARGETDURATION:6
#EXT-X-MEDIA-SEQUENCE:0
#EXT-X-PLAYLIST-TYPE:VOD
#EXT-X-INDEPENDENT-SEGMENTS
#EXT-X-MAP:URI=\"init.mp4\"
#EXTINF:2.002000,
part-000000.m4s
#EXTINF:1.001000,
part-000001.m4s
#EXT-X-ENDLIST
";
        let (plan, none) = (plan(90), BTreeMap::new());
        assert_eq!(plan.media("720p", &none).unwrap(), expected);
        assert_eq!(plan.media("1080p", &none), None);
    }

    #[test]
    fn the_durations_of_an_hour_add_up() {
        let (plan, none) = (plan(108_000), BTreeMap::new());
        assert_eq!(total_us(&plan.media("360p", &none).unwrap()), 3_603_600_000);
        // 168,919 AAC frames.
        let audio = plan.media("audio", &none).unwrap();
        assert_eq!(total_us(&audio), 3_603_605_333);
    }

    #[test]
    fn the_multivariant_playlist_lists_full_playlists_at_their_planned_rates() {
        let text = plan(900).multivariant(&BTreeMap::new(), Progress::Rendering);
        let text = text.unwrap();
        assert_eq!(uris(&text), ["360p/full.m3u8", "720p/full.m3u8"]);
        for part in [
            "NAME=\"a/media.m3u8\"",
            "URI=\"audio/full.m3u8\"",
            "BANDWIDTH=2928000,AVERAGE-BANDWIDTH=2928000,CODECS=\"avc1.64001f,mp4a.40.2\"",
        ] {
            assert!(text.contains(part), "{part} in {text}");
        }
        assert!(!text.contains("CLOSED-CAPTIONS") && !text.contains("I-FRAME"));
    }

    #[test]
    fn a_finished_video_adds_what_its_rendered_units_have() {
        let plan = plan(60);
        let mut tracks = plan.video_tracks(|name| name == "360p");
        tracks[0].segments[0].keys = vec![KeyframeRange {
            offset: 24,
            size_bytes: 900,
            at: 0,
        }];
        let text = Subtitles {
            name: "text-0".to_owned(),
            language: None,
            label: None,
            segments: vec![TextSegment {
                object: tracks[0].init.clone(),
                duration_ms: 2002,
            }],
        };
        let piece = Manifest {
            tracks,
            captions: [("360p".to_owned(), vec!["CC1".to_owned()])].into(),
            ..Manifest::default()
        };
        let subtitles = Manifest {
            subtitles: vec![text],
            ..Manifest::default()
        };
        let manifests = BTreeMap::from([(Unit::Piece(0), piece), (Unit::Subtitles, subtitles)]);
        let text = plan.multivariant(&manifests, Progress::Finished).unwrap();
        assert_eq!(text.matches("CLOSED-CAPTIONS=\"captions\"").count(), 2);
        assert!(text.contains("URI=\"360p/full-iframes.m3u8\""), "{text}");
        assert!(text.contains("URI=\"text-0/full.m3u8\""), "{text}");
        let head = plan.lists().head();
        assert!(plan.iframes("360p", &manifests).unwrap().starts_with(&head));
        assert!(plan.media("text-0", &manifests).unwrap().starts_with(&head));
        assert_eq!(plan.iframes("720p", &manifests), None);

        let text = plan.multivariant(&manifests, Progress::OriginalMissing);
        assert_eq!(uris(&text.unwrap()), ["360p/full.m3u8"]);
    }

    #[test]
    fn the_video_and_audio_of_a_subclip_start_together() {
        let write = |name: &str| {
            let request = subclip::FileRequest::parse(name).unwrap();
            let text = plan(900).subclip(&request, &BTreeMap::new(), Progress::Rendering);
            text.unwrap()
        };
        let master = write("clips/270-300/master.m3u8").unwrap();
        assert_eq!(uris(&master), ["360p/full.m3u8", "720p/full.m3u8"]);
        let video = write("clips/270-300/720p/full.m3u8").unwrap();
        let expected = [3, 4, 5].map(|number| format!("../../../720p/{}", segment_name(number)));
        assert_eq!(uris(&video), expected);
        assert!(video.contains("TIME-OFFSET=3.003000,"), "{video}");
        let audio = write("clips/270-300/audio/full.m3u8").unwrap();
        assert_eq!(uris(&audio), ["../../../audio/part-000001.m4s"]);
        assert_eq!(write("clips/270-901/master.m3u8"), None);
    }
}
