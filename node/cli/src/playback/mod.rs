//! HLS playback and its access control.

pub(crate) mod signing_keys;
