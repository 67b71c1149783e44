//! Pure: our own container parsers, for track data that GStreamer 1.22 does not expose.
//!
//! All input is untrusted. The parsers do not trust counts, allocate only in proportion to the
//! file's size, and never panic.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub mod recording;

pub mod gps;

pub mod image_metadata;

pub mod mxf;

pub mod pcm_file;

pub mod pcm_tracks;

pub mod wave_write;

pub mod recorder;

pub mod mxf_op_atom;

pub mod matroska;

pub mod audio_clock;

pub mod audio_roles;

pub mod timing;

pub(crate) mod bits;
pub mod coded_frames;
pub mod dv;
pub mod first_gop;
pub mod first_packets;
pub mod frame_header;
pub mod join;
pub mod mp4;
pub mod mpeg4;
pub mod programme;
pub mod seek;
pub mod track_list;

#[cfg(test)]
mod fuzz;
