//! Generates the commands for the contents of a project.

use catalog::editing::audio_sync::{AudioSyncCommand, Choice};
use catalog::editing::proxy::ProxyCommand;
use catalog::editing::proxy_rule::RuleCommand;
use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::edit::{Edit, NewItem};
use catalog::library::annotation::Annotate;
use catalog::library::bins::{CreateBin, MoveBin, RenameBin};
use catalog::library::folder::FolderCommand;
use catalog::library::saved_search::SaveSearch;
use catalog::library::tags::SetLabels;
use catalog::library::trash::TrashCommand;
use catalog::review::approval::SetApproval;
use catalog::review::carry_comments::{CarriedComment, CarryComments};
use catalog::review::comment::{ChangeComment, ChangeReply, CreateReply};
use catalog::review::drawing::Draw;
use catalog::review::inbox::{MarkRead, Reader};
use catalog::review::pending_approval::RequestApproval;
use catalog::review::review_link::{ChangeReviewLink, ReviewLinkCommand};
use catalog::review::version::AddVersion;
use catalog::review::{OrderSubclips, ReviewCommand};
use catalog::upload::card::CardCommand;
use protocol::id::{
    CommentId, FolderId, ReplyId, RuleId, SearchId, StackId, StringoutId, StrokeId,
};
use protocol::review_link::{Decision, Point, Shape};
use testkit::world::{bin_id, card_id, proxy_id, reply_id};

use super::*;
use crate::model::studio::{PROJECTS, location};

