//! Pure: rules that create edit proxies automatically.
//!
//! An example is "every video from this camera gets ProRes Proxy". The leader finds the matching
//! videos outside `apply` and proposes them as [`ApplyRule`], because different versions of the
//! binary may interpret a filter differently.

mod filter;
mod forecast;

use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::id::{BlobHash, ProjectId, ProxyId, RuleId, VideoId};
use protocol::job::Priority;
use protocol::name::folded;
use protocol::time::Timestamp;
use roaring::RoaringBitmap;

use super::proxy::Proxy;
use crate::Catalog;
use crate::access::authorize;
use crate::context::Context;
use crate::index::{Facet, Sort};
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::render::job::{Class, Job, State, Work};
use crate::render::scheduler;

pub use filter::{FILTERS, FilterError, RuleSelector};
pub use forecast::{Forecast, size_bytes};

const RULES_MAX: usize = 500;
const NAME_MAX_CHARS: usize = 100;
/// Maximum number of filters per rule, and of characters per filter.
const FILTERS_MAX: usize = 20;
const FILTER_MAX_CHARS: usize = 500;
/// Maximum number of videos in one command.
pub(super) const BATCH_MAX: usize = 100;
/// Rules queue no more jobs while this many are queued. Otherwise a rule that matches the whole
/// library would fill the catalogue.
const WAITING_MAX: u64 = 1_000;

/// A rule, which creates an edit proxy for each matching video.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Rule {
    pub id: RuleId,
    /// Unique regardless of case.
    pub name: String,
    /// `None` means all projects except restricted ones.
    pub project: Option<ProjectId>,
    /// Filter values, keyed by the names in [`FILTERS`]. A video must match all of them.
    pub filter: BTreeMap<String, String>,
    /// Name of a preset.
    pub preset: String,
    pub is_on: bool,
    /// Only videos added since this time match; `None` means all videos.
    pub since: Option<Timestamp>,
    pub created_at: Timestamp,
    /// Incremented when the rule's preset changes, which makes it render its proxies again.
    pub revision: u32,
    /// Priority of the jobs that the rule queues.
    pub priority: Priority,
    /// The account that last saved the rule. The rule can't change review links that it can't.
    #[since(4)]
    pub saved_by: Option<BlobHash>,
    /// When a client last saved the rule, which approves the edits of videos until then.
    #[since(4)]
    pub saved_at: Timestamp,
}

/// Changes to rules. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum RuleCommand {
    Put(Box<PutRule>) = 0,
    /// Deletes a rule. The proxies it created stay.
    Delete {
        rule: RuleId,
    } = 1,
    /// Creates a rule's edit proxies for some videos. Only the leader proposes this.
    Apply(ApplyRule) = 2,
}

/// Creates a rule, or replaces the one with this id.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PutRule {
    pub rule: RuleId,
    pub name: String,
    pub project: Option<ProjectId>,
    pub filter: BTreeMap<String, String>,
    pub preset: String,
    pub is_on: bool,
    /// Whether the rule also applies to existing videos.
    pub is_for_past: bool,
    pub priority: Priority,
}

/// Makes the edit proxies of a rule for some videos.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ApplyRule {
    pub rule: RuleId,
    pub revision: u32,
    pub videos: Vec<VideoId>,
}

/// Counts of a rule's edit proxies by status.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ProxyCounts {
    pub ready: u64,
    pub waiting: u64,
    pub failed: u64,
}

impl Catalog {
    pub fn rule(&self, id: RuleId) -> Option<&Rule> {
        self.rules.get(&id)
    }

    pub fn rules(&self) -> impl Iterator<Item = &Rule> {
        self.rules.values()
    }

    /// The rule with this name, ignoring case and Unicode normalisation.
    pub fn rule_called(&self, name: &str) -> Option<&Rule> {
        let name = folded(name);
        self.rules().find(|rule| folded(&rule.name) == name)
    }

    /// Counts each rule's edit proxies by status.
    pub fn proxy_counts_by_rule(&self) -> BTreeMap<RuleId, ProxyCounts> {
        let mut made: BTreeMap<RuleId, ProxyCounts> = BTreeMap::new();
        for proxy in self.proxies() {
            let Some(rule) = proxy.rule else { continue };
            let made = made.entry(rule).or_default();
            if proxy.failure.is_some() {
                made.failed += 1;
            } else if self.status_of_proxy(proxy) == super::file::Status::Ready {
                made.ready += 1;
            } else {
                made.waiting += 1;
            }
        }
        made
    }

