//! Subclips, edit proxies, LUTs, audio sync and timelines for NLEs.

pub(crate) mod audio_sync;
pub(crate) mod colour_transform;
pub(crate) mod export;
pub(crate) mod file;
mod format;
pub(crate) mod grade;
mod impact;
pub(crate) mod marker_import;
pub(crate) mod preset;
pub(crate) mod proxy;
mod proxy_batch;
pub(crate) mod proxy_rules;
pub(crate) mod pull;
mod quality;
pub(crate) mod stringout;
pub(crate) mod subclip;
pub(crate) mod timeline_import;
