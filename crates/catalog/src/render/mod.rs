//! Pure: render jobs.

pub(crate) mod attempt;
mod audio_choice;
pub mod budget;
pub(crate) mod camera_raw;
mod duplicate;
pub mod fallback;
pub mod file_pieces;
pub mod finished_jobs;
pub mod generation;
pub mod job;
mod lazy;
pub mod on_demand;
pub mod optional;
pub(crate) mod passthrough;
pub mod plan;
pub mod priority;
mod probe_upgrade;
pub mod quarantine;
pub(crate) mod republish;
pub mod scheduler;
mod selection;
mod shared_decode;
pub mod units;
