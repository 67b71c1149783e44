//! Pure: writes HLS playlists from segment lists.
//!
//! They follow RFC 8216, its second edition and Apple's authoring rules.
//! All arithmetic uses integers. The end of each segment, not its duration, is rounded to the
//! microsecond, so that the durations of a day of segments still add up.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use protocol::job::Unit;
use protocol::media::manifest::{Manifest, Segment, Subtitles, Track, TrackKind};
use protocol::media::{FrameRate, Resolution, VideoCodec};

use super::codec;
use super::language;
use super::names;
use super::subtitles;

/// Group id of the audio renditions.
pub(super) const AUDIO_GROUP: &str = "audio";

/// Group id of the closed captions.
const CAPTION_GROUP: &str = "captions";

const HEAD: &str = "#EXTM3U\n#EXT-X-VERSION:7\n";

/// End tag of a complete playlist.
pub(super) const END: &str = "#EXT-X-ENDLIST\n";

/// Why no playlist can be written for the tracks.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("there is nothing to play")]
    Empty,
    #[error("the pieces of {track:?} are inconsistent: they differ in {what}")]
    Differ { track: String, what: &'static str },
}

/// One rendition of the whole video: the tracks of all units, in order of presentation.
#[derive(Debug, Clone)]
pub struct Rendition<'a> {
    parts: Vec<&'a Track>,
}

impl<'a> Rendition<'a> {
    /// Joins the tracks of one rendition.
    ///
    /// # Errors
    /// `parts` is empty, or the tracks have different properties.
    pub fn join(parts: Vec<&'a Track>) -> Result<Self, Error> {
        let first = *parts.first().ok_or(Error::Empty)?;
        for part in &parts {
            let what = if part.name != first.name {
                "their name"
            } else if part.kind != first.kind {
                "frame size, frame rate or audio layout"
            } else if part.timescale != first.timescale {
                "timescale"
            } else {
                continue;
            };
            return Err(Error::Differ {
                track: first.name.clone(),
                what,
            });
        }
        Ok(Self { parts })
    }

    pub fn name(&self) -> &'a str {
        &self.parts[0].name
    }

    /// Name of the first init segment within the rendition's folder.
    pub(super) fn init(&self) -> &'a str {
        file(&self.parts[0].init.name)
    }

    fn kind(&self) -> &'a TrackKind {
        &self.parts[0].kind
    }

    /// The frame rate of a video rendition; `None` for an audio rendition.
    pub fn frame_rate(&self) -> Option<FrameRate> {
        match self.kind() {
            TrackKind::Video { frame_rate, .. } => Some(*frame_rate),
            TrackKind::Audio { .. } => None,
        }
    }

    fn timescale(&self) -> u64 {
        u64::from(self.parts[0].timescale)
    }

    fn segments(&self) -> impl Iterator<Item = &'a Segment> {
        self.parts.iter().flat_map(|part| &part.segments)
    }

    /// Duration from the start of the first segment to the end of the last.
    pub fn duration_ns(&self) -> u64 {
        let ticks: u64 = self.segments().map(|segment| segment.duration).sum();
        let ns = u128::from(ticks) * 1_000_000_000 / u128::from(self.timescale().max(1));
        u64::try_from(ns).unwrap_or(u64::MAX)
    }

    fn is_av1(&self) -> bool {
        let mut codecs = self.codecs().into_iter();
        codecs.any(|codec| codec.starts_with("av01"))
    }

    /// Distinct codecs in order of appearance: pieces from different encoders may differ in level.
    fn codecs(&self) -> Vec<&'a str> {
        let mut codecs = Vec::new();
        for part in &self.parts {
            if !codecs.contains(&part.codec.as_str()) {
                codecs.push(part.codec.as_str());
            }
        }
        codecs
    }

    /// Longest segment in seconds, rounded as `EXT-X-TARGETDURATION` requires.
    pub fn longest_s(&self) -> u64 {
        let longest = self.segments().map(|s| s.duration).max().unwrap_or(0);
        whole_seconds(longest, self.timescale())
    }

    /// All keyframes with their byte ranges and the duration until the next one. `None` if a
    /// segment does not begin with a keyframe or has no keyframe index.
    fn iframe_entries(&self) -> Option<Vec<IframeEntry<'a>>> {
        let mut iframe_entries: Vec<IframeEntry<'a>> = Vec::new();
        for part in &self.parts {
            for segment in &part.segments {
                segment.keys.first().filter(|key| key.at == 0)?;
                let nexts = segment.keys.iter().skip(1).map(|key| key.at);
                let ends = nexts.chain(std::iter::once(segment.duration));
                for (key, end) in segment.keys.iter().zip(ends) {
                    iframe_entries.push(IframeEntry {
                        init: &part.init.name,
                        segment: &segment.object.name,
                        offset: key.offset,
                        size_bytes: key.size_bytes,
                        ticks: end.saturating_sub(key.at),
                    });
                }
            }
        }
        (!iframe_entries.is_empty()).then_some(iframe_entries)
    }

    /// The average bit rate in bits per second, rounded up.
    pub(super) fn average_bandwidth(&self) -> u64 {
        let bytes = self.segments().map(|s| s.object.size_bytes).sum();
        bit_rate(
            bytes,
            self.segments().map(|s| s.duration).sum(),
            self.timescale(),
        )
    }

    pub(super) fn peak_bandwidth(&self, target_s: u64) -> u64 {
        let segments: Vec<(u64, u64)> = self
            .segments()
            .map(|segment| (segment.object.size_bytes, segment.duration))
            .collect();
        peak(&segments, target_s, self.timescale())
    }
}

