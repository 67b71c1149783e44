//! Model-based safety test: runs random sequences of all user commands, by all roles.
//!
//! The sequences cover projects, locks, cards, versions, review links and the trash.
//! `MODEL_SEEDS=1000` runs more of them.

mod check;
pub(crate) mod generate;

use std::collections::{BTreeMap, BTreeSet};

use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::access::users::{ChangeProject, CreateProject, UserCommand, account_of};
use catalog::command::{AssignJob, CompleteUpload, FinishJob, JobResult};
use catalog::library::trash::TrashCommand;
use catalog::render::job::Kind;
use catalog::review::ReviewCommand;
use catalog::review::review_link::{ShareCommand, ShareItem};
use catalog::upload::card::{AddFile, CardCommand};
use catalog::{Catalog, Command, Rejection, Reply, Stamp, invariant};
use protocol::cluster::format_level::{FormatLevel, Only};
use protocol::id::{GuestId, NodeId, ProjectId, VideoId};
use protocol::review_link::Download;
use protocol::role::AccessLevel;
use protocol::time::{Span, Timestamp};
use protocol::upload::card::Place;
use testkit::world::{at_ms, blob, card_id, node, probe};

use crate::users::{create, member, person, project};
use check::{Broken, Step};
use generate::{Generated, Generator, PROJECTS, Rng, TOKEN, USERS, new_marker, new_share};

const STEPS: usize = 400;

/// An example of each broken rule.
type Examples = BTreeMap<Broken, String>;

/// How commands reach `apply`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Proposer {
    /// Through `Catalog::proposals`, as in the current version.
    Current,
    /// Directly, as in release `f5b1a520`.
    Released,
}

/// A cluster with users and three projects, of which the second is locked and the third sealed. Users
/// 1 to 4 are viewer, reviewer, editor and manager of all three; user 5 is a member of none.
pub(crate) struct Studio {
    pub(crate) catalog: Catalog,
    proposer: Proposer,
    index: u64,
    now: Timestamp,
    rng: Rng,
    locks: BTreeMap<VideoId, Timestamp>,
}

impl Studio {
    pub(crate) fn new(level: FormatLevel, proposer: Proposer, seed: u64) -> Self {
        let mut studio = Self {
            catalog: Catalog::at_level(level),
            proposer,
            index: 0,
            now: at_ms(0),
            rng: Rng::new(seed),
            locks: BTreeMap::new(),
        };
        studio.must(
            None,
            Command::AnnounceNode {
                node: Box::new(node(1)),
            },
        );
        for number in 0..USERS {
            studio.people(create(number, number == 0));
        }
        for number in 1..=PROJECTS {
            let (project, name) = (project(number), format!("Project {number}"));
            studio.people(UserCommand::CreateProject(CreateProject { project, name }));
            for (user, role) in (1..).zip(AccessLevel::ALL) {
                studio.people(member(number, user, role));
            }
            studio.people(UserCommand::ChangeProject(ChangeProject {
                project,
                editors_download_originals: Some(number != 1),
                locked_until: (number == 2).then(|| at_ms(0) + Span::from_secs(90 * 86_400)),
                is_sealed: Some(number == 3),
                ..ChangeProject::default()
            }));
        }
        studio
    }

    pub(crate) fn apply(
        &mut self,
        by: Option<Actor>,
        command: Command,
    ) -> Result<Reply, Rejection> {
        let commands = match self.proposer {
            Proposer::Current => self
                .catalog
                .proposals(by.map_or(Caller::Node, Caller::Client), command)?,
            Proposer::Released => vec![command],
        };
        let mut reply = Reply::Already;
        for command in commands {
            self.index += 1;
            let stamp = Stamp {
                index: self.index,
                sequence: 0,
                at: self.now,
            };
            reply = self.catalog.apply_by(stamp, by, command).reply?;
        }
        Ok(reply)
    }

    #[track_caller]
    pub(crate) fn must(&mut self, by: Option<Actor>, command: Command) {
        self.apply(by, command).expect("accepted");
    }

    pub(crate) fn people(&mut self, command: UserCommand) {
        self.must(None, Command::People(Only(command)));
    }

    /// Advances the catalogue's time by `span`.
    pub(crate) fn wait(&mut self, span: Span) {
        self.now = self.now + span;
        self.must(
            None,
            Command::AuditCommand(Only(AuditCommand::Archived { last: 0 })),
        );
    }

    /// Uploads a video, or a file of the project's card.
    pub(crate) fn upload(&mut self, number: u64, path: Option<&str>) -> VideoId {
        let by = Caller::Node.in_project(NodeId(1), project(number)).by();
        let open = self.generator(blob(0)).upload();
        let video = open.video;
        self.must(by, Command::OpenUpload(open));
        if let Some(path) = path {
            let place = Place {
                files: protocol::cluster::format_level::Since(None),
                expected: protocol::cluster::format_level::Since::default(),
                card: card_id(number),
                name: "card".to_owned(),
                path: path.to_owned(),
            };
            self.must(
                by,
                Command::Card(CardCommand::File(AddFile {
                    video: Some(video),
                    place,
                })),
            );
        }
        self.work();
        video
    }

