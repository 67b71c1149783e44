//! Pure: decides which files are outdated, and which of those the leader replaces.
//!
//! A file is outdated if its specification would differ now. Commands don't report what they affect:
//! the leader finds the videos to check from the difference between two catalogues.

use std::collections::BTreeSet;

use protocol::file::{Change, Spec};
use protocol::id::{GenerationId, VideoId};
use protocol::time::Span;

use super::{FileCommand, Reference};
use crate::context::Context;
use crate::editing::proxy_rule::{BATCH_MAX, Rule};
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::persistent::differing;
use crate::render::generation::{Stage, UnitState};
use crate::render::job::State;
use crate::{Catalog, Command};

/// How long a sequence must stay unchanged before its files are rendered again.
const SETTLES_AFTER: Span = Span::from_secs(30);
/// Number of videos of its backlog that a [`Replacer`] checks in one step.
const BACKLOG_STEP: usize = 5_000;

/// What a change does to the files of subclips and proxies that are finished or have started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Impact {
    pub outdated: u64,
    /// The number of those that are rendered again without a request.
    pub replaced: u64,
}

/// The leader's search for files to replace. A new one checks the whole library once.
#[derive(Debug, Default)]
pub struct Replacer {
    /// The catalogue at the last step.
    seen: Option<Catalog>,
    /// The videos to check once the job queue has room.
    backlog: BTreeSet<VideoId>,
}

impl Replacer {
    /// The commands that replace files. If one isn't applied, start a new [`Replacer`].
    pub fn step(&mut self, catalog: Catalog) -> Vec<Command> {
        self.step_with(catalog, &Catalog::due_files)
    }

    /// Like [`Self::step`], for the files that a delivery folder gets and the leader leaves alone.
    pub fn step_for(
        &mut self,
        catalog: Catalog,
        is_delivered: &dyn Fn(&Catalog, GenerationId) -> bool,
    ) -> Vec<Command> {
        self.step_with(catalog, &|catalog, video| {
            catalog
                .references_of_video(video)
                .filter(|it| catalog.is_replaced(*it, true) && !catalog.is_replaced(*it, false))
                .filter_map(|it| catalog.files_of(it).newest())
                .filter(|file| is_delivered(catalog, *file))
                .collect()
        })
    }

    fn step_with(
        &mut self,
        catalog: Catalog,
        due_files: &dyn Fn(&Catalog, VideoId) -> Vec<GenerationId>,
    ) -> Vec<Command> {
        if !catalog.level.stores_specs() {
            return Vec::new();
        }
        let changed = match &self.seen {
            Some(before) if before.rules == catalog.rules => before.videos_reached_by(&catalog),
            _ => catalog.videos_with_files().collect(),
        };

        // The jobs of an unfinished file can't start until it is replaced, so it doesn't wait for room.
        let unfinished = changed.iter().filter(|id| catalog.is_building(**id));
        let mut due: BTreeSet<GenerationId> = unfinished
            .flat_map(|video| due_files(&catalog, *video))
            .collect();
        self.backlog.extend(changed);

        let room = due.len() + catalog.room_for_rules();
        for _ in 0..BACKLOG_STEP {
            let next = (due.len() < room).then(|| self.backlog.pop_last());
            let Some(video) = next.flatten() else { break };
            due.extend(due_files(&catalog, video));
        }

        self.seen = Some(catalog);
        let due: Vec<GenerationId> = due.into_iter().collect();
        due.chunks(BATCH_MAX)
            .map(|batch| Command::File(FileCommand::Replace(batch.to_vec())))
            .collect()
    }

    /// Whether it has videos left to check.
    pub fn has_backlog(&self) -> bool {
        !self.backlog.is_empty()
    }
}

