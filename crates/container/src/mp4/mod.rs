//! Pure: reads and writes MP4 and MOV files.

pub mod annex_b;
pub mod audio_packets;
pub mod channels;
pub mod cut;
pub mod demux_patch;
pub mod display_boxes;
pub mod excerpt;
pub mod fourcc;
mod gapless;
pub mod iso_pcm;
pub mod layout;
pub mod lead_in;
mod legacy_audio;
pub mod metadata;
pub mod moov;
pub mod mov_tracks;
pub mod movie;
pub mod palette;
pub mod random_access;
pub mod remux;
pub mod samples;
pub mod splice;
pub mod timed_text;
mod transfer;
pub mod write;
