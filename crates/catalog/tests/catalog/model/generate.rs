//! Generates random user commands.
//!
//! The matches are exhaustive, so a new command doesn't compile until it is either generated here
//! or listed as one that only nodes propose.

use std::collections::{BTreeMap, BTreeSet};

use catalog::access::api_token::{
    AccessCommand, CreateApiToken, OpenCharged, ReplaceSecret, Scope, SetQuota, SetScope,
};
use catalog::access::audit_log::AuditCommand;
use catalog::access::users::{
    ChangeProject, ChangeUser, CreateProject, Group, Invite, Member, MoveVideos, SetMember,
    SetPassword, UserCommand,
};
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::pool::{ChangePool, PoolCommand};
use catalog::command::{ChangeClip, CreateClip, RenameVideo};
use catalog::editing::audio_sync::{AudioSyncCommand, DecideAudioMatch};
use catalog::editing::bulk_add::Addition;
use catalog::editing::colour_transform::{Look, SetLook, TransformScope};
use catalog::editing::proxy::{CreateProxy, ProxyCommand};
use catalog::editing::proxy_rule::{PutRule, RuleCommand};
use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::edit::{Edit, NewItem};
use catalog::library::annotation::Annotate;
use catalog::library::bins::{CreateBin, MoveBin, RenameBin};
use catalog::library::fields::ChangeFields;
use catalog::library::saved_search::SaveSearch;
use catalog::library::tags::SetLabels;
use catalog::library::trash::TrashCommand;
use catalog::notify::NotifyCommand;
use catalog::notify::webhook::{ChangeWebhook, CreateWebhook, TargetUrl};
use catalog::playback::DeliveryCommand;
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::review::approval::SetApproval;
use catalog::review::comment::{ChangeComment, ChangeMarker, CreateComment, CreateMarker};
use catalog::review::drawing::Draw;
use catalog::review::pending_approval::RequestApproval;
use catalog::review::review_link::{
    ChangeShare, CreateShare, ShareCommand, ShareItem, ShareSecret,
};
use catalog::review::version::AddVersion;
use catalog::review::{OrderClips, ReviewCommand};
use catalog::sequence::SequenceCommand;
use catalog::sequence::command::OpenSequence;
use catalog::upload::OpenUpload;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::link::UploadLinkCommand;
use catalog::upload::resume::{AdoptOriginal, IngestCommand, OpenWithKey};
use catalog::{Catalog, Command};
use protocol::cluster::format_level::{FormatLevel, Only, Since};
use protocol::id::{
    BinId, BlobHash, ClipId, CommentId, GroupId, JobId, MarkerId, NodeId, PersonId, ProjectId,
    RuleId, SearchId, ShareId, StackId, StringoutId, StrokeId, VideoId, WebhookId,
};
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::review_link::{Decision, Download, Point, Shape};
use protocol::role::AccessLevel;
use protocol::sequence::Settings;
use protocol::subclip::Mode;
use protocol::time::Span;
use protocol::upload::card::Place;
use testkit::world::{
    at_ms, bin_id, blob, card_id, clip_id, comment_id, file_key, marker_id, proxy_id, upload_id,
    video_id,
};

use crate::users::{create, person, project};

/// Number of users; the first is an administrator.
pub(super) const USERS: u64 = 6;
pub(super) const PROJECTS: u64 = 3;
pub(super) const TOKEN: &str = "robot";

/// A `SplitMix64` generator, plus a counter for new ids and names.
pub(super) struct Rng {
    state: u64,
    fresh: u64,
}

impl Rng {
    pub(super) const fn new(seed: u64) -> Self {
        Self {
            state: seed,
            fresh: 100,
        }
    }

    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.state ^ (self.state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % bound
    }

    pub(super) fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    pub(super) fn pick<T>(&mut self, items: impl IntoIterator<Item = T>) -> Option<T> {
        let mut items: Vec<T> = items.into_iter().collect();
        let place = self.below(items.len().max(1) as u64);
        (!items.is_empty()).then(|| items.swap_remove(usize::try_from(place).expect("small")))
    }

    fn maybe<T>(&mut self, one_in: u64, make: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.one_in(one_in).then(|| make(self))
    }

    fn flag(&mut self) -> Option<bool> {
        self.maybe(3, |rng| rng.one_in(2))
    }

    pub(super) fn fresh(&mut self) -> u64 {
        self.fresh += 1;
        self.fresh
    }

    /// Returns a new name that is not a substring of any other.
    pub(super) fn name(&mut self) -> String {
        format!("n{}x", self.fresh())
    }