impl Catalog {
    /// Why `file` is outdated; empty if a fresh render would have the same specification.
    pub fn changes_of(&self, file: GenerationId) -> Vec<Change> {
        let record = self.generation(file).and_then(|it| it.file.as_deref());
        let is_unverified = record.is_some_and(|record| record.is_unverified);

        let mut changes = self.changed_inputs(file);
        changes.extend(is_unverified.then_some(Change::EarlierRelease));
        changes
    }

    pub fn is_outdated(&self, file: GenerationId) -> bool {
        !self.changes_of(file).is_empty()
    }

    /// Whether the leader will replace the newest file of `reference`.
    pub fn is_replaced_automatically(&self, reference: Reference) -> bool {
        self.is_replaced(reference, false)
    }

    fn is_replaced(&self, reference: Reference, is_delivered: bool) -> bool {
        let files = self.files_of(reference);
        let file = files.newest().and_then(|id| self.generation(id));
        let Some((file, video)) = file.and_then(|it| Some((it, self.video(it.video)?))) else {
            return false;
        };
        let changes = self.changed_inputs(file.id);
        if changes.is_empty() || !self.level.stores_specs() {
            return false;
        }

        let has = |change| changes.contains(&change);
        let (is_wanted, rule) = match reference {
            Reference::Subclip(_) => (video.sequence.is_some() && has(Change::Source), None),
            Reference::Proxy(id) => {
                let rules = self.proxy(id).map(|proxy| self.rules_wanting(proxy));
                let rule = rules.into_iter().flatten().find(|rule| rule.is_on);
                let follows = has(Change::Source) || has(Change::Grade) || has(Change::Audio);
                (rule.is_some() || follows, rule)
            }
        };
        // The sharing guard covers every other input when it is changed.
        let no_rule = Rule::default();
        let guarded = || self.with_guarded_proxies(rule.unwrap_or(&no_rule));
        if changes == [Change::Fields] && guarded().contains(&video.id) {
            return false;
        }

        match file.units.get(&file.file_unit()) {
            Some(UnitState::Pending) if files.failure.is_none() => true,
            // It may be the only file of a disconnected site, so it is published first.
            Some(UnitState::Rendered { .. }) => false,
            _ => (is_wanted || is_delivered) && !self.needs_paid_restore(video),
        }
    }

    /// What the change from this catalogue to `after` does to existing files.
    pub fn impact_of(&self, after: &Self) -> Impact {
        let mut impact = Impact::default();
        for video in self.videos_reached_by(after) {
            for reference in after.references_of_video(video) {
                let files = after.files_of(reference);
                let is_underway =
                    |id: &GenerationId| files.failure.is_none() && after.has_file_started(*id);
                let started = files.rendering.filter(is_underway);
                let file = files.rendered.or(started);
                let Some(spec) = file.and_then(|file| self.spec_of(file)) else {
                    continue;
                };

                let now = after.spec_now(&spec);
                if now.as_ref() != Some(&*spec) && now != self.spec_now(&spec) {
                    impact.outdated += 1;
                    impact.replaced += u64::from(after.is_replaced_automatically(reference));
                }
            }
        }
        impact
    }

    pub(super) fn replace_files(
        &mut self,
        context: &mut Context,
        files: &[GenerationId],
    ) -> Result<Reply, Rejection> {
        limits::at_most("the number of files", count(files.len()), count(BATCH_MAX))?;

        let mut reply = Reply::Already;
        for &file in files {
            let changes = self.changed_inputs(file);
            let Some(video) = self.generation(file).map(|it| it.video) else {
                continue;
            };
            if changes.is_empty() {
                continue;
            }

            let is_sequence = self.video(video).is_some_and(|it| it.sequence.is_some());
            let mut references: Vec<Reference> = self.references_to(file).collect();
            references.retain(|it| self.files_of(*it).newest() == Some(file));
            for reference in references {
                // A replacement keeps the place of an unfinished file in the queue.
                let job = self
                    .job_of_file(file)
                    .filter(|job| job.state != State::Done);
                let priority =
                    job.map_or_else(|| self.automatic_priority(reference), |it| it.priority);
                self.render_file(context, reference, priority);
                if is_sequence && changes.contains(&Change::Source) {
                    self.defer_file(context, self.files_of(reference).rendering);
                }
                reply = Reply::Done;
            }
            // A pull asks for its files until it has them.
            if self.prune_recipes(context, vec![file]) == Reply::Done {
                reply = Reply::Done;
            }
        }
        Ok(reply)
    }

