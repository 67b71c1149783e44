//! Pure: reads, cuts, joins and writes media containers, without GStreamer and without decoding.
//!
//! All input is untrusted. The parsers do not trust counts, allocate only in proportion to the
//! file's size, and never panic.
//!
//! # When a parser gives up
//!
//! - `None` means that the file has another format, or lacks an optional item. Nothing is logged.
//! - An [`Error`] means that the file has the parser's format, but is truncated, damaged, beyond a
//!   limit, or uses an unsupported feature. The caller falls back or refuses the file.
//! - A parser that skips such a part and continues passes the [`Error`] to an [`OnSkip`] callback.
//!
//! This crate never logs. The caller logs each error once, where it falls back; the worker uses its
//! `parser_log` module. Small readers of bytes and bits return `Option`, and their callers add the
//! context. The errors of cutting, joining and remuxing have their own types, because their
//! variants select the messages that users see.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

mod error;

pub mod recording;
pub mod redact;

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

pub mod av1;
pub mod bits;
pub mod coded_frames;
pub mod dv;
pub mod first_gop;
pub mod first_packets;
pub mod frame_header;
pub mod join;
pub mod mp3;
pub mod mp4;
mod mpeg4;
pub mod nal;
pub mod programme;
pub mod seek;
pub mod track_list;

#[cfg(test)]
mod fuzz;
#[cfg(test)]
mod reasons;

pub use error::{Error, OnSkip};
