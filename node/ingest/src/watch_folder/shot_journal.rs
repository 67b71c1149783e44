//! Stores the history of each shot in a watched folder that imports cards.
//!
//! The import of sequences records frames here before it moves them away. The import of ordinary
//! files knows the cards, and is the only one to write their manifests.
//!
//! A card can return at any time, so its frames stay on disk. They are in memory only while needed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use node_base::runtime::blocking;
use protocol::id::CardId;
use protocol::sequence::FrameNumber;
use protocol::sequence::name::Pattern;
use protocol::time::Timestamp;
use tokio::sync::{Mutex, MutexGuard};

use super::sent_frames::{self, DECODED_BYTES, Sent};
use super::shot_history::{ShotHistory, Version, Versions};
use crate::render_folder::Key;
use crate::render_folder::tracker::{Tracker, WriteState};

const MAGIC: &[u8] = b"RMSHOT01";
const EXTENSION: &str = "cards";

pub(super) type Shots = BTreeMap<Key, WatchedShot>;

/// Has one file for each shot, which is replaced as a whole. Clones share the shots.
#[derive(Debug, Clone)]
pub(super) struct ShotJournal {
    folder: PathBuf,
    state: Arc<Mutex<State>>,
}

#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) shots: Shots,
    is_loaded: bool,
}

/// A shot's history, with the state that a restart can discard.
#[derive(Debug, Default)]
pub(super) struct WatchedShot {
    pub(super) history: ShotHistory,
    pub(super) is_unsaved: bool,
    /// Whether only the file has the frames. Call [`ShotJournal::load`] before changing the history.
    is_unloaded: bool,
    pub(super) is_quiet: bool,
    /// The tracker's last change that the history has.
    pub(super) changed_at: Option<Timestamp>,
    /// When a failed comparison can be repeated.
    pub(super) retry_at: BTreeMap<CardId, Timestamp>,
}

impl ShotJournal {
    pub(super) fn new(folder: PathBuf) -> Self {
        Self {
            folder,
            state: Arc::default(),
        }
    }

    /// Reads the files on first use. An error consists of full sentences.
    pub(super) async fn lock(&self) -> Result<MutexGuard<'_, State>, String> {
        let mut state = self.state.lock().await;
        if !state.is_loaded {
            let folder = self.folder.clone();
            let shots = blocking(move || read_all(&folder)).await;
            state.shots = shots.map_err(|error| self.failure("read", &error))?;
            state.is_loaded = true;
        }
        Ok(state)
    }

    /// Reads the frames of a shot again, if they were unloaded.
    pub(super) async fn load(&self, key: &Key, shot: &mut WatchedShot) -> Result<(), String> {
        if shot.is_unloaded {
            let path = self.path_of(key);
            let record = blocking(move || read(&path)).await;
            shot.history = record.map_err(|error| self.failure("read", &error))?.1;
            shot.is_unloaded = false;
        }
        Ok(())
    }

    /// Writes the histories that have changed, and unloads the idle ones.
    pub(super) async fn save(&self, shots: &mut Shots) -> Result<(), String> {
        for (key, shot) in shots {
            if shot.is_unsaved {
                let written = self.write(key, &shot.history).await;
                written.map_err(|error| self.failure("written", &error))?;
                shot.is_unsaved = false;
            }
            if !shot.is_unloaded && (shot.is_quiet || shot.changed_at.is_none()) {
                shot.is_unloaded = shot.history.unload();
            }
        }
        Ok(())
    }

    async fn write(&self, key: &Key, history: &ShotHistory) -> io::Result<()> {
        let record = (&key.folder, &key.pattern, history);
        let record = bincode::encode_to_vec(record, bincode::config::standard());
        let bytes = [MAGIC, &record.map_err(io::Error::other)?].concat();
        let path = self.path_of(key);
        blocking(move || durable::replace(&path, &bytes, 0o666)).await
    }

    fn path_of(&self, key: &Key) -> PathBuf {
        sent_frames::path_of(&self.folder, key).with_extension(EXTENSION)
    }

    fn failure(&self, action: &str, error: &io::Error) -> String {
        format!(
            "The records in {} cannot be {action} ({error}), so importing image sequences is paused. Check the node's disk.",
            self.folder.display()
        )
    }
}

impl WatchedShot {
    pub(super) fn observe(
        &mut self,
        tracker: &Tracker,
        sent: Option<&Sent>,
        is_refused: impl Fn(FrameNumber) -> bool,
        put_away: bool,
    ) {
        let frames: Versions = tracker
            .files()
            .filter_map(|(number, _)| {
                let stamp = tracker.stamp(number)?;
                let uploaded = sent.filter(|sent| sent.has(number, stamp));
                let hash = tracker
                    .ready_hash(number)
                    .or_else(|| uploaded?.hash(number));
                let written = if is_refused(number) {
                    WriteState::Unfinished
                } else {
                    tracker.write_state(number, uploaded.is_some())
                };
                let version = Version {
                    stamp,
                    hash,
                    written,
                };
                Some((number, version))
            })
            .collect();
        let video = sent.map(|sent| sent.video).or(self.history.video);

        self.is_unsaved |= self.history.observe(&frames, put_away) || video != self.history.video;
        self.history.video = video;
        self.changed_at = Some(tracker.changed_at());
    }
}

/// Reads the histories in `folder`, and creates it if necessary. Blocks on the disk.
fn read_all(folder: &Path) -> io::Result<Shots> {
    durable::create_dir_all(folder, 0o777)?;
    let mut shots = Shots::new();

    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|it| it == EXTENSION) {
            let (key, history) = read(&path)?;
            let shot = shots.entry(key).or_default();
            shot.history = history;
            shot.is_unloaded = shot.history.unload();
        }
    }
    Ok(shots)
}

fn read(path: &Path) -> io::Result<(Key, ShotHistory)> {
    let bytes = fs::read(path)?;
    let record = bytes
        .strip_prefix(MAGIC)
        .ok_or(io::ErrorKind::InvalidData)?;
    let config = bincode::config::standard().with_limit::<DECODED_BYTES>();
    let ((folder, pattern, history), _): ((String, Pattern, ShotHistory), usize) =
        bincode::decode_from_slice(record, config).map_err(io::Error::other)?;

    Ok((Key { folder, pattern }, history))
}
