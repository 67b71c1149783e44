//! Playback: signed grants, their signing keys, and render priority hints from viewers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api_types::playback::{FrameHint, Grant, SigningKey};
use api_types::problem::Problem;
use axum::extract::{Extension, State};
use axum::http::StatusCode;
use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::playback::{AddKey, DeliveryCommand, RequestUnit, Secret};
use catalog::render::generation::{Generation, Stage, UnitState};
use catalog::{Catalog, Command};
use coordinator::raft::{self};
use node_auth::signed_url::grant::{self, Holder, Key, Refusal, Scheme};
pub use node_auth::signed_url::key_derivation::{Announced, Options};
use node_base::authority;
use node_base::runtime::spawn;
use parking_lot::Mutex;
use protocol::id::{GenerationId, ReviewLinkId, VideoId};
use protocol::job::Unit;
use protocol::time::{Span, Timestamp};
use serde::Deserialize;
use tracing::warn;

use super::hls_audio_sync;
use super::on_demand::{self, Client};
use crate::access::audit_log;
use crate::access::authenticate::Identity;
use crate::error::Error;
use crate::server::extract::{Id, Json, Query};
use crate::server::local_client::Local;
use crate::state::Api;
use crate::storage::last_use;
use crate::view;

/// Minimum interval between priority hints for one video, since its viewers wait for roughly the
/// same frames.
const HINT_INTERVAL: Duration = Duration::from_secs(5);

/// Number of videos whose last hint is remembered.
const HINTS_MAX: usize = 256;

fn keys(catalog: &Catalog) -> impl DoubleEndedIterator<Item = Key<'_>> {
    let keys = catalog.signing_keys().iter();
    keys.map(|key| Key {
        id: key.id,
        secret: &key.secret.0,
    })
}

/// How long a CDN or a cache can serve a video without asking a node. With the rounding of
/// expiries, access ends there within ten minutes.
const UNCHECKED_LIFE: Span = Span::from_secs(8 * 60);

/// What a grant is issued for.
struct Terms {
    video: VideoId,
    holder: Option<Holder>,
    life: Span,
    ends_at: Option<Timestamp>,
    /// Whether the player bypasses the CDN.
    is_direct: bool,
}

/// Signs a grant, whose `hls_url` is left empty. Returns `None` if there is no signing key yet.
fn issue(api: &Api, catalog: &Catalog, terms: &Terms, now: Timestamp) -> Option<Grant> {
    let key = keys(catalog).next_back()?;
    let scheme = api.delivery.read().scheme;
    let cdn = api.live.location().base_url(catalog, terms.video);
    let base = if terms.is_direct { "" } else { cdn };

    // A CDN can't tell whether a holder still has access, so its viewers share a short grant.
    let is_for_cdn = !terms.is_direct && (!base.is_empty() || scheme == Scheme::NginxMd5);
    let (holder, life) = if is_for_cdn {
        (None, terms.life.min(UNCHECKED_LIFE))
    } else {
        let holder = terms.holder.filter(|_| catalog.level().binds_grants());
        (holder, terms.life)
    };

    let expires_at = grant::expiry(now, life);
    let expires_at = terms.ends_at.map_or(expires_at, |end| end.min(expires_at));
    let grant = grant::sign_for(holder, scheme, key, terms.video, expires_at);
    Some(Grant {
        hls_url: None,
        prefix: format!("{base}/hls/s/{grant}/"),
        expires_at,
        renew_at: now + Span::from_millis(expires_at.since(now).as_millis() / 2),
    })
}

/// A playback grant for a guest.
pub(crate) struct GuestGrant {
    prefix: String,
    pub(crate) renew_at: Timestamp,
}

impl GuestGrant {
    /// Rewrites `url`, which begins with `/hls/`, to use this grant.
    pub(crate) fn url(&self, url: &str) -> String {
        let name = url.strip_prefix("/hls/").unwrap_or(url);
        format!("{}{name}", self.prefix)
    }
}