impl Generator<'_> {
    pub(super) fn folder_command(&mut self, command: &mut FolderCommand) -> Option<()> {
        match command {
            FolderCommand::Create { parent, path } => {
                *parent = self.project_folder()?;
                *path = format!("{}/{}", self.rng.below(3), self.rng.below(3));
            }
            FolderCommand::Change {
                folder,
                name,
                parent,
            } => {
                *folder = self.project_folder()?;
                *name = self.rng.maybe(2, |rng| rng.below(3).to_string());
                *parent = self.project_folder().filter(|_| self.rng.one_in(2));
            }
            FolderCommand::Delete { folder } => *folder = self.project_folder()?,
            FolderCommand::MoveVideos { folder, videos } => {
                *folder = self.project_folder()?;
                *videos = self.videos()?;
            }
        }
        Some(())
    }

    pub(super) fn project_folder(&mut self) -> Option<FolderId> {
        let catalog = self.catalog;
        let top = (self.by.project, FolderId::top(self.by.project));
        let folders = catalog
            .project_folders()
            .map(|folder| (folder.project, folder.id));
        self.nearby(folders.chain([top]))
    }

    pub(super) fn review(&mut self, sample: &ReviewCommand) -> Option<ReviewCommand> {
        Some(match sample {
            ReviewCommand::Label(_) => ReviewCommand::Label(SetLabels {
                videos: self.videos()?,
                add_tags: vec![self.rng.name()],
                add_bins: self.bin().into_iter().collect(),
                remove_bins: self
                    .bin()
                    .filter(|_| self.rng.one_in(4))
                    .into_iter()
                    .collect(),
                ..Default::default()
            }),
            ReviewCommand::CreateBin(_) => ReviewCommand::CreateBin(CreateBin {
                bin: bin_id(self.rng.fresh()),
                name: self.rng.name(),
                parent: self.bin().filter(|_| self.rng.one_in(3)),
                ..Default::default()
            }),
            ReviewCommand::RenameBin(_) => ReviewCommand::RenameBin(RenameBin {
                bin: self.bin()?,
                name: self.rng.name(),
            }),
            ReviewCommand::MoveBin(_) => ReviewCommand::MoveBin(MoveBin {
                bin: self.bin()?,
                parent: self.bin().filter(|_| !self.rng.one_in(4)),
            }),
            ReviewCommand::DeleteBin { .. } => ReviewCommand::DeleteBin { bin: self.bin()? },
            ReviewCommand::SaveSearch(_) => ReviewCommand::SaveSearch(SaveSearch {
                search: self.search(),
                name: self.rng.name(),
                query: "q=a".to_owned(),
            }),
            ReviewCommand::DeleteSearch { .. } => ReviewCommand::DeleteSearch {
                search: self.search(),
            },
            ReviewCommand::OrderSubclips(_) => {
                let subclip = self.rng.pick(self.catalog.subclips())?;
                ReviewCommand::OrderSubclips(OrderSubclips {
                    video: subclip.video,
                    subclips: vec![subclip.id],
                })
            }
            ReviewCommand::CreateComment(_) => ReviewCommand::CreateComment(self.new_comment()?),
            ReviewCommand::ChangeComment(_) => ReviewCommand::ChangeComment(ChangeComment {
                comment: self.comment()?,
                frames: self.rng.maybe(4, Rng::frames),
                text: self.rng.maybe(2, Rng::name),
                resolved: self.rng.flag(),
                is_shared: self.rng.flag(),
                ..Default::default()
            }),
            ReviewCommand::DeleteComment { .. } => ReviewCommand::DeleteComment {
                comment: self.comment()?,
            },
            ReviewCommand::CreateReply(_) => ReviewCommand::CreateReply(CreateReply {
                reply: reply_id(self.rng.fresh()),
                comment: self.comment()?,
                text: self.rng.name(),
                is_shared: self.rng.one_in(2),
                ..Default::default()
            }),
            ReviewCommand::ChangeReply(_) => ReviewCommand::ChangeReply(ChangeReply {
                reply: self.reply()?,
                text: self.rng.name(),
                ..Default::default()
            }),
            ReviewCommand::DeleteReply { .. } => ReviewCommand::DeleteReply {
                reply: self.reply()?,
            },
            ReviewCommand::Draw(_) => {
                let comment = self.comment()?;
                ReviewCommand::Draw(self.drawing(comment))
            }
            ReviewCommand::DeleteStroke { .. } => {
                let strokes = self
                    .catalog
                    .comments()
                    .flat_map(|one| self.catalog.strokes(one.id));
                let stroke = self.rng.pick(strokes)?;
                ReviewCommand::DeleteStroke {
                    stroke: (stroke.comment, stroke.id),
                }
            }
            ReviewCommand::AddVersion(_) => ReviewCommand::AddVersion(AddVersion {
                video: self.new_version()?,
                onto: self.older_version()?,
                stack: StackId::derived(at_ms(0), self.rng.fresh(), 30),
            }),
            ReviewCommand::RemoveVersion { .. } => ReviewCommand::RemoveVersion {
                video: self.video()?,
            },
            ReviewCommand::SetApproval(_) => ReviewCommand::SetApproval(SetApproval {
                video: self.video()?,
                name: "Sam".to_owned(),
                decision: self.rng.maybe(2, |_| Decision::Approved),
                revision: None,
            }),
            ReviewCommand::RequestApproval(ask) => {
                ReviewCommand::RequestApproval(RequestApproval {
                    video: self.video()?,
                    reviewer: catalog::review::approval::Reviewer::User(self.rng.user()),
                    ..ask.clone()
                })
            }
            ReviewCommand::Annotate(sample) => ReviewCommand::Annotate(Annotate {
                videos: vec![self.video()?, self.video()?],
                rating: sample.rating,
                first_frame_number: sample.first_frame_number,
                description: self.rng.maybe(2, Rng::name),
            }),
            ReviewCommand::MarkRead(_) => ReviewCommand::MarkRead(MarkRead {
                reader: Reader::User(self.rng.user()),
                until: Some(self.catalog.at()),
                posts: Vec::new(),
            }),
            ReviewCommand::CarryComments(_) => {
                ReviewCommand::CarryComments(self.carried_comments()?)
            }
        })
    }

    pub(super) fn review_link(&mut self, command: &mut ReviewLinkCommand) -> Option<()> {
        let item = match self.rng.below(4) {
            0 => ReviewLinkItem::Bin(self.bin()?),
            1 => ReviewLinkItem::Subclip(self.subclip()?),
            2 => ReviewLinkItem::Video(self.video()?),
            _ => ReviewLinkItem::NewestOf(self.video()?),
        };
        let downloads = Download::ALL.into_iter();
        let downloads: BTreeSet<_> = downloads.filter(|_| self.rng.one_in(2)).collect();
        let link = self.nearby(self.catalog.review_links().map(|it| (it.project, it)));
        match command {
            ReviewLinkCommand::Create(new) => {
                **new = new_review_link(self.rng.fresh(), vec![item], downloads);
                if self.catalog.level() >= FormatLevel::THIRD && self.rng.one_in(2) {
                    new.options.restricts_subclips = true;
                    new.options.stringouts.extend(self.stringout_in(false));
                }
            }
            ReviewLinkCommand::Change(change) => {
                **change = ChangeReviewLink {
                    review_link: link?.id,
                    items: self.rng.maybe(2, |_| vec![item]),
                    is_ended: self.rng.flag(),
                    comments: self.rng.flag(),
                    downloads: self.rng.maybe(4, |_| downloads),
                    ..Default::default()
                };
            }
            ReviewLinkCommand::Delete { review_link } => *review_link = link?.id,
            ReviewLinkCommand::Visited { visits } => visits.first_mut()?.review_link = link?.id,
            ReviewLinkCommand::Lead(lead) => {
                lead.review_link = link?.id;
                lead.video = Some(self.catalog.shared(link?).first()?.0);
            }
        }
        Some(())
    }

    pub(super) fn trash(&mut self, command: &mut TrashCommand) -> Option<()> {
        match command {
            TrashCommand::Put { video } => *video = self.video()?,
            TrashCommand::Restore { video } | TrashCommand::Delete { video } => {
                *video = self.rng.pick(self.catalog.trash())?.video.id;
            }
            TrashCommand::RestoreThread(video, id) | TrashCommand::DeleteThread(video, id) => {
                let comment = &self.rng.pick(self.catalog.trashed_threads())?.comment;
                (*video, *id) = (comment.video, comment.id);
            }
            TrashCommand::RestoreSubclip(video, id) | TrashCommand::DeleteSubclip(video, id) => {
                let subclip = &self.rng.pick(self.catalog.trashed_subclips())?.subclip;
                (*video, *id) = (subclip.video, subclip.id);
            }
        }
        Some(())
    }

    pub(super) fn stringout(&mut self, command: &mut StringoutCommand) -> Option<()> {
        let item = NewItem {
            video: self.video()?,
            name: String::new(),
            frames: self.rng.maybe(2, Rng::frames),
            follows_newest: true,
            audio: None,
        };
        let (items, before) = (vec![item], None);
        let add = Edit::Add { items, before };
        match command {
            StringoutCommand::Create {
                stringout,
                name,
                edits,
            } => {
                *stringout = StringoutId::derived(at_ms(0), self.rng.fresh(), 60);
                (*name, *edits) = (self.rng.name(), vec![add]);
            }
            StringoutCommand::Edit(id, edit) => {
                *id = self.stringout_in(false)?;
                let audio = "1:1".parse().ok();
                let other = self.rng.maybe(6, |_| Edit::SetAudio { item: 1, audio });
                let remove = self.rng.maybe(4, |_| Edit::Remove(vec![1]));
                *edit = remove.or(other).unwrap_or(add);
            }
            StringoutCommand::Render(id) | StringoutCommand::Trash(id) => {
                *id = self.stringout_in(false)?;
            }
            StringoutCommand::Restore(id) | StringoutCommand::Purge(id) => {
                *id = self.stringout_in(true)?;
            }
            StringoutCommand::Advance(id) => {
                *id = self
                    .rng
                    .pick(self.catalog.needed_timelines(self.catalog.at()))?;
            }
            StringoutCommand::Prune(all) => *all = self.catalog.recipe_generations().collect(),
        }
        Some(())
    }

    pub(super) fn audio_sync(&mut self, command: &mut AudioSyncCommand) -> Option<()> {
        let recording = self.file(|it| it.probe.as_ref().is_some_and(|it| it.is_audio()))?;
        match command {
            AudioSyncCommand::Found(it) => {
                let video = self.file(|it| it.project == recording.project)?.id;
                (it.recording, it.until) = (recording.id, video);
                it.matches.first_mut()?.video = video;
            }
            AudioSyncCommand::Settle(it) => {
                (it.recording, it.video) = (recording.id, self.video()?);
                it.choice = self.rng.pick([Choice::Use, Choice::Keep, Choice::Wrong])?;
            }
        }
        Some(())
    }

    pub(super) fn proxy(&mut self, command: &mut ProxyCommand) -> Option<()> {
        match command {
            ProxyCommand::Create(it) => {
                (it.proxy, it.video) = (proxy_id(self.rng.fresh()), self.video()?);
            }
            ProxyCommand::Delete { proxy } | ProxyCommand::Render { proxy } => {
                *proxy = self.rng.pick(self.catalog.proxies())?.id;
            }
            ProxyCommand::SaveLut { lut } => *lut.table.first_mut()? = self.rng.pick(0..4)?,
            ProxyCommand::DeleteLut { lut } | ProxyCommand::RenameLut { lut, .. } => {
                *lut = *self.rng.pick(self.catalog.luts())?.0;
            }
            ProxyCommand::SavePreset { preset } => {
                preset.lut = self.rng.pick(self.catalog.luts()).map(|it| *it.0);
            }
            ProxyCommand::SavePresetWithLogo(..)
            | ProxyCommand::DeletePreset { .. }
            | ProxyCommand::SaveLutPart(_) => {}
        }
        Some(())
    }

    pub(super) fn rule(&mut self, command: &mut RuleCommand) -> Option<()> {
        let id = RuleId::derived(at_ms(0), self.rng.below(2), 60);
        match command {
            RuleCommand::Put(it) => {
                (it.rule, it.name) = (id, self.rng.name());
                it.project = Some(self.by.project).filter(|_| !self.rng.one_in(4));
                it.filter.clear();
            }
            RuleCommand::Delete { rule } => *rule = id,
            RuleCommand::Apply(it) => *it = self.rng.pick(self.catalog.due_rule_applications())?,
        }
        Some(())
    }

    pub(super) fn card(&mut self, command: &mut CardCommand) -> Option<()> {
        let number = self.rng.below(PROJECTS + 1);
        match command {
            CardCommand::File(it) => {
                let path = self.rng.pick(["A001.braw", "A001.xml", "B001.mov"])?;
                it.video = self.video().filter(|_| !self.rng.one_in(3));
                it.location = location(number, path);
            }
            CardCommand::Manifest(part) => {
                part.card = card_id(number);
                let path = self.rng.pick(["A001.braw", "A001.xml", "B001.mov"])?;
                path.clone_into(&mut part.entries.first_mut()?.path);
            }
            CardCommand::Delete { card } | CardCommand::Rename(card, _) => {
                *card = card_id(number);
            }
        }
        Some(())
    }

    /// Generates a drawing. One in five has no points, so the catalogue rejects it.
    pub(super) fn drawing(&mut self, comment: CommentId) -> Draw {
        let points = usize::try_from(self.rng.below(5)).expect("small");
        Draw {
            stroke: StrokeId::derived(at_ms(0), self.rng.fresh(), 31),
            comment,
            shape: Shape::Pen,
            colour: Colour::default(),
            width: 1,
            points: vec![Point(1, 2); points],
        }
    }

    fn carried_comments(&mut self) -> Option<CarryComments> {
        let carry = self.rng.pick(self.catalog.waiting_carries())?;
        let comments = self.catalog.comments_to_carry(carry);
        let comments = comments.map(|it| CarriedComment {
            from: it.id,
            comment: comment_id(self.rng.fresh()),
            frames: Some(it.frames),
            is_sure: true,
        });
        let (from, to, comments) = (carry.from, carry.to, comments.collect());
        Some(CarryComments { from, to, comments })
    }

    /// Picks a video, often one that hasn't been probed yet.
    fn new_version(&mut self) -> Option<VideoId> {
        let new = self
            .file(|it| it.probe.is_none() && it.is_media())
            .filter(|_| !self.rng.one_in(3));
        new.map(|it| it.id).or_else(|| self.video())
    }

    /// Picks a video, often one that a string-out shows.
    fn older_version(&mut self) -> Option<VideoId> {
        let items = self.catalog.stringouts().flat_map(|it| &it.items);
        let source = self.on_video(items.map(|it| (it.video, it.video)));
        source
            .filter(|_| self.rng.one_in(2))
            .or_else(|| self.video())
    }

    fn stringout_in(&mut self, is_trash: bool) -> Option<StringoutId> {
        let all = self.catalog.stringouts();
        let all = all.filter(|it| it.trashed.is_some() == is_trash);
        self.nearby(all.map(|it| (it.project, it.id)))
    }

    fn search(&mut self) -> SearchId {
        SearchId::derived(at_ms(0), self.rng.below(2), 32)
    }

    fn comment(&mut self) -> Option<CommentId> {
        self.on_video(self.catalog.comments().map(|it| (it.video, it.id)))
    }

    fn reply(&mut self) -> Option<ReplyId> {
        self.on_video(self.catalog.replies().map(|it| (it.video, it.id)))
    }
}
