//! Pure: converts the catalogue to a sequence of records and back.
//!
//! A snapshot has separate records rather than one large document. A reader then needs no more
//! memory than the catalogue itself, and corruption can be traced to one record.

use std::iter::Peekable;
use std::sync::Arc;

use protocol::Record;
use protocol::cluster::settings::Settings;
use protocol::format_level::FormatLevel;
use protocol::id::ProjectId;
use protocol::sequence;
use protocol::time::Timestamp;

use super::Catalog;
use super::idempotency::StoredReplies;
use super::index::Unsorted;
use super::notify::NotifyRecord;
use super::playback::{PieceRequest, SigningKey};
use super::request_dedup::Session;
use super::review::ReviewRecord;
use super::upload::Upload;
use crate::access::account::Account;
use crate::access::audit_log::Entry;
use crate::access::users::{Moved, UserRecord};
use crate::archive::ArchiveRecord;
use crate::cluster::ca::CaState;
use crate::cluster::membership::Token;
use crate::cluster::node::Node;
use crate::cluster::pool::PoolRecord;
use crate::deletion::DeletionRecord;
use crate::editing::audio_sync::AudioSyncRecord;
use crate::editing::colour_transform::{ColourTransform, TransformScope};
use crate::editing::proxy::ProxyRecord;
use crate::editing::proxy_rule::Rule;
use crate::editing::stringout::Stringout;
use crate::editing::subclip::Subclip;
use crate::library::bins::Bin;
use crate::library::folder::Folder;
use crate::library::in_place::InPlaceRecord;
use crate::library::saved_search::SavedSearch;
use crate::library::trash::{ItemRecord, TrashRecord};
use crate::library::video::Video;
use crate::render::generation::Generation;
use crate::render::job::Job;
use crate::render::quarantine::Strikes;
use crate::review::comment::{Comment, Reply};
use crate::transaction::Chunk;
use crate::transcript::TranscriptRecord;
use crate::transcript::recognition::RecognitionRecord;
use crate::upload::card::Card;
use crate::upload::manifest::ManifestRecord;
use crate::upload::offline::Receipt;
use crate::upload::quota::Charge;
use crate::usage::Sample;

/// One record of a snapshot, encoded at the catalogue's format level. Append only; a new variant
/// needs `#[since]`.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
#[allow(clippy::large_enum_variant, reason = "many records are videos")]
pub enum Record {
    Head {
        settings: Settings,
        at: Timestamp,
    } = 0,
    Video(Video) = 1,
    Upload(Upload) = 2,
    Generation(Generation) = 3,
    Job(Job) = 4,
    Node(Node) = 5,
    Subclip(Subclip) = 6,
    Token(Token) = 7,
    Bin(Bin) = 8,
    Comment(Comment) = 9,
    Reply(Reply) = 10,
    Proxy(ProxyRecord) = 11,
    SigningKey(SigningKey) = 12,
    PieceRequest(PieceRequest) = 13,
    Session(Session) = 14,
    Strikes(Strikes) = 15,
    Account(Account) = 16,
    /// A video's charge against an account's quota. It must come after the record of that account.
    Charge(Charge) = 17,
    StoredReplies(StoredReplies) = 18,
    Card(Card) = 19,
    /// The cluster's format level. Absent at format level 1.
    #[since(2)]
    FormatLevel(FormatLevel) = 20,
    #[since(2)]
    Users(UserRecord) = 21,
    /// A record of the trash. It must come after the records of cards, bins and accounts.
    #[since(2)]
    Trash(TrashRecord) = 22,
    #[since(2)]
    AuditEntry(Entry) = 23,
    #[since(2)]
    Search(SavedSearch) = 24,
    #[since(2)]
    Review(ReviewRecord) = 25,
    #[since(2)]
    Notify(NotifyRecord) = 26,
    #[since(2)]
    Rule(Rule) = 27,
    /// A record of in-place media. It must come after the records of videos.
    #[since(2)]
    InPlace(InPlaceRecord) = 28,
    #[since(2)]
    SyncedAudio(AudioSyncRecord) = 29,
    #[since(2)]
    ColourTransform(TransformScope, ColourTransform) = 30,
    #[since(3)]
    Moved(Moved) = 31,
    #[since(3)]
    TrashedItem(ItemRecord) = 32,
    #[since(3)]
    Pool(PoolRecord) = 33,
    #[since(3)]
    Receipt(Receipt) = 34,
    #[since(3)]
    SequenceDefaults(ProjectId, sequence::Settings) = 35,
    #[since(3)]
    Stringout(Stringout) = 36,
    #[since(4)]
    Ca(CaState) = 37,
    /// A chunk of a transaction, and when it was staged.
    #[since(4)]
    Staged(Timestamp, Chunk) = 38,
    #[since(4)]
    Archive(ArchiveRecord) = 39,
    #[since(4)]
    UsageSample(Sample) = 40,
    #[since(4)]
    Transcript(TranscriptRecord) = 41,
    #[since(4)]
    Recognition(RecognitionRecord) = 42,
    #[since(5)]
    Deletion(DeletionRecord) = 43,
    #[since(5)]
    Manifest(ManifestRecord) = 44,
    #[since(5)]
    Folder(Folder) = 45,
    #[since(6)]
    Origin(Box<crate::cluster::origin::OriginState>) = 46,
}

