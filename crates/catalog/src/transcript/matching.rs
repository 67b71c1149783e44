//! Pure: attaches subtitle files to videos by name, whichever arrives first.
//!
//! The nearest video wins: one in the same folder, then on the same card, then in the project. A
//! match is undone only for a nearer video, so renaming or adding videos detaches nothing.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::{CardId, ProjectId, VideoId};
use protocol::transcript::name;
use protocol::upload::{Detect, card};
use roaring::RoaringBitmap;

use super::{Attachment, Basis, SUBTITLE_FILES_PER_VIDEO_MAX, TranscriptRecord};
use crate::Catalog;
use crate::context::Context;
use crate::index::Facet;
use crate::library::video::Video;
use crate::outcome::Effect;
use crate::sequence::place::Place;

/// Why a subtitle file has no video.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unattached {
    NoVideo,
    VideoIncomplete,
    Ambiguous,
    VideoHasOwn,
    CardIncomplete,
    FromUploadLink,
    VideoFromUploadLink,
    TooManyFiles,
    NeedsApproval,
    Removed,
    NotDetected,
}

impl Unattached {
    pub const fn sentence(self) -> &'static str {
        match self {
            Self::NoVideo => "No video matches its name and folder.",
            Self::VideoIncomplete => "Its video hasn't finished uploading.",
            Self::Ambiguous => "Its name matches several videos.",
            Self::VideoHasOwn => {
                "Its video already has a file with this name from the video's own card or folder."
            }
            Self::CardIncomplete => "Its card is incomplete, so its video may still arrive.",
            Self::FromUploadLink => "It came through an upload link, so a member has to attach it.",
            Self::VideoFromUploadLink => {
                "The video with its name came through an upload link, so a member has to attach it."
            }
            Self::TooManyFiles => "Its video has the maximum number of subtitle files.",
            Self::NeedsApproval => {
                "Its video was on a review link that the file's uploader isn't allowed to change."
            }
            Self::NotDetected => "It was imported without detecting subtitles.",
            Self::Removed => "A user removed it from its video.",
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
struct Match {
    video: VideoId,
    language: Option<String>,
    basis: Basis,
}

/// A result for each card path or location of a file.
type Matches = Vec<Result<Match, Unattached>>;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Scope<'a> {
    CardFolder(CardId, &'a str),
    StorageFolder(&'a str, &'a str),
    SourceFolder(&'a str),
    Card(CardId),
    /// The project's videos that are neither on a card nor on external storage.
    Standalone,
    Project,
}

impl Scope<'_> {
    const fn card(self) -> Option<CardId> {
        match self {
            Self::CardFolder(card, _) | Self::Card(card) => Some(card),
            _ => None,
        }
    }
}

/// Whose videos a file can match.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Uploaders {
    Members,
    /// Also the guests of upload links.
    All,
}

type Candidates<'a> = BTreeMap<Scope<'a>, Vec<&'a Video>>;

/// Looks each name up once, because every card of a camera can have the same names.
struct Matcher<'a> {
    catalog: &'a Catalog,
    /// The videos with each name, as slots of the name index.
    namesakes: BTreeMap<String, RoaringBitmap>,
    /// With a card in the key, only that card's videos have been read.
    by_name: BTreeMap<(ProjectId, String, Uploaders, Option<CardId>), Candidates<'a>>,
}

impl<'a> Matcher<'a> {
    const fn new(catalog: &'a Catalog) -> Self {
        Self {
            catalog,
            namesakes: BTreeMap::new(),
            by_name: BTreeMap::new(),
        }
    }

    fn matches(&mut self, file: &'a Video) -> Matches {
        if !file.detects(Detect::SUBTITLES) {
            return vec![Err(Unattached::NotDetected)];
        }

        let all = scopes(self.catalog, file).into_iter();
        all.map(|scopes| self.nearest(file, &scopes)).collect()
    }

