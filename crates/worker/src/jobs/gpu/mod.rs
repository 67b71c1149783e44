//! Finds and tests GPUs, and plans which stages of a task run on them.

mod advice;
mod devices;
pub(crate) mod elements;
pub(crate) mod ladder;
mod nvidia;
pub mod plan;
pub(crate) mod report;
pub(crate) mod setup;
#[cfg(test)]
mod tests;
pub(crate) mod trial;
mod visible;

pub use self::setup::NO_SESSION;
