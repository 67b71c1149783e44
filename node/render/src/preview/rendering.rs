//! Reads the segments that a running worker has written so far.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufReader, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use media::hls::names;
use protocol::id::GenerationId;
use protocol::media::manifest::{Manifest, Track};
use protocol::worker::PROGRESS_FILE_SUFFIX;
use tokio::sync::watch;

/// Maximum size of a track's segment list. Enough for more than a day of segments.
const LIST_MAX_BYTES: u64 = 32 << 20;
/// Maximum number of generations to remember.
const KNOWN_MAX: usize = 100;

/// The folders of each video's first piece, by generation.
pub type Table = Arc<BTreeMap<GenerationId, Folders>>;

/// The locations of a video's first piece before it is published. Readers try them in the order in
/// which the piece moves, so they cannot miss it during the move.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Folders {
    pub scratch: PathBuf,
    pub outbox: PathBuf,
}

impl Folders {
    /// The manifest of the segments written so far, or `None` if the piece is no longer on this
    /// node. Does blocking disk IO.
    ///
    /// # Errors
    /// The disk fails.
    pub fn manifest(&self) -> io::Result<Option<Manifest>> {
        // Read the segment lists first: a worker removes them after it has written the manifest.
        let tracks = tracks(&self.scratch)?;
        let mut folders = [&self.scratch, &self.outbox].into_iter();
        let whole = folders.find_map(|folder| media::verify::read_manifest(folder).ok());
        let listed = (!tracks.is_empty()).then(|| Manifest {
            tracks,
            ..Manifest::default()
        });
        Ok(whole.or(listed))
    }

    /// Reads the file `name`, which must already be validated. Does blocking disk IO.
    pub fn read(&self, name: &str) -> Option<Vec<u8>> {
        let mut folders = [&self.scratch, &self.outbox].into_iter();
        folders.find_map(|folder| fs::read(folder.join(name)).ok())
    }
}

/// Tracks the videos that are playable while this node renders their first piece. For a video that
/// cannot be split, that piece is the whole video. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Handle {
    folders: Arc<watch::Sender<Table>>,
}

impl Default for Handle {
    fn default() -> Self {
        Self {
            folders: Arc::new(watch::channel(Table::default()).0),
        }
    }
}

impl Handle {
    pub fn table(&self) -> Table {
        Arc::clone(&self.folders.borrow())
    }

    /// Notifies when a video is added or removed.
    pub fn changes(&self) -> watch::Receiver<Table> {
        self.folders.subscribe()
    }

    /// Records that `generation` can be played from `found`.
    pub fn record(&self, generation: GenerationId, found: Folders) {
        self.folders.send_modify(|folders| {
            let folders = Arc::make_mut(folders);
            folders.insert(generation, found);
            if folders.len() > KNOWN_MAX {
                // Ids are ordered by time, so this removes the oldest.
                folders.pop_first();
            }
        });
    }

    pub fn contains(&self, generation: GenerationId) -> bool {
        self.folders.borrow().contains_key(&generation)
    }

    pub fn forget(&self, generation: GenerationId) {
        self.folders.send_if_modified(|folders| {
            folders.contains_key(&generation)
                && Arc::make_mut(folders).remove(&generation).is_some()
        });
    }
}

/// Whether a worker has written a segment list in `folder`. Does blocking disk IO.
pub(crate) fn has_begun(folder: &Path) -> bool {
    tracks(folder).is_ok_and(|tracks| !tracks.is_empty())
}

