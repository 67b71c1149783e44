//! Pure: whether originals have the copies that their projects require.
//!
//! Safety depends only on a video's [`Holding`]. A library has few different ones, so summaries and
//! filters evaluate each holding once instead of each video.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use protocol::id::{NodeId, ProjectId, VideoId};
use protocol::safety::{CopyShortfall, OriginalSafety, SafetyState, SafetySummary};

use super::Policy;
use crate::Catalog;
use crate::archive::{CopyState, Tier};
use crate::cluster::node::Role;
use crate::library::video::Video;
use crate::limits::count;
use crate::persistent::Set;

/// Where an original is stored, and which rules apply to it.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Holding {
    pub project: ProjectId,
    pub source: Source,
    /// The nodes with an intact copy.
    pub intact: Vec<NodeId>,
    /// The nodes whose copy is damaged or missing on disk.
    pub damaged: Vec<NodeId>,
    /// False for sidecar files and for videos in the trash, which video lists leave out.
    pub is_listed: bool,
    /// Set only in [`Catalog::holdings`].
    pub is_in_trash: bool,
    /// The archives with an intact copy.
    pub archives: Vec<String>,
    /// See [`Video::rewritten_archives`].
    pub rewritten: Vec<String>,
    pub tier: Tier,
}

/// Where an original came from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    #[default]
    Uploaded,
    InPlace,
    /// In-place media whose file is no longer on the external storage.
    InPlaceMissing,
    /// In-place media that was uploaded too. It needs the copies of an upload, because the uploader
    /// may erase the source.
    InPlaceUploaded,
}

impl Source {
    /// Whether external storage has the file.
    pub const fn is_on_storage(self) -> bool {
        matches!(self, Self::InPlace | Self::InPlaceUploaded)
    }
}

/// Selects videos by the safety of their originals.
#[derive(Debug, Clone, Default)]
pub struct SafetyFilter {
    pub states: BTreeSet<SafetyState>,
    /// The nodes whose copies count.
    pub online: BTreeSet<NodeId>,
}

/// The figures behind an [`OriginalSafety`].
pub(crate) struct Assessment<'a> {
    state: SafetyState,
    pub(crate) required: usize,
    available: usize,
    /// The archives among the available copies.
    archives: Vec<String>,
    /// The available copies on nodes that will keep them.
    pub(crate) lasting: usize,
    pub(crate) missing_sites: Vec<&'a str>,
    /// Set if it has the required copies, but those are fewer than configured.
    pub(crate) shortfall: Option<CopyShortfall>,
    /// Whether it is safe with one copy, although no setting says that one is enough.
    is_single_copy: bool,
}

impl Holding {
    /// The holding of a video that isn't in the trash; `None` until its upload is complete.
    pub fn of(video: &Video) -> Option<Self> {
        video.blob.is_some().then(|| Self {
            project: video.project,
            source: video.source(),
            intact: video.intact_copies().collect(),
            damaged: video.damaged_copies.clone(),
            is_listed: video.is_listed(),
            is_in_trash: false,
            archives: video
                .intact_archives()
                .into_iter()
                .map(str::to_owned)
                .collect(),
            rewritten: video
                .rewritten_archives()
                .into_iter()
                .map(str::to_owned)
                .collect(),
            tier: video.tier(),
        })
    }

    /// Whether `node` has a copy, and no other node has an intact one.
    pub fn depends_on(&self, node: NodeId) -> bool {
        self.intact == [node] || (self.intact.is_empty() && self.damaged.contains(&node))
    }
}

impl Video {
    /// The nodes with a copy that isn't known to be damaged or missing.
    pub fn intact_copies(&self) -> impl Iterator<Item = NodeId> {
        let copies = self.copies.iter().copied();
        copies.filter(|node| !self.damaged_copies.contains(node))
    }

    pub(crate) fn source(&self) -> Source {
        match self.in_place.as_deref() {
            None => Source::Uploaded,
            Some(location) if location.missing.is_some() => Source::InPlaceMissing,
            Some(_) if self.is_only_in_place() => Source::InPlace,
            Some(_) => Source::InPlaceUploaded,
        }
    }
}

