//! Tests the worker's probing and rendering with generated files of every kind.

mod acceptance;
mod audio_files;
mod audio_pieces;
mod audio_sync;
mod av1;
mod camera_raw;
mod cases;
mod false_index;
mod formats;
mod gpu;
mod half_resolution;
mod numbered;
mod pieces;
mod probe;
mod pull;
mod real_world;
mod render;
mod requested;
mod review_files;
mod seeking;
mod sequences;
mod short_videos;
mod stringouts;
mod subclips;
