//! Implements the `wait` parameter, which holds a request until a render has finished.
//!
//! A handler responds at once, and marks its response with a [`Hold`]. The middleware then waits
//! and runs the request again, so that the client's token and permissions are checked again too.

use std::time::Duration;

use axum::Extension;
use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderName, HeaderValue, Method};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use catalog::Catalog;
use catalog::editing::file::{self, Reference};
use catalog::library::video::Status;
use catalog::render::generation::Stage;
use protocol::id::{GenerationId, VideoId};
use serde::Deserialize;

use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;
use crate::view;
use crate::view::file::Files;

/// Maximum value of `wait`. The generated proxy configurations allow twice as long.
const WAIT_MAX_SECONDS: u64 = 600;

/// Maximum number of held requests. With the event streams, they leave a quarter of a node's
/// connections to other requests.
pub(crate) const HELD_MAX: usize = 2000;

/// Shortest time between two checks, because a busy catalogue changes all the time.
const CHECK_EVERY: Duration = Duration::from_millis(100);

/// Marks a response whose render has not finished.
const PENDING: HeaderName = HeaderName::from_static("reelmesh-pending");

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Wait {
    /// Wait up to this many seconds, at most 600, until the render is ready or has failed. If it
    /// hasn't finished by then, the response has the header `Reelmesh-Pending: true`.
    wait: Option<u64>,
}

/// What a request waits for.
#[derive(Debug, Clone)]
pub(crate) enum Subject {
    Video(VideoId),
    File(Reference),
    /// Any `count` of these pulled files.
    Pull {
        files: Vec<GenerationId>,
        count: usize,
    },
}

/// Response extension: the render has not finished, and the client wants to wait for it.
#[derive(Debug, Clone)]
pub(crate) struct Hold {
    pub(crate) subject: Subject,
    pub(crate) limit: Duration,
    /// The body of the request. The middleware can't keep it, because it runs before authentication.
    pub(crate) body: Bytes,
}

/// The response of a handler that has the parameter [`Wait`].
pub(crate) type Held<T> = (Option<Extension<Hold>>, Json<T>);

impl Wait {
    /// Call this before reading the body of the response, so that an unmarked one is never stale.
    pub(crate) fn hold(
        &self,
        api: &Api,
        subject: Subject,
    ) -> Result<Option<Extension<Hold>>, Error> {
        let Some(seconds) = self.wait else {
            return Ok(None);
        };
        if seconds > WAIT_MAX_SECONDS {
            let detail = format!("`wait` can be at most {WAIT_MAX_SECONDS} seconds.");
            return Err(Error::bad_query(detail));
        }
        let limit = Duration::from_secs(seconds);
        let is_pending = api.catalog.read(|catalog| subject.is_pending(catalog));
        Ok(is_pending.then_some(Extension(Hold {
            subject,
            limit,
            body: Bytes::new(),
        })))
    }
}

impl Subject {
    /// An object that has been deleted is not pending.
    fn is_pending(&self, catalog: &Catalog) -> bool {
        match *self {
            Self::Video(id) => {
                let file = catalog.video(catalog.merged_into(id).unwrap_or(id));
                file.is_some_and(|file| {
                    let video = view::owner(catalog, file).unwrap_or(file);
                    !matches!(video.status, Status::Ready | Status::Failed | Status::Kept)
                        || video.is_joining()
                        || video.is_grading()
                        || catalog.is_updating(video)
                })
            }
            Self::File(reference) => {
                Files::of(catalog, reference).is_some_and(|files| files.status().is_pending())
            }
            Self::Pull { ref files, count } => {
                let has_finished = |id: &&GenerationId| {
                    let file = catalog.generation(**id);
                    let file = file.filter(|it| it.stage != Stage::Retired);
                    !matches!(
                        file.map(|it| catalog.status_of_file(it)),
                        Some(file::Status::Queued | file::Status::Rendering)
                    )
                };
                files.iter().filter(has_finished).count() < count
            }
        }
    }
}

/// Middleware that runs before authentication.
pub(crate) async fn hold(State(api): State<Api>, request: Request, next: Next) -> Response {
    let can_wait = match *request.method() {
        Method::GET => request.uri().query().is_some_and(|it| it.contains("wait=")),
        Method::POST => request.uri().path().ends_with("/pulls"),
        _ => false,
    };
    if !can_wait {
        return next.run(request).await;
    }

    let (parts, body) = request.into_parts();
    let request = |body: Body| Request::from_parts(parts.clone(), body);
    let mut response = next.clone().run(request(body)).await;
    let hold = response.extensions().get::<Hold>().cloned();
    if let Some(Hold {
        subject,
        limit,
        body,
    }) = hold.filter(|hold| !hold.limit.is_zero())
    {
        let Ok(_slot) = api.transient.held_requests.try_acquire() else {
            return Error::too_many_connections().into_response();
        };
        tokio::select! {
            () = finished(&api, &subject) => {}
            () = tokio::time::sleep(limit) => {}
            () = api.transient.events.stopped() => {}
        }
        response = next.run(request(body.into())).await;
    }
    if response.extensions().get::<Hold>().is_some() {
        let value = HeaderValue::from_static("true");
        response.headers_mut().insert(PENDING, value);
    }
    response
}

async fn finished(api: &Api, subject: &Subject) {
    let mut changes = api.catalog.changes();
    while api.catalog.read(|catalog| subject.is_pending(catalog)) {
        tokio::time::sleep(CHECK_EVERY).await;
        if changes.changed().await.is_err() {
            return;
        }
    }
}
