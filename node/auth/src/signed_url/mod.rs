//! Signs and verifies playback URLs, and rotates their keys.

pub mod cdn_check;
pub mod grant;
pub mod key_derivation;
pub mod key_rotation;
