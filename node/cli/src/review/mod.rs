//! Comments, versions, approvals and review links.

pub(crate) mod review_link;
