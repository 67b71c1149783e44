//! Pure: review links, which let guests watch, comment and approve without an account.
//!
//! A link belongs to its project, so it keeps working after its creator leaves. Every guest request
//! is checked against the link's current state; see [`Catalog::open_share`] and
//! [`Catalog::shares_video`].

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use protocol::Record;
use protocol::id::{BinId, ClipId, GuestId, ProjectId, ShareId, StringoutId, UserId, VideoId};
use protocol::review_link::Download;
use protocol::time::Timestamp;

use super::link_reach::Container;
use crate::Catalog;
use crate::access::caller::Principal;
use crate::context::Context;
use crate::index::{link, unlink};
use crate::limits::{self, count};
use crate::notify::event::{Event, EventDetail};
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::{Map, Set};

/// Maximum number of review links, including expired and disabled ones.
const SHARES_MAX: usize = 50_000;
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
pub struct ShareSecret(pub [u8; 16]);

impl fmt::Debug for ShareSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ShareSecret")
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
pub enum ShareItem {
    Video(VideoId) = 0,
    Clip(ClipId) = 1,
    /// All videos in a bin and its nested bins.
    Bin(BinId) = 2,
    /// The newest version of this video at the time of each request.
    NewestOf(VideoId) = 3,
}

/// A review link.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Share {
    pub id: ShareId,
    pub secret: ShareSecret,
    pub project: ProjectId,
    pub title: String,
    /// A message shown above the videos; may be empty.
    pub welcome: String,
    pub items: Vec<ShareItem>,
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
    pub options: ShareOptions,
}

/// The settings of a review link that need format level 3.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ShareOptions {
    pub stringouts: Vec<StringoutId>,
    /// Whether guests get a render of each subclip instead of access to its video.
    pub restricts_subclips: bool,
    pub has_watermark: bool,
    pub offers_mp4: bool,
}

impl ShareOptions {
    pub(crate) const fn has_timelines(&self) -> bool {
        self.restricts_subclips || !self.stringouts.is_empty()
    }
}

/// Changes [`ShareOptions`]. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeShareOptions {
    pub stringouts: Option<Vec<StringoutId>>,
    pub restricts_subclips: Option<bool>,
    pub has_watermark: Option<bool>,
    pub offers_mp4: Option<bool>,
}

impl ChangeShareOptions {
    fn applied_to(self, old: ShareOptions) -> ShareOptions {
        ShareOptions {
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
    pub share: ShareId,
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
    pub share: ShareId,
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
pub enum ShareCommand {
    Create(Box<CreateShare>) = 0,
    Change(Box<ChangeShare>) = 1,
    Delete {
        share: ShareId,
    } = 2,
    /// Guests' viewing activity since the last report. Proposed by the node that serves them.
    Visited {
        visits: Vec<Visit>,
    } = 3,
    Lead(Lead) = 4,
}

/// Creates a review link in the request's project.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CreateShare {
    pub share: ShareId,
    pub secret: ShareSecret,
    pub title: String,
    pub welcome: String,
    pub items: Vec<ShareItem>,
    pub password: Option<LinkPasswordHash>,
    pub ends_at: Option<Timestamp>,
    pub comments: bool,
    pub approvals: bool,
    pub downloads: BTreeSet<Download>,
    #[since(3)]
    pub options: ShareOptions,
}

/// Changes a review link. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeShare {
    pub share: ShareId,
    pub title: Option<String>,
    pub welcome: Option<String>,
    pub items: Option<Vec<ShareItem>>,
    /// `Some(None)` removes the password. After a change, guests must enter the new one.
    pub password: Option<Option<LinkPasswordHash>>,
    pub ends_at: Option<Option<Timestamp>>,
    /// `true` disables the link immediately, and `false` enables it again.
    pub is_ended: Option<bool>,
    pub comments: Option<bool>,
    pub approvals: Option<bool>,
    pub downloads: Option<BTreeSet<Download>>,
    #[since(3)]
    pub options: ChangeShareOptions,
}

/// Sets the playback position that the link's other guests follow. A `video` of `None` stops
/// leading.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Lead {
    pub share: ShareId,
    pub guest: GuestId,
    pub name: String,
    pub video: Option<VideoId>,
    pub frame: u64,
    pub is_playing: bool,
}

