//! Authentication: passwords, single sign-on, signed playback URLs and the public TLS certificate.

pub mod certificate_check;
pub mod oidc;
pub mod password;
pub mod public_certificate;
pub mod signed_url;
pub mod totp;
