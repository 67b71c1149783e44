//! Authentication, users, projects, permissions and the audit log.

pub(crate) mod api_token;
pub(crate) mod audit_chain;
pub(crate) mod audit_log;
pub(crate) mod authenticate;
pub(crate) mod branding;
pub(crate) mod device_login;
pub(crate) mod offline_sign_in;
pub(crate) mod permissions;
pub(crate) mod project;
pub(crate) mod recovery;
pub(crate) mod return_url;
pub(crate) mod session;
pub(crate) mod sign_in;
pub(crate) mod sign_in_log;
pub(crate) mod sso;
pub(crate) mod users;
