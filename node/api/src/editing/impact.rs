//! Counts the rendered files that a change would make outdated, without making the change.

use std::collections::BTreeMap;

use api_types::editing::file::Impact;
use catalog::access::caller::Caller;
use catalog::editing::file::Reference;
use catalog::{Catalog, Command, Stamp};
use node_base::runtime::blocking;
use protocol::id::RuleId;
use protocol::preset::Preset;

use crate::error::Error;
use crate::state::Api;

/// Applies `commands` to a copy of the catalogue, and fails if one of them is rejected.
pub(super) async fn of(api: &Api, caller: Caller, commands: Vec<Command>) -> Result<Impact, Error> {
    let before = Box::new(api.catalog.without_local_view().read(Catalog::clone));
    blocking(move || {
        let mut after = before.clone();
        for (index, command) in (1..).zip(commands) {
            // No log entry has this many commands, so the derived IDs can't be in use.
            let stamp = Stamp {
                index,
                sequence: u16::MAX,
                at: before.at(),
            };
            after.apply_by(stamp, caller.by(), command).reply?;
        }

        let impact = before.impact_of(&after);
        let by_rules = replaced_by_rules(&before, &after);
        Ok(Impact {
            outdated: impact.outdated + by_rules,
            replaced: impact.replaced + by_rules,
        })
    })
    .await
}

/// A rule that gets another preset, or is enabled, replaces its proxies although their own inputs are
/// unchanged.
fn replaced_by_rules(before: &Catalog, after: &Catalog) -> u64 {
    let presets = |catalog: &Catalog| -> BTreeMap<RuleId, Preset> {
        let enabled = catalog.rules().filter(|rule| rule.is_on);
        let presets = enabled.filter_map(|rule| Some((rule.id, catalog.preset(&rule.preset)?)));
        presets.collect()
    };
    let (old, mut changed) = (presets(before), presets(after));
    changed.retain(|rule, preset| old.get(rule) != Some(preset));
    if changed.is_empty() {
        return 0;
    }

    let finished = after.proxies().filter(|proxy| proxy.rendered.is_some());
    let replaced = finished.filter(|proxy| {
        let preset = proxy.rule.and_then(|rule| changed.get(&rule));
        preset.is_some_and(|preset| {
            *preset != proxy.preset || after.is_replaced_automatically(Reference::Proxy(proxy.id))
        })
    });
    replaced.count() as u64
}
