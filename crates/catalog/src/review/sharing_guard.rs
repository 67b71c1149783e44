//! Pure: what guests get changes only with the permission to share it (format level 4).
//!
//! A caller's command is judged by its result: the contents of each review link that the caller
//! couldn't create must be the same afterwards. Automatic changes can't be refused, so they ask
//! [`Catalog::needs_approval`] first. Comments and approvals have their own permissions.

use std::collections::BTreeSet;

use protocol::format_level::FormatLevel;
use protocol::grade::Cdl;
use protocol::id::{BlobHash, GenerationId, ProjectId, ProxyId, ReviewLinkId, SubclipId, VideoId};
use protocol::media::FrameRange;
use protocol::media::audio_roles::AudioChoice;
use protocol::preset::template::Values;
use protocol::review_link::Download;
use protocol::sequence::{AppliedSettings, NumberRange, Settings};
use protocol::stringout::ItemKind;
use protocol::subclip::{Mode, Quality};

use super::review_link::{ReviewLink, ReviewLinkItem};
use crate::Catalog;
use crate::access::authorize;
use crate::access::caller::Actor;
use crate::access::users::{Permission, Permissions};
use crate::context::Context;
use crate::editing::colour_transform::ColourTransform;
use crate::editing::proxy::Proxy;
use crate::editing::proxy_rule::Rule;
use crate::editing::stringout::timeline::{Timeline, footage_probe};
use crate::editing::subclip::Subclip;
use crate::legacy::rules::LevelRules;
use crate::library::video::Video;
use crate::outcome::Rejection;
use crate::rejection::Reason;
use crate::transcript::TranscriptInfo;
use crate::upload::link::is_link_account;

/// The catalogue before a command, and which of its links the caller must leave unchanged.
#[derive(Debug)]
pub(crate) struct Guarded {
    before: Catalog,
    permissions: Permissions,
    /// The projects that the caller can edit, but in which some links are beyond its permissions.
    projects: BTreeSet<ProjectId>,
}

/// Everything that a link shows or offers, whether or not it has been rendered yet.
/// [`super::link_reach`] must follow each table that this is read from.
#[derive(Debug, PartialEq, Eq)]
struct Contents {
    videos: Vec<SharedVideo>,
    timelines: Vec<(Timeline, Vec<Media>)>,
    /// The versions that its string-outs skip for now, and can show once they have been probed.
    next_versions: Vec<VideoId>,
    outputs: Vec<Outputs>,
}

#[derive(Debug, PartialEq, Eq)]
struct SharedVideo {
    filename: String,
    media: Media,
    first_frame_number: i32,
    subclip: Option<SharedSubclip>,
    proxies: Vec<ProxyId>,
}

#[derive(Debug, PartialEq, Eq)]
struct SharedSubclip {
    name: String,
    frames: FrameRange,
    /// What decides the format of its file, if the link offers one.
    file: Option<(Mode, Option<Quality>)>,
}

/// The inputs that determine a video's frames, audio and subtitles.
#[derive(Debug, PartialEq, Eq)]
struct Media {
    /// Its files, including the packs of a sequence from the start of their upload.
    files: Vec<VideoId>,
    sequence: Option<(Settings, Option<AppliedSettings>, Option<NumberRange>)>,
    colour_transform: Option<ColourTransform>,
    grade: Option<Cdl>,
    audio_choice: AudioChoice,
    /// The synced recording, its offset and its audio choice.
    recording: Option<(VideoId, i64, AudioChoice)>,
    subtitle_files: Vec<VideoId>,
}

/// The subtitles, renditions and downloads of a shared video or a timeline's source.
#[derive(Debug, PartialEq, Eq)]
struct Outputs {
    /// A correction of only a speaker counts too, because it can change the default transcript.
    transcripts: Vec<TranscriptInfo>,
    next_speech: Option<GenerationId>,
    /// Of the video and its synced recording. Rendering again discards them, and can add captions.
    renditions: [Option<GenerationId>; 2],
    /// Retrying a proxy reads the video's fields again.
    burn_ins: Vec<Values>,
    original_names: Vec<String>,
}

