//! Serves the address and certificate authority of the QUIC endpoint.
//!
//! For clients that are configured with an HTTP address only.

use api_types::upload::quic::Quic;
use axum::Router;
use axum::extract::State;
use axum::http::header;
use axum::response::IntoResponse;
use node_base::runtime::Reading;

use crate::route::Idempotency::Safe;
use crate::route::RouteAccess::Account;
use crate::route::{self, Route, route};
use crate::server::extract::Json;

pub(crate) fn routes() -> Vec<Route<Reading<Quic>>> {
    vec![route!(quic, Account, Safe)]
}

/// Serves `GET /api/v1/quic`.
pub fn router(quic: Reading<Quic>) -> Router {
    route::router(routes(), "").with_state(quic)
}

/// Get the port and certificate authority for uploads and downloads over QUIC
#[utoipa::path(get, path = "/api/v1/quic", tag = "uploads", responses((status = 200, body = Quic)))]
async fn quic(State(quic): State<Reading<Quic>>) -> impl IntoResponse {
    ([(header::CACHE_CONTROL, "no-store")], Json(quic.read()))
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::http::{Request, StatusCode};
    use http_body_util::BodyExt;
    use tower::ServiceExt;

    use super::*;

    #[tokio::test]
    async fn the_answer_has_the_port_and_the_authority() {
        let quic = || Quic {
            port: 7443,
            listens_on: None,
            server_name: protocol::cluster::alpn::SERVER_NAME.to_owned(),
            authority_pem: "pem".to_owned(),
            node: Some("alpha".to_owned()),
            ..Quic::default()
        };
        let request = Request::get("/api/v1/quic").body(Body::empty()).unwrap();
        let response = router(Reading::new(quic)).oneshot(request).await.unwrap();
        assert_eq!(response.status(), StatusCode::OK);
        let body = response.into_body().collect().await.unwrap().to_bytes();
        assert_eq!(serde_json::from_slice::<Quic>(&body).unwrap(), quic());
    }
}
