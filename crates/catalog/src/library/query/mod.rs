//! Pure: paged video lists with filters, sort orders and cursors, and facet counts.
//!
//! A page starts after the last item of the previous page, so adding or removing videos between
//! requests never repeats or skips an item. Only a jump into the middle of a list uses an offset.

mod by_name;
mod excerpts;
mod fields;
mod folders;
mod jobs;
mod mentioned;
mod project_folders;
mod search;
mod subclips;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use protocol::Record;
use protocol::id::{BinId, CardId, FolderId, NodeId, ProjectId, VideoId};
use protocol::media::FrameRate;
use protocol::review_link::ReviewState;
use protocol::search::MediaKind;
use protocol::time::Timestamp;
use roaring::{MultiOps, RoaringBitmap};

use super::annotation::RATING_MAX;
use super::video::{Status, Video};
use crate::Catalog;
use crate::archive::Tier;
use crate::index::{Facet, Key, NameEntry, Sort, folded};
use crate::limits::count;
use crate::placement::SafetyFilter;
use crate::review::pending_approval::ReviewerFilter;

pub use jobs::{JobCursor, JobQuery};
pub use search::SpokenTerms;
pub use subclips::{SubclipCursor, SubclipOrder, SubclipQuery};

/// Maximum page size.
pub const PAGE_MAX: usize = 1000;

/// Filter, order and cursor of a list of videos.
#[derive(Debug, Clone, Default)]
pub struct VideoQuery {
    pub status: Option<Status>,
    pub kind: Option<MediaKind>,
    /// Search words, in any order. Case, accents and Unicode normalisation are ignored. Each word
    /// must occur in the video's name, or in one of its tags, bins, cards, folders, subclips,
    /// comments or replies, or in its description, camera, reel, recording date or the value of a field.
    pub text: Option<String>,
    /// The parts of `text` that occur in transcripts, and so match too.
    pub spoken: SpokenTerms,
    /// Videos must have all of these tags, ignoring case and Unicode normalisation.
    pub tags: Vec<String>,
    /// Names and values of fields that videos must all have. Values are compared like tags.
    pub fields: Vec<(String, String)>,
    /// A bin, including its nested bins.
    pub bin: Option<BinId>,
    pub card: Option<CardId>,
    /// A folder on external storage, such as `san/Day 4`, or a folder of `card`.
    pub folder: Option<String>,
    /// A folder of a project.
    pub in_folder: Option<FolderId>,
    /// Only videos directly in `in_folder`, or else in `folder`, or else in the top folder of `card`.
    pub excludes_subfolders: bool,
    /// Frames per second.
    pub rate: Option<FrameRate>,
    /// A site with a copy of the original.
    pub site: Option<String>,
    /// Whether the original is safe.
    pub original: Option<SafetyFilter>,
    /// Whether the original is only in archives.
    pub is_archived: Option<bool>,
    /// Camera make and model.
    pub camera: Option<String>,
    pub reel: Option<String>,
    /// Recording date, such as `2026-12-20`.
    pub shot: Option<String>,
    pub hdr: Option<bool>,
    /// Bit depth.
    pub bits: Option<u8>,
    /// At least this many stars; 0 selects unrated videos.
    pub rating: Option<u8>,
    /// Created at or after this time.
    pub from: Option<Timestamp>,
    /// Created before this time.
    pub to: Option<Timestamp>,
    /// Overall approval status.
    pub review: Option<ReviewState>,
    /// Only videos that are waiting for this reviewer.
    pub waits_for: Option<ReviewerFilter>,
    /// Excludes videos that have a newer version.
    pub is_newest: bool,
    /// Lists each version stack once, as the newest of its versions that match.
    pub collapses_stacks: bool,
    /// Only videos of these projects.
    pub projects: Option<BTreeSet<ProjectId>>,
    pub order: VideoOrder,
    /// Cursor from the previous page.
    pub after: Option<VideoCursor>,
    /// Number of videos to skip, counted from the cursor.
    pub offset: usize,
    /// Page size, 1 to [`PAGE_MAX`].
    pub limit: usize,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum VideoOrder {
    CreatedAt,
    #[default]
    CreatedAtDescending,
    /// In natural order, and then by creation time.
    Filename,
    FilenameDescending,
    /// By duration, shortest first.
    Length,
    LengthDescending,
    /// By [`Video::timecode_ms`].
    Timecode,
    TimecodeDescending,
    /// By [`Video::shot_at`].
    Shot,
    ShotDescending,
    /// By [`Video::media_bytes`].
    Size,
    SizeDescending,
}

impl VideoOrder {
    pub const ALL: [Self; 12] = [
        Self::CreatedAt,
        Self::CreatedAtDescending,
        Self::Filename,
        Self::FilenameDescending,
        Self::Length,
        Self::LengthDescending,
        Self::Timecode,
        Self::TimecodeDescending,
        Self::Shot,
        Self::ShotDescending,
        Self::Size,
        Self::SizeDescending,
    ];

