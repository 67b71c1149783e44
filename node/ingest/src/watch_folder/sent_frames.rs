//! Records which frames of a watched folder were uploaded, so that none is uploaded twice.
//!
//! Each sequence has one file, which is replaced as a whole and lists only frames that still exist.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use protocol::id::{BlobHash, VideoId};
use protocol::sequence::FrameNumber;
use protocol::sequence::name::Pattern;
use protocol::upload::FileState;

use crate::render_folder::Key;
use crate::render_folder::tracker::{Stamp, Tracker};

const MAGIC: &[u8] = b"RMSENT01";
const EXTENSION: &str = "frames";
/// Limits the memory that a damaged file can claim.
pub(super) const DECODED_BYTES: usize = 256 << 20;

type States = BTreeMap<FrameNumber, FileState>;
/// The change time and the hash of each frame.
type Contents = BTreeMap<FrameNumber, (Option<i128>, BlobHash)>;

/// A ready frame with its hash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct HashedFrame {
    pub(super) number: FrameNumber,
    pub(super) stamp: Stamp,
    pub(super) hash: BlobHash,
}

impl HashedFrame {
    /// Those of `frames` that `tracker` has a hash of.
    pub(super) fn among(frames: &[(FrameNumber, Stamp)], tracker: &Tracker) -> Vec<Self> {
        let hashed = frames.iter().filter_map(|&(number, stamp)| {
            let hash = tracker.hash(number)?;
            Some(Self {
                number,
                stamp,
                hash,
            })
        });
        hashed.collect()
    }
}

/// The uploaded frames of one sequence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Sent {
    pub(super) video: VideoId,
    states: States,
    /// Stored after the rest, where older versions neither read nor write it.
    contents: Contents,
}

impl Sent {
    pub(super) const fn new(video: VideoId) -> Self {
        Self {
            video,
            states: States::new(),
            contents: Contents::new(),
        }
    }

    pub(super) fn count(&self) -> usize {
        self.states.len()
    }

    /// Whether the frame was uploaded, and none of its attributes has changed.
    pub(super) fn has(&self, number: FrameNumber, stamp: Stamp) -> bool {
        let content = self.contents.get(&number);
        self.has_state(number, stamp)
            && content.is_some_and(|(changed_ns, _)| *changed_ns == stamp.changed_ns)
    }

    /// Whether at most the frame's change time is new, as after `chmod` or a remount.
    pub(super) fn has_content(&self, frame: &HashedFrame) -> bool {
        let content = self.contents.get(&frame.number);
        self.has_state(frame.number, frame.stamp)
            && content.is_none_or(|(_, hash)| *hash == frame.hash)
    }

    /// The hash with which a frame was uploaded.
    pub(super) fn hash(&self, number: FrameNumber) -> Option<BlobHash> {
        self.contents.get(&number).map(|(_, hash)| *hash)
    }

    fn has_state(&self, number: FrameNumber, stamp: Stamp) -> bool {
        let state = self.states.get(&number);
        state.is_some_and(|state| state.matches(stamp.state))
    }

    pub(super) fn add(&mut self, frames: &[HashedFrame]) {
        for frame in frames {
            self.states.insert(frame.number, frame.stamp.state);
            self.contents
                .insert(frame.number, (frame.stamp.changed_ns, frame.hash));
        }
    }

    pub(super) fn forget_deleted(&mut self, tracker: &Tracker) {
        self.states.retain(|number, _| !tracker.is_gone(*number));
        self.contents.retain(|number, _| !tracker.is_gone(*number));
    }
}

/// Reads the records in `folder`, and creates it if necessary. Blocks on the disk.
pub(super) fn read_all(folder: &Path) -> io::Result<BTreeMap<Key, Sent>> {
    durable::create_dir_all(folder, 0o777)?;
    let mut all = BTreeMap::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|it| it == EXTENSION) {
            let bytes = fs::read(&path)?;
            let record = bytes
                .strip_prefix(MAGIC)
                .ok_or(io::ErrorKind::InvalidData)?;
            let config = bincode::config::standard().with_limit::<DECODED_BYTES>();
            let ((folder, pattern, video, states), end): ((String, Pattern, VideoId, States), _) =
                bincode::decode_from_slice(record, config).map_err(io::Error::other)?;
            let (contents, _): (Contents, usize) = match &record[end..] {
                [] => (Contents::new(), 0),
                rest => bincode::decode_from_slice(rest, config).map_err(io::Error::other)?,
            };

            all.insert(
                Key { folder, pattern },
                Sent {
                    video,
                    states,
                    contents,
                },
            );
        }
    }
    Ok(all)
}

/// Replaces a record, or removes it if `sent` is `None`. Blocks on the disk.
pub(super) fn write(folder: &Path, key: &Key, sent: Option<&Sent>) -> io::Result<()> {
    let path = path_of(folder, key);
    let Some(sent) = sent else {
        return fs::remove_file(path);
    };
    let record = (
        &key.folder,
        &key.pattern,
        sent.video,
        &sent.states,
        &sent.contents,
    );
    let record = bincode::encode_to_vec(record, bincode::config::standard());
    let bytes = [MAGIC, &record.map_err(io::Error::other)?].concat();
    durable::replace(&path, &bytes, 0o666)
}

pub(super) fn path_of(folder: &Path, key: &Key) -> PathBuf {
    let name = BlobHash::of(format!("{}/{}", key.folder, key.pattern).as_bytes());
    folder.join(format!("{name}.{EXTENSION}"))
}

#[cfg(test)]
mod tests {
    use protocol::Record;

    use super::*;

    #[derive(Record)]
    struct Released {
        video: VideoId,
        frames: States,
    }

    #[test]
    fn a_frame_that_an_older_version_recorded_is_hashed_but_not_uploaded() {
        let dir = tempfile::tempdir().unwrap();
        let key = Key {
            folder: "sh010".to_owned(),
            pattern: "a.####.png".parse().unwrap(),
        };
        let state = FileState {
            size_bytes: 5,
            modified_ns: 7,
        };
        let released = Released {
            video: VideoId::from_uuid(uuid::Uuid::from_u128(1)),
            frames: [(1001, state)].into(),
        };
        let record = (&key.folder, &key.pattern, &released);
        let record = bincode::encode_to_vec(record, bincode::config::standard()).unwrap();
        fs::write(path_of(dir.path(), &key), [MAGIC, &record].concat()).unwrap();

        let mut sent = read_all(dir.path()).unwrap().remove(&key).unwrap();
        let frame = HashedFrame {
            number: 1001,
            stamp: state.into(),
            hash: BlobHash::of(b"frame"),
        };
        assert!(!sent.has(1001, frame.stamp) && sent.has_content(&frame));

        sent.add(&[frame]);
        write(dir.path(), &key, Some(&sent)).unwrap();
        assert!(read_all(dir.path()).unwrap()[&key].has(1001, frame.stamp));
        let bytes = fs::read(path_of(dir.path(), &key)).unwrap();
        assert!(bytes[MAGIC.len()..].starts_with(&record));
    }
}