impl Catalog {
    /// All holdings, each with its videos, sidecar files and videos in the trash.
    pub fn holdings(&self) -> impl Iterator<Item = (&Holding, &Set<VideoId>)> {
        self.holdings_with_sizes()
            .map(|(holding, videos, _)| (holding, videos))
    }

    /// Like [`Self::holdings`], with the size of one copy of each of the files, in bytes.
    pub fn holdings_with_sizes(&self) -> impl Iterator<Item = (&Holding, &Set<VideoId>, u64)> {
        self.index.videos.holdings.iter()
    }

    /// Whether the original is lost: no node, archive or external storage has it intact.
    pub fn lacks_original(&self, video: &Video) -> bool {
        video.blob.is_some()
            && !video.source().is_on_storage()
            && video.intact_copies().next().is_none()
            && video.intact_archives().is_empty()
    }

    /// Whether a video's original is safe; `None` until its upload is complete.
    pub fn safety(
        &self,
        video: &Video,
        is_online: &impl Fn(NodeId) -> bool,
    ) -> Option<OriginalSafety> {
        let holding = self.weakest_holding(video, &mut |it| self.safety_state(it, is_online))?;
        let found = self.assess(&holding, is_online);
        Some(OriginalSafety {
            state: found.state,
            required_copies: to_u32(found.required),
            available_copies: to_u32(found.available),
            missing_sites: found
                .missing_sites
                .iter()
                .map(|site| (*site).to_owned())
                .collect(),
            shortfall: found.shortfall.filter(|_| found.state == SafetyState::Safe),
            is_single_copy: found.is_single_copy,
            is_backup_pending: (found.is_single_copy || found.shortfall.is_some())
                && self.is_backup_pending(video, is_online),
            detail: self.safety_detail(video, &holding, &found)
                + self.exclusions(&holding).as_str(),
        })
    }

    /// Whether a policy that copies every new original to an online archive has yet to copy this one.
    fn is_backup_pending(&self, video: &Video, is_online: &impl Fn(NodeId) -> bool) -> bool {
        let mut policies = self.storage_policies().filter(|policy| {
            let archive = self.archive(&policy.archive);
            let mut nodes = self.archive_nodes(&policy.archive, video.project);
            policy.keep_local
                && !policy.has_age()
                && !policy.is_disabled
                && archive.is_some_and(|archive| !archive.details.is_cold)
                && nodes.any(is_online)
        });

        policies.any(|policy| {
            self.packs_of(video.id).chain([video]).any(|file| {
                let is_queued = file.archive_copies().any(|copy| {
                    copy.archive == policy.archive
                        && copy.is_due
                        && copy.state == CopyState::Unwritten
                });
                let plans = self.plan_policy(policy, &[file.id], self.at);
                is_queued || plans.iter().any(|planned| planned.outcome.is_ok())
            })
        })
    }

    /// Whether one copy is enough by choice: `copies` is 1 for the project or the cluster.
    pub fn accepts_single_copy(&self, project: ProjectId) -> bool {
        self.copies_in(project) <= 1
    }

    /// Whether `archive` would have the only copy of `file` once the nodes have freed theirs, although
    /// its project is set to more.
    pub fn would_leave_single_copy(&self, file: &Video, archive: &str) -> bool {
        let mut others = file.intact_archives().into_iter();
        !self.accepts_single_copy(file.project)
            && others.all(|name| name == archive || self.excludes_archive(file.project, name))
    }

    /// The holding that a video's safety depends on. For a sequence, that is the one of its frames,
    /// because its list can be rebuilt.
    fn weakest_holding(
        &self,
        video: &Video,
        state_of: &mut impl FnMut(&Holding) -> SafetyState,
    ) -> Option<Holding> {
        let own = Holding::of(video)?;
        let Some(sequence) = video.sequence() else {
            return Some(own);
        };
        if sequence.storage().is_some() {
            return Some(Holding {
                source: if sequence.is_missing {
                    Source::InPlaceMissing
                } else {
                    Source::InPlace
                },
                intact: Vec::new(),
                damaged: Vec::new(),
                ..own
            });
        }
        let packs = self
            .packs_of(video.id)
            .filter(|pack| pack.merge_sources().is_empty());
        let holdings: BTreeSet<Holding> = packs.filter_map(Holding::of).collect();
        holdings.into_iter().max_by_key(state_of)
    }

