//! Finds the files of earlier pulls in a folder, and the names that new files must avoid.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use api_types::editing::pull::{ExistingPullFile, PullFile, UNVERIFIED_PATTERNS};
use api_types::library::download::Download;
use media::checksum::mhl;
use protocol::name::folded;
use serde::{Deserialize, Serialize};

use crate::output::folder::{Conflicts, Folder, Layout, Presence};

const STATE: &str = ".reelmesh-pull";

pub(super) const LAYOUT: Layout = Layout {
    state: STATE,
    title: "pull",
    ignored: UNVERIFIED_PATTERNS,
    conflicts: Conflicts::Refuse,
};

/// A file of a pull. It is stored before its first download, so that a later run recognises even a
/// half-finished folder of frames.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    file: ExistingPullFile,
    downloads: Vec<Download>,
}

impl Record {
    pub(super) fn of(file: &PullFile) -> Self {
        Self {
            file: ExistingPullFile {
                path: file.path.clone(),
                video_id: file.video_id,
                in_frame: file.in_frame,
                out_frame: file.out_frame,
                kind: file.kind,
                fingerprint: file.fingerprint.clone(),
            },
            downloads: file.downloads.clone(),
        }
    }

    /// The key of one of its downloads in the journal.
    pub(super) fn key(&self, download: &Download) -> String {
        format!("file {} {}", self.file.fingerprint, download.path)
    }

    /// Whether the folder has all its downloads; `None` if one has changed or can't be read.
    async fn is_complete(&self, folder: &mut Folder) -> Option<bool> {
        let mut is_complete = !self.downloads.is_empty();
        for download in &self.downloads {
            match folder.has(&self.key(download), download).await {
                Ok(Presence::Same(_)) => {}
                Ok(Presence::Absent | Presence::Unknown) => is_complete = false,
                Ok(Presence::Different | Presence::Blocked) | Err(_) => return None,
            }
        }
        Some(is_complete)
    }
}

/// What the node must know about the folder.
#[derive(Debug)]
pub(super) struct Contents {
    pub(super) existing: Vec<ExistingPullFile>,
    pub(super) taken_paths: Vec<String>,
    /// The files of earlier pulls that were edited or damaged. They are taken too.
    pub(super) changed_paths: Vec<String>,
}

impl Contents {
    /// Inspects `root`, which need not exist. The files of unfinished downloads are in neither
    /// list, so that the node gives them the same names again.
    pub(super) async fn read(
        root: &Path,
        folder: Option<&mut Folder>,
        name_template: Option<&str>,
    ) -> io::Result<Self> {
        let (mut existing, mut changed_paths) = (Vec::new(), Vec::new());
        let mut taken = BTreeSet::from([mhl::FOLDER.to_owned()]);
        let mut ours = BTreeSet::from([STATE.to_owned()]);

        if let Some(folder) = folder {
            let records = folder.take_memos::<Record>().into_iter();
            let latest: BTreeMap<String, Record> = records
                .map(|record| (record.file.path.clone(), record))
                .collect();
            for (path, record) in latest {
                ours.insert(folded(&path));
                match record.is_complete(folder).await {
                    Some(true) => existing.push(record.file),
                    Some(false) => {}
                    None => changed_paths.push(path),
                }
            }
        }

        let depth = name_template.map_or(1, |template| template.split('/').count());
        taken.extend(changed_paths.iter().cloned());
        taken.extend(other_paths(root, &ours, depth)?);
        Ok(Self {
            existing,
            taken_paths: taken.into_iter().collect(),
            changed_paths,
        })
    }
}

