//! Uploads and camera cards.

pub(crate) mod batch;
pub(crate) mod card;
pub(crate) mod card_checksums;
pub(crate) mod card_frames;
pub(crate) mod card_match;
pub(crate) mod card_progress;
pub(crate) mod ingest;
pub(crate) mod link;
pub(crate) mod manifest;
pub(crate) mod project;
pub mod quic;
pub mod tus;