impl Catalog {
    /// Prepares to check the active links that `by` could affect but not create. `None` if there
    /// can't be any, which is the usual case.
    pub(crate) fn guard_links(&self, by: Option<Actor>) -> Option<Guarded> {
        let permissions = self.permissions(&authorize::account(&by?)?);
        let may = |act, project| self.permits(&permissions, act, project);
        let mut projects: BTreeSet<ProjectId> = self.projects().map(|it| it.id).collect();
        projects.retain(|id| {
            may(Permission::Edit, *id)
                && !(may(Permission::Share, *id) && may(Permission::DownloadOriginal, *id))
        });
        projects.first()?;
        self.review_links().next()?;

        Some(Guarded {
            before: self.clone(),
            permissions,
            projects,
        })
    }

    /// Refuses in advance a change to the frames, audio or subtitles of `video` that
    /// [`Self::check_links`] would refuse.
    pub(crate) fn check_media_change(
        &self,
        by: Option<Actor>,
        video: VideoId,
    ) -> Result<(), Rejection> {
        let permissions = self.permissions_of(by);
        let changed = self
            .links_beyond(&permissions, video)
            .find(|link| self.shows_frames_of(link, video));
        changed.map_or(Ok(()), |link| {
            let title = link.title.clone();
            Err(Reason::ChangesReviewLink { title }.into())
        })
    }

    /// Refuses if a guarded link is still active, and has other contents than before.
    pub(crate) fn check_links(&self, guard: &Guarded) -> Result<(), Rejection> {
        let (before, level) = (&guard.before, guard.before.level());
        let changed = self
            .links_reached_since(before)
            .into_iter()
            .filter_map(|id| before.open_review_link(id, before.at))
            .filter(|old| {
                guard.projects.contains(&old.project) && !before.can_create(&guard.permissions, old)
            })
            .find_map(|old| {
                self.open_review_link(old.id, self.at)
                    .filter(|new| self.contents(new, level) != before.contents(old, level))
            });

        changed.map_or(Ok(()), |link| {
            let title = link.title.clone();
            Err(Reason::ChangesReviewLink { title }.into())
        })
    }

    /// The links that have changed since `before`, but that the guard wouldn't compare. There must
    /// be none. Reads all links, so it is meant for tests.
    pub fn links_missed_by_guard(&self, before: &Self) -> Vec<ReviewLinkId> {
        let reached = self.links_reached_since(before);
        let level = FormatLevel::NEWEST;

        self.active_links()
            .filter(|new| !reached.contains(&new.id))
            .filter(|new| {
                before
                    .review_link(new.id)
                    .is_none_or(|old| before.contents(old, level) != self.contents(new, level))
            })
            .map(|link| link.id)
            .collect()
    }

    /// Whether a user has to approve that `file` becomes part of the frames, audio or subtitles of `video`.
    pub(crate) fn needs_approval(&self, file: VideoId, video: VideoId) -> bool {
        let Some(account) = self.added_by(file) else {
            return false;
        };
        if self.is_unconfirmed_guest_file(file, video) {
            return true;
        }
        let permissions = self.permissions(&account);
        self.links_beyond(&permissions, video)
            .any(|link| self.shows_frames_of(link, video))
    }

    /// The videos that keep the subtitle file `file` although it matches the `nearer` ones better,
    /// because the uploader of one of those can't change them.
    pub(crate) fn videos_keeping(&self, file: VideoId, nearer: &[VideoId]) -> Vec<VideoId> {
        self.attachments_of_file(file)
            .map(|attachment| attachment.video)
            .filter(|video| {
                self.level.guards_transcripts_and_renders()
                    && nearer.iter().any(|new| self.needs_approval(*new, *video))
            })
            .collect()
    }

    /// Whether `file` came through an upload link. Older format levels exempt the link's own videos.
    pub(crate) fn is_unconfirmed_guest_file(&self, file: VideoId, video: VideoId) -> bool {
        self.added_by(file).is_some_and(|account| {
            is_link_account(&account)
                && (self.level.pairs_sidecars() || self.added_by(video) != Some(account))
        })
    }

