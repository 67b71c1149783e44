//! Audio decoders, and workarounds for their bugs.

pub(crate) mod adts;
pub(crate) mod audio_decoders;
pub(crate) mod audio_gaps;
pub(crate) mod bluray_pcm;
pub(crate) mod dvd_pcm;
pub(crate) mod flac;
