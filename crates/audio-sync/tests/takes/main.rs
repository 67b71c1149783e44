//! Tests of syncing videos with separately recorded audio.

mod edits;
mod files;
mod measured;
mod random;
mod scene;
mod synthetic;
mod take;
