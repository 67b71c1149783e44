//! Results of a check: of one operation, and of all of them together.

use std::time::Instant;

use serde::Serialize;

use crate::origin::{Class, Error};

/// Result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    Ok,
    /// The check failed, but nodes can still work.
    Warning,
    Failed,
    /// Does not apply to this kind of store.
    Skipped,
}

/// A single check.
#[derive(Debug, Clone, Serialize)]
pub struct Step {
    pub name: &'static str,
    pub outcome: Outcome,
    /// A description of the finding.
    pub seen: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "mend")]
    pub remedy: Option<String>,
    pub took_ms: u64,
}

/// The results of all checks.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    pub url: String,
    pub steps: Vec<Step>,
    /// Class of the first failure, which shows whether the whole store is affected.
    #[serde(skip)]
    pub class: Option<Class>,
}

impl Report {
    /// Adds the result of a check that began at `began`.
    pub(super) fn add(&mut self, name: &'static str, began: Instant, finding: Finding) {
        if finding.outcome == Outcome::Failed && self.class.is_none() {
            self.class = finding.class;
        }
        self.steps.push(Step {
            name,
            outcome: finding.outcome,
            seen: finding.text,
            remedy: finding.remedy,
            took_ms: u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX),
        });
    }

    pub fn failures(&self) -> usize {
        self.count(Outcome::Failed)
    }

    pub fn warnings(&self) -> usize {
        self.count(Outcome::Warning)
    }

    fn count(&self, outcome: Outcome) -> usize {
        self.steps
            .iter()
            .filter(|step| step.outcome == outcome)
            .count()
    }
}

/// Result of a check, before it gets a name and a duration.
pub(super) struct Finding {
    pub(super) outcome: Outcome,
    pub(super) text: String,
    pub(super) remedy: Option<String>,
    pub(super) class: Option<Class>,
}

impl Finding {
    fn new(outcome: Outcome, text: impl Into<String>) -> Self {
        Self {
            outcome,
            text: text.into(),
            remedy: None,
            class: None,
        }
    }

    pub(super) fn ok(text: impl Into<String>) -> Self {
        Self::new(Outcome::Ok, text)
    }

    pub(super) fn skipped(text: impl Into<String>) -> Self {
        Self::new(Outcome::Skipped, text)
    }

    pub(super) fn failed(text: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self {
            remedy: Some(remedy.into()),
            ..Self::new(Outcome::Failed, text)
        }
    }

    pub(super) fn warning(text: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self {
            outcome: Outcome::Warning,
            ..Self::failed(text, remedy)
        }
    }
}

impl From<Error> for Finding {
    fn from(error: Error) -> Self {
        match error {
            Error::Store {
                action,
                key,
                said,
                remedy,
                class,
                ..
            } => Self {
                outcome: Outcome::Failed,
                text: format!("cannot {action} {key}: {said}"),
                remedy: remedy.map(str::to_owned),
                class: Some(class),
            },
            error => Self::new(Outcome::Failed, error.to_string()),
        }
    }
}

pub(super) type CheckResult = Result<Finding, Error>;
