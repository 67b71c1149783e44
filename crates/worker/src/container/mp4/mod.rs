//! Pure: reads and writes MP4 and MOV files.

pub mod audio_packets;
pub mod avcc;
pub mod channels;
pub mod cut;
pub mod demux_patch;
pub mod layout;
pub(crate) mod moov;
pub mod mov_tracks;
pub mod movie;
pub mod random_access;
pub mod samples;
pub mod timed_text;
pub mod write;