    /// Whether a user has to approve that `new` replaces `newest` as the latest version.
    pub(crate) fn version_needs_approval(&self, new: VideoId, newest: VideoId) -> bool {
        let follows = |link: &ReviewLink| {
            let can_follow = |it: &ReviewLinkItem| {
                matches!(it, ReviewLinkItem::NewestOf(_) | ReviewLinkItem::Bin(_))
            };
            let timelines = self.shared_timelines(link).into_iter();
            let mut timelines = timelines.filter_map(|id| self.timeline(id));
            (link.items.iter().any(can_follow) && self.shares_video(link, newest))
                || self.has_item_that_follows(link, newest)
                || timelines.any(|it| {
                    it.sources()
                        .any(|it| it.follows_newest && it.video == newest)
                })
        };
        let permissions = self.added_by(new).map(|account| self.permissions(&account));
        permissions.is_some_and(|permissions| self.links_beyond(&permissions, newest).any(follows))
    }

    /// Whether a string-out of `link` follows the versions of `video`, whatever it shows now.
    fn has_item_that_follows(&self, link: &ReviewLink, video: VideoId) -> bool {
        let versions = self.versions_with_trashed(video);
        let mut items = link
            .options
            .stringouts
            .iter()
            .filter_map(|id| self.stringout(*id))
            .flat_map(|stringout| &stringout.items);

        self.level.guards_stringout_gaps()
            && items.any(|item| item.follows_newest && versions.contains(&item.video))
    }

    /// The video that an image sequence would be the next version of, if that needs approval.
    pub fn pending_version(&self, video: &Video) -> Option<VideoId> {
        let project = self.project(video.project)?;
        let is_restricted = !project.editors_share || !project.editors_download_originals;
        if !is_restricted || video.sequence.is_none() || self.has_versions(video.id) {
            return None;
        }
        let previous = self.version_candidates(video.id).first().copied();
        previous.filter(|previous| self.version_needs_approval(video.id, *previous))
    }

    /// The videos that `rule` must skip, because an active link offers their proxies, and an account
    /// that couldn't create it has saved the rule, or has edited the video since.
    pub(crate) fn with_guarded_proxies(&self, rule: &Rule) -> BTreeSet<VideoId> {
        let links = self.active_links();
        let mut guarded = BTreeSet::new();
        for link in links.filter(|link| link.downloads.contains(&Download::Proxy)) {
            let is_beyond = |account: BlobHash| !self.can_create(&self.permissions(&account), link);
            let is_edited = |id: &VideoId| {
                let edit = self.video(*id).and_then(|video| video.edited.as_deref());
                edit.is_some_and(|(by, at)| {
                    *at > link.created_at.max(rule.saved_at) && is_beyond(*by)
                })
            };
            let is_rule_beyond = rule.saved_by.is_some_and(is_beyond);
            let whole = self.shared(link).into_iter();
            let whole = whole.filter_map(|(id, subclip)| subclip.is_none().then_some(id));
            guarded.extend(whole.filter(|id| is_rule_beyond || is_edited(id)));
        }
        guarded
    }

    /// Records the caller in a video that is about to be stored, if it is new to its project or can
    /// now match other proxy rules.
    pub(crate) fn attribute(&self, context: &Context, new: &mut Video) {
        let by = context.by.filter(|_| self.level.guards_review_links());
        let Some(account) = by.as_ref().and_then(authorize::account) else {
            return;
        };
        let Some(old) = self.video(new.id).filter(|old| old.project == new.project) else {
            new.added_by = Some(account);
            return;
        };
        if (&old.filename, &old.labels, &old.fields, &old.annotation)
            != (&new.filename, &new.labels, &new.fields, &new.annotation)
        {
            new.edited = Some(Box::new((account, context.at)));
        }
    }

