//! The engines and models of speech recognition, as files on this machine.

pub mod engine;
pub mod hub;
