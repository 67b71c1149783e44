//! Tests the definitions of alerts, their timing, and the conditions that need a history.

use super::*;
use protocol::time::Timestamp;

fn minute(number: i64) -> Timestamp {
    Timestamp::from_millis(number * 60_000)
}

#[test]
fn the_nodes_check_exactly_the_alerts_that_are_defined() {
    let source = [
        include_str!("conditions.rs"),
        include_str!("history.rs"),
        include_str!("mod.rs"),
    ]
    .concat();
    let names = source.split('"').filter(|it| it.starts_with("Reelmesh"));
    let checked: BTreeSet<&str> = names.collect();
    let defined: BTreeSet<&str> = DEFINITIONS.keys().map(String::as_str).collect();
    assert_eq!(checked, defined);
    for (name, definition) in &*DEFINITIONS {
        assert!(definition.delay().is_some(), "{name}");
        let alert = definition.alert(&Condition::default(), minute(0));
        assert!(!alert.summary.contains('{'), "{name}");
    }
}

#[test]
fn an_alert_starts_and_ends_once_in_spite_of_flapping_and_restarts() {
    let (mut tracker, mut firing, mut log) = (Tracker::default(), Vec::new(), Vec::new());
    for at in 0..40 {
        if at == 12 {
            tracker = Tracker::default();
        }
        let mut found = Found::default();
        let holds = matches!(at, 0..=2 | 4..=10 | 14..=15);
        found.add("ReelmeshNotReady", "a", holds);
        let offline = (16..30).contains(&at).then_some("a").into_iter().collect();
        for change in tracker.update(&found.0, &firing, &offline, minute(at)).1 {
            firing = match change {
                AlertCommand::Start(alert) => vec![*alert],
                _ => Vec::new(),
            };
            log.push((at, firing.len()));
        }
    }
    assert_eq!(log, [(9, 1), (35, 0)]);
}

#[test]
fn trends_and_deadlines_raise_their_alerts() {
    let raised = |change: fn(&mut Sample)| {
        let mut sample = Sample {
            at: minute(10_000),
            disk_free_bytes: 300,
            disk_total_bytes: 1000,
            ..Sample::default()
        };
        sample.readings.certificate = Some((minute(0), minute(100_000)));
        let (mut history, mut found) = (History::default(), Found::default());
        history.check(&mut found, sample);
        sample.at = minute(10_005);
        change(&mut sample);
        history.check(&mut found, sample);
        found.0.into_iter().map(|it| it.name).collect::<String>()
    };
    assert_eq!(raised(|it| it.disk_free_bytes = 250), "");
    assert_eq!(
        raised(|it| it.disk_free_bytes = 200),
        "ReelmeshDiskFullSoon"
    );
    assert_eq!(raised(|it| it.failed_jobs = 6), "ReelmeshJobsFail");
    assert_eq!(
        raised(|it| it.readings.server_errors = 1),
        "ReelmeshHttpErrors"
    );
    let failed = raised(|sample| sample.readings.has_backup_failed = true);
    assert_eq!(failed, "ReelmeshBackupFailed");
    let alone = raised(|sample| sample.readings.has_only_own_backups = true);
    assert_eq!(alone, "ReelmeshBackupOnDataDisk");
    let stalled = raised(|it| it.readings.units_to_publish = 1);
    assert_eq!(stalled, "ReelmeshPublishingStalled");
    let later = raised(|it| it.at = minute(98_560));
    assert_eq!(later, "ReelmeshBackupOldReelmeshCertificateExpires");
}
