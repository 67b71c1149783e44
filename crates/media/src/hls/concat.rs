//! Pure: concatenates the tracks of several units, and writes HLS with one timeline for them.
//!
//! Players skip or stall on very short segments, so a served segment can consist of several stored
//! ones. Served names are flat, and reveal nothing about the stored objects.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;
use std::ops::Range;

use protocol::id::BlobHash;
use protocol::media::manifest::{Object, Segment, Track, TrackKind};

use super::names;
use super::playlist::{self, Captions, Ending, Error, Lists, Planned, Rendition, Variants};

/// Minimum duration of a served segment, unless the whole track is shorter.
const SHORTEST_S: u64 = 2;

/// One rendition, made of the tracks of several units. Its objects are named by their origin keys.
#[derive(Debug, Clone)]
pub struct Concat {
    pub name: String,
    pub kind: TrackKind,
    pub timescale: u32,
    /// The distinct init segments. The first has the highest profile and level.
    pub inits: Vec<Object>,
    /// The codec string of the first init segment.
    codec: String,
    pub segments: Vec<StoredSegment>,
}

#[derive(Debug, Clone)]
pub struct StoredSegment {
    pub key: String,
    pub size_bytes: u64,
    pub frames: u32,
    /// Its position on the concatenated timeline.
    pub ticks: Range<u64>,
    /// Index of its init segment.
    pub init: usize,
}

/// A file that is served. Tracks are given by their index.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum File {
    Playlist(String),
    Init { track: usize },
    Segment { track: usize, stored: Range<usize> },
}

impl Concat {
    /// Concatenates `parts`, each with the prefix that turns its objects' names into keys.
    ///
    /// # Errors
    /// There are no parts, or their formats differ.
    pub fn of(parts: &[(&str, &Track)]) -> Result<Self, Error> {
        Rendition::join(parts.iter().map(|(_, track)| *track).collect())?;
        let highest = parts.iter().max_by_key(|(_, track)| &track.codec);
        let (prefix, track) = *highest.ok_or(Error::Empty)?;
        let mut concat = Self {
            name: track.name.clone(),
            kind: track.kind.clone(),
            timescale: track.timescale,
            inits: Vec::new(),
            codec: track.codec.clone(),
            segments: Vec::new(),
        };
        concat.add_init(prefix, &track.init);
        for (prefix, track) in parts {
            let init = concat.add_init(prefix, &track.init);
            for segment in &track.segments {
                let start = concat.duration();
                concat.segments.push(StoredSegment {
                    key: format!("{prefix}{}", segment.object.name),
                    size_bytes: segment.object.size_bytes,
                    frames: segment.frames,
                    ticks: start..start + segment.duration,
                    init,
                });
            }
        }
        Ok(concat)
    }

    /// The end of the last segment, in ticks.
    pub fn duration(&self) -> u64 {
        self.segments.last().map_or(0, |segment| segment.ticks.end)
    }

    pub const fn is_audio(&self) -> bool {
        matches!(self.kind, TrackKind::Audio { .. })
    }

    fn add_init(&mut self, prefix: &str, init: &Object) -> usize {
        let known = self.inits.iter().position(|it| it.blake3 == init.blake3);
        known.unwrap_or_else(|| {
            self.inits.push(Object {
                name: format!("{prefix}{}", init.name),
                ..*init
            });
            self.inits.len() - 1
        })
    }

    /// The stored segments of each served segment.
    fn groups(&self) -> Vec<Range<usize>> {
        let shortest = SHORTEST_S * u64::from(self.timescale);
        let (mut groups, mut first) = (Vec::new(), 0);
        for (end, segment) in (1..).zip(&self.segments) {
            let duration = segment.ticks.end - self.segments[first].ticks.start;
            let rest = self.duration() - segment.ticks.end;
            if rest == 0 || duration.min(rest) >= shortest {
                groups.push(first..end);
                first = end;
            }
        }
        groups
    }

