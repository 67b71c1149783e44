//! Pure: review links, which let guests watch, comment and approve without an account.
//!
//! Every guest request is checked against the link's current state; see
//! [`Catalog::served_review_link`] and [`Catalog::shares_video`].

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use protocol::Record;
use protocol::id::{
    BinId, BlobHash, GuestId, ProjectId, ReviewLinkId, StringoutId, SubclipId, UserId, VideoId,
};
use protocol::review_link::Download;
use protocol::time::Timestamp;

use super::link_reach::Container;
use crate::Catalog;
use crate::access::caller::Principal;
use crate::context::Context;
use crate::editing::subclip::Subclip;
use crate::index::{link, unlink};
use crate::limits::{self, count};
use crate::notify::event::{Event, EventDetail};
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::{Map, Set};
use crate::rejection::Reason;

/// Maximum number of review links, including expired and disabled ones.
const REVIEW_LINKS_MAX: usize = 50_000;
/// Maximum number of items per link.
pub const ITEMS_MAX: usize = 100;
/// Maximum number of videos that a link shows, even if its bins contain more.
pub const VIDEOS_MAX: usize = 500;
const TITLE_MAX_CHARS: usize = 200;
const WELCOME_MAX_CHARS: usize = 2_000;
const PASSWORD_MAX_BYTES: usize = 300;
/// Maximum number of guests recorded per link. The least recently seen guest is dropped first.
const VISITS_MAX: usize = 500;
const GUEST_NAME_MAX_CHARS: usize = 80;

/// The unguessable part of a link's URL. Stored unhashed, so that users can copy the link again.
#[derive(Clone, Copy, PartialEq, Eq, Record)]
pub struct LinkSecret(pub [u8; 16]);

impl fmt::Debug for LinkSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("LinkSecret")
    }
}

/// The hash of a link's password as a PHC string.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct LinkPasswordHash(pub String);

impl fmt::Debug for LinkPasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PassphraseHash")
    }
}

/// An item that a review link shows. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum ReviewLinkItem {
    Video(VideoId) = 0,
    Subclip(SubclipId) = 1,
    /// All videos in a bin and its nested bins.
    Bin(BinId) = 2,
    /// The newest version of this video at the time of each request.
    NewestOf(VideoId) = 3,
}

/// A review link.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ReviewLink {
    pub id: ReviewLinkId,
    pub secret: LinkSecret,
    pub project: ProjectId,
    pub title: String,
    /// A message shown above the videos; may be empty.
    pub welcome: String,
    pub items: Vec<ReviewLinkItem>,
    pub password: Option<LinkPasswordHash>,
    /// Expiry time; `None` if the link never expires.
    pub ends_at: Option<Timestamp>,
    /// When the link was disabled.
    pub ended_at: Option<Timestamp>,
    pub comments: bool,
    pub approvals: bool,
    pub downloads: BTreeSet<Download>,
    pub created_at: Timestamp,
    pub created_by: Option<UserId>,
    /// Whether `approvals` also applies to its string-outs. Links from before format level 4 never
    /// gain this.
    #[since(4)]
    pub approves_stringouts: bool,
    #[since(3)]
    pub options: ReviewLinkOptions,
    /// The ID of the API token that created it.
    #[since(7)]
    pub created_with: Option<BlobHash>,
}

/// The settings of a review link that need format level 3.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ReviewLinkOptions {
    pub stringouts: Vec<StringoutId>,
    /// Whether guests get a render of each subclip instead of access to its video.
    pub restricts_subclips: bool,
    pub has_watermark: bool,
    pub offers_mp4: bool,
}

/// Changes [`ReviewLinkOptions`]. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeReviewLinkOptions {
    pub stringouts: Option<Vec<StringoutId>>,
    pub restricts_subclips: Option<bool>,
    pub has_watermark: Option<bool>,
    pub offers_mp4: Option<bool>,
}

