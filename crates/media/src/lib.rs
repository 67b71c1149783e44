//! Media formats as data: text files, HLS, hash lists, interchange with edit software, archives,
//! verification of results.

pub mod text;

pub mod archive;
pub mod checksum;
pub mod colour_transforms;
pub mod hls;
pub mod interchange;
pub mod verify;
