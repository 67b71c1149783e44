//! Pure: finds the files on a camera card that together are one recording.
//!
//! Files are linked only by evidence that two separate takes can't have: chapter names, timestamps
//! that run on from one AVCHD file to the next, or the camera's clip metadata. Consecutive timecode
//! isn't such evidence, because record-run timecode continues from take to take.

mod names;
pub mod take;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crate::Record;
use crate::media::probe::{Ends, Probe};
use crate::upload::card::split;
use names::Name;

/// Maximum size of a clip metadata file that is read.
pub const METADATA_MAX_BYTES: u64 = 256 << 10;
/// Maximum number of links in one metadata file.
pub const LINKS_MAX: usize = 256;

/// An AVCHD file of this size may have been ended by the file system's limit.
const FULL_BYTES: u64 = 1 << 30;
/// Maximum size of a last AVCHD file that is too short to be decoded by itself.
const TAIL_MAX_BYTES: u64 = 16 << 20;
/// The timestamps of a transport stream wrap around at this value.
const WRAP: u64 = 1 << 33;
/// By how many frames the timestamps of two parts can overlap, because frames are reordered.
const OVERLAP_FRAMES: u64 = 8;
/// By how many frames they can be apart, because the frame at the boundary is in neither file.
const GAP_FRAMES: u64 = 3;

/// What the probe of a single file says about joining it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Edges {
    pub ends: Ends,
    /// Duration of a frame at 90 kHz.
    pub frame_ticks: u64,
}

impl Edges {
    /// `None` if the file can't be joined, or was probed by an older version.
    pub fn of(probe: &Probe) -> Option<Self> {
        Some(Self {
            ends: probe.found.ends?,
            frame_ticks: probe.video.frame_rate.frame_to_ns(9) / 100_000,
        })
    }

    /// Whether the timestamps of `next` begin where these end.
    fn runs_on_in(self, next: Self) -> bool {
        let Some(((first, last), (start, _))) = self.ends.timestamps.zip(next.ends.timestamps)
        else {
            return false;
        };
        let distance = |from: u64, to: u64| to.wrapping_sub(from) % WRAP;
        let frames = |count: u64| self.frame_ticks.saturating_mul(count);
        // Every take starts at about the same timestamp, which is also the end of a very short one.
        distance(first, last) > frames(2 * OVERLAP_FRAMES)
            && (distance(last, start) <= frames(GAP_FRAMES)
                || distance(start, last) <= frames(OVERLAP_FRAMES))
    }
}

/// The content of a P2 or Sony metadata file. Clips are identified by a hash of their UMID.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ClipMetadata {
    /// The clip that the file describes.
    pub clip: Option<u64>,
    /// Pairs of clips in which the second continues the first.
    pub links: Vec<(u64, u64)>,
    /// Number of separate audio files of a P2 clip.
    pub audio_files: u8,
}

impl ClipMetadata {
    /// The identifier of the clip with this UMID.
    pub fn id(umid: &str) -> u64 {
        let hash = blake3::hash(umid.trim().to_ascii_lowercase().as_bytes());
        let mut bytes = [0; 8];
        bytes.copy_from_slice(&hash.as_bytes()[..8]);
        u64::from_le_bytes(bytes)
    }
}

/// What is known about a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Content<'a> {
    /// It is still being uploaded, probed or read.
    Pending,
    Video(Edges),
    /// Its own probe failed.
    Undecodable,
    Metadata(&'a ClipMetadata),
    /// Any other complete file.
    Stored,
}

/// A file of a card.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct File<'a> {
    pub path: &'a str,
    pub size_bytes: u64,
    pub content: Content<'a>,
}

/// One video file of a recording. The numbers are indexes into the list of files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part {
    pub video: usize,
    /// The audio files of a P2 clip in channel order, once all have arrived.
    pub audio: Vec<usize>,
    /// Whether another file of the recording is expected soon.
    pub is_waiting: bool,
}

