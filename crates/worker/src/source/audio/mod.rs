//! Reads the audio tracks of a source file.

pub(crate) mod audio_reader;
pub(crate) mod loas;
pub(crate) mod pcm_reader;
