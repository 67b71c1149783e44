//! Pure: authentication, users, projects, permissions and the audit log.

pub mod api_token;
pub mod users;
