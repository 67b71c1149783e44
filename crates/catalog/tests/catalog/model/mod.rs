//! Model-based safety test: runs random sequences of all commands, by all roles and by nodes.
//!
//! After each step, it compares the catalogue before and after. `MODEL_SEEDS=1000` runs more
//! sequences.

mod check;
pub(crate) mod generate;
mod pipeline;
mod rng;
mod run;
mod studio;

use catalog::{Command, invariant};
use protocol::format_level::FormatLevel;

use crate::golden::{name_of_command, samples};
use check::{Broken, Sort};
pub(crate) use pipeline::{frame_list, new_shot};
use run::{Report, Run, Situation};
pub(crate) use studio::{Proposer, Studio, actor};

const STEPS: usize = 400;

/// The kinds of command that take effect only in a state that the model doesn't reach.
const NEVER_ACCEPTED: [&str; 11] = [
    // The model's videos are too short for pieces. `failures/file_pieces.rs` has a model for them.
    "delivery_lose_pieces",
    // The model's tokens don't expire. Revoking one disables its links in the same way.
    "disable_orphans",
    // It needs the same shot in place and as an upload. The tests of in-place sequences cover it.
    "in_place_replace",
    "clip_metadata",
    "deletion_release",
    "delivery_reject_pieces",
    "delivery_render_all_renditions",
    "delivery_retry_join",
    "mail_sent",
    "pool_accept_result",
    "raise_level",
];

/// The known bugs of release `f5b1a520`, each with the kinds of command that lead to it.
const RELEASED_BUGS: [(Broken, &[&str]); 9] = [
    (
        Broken::LostWithoutTrash(Sort::Media),
        &["card_delete", "card_file"],
    ),
    (Broken::PurgedUnderLock, &["trash_put", "trash_delete"]),
    (
        Broken::ReplyOfAnotherDeleted,
        &[
            "review_create_marker",
            "review_create_comment",
            "review_delete_marker",
        ],
    ),
    (Broken::TextOfAnotherEdited, &["review_change_marker"]),
    (
        Broken::StackSplitByMove,
        &["review_add_version", "people_move_videos"],
    ),
    (Broken::ChangedWithoutRole, &[]),
    (Broken::OriginalsOfferedWithoutPermission, &["share_change"]),
    (
        Broken::LinkChangedWithoutPermission,
        &["review_add_version"],
    ),
    (Broken::ChangeWithoutEntry, &[]),
];

pub(crate) fn seeds(default: u64) -> u64 {
    std::env::var("MODEL_SEEDS").map_or(default, |text| text.parse().expect("a number"))
}

/// Runs one sequence for each seed, until `is_done`.
fn run(
    level: FormatLevel,
    proposer: Proposer,
    seeds: u64,
    is_done: impl Fn(&Report) -> bool,
) -> Report {
    let (samples, mut report) = (samples(), Report::default());
    let mut studio = Studio::new(level, proposer, 0);
    studio.fill();
    for seed in 0..seeds {
        studio.rng.state = seed;
        let mut run = Run::new(studio.clone(), &samples, report);
        let mut targets = Vec::new();
        for step in 0..STEPS {
            if step % 20 == 0 && level == FormatLevel::NEWEST {
                targets = uncovered(&samples, &run.report);
            } else if step % 20 == 0 && proposer == Proposer::Released {
                targets = leading_to_missing_bugs(&samples, &run.report);
            }
            run.position = (seed, step);
            run.step(&targets);
            if step % 50 == 49 {
                let violations = invariant::check(&run.studio.catalog);
                assert_eq!(violations, [], "seed {seed}, step {step}");
            }
        }
        run.check_references();
        report = run.report;
        if is_done(&report) {
            break;
        }
    }
    report
}

/// The samples of the kinds that haven't been generated or accepted yet, or that lead to a
/// situation that hasn't been reached.
fn uncovered<'a>(samples: &'a [Command], report: &Report) -> Vec<&'a Command> {
    let situations = Situation::ALL.into_iter();
    let unreached = situations.filter(|(it, _)| !report.reached.contains(it));
    let kinds: Vec<_> = unreached.map(|(_, kind)| kind).collect();
    let is_match = |kind| {
        kinds.contains(&kind)
            || !report.generated.contains(kind)
            || !(report.accepted.contains(kind) || NEVER_ACCEPTED.contains(&kind))
    };
    samples
        .iter()
        .filter(|it| is_match(name_of_command(it)))
        .collect()
}

/// The released bugs that haven't been found yet.
fn missing_bugs(report: &Report) -> Vec<(Broken, &'static [&'static str])> {
    let mut bugs = RELEASED_BUGS.to_vec();
    bugs.retain(|(rule, _)| !report.broken.contains_key(rule));
    bugs
}

fn leading_to_missing_bugs<'a>(samples: &'a [Command], report: &Report) -> Vec<&'a Command> {
    let bugs = missing_bugs(report);
    let is_match = |kind| bugs.iter().any(|(_, kinds)| kinds.contains(&kind));
    samples
        .iter()
        .filter(|sample| is_match(name_of_command(sample)))
        .collect()
}

#[test]
fn no_sequence_of_commands_loses_data_or_bypasses_a_permission() {
    // Every new kind of command changes all sequences, so more of them run if that leaves a kind out.
    let (samples, least, done) = (samples(), seeds(4), std::cell::Cell::new(0));
    let report = run(
        FormatLevel::NEWEST,
        Proposer::Current,
        least * 7,
        |report| {
            done.set(done.get() + 1);
            done.get() >= least && uncovered(&samples, report).is_empty()
        },
    );
    let uncovered = uncovered(&samples, &report).into_iter();
    let uncovered: Vec<_> = uncovered.map(name_of_command).collect();

    assert!(
        report.broken.is_empty() && report.crossing.is_empty() && uncovered.is_empty(),
        "broken: {:#?}\nreferences to other projects: {:#?}\nuncovered: {uncovered:?}\nreached: {:?}",
        report.broken,
        report.crossing,
        report.reached
    );
}

#[test]
fn the_previous_format_level_breaks_no_rule() {
    let broken = run(FormatLevel::PREVIOUS, Proposer::Current, seeds(2), |_| {
        false
    })
    .broken;
    assert!(broken.is_empty(), "{broken:#?}");
}

/// Control run: the model must find the known bugs of release `f5b1a520`. `apply` still has that
/// release's rules for replaying old logs.
#[test]
fn the_model_finds_the_bugs_of_the_released_rules() {
    // Every new command changes what each seed generates, so search until all are found.
    let report = run(FormatLevel::SECOND, Proposer::Released, 60, |it| {
        missing_bugs(it).is_empty()
    });
    assert_eq!(missing_bugs(&report), [], "these were not found");
}
