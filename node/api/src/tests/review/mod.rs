//! Tests of comments, versions, approvals and review links.

pub(crate) mod comments;
pub(crate) mod guests;
mod inbox;
mod stringouts;