    /// Like [`Self::safety_state`], but assesses each holding only once.
    fn cached_states(
        &self,
        is_online: &impl Fn(NodeId) -> bool,
    ) -> impl FnMut(&Holding) -> SafetyState {
        let mut states = BTreeMap::new();
        move |holding: &Holding| {
            let entry = states.entry(holding.clone());
            *entry.or_insert_with(|| self.safety_state(holding, is_online))
        }
    }

    /// The image sequences in the library whose frames are in one of the filter's states.
    pub(crate) fn sequences_with_safety(&self, filter: &SafetyFilter) -> Vec<&Video> {
        let is_online = |node: NodeId| filter.online.contains(&node);
        let mut state_of = self.cached_states(&is_online);
        let matching = self.sequences().filter(|video| {
            let holding = self.weakest_holding(video, &mut state_of);
            holding.is_some_and(|it| filter.states.contains(&state_of(&it)))
        });
        matching.collect()
    }

    pub fn safety_state(
        &self,
        holding: &Holding,
        is_online: &impl Fn(NodeId) -> bool,
    ) -> SafetyState {
        self.assess(holding, is_online).state
    }

    /// Counts the originals that aren't safe, including sidecar files and the trash. An image
    /// sequence counts once, in place of its frame list and its packs.
    pub fn safety_summary(
        &self,
        is_visible: impl Fn(ProjectId) -> bool,
        is_online: impl Fn(NodeId) -> bool,
    ) -> SafetySummary {
        let mut state_of = self.cached_states(&is_online);
        let mut counts = BTreeMap::<SafetyState, u64>::new();
        let mut nodes = self.nodes.values();
        let has_shrunk = nodes.any(|node| node.removed_at.is_some() && node.role != Role::Worker);
        let mut shortfall = self.shortfall_of_uploads().filter(|_| has_shrunk);
        for (holding, videos) in self.holdings().filter(|(it, _)| is_visible(it.project)) {
            let found = self.assess(holding, &is_online);
            *counts.entry(found.state).or_default() += count(videos.len());
            shortfall = CopyShortfall::worst(shortfall, found.shortfall);
        }
        let trashed = self.trash().map(|it| &it.video);
        let sequences = self
            .sequences()
            .chain(trashed.filter(|it| it.sequence.is_some()));
        for video in sequences.filter(|it| is_visible(it.project)) {
            let Some(weakest) = self.weakest_holding(video, &mut state_of) else {
                continue;
            };
            *counts.entry(state_of(&weakest)).or_default() += 1;
            let files = self.packs_of(video.id).chain([video]);
            for holding in files.filter_map(Holding::of) {
                let counted = counts.entry(state_of(&holding)).or_default();
                *counted = counted.saturating_sub(1);
            }
        }
        let number = |state| counts.get(&state).copied().unwrap_or(0);
        SafetySummary {
            at_risk: number(SafetyState::AtRisk),
            unreachable: number(SafetyState::Unreachable),
            lost: number(SafetyState::Lost),
            shortfall,
            has_shrunk: has_shrunk && shortfall.is_some(),
        }
    }

    /// The shortfall that an upload to the default project would have at best.
    fn shortfall_of_uploads(&self) -> Option<CopyShortfall> {
        let everywhere = Holding {
            project: ProjectId::LIBRARY,
            source: Source::Uploaded,
            intact: self.voters_and_learners().map(|node| node.id).collect(),
            ..Default::default()
        };
        self.assess(&everywhere, &|_| true).shortfall
    }

    /// The first `limit` originals after `after`, in id order, whose holding passes `filter`, and
    /// the number of such originals on all pages.
    pub fn page_of_originals(
        &self,
        filter: impl Fn(&Holding) -> bool,
        after: Option<VideoId>,
        limit: usize,
    ) -> (Vec<&Video>, u64) {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let (mut ids, mut total) = (Vec::<VideoId>::new(), 0);
        for (_, videos) in self.holdings().filter(|(holding, _)| filter(holding)) {
            total += count(videos.len());
            ids.extend(videos.range((from, Bound::Unbounded)).take(limit));
        }
        ids.sort_unstable();
        let videos = ids.into_iter().filter_map(|id| self.original(id));
        (videos.take(limit).collect(), total)
    }

