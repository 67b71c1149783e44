//! Publishes finished units to the origin, playlists last.
//!
//! The service compares the desired state in the catalogue with the origin. It can be stopped or
//! killed at any point, and continues from there.

pub mod audit_archive;
pub mod cdn_purge;
pub mod folder_delivery;
mod growing_playlists;
pub mod missing;
pub mod origin_marker;
pub mod origin_move;
pub mod orphans;
pub mod plan;
mod presence;
mod retention;
mod service;
pub mod sweep;
mod uploader;

pub use service::{Options, Service};
pub use uploader::OnWritten;

#[cfg(test)]
mod faults;
#[cfg(any(test, feature = "testing"))]
pub mod fixture;
#[cfg(test)]
mod local_rendition_tests;
#[cfg(test)]
mod servers;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod unmounted_tests;
