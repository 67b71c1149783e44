//! Converts between the `[[rule]]` sections of a configuration file and the catalogue's proxy rules.

use catalog::Catalog;
use catalog::editing::proxy_rule::{self as stored, PutRule, RuleCommand, RuleSelector};
use node_base::config::{Error, Rule};
use protocol::id::RuleId;
use protocol::name::folded;
use serde_json::Value;

/// Returns the cluster's rules in their configuration file form.
pub(crate) fn sections(catalog: &Catalog) -> Vec<Rule> {
    catalog.rules().map(|rule| section(catalog, rule)).collect()
}

fn section(catalog: &Catalog, rule: &stored::Rule) -> Rule {
    let project = rule.project.and_then(|id| catalog.project(id));
    Rule {
        name: rule.name.clone(),
        project: project.map(|project| project.name.clone()),
        filter: rule
            .filter
            .iter()
            .map(|(name, value)| (name.clone(), Value::from(value.clone())))
            .collect(),
        preset: rule.preset.clone(),
        past: rule.since.is_none(),
        on: rule.is_on,
        priority: rule.priority,
    }
}

/// Returns the command that sets the rule `name` to `value` from the file; `null` deletes the rule.
pub(crate) fn command(
    catalog: &Catalog,
    name: &str,
    value: &Value,
) -> Result<Option<RuleCommand>, Error> {
    if value.is_null() {
        let known = catalog.rule_called(name);
        return Ok(known.map(|rule| RuleCommand::Delete { rule: rule.id }));
    }

    let rule: Rule = serde_json::from_value(value.clone())
        .map_err(|error| Error::invalid(format!("rule {name:?}"), error.to_string()))?;
    put(catalog, rule).map(Some)
}

/// The command that creates or changes `rule`.
fn put(catalog: &Catalog, rule: Rule) -> Result<RuleCommand, Error> {
    let invalid = |problem: String| Error::invalid(format!("rule {:?}", rule.name), problem);

    let project = rule.project.as_ref().map(|name| {
        catalog
            .projects()
            .find(|project| folded(&project.name) == folded(name))
            .ok_or_else(|| invalid(format!("there is no project {name:?}")))
    });
    let project = project.transpose()?.map(|project| project.id);

    let filter = rule.filter_as_text();
    let selector = RuleSelector {
        project,
        filter: &filter,
        since: None,
    };
    catalog
        .count_matching(&selector)
        .map_err(|error| invalid(error.to_string()))?;

    let known = catalog.rule_called(&rule.name);
    Ok(RuleCommand::Put(Box::new(PutRule {
        rule: known.map_or_else(|| RuleId::from_uuid(uuid::Uuid::now_v7()), |known| known.id),
        name: rule.name,
        project,
        filter,
        preset: rule.preset,
        is_on: rule.on,
        is_for_past: rule.past,
        priority: rule.priority,
    })))
}
