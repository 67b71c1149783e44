//! HLS playback and its access control, and MP4 files of the same segments.

mod early_playback;
pub mod grants;
pub(crate) mod hls;
pub(crate) mod hls_audio_sync;
pub(crate) mod hls_subtitles;
mod hls_waveform;
mod hold_time;
pub(crate) mod mp4;
pub(crate) mod offline;
pub(crate) mod on_demand;
pub(crate) mod preview_rendering;
pub(crate) mod preview_uploading;
pub(crate) mod steering;
pub(crate) mod timeline;
