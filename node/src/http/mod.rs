//! The HTTP API, one module per resource.
//!
//! `server` listens and combines the routes; `api` holds the state that handlers share; `view`
//! converts catalogue records into the bodies of `protocol::http`; `error` defines all error
//! responses.

mod acceptor;
mod access;
mod api;
mod api_token;
mod archive;
mod back;
mod backup;
mod card;
mod card_match;
mod clip;
pub mod cluster;
mod cookie;
mod cors;
mod crowded;
mod cut_list;
pub mod delivery;
mod early;
mod error;
mod events;
mod export;
mod extract;
mod folder;
mod guest;
pub mod h3;
mod health;
mod history;
mod hls;
mod hls_sound;
mod idempotency;
mod immutable;
mod import;
mod job;
mod layers;
mod level;
mod local;
mod look;
mod lut;
mod mail;
mod marker;
mod marker_list;
mod mhl;
mod names;
mod node;
mod oidc;
mod openapi;
pub mod origin;
mod original;
mod pages;
mod people;
mod prerender;
mod preset;
mod probe;
mod project;
mod proxy;
pub mod quic;
mod range;
pub(crate) mod render;
mod review;
mod rights;
mod route;
mod routes;
mod rule;
mod search;
mod server;
mod session;
mod share;
mod sign_in;
mod so_far;
mod socket;
mod steering;
mod stroke;
mod synced_sound;
pub(crate) mod terminal;
mod thumbnail;
mod tls_buffer;
mod trash;
mod trash_comments;
pub mod tus;
mod ui;
mod version;
mod video;
mod view;
mod webhook;
pub mod worker;

pub use acceptor::Acceptor;
pub use api::{Api, Live};
pub use error::Error;
pub use pages::Pages;
pub use server::{Server, Tls, router};

#[cfg(test)]
mod fuzz;
#[cfg(test)]
mod tests;