    /// Returns the commands that apply rules to matching videos that have not been handled yet,
    /// oldest videos first. Returns only as many as fit into the job queue.
    pub fn due_rule_applications(&self) -> Vec<ApplyRule> {
        let mut free = self.room_for_rules();
        let mut due = Vec::new();
        for rule in self.rules().filter(|rule| rule.is_on) {
            let index = &self.index.videos.by_text;
            let (found, _) = self.unhandled_by(rule);
            if free == 0 || found.is_empty() {
                continue;
            }
            let first = index.first_of(&found, Sort::Created, false, None, free.min(BATCH_MAX));
            let videos: Vec<VideoId> = first.iter().map(|named| named.id).collect();
            free -= videos.len();
            due.push(ApplyRule {
                rule: rule.id,
                revision: rule.revision,
                videos,
            });
        }
        due
    }

    /// The number of files that can be queued without a request.
    pub(super) fn room_for_rules(&self) -> usize {
        let free = WAITING_MAX.saturating_sub(self.count_of_queued_jobs());
        usize::try_from(free).unwrap_or_default()
    }

    /// The videos whose ladders have pieces at the front of the queue, if their decodes can be shared
    /// with the proxies of a rule.
    pub fn videos_about_to_decode(&self) -> BTreeSet<VideoId> {
        if self.rules_that_share_decodes().next().is_none() {
            return BTreeSet::new();
        }

        let queued = self.waiting_jobs(Class::Bulk, scheduler::view::WAITING_MAX);
        let pieces = queued.filter(|job| job.kind.work() == Work::Piece);
        pieces.map(|job| job.video).collect()
    }

    /// Returns the commands that queue the proxies that could share the decodes of `videos`. These
    /// can't wait for room in the queue, or the ladders would start without them.
    pub fn rule_applications_for(&self, videos: &BTreeSet<VideoId>) -> Vec<ApplyRule> {
        let index = &self.index.videos.by_text;
        let keys = videos.iter();
        let keys = keys.filter_map(|id| Some((self.video(*id)?.created_at, *id)));
        let wanted = index.set_of(keys);
        if wanted.is_empty() {
            return Vec::new();
        }

        let mut due = Vec::new();
        for rule in self.rules_that_share_decodes() {
            let found = self.unhandled_by(rule).0 & &wanted;
            let found = index.first_of(&found, Sort::Created, false, None, videos.len());
            due.extend(found.chunks(BATCH_MAX).map(|batch| ApplyRule {
                rule: rule.id,
                revision: rule.revision,
                videos: batch.iter().map(|named| named.id).collect(),
            }));
        }
        due
    }

    fn rules_that_share_decodes(&self) -> impl Iterator<Item = &Rule> {
        self.rules().filter(|rule| {
            let preset = self.preset(&rule.preset);
            rule.is_on && preset.is_some_and(|preset| preset.can_share_decode())
        })
    }

    /// Up to `most` of the proxies that rules have yet to queue, for the newest videos.
    pub(crate) fn due_proxies(&self, most: usize) -> Vec<(&Rule, &Video)> {
        let mut due = Vec::new();
        let mut left = most;

        for rule in self.rules().filter(|rule| rule.is_on) {
            let Some(preset) = self.preset(&rule.preset).filter(|_| left > 0) else {
                continue;
            };
            let gets_proxy = |video: &&Video| {
                let probe = video.probe.as_deref();
                let mut proxies = self.proxies_of_video(video.id);
                probe.is_some_and(|probe| size_bytes(&preset, probe).is_some())
                    && !proxies.any(|proxy| self.is_proxy_current(proxy, &preset))
            };

            let newest = self.newest_unhandled(rule, left);
            left = left.saturating_sub(newest.len());
            let videos = newest.into_iter().filter_map(|id| self.media_file(id));
            due.extend(videos.filter(gets_proxy).map(|video| (rule, video)));
        }
        due
    }

    /// Up to `most` of the videos that `rule` is due for, newest first.
    pub(crate) fn newest_unhandled(&self, rule: &Rule, most: usize) -> Vec<VideoId> {
        let (index, (found, _)) = (&self.index.videos.by_text, self.unhandled_by(rule));
        let newest = index.first_of(&found, Sort::Created, true, None, most);
        newest.iter().map(|named| named.id).collect()
    }

    /// Whether a rule is rendering the first proxy of a video, or can be about to.
    pub fn expects_first_proxy(&self, id: VideoId) -> bool {
        let Some(video) = self.media_file(id) else {
            return false;
        };
        let is_due = |rule: &Rule| {
            let only = self
                .index
                .videos
                .by_text
                .set_of([(video.created_at, id)].into_iter());
            video.probe.is_none() || !self.unhandled_by(rule).0.is_disjoint(&only)
        };

        let mut rules = self.rules().filter(|rule| rule.is_on);
        let mut proxies = self.proxies_of_video(id);
        proxies.any(|it| it.rule.is_some() && it.rendered.is_none() && it.failure.is_none())
            || (video.rules.is_empty() && rules.any(is_due))
    }