/// Review links, their guests, and their shared playback positions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ShareTables {
    pub(super) shares: Map<ShareId, Share>,
    pub(super) visits: Map<(ShareId, GuestId), Visit>,
    pub(super) leading: Map<ShareId, Leading>,
    /// An index of the links that list each video, either directly or as `NewestOf`.
    pub(super) by_video: Map<VideoId, BTreeSet<ShareId>>,
    /// An index of the links that list each subclip, bin and string-out.
    pub(super) by_container: Map<Container, Set<ShareId>>,
}

impl ShareTables {
    pub(super) fn put(&mut self, share: Share) {
        self.remove(share.id);
        for video in named(&share) {
            self.by_video.entry(video).or_default().insert(share.id);
        }
        for container in Container::all_of(&share) {
            link(&mut self.by_container, container, share.id);
        }
        self.shares.insert(share.id, share);
    }

    fn remove(&mut self, id: ShareId) {
        let Some(share) = self.shares.remove(&id) else {
            return;
        };
        for container in Container::all_of(&share) {
            unlink(&mut self.by_container, &container, &id);
        }
        for video in named(&share) {
            if let Some(shares) = self.by_video.get_mut(&video) {
                shares.remove(&id);
                if shares.is_empty() {
                    self.by_video.remove(&video);
                }
            }
        }
    }
}

/// The videos that a link lists individually.
fn named(share: &Share) -> impl Iterator<Item = VideoId> {
    share.items.iter().filter_map(|item| match item {
        ShareItem::Video(video) | ShareItem::NewestOf(video) => Some(*video),
        ShareItem::Clip(_) | ShareItem::Bin(_) => None,
    })
}

impl Share {
    /// Whether the link is neither disabled nor expired at `now`.
    pub fn is_open(&self, now: Timestamp) -> bool {
        self.ended_at.is_none() && self.ends_at.is_none_or(|end| now < end)
    }
}

impl Catalog {
    pub fn share(&self, id: ShareId) -> Option<&Share> {
        self.reviews.shares.shares.get(&id)
    }

    pub fn shares(&self) -> impl Iterator<Item = &Share> {
        self.reviews.shares.shares.values()
    }

    /// The guests who have used a link.
    pub fn visits(&self, share: ShareId) -> impl Iterator<Item = &Visit> {
        let all = &self.reviews.shares.visits;
        let of_share = (share, GuestId::LEAST)..;
        let of_share = all.range(of_share).map(|(_, visit)| visit);
        of_share.take_while(move |visit| visit.share == share)
    }

    pub fn visit(&self, share: ShareId, guest: GuestId) -> Option<&Visit> {
        self.reviews.shares.visits.get(&(share, guest))
    }

    pub fn leading(&self, share: ShareId) -> Option<&Leading> {
        self.reviews.shares.leading.get(&share)
    }

    /// The link, if guests can use it at `now`.
    pub fn open_share(&self, id: ShareId, now: Timestamp) -> Option<&Share> {
        let share = self.share(id).filter(|share| share.is_open(now))?;
        let project = self.project(share.project);
        let is_closed = project.is_some_and(|project| project.is_closed);
        (!is_closed).then_some(share)
    }

    /// Whether a link currently shows a video.
    pub fn shares_video(&self, share: &Share, id: VideoId) -> bool {
        let Some(video) = self.media_file(id) else {
            return false;
        };
        video.project == share.project
            && share.items.iter().any(|item| match item {
                ShareItem::Video(named) => *named == id,
                ShareItem::Clip(_) if share.options.restricts_subclips => false,
                ShareItem::Clip(clip) => self.clip(*clip).is_some_and(|clip| clip.video == id),
                ShareItem::Bin(bin) => {
                    let mut bins = video.labels.bins.iter();
                    bins.any(|own| self.with_ancestors(*own).any(|one| one == *bin))
                }
                ShareItem::NewestOf(named) => self.newest_version(*named) == id,
            })
    }