impl ChangeReviewLinkOptions {
    fn applied_to(self, old: ReviewLinkOptions) -> ReviewLinkOptions {
        ReviewLinkOptions {
            stringouts: self.stringouts.unwrap_or(old.stringouts),
            restricts_subclips: self.restricts_subclips.unwrap_or(old.restricts_subclips),
            has_watermark: self.has_watermark.unwrap_or(old.has_watermark),
            offers_mp4: self.offers_mp4.unwrap_or(old.offers_mp4),
        }
    }
}

/// A guest's viewing activity on one link.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Visit {
    pub review_link: ReviewLinkId,
    pub guest: GuestId,
    /// The name that the guest entered with a comment or approval; empty until then.
    pub name: String,
    pub first_at: Timestamp,
    pub last_at: Timestamp,
    /// How much of each video was played, in thousandths.
    pub watched: BTreeMap<VideoId, u16>,
}

/// The shared playback position while a link's guests watch together.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Leading {
    pub review_link: ReviewLinkId,
    /// Name of the guest who controls playback.
    pub name: String,
    pub guest: GuestId,
    pub video: VideoId,
    /// The frame that was shown at `at`.
    pub frame: u64,
    pub is_playing: bool,
    pub at: Timestamp,
}

/// Changes to review links. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ReviewLinkCommand {
    Create(Box<CreateReviewLink>) = 0,
    Change(Box<ChangeReviewLink>) = 1,
    Delete {
        review_link: ReviewLinkId,
    } = 2,
    /// Guests' viewing activity since the last report. Proposed by the node that serves them.
    Visited {
        visits: Vec<Visit>,
    } = 3,
    Lead(Lead) = 4,
}

/// Creates a review link in the request's project.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CreateReviewLink {
    pub review_link: ReviewLinkId,
    pub secret: LinkSecret,
    pub title: String,
    pub welcome: String,
    pub items: Vec<ReviewLinkItem>,
    pub password: Option<LinkPasswordHash>,
    pub ends_at: Option<Timestamp>,
    pub comments: bool,
    pub approvals: bool,
    pub downloads: BTreeSet<Download>,
    #[since(3)]
    pub options: ReviewLinkOptions,
}

/// Changes a review link. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeReviewLink {
    pub review_link: ReviewLinkId,
    pub title: Option<String>,
    pub welcome: Option<String>,
    pub items: Option<Vec<ReviewLinkItem>>,
    /// `Some(None)` removes the password. After a change, guests must enter the new one.
    pub password: Option<Option<LinkPasswordHash>>,
    pub ends_at: Option<Option<Timestamp>>,
    /// `true` disables the link immediately, and `false` enables it again.
    pub is_ended: Option<bool>,
    pub comments: Option<bool>,
    pub approvals: Option<bool>,
    pub downloads: Option<BTreeSet<Download>>,
    #[since(3)]
    pub options: ChangeReviewLinkOptions,
}

/// Sets the playback position that the link's other guests follow. A `video` of `None` stops
/// leading.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Lead {
    pub review_link: ReviewLinkId,
    pub guest: GuestId,
    pub name: String,
    pub video: Option<VideoId>,
    pub frame: u64,
    pub is_playing: bool,
}

/// Review links, their guests, and their shared playback positions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ReviewLinkTables {
    pub(super) review_links: Map<ReviewLinkId, ReviewLink>,
    pub(super) visits: Map<(ReviewLinkId, GuestId), Visit>,
    pub(super) leading: Map<ReviewLinkId, Leading>,
    /// An index of the links that list each video, either directly or as `NewestOf`.
    pub(super) by_video: Map<VideoId, BTreeSet<ReviewLinkId>>,
    /// An index of the links that list each subclip, bin and string-out.
    pub(super) by_container: Map<Container, Set<ReviewLinkId>>,
}

impl ReviewLinkTables {
    pub(super) fn put(&mut self, review_link: ReviewLink) {
        self.remove(review_link.id);
        for video in named(&review_link) {
            self.by_video
                .entry(video)
                .or_default()
                .insert(review_link.id);
        }
        for container in Container::all_of(&review_link) {
            link(&mut self.by_container, container, review_link.id);
        }
        self.review_links.insert(review_link.id, review_link);
    }

