//! Pure: signing keys for private playback, and requests for segments not rendered yet.

use std::fmt;
use std::sync::Arc;

use protocol::Record;
use protocol::id::{GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::audio_roles::AudioChoice;
use protocol::time::{Span, Timestamp};

use super::Catalog;
use super::context::Context;
use super::outcome::{Effect, Rejection, Reply};
use crate::render::fallback::RejectPieces;
use crate::render::file_pieces::LosePieces;
use crate::render::generation::{Stage, UnitState};
use crate::render::job::{Job, Kind, State};
use crate::render::on_demand::RequestSegment;

/// Number of keys to keep: the current signing key, and the previous one, whose grants are still
/// valid.
const KEYS_MAX: usize = 2;
/// Lifetime of a viewer's request for a piece. A player that is still waiting repeats the request.
const REQUEST_LIFETIME: Span = Span::from_secs(60);
/// Maximum number of requested pieces per video. After several seeks, only the newest requests are
/// kept.
const REQUESTS_PER_GENERATION: usize = 2;
/// Maximum number of requested pieces in total, to bound the cost of scheduling them.
const REQUESTS_MAX: usize = 64;
/// Maximum number of inherited damaged ranges, which keeps a video's record small.
const DAMAGED_RANGES_MAX: usize = 16;

/// Changes to delivery. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum DeliveryCommand {
    /// Adds a signing key.
    AddKey(AddKey) = 0,
    /// A viewer is waiting for a piece that isn't rendered yet.
    RequestUnit(RequestUnit) = 1,
    /// The objects of a published generation are missing from the origin: render it again. An
    /// on-demand render is retired instead.
    LoseGeneration { generation: GenerationId } = 2,
    /// A viewer is loading a segment, which may have to be rendered on demand.
    #[since(3)]
    RequestSegment(RequestSegment) = 3,
    /// Renders all renditions of a lazy video in advance.
    #[since(3)]
    RenderAllRenditions(VideoId) = 4,
    /// Tries again to join the files of a spanned recording.
    #[since(3)]
    RetryJoin(VideoId) = 5,
    /// Overrides which audio tracks a video plays, and renders it again. The default value restores
    /// the automatic choice.
    #[since(4)]
    SetAudioChoice(VideoId, AudioChoice) = 6,
    /// Renders a video again on a safer path. The reply is `Already` if there is none.
    #[since(4)]
    RejectPieces(RejectPieces) = 7,
    /// Like `LoseGeneration`, at a user's request. It also upgrades an outdated probe.
    #[since(5)]
    Rerender { generation: GenerationId } = 8,
    /// Sets the `inherited_damage` of a saved string-out. The ranges are in ascending order.
    #[since(5)]
    InheritDamage(VideoId, Vec<(u32, u32)>) = 9,
    #[since(6)]
    LosePieces(LosePieces) = 10,
}

/// Adds a signing key and drops the oldest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AddKey {
    /// The id of the newest key that the proposer knew of, or zero if there was none. This ensures
    /// that only one node succeeds if two add a key at the same time.
    pub after: u32,
    pub secret: Secret,
}

/// A viewer is waiting for a piece that isn't rendered yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct RequestUnit {
    pub generation: GenerationId,
    pub unit: Unit,
}

/// Secret bytes whose `Debug` output is redacted.
#[derive(Clone, Copy, PartialEq, Eq, Record)]
pub struct Secret(pub [u8; 32]);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

/// A key that signs grants for private playback.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct SigningKey {
    /// Sequence number, starting at one.
    pub id: u32,
    pub secret: Secret,
    pub added_at: Timestamp,
}

/// A viewer's request to render a piece first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct PieceRequest {
    pub generation: GenerationId,
    pub unit: Unit,
    pub until: Timestamp,
}

impl Catalog {
    /// Whether playback needs a grant, either because it is configured or because the cluster has
    /// users.
    pub fn is_playback_private(&self) -> bool {
        self.settings.delivery_private || self.has_users()
    }

    /// Signing keys, oldest first; the last one signs.
    pub fn signing_keys(&self) -> &[SigningKey] {
        &self.signing_keys
    }

    /// Requested pieces, oldest first; some may have expired.
    pub fn piece_requests(&self) -> &[PieceRequest] {
        &self.piece_requests
    }

    /// Queued jobs that render pieces requested by viewers.
    pub(crate) fn awaited_jobs(&self, now: Timestamp) -> impl Iterator<Item = &Arc<Job>> {
        let live = self
            .piece_requests
            .iter()
            .filter(move |wish| now <= wish.until);
        live.filter_map(|wish| self.job_of_unit(wish.generation, wish.unit))
            .filter(|job| job.state == State::Waiting)
    }

    /// Whether a viewer is waiting for the result of `job`.
    pub fn is_awaited(&self, job: &Job, now: Timestamp) -> bool {
        let Kind::Unit { generation, unit } = job.kind else {
            return false;
        };
        let of_job = |wish: &&PieceRequest| (wish.generation, wish.unit) == (generation, unit);
        let wish = self.piece_requests.iter().find(of_job);
        wish.is_some_and(|wish| now <= wish.until)
    }