    fn assess(&self, holding: &Holding, is_online: &impl Fn(NodeId) -> bool) -> Assessment<'_> {
        self.assess_under(&self.policy(holding), holding, is_online)
    }

    /// Compares the copies of `holding` with `policy`. Every statement about the safety of an
    /// original, a card or the removal of a node is derived from the result.
    pub(crate) fn assess_under(
        &self,
        policy: &Policy,
        holding: &Holding,
        is_online: &impl Fn(NodeId) -> bool,
    ) -> Assessment<'_> {
        let mut available = holding.intact.clone();
        available.retain(|node| is_online(*node));
        // If every node is draining, the copies have nowhere better to go.
        let will_keep =
            |node: &&NodeId| policy.nodes.is_empty() || policy.nodes.contains_key(*node);
        let is_available = |name: &&String| self.is_archive_available(name, is_online);
        let (rewritten, archives): (Vec<&String>, Vec<&String>) = holding
            .archives
            .iter()
            .filter(is_available)
            .partition(|name| holding.rewritten.contains(*name));
        let allowed = archives
            .iter()
            .filter(|it| !self.excludes_archive(holding.project, it));
        let on_nodes = available.iter().filter(will_keep).count();
        let lasting = on_nodes + allowed.count();
        let is_in_chosen_archive =
            holding.tier != Tier::Nodes && on_nodes == 0 && self.settings.archive_copies == Some(1);
        let has_copy = |site: &str| {
            let mut nodes = available.iter().filter_map(|node| self.node(*node));
            nodes.any(|node| node.site == site)
                || archives.iter().any(|name| self.is_at_site(name, site))
        };
        let sites = self.site_rules(holding.project).originals.iter();
        let missing_sites: Vec<&str> = sites
            .map(String::as_str)
            .filter(|site| !has_copy(site))
            .collect();
        let (required, configured) = if holding.tier == Tier::Nodes {
            (policy.required().max(policy.copies.min(1)), policy.copies)
        } else {
            let archives = self.archives_required(holding.project);
            (archives, archives)
        };
        let available = available.len() + archives.len();
        let state = if configured == 0 {
            SafetyState::External
        } else if lasting >= required && missing_sites.is_empty() {
            SafetyState::Safe
        } else if available > 0 || !rewritten.is_empty() || holding.source.is_on_storage() {
            SafetyState::AtRisk
        } else if holding.intact.is_empty() && holding.archives.is_empty() {
            SafetyState::Lost
        } else {
            SafetyState::Unreachable
        };
        let is_short = (required..configured).contains(&lasting);
        Assessment {
            state,
            required,
            available,
            archives: archives.into_iter().cloned().collect(),
            lasting,
            missing_sites,
            is_single_copy: state == SafetyState::Safe
                && lasting == 1
                && holding.source != Source::InPlace
                && !is_in_chosen_archive
                && !self.accepts_single_copy(holding.project),
            shortfall: is_short.then(|| CopyShortfall {
                copies: to_u32(lasting),
                configured_copies: to_u32(configured),
            }),
        }
    }

    /// Sentences about the copies in excluded archives, to append to others; empty without any.
    fn exclusions(&self, holding: &Holding) -> String {
        let mut names: Vec<&str> = holding.archives.iter().map(String::as_str).collect();
        names.retain(|name| self.excludes_archive(holding.project, name));
        if names.is_empty() {
            return String::new();
        }
        format!(
            " Its project excludes the site of these archives, which still have the file: {}. Use another archive, or restore the original.",
            names.join(", ")
        )
    }

    fn safety_detail(&self, video: &Video, holding: &Holding, found: &Assessment<'_>) -> String {
        let names = |nodes: &[NodeId]| {
            let nodes = nodes.iter().filter_map(|node| self.node(*node));
            let names: Vec<&str> = nodes.map(|node| node.name.as_str()).collect();
            names.join(", ")
        };
        let listed = if found.state == SafetyState::Unreachable {
            &holding.archives
        } else {
            &found.archives
        };
        let archives = listed.join(", ");
        let in_archives = match (holding.intact.is_empty(), listed.len()) {
            (_, 0) => String::new(),
            (true, 1) => format!(" in the archive {archives}"),
            (true, _) => format!(" in the archives {archives}"),
            (false, _) => format!(", counting the archives ({archives}),"),
        };
        let copies = verified_copies(found.available);
        let leaving = if found.lasting < found.available {
            " Copies on workers, on draining nodes and at excluded sites don't count."
        } else {
            ""
        };
        let remedy = || self.remedy_for_loss(video, holding);
        match found.state {
            SafetyState::External => {
                "The original is on external storage, and the cluster needs no copy of it.".to_owned()
            }
            SafetyState::Safe => match found.shortfall {
                Some(shortfall) => format!("The original has {}.{leaving}", shortfall.with_reason()),
                None if found.is_single_copy => {
                    let place = in_archives.trim_end_matches(',');
                    format!("The original has only 1 copy{place}.{leaving}")
                }
                None => format!("The original has {copies}{}.", in_archives.trim_end_matches(',')),
            },
            SafetyState::AtRisk if !holding.rewritten.is_empty() => format!(
                "The original's ETag has changed in these archives, so it doesn't count there: {}. Run `reelmesh originals verify --include-archives` for it.",
                holding.rewritten.join(", ")
            ),
            SafetyState::AtRisk => {
                let sites = match found.missing_sites.join(", ") {
                    sites if sites.is_empty() => sites,
                    sites => format!(" Required sites without a copy online: {sites}."),
                };
                let remedy = if holding.tier == Tier::Archived && holding.archives.len() < found.required {
                    " Archive it to another archive too, or set a lower `cluster.archive_copies`."
                } else {
                    ""
                };
                format!("The original has {copies} online{in_archives} and needs {}.{sites}{leaving}{remedy}", found.required)
            }
            SafetyState::Unreachable if holding.intact.is_empty() => {
                format!("No online node can read the original{in_archives}.")
            }
            SafetyState::Unreachable => format!(
                "Every node with a copy of the original is offline: {}.",
                names(&holding.intact)
            ),
            SafetyState::Lost if !holding.damaged.is_empty() => format!(
                "The original is damaged or missing on every node that stored it: {}. {}",
                names(&holding.damaged),
                remedy()
            ),
            SafetyState::Lost if holding.tier != Tier::Nodes => {
                format!("The original is damaged or missing in its archive. {}", remedy())
            }
            SafetyState::Lost if holding.source == Source::InPlaceMissing => {
                "The original is missing from external storage, and no node has a copy. Restore the file."
                    .to_owned()
            }
            SafetyState::Lost => {
                format!("No node has a copy of the original. {}", remedy())
            }
        }
    }

    /// What to do about the lost original of `video`, as full sentences.
    fn remedy_for_loss(&self, video: &Video, holding: &Holding) -> &'static str {
        let is_bucket = |name: &str| self.archive(name).is_some_and(|it| it.details.is_bucket);
        let was_in_bucket = video.archive_copies().any(|copy| is_bucket(&copy.archive));
        let was_archived = holding.tier != Tier::Nodes && holding.damaged.is_empty();

        if self.has_archived_duplicate(video) {
            "An archive has an identical file. Run `reelmesh originals verify` for this video to repair the original from it."
        } else if was_archived && was_in_bucket {
            "Put the file back, or remove its delete marker if the bucket has versioning or Object Lock. Then run `reelmesh originals verify`. Otherwise upload the file again."
        } else if was_archived {
            "Put the file back and run `reelmesh originals verify`, or upload it again."
        } else if self.archives().next().is_some() {
            "If the catalogue was restored, an archive may have it: run `reelmesh originals import`. Otherwise upload the file again."
        } else {
            "Upload the file again to repair it."
        }
    }

    /// Whether an online archive has the original of `video` for any other video.
    fn has_archived_duplicate(&self, video: &Video) -> bool {
        // The hash of an image sequence is that of its frame list.
        let Some(blob) = video.blob.filter(|_| video.sequence().is_none()) else {
            return false;
        };
        let is_online = |name: &str| self.archive(name).is_some_and(|it| !it.details.is_cold);

        self.originals_of_blob(&blob)
            .flat_map(Video::intact_archives)
            .any(is_online)
    }
}

fn to_u32(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

fn verified_copies(count: usize) -> String {
    match count {
        0 => "no verified copy".to_owned(),
        1 => "1 verified copy".to_owned(),
        _ => format!("{count} verified copies"),
    }
}
