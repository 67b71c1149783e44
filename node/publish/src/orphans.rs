//! Pure: decides which objects in the origin are unreferenced, and why; the mark phase of mark and
//! sweep.
//!
//! In doubt an object stays. An object whose name has another format is not ours, and a generation
//! that is being rendered or deleted is handled elsewhere.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use catalog::Catalog;
use catalog::render::generation::Stage;
use protocol::id::{GenerationId, VideoId};
use protocol::media::manifest::Manifest;

use media::hls::names;

/// Why an object may be removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reason {
    /// The catalogue has no generation with this id.
    NoGeneration,
    /// No manifest of the generation lists it: it is left from a failed attempt.
    NotNamed,
    /// It is left from an interrupted `origin check`.
    Check,
    /// An unfinished multipart upload.
    Unfinished,
}

impl Reason {
    pub const ALL: [Self; 4] = [
        Self::NoGeneration,
        Self::NotNamed,
        Self::Check,
        Self::Unfinished,
    ];

    /// Identifier for programs.
    pub const fn code(self) -> &'static str {
        match self {
            Self::NoGeneration => "no_generation",
            Self::NotNamed => "not_named",
            Self::Check => "check",
            Self::Unfinished => "unfinished",
        }
    }

    /// Description for users.
    pub const fn text(self) -> &'static str {
        match self {
            Self::NoGeneration => "no video in the catalogue refers to it",
            Self::NotNamed => "left from a failed attempt",
            Self::Check => "left from an interrupted check of the origin",
            Self::Unfinished => "unfinished upload of a large object",
        }
    }
}

/// What to do with an object, as far as its key and the catalogue tell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    Keep,
    /// Its name does not have a format of ours.
    Foreign,
    Orphan(Reason),
    /// The manifests of that generation decide.
    Ask(GenerationId),
}

/// Decides by the key of an object. `check` is the folder used by origin checks.
pub fn judge(catalog: &Catalog, key: &str, check: &str) -> Verdict {
    let mut parts = key.splitn(4, '/');
    match (parts.next(), parts.next(), parts.next(), parts.next()) {
        (Some(folder), Some(_), Some(_), None) if folder == check => Verdict::Orphan(Reason::Check),
        (Some("hls"), Some(video), Some(id), Some(name)) if names::is_valid(name) => {
            // Only the canonical form of an id is a name of ours.
            let ids = (video.parse::<VideoId>(), id.parse::<GenerationId>());
            let (Ok(video_id), Ok(generation_id)) = ids else {
                return Verdict::Foreign;
            };
            if video_id.to_string() != video || generation_id.to_string() != id {
                return Verdict::Foreign;
            }
            let generation = catalog.generation(generation_id);
            match generation.filter(|generation| generation.video == video_id) {
                None if catalog.is_in_trash(video_id, generation_id) => Verdict::Keep,
                None => Verdict::Orphan(Reason::NoGeneration),
                Some(generation) if generation.stage == Stage::Published => {
                    Verdict::Ask(generation_id)
                }
                Some(_) => Verdict::Keep,
            }
        }
        _ => Verdict::Foreign,
    }
}

/// Names of all objects that a published generation needs, from the manifests of its units.
pub fn needed<'a>(manifests: impl IntoIterator<Item = &'a Manifest>) -> BTreeSet<String> {
    let objects = manifests.into_iter().flat_map(Manifest::objects);
    objects.map(|object| object.name.clone()).collect()
}

/// Whether a published generation needs its object `name`.
pub fn is_needed(needed: &BTreeSet<String>, name: &str) -> bool {
    // Objects without a hash in their name, such as playlists, are replaced by each attempt and
    // never left behind.
    names::hash_in(name).is_none() || needed.contains(name)
}

#[cfg(test)]
mod tests {
    use catalog::Command;
    use catalog::access::caller::Caller;

    use super::super::fixture;
    use super::*;

    #[tokio::test]
    async fn an_object_is_kept_in_doubt() {
        let handle = fixture::library().await;
        let (video, generation) = fixture::probed(&handle, 1, "a.mov", b"original").await;
        let check = |key: &str, expect: Verdict| {
            let verdict = handle.read(|catalog| judge(catalog, key, "check"));
            assert_eq!(verdict, expect, "{key}");
        };
        let key = names::key(video, generation, "720p/000000-0123456789abcdef.m4s");
        check(&key, Verdict::Keep);
        let id = generation.to_string();
        let other = format!(
            "{}{}",
            &id[..id.len() - 1],
            if id.ends_with('0') { '1' } else { '0' }
        );
        check(
            &key.replace(&id, &other),
            Verdict::Orphan(Reason::NoGeneration),
        );
        check(&key.replace(&id, "latest"), Verdict::Foreign);
        check(&key.to_uppercase().replace("HLS", "hls"), Verdict::Foreign);
        for foreign in [
            "readme.txt",
            "hls/notes.txt",
            "hls/a/b/c",
            "films/a/b.mov",
            "check/a",
        ] {
            check(foreign, Verdict::Foreign);
        }
        check("check/0190/once", Verdict::Orphan(Reason::Check));
        handle
            .propose(Caller::Node, Command::DeleteVideo { video })
            .await
            .unwrap();
        // Retired generations are removed elsewhere, playlists first.
        check(&key, Verdict::Keep);
    }
}
