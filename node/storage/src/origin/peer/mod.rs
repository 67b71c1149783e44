//! The origin through a peer, for nodes without a mount or credentials.
//!
//! The client is an `ObjectStore`, so everything above it works as with any other origin. The
//! [`Server`] runs each request on its own [`Origin`](super::Origin), which checks the origin's
//! owner and adds the prefix.

mod access;
mod client;
mod failure;
pub(super) mod relay;
mod route;
mod server;
mod share;
#[cfg(test)]
mod tests;
mod transfer;
mod upload;

pub(crate) use access::{Access, is_allowed};
pub(super) use client::PeerStore;
pub(super) use failure::Forwarded;
pub use route::{Peer, Route};
pub use server::Server;
