//! Errors of commands, with exit codes and hints.

use std::fmt;
use std::process::ExitCode;

use super::{Shared, manual};

/// Exit codes that scripts may rely on; 0 means success.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Failed = 1,
    Usage = 2,
    NotFound = 3,
    Unreachable = 4,
    Refused = 5,
    /// The exit code that shells report for Ctrl-C.
    Interrupted = 130,
}

impl Kind {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Failed => "failed",
            Self::Usage => "usage",
            Self::NotFound => "not_found",
            Self::Unreachable => "unreachable",
            Self::Refused => "refused",
            Self::Interrupted => "interrupted",
        }
    }
}

/// An error to print for the user, with hints on separate lines.
#[derive(Debug)]
pub struct Error {
    kind: Kind,
    message: String,
    hints: Vec<String>,
    /// Error code from the node's response, if there was one.
    code: String,
    /// A line that links to the explanation of the code.
    manual: Option<Box<str>>,
}

impl Error {
    pub fn new(kind: Kind, message: impl Into<String>) -> Self {
        let message: String = message.into();
        Self {
            kind,
            message: protocol::name::unescape_marks(&message),
            hints: Vec::new(),
            code: String::new(),
            manual: None,
        }
    }

    /// Adds the error code from the node's response.
    #[must_use]
    pub(super) fn coded(mut self, code: String) -> Self {
        self.code = code;
        self
    }

    /// Links the error code to the manual of the node at `base`.
    #[must_use]
    pub(super) fn explained_at(mut self, base: &str) -> Self {
        self.manual = manual::error_pointer(base, &self.code).map(String::into_boxed_str);
        self
    }

    /// Adds a hint that says how to fix the problem.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    pub(super) fn has_hint(&self, hint: &str) -> bool {
        self.hints.iter().any(|known| known == hint)
    }

    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// The error code from the node's response, such as `token_unknown`; empty if there was none.
    pub(super) fn code(&self) -> &str {
        &self.code
    }

    /// Prints the error as text or JSON and returns the exit code.
    pub fn report(&self, shared: &Shared) -> ExitCode {
        self.report_as(shared.json)
    }

    pub(super) fn report_as(&self, is_json: bool) -> ExitCode {
        self.print(None, is_json);
        ExitCode::from(self.kind as u8)
    }

    /// Prints the error, with the `subject` that it concerns if a command has several: its JSON
    /// field and its name.
    #[expect(
        clippy::print_stderr,
        clippy::print_stdout,
        reason = "this is the command line"
    )]
    pub(super) fn print(&self, subject: Option<(&str, &str)>, is_json: bool) {
        if is_json {
            let mut line = serde_json::json!({
                "error": { "kind": self.kind.as_str(), "message": self.message, "hints": self.hints }
            });
            if let Some((field, name)) = subject {
                line["error"][field] = name.into();
            }
            println!("{line}");
        } else {
            let name = subject.map_or_else(String::new, |(_, name)| format!("{name:?}: "));
            eprintln!("error: {name}{}", self.message);
            for hint in &self.hints {
                eprintln!("hint: {hint}");
            }

            let mut texts = self.hints.iter().chain([&self.message]);
            let named = texts.find_map(|text| manual::pointer(text));
            // A list of failures would repeat the same link.
            if subject.is_none()
                && let Some(pointer) = named.as_deref().or(self.manual.as_deref())
            {
                eprintln!("{pointer}");
            }
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}

impl From<clap::Error> for Error {
    fn from(error: clap::Error) -> Self {
        let text = error.to_string();
        let Some(text) = text.strip_prefix("error: ") else {
            // Clap answers a missing subcommand with the whole help text.
            return Self::new(Kind::Usage, "a command or argument is missing").hint(text);
        };
        let mut paragraphs = text
            .split("\n\n")
            .map(|paragraph| paragraph.split_whitespace().collect::<Vec<_>>().join(" "));
        let error = Self::new(Kind::Usage, paragraphs.next().unwrap_or_default());
        paragraphs.fold(error, Self::hint)
    }
}