    /// A guest's video neither takes a member's file, nor keeps it from a member's video.
    fn nearest(&mut self, file: &Video, scopes: &[Scope<'a>]) -> Result<Match, Unattached> {
        if !self.catalog.level.confirms_guest_videos() || self.catalog.is_from_guest(file.id) {
            return self.nearest_of(Uploaders::All, file, scopes);
        }

        let found = self.nearest_of(Uploaders::Members, file, scopes);
        if found == Err(Unattached::NoVideo)
            && self.nearest_of(Uploaders::All, file, scopes) != found
        {
            return Err(Unattached::VideoFromUploadLink);
        }
        found
    }

    fn nearest_of(
        &mut self,
        uploaders: Uploaders,
        file: &Video,
        scopes: &[Scope<'a>],
    ) -> Result<Match, Unattached> {
        let catalog = self.catalog;
        let readings = name::readings(file.subtitle_name(), catalog.level());
        for scope in scopes {
            for reading in &readings {
                let namesakes: &RoaringBitmap = self
                    .namesakes
                    .entry(reading.video.clone())
                    .or_insert_with(|| catalog.index.videos.by_text.set_with_stem(&reading.video));
                let key = (file.project, reading.video.clone(), uploaders, scope.card());
                let all = self.by_name.entry(key).or_insert_with(|| {
                    candidates(catalog, file.project, namesakes, scope.card(), uploaders)
                });
                let Some(videos) = all.get(scope) else {
                    continue;
                };
                let video = match scope {
                    Scope::SourceFolder(_) => choose(&newest_of_each_name(videos)),
                    _ => choose(videos),
                };
                let video = video.ok_or(Unattached::Ambiguous)?;
                video.blob.ok_or(Unattached::VideoIncomplete)?;
                let language = reading.language.clone();
                let basis = match scope {
                    Scope::Standalone | Scope::Project => Basis::Project,
                    _ if scopes.first() == Some(scope) => Basis::Folder,
                    _ => Basis::Card,
                };
                // A file from another card or folder doesn't replace the video's own.
                let other = catalog.namesake(video.id, file.id, language.as_deref());
                let is_foreign = basis == Basis::Project
                    && (!file.is_standalone() || is_from_sibling_folder(catalog, file, video));
                if is_foreign && other.is_some_and(|it| it.basis > basis) {
                    return Err(Unattached::VideoHasOwn);
                }
                return Ok(Match {
                    video: video.id,
                    language,
                    basis,
                });
            }
            if matches!(scope, Scope::Card(id) if !catalog.has_all_files(*id)) {
                return Err(Unattached::CardIncomplete);
            }
        }
        Err(Unattached::NoVideo)
    }
}

/// The scopes around each card path or location of a file, nearest first.
fn scopes<'a>(catalog: &Catalog, file: &'a Video) -> Vec<Vec<Scope<'a>>> {
    let mut all = Vec::new();
    for slot in &file.slots {
        let own = Scope::CardFolder(slot.card, parent(&slot.path));
        all.push(vec![own, Scope::Card(slot.card), Scope::Project]);
    }
    if let Some(location) = file.in_place.as_deref() {
        let folder = parent(&location.path);
        let own = Scope::StorageFolder(&location.folder, folder);
        all.push(if file.is_media() {
            vec![own, Scope::Project]
        } else {
            // A folder is never complete, so the file can't go to a video in an unrelated one.
            let above = Scope::StorageFolder(&location.folder, parent(folder));
            vec![own, above, Scope::Standalone]
        });
    }
    // Every card of a camera has the same source folder, so a card's subtitle files don't use it.
    if catalog.level.pairs_sidecars() && (file.is_media() || file.is_standalone()) {
        for folder in file.source_folders.as_slice() {
            all.push(vec![Scope::SourceFolder(folder), Scope::Project]);
        }
    }
    if all.is_empty() {
        all.push(vec![Scope::Project]);
    }
    if file.is_media() && file.is_standalone() {
        all.push(vec![Scope::Standalone]);
    }
    all
}

/// Whether the source folders have different numbers for one thing, as in `ep01` and `ep02`.
fn is_from_sibling_folder(catalog: &Catalog, file: &Video, video: &Video) -> bool {
    let folders = file
        .source_folders
        .first()
        .zip(video.source_folders.first());
    catalog.level.pairs_sidecars()
        && folders.is_some_and(|(own, other)| Place::new(own).contradicts(&Place::new(other)))
}

/// Leaves out the videos that a later export to the same folder has overwritten.
fn newest_of_each_name<'a>(videos: &[&'a Video]) -> Vec<&'a Video> {
    let mut sorted = videos.to_vec();
    sorted.sort_by_key(|video| (video.created_at, video.id));

    let mut by_name = BTreeMap::new();
    for video in sorted {
        by_name.insert(&video.filename, video);
    }
    by_name.into_values().collect()
}

fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(folder, _)| folder)
}

/// Those of `namesakes` that are in a project, and on the card `only_on` if there is one.
fn candidates<'a>(
    catalog: &'a Catalog,
    project: ProjectId,
    namesakes: &RoaringBitmap,
    only_on: Option<CardId>,
    uploaders: Uploaders,
) -> Candidates<'a> {
    let index = &catalog.index.videos.by_text;
    let mut ids = match only_on {
        Some(id) => index
            .with(&Facet::Card(id))
            .map_or_else(Vec::new, |on_card| index.ids_in(&(namesakes & on_card))),
        None => index.ids_in(namesakes),
    };
    // The order of slots differs between nodes.
    ids.sort_unstable();

    let mut all = Candidates::new();
    for video in ids.into_iter().filter_map(|id| catalog.media_file(id)) {
        let is_missing = video.in_place.is_some() && video.state_in_place().is_none();
        let is_still = video.sequence.is_none() && card::is_image(&video.filename);
        let is_allowed = uploaders == Uploaders::All || !catalog.is_from_guest(video.id);
        if video.project == project && is_allowed && !is_missing && !is_still {
            for scope in scopes(catalog, video)
                .into_iter()
                .flatten()
                .collect::<BTreeSet<_>>()
            {
                all.entry(scope).or_default().push(video);
            }
        }
    }
    all
}

