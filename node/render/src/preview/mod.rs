//! Playback of videos that are still uploading or rendering.

pub mod rendering;
pub mod uploading;
