//! The job types. Each one combines the floors below it.

pub mod audio;
pub mod demo_video;
pub(crate) mod fallback;
pub(crate) mod file_pieces;
pub mod gpu;
pub(crate) mod inspect;
pub mod ladder;
pub mod probe;
pub mod proxy;
pub(crate) mod shared_decode;
pub(crate) mod signatures;
pub(crate) mod stringout;
pub mod subclip;
pub mod subtitles;
pub mod thumbnails;