/// The tracks of each audio rendition, in order of presentation; every audio piece contains all of
/// them.
pub fn audio(manifests: &BTreeMap<Unit, Manifest>) -> Vec<Vec<&Track>> {
    // The map is sorted by unit number, so the pieces come in order of presentation.
    let pieces = manifests.iter();
    let pieces = pieces.filter(|(unit, _)| matches!(unit, Unit::Audio(_)));
    let mut tracks: Vec<Vec<&Track>> = Vec::new();
    for track in pieces.flat_map(|(_, manifest)| &manifest.tracks) {
        match tracks.iter_mut().find(|parts| parts[0].name == track.name) {
            Some(parts) => parts.push(track),
            None => tracks.push(vec![track]),
        }
    }
    tracks
}

/// The closed captions found in any piece, by rendition name.
pub fn captions(manifests: &BTreeMap<Unit, Manifest>) -> BTreeMap<&str, BTreeSet<&str>> {
    let mut captions: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (track, names) in manifests.values().flat_map(|manifest| &manifest.captions) {
        let names = names.iter().map(String::as_str);
        captions.entry(track).or_default().extend(names);
    }
    captions
}

/// One entry of an I-frame playlist.
struct IframeEntry<'a> {
    init: &'a str,
    segment: &'a str,
    offset: u64,
    size_bytes: u64,
    /// Duration until the next entry.
    ticks: u64,
}

/// The peak segment bit rate of RFC 8216, 4.1: the largest of any contiguous set of segments that
/// lasts between 0.5 and 1.5 target durations. Each segment is given as bytes and ticks.
fn peak(segments: &[(u64, u64)], target_s: u64, timescale: u64) -> u64 {
    let target = target_s * timescale;
    let mut peak = 0;
    for start in 0..segments.len() {
        let (mut bytes, mut ticks) = (0, 0);
        for (more_bytes, more_ticks) in &segments[start..] {
            bytes += more_bytes;
            ticks += more_ticks;
            if 2 * ticks > 3 * target {
                break;
            }
            if 2 * ticks >= target {
                peak = peak.max(bit_rate(bytes, ticks, timescale));
            }
        }
    }
    // A video shorter than half a target duration has no set of segments that is long enough, so
    // use its overall bit rate.
    let bytes = segments.iter().map(|segment| segment.0).sum();
    let ticks = segments.iter().map(|segment| segment.1).sum();
    peak.max(bit_rate(bytes, ticks, timescale))
}

/// Properties shared by all media playlists of a video (RFC 8216, 6.2.4).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lists {
    /// Target duration: no segment of any playlist, rounded to whole seconds, is longer. It must
    /// not change while the playlists grow, nor when they end.
    pub target_s: u64,
    pub ending: Ending,
}

