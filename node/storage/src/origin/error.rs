//! Errors of the origin, with text for the operator.

use std::path::PathBuf;

use super::explain;
use super::explain::Class;
use super::peer::Forwarded;

/// Why an operation on the origin failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{text}")]
    Described { text: String },
    /// The change was not attempted, because it could affect another cluster's files.
    #[error("{text}")]
    NotOurs { text: String },
    #[error("cannot create the origin folder {path}: {source}")]
    Folder {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("cannot read {path}: {source}")]
    File {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("{key:?} is not a valid object key: {source}")]
    Key {
        key: String,
        source: object_store::path::Error,
    },
    #[error("there is no object {key}")]
    NotFound { key: String },
    #[error(
        "object {key} is {size_bytes} bytes, which exceeds the read limit of {max_bytes} bytes"
    )]
    TooLarge {
        key: String,
        size_bytes: u64,
        max_bytes: u64,
    },
    /// The store failed. Its message (`said`) and the suggested fix (`remedy`) are shown to users and
    /// contain no secrets. The source error may contain secrets.
    #[error(
        "cannot {action} {key} in the {}: {said}{}",
        place(*is_archive),
        hint(*remedy, *is_archive)
    )]
    Store {
        action: &'static str,
        key: String,
        said: String,
        remedy: Option<&'static str>,
        class: Class,
        is_archive: bool,
    },
}

const fn place(is_archive: bool) -> &'static str {
    if is_archive { "archive" } else { "origin" }
}

fn hint(remedy: Option<&'static str>, is_archive: bool) -> String {
    match remedy {
        Some(remedy) if is_archive => format!("; {}", explain::for_archive(remedy)),
        Some(remedy) => format!("; {remedy}"),
        None => String::new(),
    }
}

impl Error {
    pub fn is_not_found(&self) -> bool {
        matches!(self, Self::NotFound { .. })
    }

    /// The store's error without the object's key, for messages that already name the object.
    pub fn reason(&self) -> String {
        match self {
            Self::Store {
                said,
                remedy,
                is_archive,
                ..
            } => format!("{said}{}", hint(*remedy, *is_archive)),
            other => other.to_string(),
        }
    }

    /// Whether all other requests would fail as well.
    pub fn is_outage(&self) -> bool {
        match self {
            Self::Store { class, .. } => *class != Class::Other,
            Self::Folder { .. } | Self::NotOurs { .. } => true,
            _ => false,
        }
    }

    /// Whether the object must be restored from an archive before it can be read.
    pub fn is_archived(&self) -> bool {
        matches!(
            self,
            Self::Store {
                remedy: Some(explain::ARCHIVED),
                ..
            }
        )
    }

    /// Whether the store has no space for the write, or none above `limits.disk_reserve`.
    pub fn is_full(&self) -> bool {
        matches!(
            self,
            Self::Store {
                remedy: Some(explain::FULL),
                ..
            }
        )
    }

    /// If this error means that no credentials were found, adds `why` the configured ones are not
    /// used.
    pub(super) fn without_credentials(self, why: &str) -> Self {
        match self {
            Self::Store {
                action,
                key,
                said,
                remedy: Some(explain::NO_CREDENTIALS),
                class,
                is_archive,
            } => Self::Store {
                action,
                key,
                said: format!("{said}; {why}"),
                remedy: None,
                class,
                is_archive,
            },
            error => error,
        }
    }

    /// Words the error for an archive instead of the origin.
    pub(super) fn in_archive(mut self) -> Self {
        if let Self::Store { is_archive, .. } = &mut self {
            *is_archive = true;
        }
        self
    }

    pub(crate) fn of(action: &'static str, key: &str) -> impl FnOnce(object_store::Error) -> Self {
        let key = key.to_owned();
        move |error| {
            let mut chain = vec![error.to_string()];
            let mut source = std::error::Error::source(&error);
            while let Some(inner) = source {
                chain.push(inner.to_string());
                source = inner.source();
            }
            let explained = Forwarded::inside(&error)
                .map_or_else(|| explain::explain(&chain), Forwarded::explanation);
            // Stores also answer "not found" if the bucket does not exist. Do not report that as a
            // missing object.
            let missing = matches!(error, object_store::Error::NotFound { .. });
            if missing && explained.class != Class::NoBucket {
                return Self::NotFound { key };
            }
            Self::Store {
                action,
                key,
                said: explained.said,
                remedy: explained.remedy,
                class: explained.class,
                is_archive: false,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_archived_object_is_not_a_problem_with_the_credentials() {
        for (code, is_archived) in [
            ("InvalidObjectState", true),
            ("BlobArchived", true),
            ("AccessDenied", false),
        ] {
            let error = Error::of("read", "a.mov")(object_store::Error::Generic {
                store: "S3",
                source: format!("403 Forbidden: <Error><Code>{code}</Code></Error>").into(),
            });
            assert_eq!(error.is_archived(), is_archived, "{code}");
            assert_eq!(error.is_outage(), !is_archived, "{code}");
        }
    }
}
