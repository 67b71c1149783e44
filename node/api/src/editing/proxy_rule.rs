//! Serves `/api/v1/rules`: rules that create edit proxies automatically.

use std::collections::BTreeMap;

use api_types::Page;
use api_types::editing::file::Impact;
use api_types::editing::proxy_rule::{NewProxyRule, ProxyRule, ProxyRuleChange, ProxyRuleEstimate};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::editing::proxy_rule::{ProxyCounts, PutRule, Rule, RuleCommand, RuleSelector};
use catalog::{Catalog, Command};
use protocol::id::{ProjectId, RuleId};
use protocol::preset::Preset;

use super::{impact, proxy};
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::{Id, Json};
use crate::server::idempotency_header::new_id;
use crate::state::Api;

fn shown(catalog: &Catalog, rule: &Rule, made: &BTreeMap<RuleId, ProxyCounts>) -> ProxyRule {
    let made = made.get(&rule.id).copied().unwrap_or_default();
    let found = catalog.count_matching(&RuleSelector::from(rule));
    ProxyRule {
        id: rule.id,
        name: rule.name.clone(),
        project: rule.project,
        filter: rule.filter.clone(),
        preset: rule.preset.clone(),
        is_on: rule.is_on,
        past: rule.since.is_none(),
        priority: rule.priority,
        created_at: rule.created_at,
        videos: *found.as_ref().unwrap_or(&0),
        ready: made.ready,
        waiting: made.waiting,
        failed: made.failed,
        problem: found
            .err()
            .map(|error| error.to_string())
            .or_else(|| approval(catalog, rule)),
    }
}

fn approval(catalog: &Catalog, rule: &Rule) -> Option<String> {
    let videos = catalog.awaiting_approval(rule);
    (rule.is_on && videos > 0).then(|| {
        format!("Review links would offer {videos} of its proxies to guests. To approve that, a manager saves the rule or runs `reelmesh rules enable`.")
    })
}

/// Whether the account can see a rule of `project`. A rule without a project applies to all
/// projects.
fn sees(access: &Access, project: Option<ProjectId>) -> bool {
    project.map_or_else(
        || access.0.is_cluster_wide(),
        |project| access.0.sees(project),
    )
}

fn known(catalog: &Catalog, access: &Access, id: RuleId) -> Result<Rule, Error> {
    let rule = catalog.rule(id).filter(|rule| sees(access, rule.project));
    rule.cloned().ok_or_else(|| Error::rule_not_found(id))
}

fn one(api: &Api, access: &Access, id: RuleId) -> Result<Json<ProxyRule>, Error> {
    api.catalog.read(|catalog| {
        let rule = known(catalog, access, id)?;
        Ok(Json(shown(catalog, &rule, &catalog.proxy_counts_by_rule())))
    })
}

/// Checks that the account has access to the rule's scope, and returns the rule's preset.
fn preset_of(catalog: &Catalog, access: &Access, new: &NewProxyRule) -> Result<Preset, Error> {
    match new.project {
        Some(project) if !access.0.sees(project) => return Err(Error::project_not_found(project)),
        None if !access.0.is_cluster_wide() => {
            let detail = "A proxy rule for all projects requires access to all projects. Choose a project for this rule.";
            return Err(Error::not_allowed(detail));
        }
        _ => {}
    }
    proxy::preset(catalog, new.preset.as_deref(), new.project)
}

fn check_filter(catalog: &Catalog, new: &NewProxyRule) -> Result<(), Error> {
    let rule = RuleSelector {
        project: new.project,
        filter: &new.filter,
        since: None,
    };
    let found = catalog.count_matching(&rule);
    found.map_err(|error| Error::bad_request("bad_filter", error.to_string()))?;
    Ok(())
}

async fn propose(api: &Api, caller: Caller, command: RuleCommand) -> Result<(), Error> {
    api.catalog.propose(caller, Command::Rule(command)).await?;
    Ok(())
}

/// List edit proxy rules by name
#[utoipa::path(get, path = "/api/v1/rules", tag = "rules",
    responses((status = 200, body = Page<ProxyRule>)))]
