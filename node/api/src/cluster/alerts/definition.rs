//! Pure: the definitions in `monitoring/alerts.json`, from which the Prometheus rules are generated.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;
use std::sync::LazyLock;

use bytesize::ByteSize;
use protocol::cluster::alert::{Alert, Condition};
use protocol::time::{Span, Timestamp};
use serde::Deserialize;

/// By name. A test checks that the file is valid.
pub(super) static DEFINITIONS: LazyLock<BTreeMap<String, Definition>> = LazyLock::new(|| {
    let text = include_str!("../../../../../monitoring/alerts.json");
    serde_json::from_str(text).unwrap_or_default()
});

#[derive(Debug, Deserialize)]
pub(super) struct Definition {
    /// How long the condition must hold before the alert fires, in `m`, `h` or `d`.
    #[serde(rename = "for")]
    delay: String,
    severity: String,
    /// What is wrong, as a Prometheus template.
    summary: String,
    advice: String,
    /// Whether it is listed before it fires.
    #[serde(default)]
    pub(super) immediate: bool,
    /// A more severe alert that is listed instead.
    pub(super) hidden_by: Option<String>,
}

impl Definition {
    pub(super) fn delay(&self) -> Option<Span> {
        let units = [('m', 60), ('h', 3600), ('d', 86_400)];
        units.into_iter().find_map(|(unit, seconds)| {
            let count: u64 = self.delay.strip_suffix(unit)?.parse().ok()?;
            Some(Span::from_secs(count * seconds))
        })
    }

    /// Whether Prometheus gets it from the node that it is about.
    pub(super) fn is_per_instance(&self) -> bool {
        self.summary.contains("$labels.instance")
    }

    pub(super) fn alert(&self, condition: &Condition, since: Timestamp) -> Alert {
        let mut summary = self
            .summary
            .replace("{{ $value }}", &condition.value.to_string())
            .replace(
                "{{ $value | humanize }}B",
                &ByteSize(condition.value).display().si().to_string(),
            );
        for label in ["instance", "worker", "subject"] {
            let placeholder = ["{{ $labels.", label, " }}"].concat();
            summary = summary.replace(&placeholder, &condition.subject);
        }
        match &condition.cause {
            Some(sentences) if sentences.ends_with('.') => {
                summary = format!("{summary} {sentences}");
            }
            Some(clause) => summary = format!("{}: {clause}.", summary.trim_end_matches('.')),
            None => {}
        }
        Alert {
            name: condition.name.clone(),
            subject: condition.subject.clone(),
            severity: self.severity.clone(),
            summary,
            advice: self.advice.clone(),
            since,
        }
    }
}
