//! Pure: reads and writes MP4 and MOV files.

pub mod audio_packets;
pub mod avcc;
pub mod channels;
pub mod cut;
pub mod demux_patch;
pub(crate) mod display_boxes;
pub mod iso_pcm;
pub mod layout;
pub mod lead_in;
pub mod legacy_audio;
pub(crate) mod moov;
pub mod mov_tracks;
pub mod movie;
pub(crate) mod palette;
pub mod random_access;
pub mod remux;
pub mod samples;
pub mod timed_text;
pub mod write;