    const fn sort(self) -> Sort {
        match self {
            Self::CreatedAt | Self::CreatedAtDescending => Sort::Created,
            Self::Filename | Self::FilenameDescending => Sort::Natural,
            Self::Length | Self::LengthDescending => Sort::Length,
            Self::Timecode | Self::TimecodeDescending => Sort::Timecode,
            Self::Shot | Self::ShotDescending => Sort::Shot,
            Self::Size | Self::SizeDescending => Sort::Size,
        }
    }

    const fn is_descending(self) -> bool {
        matches!(
            self,
            Self::CreatedAtDescending
                | Self::FilenameDescending
                | Self::LengthDescending
                | Self::TimecodeDescending
                | Self::ShotDescending
                | Self::SizeDescending
        )
    }
}

/// Position in a list: sort key and id of an item; opaque to clients.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct VideoCursor {
    /// Time or duration in milliseconds, size in bytes, or the folded name and a time.
    pub key: String,
    pub id: VideoId,
}

/// One page of a list.
#[derive(Debug, Clone)]
pub struct Page<T, C> {
    pub items: Vec<T>,
    /// Cursor for the next page; `None` on the last page.
    pub next: Option<C>,
    /// Number of matches on all pages.
    pub total: u64,
}

impl<T, C> Page<T, C> {
    fn empty() -> Self {
        Self {
            items: Vec::new(),
            next: None,
            total: 0,
        }
    }
}

impl Catalog {
    /// One page of the library.
    pub fn page_of_videos(&self, query: &VideoQuery) -> Page<Arc<Video>, VideoCursor> {
        let index = &self.index.videos.by_text;
        let found = self.collapsed(query, self.found(query));
        let sort = query.order.sort();
        let by_name = query
            .after
            .as_ref()
            .map(|after| self.name_position(after, query.order));
        let after = query.after.as_ref().and_then(|after| match sort {
            Sort::Created => time_key(after).map(|(at, id)| Key::Created(at, id)),
            Sort::Length => after
                .key
                .parse()
                .ok()
                .map(|length| Key::Length(length, after.id)),
            Sort::Name | Sort::Natural => by_name
                .as_ref()
                .map(|(key, at)| Key::Natural(key, *at, after.id)),
            Sort::Timecode => after
                .key
                .parse()
                .ok()
                .map(|start| Key::Timecode(start, after.id)),
            Sort::Shot => time_key(after).map(|(at, id)| Key::Shot(at, id)),
            Sort::Size => after.key.parse().ok().map(|size| Key::Size(size, after.id)),
        });
        // Fetch one extra item to find out whether there is another page.
        let most = query.limit.clamp(1, PAGE_MAX) + 1;
        let most = most.saturating_add(query.offset);
        let first = index.first_of(&found, sort, query.order.is_descending(), after, most);
        let total = usize::try_from(found.len()).unwrap_or(usize::MAX);
        self.page_of(query, total, first.into_iter())
    }

    /// The matches in `found` that `query` lists.
    fn collapsed(&self, query: &VideoQuery, mut found: RoaringBitmap) -> RoaringBitmap {
        if query.collapses_stacks {
            let older = self.index.videos.by_text.replaced_within(&found);
            found -= older;
        }
        found
    }

