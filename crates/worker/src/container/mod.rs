//! Pure: our own container parsers, for track data that GStreamer 1.22 does not expose.
//!
//! All input is untrusted. The parsers do not trust counts, allocate only in proportion to the
//! file's size, and never panic.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// Recording date, camera and lens.
pub mod recording;

/// Recording location.
pub mod gps;

/// Timecode and reel of an MXF file.
pub mod mxf;

/// Parses WAV and AIFF files.
pub mod pcm_file;

/// Groups the channels of a WAV or AIFF file into audio tracks.
pub mod pcm_tracks;

/// Writes WAV headers.
pub mod wave_write;

/// Metadata that audio recorders write about a take.
pub mod recorder;

/// Locates the frames of a single-track MXF file (OP-Atom).
pub mod mxf_op_atom;

/// Locates the frames of a Matroska or WebM file.
pub mod matroska;

/// Maps audio samples to the video's timeline.
pub mod audio_clock;

/// Derives a frame rate from timestamps.
pub mod timing;

/// Counts the displayed frames in coded video, allowing for fields and hidden frames.
pub mod coded_frames;
pub mod mp4;

#[cfg(test)]
mod fuzz;
