//! `[[rule]]`: rules that create an edit proxy of every matching video.

use std::collections::BTreeMap;

use catalog::Catalog;
use catalog::editing::proxy_rule::{PutRule, RuleCommand, RuleSelector};
use protocol::id::RuleId;
use protocol::job::Priority;
use protocol::name::folded;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Error;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rule {
    pub name: String,
    /// Name of a project. Default: all projects except sealed ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<String>,
    /// Filter that selects videos, such as `{ camera = "ARRI*" }`. Default: all videos.
    #[serde(default)]
    pub filter: BTreeMap<String, Value>,
    #[serde(default = "preset")]
    pub preset: String,
    /// Whether the rule also applies to videos that were added before it.
    #[serde(default)]
    pub past: bool,
    #[serde(default = "on")]
    pub on: bool,
    /// Priority of the rule's jobs.
    #[serde(default = "low")]
    pub priority: Priority,
}

fn preset() -> String {
    "prores-proxy".to_owned()
}

const fn on() -> bool {
    true
}

const fn low() -> Priority {
    Priority::Low
}

impl Rule {
    pub(super) fn check(&self) -> Result<(), Error> {
        if self.name.trim().is_empty() {
            return Err(Error::invalid("rule.name", "the name is empty"));
        }
        Ok(())
    }

    /// Converts a rule from the catalogue into its form in the configuration file.
    fn of(catalog: &Catalog, rule: &catalog::editing::proxy_rule::Rule) -> Self {
        let project = rule.project.and_then(|id| catalog.project(id));
        let filter = rule.filter.iter();
        Self {
            name: rule.name.clone(),
            project: project.map(|project| project.name.clone()),
            filter: filter
                .map(|(name, value)| (name.clone(), Value::from(value.clone())))
                .collect(),
            preset: rule.preset.clone(),
            past: rule.since.is_none(),
            on: rule.is_on,
            priority: rule.priority,
        }
    }

    /// Returns a copy with all filter values converted to strings.
    pub(super) fn plain(&self) -> Self {
        let filter = self.filter.iter();
        let filter = filter.map(|(name, value)| (name.clone(), Value::from(text(value))));
        Self {
            filter: filter.collect(),
            ..self.clone()
        }
    }

    /// The command that creates or changes the rule.
    fn put(&self, catalog: &Catalog) -> Result<RuleCommand, Error> {
        let key = |problem: String| Error::invalid(format!("rule {:?}", self.name), problem);
        let project = self.project.as_ref().map(|name| {
            let found = catalog
                .projects()
                .find(|project| folded(&project.name) == folded(name));
            found.ok_or_else(|| key(format!("there is no project {name:?}")))
        });
        let project = project.transpose()?.map(|project| project.id);
        let filter = self.filter.iter();
        let filter = filter.map(|(name, value)| (name.clone(), text(value)));
        let filter: BTreeMap<String, String> = filter.collect();
        let concerned = RuleSelector {
            project,
            filter: &filter,
            since: None,
        };
        let found = catalog.count_matching(&concerned);
        found.map_err(|error| key(error.to_string()))?;
        let known = catalog.rule_called(&self.name);
        Ok(RuleCommand::Put(Box::new(PutRule {
            rule: known.map_or_else(|| RuleId::from_uuid(uuid::Uuid::now_v7()), |known| known.id),
            name: self.name.clone(),
            project,
            filter,
            preset: self.preset.clone(),
            is_on: self.on,
            is_for_past: self.past,
            priority: self.priority,
        })))
    }
}

/// Formats a value in the syntax of library filters: `["a", "b"]` becomes `a,b`.
fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(all) => all.iter().map(text).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}

/// Returns the cluster's rules in their configuration file form.
pub(super) fn of_cluster(catalog: &Catalog) -> impl Iterator<Item = Rule> {
    catalog.rules().map(|rule| Rule::of(catalog, rule))
}

/// Returns the command that sets the rule `name` to `value` from the file; `null` deletes the rule.
pub fn command(catalog: &Catalog, name: &str, value: &Value) -> Result<Option<RuleCommand>, Error> {
    if value.is_null() {
        let known = catalog.rule_called(name);
        return Ok(known.map(|rule| RuleCommand::Delete { rule: rule.id }));
    }
    let rule: Rule = serde_json::from_value(value.clone())
        .map_err(|error| Error::invalid(format!("rule {name:?}"), error.to_string()))?;
    rule.put(catalog).map(Some)
}
