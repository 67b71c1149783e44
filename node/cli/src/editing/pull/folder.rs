//! Finds the files of earlier pulls in a folder, and the names that new files must avoid.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use api_types::editing::pull::{ExistingPullFile, PullDownload, PullFile, UNVERIFIED_PATTERNS};
use protocol::name::folded;
use serde::{Deserialize, Serialize};

use crate::output::mirror::{CHECKSUMS, Expected, Layout, Mirror, Presence};

const STATE: &str = ".reelmesh-pull";

pub(super) const LAYOUT: Layout = Layout {
    state: STATE,
    title: "pull",
    ignored: UNVERIFIED_PATTERNS,
};

/// A file of a pull. It is stored before its first download, so that a later run recognises even a
/// half-finished folder of frames.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    file: ExistingPullFile,
    downloads: Vec<PullDownload>,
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

    /// The key of one of its downloads in the mirror.
    pub(super) fn key(&self, download: &PullDownload) -> String {
        format!("file {} {}", self.file.fingerprint, download.path)
    }

    /// `Different` if any download has changed, and otherwise `Absent` if any is missing.
    async fn presence(&self, mirror: &mut Mirror) -> Presence {
        let mut presence = Presence::Present;
        for download in &self.downloads {
            let key = self.key(download);
            let found = mirror.presence(&key, &download.path, expected(download));
            match found.await {
                Ok(Presence::Present) => {}
                Ok(Presence::Absent) => presence = Presence::Absent,
                // A file that can't be read is pulled again under another name.
                Ok(Presence::Different) | Err(_) => return Presence::Different,
            }
        }
        presence
    }
}

pub(super) fn expected(download: &PullDownload) -> Expected<'_> {
    Expected {
        size_bytes: download.size_bytes,
        blake3: download.blake3.as_deref(),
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
        mirror: Option<&mut Mirror>,
        name_template: Option<&str>,
    ) -> io::Result<Self> {
        let (mut existing, mut changed_paths) = (Vec::new(), Vec::new());
        let mut taken = BTreeSet::from([CHECKSUMS.to_owned()]);
        let mut ours = BTreeSet::from([STATE.to_owned()]);

        if let Some(mirror) = mirror {
            let records = mirror.take_memos::<Record>().into_iter();
            let latest: BTreeMap<String, Record> = records
                .map(|record| (record.file.path.clone(), record))
                .collect();
            for (path, record) in latest {
                ours.insert(folded(&path));
                match record.presence(mirror).await {
                    Presence::Present => existing.push(record.file),
                    Presence::Absent => {}
                    Presence::Different => changed_paths.push(path),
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
        let frame = |name: &str| PullDownload {
            path: format!("{path}/{name}"),
            url: String::new(),
            size_bytes: 5,
            blake3: Some(blake3::hash(b"frame").to_hex().to_string()),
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
        let mut mirror = Mirror::open_as(root, LAYOUT).unwrap();
        mirror.add_memo(&record).unwrap();
        for download in &record.downloads[..saved] {
            let key = record.key(download);
            let destination = mirror.destination(&key, &download.path, expected(download));
            let destination = destination.unwrap();
            let mut partial = destination.partial().await.unwrap();
            partial.write(b"frame").unwrap();
            let placed = destination.place(partial).await.unwrap();
            mirror.add_placed(placed).unwrap();
        }
    }

    async fn check(root: &Path, template: Option<&str>, existing: &[&str], taken: &[&str]) {
        let mut mirror = Mirror::open_existing(root, LAYOUT, true).unwrap();
        let contents = Contents::read(root, mirror.as_mut(), template);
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
