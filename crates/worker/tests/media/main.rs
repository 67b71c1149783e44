//! Tests the worker with generated files of every kind: what it finds in them, and what it makes of
//! them.

mod acceptance;
mod audio_files;
mod audio_sync;
mod av1;
mod camera_raw;
mod cases;
mod formats;
mod numbered;
mod probe;
mod render;
mod subclips;
