//! HLS playback and its access control.

pub(crate) mod audio_tracks;
pub(crate) mod signing_keys;
