//! Pure: adapts a catalogue restored from a backup to a new cluster.

use protocol::id::{BlobHash, GenerationId};
use protocol::time::Timestamp;

use super::pool::PoolRecord;
use crate::access::users::UserRecord;
use crate::archive::{ArchiveRecord, Local};
use crate::deletion::DeletionRecord;
use crate::library::in_place::InPlaceTables;
use crate::playback::DeliveryCommand;
use crate::render::generation::{Stage, UnitState};
use crate::render::job::State;
use crate::snapshot::Record;
use crate::{Catalog, Command, Stamp};

use crate::command::{LoseUnit, ReleaseJob};

impl Catalog {
    /// Converts a restored catalogue into the initial catalogue of a new cluster.
    ///
    /// The old nodes no longer exist, so their keys, open uploads and unpublished results are
    /// dropped, and unpublished work is rendered again. No copy of an original is recorded until a
    /// node reports that it found one on its disk.
    #[must_use]
    pub fn for_new_cluster(mut self) -> Self {
        self.with_restored_trash(|catalog| {
            for (command, sequence) in catalog
                .abort_commands()
                .into_iter()
                .zip((0..=u16::MAX).cycle())
            {
                let stamp = Stamp {
                    index: 0,
                    sequence,
                    at: catalog.at,
                };
                // A rejection means that an earlier command already had this effect.
                drop(catalog.apply(stamp, command));
            }
            catalog.disable_all_review_links();
            catalog.disable_all_upload_links();
            catalog.disable_all_webhooks();
            catalog.drop_notices();
            let records = catalog.records().filter_map(Record::without_nodes);
            *catalog = Self::from_records(records.collect::<Vec<_>>());
        });
        self
    }

    /// Removes every way to sign in or play, because any of them may have been revoked since the
    /// backup. Users and API tokens keep their roles, and need a new invitation or secret.
    #[must_use]
    pub fn without_access(mut self) -> Self {
        let tokens: Vec<BlobHash> = self.api_tokens().map(|token| token.hash).collect();
        for token in tokens {
            // No secret has this hash, because secrets have another length.
            let unusable = BlobHash::of(format!("restored token {token}").as_bytes());
            self.rotate_secret(token, unusable, Timestamp::default());
        }
        self.users.remove_sign_in_methods();
        self.signing_keys.clear();
        self
    }

    /// Commands that abort all work that the old nodes had in progress. They also retire the
    /// on-demand renders, whose files may have been evicted since the backup. Published
    /// string-out pieces stay, because a restore checks that the origin has them.
    fn abort_commands(&self) -> Vec<Command> {
        let is_published_piece = |id: &GenerationId| {
            self.generation(*id)
                .is_some_and(|it| it.stage == Stage::Published)
        };
        let renders = self
            .index
            .generations
            .on_demand
            .values()
            .copied()
            .chain(
                self.recipe_generations()
                    .filter(|id| !is_published_piece(id)),
            )
            .map(|generation| Command::Delivery(DeliveryCommand::LoseGeneration { generation }));
        let uploads = self
            .uploads()
            .map(|upload| Command::AbortUpload { upload: upload.id });
        let running = self.running_jobs().map(|job| {
            Command::ReleaseJob(ReleaseJob {
                job: job.id,
                epoch: job.epoch,
                reason: "the catalogue was restored from a backup".to_owned(),
                ..Default::default()
            })
        });
        let rendered = self.generations_in(Stage::Building).flat_map(|generation| {
            let units = generation.units.iter();
            units.filter_map(|(&unit, state)| match *state {
                UnitState::Rendered { epoch, .. } => Some(Command::LoseUnit(LoseUnit {
                    generation: generation.id,
                    unit,
                    epoch,
                })),
                _ => None,
            })
        });
        renders
            .chain(uploads)
            .chain(running)
            .chain(rendered)
            .collect()
    }
}

impl Record {
    /// Returns the record without its references to the old nodes, or `None` if the whole record
    /// must be dropped.
    fn without_nodes(self) -> Option<Self> {
        Some(match self {
            Self::Node(_)
            | Self::Ca(_)
            | Self::Pool(PoolRecord::Worker(_))
            | Self::Session(_)
            | Self::Strikes(_)
            | Self::Token(_)
            | Self::Deletion(DeletionRecord::Tombstone(_))
            | Self::Upload(_)
            | Self::PieceRequest(_)
            // Drop all credentials, so that sessions revoked since the backup don't become valid
            // again. TOTP secrets must not reach the workers' replicas.
            | Self::Users(UserRecord::Credential(_) | UserRecord::TotpSecret(_)) => return None,
            // These links work once, and may have been used since the backup.
            Self::Users(UserRecord::User(mut user)) => {
                user.invitation = None;
                user.recovery_link = None;
                Self::Users(UserRecord::User(user))
            }
            Self::Video(mut video) => {
                // Otherwise it would count as freed, and the nodes would delete their files.
                if let Some(archival) = video.archival.as_deref_mut()
                    && !video.copies.is_empty()
                {
                    archival.local = Local::Keep;
                }
                video.copies.clear();
                video.damaged_copies.clear();
                Self::Video(video)
            }
            Self::Archive(ArchiveRecord::Archive(mut archive)) => {
                if archive.is_removed {
                    return None;
                }
                archive.nodes.clear();
                archive.configured_on.clear();
                archive.checkpoints.clear();
                Self::Archive(ArchiveRecord::Archive(archive))
            }
            Self::InPlace(record) => {
                Self::InPlace(InPlaceTables::without_nodes(record))
            }
            // Pool tokens name the old cluster's certificate authority, so they no longer work.
            Self::Pool(PoolRecord::Pool(mut pool)) => {
                pool.tokens.clear();
                Self::Pool(PoolRecord::Pool(pool))
            }
            // The new cluster uses the same origin.
            Self::Origin(mut state) => {
                state.moving = None;
                state.plays_outboxes = false;
                Self::Origin(state)
            }
            Self::UsageSample(mut sample) => {
                sample.nodes.clear();
                Self::UsageSample(sample)
            }
            Self::Generation(mut generation) => {
                generation.rendered_offline_on = None;
                Self::Generation(generation)
            }
            Self::Job(mut job) => {
                job.last_node = None;
                debug_assert!(!matches!(job.state, State::Running { .. }));
                Self::Job(job)
            }
            other => other,
        })
    }
}