/// Whether the file at `path` is named like a video file that cameras split.
pub fn is_candidate(path: &str) -> bool {
    Name::of(path).is_some_and(|name| name.is_video())
}

/// Whether the file at `path` may be the video, audio or metadata of a spanned recording.
pub fn is_relevant(path: &str) -> bool {
    Name::of(path).is_some()
}

/// Whether the file at `path` may have [`ClipMetadata`].
pub fn is_metadata(path: &str) -> bool {
    matches!(Name::of(path), Some(Name::Metadata { .. } | Name::Take))
}

/// Whether the file at `path` is named like an audio file of a P2 clip.
pub fn is_clip_audio(path: &str) -> bool {
    matches!(Name::of(path), Some(Name::Audio { .. }))
}

/// The folder that contains all files of the recording that the file at `path` may belong to.
pub fn recording_folder(path: &str) -> &str {
    let lower = format!("/{}", path.to_ascii_lowercase());
    let (folder, _) = split(path);
    let (above, _) = split(folder);

    match Name::of(path) {
        Some(Name::Take) => lower
            .rfind("/xdroot/take/")
            .map_or(above, |at| &path[..at + "xdroot".len()]),
        Some(Name::Clip { .. } | Name::Metadata { .. } | Name::Audio { .. }) => above,
        Some(Name::Chapter { .. }) if split(above).1.eq_ignore_ascii_case("clpr") => above,
        _ => folder,
    }
}

/// Groups the probed candidates into recordings, each in playback order. Most have one part.
/// `is_complete` says whether every file of the card is in `files`.
pub fn recordings(files: &[File<'_>], is_complete: bool) -> Vec<Vec<Part>> {
    let card = Card::new(files, is_complete);
    let videos = card.by_name.iter().filter(|(name, index)| {
        name.is_video()
            && matches!(
                files[**index].content,
                Content::Video(_) | Content::Undecodable
            )
    });
    let videos: BTreeMap<usize, &Name> = videos.map(|(name, index)| (*index, name)).collect();
    let next: BTreeMap<usize, usize> = videos
        .iter()
        .filter_map(|(index, name)| Some((*index, card.continuation(*index, name)?)))
        .collect();
    let later: BTreeSet<usize> = next.values().copied().collect();
    let firsts = videos.keys().filter(|index| !later.contains(index));
    let mut left = videos.clone();
    let mut recordings = Vec::new();
    // The second pass finds the files whose metadata links them in a circle.
    for first in firsts.chain(&later) {
        let mut parts = Vec::new();
        let mut at = Some(first);
        while let Some((video, name)) = at.and_then(|index| left.remove_entry(index)) {
            let audio = match files[video].content {
                Content::Undecodable => Some(Vec::new()),
                _ => card.audio(name),
            };
            parts.push(Part {
                video,
                is_waiting: audio.is_none() || card.expects_neighbour(video, name),
                audio: audio.unwrap_or_default(),
            });
            at = next.get(&video);
        }
        if !parts.is_empty() {
            recordings.push(parts);
        }
    }
    recordings
}

/// The files of a card, indexed by their names and their metadata.
struct Card<'a> {
    files: &'a [File<'a>],
    is_complete: bool,
    by_name: BTreeMap<Name, usize>,
    /// The name of the video file of each clip identifier.
    clips: BTreeMap<u64, Name>,
    next: BTreeMap<u64, u64>,
    previous: BTreeMap<u64, u64>,
}