/// Whether playlists are complete.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// `VOD`: complete from the start.
    Whole,
    /// `EVENT` with an end tag. Such a playlist may only be appended to (RFC 8216, 6.2.1), so its
    /// type stays the same after the last segment.
    Grown,
    /// `EVENT`: more segments will be appended.
    Open {
        /// Segments that begin at or after this time, in nanoseconds, are not listed yet.
        listed_ns: u64,
    },
}

impl Lists {
    /// The header of every media playlist, up to the playlist type.
    pub(super) fn head(self) -> String {
        let kind = match self.ending {
            Ending::Whole => "VOD",
            Ending::Grown | Ending::Open { .. } => "EVENT",
        };
        format!(
            "{HEAD}#EXT-X-TARGETDURATION:{}\n#EXT-X-MEDIA-SEQUENCE:0\n\
             #EXT-X-PLAYLIST-TYPE:{kind}\n#EXT-X-INDEPENDENT-SEGMENTS\n",
            self.target_s
        )
    }

    /// The tag that makes players start at the beginning. Without it, they treat a playlist that
    /// has no end tag as live, and start near its end.
    pub(super) fn start(self) -> &'static str {
        match self.ending {
            Ending::Whole => "",
            Ending::Grown | Ending::Open { .. } => "#EXT-X-START:TIME-OFFSET=0,PRECISE=YES\n",
        }
    }

    /// Time from which segments are not listed yet, in microseconds.
    fn listed_us(self) -> u64 {
        match self.ending {
            Ending::Whole | Ending::Grown => u64::MAX,
            Ending::Open { listed_ns } => listed_ns / 1000,
        }
    }

    fn tail(self) -> &'static str {
        match self.ending {
            Ending::Whole | Ending::Grown => END,
            Ending::Open { .. } => "",
        }
    }
}

/// Converts durations in ticks to `EXTINF` lines that add up without rounding drift.
pub(super) struct Clock {
    timescale: u64,
    ticks: u64,
    us: u64,
}

impl Clock {
    pub(super) fn new(timescale: u64) -> Self {
        Self {
            timescale,
            ticks: 0,
            us: 0,
        }
    }

    pub(super) fn write(&mut self, text: &mut String, ticks: u64) {
        self.ticks += ticks;
        let end_us = micros(self.ticks, self.timescale);
        let us = end_us - self.us;
        self.us = end_us;
        let _ = writeln!(text, "#EXTINF:{}.{:06},", us / 1_000_000, us % 1_000_000);
    }
}

/// The media playlist of a rendition. URIs are relative to the rendition's folder.
pub fn media(rendition: &Rendition<'_>, lists: Lists) -> String {
    let mut text = lists.head() + lists.start();
    let mut init = "";
    let mut clock = Clock::new(rendition.timescale());
    for part in &rendition.parts {
        // A change of encoder is signalled by a new init segment (RFC 8216, 4.3.2.5). The format,
        // tracks and timestamps continue, so a discontinuity is only recommended (4.3.2.3). It is
        // left out because every rendition would need it at the same time (6.2.4): subtitles are
        // cut elsewhere, and their playlists have ended before the encoders are known (6.2.1).
        // hls.js would also derive a new timestamp offset at each one.
        if part.init.name != init {
            init = &part.init.name;
            let _ = writeln!(text, "#EXT-X-MAP:URI=\"{}\"", file(init));
        }
        for segment in &part.segments {
            if clock.us >= lists.listed_us() {
                break;
            }
            clock.write(&mut text, segment.duration);
            let _ = writeln!(text, "{}", file(&segment.object.name));
        }
    }
    text.push_str(lists.tail());
    text
}

/// The I-frame playlist of a rendition, for fast seeking and previews: byte ranges of the same
/// segments (RFC 8216, 4.3.3.6). `None` if the segments have no keyframe index.
pub fn iframes(rendition: &Rendition<'_>, lists: Lists) -> Option<String> {
    let iframe_entries = rendition.iframe_entries()?;
    let mut text = lists.head() + lists.start();
    text.push_str("#EXT-X-I-FRAMES-ONLY\n");
    let mut init = "";
    let mut clock = Clock::new(rendition.timescale());
    for iframe in &iframe_entries {
        if clock.us >= lists.listed_us() {
            break;
        }
        if iframe.init != init {
            init = iframe.init;
            let _ = writeln!(text, "#EXT-X-MAP:URI=\"{}\"", file(init));
        }
        clock.write(&mut text, iframe.ticks);
        let _ = writeln!(
            text,
            "#EXT-X-BYTERANGE:{}@{}\n{}",
            iframe.size_bytes,
            iframe.offset,
            file(iframe.segment)
        );
    }
    text.push_str(lists.tail());
    Some(text)
}

