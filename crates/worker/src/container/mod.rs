//! Pure: what a container says about its tracks, read by ourselves where GStreamer 1.22 does not tell.
//!
//! Everything here reads hostile bytes: no count is trusted, nothing is allocated that the file
//! does not pay for with bytes of its own, and nothing panics.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// When a file was recorded, and with what.
pub mod recording;

/// Where a file was recorded.
pub mod gps;

/// Timecode and reel of an MXF file.
pub mod mxf;

/// The samples of a WAV or AIFF file.
pub mod pcm_file;

/// The channels of such a file as audio tracks.
pub mod pcm_tracks;

/// The head of a WAV file of our own making.
pub mod wave_write;

/// What sound recorders write about a take.
pub mod recorder;

/// The frames of an MXF file with a single track.
pub mod mxf_op_atom;

/// Where the frames of a Matroska or WebM file lie.
pub mod matroska;

/// When the samples of an audio track are heard.
pub mod audio_clock;

/// From time stamps to a frame rate.
pub mod timing;

/// What one coded picture shows: nothing, a field, a frame.
pub mod coded_frames;
pub mod mp4;

#[cfg(test)]
mod fuzz;
