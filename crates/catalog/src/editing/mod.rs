//! Pure: subclips, edit proxies, LUTs, audio sync and timelines for NLEs.

pub mod audio_sync;
pub mod bulk_add;
pub mod colour_transform;
pub mod file;
pub mod grade;
pub mod lut;
pub mod proxy;
pub mod proxy_rule;
pub mod pull;
pub mod stringout;
pub mod subclip;