/// The renditions listed by a multivariant playlist.
#[derive(Debug, Clone, Copy)]
pub struct Variants<'a> {
    /// The video renditions, highest first. The playlist lists the middle one first, because
    /// players start with the first entry.
    pub videos: &'a [Rendition<'a>],
    /// The audio renditions. The first is the default.
    pub audio: &'a [Rendition<'a>],
    pub texts: &'a [Subtitles],
    /// Closed captions embedded in the video.
    pub captions: Captions<'a>,
    /// Target duration of all media playlists.
    pub target_s: u64,
    /// Planned bit rates, used until enough is rendered to measure the real ones. They are all zero
    /// once rendering is complete.
    pub planned: &'a Planned,
}

/// Closed captions, as far as they are known.
#[derive(Debug, Clone, Copy)]
pub enum Captions<'a> {
    /// `INSTREAM-ID`s by rendition name; may be empty.
    Known(&'a BTreeMap<&'a str, BTreeSet<&'a str>>),
    /// Not all frames have been rendered and checked yet.
    Unknown,
}

/// The renditions and bit rates that are planned. The first piece of a video may be black or a
/// title, so its measured rate can be too low, and players read the multivariant playlist only once
/// (RFC 8216, 4.3.4.2).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Planned {
    /// Target bit rate of the encoder for each rendition, by its name.
    pub videos: BTreeMap<String, u64>,
    pub audio: u64,
    /// Renditions that have no segments yet, highest first.
    pub awaited: Vec<PendingRendition>,
}

/// A rendition that has no segments yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PendingRendition {
    pub name: String,
    pub resolution: Resolution,
    pub frame_rate: FrameRate,
    pub codec: VideoCodec,
}

/// The multivariant playlist. URIs are relative to the generation's folder.
///
/// # Errors
/// There is no video rendition.
pub fn multivariant(variants: &Variants<'_>) -> Result<String, Error> {
    let Variants { videos, texts, .. } = variants;
    let mut text = String::from(HEAD);
    text.push_str("#EXT-X-INDEPENDENT-SEGMENTS\n");
    write_audio(&mut text, variants.audio);
    subtitles::write(&mut text, texts);
    write_captions(&mut text, variants.captions);
    // Players without their own selection logic start with the first variant, so it must be H.264.
    let (mut order, av1): (Vec<usize>, Vec<usize>) =
        (0..videos.len()).partition(|index| !videos[*index].is_av1());
    if order.is_empty() {
        return Err(Error::Empty);
    }
    let middle = order.len() / 2;
    order[..=middle].rotate_right(1);
    for index in order.into_iter().chain(av1) {
        if let Some(video) = Variant::of(&videos[index], variants) {
            write_variant(&mut text, variants, &video);
        }
    }
    for awaited in &variants.planned.awaited {
        write_variant(&mut text, variants, &Variant::awaited(awaited, variants));
    }
    for video in *videos {
        write_iframe_variant(&mut text, video, variants.target_s);
    }
    Ok(text)
}

fn write_captions(text: &mut String, captions: Captions<'_>) {
    let Captions::Known(names) = captions else {
        return;
    };
    let names: BTreeSet<&str> = names.values().flatten().copied().collect();
    for (position, name) in names.into_iter().enumerate() {
        // The language of the captions is unknown, so only the first is selected automatically.
        let (label, auto) = match position {
            0 => ("Captions".to_owned(), "YES"),
            _ => (format!("Captions ({name})"), "NO"),
        };
        let _ = writeln!(
            text,
            "#EXT-X-MEDIA:TYPE=CLOSED-CAPTIONS,GROUP-ID=\"{CAPTION_GROUP}\",NAME=\"{label}\",LANGUAGE=\"und\",DEFAULT=NO,AUTOSELECT={auto},INSTREAM-ID=\"{name}\""
        );
    }
}

