//! Samples for format level 4: storage policies and last use.

use catalog::Command;
use catalog::archive::ArchiveRecord;
use catalog::archive::policy::{Policy, PolicyCommand};
use catalog::library::video::Video;
use catalog::snapshot::Record;
use protocol::id::{CardId, PolicyId};
use protocol::time::Span;
use testkit::world::{at_ms, video_id};

fn policy() -> Policy {
    Policy {
        id: PolicyId::derived(at_ms(0), 1, 61),
        name: "Unused 名".to_owned(),
        archive: "nas".to_owned(),
        project: Some(super::project_id()),
        older_than: Some(Span::from_secs(300)),
        unused_for: Some(Span::from_secs(200)),
        keep_local: true,
        is_disabled: false,
    }
}

pub(super) fn commands() -> [Command; 4] {
    let files = vec![
        (video_id(3), None),
        (video_id(4), Some(CardId::of_key("A001"))),
    ];
    let commands = [
        PolicyCommand::Put(Box::new(policy())),
        PolicyCommand::Delete(policy().id),
        PolicyCommand::Apply(Box::new(policy()), files),
        PolicyCommand::Used(vec![video_id(3), video_id(4)]),
    ];
    commands.map(Command::Policy)
}

pub(super) const fn name_of(command: &PolicyCommand) -> &'static str {
    match command {
        PolicyCommand::Put(_) => "policy_put",
        PolicyCommand::Delete(_) => "policy_delete",
        PolicyCommand::Apply(..) => "policy_apply",
        PolicyCommand::Used(_) => "policy_used",
    }
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let used = Video {
        used_at: Some(at_ms(3)),
        ..super::video()
    };
    let since = ArchiveRecord::UseRecordedSince(at_ms(2));
    vec![
        (
            "storage_policy",
            Record::Archive(ArchiveRecord::Policy(policy())),
        ),
        ("use_recorded_since", Record::Archive(since)),
        ("video_used", Record::Video(used)),
    ]
}
