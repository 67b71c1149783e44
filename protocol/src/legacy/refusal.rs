//! Pure: why a node closes a peer's connection. The releases send one close code for all reasons,
//! so only the text tells them apart.

const FULL: &str = "too many connections, try again later";
const REMOVED_FROM_POOL: &str = "this worker was removed from its pool";
/// Part of the text of [`Refusal::Removed`].
pub const REMOVED: &str = "was removed from the cluster";

/// A close reason, which is sent as its displayed text.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("{}", FULL)]
    Full,
    /// The pool worker has left or was forgotten.
    #[error("{}", REMOVED_FROM_POOL)]
    RemovedFromPool,
    #[error("{0}")]
    Removed(String),
    #[error("{0}")]
    Other(String),
}

impl Refusal {
    pub fn from_text(text: String) -> Self {
        match text.as_str() {
            FULL => Self::Full,
            REMOVED_FROM_POOL => Self::RemovedFromPool,
            _ if text.contains(REMOVED) => Self::Removed(text),
            _ => Self::Other(text),
        }
    }
}
