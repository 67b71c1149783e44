//! Uploads over HTTP: tus 1.0.0 with all of its extensions.
//!
//! Uses the same sessions as `ingest`: a PATCH resumes where the previous one stopped, even within
//! a chunk, and the newest request of an upload always replaces older ones.

pub mod headers;

mod handlers;

mod create;
mod terminated;
pub mod ticket;
mod transfer;
mod unfinished;

mod problem;
mod routes;

pub use handlers::router;
pub(crate) use routes::routes;

#[cfg(test)]
mod extension_tests;
#[cfg(test)]
mod terminated_tests;
#[cfg(test)]
mod tests;
