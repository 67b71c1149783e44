//! Identity and authentication: certificates, playback grants and the local socket.

pub mod cdn_check;
pub mod certificate_check;
pub mod grant;
pub mod key_derivation;
pub mod key_rotation;
pub mod oidc;
pub mod password;
pub mod public_certificate;
