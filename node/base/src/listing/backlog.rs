//! Holds back the files that a watch folder or a storage ignored before it detected all media.
//!
//! An upgrade would otherwise import them all at once. A record in the data folder has the time of the
//! upgrade, and files that arrive after it are imported.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::{fs, io};

use parking_lot::Mutex;
use protocol::time::Timestamp;

/// Maximum number of files that a notice names.
const NAMED_MAX: usize = 10;

/// The backlog of one watch folder or storage. Clones share its state.
#[derive(Debug, Clone, Default)]
pub struct Backlog {
    /// Without one, there is no backlog.
    pub record: Option<PathBuf>,
    /// Whether the settings have `detect`, which selected the same files before the upgrade.
    pub has_detect: bool,
    /// Whether they decide about still images.
    pub has_stills: bool,
    /// Whether they decide about image sequences.
    pub has_sequences: bool,
    pub(super) state: Arc<State>,
}

#[derive(Debug, Default)]
pub(super) struct State {
    upgraded_ms: OnceLock<i64>,
    /// The paths of the shots that are held back, by folder.
    shots: Mutex<BTreeMap<String, Vec<String>>>,
}

impl Backlog {
    pub fn is_open(&self) -> bool {
        self.record.is_none() || self.state.upgraded_ms.get().is_some()
    }

    /// Reads the record, or writes it for the first time. Only a folder that an earlier release
    /// `has_scanned` has a backlog. Blocks on the disk.
    ///
    /// # Errors
    /// The record can't be read or written.
    pub fn open(&self, has_scanned: bool, now: Timestamp) -> io::Result<()> {
        let Some(record) = &self.record else {
            return Ok(());
        };

        let upgraded_ms = match fs::read_to_string(record) {
            Ok(text) => text.trim().parse().map_err(io::Error::other)?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let upgraded_ms = if has_scanned {
                    now.as_millis()
                } else {
                    i64::MIN
                };
                record.parent().map_or(Ok(()), fs::create_dir_all)?;
                durable::replace(record, upgraded_ms.to_string().as_bytes(), 0o666)?;
                upgraded_ms
            }
            Err(error) => return Err(error),
        };
        self.state.upgraded_ms.get_or_init(|| upgraded_ms);
        Ok(())
    }

    /// Whether a file that arrived at this time was there before the upgrade.
    pub fn is_old(&self, arrived_ns: i128) -> bool {
        let upgraded_ms = self.state.upgraded_ms.get();
        upgraded_ms.is_some_and(|upgraded_ms| arrived_ns < i128::from(*upgraded_ms) * 1_000_000)
    }

    /// Replaces the shots that are held back in `folder`.
    pub(super) fn set_shots(&self, folder: &str, paths: Vec<String>) {
        let mut shots = self.state.shots.lock();
        if paths.is_empty() {
            shots.remove(folder);
        } else {
            shots.insert(folder.to_owned(), paths);
        }
    }

    /// Lists the held shots and the held `files`, in full sentences that follow the folder's name.
    pub fn notice(&self, files: &[String]) -> Option<String> {
        let shots = self.state.shots.lock();
        let all = shots.values().flatten().chain(files);
        let named: Vec<&str> = all.clone().take(NAMED_MAX).map(String::as_str).collect();
        let advice = if self.has_detect {
            "To import them, use `reelmesh upload`."
        } else {
            "Set `detect` for it in cluster.toml: \"all\" imports them, and \"audio,subtitles\" ignores all such files."
        };

        (!named.is_empty()).then(|| {
            format!(
                "has files from before the upgrade that were not imported, such as {} ({} in total). {advice}",
                named.join(", "),
                all.count()
            )
        })
    }
}