    /// Delays the jobs of a file until its sequence has settled. Returns false unless all are queued.
    pub(crate) fn defer_file(&mut self, context: &mut Context, file: Option<GenerationId>) -> bool {
        let file = file.filter(|file| !self.has_file_started(*file));
        let jobs = file.into_iter().flat_map(|file| self.jobs_of_file(file));
        let jobs: Vec<_> = jobs.map(|job| (**job).clone()).collect();

        let is_queued = !jobs.is_empty();
        for mut job in jobs {
            job.not_before = context.at + SETTLES_AFTER;
            self.put_job(context, job);
        }
        is_queued
    }

    fn changed_inputs(&self, file: GenerationId) -> Vec<Change> {
        let changes = |spec: &Spec| Some(spec.changes(&self.spec_now(spec)?));
        let spec = self.spec_of(file);
        spec.as_deref().and_then(changes).unwrap_or_default()
    }

    /// The files of `video` that the leader replaces.
    fn due_files(&self, video: VideoId) -> Vec<GenerationId> {
        let referred = self
            .references_of_video(video)
            .filter(|reference| self.is_replaced_automatically(*reference))
            .filter_map(|reference| self.files_of(reference).newest());

        let generations = self.index.generations.of_video(video);
        let pulled = generations.filter(|id| {
            let file = self
                .generation(*id)
                .filter(|it| it.stage == Stage::Building);
            file.is_some_and(|it| it.pull.is_some()) && !self.changed_inputs(*id).is_empty()
        });
        referred.chain(pulled).collect()
    }

    fn is_building(&self, video: VideoId) -> bool {
        let mut generations = self.index.generations.of_video(video);
        generations.any(|id| self.generation(id).map(|it| it.stage) == Some(Stage::Building))
    }

    fn needs_paid_restore(&self, video: &Video) -> bool {
        // The packs of a sequence are archived together, so the first one stands for all.
        video.is_cold() || self.packs_of(video.id).next().is_some_and(Video::is_cold)
    }

    /// The videos that have a subclip, a proxy or a pulled file, with repeats.
    fn videos_with_files(&self) -> impl Iterator<Item = VideoId> {
        let pulls = self.index.generations.pulls.keys().copied();
        let subclips = self.index.subclips.by_video.keys().copied();
        subclips.chain(self.videos_with_proxies()).chain(pulls)
    }

    /// A superset of the videos whose files resolve differently in `after`. It must follow each table
    /// that [`Self::resolve`] reads, which a property test checks.
    fn videos_reached_by(&self, after: &Self) -> BTreeSet<VideoId> {
        let (mut videos, mut projects) = self.changed_inputs_of_videos(after, |_, _| false);
        let subclips = differing(&self.subclips, &after.subclips).into_iter();
        videos.extend(subclips.map(|(_, subclip)| subclip.video));

        // The `version` placeholder counts the other versions of a video.
        let versioned = videos.iter().filter(|id| after.has_versions(**id));
        let versions: Vec<VideoId> = versioned.flat_map(|id| after.versions(*id)).collect();
        videos.extend(versions);

        let renamed = after.projects().filter(|new| {
            let old = self.project(new.id);
            old.is_none_or(|old| old.name != new.name)
        });
        projects.extend(renamed.map(|project| project.id));
        if !projects.is_empty() {
            let is_in_project = |id: &VideoId| {
                let video = after.video(*id);
                video.is_some_and(|video| projects.contains(&video.project))
            };
            videos.extend(after.videos_with_files().filter(is_in_project));
        }
        videos
    }
}
