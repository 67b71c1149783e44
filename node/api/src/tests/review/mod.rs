//! Tests of comments, versions, approvals and review links.

pub(crate) mod comments;
mod guest_contents;
pub(crate) mod guests;
mod inbox;
mod private_feedback;
mod stringouts;