    pub(super) fn project(&mut self) -> ProjectId {
        match self.below(PROJECTS + 1) {
            0 => ProjectId::LIBRARY,
            number => project(number),
        }
    }

    fn user(&mut self) -> PersonId {
        person(self.below(USERS + 1))
    }

    fn group(&mut self) -> GroupId {
        GroupId::derived(at_ms(0), self.below(2), 22)
    }

    fn frames(&mut self) -> FrameRange {
        let start = self.below(20);
        FrameRange {
            start,
            end: start + self.below(12),
        }
    }
}

/// Generates a command of the same kind as a sample, for objects that are now in the catalogue.
pub(super) struct Generator<'a> {
    pub(super) rng: &'a mut Rng,
    pub(super) catalog: &'a Catalog,
    /// The caller's account, to which uploads are charged.
    pub(super) account: BlobHash,
}

/// The result of generating a command from a sample.
pub(super) enum Generated {
    User(Box<Command>),
    /// Only nodes propose this kind of command.
    Node,
    /// The catalogue has no object that the command could apply to.
    Nothing,
}

impl Generator<'_> {
    pub(super) fn like(&mut self, sample: &Command) -> Generated {
        let mut is_of_node = false;
        match self.command(sample, &mut is_of_node) {
            Some(command) => Generated::User(Box::new(command)),
            None if is_of_node => Generated::Node,
            None => Generated::Nothing,
        }
    }

    #[expect(clippy::too_many_lines, reason = "one arm for each command")]
    fn command(&mut self, sample: &Command, node: &mut bool) -> Option<Command> {
        Some(match sample {
            Command::OpenUpload(_) => Command::OpenUpload(self.upload()),
            Command::RetryJob { .. } => Command::RetryJob { job: self.job()? },
            Command::CancelJob { .. } => Command::CancelJob { job: self.job()? },
            Command::Priority(PriorityCommand::Set(set)) => {
                Command::Priority(PriorityCommand::Set(SetPriority {
                    job: self.job()?,
                    ..*set
                }))
            }
            Command::RenameVideo(_) => Command::RenameVideo(RenameVideo {
                video: self.video()?,
                filename: self.rng.name(),
            }),
            // Nodes propose this command only at format level 1.
            Command::DeleteVideo { .. }
            | Command::Sequence(_)
            | Command::ChangeFields(_)
            | Command::Stringout(_)
                if self.catalog.level() < FormatLevel::THIRD =>
            {
                return None;
            }
            Command::DeleteVideo { .. } => Command::DeleteVideo {
                video: self.video()?,
            },
            Command::CreateClip(_) => Command::CreateClip(self.new_clip()?),
            Command::ChangeClip(_) => Command::ChangeClip(ChangeClip {
                clip: self.clip()?,
                name: Some(self.rng.name()),
                frames: self.rng.maybe(2, Rng::frames),
                mode: None,
            }),
            Command::DeleteClip { .. } => Command::DeleteClip { clip: self.clip()? },
            Command::RenderClip { .. } => Command::RenderClip { clip: self.clip()? },
            Command::Add(_) => {
                let marker = self.new_marker()?;
                let drawings = vec![self.drawing(marker.marker), self.drawing(marker.marker)];
                Command::Add(Only(vec![
                    Addition::Marker(marker, drawings),
                    Addition::Clip(self.new_clip()?),
                ]))
            }
            Command::Review(sample) => Command::Review(self.review(sample, node)?),
            Command::Ingest(sample) => Command::Ingest(self.ingest(sample, node)?),
            Command::Proxy(sample) => Command::Proxy(self.proxy(sample)?),
            Command::Access(sample) => Command::Access(self.access(sample)),
            Command::Card(sample @ (CardCommand::File(_) | CardCommand::Delete { .. })) => {
                Command::Card(self.card(sample)?)
            }
            Command::People(Only(sample)) => Command::People(Only(self.people(sample, node)?)),
            Command::Trash(Only(sample)) => Command::Trash(Only(self.trash(*sample)?)),
            Command::Share(Only(sample)) => Command::Share(Only(self.share(sample, node)?)),
            Command::Notify(Only(sample)) => Command::Notify(Only(self.notify(sample)?)),
            Command::Pool(Only(sample)) => Command::Pool(Only(self.pool(sample, node)?)),
            Command::ChangeFields(_) => Command::from(ChangeFields {
                video: self.video()?,
                changes: [("shot".to_owned(), self.rng.maybe(2, Rng::name))].into(),
            }),
            Command::Sequence(Only(sample)) => self.sequence(sample, node)?.into(),
            Command::Stringout(Only(sample)) => {
                Command::Stringout(Only(self.stringout(sample, node)?))
            }
            Command::Rule(Only(sample)) => Command::Rule(Only(self.rule(sample)?)),
            Command::AuditCommand(Only(AuditCommand::Original { .. })) => {
                Command::AuditCommand(Only(AuditCommand::Original {
                    video: self.video()?,
                }))
            }
            Command::Delivery(DeliveryCommand::LoseGeneration { .. }) => {
                let generation = self.rng.pick(self.catalog.generations())?.id;
                Command::Delivery(DeliveryCommand::LoseGeneration { generation })
            }
            Command::Delivery(DeliveryCommand::RetryJoin(_)) => {
                Command::Delivery(DeliveryCommand::RetryJoin(Only(self.video()?)))
            }
            Command::Delivery(DeliveryCommand::RenderAllRenditions(_)) => {
                Command::Delivery(DeliveryCommand::RenderAllRenditions(Only(self.video()?)))
            }
            Command::SyncedSound(Only(AudioSyncCommand::Settle(settle))) => {
                let (video, recording) = (self.video()?, self.video()?);
                Command::SyncedSound(Only(AudioSyncCommand::Settle(DecideAudioMatch {
                    video,
                    recording,
                    ..*settle
                })))
            }
            Command::SetLook(_) => {
                let of = if self.rng.one_in(2) {
                    TransformScope::Video(self.video()?)
                } else {
                    TransformScope::Project(self.rng.project())
                };
                Command::SetLook(Only(SetLook {
                    of,
                    look: self.rng.maybe(2, |_| Look::Off),
                }))
            }
            Command::SetSettings { .. } => {
                let mut settings = self.catalog.settings().clone();
                settings.upload_max_bytes += 1;
                Command::SetSettings { settings }
            }
            Command::AuditCommand(Only(AuditCommand::Backup | AuditCommand::Keys))
            | Command::Delivery(DeliveryCommand::AddKey(_))
            | Command::Cluster(
                ClusterCommand::CreateToken(_)
                | ClusterCommand::PlaceNode(_)
                | ClusterCommand::DrainNode(_)
                | ClusterCommand::RemoveNode { .. }
                | ClusterCommand::RevokeToken(_),
            ) => sample.clone(),
            Command::Cluster(
                ClusterCommand::AdmitNode(_)
                | ClusterCommand::AddCopy(_)
                | ClusterCommand::RemoveLostNode(_)
                | ClusterCommand::MarkDamaged(_)
                | ClusterCommand::RetireCopy(_)
                | ClusterCommand::DropCopy(_),
            ) => return None,
            Command::AnnounceNode { .. }
            | Command::CompleteUpload(_)
            | Command::AbortUpload { .. }
            | Command::AssignJob(_)
            | Command::DuplicateJob(_)
            | Command::Offline(_)
            | Command::ClipMetadata(_)
            | Command::RenewLease(_)
            | Command::FinishJob(_)
            | Command::FailJob(_)
            | Command::ReleaseJob(_)
            | Command::PublishUnit(_)
            | Command::LoseUnit(_)
            | Command::PublishGeneration { .. }
            | Command::ForgetGeneration { .. }
            | Command::Delivery(
                DeliveryCommand::WantUnit(_) | DeliveryCommand::RequestSegment(_),
            )
            | Command::AuditCommand(Only(AuditCommand::Archived { .. }))
            | Command::SyncedSound(Only(AudioSyncCommand::Found(_)))
            | Command::InPlace(_)
            | Command::Card(CardCommand::Rename(_))
            | Command::RaiseLevel(_) => return of_node(node),
        })
    }

    fn stringout(
        &mut self,
        sample: &StringoutCommand,
        node: &mut bool,
    ) -> Option<StringoutCommand> {
        let id = self.rng.pick(self.catalog.stringouts().map(|it| it.id));
        let item = NewItem {
            video: self.video()?,
            name: String::new(),
            frames: self.rng.maybe(2, Rng::frames),
            follows_newest: true,
        };
        let add = Edit::Add {
            items: vec![item],
            before: None,
        };
        Some(match sample {
            StringoutCommand::Create { .. } => StringoutCommand::Create {
                stringout: StringoutId::derived(at_ms(0), self.rng.fresh(), 60),
                name: self.rng.name(),
                edits: vec![add],
            },
            StringoutCommand::Edit(..) => StringoutCommand::Edit(id?, add),
            StringoutCommand::Render(_) => StringoutCommand::Render(id?),
            StringoutCommand::Trash(_) => StringoutCommand::Trash(id?),
            StringoutCommand::Restore(_) => StringoutCommand::Restore(id?),
            StringoutCommand::Purge(_) => StringoutCommand::Purge(id?),
            StringoutCommand::Advance(_) | StringoutCommand::Prune(_) => {
                *node = true;
                return None;
            }
        })
    }

    fn sequence(&mut self, sample: &SequenceCommand, node: &mut bool) -> Option<SequenceCommand> {
        Some(match sample {
            SequenceCommand::Open(open) => SequenceCommand::Open(Box::new(OpenSequence {
                video: video_id(self.rng.fresh()),
                pattern: crate::sequence::pattern(&self.rng.name()),
                ..(**open).clone()
            })),
            SequenceCommand::SetSettings { settings, .. } => SequenceCommand::SetSettings {
                video: self.video()?,
                settings: Settings {
                    layer: Some(self.rng.name()),
                    ..settings.clone()
                },
            },
            SequenceCommand::SetDefaults { settings, .. } => SequenceCommand::SetDefaults {
                project: self.rng.project(),
                settings: settings.clone(),
            },
            SequenceCommand::SetFrames(_)
            | SequenceCommand::RefusePack { .. }
            | SequenceCommand::MergePacks(_)
            | SequenceCommand::AbandonMerge { .. }
            | SequenceCommand::Locate { .. }
            | SequenceCommand::UnitsCopied { .. }
            | SequenceCommand::UnitsNotCopied { .. } => return of_node(node),
        })
    }

    fn ingest(&mut self, sample: &IngestCommand, node: &mut bool) -> Option<IngestCommand> {
        Some(match sample {
            IngestCommand::Open(_) => IngestCommand::Open(OpenWithKey {
                open: self.upload(),
                key: file_key(self.rng.fresh()),
            }),
            IngestCommand::Adopt(_) => {
                let known = self.rng.pick(self.catalog.videos())?;
                IngestCommand::Adopt(AdoptOriginal {
                    video: video_id(self.rng.fresh()),
                    filename: self.rng.name(),
                    size_bytes: known.size_bytes,
                    blob: known.blob?,
                })
            }
            IngestCommand::Move(_)
            | IngestCommand::Mirror(_)
            | IngestCommand::Gathered(_)
            | IngestCommand::Terminate { .. } => return of_node(node),
        })
    }

    #[expect(clippy::too_many_lines, reason = "one arm for each command")]
    fn review(&mut self, sample: &ReviewCommand, node: &mut bool) -> Option<ReviewCommand> {
        Some(match sample {
            ReviewCommand::Label(_) => ReviewCommand::Label(SetLabels {
                videos: self.videos()?,
                add_tags: vec![self.rng.name()],
                remove_tags: Vec::new(),
                add_bins: self.bin().into_iter().collect(),
                remove_bins: Vec::new(),
            }),
            ReviewCommand::CreateBin(_) => ReviewCommand::CreateBin(CreateBin {
                bin: bin_id(self.rng.fresh()),
                name: self.rng.name(),
                parent: Since(self.bin().filter(|_| self.rng.one_in(3))),
            }),
            ReviewCommand::RenameBin(_) => ReviewCommand::RenameBin(RenameBin {
                bin: self.bin()?,
                name: self.rng.name(),
            }),
            ReviewCommand::MoveBin(_) => ReviewCommand::MoveBin(Only(MoveBin {
                bin: self.bin()?,
                parent: self.bin(),
            })),
            ReviewCommand::DeleteBin { .. } => ReviewCommand::DeleteBin { bin: self.bin()? },
            ReviewCommand::SaveSearch(_) => ReviewCommand::SaveSearch(Only(SaveSearch {
                search: self.search(),
                name: self.rng.name(),
                query: "q=a".to_owned(),
            })),
            ReviewCommand::DeleteSearch { .. } => ReviewCommand::DeleteSearch {
                search: Only(self.search()),
            },
            ReviewCommand::OrderClips(_) => {
                let clip = self.rng.pick(self.catalog.clips())?;
                ReviewCommand::OrderClips(OrderClips {
                    video: clip.video,
                    clips: vec![clip.id],
                })
            }
            ReviewCommand::CreateMarker(_) => ReviewCommand::CreateMarker(self.new_marker()?),
            ReviewCommand::ChangeMarker(_) => ReviewCommand::ChangeMarker(ChangeMarker {
                marker: self.marker()?,
                frames: self.rng.maybe(4, Rng::frames),
                colour: None,
                text: self.rng.maybe(2, Rng::name),
                resolved: self.rng.flag(),
                by: String::new(),
                previous: Since(None),
                is_shared: Since(self.rng.flag()),
            }),
            ReviewCommand::DeleteMarker { .. } => ReviewCommand::DeleteMarker {
                marker: self.marker()?,
            },
            ReviewCommand::CreateComment(_) => ReviewCommand::CreateComment(CreateComment {
                comment: comment_id(self.rng.fresh()),
                marker: self.marker()?,
                text: self.rng.name(),
                author: String::new(),
                is_shared: Since(self.rng.one_in(2)),
            }),
            ReviewCommand::ChangeComment(_) => ReviewCommand::ChangeComment(ChangeComment {
                comment: self.reply()?,
                text: self.rng.name(),
                previous: Since(None),
                is_shared: Since(None),
            }),
            ReviewCommand::DeleteComment { .. } => ReviewCommand::DeleteComment {
                comment: self.reply()?,
            },
            ReviewCommand::Draw(_) => {
                let marker = self.marker()?;
                ReviewCommand::Draw(Only(self.drawing(marker)))
            }
            ReviewCommand::DeleteStroke { .. } => {
                let strokes = self
                    .catalog
                    .markers()
                    .flat_map(|one| self.catalog.strokes(one.id));
                let stroke = self.rng.pick(strokes)?;
                ReviewCommand::DeleteStroke {
                    stroke: Only((stroke.marker, stroke.id)),
                }
            }
            ReviewCommand::AddVersion(_) => ReviewCommand::AddVersion(Only(AddVersion {
                video: self.video()?,
                onto: self.video()?,
                stack: StackId::derived(at_ms(0), self.rng.fresh(), 30),
            })),
            ReviewCommand::RemoveVersion { .. } => ReviewCommand::RemoveVersion {
                video: Only(self.video()?),
            },
            ReviewCommand::SetApproval(_) => ReviewCommand::SetApproval(Only(SetApproval {
                video: self.video()?,
                name: "Sam".to_owned(),
                decision: self.rng.maybe(2, |_| Decision::Approved),
            })),
            ReviewCommand::RequestApproval(Only(ask)) => {
                ReviewCommand::RequestApproval(Only(RequestApproval {
                    video: self.video()?,
                    reviewer: catalog::review::approval::Reviewer::Person(self.rng.user()),
                    ..ask.clone()
                }))
            }
            ReviewCommand::Annotate(Only(sample)) if self.catalog.level() >= FormatLevel::THIRD => {
                ReviewCommand::Annotate(Only(Annotate {
                    videos: vec![self.video()?, self.video()?],
                    rating: sample.rating,
                    description: self.rng.maybe(2, Rng::name),
                }))
            }
            // A read state belongs to no project, and is not audited.
            ReviewCommand::Annotate(_) | ReviewCommand::MarkRead(_) => return None,
            ReviewCommand::CarryComments(_) => return of_node(node),
        })
    }

    fn proxy(&mut self, sample: &ProxyCommand) -> Option<ProxyCommand> {
        Some(match sample {
            ProxyCommand::Create(_) => ProxyCommand::Create(CreateProxy {
                proxy: proxy_id(self.rng.fresh()),
                video: self.video()?,
                preset: "prores-proxy".to_owned(),
            }),
            ProxyCommand::Delete { .. } => {
                let proxies = self
                    .catalog
                    .videos()
                    .flat_map(|one| self.catalog.proxies_of_video(one.id));
                ProxyCommand::Delete {
                    proxy: self.rng.pick(proxies)?.id,
                }
            }
            ProxyCommand::SavePreset { .. }
            | ProxyCommand::SavePresetWithLogo(_)
            | ProxyCommand::DeletePreset { .. }
            | ProxyCommand::SaveLut { .. }
            | ProxyCommand::DeleteLut { .. }
            | ProxyCommand::SaveLutPart(_) => sample.clone(),
        })
    }

    fn access(&mut self, sample: &AccessCommand) -> AccessCommand {
        let name = TOKEN.to_owned();
        let projects = BTreeMap::from([(self.rng.project(), AccessLevel::Editor)]);
        let scope = Some(Scope {
            projects: Some(projects),
            valid_until: None,
        });
        let token = blob(self.rng.fresh());
        match sample {
            AccessCommand::CreateToken(_) => AccessCommand::CreateToken(CreateApiToken {
                token,
                name,
                quota_bytes: None,
                scope: Since(scope),
            }),
            AccessCommand::RevokeToken { .. } => AccessCommand::RevokeToken { name },
            AccessCommand::SetQuota(_) => AccessCommand::SetQuota(SetQuota {
                name,
                quota_bytes: Some(self.rng.fresh()),
            }),
            AccessCommand::OpenUpload(_) => AccessCommand::OpenUpload(OpenCharged {
                token: self.account,
                open: self.upload(),
                key: None,
            }),
            AccessCommand::ReplaceSecret(_) => AccessCommand::ReplaceSecret(Only(ReplaceSecret {
                name,
                token,
                previous_until: self.catalog.at(),
            })),
            AccessCommand::SetScope(_) => AccessCommand::SetScope(Only(SetScope { name, scope })),
            AccessCommand::UploadLink(Only(UploadLinkCommand::Create(new))) => {
                let mut new = new.clone();
                (new.project, new.title) = (self.rng.project(), self.rng.name());
                AccessCommand::UploadLink(Only(UploadLinkCommand::Create(new)))
            }
            // The samples change and delete the link that is created above.
            AccessCommand::UploadLink(_) | AccessCommand::SetBranding(_) => sample.clone(),
        }
    }

    fn card(&mut self, sample: &CardCommand) -> Option<CardCommand> {
        let card = card_id(self.rng.below(PROJECTS + 1));
        Some(match sample {
            CardCommand::File(_) => {
                let path = self
                    .rng
                    .pick(["A001.braw", "A001.xml", "B001.mov"])?
                    .to_owned();
                let video = self.video().filter(|_| !self.rng.one_in(3));
                CardCommand::File(AddFile {
                    video,
                    place: Place {
                        files: Since(None),
                        expected: Since::default(),
                        card,
                        name: "card".to_owned(),
                        path,
                    },
                })
            }
            CardCommand::Delete { .. } => CardCommand::Delete { card },
            CardCommand::Rename(_) => return None,
        })
    }

    fn people(&mut self, sample: &UserCommand, node: &mut bool) -> Option<UserCommand> {
        let now = self.catalog.at();
        let (person, project) = (self.rng.user(), self.rng.project());
        Some(match sample {
            UserCommand::CreateUser(_) => create(self.rng.below(USERS + 1), false),
            UserCommand::ChangeUser(_) => UserCommand::ChangeUser(ChangeUser {
                person,
                name: None,
                full_name: Some(self.rng.name()),
                is_admin: self.rng.flag(),
                is_disabled: self.rng.maybe(4, |rng| rng.one_in(3)),
            }),
            UserCommand::RemoveUser { .. } => UserCommand::RemoveUser { person },
            UserCommand::Invite(invite) => UserCommand::Invite(Invite { person, ..*invite }),
            UserCommand::SetPassword(_) => UserCommand::SetPassword(SetPassword {
                person,
                password: self.rng.name(),
                invitation: None,
            }),
            UserCommand::PutGroup { .. } => UserCommand::PutGroup {
                group: Group {
                    id: self.rng.group(),
                    name: self.rng.name(),
                    members: [person].into(),
                    directory_name: None,
                },
            },
            UserCommand::RemoveGroup { .. } => UserCommand::RemoveGroup {
                group: self.rng.group(),
            },
            UserCommand::CreateProject(_) => UserCommand::CreateProject(CreateProject {
                project: crate::users::project(self.rng.fresh()),
                name: self.rng.name(),
            }),
            UserCommand::RemoveProject { .. } => UserCommand::RemoveProject {
                project: self.rng.pick(self.catalog.projects())?.id,
            },
            UserCommand::ChangeProject(_) => UserCommand::ChangeProject(ChangeProject {
                project,
                editors_download_originals: self.rng.flag(),
                is_sealed: self.rng.flag(),
                is_closed: self.rng.maybe(2, |rng| rng.one_in(3)),
                locked_until: self
                    .rng
                    .maybe(4, |rng| now + Span::from_secs(86_400 * (1 + rng.below(60)))),
                pools: Since(
                    (self.rng.pick(self.catalog.pools())).map(|pool| [pool.name.clone()].into()),
                ),
                ..ChangeProject::default()
            }),
            UserCommand::SetMember(_) => {
                let member = if self.rng.one_in(3) {
                    Member::Group(self.rng.group())
                } else {
                    Member::Person(person)
                };
                let level = self
                    .rng
                    .pick(AccessLevel::ALL)
                    .filter(|_| !self.rng.one_in(5));
                UserCommand::SetMember(SetMember {
                    project,
                    member,
                    level,
                })
            }
            UserCommand::MoveVideos(_) => UserCommand::MoveVideos(MoveVideos {
                videos: self.videos()?,
                to: project,
            }),
            // The identity provider authorises this command, so no account proposes it.
            UserCommand::SsoSignIn(_) => return None,
            UserCommand::SignIn(_)
            | UserCommand::SignOut { .. }
            | UserCommand::SsoSignOut { .. } => return of_node(node),
        })
    }

    fn trash(&mut self, sample: TrashCommand) -> Option<TrashCommand> {
        let video = self.rng.pick(self.catalog.trash()).map(|one| one.video.id);
        let thread = self.rng.pick(self.catalog.trashed_threads());
        let thread = thread.map(|one| Only((one.marker.video, one.marker.id)));
        Some(match sample {
            TrashCommand::Put { .. } => TrashCommand::Put {
                video: self.video()?,
            },
            TrashCommand::Restore { .. } => TrashCommand::Restore { video: video? },
            TrashCommand::Delete { .. } => TrashCommand::Delete { video: video? },
            TrashCommand::RestoreThread(_) => TrashCommand::RestoreThread(thread?),
            TrashCommand::DeleteThread(_) => TrashCommand::DeleteThread(thread?),
        })
    }

    fn share(&mut self, sample: &ShareCommand, node: &mut bool) -> Option<ShareCommand> {
        let items = vec![match self.bin().filter(|_| self.rng.one_in(3)) {
            Some(bin) => ShareItem::Bin(bin),
            None => ShareItem::NewestOf(self.video()?),
        }];
        let downloads: BTreeSet<_> = self
            .rng
            .maybe(2, |_| Download::Original)
            .into_iter()
            .collect();
        let share = self.rng.pick(self.catalog.shares()).map(|share| share.id);
        Some(match sample {
            ShareCommand::Create(_) => {
                ShareCommand::Create(Box::new(new_share(self.rng.fresh(), items, downloads)))
            }
            ShareCommand::Change(_) => ShareCommand::Change(Box::new(ChangeShare {
                share: share?,
                title: None,
                welcome: None,
                items: self.rng.maybe(2, |_| items),
                passphrase: None,
                ends_at: None,
                is_ended: self.rng.flag(),
                comments: None,
                options: Since::default(),
                verdicts: None,
                downloads: self.rng.maybe(4, |_| downloads),
            })),
            ShareCommand::Delete { .. } => ShareCommand::Delete { share: share? },
            ShareCommand::Visited { .. } | ShareCommand::Lead(_) => return of_node(node),
        })
    }

    fn notify(&mut self, sample: &NotifyCommand) -> Option<NotifyCommand> {
        let webhook = WebhookId::derived(at_ms(0), self.rng.below(2), 50);
        let url = TargetUrl(format!("https://{}.example/", self.rng.name()));
        Some(match sample.clone() {
            NotifyCommand::CreateWebhook(new) => {
                NotifyCommand::CreateWebhook(Box::new(CreateWebhook {
                    webhook,
                    url,
                    project: self.rng.maybe(2, Rng::project),
                    ..*new
                }))
            }
            NotifyCommand::ChangeWebhook(change) => {
                NotifyCommand::ChangeWebhook(Box::new(ChangeWebhook {
                    webhook,
                    url: Some(url),
                    is_on: None,
                    ..*change
                }))
            }
            NotifyCommand::DeleteWebhook { .. } => NotifyCommand::DeleteWebhook { webhook },
            NotifyCommand::ReplaceSecret { secret, .. } => {
                NotifyCommand::ReplaceSecret { webhook, secret }
            }
            NotifyCommand::Test { .. } => NotifyCommand::Test { webhook },
            NotifyCommand::SendAgain { message, .. } => {
                NotifyCommand::SendAgain { webhook, message }
            }
            // Don't generate these. Nodes propose them, and a user's email setting is a preference
            // that the audit log doesn't record.
            NotifyCommand::Answered(_)
            | NotifyCommand::SetMail { .. }
            | NotifyCommand::ChooseMail { .. }
            | NotifyCommand::Mailed { .. } => return None,
        })
    }

    fn rule(&mut self, sample: &RuleCommand) -> Option<RuleCommand> {
        let rule = RuleId::derived(at_ms(0), self.rng.below(2), 60);
        Some(match sample {
            RuleCommand::Put(put) => RuleCommand::Put(Box::new(PutRule {
                rule,
                name: self.rng.name(),
                project: self.rng.maybe(2, Rng::project),
                ..(**put).clone()
            })),
            RuleCommand::Delete { .. } => RuleCommand::Delete { rule },
            RuleCommand::Apply(_) => return None,
        })
    }

    fn pool(&mut self, sample: &PoolCommand, node: &mut bool) -> Option<PoolCommand> {
        if self.catalog.level() < FormatLevel::THIRD {
            return None;
        }
        let change = ChangePool {
            name: self.rng.pick(["day", "night"])?.to_owned(),
            site: None,
            projects: self.rng.maybe(2, |rng| [rng.project()].into()),
            workers_max: None,
        };
        Some(match sample {
            PoolCommand::CreateToken { .. } => PoolCommand::CreateToken {
                pool: change,
                token: blob(self.rng.fresh()),
                expires_at: None,
            },
            PoolCommand::RevokeToken { .. } => PoolCommand::RevokeToken {
                token: *self
                    .rng
                    .pick(self.catalog.pool(&change.name)?.tokens.keys())?,
                pool: change.name,
            },
            PoolCommand::ChangePool(_) => PoolCommand::ChangePool(change),
            PoolCommand::RemovePool { .. } => PoolCommand::RemovePool { pool: change.name },
            PoolCommand::AdmitWorker(_)
            | PoolCommand::RemoveWorker { .. }
            | PoolCommand::AcceptResult(_) => return of_node(node),
        })
    }

    pub(super) fn upload(&mut self) -> OpenUpload {
        let number = self.rng.fresh();
        OpenUpload {
            upload: upload_id(number),
            video: video_id(number),
            filename: self.rng.name(),
            size_bytes: 1,
            node: NodeId(1),
            sequence: Since(None),
        }
    }

    fn new_clip(&mut self) -> Option<CreateClip> {
        Some(CreateClip {
            clip: clip_id(self.rng.fresh()),
            video: self.video()?,
            name: self.rng.name(),
            frames: self.rng.frames(),
            mode: Mode::default(),
        })
    }

    fn new_marker(&mut self) -> Option<CreateMarker> {
        let (video, frames) = (self.video()?, self.rng.frames());
        Some(CreateMarker {
            frames,
            ..new_marker(self.rng.fresh(), video)
        })
    }

    /// Generates a drawing. One in five has no points, so the catalogue rejects it.
    fn drawing(&mut self, marker: MarkerId) -> Draw {
        let points = usize::try_from(self.rng.below(5)).expect("small");
        Draw {
            stroke: StrokeId::derived(at_ms(0), self.rng.fresh(), 31),
            marker,
            shape: Shape::Pen,
            colour: Colour::default(),
            width: 1,
            points: vec![Point(1, 2); points],
        }
    }

    fn video(&mut self) -> Option<VideoId> {
        Some(self.rng.pick(self.catalog.videos())?.id)
    }

    fn videos(&mut self) -> Option<Vec<VideoId>> {
        (0..=self.rng.below(2)).map(|_| self.video()).collect()
    }

    fn job(&mut self) -> Option<JobId> {
        Some(self.rng.pick(self.catalog.jobs())?.id)
    }

    fn clip(&mut self) -> Option<ClipId> {
        Some(self.rng.pick(self.catalog.clips())?.id)
    }

    fn bin(&mut self) -> Option<BinId> {
        Some(self.rng.pick(self.catalog.bins())?.id)
    }

    fn search(&mut self) -> SearchId {
        SearchId::derived(at_ms(0), self.rng.below(2), 32)
    }

    fn marker(&mut self) -> Option<MarkerId> {
        Some(self.rng.pick(self.catalog.markers())?.id)
    }

    fn reply(&mut self) -> Option<CommentId> {
        Some(self.rng.pick(self.catalog.comments())?.id)
    }
}

fn of_node<T>(is_of_node: &mut bool) -> Option<T> {
    *is_of_node = true;
    None
}

pub(crate) fn new_marker(number: u64, video: VideoId) -> CreateMarker {
    CreateMarker {
        marker: marker_id(number),
        video,
        frames: FrameRange { start: 0, end: 1 },
        colour: Colour::default(),
        text: format!("n{number}x"),
        author: String::new(),
        is_shared: Since(true),
        carried: Since(None),
    }
}

pub(crate) fn new_share(
    number: u64,
    items: Vec<ShareItem>,
    downloads: BTreeSet<Download>,
) -> CreateShare {
    CreateShare {
        share: ShareId::derived(at_ms(0), number, 33),
        secret: ShareSecret([1; 16]),
        title: format!("n{number}x"),
        welcome: String::new(),
        items,
        passphrase: None,
        ends_at: None,
        comments: true,
        options: Since::default(),
        verdicts: true,
        downloads,
    }
}
