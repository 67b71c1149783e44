//! Tests of subclips, edit proxies, LUTs, audio sync and timelines for NLEs.

pub(crate) mod audio_sync;
pub(crate) mod colour_transforms;
pub(crate) mod exports;
pub(crate) mod grades;
mod outdated;
pub(crate) mod proxies;
pub(crate) mod proxy_rules;
mod pulls;
pub(crate) mod subclips;
pub(crate) mod timeline_imports;
