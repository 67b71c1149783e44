//! Samples of rules for edit proxies.

use std::collections::BTreeMap;

use catalog::Command;
use catalog::editing::proxy::{Proxy, ProxyRecord};
use catalog::editing::proxy_rule::{ApplyRule, PutRule, Rule, RuleCommand};
use catalog::library::video::Video;
use catalog::snapshot::Record;
use protocol::id::RuleId;
use protocol::job::Priority;
use testkit::world::{at_ms, video_id};

use super::project_id;

fn rule_id() -> RuleId {
    RuleId::derived(at_ms(0), 1, 60)
}

fn filter() -> BTreeMap<String, String> {
    BTreeMap::from([("camera".to_owned(), "ARRI* 名".to_owned())])
}

pub(super) fn commands() -> Vec<Command> {
    let rule = rule_id();
    let commands = [
        RuleCommand::Put(Box::new(PutRule {
            rule,
            name: "Dailies 名".to_owned(),
            project: Some(project_id()),
            filter: filter(),
            preset: "prores-proxy".to_owned(),
            is_on: true,
            is_for_past: true,
            priority: Priority::High,
        })),
        RuleCommand::Delete { rule },
        RuleCommand::Apply(ApplyRule {
            rule,
            revision: 300,
            videos: vec![video_id(3), video_id(4)],
        }),
    ];
    let commands = commands.into_iter();
    commands.map(Command::Rule).collect()
}

pub(super) const fn name_of(command: &RuleCommand) -> &'static str {
    match command {
        RuleCommand::Put(_) => "rule_put",
        RuleCommand::Delete { .. } => "rule_delete",
        RuleCommand::Apply(_) => "rule_apply",
    }
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let rule = Rule {
        id: rule_id(),
        name: "Dailies 名".to_owned(),
        filter: filter(),
        preset: "prores-proxy".to_owned(),
        since: Some(at_ms(1)),
        created_at: at_ms(0),
        revision: 300,
        priority: Priority::Low,
        ..Default::default()
    };
    let account = Some(testkit::world::blob(7));
    let saved = Rule {
        saved_by: account,
        saved_at: at_ms(2),
        ..rule.clone()
    };
    let added = Video {
        added_by: account,
        edited: account.map(|it| Box::new((it, at_ms(3)))),
        ..super::video()
    };
    let video = Video {
        rules: [(rule_id(), 300)].into(),
        ..super::video()
    };
    let proxy = ProxyRecord::Proxy(Proxy {
        rule: Some(rule_id()),
        ..super::proxy()
    });
    vec![
        ("rule_saved_by", Record::Rule(saved)),
        ("video_added_by", Record::Video(added)),
        ("rule", Record::Rule(rule)),
        ("video_with_rule", Record::Video(video)),
        ("proxy_of_rule", Record::Proxy(proxy)),
    ]
}