    /// Whether a link names `video`, or an active one can reach it.
    pub(crate) fn is_shared(&self, video: VideoId) -> bool {
        self.has_links(video)
            || self
                .links_beyond(&Permissions::NONE, video)
                .next()
                .is_some()
    }

    /// Whether a file came through an upload link.
    pub(crate) fn is_from_guest(&self, file: VideoId) -> bool {
        self.added_by(file).as_ref().is_some_and(is_link_account)
    }

    /// The account that is responsible for the automatic changes that a file causes. `None` if a
    /// node imported it, and below format level 4.
    fn added_by(&self, file: VideoId) -> Option<BlobHash> {
        let file = self
            .video(file)
            .filter(|_| self.level.guards_review_links())?;
        file.added_by.or_else(|| self.owner(file.id))
    }

    /// The active links that can reach `video`, and that an account with these `permissions`
    /// couldn't create.
    fn links_beyond(
        &self,
        permissions: &Permissions,
        video: VideoId,
    ) -> impl Iterator<Item = &ReviewLink> {
        self.links_reaching(&BTreeSet::from([video]))
            .into_iter()
            .filter_map(|id| self.open_review_link(id, self.at))
            .filter(move |link| !self.can_create(permissions, link))
    }

    fn active_links(&self) -> impl Iterator<Item = &ReviewLink> {
        self.review_links()
            .filter_map(|link| self.open_review_link(link.id, self.at))
    }

    fn can_create(&self, permissions: &Permissions, link: &ReviewLink) -> bool {
        let may = |act| self.permits(permissions, act, link.project);
        let has_originals = link.downloads.contains(&Download::Original);
        may(Permission::Share) && (!has_originals || may(Permission::DownloadOriginal))
    }

    fn contents(&self, link: &ReviewLink, level: FormatLevel) -> Contents {
        let videos = self.shared(link).into_iter();
        let videos =
            videos.filter_map(|(id, subclip)| self.shared_video(link, self.video(id)?, subclip));
        let timelines = self.shared_timelines(link).into_iter();
        let timelines = timelines
            .filter_map(|id| self.timeline(id))
            .map(|timeline| {
                let sources = timeline.sources().filter_map(|it| self.video(it.video));
                let media = sources.map(|video| self.media(video)).collect();
                (timeline, media)
            });
        Contents {
            videos: videos.collect(),
            timelines: timelines.collect(),
            next_versions: self.next_versions(link),
            outputs: self.outputs_of_link(link, level),
        }
    }

    fn outputs_of_link(&self, link: &ReviewLink, level: FormatLevel) -> Vec<Outputs> {
        if !LevelRules(level).guards_transcripts_and_renders() {
            return Vec::new();
        }

        // Each video, and whether the link shares all of it.
        let mut videos: BTreeSet<(VideoId, bool)> = self
            .shared(link)
            .into_iter()
            .map(|(id, subclip)| (id, subclip.is_none()))
            .collect();
        let timelines = self.shared_timelines(link).into_iter();
        for timeline in timelines.filter_map(|id| self.timeline(id)) {
            videos.extend(timeline.sources().map(|source| (source.video, false)));
        }

        videos
            .into_iter()
            .filter_map(|(id, is_whole)| self.outputs_of_video(link, id, is_whole))
            .collect()
    }

    /// Whether the guests of `link` can download the file of `subclip` once it has one.
    pub fn offers_subclip_file(&self, link: &ReviewLink, subclip: &Subclip) -> bool {
        link.downloads.contains(&Download::Subclip)
            && (!self.counts_as_original(subclip) || self.allows_originals(link, subclip.video))
    }

    /// Whether the guests of `link` can download `proxy`, if the link shares its whole video.
    pub fn offers_proxy(&self, link: &ReviewLink, proxy: &Proxy) -> bool {
        link.downloads.contains(&Download::Proxy)
            && (!proxy.preset.counts_as_original() || self.allows_originals(link, proxy.video))
    }

