//! Pure: authentication, users, projects, permissions and the audit log.

pub mod account;
pub mod api_token;
pub mod audit_action;
pub mod audit_chain;
mod audit_counts;
pub mod audit_log;
pub(crate) mod authorize;
pub mod branding;
pub mod caller;
mod revocation;
pub mod sign_in_log;
pub mod users;
pub(crate) mod worker_commands;
