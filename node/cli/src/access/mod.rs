//! Authentication, users, projects, permissions and the audit log.

pub(crate) mod audit_log;
pub(crate) mod branding;
pub(crate) mod login;
pub(crate) mod projects;
pub(crate) mod token;
mod token_lookup;
mod totp;
pub(crate) mod users;
pub(crate) mod whoami;