    /// Number of videos that a rule skips until a user who can change their review links saves it.
    pub fn awaiting_approval(&self, rule: &Rule) -> u64 {
        self.unhandled_by(rule).1.len()
    }

    /// The matching videos that a rule hasn't handled: those that are due, and those that need
    /// approval.
    fn unhandled_by(&self, rule: &Rule) -> (RoaringBitmap, RoaringBitmap) {
        let found = self.matching_rule(&RuleSelector::from(rule));
        let (mut found, index) = (found.unwrap_or_default(), &self.index.videos.by_text);
        if let Some(done) = index.with(&Facet::Rule(rule.id, rule.revision)) {
            found -= done;
        }
        self.remove_cold(&mut found);
        if found.is_empty() {
            return (found, RoaringBitmap::new());
        }
        let guarded = self.with_guarded_proxies(rule).into_iter();
        let guarded = index.set_of(guarded.filter_map(|id| Some((self.video(id)?.created_at, id))));
        (&found - &guarded, found & guarded)
    }

    /// Removes the videos that are only in a cold archive, because a rule must not start a paid
    /// restore. It handles them once they are restored.
    fn remove_cold(&self, videos: &mut RoaringBitmap) {
        if videos.is_empty() || self.archives().next().is_none() {
            return;
        }
        let index = &self.index.videos.by_text;
        if let Some(cold) = index.with(&Facet::Cold) {
            *videos -= cold;
        }
        // The packs of a sequence are archived together, so the first one stands for all.
        let is_cold = |it: &&Video| self.packs_of(it.id).next().is_some_and(Video::is_cold);
        *videos -= index.set_of(
            self.sequences()
                .filter(is_cold)
                .map(|it| (it.created_at, it.id)),
        );
    }

