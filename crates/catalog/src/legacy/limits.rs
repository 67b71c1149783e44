//! Pure: the rejection for an exceeded quota, which the releases identify only by its phrase.

use crate::{Rejection, limits};

const QUOTA: &str = "keeps in bytes";

impl Rejection {
    /// Refuses if `given` bytes exceed the quota of `owner`, such as a project.
    pub(crate) fn check_quota(owner: &str, given: u64, limit: u64) -> Result<(), Self> {
        limits::at_most(&format!("what {owner} {QUOTA}"), given, limit)
    }

    /// Whether the quota of an API token or a project was exceeded.
    pub fn is_over_quota(&self) -> bool {
        matches!(self, Self::Limit { what, .. } if what.ends_with(QUOTA))
    }
}