    /// All matches of `query`, on all pages.
    fn found(&self, query: &VideoQuery) -> RoaringBitmap {
        let index = &self.index.videos.by_text;
        let all = index.with_status(query.status);
        let mut found = if query.spoken.transcripts.is_empty() {
            self.with_words(all, query.text.as_deref().unwrap_or_default())
        } else {
            self.with_terms(&all, &query.spoken)
        };
        let tags = query.tags.iter().map(|tag| Facet::Tag(folded(tag)));
        let rate = query.rate.map(|rate| Facet::Rate(rate.num(), rate.den()));
        let named = |name: &Option<String>| name.as_deref().map(Arc::from);
        let others = [
            query.kind.map(Facet::Kind),
            named(&query.camera).map(Facet::Camera),
            named(&query.reel).map(Facet::Reel),
            named(&query.shot).map(Facet::RecordedOn),
            query.hdr.map(Facet::Hdr),
            query.bits.map(Facet::Bits),
        ];
        for (name, value) in &query.fields {
            found &= self.with_field(name, value);
        }
        for facet in tags.chain(others.into_iter().flatten()).chain(rate) {
            match index.with(&facet) {
                Some(set) => found &= set,
                None => found.clear(),
            }
        }
        if let Some(least) = query.rating {
            let most = if least == 0 { 0 } else { RATING_MAX };
            let rated = (least..=most).filter_map(|stars| index.with(&Facet::Rating(stars)));
            found &= rated.union();
        }
        if let Some(bin) = query.bin {
            found &= self.in_bins(&self.with_descendants(bin));
        }
        if let Some(videos) = self.in_source(query) {
            found &= videos;
        }
        if let Some(videos) = self.in_project_folder(query) {
            found &= videos;
        }
        if let Some(site) = &query.site {
            let there = self
                .members()
                .filter(|node| node.site == *site)
                .filter_map(|node| index.with(&Facet::Holder(node.id)));
            found &= there.union();
        }
        if let Some(filter) = &query.original {
            found &= self.with_safety(filter);
        }
        match query.is_archived {
            Some(true) => found &= self.only_in_archives(),
            Some(false) => found -= self.only_in_archives(),
            None => {}
        }
        if let Some(projects) = &query.projects {
            found &= self.in_projects(projects);
        }
        if query.review.is_some() || query.waits_for.is_some() {
            let videos = self.in_review(query.review, query.waits_for.as_ref());
            found &= index.set_of(videos.into_iter().filter_map(|id| {
                let video = self.video(id)?;
                Some((video.created_at, id))
            }));
        }
        if query.is_newest {
            found -= index.replaced();
        }
        if query.from.is_some() || query.to.is_some() {
            found &= index.created_between(query.from, query.to);
        }
        found
    }

    fn only_in_archives(&self) -> RoaringBitmap {
        let index = &self.index.videos.by_text;
        let archived = index.facets().filter_map(|(facet, set)| match facet {
            Facet::Holding(holding) if holding.tier != Tier::Nodes => Some(set),
            _ => None,
        });
        // The frame list of an image sequence stays on the nodes, so its packs decide.
        let sequences = self
            .sequences()
            .filter(|video| self.packs_of(video.id).any(|it| it.tier() != Tier::Nodes));
        archived.union() | index.set_of(sequences.map(|video| (video.created_at, video.id)))
    }

    fn with_safety(&self, filter: &SafetyFilter) -> RoaringBitmap {
        let is_online = |node: NodeId| filter.online.contains(&node);
        let facets = self.index.videos.by_text.facets();
        let matching = facets.filter_map(|(facet, set)| match facet {
            Facet::Holding(holding) => {
                let state = self.safety_state(holding, &is_online);
                filter.states.contains(&state).then_some(set)
            }
            _ => None,
        });
        let mut found = matching.union();
        // The holding of an image sequence is only that of its frame list.
        let index = &self.index.videos.by_text;
        let key = |video: &Video| (video.created_at, video.id);
        found -= index.set_of(self.sequences().map(key));
        found |= index.set_of(self.sequences_with_safety(filter).into_iter().map(key));
        found
    }

    /// Cameras, and the number of videos of each.
    pub fn cameras(&self, scope: &Scope) -> Vec<(&str, u64)> {
        self.counted(scope, |facet| match facet {
            Facet::Camera(name) => Some(name),
            _ => None,
        })
    }

    /// Reels, and the number of videos on each.
    pub fn reels(&self, scope: &Scope) -> Vec<(&str, u64)> {
        self.counted(scope, |facet| match facet {
            Facet::Reel(name) => Some(name),
            _ => None,
        })
    }

    fn counted<'a>(
        &'a self,
        scope: &Scope,
        name: impl Fn(&'a Facet) -> Option<&'a Arc<str>>,
    ) -> Vec<(&'a str, u64)> {
        let facets = self.index.videos.by_text.facets();
        facets
            .filter_map(|(facet, set)| Some((&**name(facet)?, scope.count(set))))
            .filter(|(_, count)| *count > 0)
            .collect()
    }

    /// The videos of `projects`.
    pub(crate) fn in_projects(&self, projects: &BTreeSet<ProjectId>) -> RoaringBitmap {
        let index = &self.index.videos.by_text;
        projects
            .iter()
            .filter_map(|id| index.with(&Facet::Project(*id)))
            .union()
    }

