//! Brings media into the library: uploads, watched folders and in-place media.

pub mod in_place;
pub mod upload;
pub mod watch_folder;