pub(super) fn write_audio(text: &mut String, audio: &[Rendition<'_>]) {
    let mut names = Vec::new();
    let mut languages = Vec::new();
    for (position, track) in audio.iter().enumerate() {
        let TrackKind::Audio {
            channels,
            language,
            label,
            ..
        } = track.kind()
        else {
            continue;
        };
        let tag = language.as_deref().and_then(language::tag);
        let number = position + 1;
        let label = label
            .as_deref()
            .map(quotable)
            .filter(|label| !label.is_empty());
        let mut name = match (label, &tag) {
            (Some(label), _) => label,
            (None, Some(tag)) => language::name(tag).to_owned(),
            (None, None) if number == 1 => "Sound".to_owned(),
            (None, None) => format!("Sound {number}"),
        };
        // Names must be unique within a group (RFC 8216, 4.3.4.1.1).
        if names.contains(&name) {
            name = format!("{name} ({number})");
        }
        // Players may select by language, which is ambiguous if two tracks have the same one.
        let default = position == 0;
        let auto = default || tag.is_some() && !languages.contains(&tag);
        let yes = |yes| if yes { "YES" } else { "NO" };
        let _ = write!(
            text,
            "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"{AUDIO_GROUP}\",NAME=\"{name}\""
        );
        if let Some(tag) = &tag {
            let _ = write!(text, ",LANGUAGE=\"{tag}\"");
        }
        let _ = writeln!(
            text,
            ",DEFAULT={},AUTOSELECT={},CHANNELS=\"{channels}\",URI=\"{}\"",
            yes(default),
            yes(auto),
            names::media_playlist(track.name())
        );
        names.push(name);
        languages.push(tag);
    }
}

/// Maximum length of a track name in characters.
const LABEL_MAX: usize = 60;

/// Makes a label from a file safe for a quoted string (RFC 8216, 4.2).
fn quotable(label: &str) -> String {
    let kept = label.chars().filter(|c| !c.is_control() && *c != '"');
    kept.take(LABEL_MAX).collect::<String>().trim().to_owned()
}

/// The video properties of one variant in a multivariant playlist.
struct Variant<'a> {
    name: &'a str,
    resolution: Resolution,
    frame_rate: FrameRate,
    codecs: Vec<String>,
    /// Peak bit rate in bits per second.
    peak: u64,
    average: u64,
}

impl<'a> Variant<'a> {
    /// Describes a video rendition as a variant. Returns `None` for an audio rendition.
    fn of(video: &Rendition<'a>, variants: &Variants<'_>) -> Option<Self> {
        let TrackKind::Video {
            resolution,
            frame_rate,
        } = video.kind()
        else {
            return None;
        };
        let least = variants.planned.videos.get(video.name());
        let least = least.copied().unwrap_or(0);
        Some(Self {
            name: video.name(),
            resolution: *resolution,
            frame_rate: *frame_rate,
            codecs: video.codecs().into_iter().map(str::to_owned).collect(),
            peak: video.peak_bandwidth(variants.target_s).max(least),
            average: video.average_bandwidth().max(least),
        })
    }

    fn awaited(awaited: &'a PendingRendition, variants: &Variants<'_>) -> Self {
        let planned = variants.planned.videos.get(&awaited.name);
        let planned = planned.copied().unwrap_or(0);
        Self {
            name: &awaited.name,
            resolution: awaited.resolution,
            frame_rate: awaited.frame_rate,
            codecs: vec![codec::expected(
                awaited.codec,
                awaited.resolution,
                awaited.frame_rate,
            )],
            peak: planned,
            average: planned,
        }
    }
}

