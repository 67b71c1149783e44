//! Uploads over HTTP: tus 1.0.0 with all of its extensions.
//!
//! Shares its sessions with QUIC uploads. A PATCH resumes where the previous one stopped, even
//! within a chunk, and the newest request for an upload always supersedes older ones.

pub mod headers;

mod handlers;

mod create;
mod head_and_patch;
mod link;
mod terminated;
pub mod ticket;
mod unfinished;

mod problem;
mod routes;

pub use handlers::router;
pub(crate) use routes::routes;

/// The problem document for an upload that was refused or has failed.
pub(crate) fn error_response(error: node_ingest::upload::Error) -> axum::response::Response {
    axum::response::IntoResponse::into_response(problem::Error::Upload(error))
}

#[cfg(test)]
mod extension_tests;
#[cfg(test)]
mod terminated_tests;
#[cfg(test)]
mod tests;