/// The tracks in `folder`, with the segments written so far. Does blocking disk IO.
///
/// # Errors
/// The disk fails.
pub fn tracks(folder: &Path) -> io::Result<Vec<Track>> {
    let mut tracks = Vec::new();
    let files = match fs::read_dir(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(tracks),
        files => files?,
    };
    for file in files {
        let path = file?.path();
        if !path
            .to_str()
            .is_some_and(|path| path.ends_with(PROGRESS_FILE_SUFFIX))
        {
            continue;
        }
        let list = match File::open(path) {
            // The worker has just finished and removed its segment list.
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            list => list?,
        };
        let track: Track = serde_json::from_reader(BufReader::new(list.take(LIST_MAX_BYTES)))?;
        // Worker output is untrusted, and these names end up in playlists.
        let mut names = track.segments.iter().map(|segment| &segment.object.name);
        let is_valid = names::is_valid(&track.name)
            && names::is_valid(&track.init.name)
            && names.all(|name| names::is_valid(name));
        if is_valid {
            tracks.push(track);
        }
    }
    // Keep the order stable: players pick the first audio track.
    tracks.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(tracks)
}

/// Truncates all renditions in `manifest` to the same number of segments, up to frame `end`.
/// Returns `None` if no segment remains.
pub fn until(mut manifest: Manifest, end: u64) -> Option<Manifest> {
    let count = segments_until(&manifest.tracks, end);
    for track in &mut manifest.tracks {
        track.segments.truncate(count);
    }
    (count > 0).then_some(manifest)
}

/// Number of segments that all `tracks` have and that end at or before frame `end`.
fn segments_until(tracks: &[Track], end: u64) -> usize {
    let mut frames = 0;
    let count = tracks.iter().map(|track| track.segments.len()).min();
    let ends = (0..count.unwrap_or(0)).map(|number| {
        // Count source frames by the track with the most frames, because some renditions have a
        // reduced frame rate.
        let all = tracks.iter().map(|track| track.segments[number].frames);
        frames += u64::from(all.max().unwrap_or(0));
        frames
    });
    ends.take_while(|at| *at <= end).count()
}

#[cfg(test)]
mod tests {
    use protocol::id::BlobHash;
    use protocol::media::FrameRate;
    use protocol::media::manifest::{Segment, TrackKind};
    use testkit::samples;

    use super::*;

    fn track(name: &str, files: &[&str]) -> Track {
        let object = |file: &str| samples::object(format!("{name}/{file}"), 1, BlobHash::of(b"x"));
        let segment = |file: &&str| Segment {
            object: object(file),
            duration: 4,
            frames: 4,
            keys: Vec::new(),
        };
        Track {
            name: name.to_owned(),
            kind: TrackKind::Video {
                resolution: samples::resolution(2, 2),
                frame_rate: FrameRate::new(1, 1).unwrap(),
            },
            codec: "avc1.640028".to_owned(),
            timescale: 1,
            init: object("init.mp4"),
            segments: files.iter().map(segment).collect(),
        }
    }

    #[test]
    fn all_renditions_are_listed_up_to_the_same_segment() {
        let dir = tempfile::tempdir().unwrap();
        let list = |track: &Track| {
            let path = dir
                .path()
                .join(format!("{}{PROGRESS_FILE_SUFFIX}", track.name));
            fs::write(path, serde_json::to_vec(track).unwrap()).unwrap();
        };
        assert!(!has_begun(dir.path()));
        list(&track("720p", &["1.m4s", "2.m4s", "3.m4s"]));
        list(&track("480p", &["1.m4s", "2.m4s"]));
        list(&track("360p", &["1.m4s", "../../2.m4s"]));
        let folders = Folders {
            scratch: dir.path().to_owned(),
            outbox: dir.path().join("outbox"),
        };
        let listed = folders.manifest().unwrap().unwrap();
        assert_eq!(until(listed.clone(), 3), None);
        let counts = |end| {
            let manifest = until(listed.clone(), end).unwrap();
            let counts = manifest.tracks.iter();
            let counts = counts.map(|track| (track.name.clone(), track.segments.len()));
            counts.collect::<Vec<_>>()
        };
        let expected = |count| ["480p", "720p"].map(|name| (name.to_owned(), count));
        assert_eq!(counts(u64::MAX), expected(2));
        // Each segment has four frames, and the audio covers seven.
        assert_eq!(counts(7), expected(1));
    }
}