fn write_variant(text: &mut String, variants: &Variants<'_>, video: &Variant<'_>) {
    let Variants {
        audio,
        texts,
        captions,
        target_s,
        planned,
        ..
    } = *variants;
    let Resolution { width, height } = video.resolution;
    // Only one audio track plays at a time, so the highest bit rate counts.
    let heard = |loudest: Option<u64>| loudest.map_or(0, |rate| rate.max(planned.audio));
    let peaks = audio.iter().map(|track| track.peak_bandwidth(target_s));
    let averages = audio.iter().map(Rendition::average_bandwidth);
    let peak = video.peak + heard(peaks.max());
    let average = video.average + heard(averages.max());
    let mut codecs: Vec<&str> = video.codecs.iter().map(String::as_str).collect();
    for codec in audio.iter().flat_map(Rendition::codecs) {
        if !codecs.contains(&codec) {
            codecs.push(codec);
        }
    }
    let _ = write!(
        text,
        "#EXT-X-STREAM-INF:BANDWIDTH={peak},AVERAGE-BANDWIDTH={average},CODECS=\"{}\",RESOLUTION={width}x{height},FRAME-RATE={},VIDEO-RANGE=SDR",
        codecs.join(","),
        three_decimals(video.frame_rate),
    );
    match captions {
        // `CLOSED-CAPTIONS=NONE` must be set on all variants or on none (RFC 8216, 4.3.4.2).
        Captions::Known(names) if names.is_empty() => text.push_str(",CLOSED-CAPTIONS=NONE"),
        Captions::Known(names) if names.contains_key(video.name) => {
            let _ = write!(text, ",CLOSED-CAPTIONS=\"{CAPTION_GROUP}\"");
        }
        Captions::Known(_) | Captions::Unknown => {}
    }
    if !audio.is_empty() {
        let _ = write!(text, ",AUDIO=\"{AUDIO_GROUP}\"");
    }
    if !texts.is_empty() {
        let _ = write!(text, ",SUBTITLES=\"{}\"", subtitles::GROUP);
    }
    let _ = writeln!(text, "\n{}", names::media_playlist(video.name));
}

pub(super) fn write_iframe_variant(text: &mut String, video: &Rendition<'_>, target_s: u64) {
    let TrackKind::Video { resolution, .. } = video.kind() else {
        return;
    };
    let Some(iframe_entries) = video.iframe_entries() else {
        return;
    };
    let Resolution { width, height } = resolution;
    let timescale = video.timescale();
    let sizes: Vec<(u64, u64)> = iframe_entries
        .iter()
        .map(|iframe| (iframe.size_bytes, iframe.ticks))
        .collect();
    let bytes = sizes.iter().map(|size| size.0).sum();
    let ticks = sizes.iter().map(|size| size.1).sum();
    let _ = writeln!(
        text,
        "#EXT-X-I-FRAME-STREAM-INF:BANDWIDTH={},AVERAGE-BANDWIDTH={},CODECS=\"{}\",RESOLUTION={width}x{height},VIDEO-RANGE=SDR,URI=\"{}\"",
        peak(&sizes, target_s, timescale),
        bit_rate(bytes, ticks, timescale),
        video.codecs().join(","),
        names::iframe_playlist(video.name())
    );
}

/// Converts ticks to seconds, rounded to the nearest second. The result is at least one.
fn whole_seconds(ticks: u64, timescale: u64) -> u64 {
    ((2 * ticks + timescale) / (2 * timescale)).max(1)
}

/// The name without its folder.
fn file(name: &str) -> &str {
    name.rsplit_once('/').map_or(name, |(_, file)| file)
}

fn bit_rate(bytes: u64, ticks: u64, timescale: u64) -> u64 {
    let bits = u128::from(bytes) * 8 * u128::from(timescale);
    u64::try_from(bits.div_ceil(u128::from(ticks.max(1)))).unwrap_or(u64::MAX)
}

/// Converts ticks to microseconds, rounded to the nearest.
fn micros(ticks: u64, timescale: u64) -> u64 {
    let us = (u128::from(ticks) * 2_000_000 + u128::from(timescale)) / (2 * u128::from(timescale));
    u64::try_from(us).unwrap_or(u64::MAX)
}

/// Formats a frame rate with three decimals, as `FRAME-RATE` requires (RFC 8216, 4.3.4.2).
fn three_decimals(rate: FrameRate) -> String {
    let (num, den) = (u64::from(rate.num()), u64::from(rate.den()));
    let thousandths = (num * 2000 + den) / (2 * den);
    format!("{}.{:03}", thousandths / 1000, thousandths % 1000)
}

#[cfg(test)]
mod tests;
