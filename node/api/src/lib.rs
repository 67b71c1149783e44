//! The HTTP API, with one folder per subject.
//!
//! `routes` declares each route with its permission, `server` accepts connections, and `state` is
//! shared by all handlers. `view` converts catalogue records into response bodies, and `error`
//! defines the error responses.

mod access;
pub mod cluster;
mod editing;
mod error;
mod events;
mod html;
mod library;
mod notify;
mod openapi;
pub mod playback;
mod render;
mod review;
mod route;
mod routes;
pub mod server;
mod state;
mod storage;
mod transcript;
mod ui;
pub mod upload;
mod view;

pub use access::session::setup::setup_path;
pub use cluster::node_urls::Pages;
pub use error::Error;
pub use server::acceptor::Acceptor;
pub use server::{Server, Tls, router};
pub use state::{Api, ApiState, Live, Transient};
pub use ui::WebUi;

#[cfg(test)]
mod fuzz;
#[cfg(test)]
mod tests;
