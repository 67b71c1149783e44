//! Comments, versions, approvals and review links.

pub(crate) mod active_links;
pub(crate) mod approvals;
pub(crate) mod comments;
pub(crate) mod review_link;
pub(crate) mod versions;