    /// Stands in for the nodes: completes all open uploads and probe jobs.
    fn work(&mut self) {
        let node = NodeId(1);
        for upload in self.catalog.uploads().map(|one| one.id).collect::<Vec<_>>() {
            let blob = blob(self.rng.fresh());
            self.must(
                None,
                Command::CompleteUpload(CompleteUpload { upload, blob, node }),
            );
        }
        let probes = self.catalog.jobs().filter(|job| job.kind == Kind::Probe);
        for job in probes.map(|job| job.id).collect::<Vec<_>>() {
            let lease_until = self.now + Span::from_secs(60);
            let assign = Command::AssignJob(AssignJob::new(job, node, lease_until));
            if let Ok(Reply::JobAssigned { epoch, .. }) = self.apply(None, assign) {
                let result = JobResult::Probe(Box::new(probe(640, 360, 25, false)));
                self.must(
                    None,
                    Command::FinishJob(FinishJob {
                        job,
                        epoch,
                        node,
                        result,
                    }),
                );
            }
        }
    }

    fn generator(&mut self, account: protocol::id::BlobHash) -> Generator<'_> {
        Generator {
            rng: &mut self.rng,
            catalog: &self.catalog,
            account,
        }
    }

    /// Gives each project videos, a card with camera raw, comments and a review link that offers
    /// originals.
    fn fill(&mut self) {
        for number in 1..=PROJECTS {
            self.upload(number, Some("A001.braw"));
            let videos = [
                self.upload(number, Some("B001.mov")),
                self.upload(number, None),
            ];
            let marker = new_marker(self.rng.fresh(), videos[0]);
            self.must(
                Some(user(2, number)),
                Command::Review(ReviewCommand::CreateMarker(marker)),
            );
            let share = new_share(
                self.rng.fresh(),
                videos.map(ShareItem::Video).into(),
                [Download::Original].into(),
            );
            self.must(
                Some(user(4, number)),
                Command::Share(Only(ShareCommand::Create(Box::new(share)))),
            );
        }
    }

    /// Picks a random caller, favouring those with the most permissions.
    fn caller(&mut self) -> Actor {
        let account = |number| Principal::Account(account_of(person(number)));
        let token = self.catalog.api_tokens().find(|token| token.name == TOKEN);
        let share = self.rng.pick(self.catalog.shares()).map(|share| share.id);
        let who = match (self.rng.below(16), token, share) {
            (0, Some(token), _) => Principal::Account(token.hash),
            (1 | 2, _, Some(share)) => Principal::Guest {
                share,
                guest: GuestId::derived(at_ms(0), self.rng.below(2), 34),
            },
            (3, ..) => Principal::Machine(NodeId(1)),
            (4..=6, ..) => account(0),
            (7..=9, ..) => account(4),
            _ => account(self.rng.below(USERS)),
        };
        let project = self.rng.project();
        let project = self
            .catalog
            .project(project)
            .map_or(ProjectId::LIBRARY, |one| one.id);
        Actor { who, project }
    }

    /// Applies one random command, and returns it with the rules that it broke.
    fn step(&mut self, samples: &[Command]) -> Option<(Command, bool, Examples)> {
        let days = if self.rng.one_in(60) { 20 } else { 0 };
        self.wait(Span::from_secs(1 + days * 86_400));
        if self.rng.one_in(4) {
            self.work();
        }
        for video in self.catalog.originals_after(None) {
            if let Some(until) = self
                .catalog
                .project(*video.project)
                .and_then(|one| one.locked_until)
            {
                let lock = self.locks.entry(video.id).or_insert(until);
                *lock = until.max(*lock);
            }
        }
        let caller = self.caller();
        let is_risky = self.rng.one_in(2);
        let sample = self.rng.pick(
            samples
                .iter()
                .filter(|sample| !is_risky || can_lose_data(sample)),
        )?;
        let account = if let Principal::Account(account) = caller.who {
            account
        } else {
            blob(0)
        };
        let command = match self.generator(account).like(sample) {
            Generated::User(command) => *command,
            Generated::Node
                if self.proposer == Proposer::Current
                    && !matches!(caller.who, Principal::Machine(_)) =>
            {
                let refused = self.apply(Some(caller), sample.clone());
                assert!(
                    crate::users::is_denied(&refused),
                    "{sample:?} by {caller:?}"
                );
                return None;
            }
            Generated::Node | Generated::Nothing => return None,
        };
        // The node also purges on its own, when the retention period ends or a disk is full.
        let is_purge = matches!(
            command,
            Command::Trash(Only(
                TrashCommand::Delete { .. } | TrashCommand::DeleteThread(_)
            ))
        );
        let by = Some(caller).filter(|_| !(is_purge && self.rng.one_in(3)));
        if self.proposer == Proposer::Released && matches!(command, Command::Add(_)) {
            return None;
        }
        let before = self.catalog.clone();
        let reply = self.apply(by, command.clone());
        let step = Step {
            before: &before,
            after: &self.catalog,
            by,
            command: &command,
            reply: &reply,
            locks: &self.locks,
        };
        let broken = step.broken().into_iter();
        let broken = broken
            .map(|rule| (rule, format!("{command:?} by {by:?}: {reply:?}")))
            .collect();
        Some((sample.clone(), reply.is_ok(), broken))
    }
}