impl Catalog {
    /// All records, in an order that depends only on the content.
    pub fn records(&self) -> impl Iterator<Item = Record> {
        std::iter::once(Record::Head {
            settings: self.settings.clone(),
            at: self.at,
        })
        .chain(
            self.level
                .stores_own_level()
                .then_some(Record::FormatLevel(self.level())),
        )
        .chain(self.videos.values().map(|v| Record::Video((**v).clone())))
        .chain(self.uploads.values().map(|u| Record::Upload((**u).clone())))
        .chain(
            self.generations
                .values()
                .map(|g| Record::Generation((**g).clone())),
        )
        .chain(self.jobs.values().map(|j| Record::Job((**j).clone())))
        .chain(self.nodes.values().map(|n| Record::Node((**n).clone())))
        .chain(
            self.subclips
                .values()
                .map(|c| Record::Subclip((**c).clone())),
        )
        .chain(self.tokens.values().map(|t| Record::Token(t.clone())))
        .chain(self.proxy_tables.records(self.level()).map(Record::Proxy))
        .chain(self.bins.values().map(|b| Record::Bin(b.clone())))
        .chain(
            self.comments
                .values()
                .map(|m| Record::Comment((**m).clone())),
        )
        .chain(self.replies.values().map(|c| Record::Reply((**c).clone())))
        .chain(self.signing_keys.iter().map(|k| Record::SigningKey(*k)))
        .chain(self.piece_requests.iter().map(|w| Record::PieceRequest(*w)))
        .chain(self.sessions.values().map(|s| Record::Session(s.clone())))
        .chain(self.strikes.values().map(|s| Record::Strikes(s.clone())))
        .chain(self.accounts().cloned().map(Record::Account))
        .chain(self.charges().map(|c| Record::Charge(*c)))
        .chain(
            self.stored_replies
                .values()
                .map(|a| Record::StoredReplies(a.clone())),
        )
        .chain(self.cards.values().map(|c| Record::Card((**c).clone())))
        .chain(self.user_records().map(Record::Users))
        .chain(self.trash_records().map(Record::Trash))
        .chain(
            self.audit_log
                .values()
                .map(|e| Record::AuditEntry((**e).clone())),
        )
        .chain(self.searches.values().map(|s| Record::Search(s.clone())))
        .chain(self.reviews.records().map(Record::Review))
        .chain(self.notify.records().map(Record::Notify))
        .chain(self.rules.values().map(|r| Record::Rule(r.clone())))
        .chain(self.in_place.records().map(Record::InPlace))
        .chain(self.synced_audio.records().map(Record::SyncedAudio))
        .chain(
            self.colour_transforms
                .iter()
                .map(|(of, transform)| Record::ColourTransform(of.clone(), transform.clone())),
        )
        .chain(self.moved.values().map(|m| Record::Moved(m.clone())))
        .chain(self.item_records().map(Record::TrashedItem))
        .chain(self.pools.records().map(Record::Pool))
        .chain(self.offline.records().map(Record::Receipt))
        .chain(self.stringouts().map(|s| Record::Stringout(s.clone())))
        .chain(
            self.sequence_defaults
                .clone()
                .into_iter()
                .map(|(project, defaults)| Record::SequenceDefaults(project, defaults)),
        )
        .chain(self.ca.record())
        .chain(self.origin.record())
        .chain(self.usage_history().cloned().map(Record::UsageSample))
        .chain(self.archive.records().map(Record::Archive))
        .chain(self.deletions.records().map(Record::Deletion))
        .chain(self.manifest_records().map(Record::Manifest))
        .chain(self.folder_table.records().map(Record::Folder))
        .chain(self.transcripts.records().map(Record::Transcript))
        .chain(self.recognition.records().map(Record::Recognition))
        .chain(
            self.staged_chunks()
                .map(|(at, chunk)| Record::Staged(at, chunk)),
        )
    }