    fn remove(&mut self, id: ReviewLinkId) {
        let Some(review_link) = self.review_links.remove(&id) else {
            return;
        };
        for container in Container::all_of(&review_link) {
            unlink(&mut self.by_container, &container, &id);
        }
        for video in named(&review_link) {
            if let Some(review_links) = self.by_video.get_mut(&video) {
                review_links.remove(&id);
                if review_links.is_empty() {
                    self.by_video.remove(&video);
                }
            }
        }
    }
}

/// The videos that a link lists individually.
fn named(review_link: &ReviewLink) -> impl Iterator<Item = VideoId> {
    review_link.items.iter().filter_map(|item| match item {
        ReviewLinkItem::Video(video) | ReviewLinkItem::NewestOf(video) => Some(*video),
        ReviewLinkItem::Subclip(_) | ReviewLinkItem::Bin(_) => None,
    })
}

impl ReviewLink {
    /// Whether the link is neither disabled nor expired at `now`.
    pub fn is_open(&self, now: Timestamp) -> bool {
        self.ended_at.is_none() && self.ends_at.is_none_or(|end| now < end)
    }

    /// Whether it lists a string-out or a subclip.
    pub(crate) fn can_have_timelines(&self) -> bool {
        let is_subclip = |item: &ReviewLinkItem| matches!(item, ReviewLinkItem::Subclip(_));
        !self.options.stringouts.is_empty() || self.items.iter().any(is_subclip)
    }
}

impl Catalog {
    pub fn review_link(&self, id: ReviewLinkId) -> Option<&ReviewLink> {
        self.reviews.review_links.review_links.get(&id)
    }

    pub fn review_links(&self) -> impl Iterator<Item = &ReviewLink> {
        self.reviews.review_links.review_links.values()
    }

    /// The guests who have used a link.
    pub fn visits(&self, review_link: ReviewLinkId) -> impl Iterator<Item = &Visit> {
        let all = &self.reviews.review_links.visits;
        let of_review_link = (review_link, GuestId::LEAST)..;
        let of_review_link = all.range(of_review_link).map(|(_, visit)| visit);
        of_review_link.take_while(move |visit| visit.review_link == review_link)
    }

    pub fn visit(&self, review_link: ReviewLinkId, guest: GuestId) -> Option<&Visit> {
        self.reviews.review_links.visits.get(&(review_link, guest))
    }

    pub fn leading(&self, review_link: ReviewLinkId) -> Option<&Leading> {
        self.reviews.review_links.leading.get(&review_link)
    }

    /// The link, if guests can use it at `now`.
    pub fn open_review_link(&self, id: ReviewLinkId, now: Timestamp) -> Option<&ReviewLink> {
        let review_link = self
            .review_link(id)
            .filter(|review_link| review_link.is_open(now))?;
        let project = self.project(review_link.project);
        let is_closed = project.is_some_and(|project| project.is_closed);
        (!is_closed).then_some(review_link)
    }

    /// Like [`Self::open_review_link`], with the options that its guests are served with.
    pub fn served_review_link(&self, id: ReviewLinkId, now: Timestamp) -> Option<ReviewLink> {
        let mut review_link = self.open_review_link(id, now)?.clone();
        review_link.options.restricts_subclips = self.restricts_subclips(&review_link);
        Some(review_link)
    }

    /// Whether guests get only the frames of a link's subclips. Earlier format levels don't record
    /// whether a user has chosen otherwise.
    pub fn restricts_subclips(&self, review_link: &ReviewLink) -> bool {
        review_link.options.restricts_subclips || !self.level.restricts_subclips()
    }

    /// Stores the restriction that earlier format levels imply.
    pub(crate) fn restrict_all_subclips(&mut self) {
        for mut review_link in self.review_links().cloned().collect::<Vec<_>>() {
            review_link.options.restricts_subclips = true;
            self.reviews.review_links.put(review_link);
        }
    }

