//! Serves `/api/v1/cluster/backup`: the catalogue as one file.
//!
//! The file contains the signing keys of private playback, so only the local machine may download
//! it.

use std::fs::File;
use std::io::{self, Seek};
use std::path::Path;

use api_types::CHECKSUM_HEADER;
use api_types::problem::Problem;
use axum::body::Body;
use axum::extract::{Query, State};
use axum::http::{HeaderName, header};
use axum::response::{IntoResponse, Response};
use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::Caller;
use coordinator::raft::Backup;
use futures::TryStreamExt;
use node_base::runtime::{now, try_blocking};
use node_cluster::totp_secrets;
use node_telemetry::metrics;
use protocol::id::BlobHash;
use tokio_util::io::ReaderStream;

use crate::access::audit_log;
use crate::error::Error;
use crate::server::local_client::Local;
use crate::state::Api;

/// Read buffer size.
const READ_BYTES: usize = 256 << 10;

/// Query parameters.
#[derive(Debug, serde::Deserialize, utoipa::IntoParams)]
pub(crate) struct BackupQuery {
    /// Back up this node's copy even if the cluster has no leader. It may lack recent changes.
    #[serde(default)]
    without_leader: bool,
}

/// Download a backup of the catalogue
///
/// The header `Reelmesh-Blake3` has the BLAKE3 hash of the file.
#[utoipa::path(get, path = "/api/v1/cluster/backup", tag = "nodes", params(BackupQuery),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 403, body = Problem),
        (status = 503, body = Problem)))]
pub(crate) async fn backup(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Query(query): Query<BackupQuery>,
) -> Result<Response, Error> {
    // The backup includes every change that was acknowledged before the request.
    if !query.without_leader {
        api.catalog.linearize().await?;
        audit_log::record(&api, caller, AuditCommand::Backup).await?;
    }
    let failed = |error: &dyn std::fmt::Display| Error::internal("write the backup", error);
    let written = try_blocking(move || {
        let backup = totp_secrets::Store::new(&api.data_dir).backup(&api.catalog);
        write(&backup, &api.data_dir)
    });
    let written = written.await.map_err(|error| failed(&error))?;
    let (file, size_bytes, checksum) = written.map_err(|error| failed(&error))?;
    let stream = ReaderStream::with_capacity(tokio::fs::File::from_std(file), READ_BYTES);
    let mut left_bytes = size_bytes;
    let stream = stream.inspect_ok(move |part| {
        left_bytes = left_bytes.saturating_sub(part.len() as u64);
        // Only a complete download counts as a backup.
        if left_bytes == 0 {
            metrics::backed_up(now());
        }
    });
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
        (header::CONTENT_LENGTH, size_bytes.to_string()),
        (header::CACHE_CONTROL, "no-store".to_owned()),
        (HeaderName::from_static(CHECKSUM_HEADER), checksum),
    ];
    Ok((headers, Body::from_stream(stream)).into_response())
}

/// Writes `backup` to a temporary file in `folder`. Returns the file, its size and its checksum.
fn write(backup: &Backup, folder: &Path) -> io::Result<(File, u64, String)> {
    // An unnamed file disappears even if the process is killed.
    let mut file = tempfile::tempfile_in(folder)?;
    backup.write(&file)?;
    file.rewind()?;
    let checksum = BlobHash::of_reader(&mut file)?;
    file.rewind()?;
    let size_bytes = file.metadata()?.len();
    Ok((file, size_bytes, checksum.to_string()))
}