/// Lists the files and folders in `root` that aren't among the case-folded paths `ours`, down to
/// `depth` levels and in all folders that contain one of ours.
fn other_paths(root: &Path, ours: &BTreeSet<String>, depth: usize) -> io::Result<Vec<String>> {
    let mut others = Vec::new();
    let mut prefixes = vec![String::new()];
    while let Some(prefix) = prefixes.pop() {
        let entries = match fs::read_dir(root.join(&prefix)) {
            Ok(entries) => entries,
            // A disk's root has unreadable folders, such as `lost+found`.
            Err(error) if error.kind() == ErrorKind::NotFound || !prefix.is_empty() => continue,
            Err(error) => return Err(error),
        };
        for entry in entries {
            let entry = entry?;
            let path = format!("{prefix}{}", entry.file_name().to_string_lossy());
            if ours.contains(&folded(&path)) {
                continue;
            }

            let inner = format!("{path}/");
            let start = folded(&inner);
            let next = ours.range(start.clone()..).next();
            let is_folder = entry.path().is_dir();
            let has_ours = is_folder && next.is_some_and(|next| next.starts_with(&start));
            if has_ours || (is_folder && path.split('/').count() < depth) {
                prefixes.push(inner);
            }
            if !has_ours {
                others.push(path);
            }
        }
    }
    Ok(others)
}

#[cfg(test)]
mod tests {
    use api_types::editing::pull::PullFileKind;
    use protocol::id::VideoId;

    use super::*;

    /// Records a folder of two frames, and saves the first `saved` of them.
    async fn pull_frames(root: &Path, path: &str, saved: usize) {
        let frame = |name: &str| Download {
            path: format!("{path}/{name}"),
            size_bytes: 5,
            blake3: Some(blake3::hash(b"frame").to_hex().to_string()),
            ..Download::default()
        };
        let record = Record {
            file: ExistingPullFile {
                path: path.to_owned(),
                video_id: VideoId::LEAST,
                in_frame: 0,
                out_frame: 2,
                kind: PullFileKind::Frames,
                fingerprint: "f".to_owned(),
            },
            downloads: vec![frame("1.dpx"), frame("2.dpx")],
        };
        let mut folder = Folder::open(root, LAYOUT, false).unwrap();
        folder.add_memo(&record).unwrap();
        fs::create_dir_all(root.join(path)).unwrap();
        for download in &record.downloads[..saved] {
            fs::write(root.join(&download.path), "frame").unwrap();
            folder.has(&record.key(download), download).await.unwrap();
        }
    }

    async fn check(root: &Path, template: Option<&str>, existing: &[&str], taken: &[&str]) {
        let open = || Folder::open(root, LAYOUT, true).unwrap();
        let mut folder = LAYOUT.exists_in(root).then(open);
        let contents = Contents::read(root, folder.as_mut(), template);
        let contents = contents.await.unwrap();
        let paths: Vec<&str> = contents.existing.iter().map(|it| &*it.path).collect();
        assert_eq!(paths, existing);
        assert_eq!(contents.taken_paths, taken);
        let changed = taken.iter().copied().filter(|path| *path == "changed");
        assert_eq!(contents.changed_paths, changed.collect::<Vec<_>>());
    }

    #[tokio::test]
    async fn unfinished_files_are_resumed_and_changed_ones_are_taken() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path();
        for (path, saved) in [("whole", 2), ("half", 1), ("changed", 2), ("vfx/sh010", 2)] {
            pull_frames(root, path, saved).await;
        }
        for path in ["changed/2.dpx", "own.mov", "vfx/own.mov"] {
            fs::write(root.join(path), "the user's").unwrap();
        }

        let taken = ["ascmhl", "changed", "own.mov", "vfx/own.mov"];
        check(root, None, &["vfx/sh010", "whole"], &taken).await;

        fs::remove_file(root.join("whole/1.dpx")).unwrap();
        check(root, None, &["vfx/sh010"], &taken).await;
    }

    #[tokio::test]
    async fn a_file_whose_record_was_lost_in_a_crash_is_recognised() {
        let dir = tempfile::tempdir().unwrap();
        pull_frames(dir.path(), "shot", 1).await;
        fs::write(dir.path().join("shot/2.dpx"), "frame").unwrap();
        check(dir.path(), None, &["shot"], &["ascmhl"]).await;
    }

    #[tokio::test]
    async fn other_folders_are_listed_as_deep_as_the_template() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("Pulls");
        check(&root, None, &[], &["ascmhl"]).await;
        assert!(!root.exists());

        fs::create_dir_all(root.join("x/y/z")).unwrap();
        check(&root, None, &[], &["ascmhl", "x"]).await;
        check(&root, Some("{shot}/{event}"), &[], &["ascmhl", "x", "x/y"]).await;
    }
}
