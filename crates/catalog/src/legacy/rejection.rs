//! Pure: rejections for the nodes of a format level that lacks their code.

use protocol::codec;
use protocol::format_level::FormatLevel;

use crate::rejection::{Kind, Reason, Rejection};

/// Version 0.4.0 recognises an exceeded quota only by this end of its subject.
const QUOTA: &str = "keeps in bytes";

impl Rejection {
    /// Returns a rejection of the same kind that can be encoded at `level`.
    #[must_use]
    pub fn for_level(self, level: FormatLevel) -> Self {
        let Self::Coded(reason) = &self else {
            return self;
        };
        if codec::encode_at(level, &self).is_ok() {
            return self;
        }

        let over = |what: String, &given: &u64, &limit: &u64| Self::Limit { what, given, limit };
        match reason {
            Reason::OverQuota {
                owner,
                given,
                limit,
            } => over(format!("the data that {owner} {QUOTA}"), given, limit),
            Reason::TooLong { given, limit, .. }
            | Reason::FileTooLarge { given, limit }
            | Reason::BinTooLarge { given, limit }
            | Reason::OutPointAfterEnd { given, limit } => {
                over(format!("{reason}; the value"), given, limit)
            }
            _ => match self.kind() {
                Kind::NotFound => Self::not_found(format!("match: {reason}")),
                Kind::Exists => Self::exists(format!("{reason}, so it")),
                _ => Self::wrong_state("the request", format!("refused: {reason}")),
            },
        }
    }

    /// Whether the quota of an API token or a project was exceeded.
    pub fn is_over_quota(&self) -> bool {
        match self {
            Self::Limit { what, .. } => what.ends_with(QUOTA),
            _ => matches!(self, Self::Coded(Reason::OverQuota { .. })),
        }
    }
}