    pub(crate) fn change_rules(
        &mut self,
        context: &mut Context,
        command: RuleCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            RuleCommand::Put(put) => self.put_rule(context, *put),
            RuleCommand::Delete { rule } => {
                self.rule_or_refuse(rule)?;
                self.rules.remove(&rule);
                context.wake(Effect::RulesChanged);
                Ok(Reply::Done)
            }
            RuleCommand::Apply(command) => self.apply_rule(context, command),
        }
    }

    fn put_rule(&mut self, context: &mut Context, put: PutRule) -> Result<Reply, Rejection> {
        let PutRule {
            rule: id,
            name,
            project,
            filter,
            preset,
            is_on,
            is_for_past,
            priority,
        } = put;
        limits::check_line("the rule name", &name, NAME_MAX_CHARS)?;
        limits::at_most(
            "the proxy rule's number of filters",
            count(filter.len()),
            count(FILTERS_MAX),
        )?;
        for (name, value) in &filter {
            limits::check_line("the filter name", name, NAME_MAX_CHARS)?;
            limits::check_line("the filter value", value, FILTER_MAX_CHARS)?;
        }
        // The default project has no record until the first user is created.
        if let Some(project) = project.filter(|id| *id != ProjectId::LIBRARY) {
            self.project_or_refuse(project)?;
        }
        let preset = self.preset_or_refuse(&preset)?.name;
        if let Some(other) = self.rule_called(&name).filter(|other| other.id != id) {
            return Err(Rejection::exists(format!(
                "a proxy rule called {:?}",
                other.name
            )));
        }
        let known = self.rule(id);
        let rules = self.rules.len() + usize::from(known.is_none());
        limits::at_most("the number of proxy rules", count(rules), count(RULES_MAX))?;
        let since = known.and_then(|known| known.since).unwrap_or(context.at);
        let by = context.by.filter(|_| self.level.guards_review_links());
        let rule = Rule {
            id,
            name,
            project,
            filter,
            is_on,
            since: (!is_for_past).then_some(since),
            created_at: known.map_or(context.at, |known| known.created_at),
            revision: known.map_or(0, |known| {
                known.revision + u32::from(known.preset != preset)
            }),
            preset,
            priority,
            saved_by: by.as_ref().and_then(authorize::account),
            saved_at: by.map(|_| context.at).unwrap_or_default(),
            ..Default::default()
        };
        if known == Some(&rule) {
            return Ok(Reply::Already);
        }
        if known.is_some_and(|known| known.priority != priority) {
            self.prioritise_rule(context, id, priority);
        }
        self.rules.insert(id, rule);
        context.wake(Effect::RulesChanged);
        Ok(Reply::Done)
    }

    fn apply_rule(
        &mut self,
        context: &mut Context,
        command: ApplyRule,
    ) -> Result<Reply, Rejection> {
        let rule = self.rule_or_refuse(command.rule)?;
        if rule.revision != command.revision {
            return Err(Rejection::wrong_state(
                format!("proxy rule {}", rule.id),
                "different from the one that was being applied",
            ));
        }
        limits::at_most(
            "the number of videos",
            count(command.videos.len()),
            count(BATCH_MAX),
        )?;
        let preset = self.preset_or_refuse(&rule.preset)?;
        let mut reply = Reply::Already;
        let guarded = self.with_guarded_proxies(&rule);
        for id in command
            .videos
            .into_iter()
            .filter(|id| !guarded.contains(id))
        {
            // Skip a video that was deleted after the command was proposed.
            let Ok(mut video) = self.video_or_refuse(id) else {
                continue;
            };
            if video.rules.get(&rule.id) == Some(&rule.revision) {
                continue;
            }
            video.rules.retain(|id, _| self.rules.contains_key(id));
            video.rules.insert(rule.id, rule.revision);
            self.put_video(context, video);
            reply = Reply::Done;
            let same = self
                .proxy_with(id, &preset)
                .filter(|proxy| proxy.failure.is_none())
                .map(|proxy| (proxy.id, proxy.rendered.is_some()));
            match same {
                Some((same, true)) => self.delete_superseded(context, rule.id, id, same),
                Some((_, false)) => {}
                None => {
                    let proxy = context.proxy_id();
                    // If the preset does not suit the source, this is refused and the video is
                    // skipped.
                    drop(self.queue_proxy(context, proxy, id, &preset, Some(rule.id)));
                }
            }
        }
        Ok(reply)
    }

    /// Sets the priority of the jobs that a rule has queued.
    fn prioritise_rule(&mut self, context: &mut Context, rule: RuleId, priority: Priority) {
        let its_own = self.proxies().filter(|proxy| proxy.rule == Some(rule));
        let files = its_own.filter_map(|proxy| proxy.rendering);
        let jobs = files.flat_map(|file| self.jobs_of_file(file));
        let waiting = jobs.filter(|job| job.state == State::Waiting);
        for mut job in waiting.map(|job| (**job).clone()).collect::<Vec<Job>>() {
            job.priority = priority;
            self.put_job(context, job);
        }
    }

    /// Deletes the proxies of a video that a rule created and `finished` replaces, unless another
    /// rule needs them. A proxy whose preset was changed during its render replaces none.
    pub(crate) fn delete_superseded(
        &mut self,
        context: &mut Context,
        rule: RuleId,
        video: VideoId,
        finished: ProxyId,
    ) {
        let preset = self.rule(rule).and_then(|rule| self.preset(&rule.preset));
        let is_current = (self.proxy(finished).zip(preset))
            .is_some_and(|(proxy, preset)| self.is_proxy_current(proxy, &preset));
        if !is_current && self.level.keeps_current_proxies() {
            return;
        }

        let superseded = self.proxies_of_video(video).filter(|proxy| {
            let is_needed = self.rules_wanting(proxy).any(|other| other.id != rule);
            proxy.rule == Some(rule) && proxy.id != finished && !is_needed
        });
        for proxy in superseded.map(|proxy| proxy.id).collect::<Vec<_>>() {
            drop(self.delete_proxy(context, proxy));
        }
    }

    /// The rules that were applied to the video of `proxy`, and need exactly this proxy.
    pub(super) fn rules_wanting(&self, proxy: &Proxy) -> impl Iterator<Item = &Rule> {
        let applied = self.video(proxy.video).map(|video| &video.rules);
        let applied = applied.into_iter().flat_map(|rules| rules.keys());
        applied
            .filter_map(|id| self.rule(*id))
            .filter(|rule| self.preset(&rule.preset).as_ref() == Some(&proxy.preset))
    }

    /// Makes all rules that use this preset render their proxies again.
    pub(crate) fn preset_changed(&mut self, context: &mut Context, preset: &str) {
        for rule in self.rules.values_mut() {
            if rule.preset == preset {
                rule.revision += 1;
                context.wake(Effect::RulesChanged);
            }
        }
    }

    fn rule_or_refuse(&self, id: RuleId) -> Result<Rule, Rejection> {
        self.rule(id)
            .cloned()
            .ok_or_else(|| Rejection::not_found(format!("proxy rule {id}")))
    }
}
