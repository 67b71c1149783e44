//! Pure: why a node closes a peer's connection, and the QUIC close codes for that.

use crate::format_level::FormatLevel;
use crate::legacy::refusal as legacy;

const FULL: u32 = 32;
const REMOVED_FROM_POOL: u32 = 33;
const REMOVED: u32 = 34;
const OTHER: u32 = 35;

/// A close reason, which is sent as a code and its displayed text.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("{}", legacy::FULL)]
    Full,
    /// The pool worker has left or was forgotten.
    #[error("{}", legacy::REMOVED_FROM_POOL)]
    RemovedFromPool,
    #[error("{0}")]
    Removed(String),
    #[error("{0}")]
    Other(String),
}

impl Refusal {
    /// The close code on a connection with the format level `level`.
    pub const fn code(&self, level: FormatLevel) -> u32 {
        match self {
            _ if !level.has_refusal_codes() => legacy::CODE,
            Self::Full => FULL,
            Self::RemovedFromPool => REMOVED_FROM_POOL,
            Self::Removed(_) => REMOVED,
            Self::Other(_) => OTHER,
        }
    }

    /// `None` if the connection was closed for another reason than a refusal.
    pub fn of_close(code: u64, text: String) -> Option<Self> {
        Some(match u32::try_from(code).ok()? {
            FULL => Self::Full,
            REMOVED_FROM_POOL => Self::RemovedFromPool,
            REMOVED => Self::Removed(text),
            OTHER => Self::Other(text),
            legacy::CODE => legacy::parse(text),
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn received(sent: &Refusal, level: FormatLevel) -> Option<Refusal> {
        Refusal::of_close(sent.code(level).into(), sent.to_string())
    }

    #[test]
    fn a_refusal_arrives_at_both_format_levels() {
        for sent in [
            Refusal::Full,
            Refusal::RemovedFromPool,
            Refusal::Removed("node 2 was removed from the cluster".to_owned()),
            Refusal::Other("this is another cluster".to_owned()),
        ] {
            for level in [FormatLevel::PREVIOUS, FormatLevel::NEWEST] {
                assert_eq!(received(&sent, level).as_ref(), Some(&sent));
            }
        }
        assert_eq!(Refusal::of_close(0, "done".to_owned()), None);
    }

    #[test]
    fn the_text_does_not_override_the_code() {
        let sent = Refusal::Other("its CA was removed from the cluster".to_owned());
        assert_eq!(received(&sent, FormatLevel::NEWEST), Some(sent));
    }
}