    /// Adds the init and media segments to `files`, and returns the track that lists them.
    fn served(&self, track: usize, version: &str, files: &mut BTreeMap<String, File>) -> Track {
        let name = format!("{}-{version}", self.name);
        let mut add = |name: String, size_bytes: u64, file: File| {
            files.insert(name.clone(), file);
            // Playlists don't use the hash.
            let blake3 = BlobHash::from_bytes([0; 32]);
            Object {
                name,
                size_bytes,
                blake3,
            }
        };
        let init = add(format!("{name}.mp4"), 0, File::Init { track });
        let mut segments = Vec::new();
        for (number, stored) in self.groups().into_iter().enumerate() {
            let parts = &self.segments[stored.clone()];
            let size_bytes = parts.iter().map(|it| it.size_bytes).sum();
            let file = File::Segment { track, stored };
            segments.push(Segment {
                object: add(format!("{name}-{number}.m4s"), size_bytes, file),
                duration: parts.iter().map(|it| it.ticks.end - it.ticks.start).sum(),
                frames: parts.iter().map(|it| it.frames).sum(),
                keys: Vec::new(),
            });
        }
        Track {
            name,
            kind: self.kind.clone(),
            codec: self.codec.clone(),
            timescale: self.timescale,
            init,
            segments,
        }
    }
}

/// All files that play `tracks`, by name. Video tracks are ordered from the highest. Every name but
/// the multivariant playlist's contains `version`, so that a player never mixes two edits.
///
/// # Errors
/// There is no video track.
pub fn files(tracks: &[Concat], version: &str) -> Result<BTreeMap<String, File>, Error> {
    let mut files = BTreeMap::new();
    let served = tracks.iter().enumerate();
    let served: Vec<Track> = served
        .map(|(index, track)| track.served(index, version, &mut files))
        .collect();
    let renditions = served.iter().map(|track| Rendition::join(vec![track]));
    let renditions: Vec<Rendition<'_>> = renditions.collect::<Result<_, _>>()?;
    let longest_s = renditions.iter().map(Rendition::longest_s).max();
    let lists = Lists {
        target_s: longest_s.ok_or(Error::Empty)?,
        ending: Ending::Whole,
    };
    let (videos, audio): (Vec<_>, Vec<_>) = renditions
        .into_iter()
        .partition(|it| it.frame_rate().is_some());
    let mut multivariant = playlist::multivariant(&Variants {
        videos: &videos,
        audio: &audio,
        texts: &[],
        captions: Captions::Known(&BTreeMap::new()),
        target_s: lists.target_s,
        planned: &Planned::default(),
    })?;
    for rendition in videos.iter().chain(&audio) {
        let name = format!("{}.m3u8", rendition.name());
        multivariant = multivariant.replace(&names::media_playlist(rendition.name()), &name);
        files.insert(name, File::Playlist(playlist::media(rendition, lists)));
    }
    files.insert(names::MASTER.to_owned(), File::Playlist(multivariant));
    Ok(files)
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRate;
    use testkit_base::samples;

    use super::*;

    fn piece(frames: u32, codec: &str) -> Track {
        let object = |name: &str| {
            samples::object(format!("360p/{name}"), 100, BlobHash::of(name.as_bytes()))
        };
        Track {
            name: "360p".to_owned(),
            kind: TrackKind::Video {
                resolution: samples::resolution(640, 360),
                frame_rate: FrameRate::new(25, 1).unwrap(),
            },
            codec: codec.to_owned(),
            timescale: 25,
            init: object(codec),
            segments: vec![Segment {
                object: object("0.m4s"),
                duration: frames.into(),
                frames,
                keys: Vec::new(),
            }],
        }
    }

    #[test]
    fn short_pieces_share_a_segment() {
        let mut pieces = [1, 1, 48, 150, 1, 60, 1].map(|frames| piece(frames, "avc1.64001e"));
        pieces[1] = piece(1, "avc1.64001f");
        let concat = Concat::of(&pieces.each_ref().map(|it| ("secret/", it))).unwrap();
        assert_eq!(concat.groups(), [0..3, 3..4, 4..7]);
        let inits: Vec<&str> = concat.inits.iter().map(|it| it.name.as_str()).collect();
        assert_eq!(
            inits,
            ["secret/360p/avc1.64001f", "secret/360p/avc1.64001e"]
        );

        let files = files(&[concat], "v").unwrap();
        assert!(!format!("{files:?}").contains('/'));
        let end = "#EXT-X-MAP:URI=\"360p-v.mp4\"\n#EXTINF:2.000000,\n360p-v-0.m4s\n\
                   #EXTINF:6.000000,\n360p-v-1.m4s\n#EXTINF:2.480000,\n360p-v-2.m4s\n#EXT-X-ENDLIST\n";
        assert!(matches!(&files["360p-v.m3u8"], File::Playlist(text) if text.ends_with(end)));
    }
}