    pub(super) fn change_delivery(
        &mut self,
        context: &mut Context,
        command: DeliveryCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            DeliveryCommand::AddKey(command) => Ok(self.add_key(context.at, command)),
            DeliveryCommand::RequestUnit(command) => self.request_unit(context, command),
            DeliveryCommand::LoseGeneration { generation } => {
                self.lose_generation(context, generation)
            }
            DeliveryCommand::RequestSegment(request) => self.request_segment(context, &request),
            DeliveryCommand::RejectPieces(command) => self.reject_pieces(context, command),
            DeliveryCommand::LosePieces(command) => self.lose_pieces(context, &command),
            DeliveryCommand::Rerender { generation } => self.rerender(context, generation),
            DeliveryCommand::InheritDamage(video, spans) => {
                self.inherit_damage(context, video, spans)
            }
            DeliveryCommand::RetryJoin(video) => self.retry_join(context, video),
            DeliveryCommand::RenderAllRenditions(video) => {
                self.render_all_renditions(context, video)
            }
            DeliveryCommand::SetAudioChoice(video, choice) => {
                self.set_audio_choice(context, video, choice)
            }
        }
    }

    fn inherit_damage(
        &mut self,
        context: &mut Context,
        id: VideoId,
        mut spans: Vec<(u32, u32)>,
    ) -> Result<Reply, Rejection> {
        let mut video = self.video_or_refuse(id)?;

        // The last range that fits also covers the later ones.
        if let Some([kept, .., last]) = spans.get_mut(DAMAGED_RANGES_MAX - 1..) {
            kept.1 = last.1;
        }
        spans.truncate(DAMAGED_RANGES_MAX);
        if video.inherited_damage == spans {
            return Ok(Reply::Already);
        }

        video.inherited_damage = spans;
        self.put_video(context, video);
        Ok(Reply::Done)
    }

    fn add_key(&mut self, at: Timestamp, command: AddKey) -> Reply {
        let AddKey { after, secret } = command;
        let newest = self.signing_keys.last().map_or(0, |key| key.id);
        if newest != after {
            return Reply::Already;
        }
        self.signing_keys.push(SigningKey {
            id: newest.wrapping_add(1),
            secret,
            added_at: at,
        });
        while self.signing_keys.len() > KEYS_MAX {
            self.signing_keys.remove(0);
        }
        Reply::Done
    }

    fn request_unit(
        &mut self,
        context: &mut Context,
        command: RequestUnit,
    ) -> Result<Reply, Rejection> {
        let RequestUnit {
            generation: id,
            unit,
        } = command;
        let found = self.generations.get(&id);
        let found = found.ok_or_else(|| Rejection::not_found(format!("generation {id}")))?;
        let state = found.units.get(&unit);
        let waits = found.stage == Stage::Building && state == Some(&UnitState::Pending);
        if !waits || found.is_on_demand() || !matches!(unit, Unit::Piece(_)) {
            return Err(Rejection::wrong_state(
                format!("unit {unit} of generation {id}"),
                "not a piece that is waiting to be rendered",
            ));
        }
        self.request_piece(context, id, unit);
        Ok(Reply::Done)
    }

    /// Moves a pending piece to the front of the queue for a while.
    pub(crate) fn request_piece(&mut self, context: &mut Context, id: GenerationId, unit: Unit) {
        let at = context.at;
        let is_same = |wish: &PieceRequest| (wish.generation, wish.unit) == (id, unit);
        self.piece_requests
            .retain(|wish| at <= wish.until && !is_same(wish));
        let of_video = |wish: &PieceRequest| wish.generation == id;
        while self
            .piece_requests
            .iter()
            .filter(|wish| of_video(wish))
            .count()
            >= REQUESTS_PER_GENERATION
        {
            let oldest = self
                .piece_requests
                .iter()
                .position(of_video)
                .unwrap_or_default();
            self.piece_requests.remove(oldest);
        }
        while self.piece_requests.len() >= REQUESTS_MAX {
            self.piece_requests.remove(0);
        }
        self.piece_requests.push(PieceRequest {
            generation: id,
            unit,
            until: at + REQUEST_LIFETIME,
        });
        context.wake(Effect::GenerationChanged(id));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_keys_are_valid_and_concurrent_rotations_add_one() {
        let mut catalog = Catalog::default();
        let add = |catalog: &mut Catalog, after, byte| {
            let secret = Secret([byte; 32]);
            catalog.add_key(Timestamp::from_millis(5), AddKey { after, secret })
        };
        assert_eq!(add(&mut catalog, 0, 1), Reply::Done);
        assert_eq!(add(&mut catalog, 0, 2), Reply::Already);
        assert_eq!(add(&mut catalog, 1, 3), Reply::Done);
        assert_eq!(add(&mut catalog, 2, 4), Reply::Done);
        let keys: Vec<_> = catalog
            .signing_keys()
            .iter()
            .map(|key| (key.id, key.secret.0[0]))
            .collect();
        assert_eq!(keys, [(2, 3), (3, 4)]);
        assert_eq!(format!("{:?}", catalog.signing_keys()[0].secret), "Secret");
    }
}