    /// Whether `link` can have files that count as originals of `video`. Where editors can't download
    /// originals, they must not get one through a link either, so the link has to offer originals.
    fn allows_originals(&self, link: &ReviewLink, video: VideoId) -> bool {
        let rules = self.video(video).and_then(|it| self.project(it.project));
        link.downloads.contains(&Download::Original)
            || rules.is_none_or(|rules| rules.editors_download_originals)
    }

    /// Returns `None` for a sequence without frames, which can expire during any command.
    fn outputs_of_video(&self, link: &ReviewLink, id: VideoId, is_whole: bool) -> Option<Outputs> {
        let video = self
            .video(id)
            .filter(|video| video.sequence.is_none() || video.blob.is_some())?;
        let offers = |kind: Download| is_whole && link.downloads.contains(&kind);
        let synced = self
            .active_recording(id)
            .and_then(|pair| self.video(pair.recording)?.published);

        Some(Outputs {
            transcripts: self.transcripts(id),
            next_speech: self.recognition(id).and_then(|speech| speech.building),
            renditions: [video.published, synced],
            burn_ins: self
                .proxies_of_video(id)
                .filter(|_| offers(Download::Proxy))
                .map(|proxy| proxy.values.clone())
                .collect(),
            original_names: self
                .sources(video)
                .filter(|_| offers(Download::Original))
                .map(|file| file.filename.clone())
                .collect(),
        })
    }

    fn next_versions(&self, link: &ReviewLink) -> Vec<VideoId> {
        let stringouts = link.options.stringouts.iter();
        let stringouts = stringouts.filter_map(|id| self.stringout(*id));
        let items = stringouts.flat_map(|it| &it.items);
        let probe = |id: VideoId, kind: ItemKind| footage_probe(self.video(id)?, kind);
        let newest_first = |id| self.versions(id).into_iter().rev();
        items
            .filter(|item| item.follows_newest)
            .flat_map(|item| {
                newest_first(item.video).take_while(move |id| probe(*id, item.kind).is_none())
            })
            .collect()
    }

    /// Returns `None` for a sequence without frames, which can expire during any command.
    fn shared_video(
        &self,
        link: &ReviewLink,
        video: &Video,
        subclip: Option<SubclipId>,
    ) -> Option<SharedVideo> {
        if video.sequence.is_some() && video.blob.is_none() {
            self.packs_of(video.id).next()?;
        }
        let offers = |kind| link.downloads.contains(&kind);
        let shared_subclip = subclip
            .and_then(|id| self.subclip(id))
            .map(|subclip| SharedSubclip {
                name: subclip.name.clone(),
                frames: subclip.frames,
                file: (self.offers_subclip_file(link, subclip)
                    && subclip.rendered.or(subclip.rendering).is_some())
                .then(|| (subclip.mode, subclip.quality.clone())),
            });
        let proxies = self.proxies_of_video(video.id).map(|proxy| proxy.id);
        Some(SharedVideo {
            filename: video.filename.clone(),
            media: self.media(video),
            first_frame_number: video.annotation.first_frame_number,
            subclip: shared_subclip,
            proxies: proxies
                .filter(|_| offers(Download::Proxy) && subclip.is_none())
                .collect(),
        })
    }

    fn media(&self, video: &Video) -> Media {
        let parts = video.span().parts.iter().copied();
        let packs = self.packs_of(video.id).map(|pack| pack.id);
        let files = [video.id].into_iter().chain(video.shown_from);
        let subtitle_files = self.shown_files(video.id).into_iter();
        Media {
            files: files.chain(parts).chain(packs).collect(),
            sequence: video
                .sequence()
                .map(|it| (it.settings.clone(), it.applied(), it.expected)),
            colour_transform: self.colour_transform(video).map(|(transform, _)| transform),
            grade: video.grade(),
            audio_choice: video.audio_choice(),
            subtitle_files: subtitle_files.map(|(_, file)| file.id).collect(),
            recording: self.active_recording(video.id).and_then(|it| {
                let choice = self.video(it.recording)?.audio_choice();
                Some((it.recording, it.start_ns, choice))
            }),
        }
    }
}