/// Issues a grant that expires no later than the review link. Returns `None` if playback is public
/// or there is no signing key yet.
pub(crate) fn for_guests(
    api: &Api,
    catalog: &Catalog,
    link: ReviewLinkId,
    video: VideoId,
    now: Timestamp,
    ends_at: Option<Timestamp>,
) -> Option<GuestGrant> {
    if !catalog.is_playback_private() {
        return None;
    }
    let terms = Terms {
        video,
        holder: Some(Holder::ReviewLink(link)),
        life: UNCHECKED_LIFE,
        ends_at,
        is_direct: false,
    };
    let Grant {
        prefix, renew_at, ..
    } = issue(api, catalog, &terms, now)?;
    Some(GuestGrant { prefix, renew_at })
}

/// Verifies that `grant` is currently valid for `video`. Returns how long a response can be cached.
pub(crate) fn check(api: &Api, grant: &str, video: VideoId) -> Result<Span, Error> {
    let (now, cluster_time) = (api.catalog.time_of_day(), api.catalog.now());
    let is_stale = api.out_of_contact.read() > api.stale_for;
    api.catalog.read(|catalog| {
        // Also accept the next key, because the node that signed the grant may already use it.
        let options = api.delivery.read();
        let announced = options.announced(catalog);
        let keys = keys(catalog).chain(announced.as_ref().map(Announced::key));
        let verified = grant::verify(options.scheme, keys, grant, video, now);
        let (expires, holder) = verified.map_err(Error::grant_refused)?;

        if is_stale && catalog.has_users() {
            return Err(Error::out_of_contact());
        }
        if holder.is_some_and(|holder| !can_watch(catalog, holder, video, cluster_time)) {
            return Err(Error::grant_refused(Refusal::Revoked));
        }
        Ok(expires.since(now).min(UNCHECKED_LIFE))
    })
}

fn can_watch(catalog: &Catalog, holder: Holder, video: VideoId, now: Timestamp) -> bool {
    match holder {
        Holder::Secret(prefix) => catalog
            .authenticate_prefix(prefix, now)
            .zip(catalog.video(video))
            .is_some_and(|(account, video)| {
                let permissions = catalog.permissions(&account);
                catalog.permits(&permissions, Permission::Watch, video.project)
            }),
        Holder::ReviewLink(id) => catalog
            .open_review_link(id, now)
            .is_some_and(|link| catalog.shares_video(link, video)),
    }
}

/// Selects where a video is played from.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct GrantQuery {
    /// Play from the node instead of the CDN. Use this for a player that can't renew its grant,
    /// because a grant for a CDN lasts only about eight minutes.
    #[serde(default)]
    direct: bool,
}

/// Issue a playback grant for a video
///
/// One grant covers all of the video's playlists, segments, stills and subclips. Request a new one
/// after `renew_at`, and continue with the new prefix. A grant stops working when the session or
/// token that requested it loses access to the video.
#[utoipa::path(post, path = "/api/v1/videos/{id}/grant", tag = "videos",
    params(("id" = VideoId, Path), GrantQuery),
    responses((status = 200, body = Grant), (status = 404, body = Problem), (status = 409, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn give(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
    Extension(identity): Extension<Identity>,
    Query(GrantQuery { direct }): Query<GrantQuery>,
) -> Result<Json<Grant>, Error> {
    let now = api.catalog.time_of_day();
    last_use::opened(&api, [id]);
    let terms = Terms {
        video: id,
        holder: identity.secret.map(Holder::of_secret),
        life: api.delivery.read().life,
        ends_at: None,
        is_direct: direct,
    };
    api.catalog.read(|catalog| {
        let video = catalog
            .video(id)
            .ok_or_else(|| Error::video_not_found(id))?;
        if !catalog.is_playback_private() {
            return Err(Error::playback_public());
        }
        let grant = issue(&api, catalog, &terms, now).ok_or_else(Error::no_signing_key)?;
        let hls_url = view::plays(catalog, video).map(|generation| {
            let url = hls_audio_sync::master_url(catalog, id, generation);
            let name = url.strip_prefix("/hls/").unwrap_or(&url);
            format!("{}{name}", grant.prefix)
        });
        Ok(Json(Grant { hls_url, ..grant }))
    })
}

fn listed(catalog: &Catalog, options: Options) -> Vec<SigningKey> {
    let keys = catalog.signing_keys();
    let newest = keys.last().map(|key| key.id);
    let added = keys.iter().map(|key| SigningKey {
        id: key.id,
        secret: grant::secret_text(&key.secret.0),
        added_at: key.added_at,
        signs: Some(key.id) == newest,
        announced: false,
    });
    let announced = options.announced(catalog).map(|key| SigningKey {
        id: key.id,
        secret: grant::secret_text(&key.secret.0),
        added_at: key.signs_from,
        signs: false,
        announced: true,
    });
    added.chain(announced).collect()
}

/// List the signing keys of playback grants
///
/// The response contains the secrets, so that a CDN can verify grants. It is therefore only
/// available from the local machine. The last key is announced in advance and starts signing at
/// `added_at`. Only voters know that key.
#[utoipa::path(get, path = "/api/v1/delivery/keys", tag = "nodes",
    responses((status = 200, body = Vec<SigningKey>), (status = 403, body = Problem)))]
