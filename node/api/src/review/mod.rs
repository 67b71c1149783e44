//! Comments, versions, approvals and review links.

pub(crate) mod comment;
pub(crate) mod drawing;
pub(crate) mod guest;
pub(crate) mod inbox;
pub(crate) mod review_link;
pub(crate) mod version;