pub(crate) async fn list(State(api): State<Api>, access: Access) -> Json<Page<ProxyRule>> {
    let mut items: Vec<ProxyRule> = api.catalog.read(|catalog| {
        let made = catalog.proxy_counts_by_rule();
        let seen = catalog.rules().filter(|rule| sees(&access, rule.project));
        seen.map(|rule| shown(catalog, rule, &made)).collect()
    });
    items.sort_by_cached_key(|rule| protocol::name::natural_key(&rule.name));
    Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// Create an edit proxy rule
///
/// From now on, each matching video gets an edit proxy as soon as it has been analysed.
#[utoipa::path(post, path = "/api/v1/rules", tag = "rules", request_body = NewProxyRule,
    responses((status = 201, body = ProxyRule), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(new): Json<NewProxyRule>,
) -> Result<(StatusCode, Json<ProxyRule>), Error> {
    let preset = api.catalog.read(|catalog| {
        let preset = preset_of(catalog, &access, &new)?;
        check_filter(catalog, &new).map(|()| preset)
    })?;
    let rule = RuleId::from_uuid(new_id());
    let put = PutRule {
        rule,
        name: new.name.trim().to_owned(),
        project: new.project,
        filter: new.filter,
        preset: preset.name,
        is_on: true,
        is_for_past: new.past,
        priority: new.priority,
    };
    propose(&api, caller, RuleCommand::Put(Box::new(put))).await?;
    Ok((StatusCode::CREATED, one(&api, &access, rule)?))
}

/// Estimate the proxies that a rule would create for existing videos
#[utoipa::path(post, path = "/api/v1/rules/estimate", tag = "rules", request_body = NewProxyRule,
    responses((status = 200, body = ProxyRuleEstimate), (status = 403, body = Problem), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn estimate(
    State(api): State<Api>,
    access: Access,
    Json(new): Json<NewProxyRule>,
) -> Result<Json<ProxyRuleEstimate>, Error> {
    api.catalog.read(|catalog| {
        let preset = preset_of(catalog, &access, &new)?;
        let rule = RuleSelector {
            project: new.project,
            filter: &new.filter,
            since: None,
        };
        let all = catalog.forecast(&rule, &preset);
        let all = all.map_err(|error| Error::bad_request("bad_filter", error.to_string()))?;
        Ok(Json(ProxyRuleEstimate {
            proxies: all.proxies,
            duration_ms: all.duration_ms,
            size_bytes: all.size_bytes,
        }))
    })
}

/// Change, enable or disable an edit proxy rule
///
/// Enabling a rule also applies it to videos that were added while it was disabled.
#[utoipa::path(patch, path = "/api/v1/rules/{id}", tag = "rules",
    params(("id" = RuleId, Path)), request_body = ProxyRuleChange,
    responses((status = 200, body = ProxyRule), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<RuleId>,
    Json(change): Json<ProxyRuleChange>,
) -> Result<Json<ProxyRule>, Error> {
    propose(&api, caller, changed(&api, &access, id, change)?).await?;
    one(&api, &access, id)
}

/// Count the edit proxies that changing a rule would replace
#[utoipa::path(post, path = "/api/v1/rules/{id}/estimate", tag = "rules",
    params(("id" = RuleId, Path)), request_body = ProxyRuleChange,
    responses((status = 200, body = Impact), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn estimate_rule_change(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<RuleId>,
    Json(change): Json<ProxyRuleChange>,
) -> Result<Json<Impact>, Error> {
    let command = Command::Rule(changed(&api, &access, id, change)?);
    impact::of(&api, caller, vec![command]).await.map(Json)
}

fn changed(
    api: &Api,
    access: &Access,
    id: RuleId,
    change: ProxyRuleChange,
) -> Result<RuleCommand, Error> {
    let put = api.catalog.read(|catalog| {
        let rule = known(catalog, access, id)?;
        let has_new_filter = change.filter.is_some();
        let new = NewProxyRule {
            name: change.name.unwrap_or(rule.name),
            project: rule.project,
            filter: change.filter.unwrap_or(rule.filter),
            preset: Some(change.preset.unwrap_or(rule.preset)),
            past: change.past.unwrap_or_else(|| rule.since.is_none()),
            priority: change.priority.unwrap_or(rule.priority),
        };
        let preset = preset_of(catalog, access, &new)?;
        // Only validate a new filter, so that a rule whose bin was deleted can still be disabled.
        if has_new_filter {
            check_filter(catalog, &new)?;
        }
        Ok::<_, Error>(PutRule {
            rule: id,
            name: new.name.trim().to_owned(),
            project: new.project,
            filter: new.filter,
            preset: preset.name,
            is_on: change.is_on.unwrap_or(rule.is_on),
            is_for_past: new.past,
            priority: new.priority,
        })
    })?;
    Ok(RuleCommand::Put(Box::new(put)))
}

/// Delete an edit proxy rule
///
/// The edit proxies that it created are kept.
#[utoipa::path(delete, path = "/api/v1/rules/{id}", tag = "rules",
    params(("id" = RuleId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<RuleId>,
) -> Result<StatusCode, Error> {
    api.catalog.read(|catalog| known(catalog, &access, id))?;
    propose(&api, caller, RuleCommand::Delete { rule: id }).await?;
    Ok(StatusCode::NO_CONTENT)
}
