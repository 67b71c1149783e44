//! GStreamer plumbing that knows nothing of media files or jobs.

pub mod cpu_wait;
#[cfg(test)]
pub(crate) mod fixtures;
pub(crate) mod installed;
pub(crate) mod parser_log;
pub mod pipeline;
pub mod preload;
pub(crate) mod subclass;