pub(crate) fn user(number: u64, in_project: u64) -> Actor {
    Actor {
        who: Principal::Account(account_of(person(number))),
        project: project(in_project),
    }
}

/// Whether a command can lose data. Half of the steps choose only from these commands.
fn can_lose_data(sample: &Command) -> bool {
    matches!(
        sample,
        Command::Trash(_)
            | Command::Card(_)
            | Command::Add(_)
            | Command::Share(Only(ShareCommand::Change(_)))
            | Command::People(Only(
                UserCommand::MoveVideos(_) | UserCommand::ChangeProject(_)
            ))
            | Command::Review(
                ReviewCommand::CreateMarker(_)
                    | ReviewCommand::CreateComment(_)
                    | ReviewCommand::DeleteMarker { .. }
                    | ReviewCommand::AddVersion(_)
            )
    )
}

/// Returns the first example of each broken rule, and the kinds of command that were accepted.
fn run(level: FormatLevel, proposer: Proposer) -> (Examples, BTreeSet<&'static str>) {
    let seeds = std::env::var("MODEL_SEEDS").map_or(16, |text| text.parse().expect("a number"));
    run_seeds(level, proposer, 0..seeds)
}

fn run_seeds(
    level: FormatLevel,
    proposer: Proposer,
    seeds: std::ops::Range<u64>,
) -> (Examples, BTreeSet<&'static str>) {
    let samples = crate::golden::samples();
    let (mut found, mut accepted) = (BTreeMap::new(), BTreeSet::new());
    for seed in seeds {
        let mut studio = Studio::new(level, proposer, seed);
        studio.fill();
        for number in 0..STEPS {
            let Some((sample, is_accepted, broken)) = studio.step(&samples) else {
                continue;
            };
            accepted.extend(is_accepted.then(|| crate::golden::name_of_command(&sample)));
            for (rule, example) in broken {
                found
                    .entry(rule)
                    .or_insert_with(|| format!("seed {seed}, step {number}: {example}"));
            }
            if number % 20 == 0 {
                assert_eq!(
                    invariant::check(&studio.catalog),
                    [],
                    "seed {seed}, step {number}"
                );
            }
        }
    }
    (found, accepted)
}

#[test]
fn no_sequence_of_commands_loses_data_or_bypasses_a_permission() {
    let (found, accepted) = run(FormatLevel::NEWEST, Proposer::Current);
    assert!(found.is_empty(), "{found:#?}");
    assert!(
        accepted.len() >= 70,
        "only {} kinds were accepted: {accepted:?}",
        accepted.len()
    );
}

#[test]
fn level_2_lacks_only_what_needs_new_records() {
    let (mut found, _) = run(FormatLevel::SECOND, Proposer::Current);
    for rule in [Broken::ThreadLostWithoutPurge, Broken::ChangeWithoutEntry] {
        found.remove(&rule);
    }
    assert!(found.is_empty(), "{found:#?}");
}

/// Control run: the model must find the known bugs of release `f5b1a520`. `apply` still has that
/// release's rules for replaying old logs.
#[test]
fn the_model_finds_the_bugs_of_the_released_rules() {
    let mut missing = vec![
        Broken::OriginalLostWithoutPurge,
        Broken::LockedOriginalPurged,
        Broken::ReplyOfAnotherDeleted,
        Broken::TextOfAnotherEdited,
        Broken::StackSplitByMove,
        Broken::ChangedWithoutRole,
        Broken::OriginalsOfferedWithoutPermission,
        Broken::ChangeWithoutEntry,
    ];
    // Every new command changes what each seed generates, so search until all are found.
    for seed in 0..400 {
        let (found, _) = run_seeds(FormatLevel::SECOND, Proposer::Released, seed..seed + 1);
        missing.retain(|rule| !found.contains_key(rule));
        if missing.is_empty() {
            break;
        }
    }
    assert!(missing.is_empty(), "{missing:?} were not found");
}
