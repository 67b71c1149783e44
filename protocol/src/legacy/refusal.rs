//! Pure: refusals of version 0.4.0, which has one close code and tells them apart by their text.

use crate::cluster::refusal::Refusal;

pub(crate) const CODE: u32 = 13;
pub(crate) const FULL: &str = "too many connections, try again later";
pub(crate) const REMOVED_FROM_POOL: &str = "this worker was removed from its pool";
/// Part of the text of [`Refusal::Removed`].
pub const REMOVED: &str = "was removed from the cluster";

pub(crate) fn parse(text: String) -> Refusal {
    match text.as_str() {
        FULL => Refusal::Full,
        REMOVED_FROM_POOL => Refusal::RemovedFromPool,
        _ if text.contains(REMOVED) => Refusal::Removed(text),
        _ => Refusal::Other(text),
    }
}