/// The only video, or the only file. A take's separate audio file often has the video's name.
fn choose<'a>(files: &[&'a Video]) -> Option<&'a Video> {
    let mut videos = files.iter().filter(|it| !card::is_audio(&it.filename));
    match (videos.next(), videos.next()) {
        (Some(only), None) => Some(*only),
        _ => files.first().copied().filter(|_| files.len() == 1),
    }
}

impl Catalog {
    /// The subtitle files that are attached to no video, in ID order.
    pub fn unattached_subtitles(&self) -> impl Iterator<Item = (&Video, Unattached)> + '_ {
        let mut matcher = Matcher::new(self);
        let ids = self.index.videos.unattached.files.iter();
        ids.filter_map(move |id| {
            let file: &Video = self.video(*id)?.as_ref();
            let why = match self.attachments_of_file(*id).next() {
                Some(_) => Unattached::Removed,
                None => match matcher
                    .matches(file)
                    .into_iter()
                    .max_by_key(Result::is_ok)?
                {
                    Ok(found) => self.why_refused(*id, found.video),
                    Err(why) => why,
                },
            };
            Some((file, why))
        })
    }

    /// Updates the index after the attachments of `file` have changed.
    pub(super) fn index_attachments(&mut self, file: VideoId) {
        if self.is_attached(file) {
            self.index.videos.unattached.attach(file);
        } else {
            let record = self.video(file).cloned();
            self.index.videos.unattached.detach(file, record.as_deref());
        }
    }

    pub(crate) fn load_transcript_record(&mut self, record: TranscriptRecord) {
        if let TranscriptRecord::Attachment(attachment) = &record
            && !attachment.is_removed
        {
            self.index.videos.unattached.attach(attachment.file);
        }
        self.transcripts.load(record);
    }

    /// The subtitle files from upload links that match `video`, until a member has decided on them.
    pub(crate) fn unconfirmed_subtitles(&self, video: &Video) -> Vec<&Video> {
        let mut matcher = Matcher::new(self);
        let mut files = Vec::new();
        for id in self.index.videos.subtitles.named_after(video) {
            if self.attachments_of_file(id).next().is_none()
                && self.is_unconfirmed_guest_file(id, video.id)
                && let Some(file) = self.video(id)
                && matcher
                    .matches(file)
                    .into_iter()
                    .flatten()
                    .any(|found| found.video == video.id)
            {
                files.push(&**file);
            }
        }
        files
    }

    /// Why `file` wasn't attached to the video that it matches.
    fn why_refused(&self, file: VideoId, video: VideoId) -> Unattached {
        if self.is_unconfirmed_guest_file(file, video) {
            Unattached::FromUploadLink
        } else if self.shown_files(video).len() >= SUBTITLE_FILES_PER_VIDEO_MAX {
            Unattached::TooManyFiles
        } else {
            Unattached::NeedsApproval
        }
    }

    fn has_all_files(&self, id: CardId) -> bool {
        let expected = self.card(id).and_then(|card| card.files);
        expected.is_none_or(|files| self.count_paths(id) >= files as usize)
    }

    /// Queues the subtitle files that may match other videos when `old` is replaced by `new`.
    pub(crate) fn queue_subtitles(
        &self,
        context: &mut Context,
        old: Option<&Video>,
        new: Option<&Video>,
    ) {
        let is_same = old.zip(new).is_some_and(|(old, new)| {
            (&old.filename, old.project, old.blob) == (&new.filename, new.project, new.blob)
                && (&old.slots, &old.in_place) == (&new.slots, &new.in_place)
                && old.is_stored_only == new.is_stored_only
                && old.detect == new.detect
                && (old.source_folders == new.source_folders || !self.level.pairs_sidecars())
        });
        if is_same || !self.level.has_transcripts() {
            return;
        }
        for file in old.into_iter().chain(new) {
            if file.is_media() {
                let index = &self.index.videos.subtitles;
                let named = index.named_after(file).filter(|id| {
                    !self.is_settled_on_other_card(*id, file) && self.is_named_after(*id, file)
                });
                context.subtitle_files.extend(named);
            } else if file.is_subtitle_file() {
                context.subtitle_files.insert(file.id);
                for attachment in self.attachments_of_file(file.id) {
                    context.wake(Effect::VideoChanged(attachment.video));
                }
            }
        }
    }

    /// Whether a subtitle file has its video beside it, on a card that `video` isn't on. Every card
    /// of a camera has the same names, so each upload would otherwise match all their files again.
    fn is_settled_on_other_card(&self, subtitles: VideoId, video: &Video) -> bool {
        let is_elsewhere = |file: &Video| {
            file.in_place.is_none()
                && file.slots.len() == 1
                && file
                    .slots
                    .iter()
                    .all(|own| video.slots.iter().all(|slot| slot.card != own.card))
        };

        self.level.keeps_subtitles_on_cards()
            && self.video(subtitles).is_some_and(|file| is_elsewhere(file))
            && self
                .attachments_in_library(subtitles)
                .any(|attachment| attachment.basis == Basis::Folder)
    }

    /// Whether an entry of the index also applies at the current format level.
    fn is_named_after(&self, subtitles: VideoId, video: &Video) -> bool {
        self.level().reads_hi_as_sdh()
            || self.video(subtitles).is_none_or(|file| {
                let readings = name::readings(file.subtitle_name(), self.level());
                name::video_names(&video.filename)
                    .any(|name| readings.iter().any(|reading| reading.video == name))
            })
    }

    /// Queues the subtitle files of a card that has just become complete.
    pub(crate) fn queue_subtitles_of_card(&self, context: &mut Context, id: CardId) {
        let has_count = self.card(id).is_some_and(|card| card.files.is_some());
        if self.level.has_transcripts() && has_count && self.has_all_files(id) {
            let files = self.files_of_card(id).map(|(_, file)| file);
            let files = files.filter(|file| file.is_subtitle_file());
            context.subtitle_files.extend(files.map(|file| file.id));
        }
    }

    /// Queues the subtitle files that earlier format levels only stored.
    pub(crate) fn queue_all_subtitles(&self, context: &mut Context) {
        let files = &self.index.videos.subtitles.files;
        context.subtitle_files.extend(files);
    }

    /// Matches the queued files. This runs after each command.
    pub(crate) fn attach_by_name(&mut self, context: &mut Context) {
        for (file, matches) in self.match_files(&std::mem::take(&mut context.subtitle_files)) {
            self.apply_matches(context, file, matches);
        }
    }

    /// The matches of each file, oldest first, so that a newer file replaces an older one.
    fn match_files(&self, ids: &BTreeSet<VideoId>) -> Vec<(VideoId, Matches)> {
        let files = ids.iter().filter_map(|id| self.video(*id));
        let mut files: Vec<&Video> = files.map(AsRef::as_ref).collect();
        files.retain(|file| file.has_subtitle_text());
        files.sort_by_key(|file| file.created_at);
        let mut matcher = Matcher::new(self);
        let files = files.into_iter();
        files.map(|file| (file.id, matcher.matches(file))).collect()
    }

    fn apply_matches(&mut self, context: &mut Context, file: VideoId, matches: Matches) {
        let is_decided = |it: &Attachment| it.is_removed || it.basis == Basis::Request;
        if self.attachments_in_library(file).any(is_decided) {
            return;
        }
        // A deduplicated upload is matched before it gets its card path.
        let is_waiting = matches.contains(&Err(Unattached::CardIncomplete));
        let found: Vec<Match> = matches.into_iter().flatten().collect();
        let nearest = found.iter().map(|it| it.basis).max();
        let videos: Vec<VideoId> = found.iter().map(|it| it.video).collect();
        let guarded = self.videos_keeping(file, &videos);
        self.undo_matches(context, file, |old| {
            (Some(old.basis) < nearest || (is_waiting && old.basis == Basis::Project))
                && !videos.contains(&old.video)
                && !guarded.contains(&old.video)
        });
        for it in found {
            if let Some(known) = self.transcripts.attachments.get_mut(&(it.video, file)) {
                known.basis = known.basis.max(it.basis);
                continue;
            }
            // A file whose video is in the trash is free for a later upload, such as a new export.
            let created_at = self.video(it.video).map(|video| video.created_at);
            let is_free = self.attachments_of_file(file).all(|old| {
                self.trashed(old.video)
                    .is_some_and(|old| Some(old.deleted_at) <= created_at)
            });
            if (is_free || it.basis > Basis::Project) && !self.needs_approval(file, it.video) {
                // If the video has too many files, this one stays unattached.
                drop(self.attach_file(context, it.video, file, it.language, it.basis));
            }
        }
    }

    /// The attachments of a file, without those of videos in the trash.
    pub(super) fn attachments_in_library(
        &self,
        file: VideoId,
    ) -> impl Iterator<Item = &Attachment> {
        self.attachments_of_file(file)
            .filter(move |it| self.video(it.video).is_some())
    }
}
