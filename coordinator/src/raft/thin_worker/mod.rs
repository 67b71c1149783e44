//! Workers that hold only their own jobs instead of the whole catalogue.

pub(crate) mod feed;
pub(crate) mod remote;