impl<'a> Card<'a> {
    fn new(files: &'a [File<'a>], is_complete: bool) -> Self {
        let mut card = Self {
            files,
            is_complete,
            by_name: BTreeMap::new(),
            clips: BTreeMap::new(),
            next: BTreeMap::new(),
            previous: BTreeMap::new(),
        };
        for (index, file) in files.iter().enumerate() {
            let Some(name) = Name::of(file.path) else {
                continue;
            };
            if let Content::Metadata(metadata) = file.content {
                if let (Some(id), Name::Metadata { clip }) = (metadata.clip, &name) {
                    card.clips.insert(id, Name::Clip { clip: clip.clone() });
                }
                for &(first, second) in &metadata.links {
                    card.next.insert(first, second);
                    card.previous.insert(second, first);
                }
            }
            card.by_name.entry(name).or_insert(index);
        }
        card
    }

    fn file(&self, name: &Name) -> Option<&File<'a>> {
        self.by_name.get(name).map(|index| &self.files[*index])
    }

    fn metadata(&self, name: &Name) -> Option<&'a ClipMetadata> {
        match self.file(&name.metadata()?)?.content {
            Content::Metadata(metadata) => Some(metadata),
            _ => None,
        }
    }

    /// Whether the file is on its way.
    fn is_expected(&self, name: &Name) -> bool {
        self.file(name)
            .map_or(!self.is_complete, |file| file.content == Content::Pending)
    }

    /// The identifier of the clip that `links` gives for the clip `name`.
    fn linked(&self, name: &Name, links: &BTreeMap<u64, u64>) -> Option<u64> {
        links.get(&self.metadata(name)?.clip?).copied()
    }

    /// The file that continues the recording in the file `index`.
    fn continuation(&self, index: usize, name: &Name) -> Option<usize> {
        let next_name = match name {
            Name::Clip { .. } => self.clips.get(&self.linked(name, &self.next)?)?.clone(),
            _ => name.step(1)?,
        };
        let next = *self.by_name.get(&next_name)?;
        let Content::Video(edges) = self.files[index].content else {
            return None;
        };
        let is_stream = matches!(name, Name::Stream { .. });
        let fits = match self.files[next].content {
            Content::Video(other) => {
                edges.ends.format == other.ends.format && (!is_stream || edges.runs_on_in(other))
            }
            // Only the probe of the joined files can tell.
            Content::Undecodable => is_stream && self.files[next].size_bytes <= TAIL_MAX_BYTES,
            _ => false,
        };
        (fits && self.audio(name)?.len() == self.audio(&next_name)?.len()).then_some(next)
    }

    /// The audio files of a video file; `None` while some are still expected.
    fn audio(&self, name: &Name) -> Option<Vec<usize>> {
        let names = (0..=u8::MAX).map_while(|channel| name.audio(channel));
        let found: Vec<usize> = names
            .map_while(|name| self.by_name.get(&name).copied())
            .collect();
        let is_pending = |index: &usize| self.files[*index].content == Content::Pending;
        let has_all = name.audio(0).is_none()
            || self.is_complete
            || self
                .metadata(name)
                .is_some_and(|it| found.len() >= usize::from(it.audio_files));
        (has_all && !found.iter().any(is_pending)).then_some(found)
    }

    /// Whether the file before or after this one is expected soon.
    fn expects_neighbour(&self, index: usize, name: &Name) -> bool {
        let file = &self.files[index];
        let pending = |step| {
            let neighbour = self.file(&name.step(step)?);
            neighbour.filter(|file| file.content == Content::Pending)
        };
        match name {
            Name::Stream { .. } if file.content == Content::Undecodable => {
                file.size_bytes <= TAIL_MAX_BYTES && pending(-1).is_some()
            }
            _ if file.content == Content::Undecodable => false,
            Name::Stream { .. } => {
                pending(-1).is_some_and(|before| before.size_bytes >= FULL_BYTES)
                    || (file.size_bytes >= FULL_BYTES && pending(1).is_some())
            }
            Name::Clip { .. } => {
                let own = name.metadata().and_then(|name| self.file(&name));
                let links = [&self.previous, &self.next].into_iter();
                let mut linked = links.filter_map(|links| self.linked(name, links));
                own.is_some_and(|file| file.content == Content::Pending)
                    || linked.any(|id| match self.clips.get(&id) {
                        Some(other) => self.is_expected(other),
                        None => !self.is_complete,
                    })
            }
            _ => pending(1).is_some() || name.step(-1).is_some_and(|it| self.is_expected(&it)),
        }
    }
}
