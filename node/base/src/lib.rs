//! Code that the node and the CLI share: configuration, certificates and the upload client.

pub mod authority;
pub mod card_manifest;
pub mod checksum_files;
mod checksum_ignore;
pub mod config;
pub mod delivery_journal;
pub mod file_hash;
pub mod join_secret;
pub mod listing;
#[cfg(target_os = "linux")]
pub mod local_socket;
pub mod platform;
pub mod runtime;
pub mod speech;
pub mod test_overrides;
pub mod text_file;
pub mod upload_client;
pub mod url_text;
