//! Checks that the store supports all operations that nodes need, and suggests fixes.
//!
//! Each run writes to its own folder below `check/` and deletes it afterwards. The sweep removes
//! objects left by an interrupted run.

mod archive;
mod browser;
mod operations;
mod report;

use std::path::Path;
use std::time::Instant;

use node_base::authority::Identity;
use node_base::config;
use protocol::id::ClusterId;
use uuid::Uuid;

pub use self::archive::archives;
use self::report::Finding;
pub use self::report::{Outcome, Report, Step};
use super::{Environment, Headers, Origin};

/// Folder in the origin for the test objects.
pub const FOLDER: &str = "check";

/// Headers of the test objects. They are the same as for segments, which are cached for a year.
const HEADERS: Headers = Headers {
    content_type: "video/mp4",
    cache_control: "public, max-age=31536000, immutable",
};

/// Checks the store that `section` describes. `web_origin` is the web UI's origin, for the CORS
/// checks.
pub async fn run(
    section: &config::Origin,
    data_dir: &Path,
    environment: Environment<'_>,
    web_origin: &str,
) -> Report {
    let began = Instant::now();
    match Origin::from_section(section, data_dir, environment) {
        Ok(origin) => Box::pin(run_on(origin, section, data_dir, environment, web_origin)).await,
        Err(error) => {
            let mut report = empty_report(&section.url);
            report.add("settings", began, Finding::from(error));
            report
        }
    }
}

fn empty_report(url: &str) -> Report {
    Report {
        url: url.to_owned(),
        steps: Vec::new(),
        class: None,
    }
}

/// Like [`run`], for a store that is already open.
pub async fn run_on(
    origin: Origin,
    section: &config::Origin,
    data_dir: &Path,
    environment: Environment<'_>,
    web_origin: &str,
) -> Report {
    let mut report = empty_report(origin.url());
    let began = Instant::now();
    if let Some(finding) = bucket_in_endpoint(section) {
        report.add("settings", began, finding);
        return report;
    }
    let settings = Finding::ok(settings(section, &origin));
    report.add("settings", began, settings);
    let check = Check {
        folder: format!("{FOLDER}/{}", Uuid::now_v7()),
        origin,
        cluster: existing_cluster(data_dir),
        web_origin: web_origin.to_owned(),
    };
    let began = Instant::now();
    let mut put = check.put().await;
    let reached = put.outcome != Outcome::Failed;
    if !reached
        && !check.origin.is_forwarded()
        && let Some(remedy) = check.other_style(section, environment).await
    {
        put.remedy = Some(remedy);
    }
    report.add("put", began, put);
    if !reached {
        return report;
    }
    macro_rules! run_checks {
        ($($name:ident),+) => {$(
            let began = Instant::now();
            let finding = check.$name().await.unwrap_or_else(Finding::from);
            report.add(stringify!($name), began, finding);
        )+};
    }
    run_checks!(
        mark,
        look,
        read,
        range,
        list,
        headers,
        create_once,
        stale_update,
        multipart,
        abort,
        unfinished,
        clock,
        public,
        cors_preflight,
        cors_get,
        delete,
        delete_missing,
        versions
    );
    check.clean_up().await;
    report
}

/// Detects an endpoint that ends in the bucket's name. Objects would be written to a folder of that
/// name, where they can be neither listed nor deleted.
fn bucket_in_endpoint(section: &config::Origin) -> Option<Finding> {
    let bucket = match section.store().ok()? {
        config::Store::S3(s3) => s3.bucket,
        config::Store::Gcs { bucket, .. } => bucket,
        _ => return None,
    };
    let (server, last) = section.endpoint.trim_end_matches('/').rsplit_once('/')?;
    // In `http://films`, the last part is the host.
    (last == bucket && !server.ends_with('/')).then(|| {
        Finding::failed(
            format!("the endpoint includes the bucket name {bucket:?}"),
            format!("remove the bucket name: set endpoint = {server:?} in [origin]"),
        )
    })
}

/// The cluster of the node in `data_dir`, unless it has never been started and so has no marker.
pub fn existing_cluster(data_dir: &Path) -> Option<ClusterId> {
    let identity = Identity::load(&data_dir.join("tls")).ok()??;
    let has_started = !identity.is_founder() || data_dir.join("raft").exists();
    has_started.then(|| identity.cluster())
}

/// Summary of the configuration.
fn settings(section: &config::Origin, origin: &Origin) -> String {
    if origin.is_forwarded() {
        return format!("this node uses it through {}", section.nodes.join(", "));
    }
    match section.store() {
        Ok(config::Store::S3(s3)) => format!(
            "{}, bucket {}, {}, region {}, {}-style addressing, conditional puts {}",
            s3.provider,
            s3.bucket,
            s3.endpoint()
                .as_deref()
                .unwrap_or("the provider's default endpoint"),
            s3.region.as_deref().unwrap_or("from the environment"),
            if s3.host_style { "host" } else { "path" },
            if s3.conditional_put { "on" } else { "off" },
        ),
        Ok(config::Store::Gcs { bucket, .. }) => format!("Google Cloud Storage, bucket {bucket}"),
        Ok(config::Store::Azure { container, .. }) => format!("Azure, container {container}"),
        _ => match &origin.inner.folder {
            Some(mount) => format!("folder {}", mount.path().display()),
            None => origin.url().to_owned(),
        },
    }
}

/// State shared by all checks.
struct Check {
    /// Prefix of the test objects.
    folder: String,
    origin: Origin,
    /// The cluster whose marker the origin should have.
    cluster: Option<ClusterId>,
    /// The web UI's origin, for the CORS checks.
    web_origin: String,
}

#[cfg(test)]
mod tests;
