//! Tests of authentication, users, projects, permissions and the audit log.

pub(crate) mod audit_log;
mod revocation;
pub(crate) mod safety;
pub(crate) mod sign_in_log;
pub(crate) mod sso;
pub(crate) mod sso_callback;
mod totp;
pub(crate) mod users;
pub(crate) mod walk;
