//! The parent side of rendering: reconciles assigned jobs with running workers.

mod allocator;
pub mod audio_sync;
pub mod carry_comments;
pub mod clip_metadata;
pub mod colour_transform;
pub mod cpu_policy;
pub mod gpu;
pub mod handover;
pub mod job_log;
mod local_workers;
pub mod offline;
pub mod outbox;
pub mod preflight;
pub mod preview;
pub mod process;
pub mod runner;
pub mod sandbox;
pub mod sidecar;
pub mod speech_engine;
mod speeds;
pub mod task;

pub use allocator::Allocator;
pub use preflight::{Preflight, preflight};
pub use runner::{Capabilities, Error, Handle, Hardware, Options, Service, device_files};