pub(crate) async fn list_keys(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
) -> Result<Json<Vec<SigningKey>>, Error> {
    // Write the audit log in the background, so that a CDN gets its keys even while the cluster
    // cannot commit changes.
    let task_api = api.clone();
    spawn(async move {
        if let Err(error) = audit_log::record(&task_api, caller, AuditCommand::Keys).await {
            warn!(
                error = error.detail(),
                "cannot record access to the signing keys in the audit log"
            );
        }
    });
    let keys = api
        .catalog
        .read(|catalog| listed(catalog, api.delivery.read()));
    Ok(Json(keys))
}

/// Selects the next signing key.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct RotateQuery {
    /// Use the announced key, which a CDN may have already, instead of a new random one.
    #[serde(default)]
    announced: bool,
}

/// Rotate the signing key
///
/// Grants signed with the previous key stay valid; those signed with older keys don't. Rotating
/// twice therefore revokes all grants.
#[utoipa::path(post, path = "/api/v1/delivery/keys", tag = "nodes", params(RotateQuery),
    responses((status = 200, body = Vec<SigningKey>), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn add_key(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Query(RotateQuery { announced }): Query<RotateQuery>,
) -> Result<Json<Vec<SigningKey>>, Error> {
    let newest = |catalog: &Catalog| catalog.signing_keys().last().map_or(0, |key| key.id);
    let (after, next) = api
        .catalog
        .read(|catalog| (newest(catalog), api.delivery.read().announced(catalog)));
    let secret = if announced {
        next.ok_or_else(Error::no_announced_key)?.secret
    } else {
        let secret = authority::random_secret();
        Secret(secret.map_err(|error| Error::internal("generate a key", &error))?)
    };
    let command = DeliveryCommand::AddKey(AddKey { after, secret });
    api.catalog
        .propose(caller, Command::Delivery(command))
        .await?;
    let keys = api
        .catalog
        .read(|catalog| listed(catalog, api.delivery.read()));
    Ok(Json(keys))
}

/// Prioritise the frame that a viewer is waiting for
///
/// While the video is being rendered, the piece that contains this frame gets priority for one
/// minute. If the video is rendered on demand, the audio at this frame is rendered at once. This is
/// a hint: it may be ignored, and repeating it is harmless.
#[utoipa::path(post, path = "/api/v1/videos/{id}/want", operation_id = "want", tag = "videos",
    params(("id" = VideoId, Path)), request_body = FrameHint,
    responses((status = 202), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn prioritise_frame(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
    client: Client,
    Json(FrameHint { frame }): Json<FrameHint>,
) -> Result<StatusCode, Error> {
    let (building, active) = api.catalog.read(|catalog| {
        let video = catalog
            .video(id)
            .ok_or_else(|| Error::video_not_found(id))?;
        let building = video.building.and_then(|id| catalog.generation(id));
        let active = view::on_demand_generation(catalog, video);
        Ok::<_, Error>((building.map(Arc::clone), active.map(Arc::clone)))
    })?;
    if let Some(generation) = active {
        on_demand::prioritise_frame(&api, &generation, frame, client);
    }
    if let Some(generation) = building {
        prioritise_piece(&api, &generation, |pieces| {
            pieces.position(|piece| piece.end > frame)
        });
    }
    Ok(StatusCode::ACCEPTED)
}

/// Prioritises the next missing piece when a viewer gets close to the end of the rendered part.
pub(crate) fn watching(api: &Api, generation: &Generation) {
    prioritise_piece(api, generation, |_| None);
}

/// Raises the priority of the piece that `find` selects, or else of the first missing one. Runs in
/// the background, so that no viewer waits for the catalogue.
fn prioritise_piece<'a>(
    api: &Api,
    generation: &'a Generation,
    find: impl FnOnce(&mut std::slice::Iter<'a, protocol::media::FrameRange>) -> Option<usize>,
) {
    let requested = find(&mut generation.pieces.iter());
    let first = requested.unwrap_or(0);
    let count = generation.pieces.len();
    // Find the first piece that is not rendered yet, starting at the requested one.
    let waiting = (first..count).find_map(|number| {
        let unit = Unit::Piece(u32::try_from(number).ok()?);
        (generation.units.get(&unit) == Some(&UnitState::Pending)).then_some(unit)
    });
    let Some(unit) = waiting.filter(|_| generation.stage == Stage::Building) else {
        return;
    };
    if !api
        .transient
        .hint_times
        .try_acquire(generation.id, requested.is_some())
    {
        return;
    }
    let (catalog, id) = (api.catalog.clone(), generation.id);
    spawn(async move {
        let command = DeliveryCommand::RequestUnit(RequestUnit {
            generation: id,
            unit,
        });
        match catalog
            .propose(Caller::Node, Command::Delivery(command))
            .await
        {
            Ok(_) | Err(raft::Error::Rejected(catalog::Rejection::WrongState { .. })) => {}
            Err(error) => {
                tracing::debug!(generation = %id, %error, "a priority hint was not stored");
            }
        }
    });
}

/// When a hint was last proposed for each video.
#[derive(Debug, Clone, Default)]
pub(crate) struct HintTimes(Arc<Mutex<BTreeMap<(GenerationId, bool), Instant>>>);

impl HintTimes {
    /// Whether the rate limit allows another hint now. Seeks and playback are limited separately.
    fn try_acquire(&self, generation: GenerationId, seek: bool) -> bool {
        let now = Instant::now();
        let mut last = self.0.lock();
        last.retain(|_, at| now.duration_since(*at) < HINT_INTERVAL);
        if last.len() >= HINTS_MAX || last.contains_key(&(generation, seek)) {
            return false;
        }
        last.insert((generation, seek), now);
        true
    }
}

/// Caps the `max-age` in `cache_control` at `left`, which [`check`] returns.
pub(crate) fn cap_max_age(cache_control: &str, left: Span) -> String {
    let left_s = left.as_millis() / 1000;
    let directives = cache_control.split(',').map(str::trim);
    let life_s = directives
        .clone()
        .find_map(|one| one.strip_prefix("max-age=")?.parse().ok());
    let life_s: u64 = life_s.unwrap_or(0);
    if life_s <= left_s && !cache_control.contains("stale-") {
        return cache_control.to_owned();
    }
    // No `stale-*` directives: they would allow caches to outlive the grant.
    format!("public, max-age={}", life_s.min(left_s))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn caching_ends_with_the_grant() {
        let check = |text, left_s| cap_max_age(text, Span::from_secs(left_s));
        let year = "public, max-age=31536000, immutable";
        assert_eq!(check(year, 3600), "public, max-age=3600");
        assert_eq!(check(year, 40_000_000), year);
        let list = "public, max-age=3600, stale-while-revalidate=86400";
        assert_eq!(check(list, 7200), "public, max-age=3600");
        assert_eq!(check(list, 60), "public, max-age=60");
        assert_eq!(check("public, max-age=1", 60), "public, max-age=1");
        assert_eq!(check("max-age=1", 0), "public, max-age=0");
    }

    #[tokio::test]
    async fn hints_are_rate_limited_by_kind() {
        let hint_times = HintTimes::default();
        let id = GenerationId::derived(Timestamp::from_millis(1), 1, 1);
        assert!(hint_times.try_acquire(id, false) && hint_times.try_acquire(id, true));
        assert!(!hint_times.try_acquire(id, false) && !hint_times.try_acquire(id, true));
    }
}
