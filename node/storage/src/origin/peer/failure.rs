//! Carries the serving node's errors through `object_store`, so that they keep their class and remedy.

use protocol::cluster::origin_peer::{Failure, FailureKind};

use crate::origin::{Class, Error, explain};

const STORE: &str = "peer";

/// A failure on the serving node, or on the way to it.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{}", .0.message)]
pub(in crate::origin) struct Forwarded(pub(super) Failure);

impl Forwarded {
    pub(super) fn new(kind: FailureKind, message: impl std::fmt::Display) -> Self {
        Self(Failure {
            kind,
            message: message.to_string(),
            remedy: None,
        })
    }

    pub(super) fn unavailable(message: impl std::fmt::Display) -> Self {
        Self::new(FailureKind::Unavailable, message)
    }

    /// The serving node has sent a response that doesn't fit the request.
    pub(super) fn unexpected() -> Self {
        Self::new(FailureKind::Other, "the node sent an unexpected response")
    }

    /// Adds the name of the serving node to the message.
    pub(super) fn on_node(mut self, name: &str) -> Self {
        self.0.message = format!("node {name}: {}", self.0.message);
        self
    }

    /// Whether the request may succeed on another node.
    pub(super) fn is_outage(&self) -> bool {
        self.class() != Class::Other
    }

    /// The failure inside `error`, if it came from a peer.
    pub(in crate::origin) fn inside(error: &object_store::Error) -> Option<&Self> {
        match error {
            object_store::Error::Generic { source, .. } => source.downcast_ref(),
            _ => None,
        }
    }

    pub(in crate::origin) fn explanation(&self) -> explain::Explanation {
        explain::Explanation {
            said: self.0.message.clone(),
            remedy: self.0.remedy.as_deref().and_then(explain::known_remedy),
            class: self.class(),
        }
    }

    const fn class(&self) -> Class {
        match self.0.kind {
            FailureKind::Unavailable => Class::Away,
            FailureKind::Credentials => Class::Refused,
            FailureKind::NoBucket => Class::NoBucket,
            FailureKind::NotFound | FailureKind::Condition | FailureKind::Other => Class::Other,
        }
    }
}

impl From<Forwarded> for object_store::Error {
    fn from(failure: Forwarded) -> Self {
        let (path, kind) = (String::new(), failure.0.kind);
        match kind {
            FailureKind::NotFound => Self::NotFound {
                path,
                source: "the object doesn't exist".into(),
            },
            FailureKind::Condition => Self::Precondition {
                path,
                source: Box::new(failure),
            },
            _ => Self::Generic {
                store: STORE,
                source: Box::new(failure),
            },
        }
    }
}

impl From<Error> for Forwarded {
    fn from(error: Error) -> Self {
        match error {
            Error::Store {
                said,
                remedy,
                class,
                ..
            } => Self(Failure {
                kind: match class {
                    Class::Away => FailureKind::Unavailable,
                    Class::Refused => FailureKind::Credentials,
                    Class::NoBucket => FailureKind::NoBucket,
                    Class::Other => FailureKind::Other,
                },
                message: said,
                remedy: remedy.map(str::to_owned),
            }),
            error if error.is_not_found() => Self::new(FailureKind::NotFound, error),
            error if error.is_outage() => Self::unavailable(error),
            error => Self::new(FailureKind::Other, error),
        }
    }
}
