//! Pure: selects the files to import from external storage and watched folders.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::path::Path;

use globset::{GlobBuilder, GlobSet, GlobSetBuilder};
use protocol::upload::Detect;

use super::backlog::Backlog;
use super::frames::FrameFilter;
use super::skipped::Reason;
use super::stable_files::is_unfinished;

/// Folders that hold deleted files, snapshots, thumbnails, or an NLE's proxies and caches.
const IGNORED_FOLDERS: [&str; 24] = [
    // Synology and QNAP.
    "#recycle",
    "#snapshot",
    "@eadir",
    "@sharesnap",
    "@recently-snapshot",
    "@recycle",
    // Windows, macOS and Linux.
    "$recycle.bin",
    "recycler",
    "system volume information",
    "network trash folder",
    "temporary items",
    "lost+found",
    // Premiere Pro.
    "proxies",
    "adobe premiere pro audio previews",
    "adobe premiere pro video previews",
    "media cache",
    "media cache files",
    // Resolve.
    "cacheclip",
    "optimizedmedia",
    "proxymedia",
    // Final Cut Pro.
    "analysis files",
    "proxy media",
    "render files",
    "transcoded media",
];

/// The `exclude`, `detect`, `stills` and `sequences` settings of a storage or watched folder.
#[derive(Debug, Clone)]
pub struct Filter {
    exclude: GlobSet,
    pub detect: Detect,
    /// `None` unless image sequences are imported.
    pub frames: Option<FrameFilter>,
    pub backlog: Backlog,
}

/// Lists frames as ordinary files.
impl Default for Filter {
    fn default() -> Self {
        Self {
            exclude: GlobSet::default(),
            detect: Detect::ALL.without(Detect::SEQUENCES),
            frames: None,
            backlog: Backlog::default(),
        }
    }
}

impl Filter {
    /// Combines the settings. `stills` and `sequences` override `detect`, whose default is `all`.
    /// A pattern without `/` matches a name at any depth. Other patterns match the relative path.
    ///
    /// # Errors
    /// A pattern is invalid.
    pub fn configured(
        exclude: &[String],
        detect: Option<Detect>,
        stills: Option<bool>,
        sequences: Option<bool>,
    ) -> Result<Self, globset::Error> {
        let mut set = GlobSetBuilder::new();
        for pattern in exclude {
            let pattern = pattern.trim_end_matches('/');
            let pattern = if pattern.contains('/') {
                pattern.trim_start_matches('/').to_owned()
            } else {
                format!("**/{pattern}")
            };
            let mut glob = GlobBuilder::new(&pattern);
            set.add(
                glob.case_insensitive(true)
                    .literal_separator(true)
                    .build()?,
            );
        }

        let mut chosen = detect.unwrap_or(Detect::ALL);
        for (what, is_enabled) in [(Detect::STILLS, stills), (Detect::SEQUENCES, sequences)] {
            chosen = match is_enabled {
                Some(true) => chosen.with(what),
                Some(false) => chosen.without(what),
                None => chosen,
            };
        }

        Ok(Self {
            exclude: set.build()?,
            detect: chosen,
            frames: chosen.has(Detect::SEQUENCES).then(FrameFilter::default),
            backlog: Backlog {
                has_detect: detect.is_some(),
                has_stills: detect.is_some() || stills.is_some(),
                has_sequences: detect.is_some() || sequences.is_some(),
                ..Backlog::default()
            },
        })
    }

    /// Why the entry at this relative path is skipped, if it is. Its parents aren't checked.
    pub(super) fn reason(&self, path: &Path, is_dir: bool) -> Option<Reason> {
        let name = path.file_name()?.to_string_lossy();
        let mut ignored = IGNORED_FOLDERS.iter();
        if is_dir && ignored.any(|folder| folder.eq_ignore_ascii_case(&name)) {
            return Some(Reason::Ignored);
        }
        self.exclude.is_match(path).then_some(Reason::Excluded)
    }

    /// Whether the file at this relative path is skipped, or is in a skipped folder.
    pub fn skips(&self, file: &str) -> bool {
        let mut paths = Path::new(file).ancestors().enumerate();
        paths.any(|(depth, path)| self.reason(path, depth > 0).is_some())
    }

    /// Like [`Self::skips`] for an object in a bucket, but also skips hidden and temporary names.
    pub fn skips_key(&self, key: &str) -> bool {
        key.split('/').any(is_unfinished) || self.skips(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recycle_bins_snapshots_and_caches_are_skipped_at_any_depth() {
        let filter = Filter::default();
        for path in [
            "#recycle/a.mov",
            "Day 1/@eaDir/a.mov/SYNOPHOTO_FILM_M.mp4",
            "@Recently-Snapshot/GMT+01/Day 1/a.mov",
            "$RECYCLE.BIN/S-1-5/a.mov",
            "Day 1/Proxies/a_Proxy.mov",
            "CacheClip/a.mov",
        ] {
            assert!(filter.skips(path), "{path}");
        }
        assert!(!filter.skips("Recycle/a.mov") && !filter.skips("Day 1/proxies"));
    }

    #[test]
    fn patterns_match_names_anywhere_and_paths_from_the_top() {
        let patterns = ["renders/", "*_tmp.mov", "/Day 1/*.mxf"].map(str::to_owned);
        let filter = Filter::configured(&patterns, None, None, None).unwrap();
        for path in ["a/Renders/b/c.mov", "x_TMP.mov", "Day 1/a.mxf"] {
            assert!(filter.skips(path), "{path}");
        }
        for path in ["renders.mov", "Day 1/b/a.mxf", "old/Day 1/a.mxf"] {
            assert!(!filter.skips(path), "{path}");
        }
        assert!(Filter::configured(&["[a".to_owned()], None, None, None).is_err());
    }

    #[test]
    fn stills_and_sequences_override_detect() {
        let detect = |detect, stills, sequences| {
            let filter = Filter::configured(&[], detect, stills, sequences).unwrap();
            filter.detect
        };
        let all = Some(Detect::ALL);

        assert_eq!(detect(None, None, None), Detect::ALL);
        assert_eq!(
            detect(all, Some(false), None),
            Detect::ALL.without(Detect::STILLS)
        );
        assert_eq!(
            detect(Some(Detect::NONE), None, Some(true)),
            Detect::SEQUENCES
        );
    }
}