    /// The videos and subclips that a link currently shows, in the order of its items. See also
    /// [`Self::shared_timelines`].
    pub fn shared(&self, share: &Share) -> Vec<(VideoId, Option<ClipId>)> {
        let mut shown = Vec::new();
        for item in &share.items {
            match *item {
                ShareItem::Video(id) => shown.push((id, None)),
                ShareItem::NewestOf(id) => shown.push((self.newest_version(id), None)),
                ShareItem::Clip(_) if share.options.restricts_subclips => {}
                ShareItem::Clip(id) => {
                    shown.extend(self.clip(id).map(|clip| (clip.video, Some(id))));
                }
                ShareItem::Bin(bin) => {
                    let videos = self.videos_within_bin(bin, VIDEOS_MAX);
                    shown.extend(videos.into_iter().map(|id| (id, None)));
                }
            }
        }
        let mut seen = BTreeSet::new();
        shown.retain(|(video, clip)| {
            self.shares_video(share, *video) && seen.insert((*video, *clip))
        });
        shown.truncate(VIDEOS_MAX);
        shown
    }

    pub(crate) fn change_shares(
        &mut self,
        context: &mut Context,
        command: ShareCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            ShareCommand::Create(command) => self.create_share(context, *command),
            ShareCommand::Change(command) => self.change_share(context, *command),
            ShareCommand::Delete { share } => {
                self.wake_named(context, &self.share_or_refuse(share)?);
                self.forget_share(share);
                context.wake(Effect::SharesChanged);
                Ok(Reply::Done)
            }
            ShareCommand::Visited { visits } => Ok(self.visited(context, visits)),
            ShareCommand::Lead(command) => self.lead(context, command),
        }
    }

    fn create_share(
        &mut self,
        context: &mut Context,
        command: CreateShare,
    ) -> Result<Reply, Rejection> {
        if self.share(command.share).is_some() {
            return Ok(Reply::Already);
        }
        limits::at_most(
            "the number of links",
            count(self.reviews.shares.shares.len() + 1),
            count(SHARES_MAX),
        )?;
        for item in &command.items {
            if let ShareItem::Video(id) | ShareItem::NewestOf(id) = *item {
                self.check_not_document_of(Some(context.project()), id)?;
            }
        }
        let share = Share {
            id: command.share,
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
            created_by: self.calling_user(context),
            approves_stringouts: self.level().approves_stringouts(),
            options: command.options,
        };
        self.check_share(context, &share, true)?;
        self.wake_named(context, &share);
        self.reviews.shares.put(share);
        context.wake(Effect::SharesChanged);
        Ok(Reply::Done)
    }

    fn change_share(
        &mut self,
        context: &mut Context,
        command: ChangeShare,
    ) -> Result<Reply, Rejection> {
        let old = self.share_or_refuse(command.share)?;
        let mut share = old.clone();
        let has_new_items = command.items.is_some() || command.options.stringouts.is_some();
        share.options = command.options.applied_to(share.options);
        share.title = command.title.unwrap_or(share.title);
        share.welcome = command.welcome.unwrap_or(share.welcome);
        share.items = command.items.unwrap_or(share.items);
        share.password = command.password.unwrap_or(share.password);
        share.ends_at = command.ends_at.unwrap_or(share.ends_at);
        share.comments = command.comments.unwrap_or(share.comments);
        share.approvals = command.approvals.unwrap_or(share.approvals);
        share.downloads = command.downloads.unwrap_or(share.downloads);
        match command.is_ended {
            Some(true) => share.ended_at = share.ended_at.or(Some(context.at)),
            Some(false) => share.ended_at = None,
            None => {}
        }
        if share == old {
            return Ok(Reply::Already);
        }
        self.check_share(context, &share, has_new_items)?;
        self.wake_named(context, &share);
        self.reviews.shares.leading.remove(&share.id);
        self.reviews.shares.put(share);
        context.wake(Effect::SharesChanged);
        Ok(Reply::Done)
    }

    /// Reports the link's videos as changed, because their pending reviewers may now differ.
    fn wake_named(&self, context: &mut Context, share: &Share) {
        for video in named(share) {
            context.wake(Effect::VideoChanged(self.newest_version(video)));
        }
    }

    fn check_share(
        &self,
        context: &Context,
        share: &Share,
        has_new_items: bool,
    ) -> Result<(), Rejection> {
        limits::check_line("the link's title", &share.title, TITLE_MAX_CHARS)?;
        limits::check_text("the link's welcome", &share.welcome, WELCOME_MAX_CHARS)?;
        let is_past = share.ends_at.is_some_and(|end| end <= context.at);
        if is_past && share.ended_at.is_none() {
            return Err(refused("the link's end", "in the past"));
        }
        if let Some(LinkPasswordHash(hash)) = &share.password {
            limits::at_most(
                "the passphrase's number of bytes",
                count(hash.len()),
                count(PASSWORD_MAX_BYTES),
            )?;
        }
        if !has_new_items {
            return Ok(());
        }
        let stringouts = &share.options.stringouts;
        if share.items.is_empty() && stringouts.is_empty() {
            return Err(refused("the link", "without a video"));
        }
        limits::at_most(
            "the link's number of items",
            count(share.items.len() + stringouts.len()),
            count(ITEMS_MAX),
        )?;
        for id in stringouts {
            if self.stringout(*id).map(|it| it.project) != Some(share.project) {
                return Err(Rejection::NotFound {
                    what: format!("string-out {id} in the link's project"),
                });
            }
        }
        for item in &share.items {
            if self.project_of_item(*item) != Some(share.project) {
                let what = match item {
                    ShareItem::Video(id) | ShareItem::NewestOf(id) => format!("video {id}"),
                    ShareItem::Clip(id) => format!("clip {id}"),
                    ShareItem::Bin(id) => format!("bin {id}"),
                };
                return Err(Rejection::NotFound {
                    what: format!("{what} in the project of the link"),
                });
            }
        }
        Ok(())
    }

    /// The project that a link item belongs to.
    pub fn project_of_item(&self, item: ShareItem) -> Option<ProjectId> {
        let of_video = |id: VideoId| Some(self.video(id)?.project);
        match item {
            ShareItem::Video(id) | ShareItem::NewestOf(id) => of_video(id),
            ShareItem::Clip(id) => of_video(self.clip(id)?.video),
            ShareItem::Bin(id) => Some(self.bin(id)?.project),
        }
    }

    pub(super) fn share_or_refuse(&self, id: ShareId) -> Result<Share, Rejection> {
        self.share(id).cloned().ok_or_else(|| Rejection::NotFound {
            what: format!("link {id}"),
        })
    }

    fn forget_share(&mut self, id: ShareId) {
        let tables = &mut self.reviews.shares;
        tables.remove(id);
        tables.leading.remove(&id);
        tables
            .visits
            .remove_while((id, GuestId::LEAST), |(share, _)| *share == id);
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
            .shares
            .by_video
            .get(&video)
            .cloned()
            .unwrap_or_default();
        for id in ids {
            let Some(mut share) = self.share(id).cloned() else {
                continue;
            };
            for item in &mut share.items {
                if *item == ShareItem::NewestOf(video) {
                    *item = ShareItem::NewestOf(heir);
                }
            }
            self.reviews.shares.put(share);
        }
    }

    /// Whether any review link lists `video` individually.
    pub(crate) fn has_links(&self, video: VideoId) -> bool {
        self.reviews.shares.by_video.contains_key(&video)
    }

    /// Whether a link lists `video` individually.
    pub(crate) fn is_named_by_link(&self, video: VideoId) -> bool {
        self.reviews.shares.by_video.contains_key(&video)
    }

    /// Removes the review links of a removed project.
    pub(crate) fn forget_shares_of(&mut self, project: ProjectId) {
        let of_project = self.shares().filter(|share| share.project == project);
        let ids: Vec<ShareId> = of_project.map(|share| share.id).collect();
        for id in ids {
            self.forget_share(id);
        }
    }

    /// Disables all links after a restore, because any of them may have been disabled since the
    /// backup.
    pub(crate) fn disable_all_shares(&mut self) {
        let all: Vec<Share> = self.shares().cloned().collect();
        for mut share in all {
            share.ended_at = share.ended_at.or(Some(self.at));
            self.reviews.shares.put(share);
        }
        self.reviews.shares.leading.clear();
    }

    fn visited(&mut self, context: &mut Context, visits: Vec<Visit>) -> Reply {
        let mut reply = Reply::Already;
        for mut visit in visits {
            if self.share(visit.share).is_none() {
                continue;
            }
            limits::cut(&mut visit.name, GUEST_NAME_MAX_CHARS);
            let tables = &mut self.reviews.shares;
            let key = (visit.share, visit.guest);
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
            context.wake(Effect::SharesChanged);
        }
        reply
    }

    fn emit_link_opened(&mut self, context: &mut Context, id: ShareId, author: String) {
        let Some(share) = self.share(id) else {
            return;
        };
        let event = Event {
            at: context.at,
            project: share.project,
            video: None,
            subject: share.title.clone(),
            author,
            what: EventDetail::ShareOpened { share: id },
        };
        self.dispatch_event(context, event);
    }

    fn drop_oldest_visit(&mut self, share: ShareId) {
        if self.visits(share).count() <= VISITS_MAX {
            return;
        }
        let oldest = self.visits(share).min_by_key(|visit| visit.last_at);
        if let Some(guest) = oldest.map(|visit| visit.guest) {
            self.reviews.shares.visits.remove(&(share, guest));
        }
    }

    fn lead(&mut self, context: &mut Context, command: Lead) -> Result<Reply, Rejection> {
        let share = self.share_or_refuse(command.share)?;
        let Some(video) = command.video else {
            let leader = self.leading(share.id).map(|leading| leading.guest);
            if leader != Some(command.guest) {
                return Ok(Reply::Already);
            }
            self.reviews.shares.leading.remove(&share.id);
            context.wake(Effect::SharesChanged);
            return Ok(Reply::Done);
        };
        limits::check_text("the name", &command.name, GUEST_NAME_MAX_CHARS)?;
        if !self.shares_video(&share, video) && self.shared_timeline(&share, video).is_none() {
            return Err(Rejection::NotFound {
                what: format!("video {video} behind this link"),
            });
        }
        let leading = Leading {
            share: share.id,
            name: command.name,
            guest: command.guest,
            video,
            frame: command.frame,
            is_playing: command.is_playing,
            at: context.at,
        };
        self.reviews.shares.leading.insert(share.id, leading);
        context.wake(Effect::SharesChanged);
        Ok(Reply::Done)
    }

    /// Refuses a guest's action on a video unless the review link currently allows it. Guests can
    /// only change things that belong to a video, so this covers all of their actions.
    pub(crate) fn check_guest(
        &self,
        context_at: Timestamp,
        share: ShareId,
        video: Option<VideoId>,
        allows: impl Fn(&Share) -> bool,
    ) -> Result<(), Rejection> {
        let share = self.open_share(share, context_at);
        let shows = |share: &&Share| video.is_some_and(|video| self.shows_frames_of(share, video));
        let may = share.filter(shows).is_some_and(allows);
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
    Rejection::Denied("this link does not allow it, or has ended".to_owned())
}

fn refused(what: &str, state: &str) -> Rejection {
    Rejection::WrongState {
        what: what.to_owned(),
        state: state.to_owned(),
    }
}
