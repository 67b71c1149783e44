//! Test fixtures that need no catalogue, so that a catalogue edit doesn't recompile their users.

pub mod cache;
pub mod golden;
pub mod probe;
pub mod samples;