    /// Builds a catalogue from `records`, with new indexes.
    pub fn from_records(records: impl IntoIterator<Item = Record>) -> Self {
        let mut catalog = Self::default();
        let mut records = records.into_iter().peekable();
        catalog.load_videos(&mut records);
        for record in records {
            catalog.load(record);
        }
        catalog
    }

    /// Loads the videos, which come first, and indexes them together.
    fn load_videos(&mut self, records: &mut Peekable<impl Iterator<Item = Record>>) {
        let is_first = |record: &Record| {
            matches!(
                record,
                Record::Head { .. } | Record::FormatLevel(_) | Record::Video(_)
            )
        };
        let mut unsorted = Unsorted::default();
        while let Some(record) = records.next_if(is_first) {
            match record {
                Record::Video(video) => self.load_first_video(video, &mut unsorted),
                other => self.load(other),
            }
        }
        self.index.videos.sort(unsorted);
    }

    fn load(&mut self, record: Record) {
        match record {
            Record::Head { settings, at } => {
                self.settings = settings;
                self.at = at;
            }
            Record::FormatLevel(level) => self.level.0 = level,
            Record::Video(video) => self.load_video(video),
            Record::Upload(upload) => self.load_upload(upload),
            Record::Generation(generation) => self.load_generation(generation),
            Record::Job(job) => self.load_job(job),
            Record::Node(node) => self.load_node(node),
            Record::Subclip(subclip) => self.load_subclip(subclip),
            Record::Proxy(record) => self.proxy_tables.load(record),
            Record::Token(token) => {
                self.tokens.insert(token.hash, token);
            }
            Record::Bin(bin) => {
                self.bins.insert(bin.id, bin);
            }
            Record::Comment(comment) => self.load_comment(comment),
            Record::Reply(reply) => self.load_reply(reply),
            Record::SigningKey(key) => self.signing_keys.push(key),
            Record::PieceRequest(wish) => self.piece_requests.push(wish),
            Record::Session(session) => {
                self.sessions.insert(session.id, session);
            }
            Record::Strikes(strikes) => {
                let key = (strikes.node, strikes.work);
                self.strikes.insert(key, strikes);
            }
            Record::Account(mut account) => {
                // The used bytes are added up again from the charge records that follow.
                account.used_bytes = 0;
                self.accounts.insert(account.hash, account);
            }
            Record::Charge(charge) => self.load_charge(charge),
            Record::StoredReplies(stored) => self.load_stored_replies(stored),
            Record::Users(record) => self.load_user_record(record),
            Record::Trash(record) => self.load_trash(record),
            Record::AuditEntry(entry) => {
                self.audit_log.insert(entry);
            }
            Record::Search(search) => {
                self.searches.insert(search.id, search);
            }
            Record::Review(record) => self.load_review(record),
            Record::Notify(record) => self.notify.load(record),
            Record::Rule(rule) => {
                self.rules.insert(rule.id, rule);
            }
            Record::InPlace(record) => self.in_place.load(record),
            Record::SyncedAudio(record) => self.synced_audio.load(record),
            Record::ColourTransform(of, transform) => {
                self.colour_transforms.insert(of, transform);
            }
            Record::Moved(moved) => {
                self.moved.insert(moved.video, moved);
            }
            Record::TrashedItem(record) => self.load_item_record(record),
            Record::Pool(record) => self.pools.load(record),
            Record::Receipt(receipt) => self.offline.load(receipt),
            Record::SequenceDefaults(project, settings) => {
                self.sequence_defaults.insert(project, settings);
            }
            Record::Stringout(stringout) => {
                self.stringouts.insert(stringout.id, Arc::new(stringout));
            }
            Record::Archive(record) => self.archive.load(record),
            Record::Transcript(record) => self.load_transcript_record(record),
            Record::Recognition(record) => self.recognition.load(record),
            Record::Deletion(record) => self.deletions.load(record),
            Record::Ca(state) => *self.ca = state,
            Record::Origin(state) => *self.origin = *state,
            Record::UsageSample(sample) => self.load_usage_sample(sample),
            Record::Staged(at, chunk) => self.load_chunk(at, chunk),
            Record::Folder(folder) => self.folder_table.load(folder),
            Record::Manifest(record) => self.load_manifest_record(record),
            Record::Card(card) => {
                self.cards.insert(card.id, Arc::new(card));
            }
        }
    }
}