    /// Number of videos in a project.
    pub fn count_in_project(&self, project: ProjectId) -> u64 {
        let facet = Facet::Project(project);
        self.index
            .videos
            .by_text
            .with(&facet)
            .map_or(0, RoaringBitmap::len)
    }

    /// The scope of facet counts for an account that can see only `projects`; `None` means all
    /// projects.
    pub fn scope(&self, projects: Option<&BTreeSet<ProjectId>>) -> Scope {
        Scope(projects.map(|projects| VisibleVideos {
            videos: self.in_projects(projects),
            projects: projects.clone(),
        }))
    }

    /// Frame rates in the library and the number of videos with each.
    pub fn rates(&self, scope: &Scope) -> impl Iterator<Item = (FrameRate, u64)> {
        self.index
            .videos
            .by_text
            .facets()
            .filter_map(|(facet, set)| match facet {
                Facet::Rate(num, den) => {
                    let count = scope.count(set);
                    Some((FrameRate::new(*num, *den)?, count)).filter(|_| count > 0)
                }
                _ => None,
            })
    }

    /// Returns the number of HDR videos and the number of SDR videos.
    pub fn dynamic_ranges(&self, scope: &Scope) -> [u64; 2] {
        let index = &self.index.videos.by_text;
        [true, false].map(|hdr| {
            index
                .with(&Facet::Hdr(hdr))
                .map_or(0, |set| scope.count(set))
        })
    }

    /// Bit depths and the number of videos with each.
    pub fn bit_depths(&self, scope: &Scope) -> Vec<(u8, u64)> {
        let facets = self.index.videos.by_text.facets();
        let depths = facets.filter_map(|(facet, set)| match facet {
            Facet::Bits(bits) => Some((*bits, scope.count(set))),
            _ => None,
        });
        depths.filter(|(_, count)| *count > 0).collect()
    }

    /// Sites and the number of videos with a copy of the original there.
    pub fn sites(&self, scope: &Scope) -> Vec<(&str, u64)> {
        let mut sites: BTreeMap<&str, RoaringBitmap> = BTreeMap::new();
        for node in self.members() {
            let set = self.index.videos.by_text.with(&Facet::Holder(node.id));
            let all = sites.entry(&node.site).or_default();
            if let Some(set) = set {
                *all |= set;
            }
        }
        sites
            .into_iter()
            .map(|(site, set)| (site, scope.count(&set)))
            .collect()
    }

    /// Builds a page from `entries`, which must be sorted and start after the cursor.
    fn page_of<'a>(
        &self,
        query: &VideoQuery,
        total: usize,
        entries: impl Iterator<Item = &'a NameEntry>,
    ) -> Page<Arc<Video>, VideoCursor> {
        let mut entries = entries.skip(query.offset);
        let limit = query.limit.clamp(1, PAGE_MAX);
        let mut items = Vec::with_capacity(limit.min(total));
        let mut last = None;
        for entry in entries.by_ref().take(limit) {
            items.extend(self.videos.get(&entry.id).map(Arc::clone));
            last = Some(entry);
        }
        let next = entries.next().and(last).map(|entry| VideoCursor {
            key: match query.order.sort() {
                Sort::Created => entry.created_at.as_millis().to_string(),
                Sort::Length => entry.length_ms.to_string(),
                Sort::Name | Sort::Natural => by_name::cursor_key(entry),
                Sort::Timecode => entry.timecode_ms.to_string(),
                Sort::Shot => entry.shot_at.as_millis().to_string(),
                Sort::Size => entry.size_bytes.to_string(),
            },
            id: entry.id,
        });
        Page {
            items,
            next,
            total: count(total),
        }
    }
}

/// The videos included in counts: either all videos, or those in certain projects.
#[derive(Debug, Clone, Default)]
pub struct Scope(Option<VisibleVideos>);

#[derive(Debug, Clone)]
struct VisibleVideos {
    videos: RoaringBitmap,
    projects: BTreeSet<ProjectId>,
}

impl Scope {
    pub(crate) fn has(&self, project: ProjectId) -> bool {
        let seen = self.0.as_ref();
        seen.is_none_or(|seen| seen.projects.contains(&project))
    }

    pub(crate) fn count(&self, set: &RoaringBitmap) -> u64 {
        match &self.0 {
            None => set.len(),
            Some(seen) => seen.videos.intersection_len(set),
        }
    }
}

/// Parses a cursor for creation order. A cursor from another order is ignored, which yields the
/// first page.
fn time_key(after: &VideoCursor) -> Option<(Timestamp, VideoId)> {
    let millis = after.key.parse().ok()?;
    Some((Timestamp::from_millis(millis), after.id))
}
