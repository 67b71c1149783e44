//! Pure: subclips, edit proxies, LUTs, audio sync and timelines for NLEs.

pub mod audio_sync;
pub mod colour_transform;
pub mod file;
pub mod format;
pub mod grade;
pub mod marker_import;
pub mod proxy;
pub mod proxy_rule;
pub mod pull;
pub mod stringout;
pub mod subclip;
pub mod timeline_import;
