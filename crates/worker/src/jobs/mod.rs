//! The job types. Each one combines the floors below it.

pub mod audio;
pub mod demo_video;
pub(crate) mod fallback;
pub mod file;
pub mod gpu;
pub mod ladder;
pub mod probe;
pub(crate) mod signatures;
pub(crate) mod stringout;
pub mod subtitles;
pub mod thumbnails;