    /// Whether a link currently shows a video.
    pub fn shares_video(&self, review_link: &ReviewLink, id: VideoId) -> bool {
        let Some(video) = self.media_file(id) else {
            return false;
        };
        video.project == review_link.project
            && review_link.items.iter().any(|item| match item {
                ReviewLinkItem::Video(named) => *named == id,
                ReviewLinkItem::Subclip(_) if review_link.options.restricts_subclips => false,
                ReviewLinkItem::Subclip(subclip) => self
                    .subclip(*subclip)
                    .is_some_and(|subclip| subclip.video == id),
                ReviewLinkItem::Bin(bin) => {
                    let mut bins = video.labels.bins.iter();
                    bins.any(|own| self.with_ancestors(*own).any(|one| one == *bin))
                }
                ReviewLinkItem::NewestOf(named) => self.newest_version(*named) == id,
            })
    }

    /// The videos and subclips that a link currently shows, in the order of its items. See also
    /// [`Self::shared_timelines`].
    pub fn shared(&self, review_link: &ReviewLink) -> Vec<(VideoId, Option<SubclipId>)> {
        let mut shown = Vec::new();
        for item in &review_link.items {
            match *item {
                ReviewLinkItem::Video(id) => shown.push((id, None)),
                ReviewLinkItem::NewestOf(id) => shown.push((self.newest_version(id), None)),
                ReviewLinkItem::Subclip(_) if review_link.options.restricts_subclips => {}
                ReviewLinkItem::Subclip(id) => {
                    shown.extend(self.subclip(id).map(|subclip| (subclip.video, Some(id))));
                }
                ReviewLinkItem::Bin(bin) => {
                    let videos = self.videos_within_bin(bin, VIDEOS_MAX);
                    shown.extend(videos.into_iter().map(|id| (id, None)));
                }
            }
        }
        let mut seen = BTreeSet::new();
        shown.retain(|(video, subclip)| {
            self.shares_video(review_link, *video) && seen.insert((*video, *subclip))
        });
        shown.truncate(VIDEOS_MAX);
        shown
    }

