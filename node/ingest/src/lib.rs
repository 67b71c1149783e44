//! Brings media into the library: uploads, watched folders and in-place media.

pub mod in_place;
mod legacy;
mod render_folder;
mod selection;
pub mod sequence;
pub mod upload;
pub mod watch_folder;