    pub(crate) fn change_review_links(
        &mut self,
        context: &mut Context,
        command: ReviewLinkCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            ReviewLinkCommand::Create(command) => self.create_review_link(context, *command),
            ReviewLinkCommand::Change(command) => self.change_review_link(context, *command),
            ReviewLinkCommand::Delete { review_link } => {
                self.wake_named(context, &self.review_link_or_refuse(review_link)?);
                self.forget_review_link(review_link);
                context.wake(Effect::ReviewLinksChanged);
                Ok(Reply::Done)
            }
            ReviewLinkCommand::Visited { visits } => Ok(self.visited(context, visits)),
            ReviewLinkCommand::Lead(command) => self.lead(context, command),
        }
    }

    fn create_review_link(
        &mut self,
        context: &mut Context,
        command: CreateReviewLink,
    ) -> Result<Reply, Rejection> {
        if self.review_link(command.review_link).is_some() {
            return Ok(Reply::Already);
        }
        limits::at_most(
            "the number of review links",
            count(self.reviews.review_links.review_links.len() + 1),
            count(REVIEW_LINKS_MAX),
        )?;
        for item in &command.items {
            if let ReviewLinkItem::Video(id) | ReviewLinkItem::NewestOf(id) = *item {
                self.check_not_document_of(Some(context.project()), id)?;
            }
        }
        let (created_by, created_with) = self.calling_creator(context);
        let review_link = ReviewLink {
            id: command.review_link,
            secret: command.secret,
            project: context.project(),
            title: command.title,
            welcome: command.welcome,
            items: command.items,
            password: command.password,
            ends_at: command.ends_at,
            ended_at: None,
            comments: command.comments,
            approvals: command.approvals,
            downloads: command.downloads,
            created_at: context.at,
            created_by,
            created_with,
            approves_stringouts: self.level.approves_stringouts(),
            options: command.options,
        };
        self.check_review_link(context, &review_link, true)?;
        self.wake_named(context, &review_link);
        self.reviews.review_links.put(review_link);
        context.wake(Effect::ReviewLinksChanged);
        Ok(Reply::Done)
    }

    fn change_review_link(
        &mut self,
        context: &mut Context,
        command: ChangeReviewLink,
    ) -> Result<Reply, Rejection> {
        let old = self.review_link_or_refuse(command.review_link)?;
        let mut review_link = old.clone();
        let has_new_items = command.items.is_some() || command.options.stringouts.is_some();
        review_link.options = command.options.applied_to(review_link.options);
        review_link.title = command.title.unwrap_or(review_link.title);
        review_link.welcome = command.welcome.unwrap_or(review_link.welcome);
        review_link.items = command.items.unwrap_or(review_link.items);
        review_link.password = command.password.unwrap_or(review_link.password);
        review_link.ends_at = command.ends_at.unwrap_or(review_link.ends_at);
        review_link.comments = command.comments.unwrap_or(review_link.comments);
        review_link.approvals = command.approvals.unwrap_or(review_link.approvals);
        review_link.downloads = command.downloads.unwrap_or(review_link.downloads);
        match command.is_ended {
            Some(true) => review_link.ended_at = review_link.ended_at.or(Some(context.at)),
            Some(false) => review_link.ended_at = None,
            None => {}
        }
        // Adding originals to a link can exceed its creator's role too.
        if review_link.ended_at.is_none() {
            (review_link.created_by, review_link.created_with) =
                self.next_creator(context, &review_link);
        }
        if review_link == old {
            return Ok(Reply::Already);
        }
        self.check_review_link(context, &review_link, has_new_items)?;
        self.wake_named(context, &review_link);
        self.reviews.review_links.leading.remove(&review_link.id);
        self.reviews.review_links.put(review_link);
        context.wake(Effect::ReviewLinksChanged);
        Ok(Reply::Done)
    }

    /// Reports the link's videos as changed, because their pending reviewers may now differ.
    fn wake_named(&self, context: &mut Context, review_link: &ReviewLink) {
        for video in named(review_link) {
            context.wake(Effect::VideoChanged(self.newest_version(video)));
        }
    }

    fn check_review_link(
        &self,
        context: &Context,
        review_link: &ReviewLink,
        has_new_items: bool,
    ) -> Result<(), Rejection> {
        limits::check_line(
            "the title of the review link",
            &review_link.title,
            TITLE_MAX_CHARS,
        )?;
        limits::check_text(
            "the welcome message",
            &review_link.welcome,
            WELCOME_MAX_CHARS,
        )?;
        let is_past = review_link.ends_at.is_some_and(|end| end <= context.at);
        if is_past && review_link.ended_at.is_none() {
            return Err(Reason::ExpiryInPast.into());
        }
        if let Some(LinkPasswordHash(hash)) = &review_link.password {
            limits::at_most(
                "the length of the password hash in bytes",
                count(hash.len()),
                count(PASSWORD_MAX_BYTES),
            )?;
        }
        if !has_new_items {
            return Ok(());
        }
        let stringouts = &review_link.options.stringouts;
        if review_link.items.is_empty() && stringouts.is_empty() {
            return Err(Reason::EmptyReviewLink.into());
        }
        limits::at_most(
            "the review link's number of items",
            count(review_link.items.len() + stringouts.len()),
            count(ITEMS_MAX),
        )?;
        for id in stringouts {
            if self.stringout(*id).map(|it| it.project) != Some(review_link.project) {
                return Err(Rejection::not_found(format!(
                    "string-out {id} in the link's project"
                )));
            }
        }
        for item in &review_link.items {
            if self.project_of_item(*item) != Some(review_link.project) {
                let what = match item {
                    ReviewLinkItem::Video(id) | ReviewLinkItem::NewestOf(id) => {
                        format!("video {id}")
                    }
                    ReviewLinkItem::Subclip(id) => format!("subclip {id}"),
                    ReviewLinkItem::Bin(id) => format!("bin {id}"),
                };
                return Err(Rejection::not_found(format!(
                    "{what} in the review link's project"
                )));
            }
        }
        Ok(())
    }

    /// The project that a link item belongs to.
    pub fn project_of_item(&self, item: ReviewLinkItem) -> Option<ProjectId> {
        let of_video = |id: VideoId| Some(self.video(id)?.project);
        match item {
            ReviewLinkItem::Video(id) | ReviewLinkItem::NewestOf(id) => of_video(id),
            ReviewLinkItem::Subclip(id) => of_video(self.subclip(id)?.video),
            ReviewLinkItem::Bin(id) => Some(self.bin(id)?.project),
        }
    }

    pub(super) fn review_link_or_refuse(&self, id: ReviewLinkId) -> Result<ReviewLink, Rejection> {
        self.review_link(id)
            .cloned()
            .ok_or_else(|| Rejection::not_found(format!("review link {id}")))
    }

    fn forget_review_link(&mut self, id: ReviewLinkId) {
        let tables = &mut self.reviews.review_links;
        tables.remove(id);
        tables.leading.remove(&id);
        tables
            .visits
            .remove_while((id, GuestId::LEAST), |(review_link, _)| *review_link == id);
    }

    /// Before `video` is permanently deleted, points the links and string-out items that show its
    /// newest version at another version in the same stack, so that they keep working.
    pub(crate) fn hand_over_links(&mut self, video: VideoId) {
        let mut others = self.versions_with_trashed(video).into_iter();
        let Some(heir) = others.rfind(|other| *other != video) else {
            return;
        };
        self.change_items_of(video, |item| {
            if item.follows_newest {
                item.video = heir;
            }
        });
        let ids = self
            .reviews
            .review_links
            .by_video
            .get(&video)
            .cloned()
            .unwrap_or_default();
        for id in ids {
            let Some(mut review_link) = self.review_link(id).cloned() else {
                continue;
            };
            for item in &mut review_link.items {
                if *item == ReviewLinkItem::NewestOf(video) {
                    *item = ReviewLinkItem::NewestOf(heir);
                }
            }
            self.reviews.review_links.put(review_link);
        }
    }

    /// Retitles the links that are named after a subclip, because its name can quote words that
    /// guests must no longer read.
    pub(crate) fn retitle_links(&mut self, context: &mut Context, subclip: &Subclip, title: &str) {
        if !self.level.restricts_subclips() || subclip.name == title {
            return;
        }

        for id in self.links_to(&[Container::Subclip(subclip.id)].into()) {
            let named = self.review_link(id).filter(|it| it.title == subclip.name);
            if let Some(mut review_link) = named.cloned() {
                review_link.title = title.chars().take(TITLE_MAX_CHARS).collect();
                self.reviews.review_links.put(review_link);
                context.wake(Effect::ReviewLinksChanged);
            }
        }
    }

    /// Whether any review link lists `video` individually.
    pub(crate) fn has_links(&self, video: VideoId) -> bool {
        self.reviews.review_links.by_video.contains_key(&video)
    }

    /// Whether a link lists `video` individually.
    pub(crate) fn is_named_by_link(&self, video: VideoId) -> bool {
        self.reviews.review_links.by_video.contains_key(&video)
    }

    /// Removes the review links of a removed project.
    pub(crate) fn forget_review_links_of(&mut self, project: ProjectId) {
        let of_project = self
            .review_links()
            .filter(|review_link| review_link.project == project);
        let ids: Vec<ReviewLinkId> = of_project.map(|review_link| review_link.id).collect();
        for id in ids {
            self.forget_review_link(id);
        }
    }

    /// Disables all links after a restore, because any of them may have been disabled since the
    /// backup.
    pub(crate) fn disable_all_review_links(&mut self) {
        let all: Vec<ReviewLink> = self.review_links().cloned().collect();
        for mut review_link in all {
            review_link.ended_at = review_link.ended_at.or(Some(self.at));
            self.reviews.review_links.put(review_link);
        }
        self.reviews.review_links.leading.clear();
    }

    fn visited(&mut self, context: &mut Context, visits: Vec<Visit>) -> Reply {
        let mut reply = Reply::Already;
        for mut visit in visits {
            if self.review_link(visit.review_link).is_none() {
                continue;
            }
            limits::cut(&mut visit.name, GUEST_NAME_MAX_CHARS);
            let tables = &mut self.reviews.review_links;
            let key = (visit.review_link, visit.guest);
            if let Some(known) = tables.visits.get(&key) {
                visit.first_at = known.first_at;
                if visit.name.is_empty() {
                    visit.name.clone_from(&known.name);
                }
                for (video, watched) in &known.watched {
                    let new = visit.watched.entry(*video).or_default();
                    *new = (*new).max(*watched);
                }
            }
            let is_new = !tables.visits.contains_key(&key);
            while visit.watched.len() > VIDEOS_MAX {
                visit.watched.pop_first();
            }
            visit.last_at = visit.last_at.min(context.at);
            let author = visit.name.clone();
            tables.visits.insert(key, visit);
            if is_new {
                self.emit_link_opened(context, key.0, author);
            }
            self.drop_oldest_visit(key.0);
            reply = Reply::Done;
        }
        if reply == Reply::Done {
            context.wake(Effect::ReviewLinksChanged);
        }
        reply
    }

    fn emit_link_opened(&mut self, context: &mut Context, id: ReviewLinkId, author: String) {
        let Some(review_link) = self.review_link(id) else {
            return;
        };
        let event = Event {
            at: context.at,
            project: review_link.project,
            video: None,
            subject: review_link.title.clone(),
            author,
            what: EventDetail::ReviewLinkOpened { review_link: id },
        };
        self.dispatch_event(context, event);
    }

    fn drop_oldest_visit(&mut self, review_link: ReviewLinkId) {
        if self.visits(review_link).count() <= VISITS_MAX {
            return;
        }
        let oldest = self.visits(review_link).min_by_key(|visit| visit.last_at);
        if let Some(guest) = oldest.map(|visit| visit.guest) {
            self.reviews
                .review_links
                .visits
                .remove(&(review_link, guest));
        }
    }

    fn lead(&mut self, context: &mut Context, command: Lead) -> Result<Reply, Rejection> {
        let review_link = self.review_link_or_refuse(command.review_link)?;
        let Some(video) = command.video else {
            let leader = self.leading(review_link.id).map(|leading| leading.guest);
            if leader != Some(command.guest) {
                return Ok(Reply::Already);
            }
            self.reviews.review_links.leading.remove(&review_link.id);
            context.wake(Effect::ReviewLinksChanged);
            return Ok(Reply::Done);
        };
        limits::check_text("the name", &command.name, GUEST_NAME_MAX_CHARS)?;
        if !self.shares_video(&review_link, video)
            && self.shared_timeline(&review_link, video).is_none()
        {
            return Err(Rejection::not_found(format!(
                "video {video} in this review link"
            )));
        }
        let leading = Leading {
            review_link: review_link.id,
            name: command.name,
            guest: command.guest,
            video,
            frame: command.frame,
            is_playing: command.is_playing,
            at: context.at,
        };
        self.reviews
            .review_links
            .leading
            .insert(review_link.id, leading);
        context.wake(Effect::ReviewLinksChanged);
        Ok(Reply::Done)
    }

    /// Refuses a guest's action on a video unless the review link currently allows it. Guests can
    /// only change things that belong to a video, so this covers all of their actions.
    pub(crate) fn check_guest(
        &self,
        context_at: Timestamp,
        review_link: ReviewLinkId,
        video: Option<VideoId>,
        allows: impl Fn(&ReviewLink) -> bool,
    ) -> Result<(), Rejection> {
        let review_link = self.open_review_link(review_link, context_at);
        let shows = |review_link: &&ReviewLink| {
            video.is_some_and(|video| self.shows_frames_of(review_link, video))
        };
        let may = review_link.filter(shows).is_some_and(allows);
        may.then_some(()).ok_or_else(link_denies)
    }

    /// The guest who issued the current command, if any.
    pub(crate) fn calling_guest(context: &Context) -> Option<GuestId> {
        match context.by.map(|by| by.who) {
            Some(Principal::Guest { guest, .. }) => Some(guest),
            _ => None,
        }
    }
}

pub(super) fn link_denies() -> Rejection {
    Rejection::Denied(
        "this review link doesn't allow this action, or is no longer active".to_owned(),
    )
}
