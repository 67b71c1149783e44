//! Checks of `reelmesh doctor` on the machine of a node, whether or not the node is running.

mod backups;
mod gpu_report;
mod key_files;
mod rendering;
mod speech;

use std::convert::identity;
use std::io::Write as _;
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use node_auth::oidc;
use node_base::config;
use node_base::config::Config;
use node_base::join_secret::{self, JoinSecret};
use node_ingest::in_place;
use node_publish::folder_delivery;
use node_storage::folders::access;
use node_storage::mount::Mount;
use node_storage::origin::check;
use node_storage::origin::check::{Outcome, Step};
use protocol::cluster::readiness::Readiness;

pub(crate) use self::gpu_report::GpuReport;

/// A disk sync that takes longer than this counts as slow, because it delays every upload.
const SLOW_SYNC: Duration = Duration::from_millis(100);

/// Time limit for each check that touches a folder.
const MOUNT_TIMEOUT: Duration = Duration::from_secs(10);

/// Number of writes to time.
const SYNCS: u32 = 8;

/// Runs all checks, and passes each result to `tell` as it is known. Leaves nothing on the disk.
///
/// `readiness` is the node's `/readyz`, or `None` if the node is not running.
pub(crate) async fn examine(
    config: &Config,
    node: &config::Node,
    environment: node_storage::origin::Environment<'_>,
    readiness: Option<&Readiness>,
    mut tell: impl FnMut(Step),
) {
    let runs = readiness.is_some();
    let disabled_gpus = readiness.map(|it| it.disabled_gpus.as_slice());
    let mut folders = match super::origin::section(config, node).store() {
        Ok(config::Store::Folder(path)) => vec![node.data_dir.join(path)],
        _ => Vec::new(),
    };
    folders.push(node.data_dir.clone());
    let mut created = Vec::new();
    for folder in &folders {
        created.extend(on_mount(folder, missing).await.unwrap_or_default());
    }
    let mut timed = |name, began: Instant, (outcome, seen, remedy): CheckResult| {
        tell(Step {
            name,
            outcome,
            seen,
            remedy,
            took_ms: u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX),
        });
    };
    for one in config.warnings() {
        timed("config", Instant::now(), warning(one.problem, one.remedy));
    }
    timed("http_port", Instant::now(), tcp(node.http, runs));
    timed("quic_port", Instant::now(), udp(node.quic, runs));
    let began = Instant::now();
    let data = on_mount(&node.data_dir, folder).await;
    let is_responding = data.is_ok();
    let problems = on_mount(&node.data_dir, access::check).await;
    let problems = problems.unwrap_or_default();
    // A problem of a subfolder is the more useful result.
    if problems.is_empty() {
        timed("data_folder", began, data.unwrap_or_else(identity));
    }
    for problem in problems {
        timed("data_folder", began, failed(problem.text, problem.remedy));
    }
    if is_responding {
        let (began, own) = (Instant::now(), config.clone());
        let seen = check_mount(&node.data_dir, move |path| disk(path, &own)).await;
        timed("disk", began, seen);
        let began = Instant::now();
        timed("fsync", began, check_mount(&node.data_dir, sync).await);
        let (began, own, role) = (Instant::now(), config.clone(), node.role);
        let seen = check_mount(&node.data_dir, move |path| keys(path, &own, role)).await;
        timed("keys", began, seen);
        if let Some(path) = config.cluster.join_secret_path() {
            let (began, role, data_dir) = (Instant::now(), node.role, node.data_dir.clone());
            let seen = check_mount(&path, move |path| {
                secret_file(path, role, has_joined(&data_dir))
            })
            .await;
            timed("join_secret", began, seen);
        }
        // A running node reports them as an alert.
        if !runs && let Ok(Some(seen)) = on_mount(&node.data_dir, found_originals).await {
            timed("originals", Instant::now(), seen);
        }
        if node.has_catalogue() {
            let began = Instant::now();
            for seen in backups::check(config, node, environment).await {
                timed("backups", began, seen);
            }
        }
    }
    for each in &config.delivery_folders {
        if each.is_on(node) {
            let began = Instant::now();
            let seen = check_mount(&each.path, delivery).await;
            timed("delivery_folder", began, seen);
        }
    }
    for each in config.in_place.iter().filter(|each| each.is_on(node)) {
        let began = Instant::now();
        if let Some(seen) = storage(each, &node.data_dir, environment).await {
            timed("in_place", began, seen);
        }
    }
    if let Some(provider) = oidc::Provider::new(config.oidc.clone()) {
        let began = Instant::now();
        let public = config.http.public_url.as_ref();
        let page = public.map(|url| url.as_str().to_owned());
        let page = page.or_else(|| node.page_url());
        timed("oidc", began, identity_provider(&provider, page).await);
    }
    if config.mail.address().is_some() {
        let began = Instant::now();
        let mailer = super::start::notify::mailer(config, environment);
        timed("mail", began, mail(&config.mail.server, mailer).await);
    }
    let began = Instant::now();
    let (encoders, others) =
        rendering::check(config, node, disabled_gpus.unwrap_or_default()).await;
    timed("rendering", began, encoders);
    for (name, seen) in others {
        timed(name, Instant::now(), seen);
    }
    for step in check::archives(config, node, environment).await {
        tell(step);
    }
    let page = "https://player.example";
    let report = check_origin(config, node, environment, page).await;
    for mut step in report.steps {
        // Skip the CORS checks, which matter only if browsers read the store directly.
        // `origin check` reports them.
        if step.name.starts_with("cors") {
            continue;
        }
        if step.name == "clock" && step.outcome == Outcome::Skipped {
            continue;
        }
        step.seen = format!("origin: {}", step.seen);
        tell(step);
    }
    for folder in created {
        // Fails if the folder is not empty, which means that the node was started in the meantime.
        drop(on_mount(&folder, |path| std::fs::remove_dir(path)).await);
    }
}

/// Tests the origin. Adds the failed step `data_folder` if a first start would refuse that origin.
pub(crate) async fn check_origin(
    config: &Config,
    node: &config::Node,
    environment: node_storage::origin::Environment<'_>,
    page: &str,
) -> check::Report {
    let data_dir = &node.data_dir;
    let mut report = Box::pin(super::origin::check(config, node, environment, page)).await;
    let has_keys = on_mount(data_dir, |path| path.join("tls").try_exists()).await;
    if report.failures() == 0
        && config.nodes.len() == 1
        && matches!(has_keys, Ok(Ok(false)))
        && let Err(error) =
            Box::pin(super::identity::check_storage_is_unused(config, data_dir)).await
    {
        report.steps.push(Step {
            name: "data_folder",
            outcome: Outcome::Failed,
            seen: format!("`reelmesh serve` refuses to start: {error:#}"),
            remedy: None,
            took_ms: 0,
        });
    }
    report
}

/// Runs `work` on a path whose mount may hang. The error is the result of a check that timed out.
async fn on_mount<T: Send + 'static>(
    path: &Path,
    work: impl FnOnce(&Path) -> T + Send + 'static,
) -> Result<T, CheckResult> {
    let (mount, own) = (Mount::new(path), path.to_owned());
    let done = mount.run(MOUNT_TIMEOUT, move || work(&own)).await;
    done.map_err(|_| {
        failed(
            format!("{} is not responding", path.display()),
            "check its mount and its file server",
        )
    })
}

async fn check_mount(
    path: &Path,
    check: impl FnOnce(&Path) -> CheckResult + Send + 'static,
) -> CheckResult {
    on_mount(path, check).await.unwrap_or_else(identity)
}

/// Tests the identity provider for a web UI at the URL `page`.
async fn identity_provider(provider: &oidc::Provider, page: Option<String>) -> CheckResult {
    let Some(page) = page else {
        return warning(
            "cannot test single sign-on, because the web UI's URL is not configured",
            "set public_url under [http] in cluster.toml",
        );
    };
    match provider.check(&oidc::redirect_uri(&page)).await {
        Ok(()) if provider.settings.allows_any_google_account() => warning(
            "only invited and existing users can sign in with Google, because allowed_groups is empty",
            "set groups_claim = \"hd\" and list your domain in allowed_groups under [oidc] in cluster.toml",
        ),
        Ok(()) => ok(format!(
            "users can sign in with {}",
            provider.settings.issuer
        )),
        Err(error) => failed(
            error.to_string(),
            "correct [oidc] in cluster.toml; docs/reference/single-sign-on.md describes each key",
        ),
    }
}

/// Signs in to the mail server.
async fn mail(server: &str, mailer: Option<node_notify::Mailer>) -> CheckResult {
    let Some(mailer) = mailer else {
        return failed(
            "email is disabled, because the web UI's URL is not configured and emails must link to it",
            "set public_url under [http] in cluster.toml",
        );
    };
    match mailer.check().await {
        Ok(()) => ok(format!("connected to the mail server {server}")),
        Err(error) => failed(
            format!("cannot send email through {server}: {error:#}"),
            "correct [mail] in cluster.toml; docs/reference/notifications.md describes each key",
        ),
    }
}

/// The folders that `create_dir_all` would create, the innermost first.
fn missing(path: &Path) -> Vec<PathBuf> {
    let parents = path.ancestors().filter(|path| !path.as_os_str().is_empty());
    let missing = parents.take_while(|path| !path.exists());
    missing.map(Path::to_owned).collect()
}

type CheckResult = (Outcome, String, Option<String>);

fn found_originals(data_dir: &Path) -> Option<CheckResult> {
    // The check of the data folder reports that it can't be read.
    let files = node_storage::deletion_guard::found::count(&data_dir.join("blobs"));

    (files > 0).then(|| {
        warning(
            format!("files that are not in the catalogue and were set aside: {files}"),
            "list them with `reelmesh found`, then import or purge them",
        )
    })
}

fn ok(text: impl Into<String>) -> CheckResult {
    (Outcome::Ok, text.into(), None)
}

fn failed(text: impl Into<String>, remedy: impl Into<String>) -> CheckResult {
    (Outcome::Failed, text.into(), Some(remedy.into()))
}

fn warning(text: impl Into<String>, remedy: impl Into<String>) -> CheckResult {
    (Outcome::Warning, text.into(), Some(remedy.into()))
}

fn port(
    bound: std::io::Result<()>,
    what: &str,
    key: &str,
    address: SocketAddr,
    runs: bool,
) -> CheckResult {
    match bound {
        Ok(()) if runs => warning(
            format!("the node is running, but not on {what} {address}"),
            format!(
                "unless it is waiting to join, check that it uses this configuration file, in which {key} is {address}"
            ),
        ),
        Ok(()) => ok(format!("{what} {address} is free")),
        Err(error) if error.kind() == std::io::ErrorKind::AddrInUse && runs => {
            ok(format!("the node is listening on {what} {address}"))
        }
        Err(error) => failed(
            format!("cannot listen on {what} {address}: {error}"),
            format!("stop the process that is using the port, or change {key}"),
        ),
    }
}

fn tcp(address: SocketAddr, runs: bool) -> CheckResult {
    port(
        TcpListener::bind(address).map(drop),
        "TCP",
        "node.http",
        address,
        runs,
    )
}

fn udp(address: SocketAddr, runs: bool) -> CheckResult {
    port(
        UdpSocket::bind(address).map(drop),
        "UDP",
        "node.quic",
        address,
        runs,
    )
}

/// The hint for a failed write: `otherwise`, unless the disk is full.
fn write_hint(error: &std::io::Error, otherwise: &'static str) -> &'static str {
    use std::io::ErrorKind::{QuotaExceeded, StorageFull};
    match error.kind() {
        StorageFull | QuotaExceeded => "free up disk space",
        _ => otherwise,
    }
}

fn folder(data_dir: &Path) -> CheckResult {
    let tried = std::fs::create_dir_all(data_dir).and_then(|()| {
        let file = tempfile::NamedTempFile::new_in(data_dir)?;
        std::fs::write(file.path(), b"reelmesh doctor")
    });
    match tried {
        Ok(()) => ok(format!("{} is writable", data_dir.display())),
        Err(error) => failed(
            format!("cannot write to {}: {error}", data_dir.display()),
            write_hint(
                &error,
                "run `reelmesh doctor` as root or as the user that runs the node; make that user the folder's owner, or change node.data_dir",
            ),
        ),
    }
}

fn delivery(path: &Path) -> CheckResult {
    let name = path.display();
    match folder_delivery::folder::check(path) {
        Ok(()) => ok(format!("files can be delivered to {name}")),
        Err(error) => failed(
            format!("cannot deliver files to {name}: {error}"),
            "mount the folder and give the node's user write access, or correct [[deliver]] in cluster.toml",
        ),
    }
}

fn check_readable(path: &Path) -> CheckResult {
    let name = path.display();
    match node_base::listing::has_entries(path) {
        Ok(true) => ok(format!("the files in {name} can be read")),
        Ok(false) => warning(
            format!("{name} is empty"),
            "if this is a mount point, check that the storage is mounted",
        ),
        Err(error) => failed(
            format!("cannot read {name}: {error}"),
            "mount the folder and give the node's user read access, or correct [[in_place]] in cluster.toml",
        ),
    }
}

/// Checks the folder or bucket of an `[[in_place]]` section.
async fn storage(
    section: &config::InPlace,
    data_dir: &Path,
    environment: node_storage::origin::Environment<'_>,
) -> Option<CheckResult> {
    if let Some(path) = &section.path {
        return Some(check_mount(path, check_readable).await);
    }
    // The patterns were checked when the configuration was loaded.
    let filter = section.filter().unwrap_or_default();
    Some(bucket(section.bucket.as_ref()?, &filter, data_dir, environment).await)
}

/// Lists a bucket and reports the cost of reading it.
async fn bucket(
    section: &config::Bucket,
    filter: &node_base::listing::filter::Filter,
    data_dir: &Path,
    environment: node_storage::origin::Environment<'_>,
) -> CheckResult {
    let list = async {
        let bucket = super::in_place::open_bucket(section, data_dir, environment)?;
        in_place::videos(&bucket, filter).await
    };
    let (files, requests) = match list.await {
        Ok(found) => found,
        Err(error) => {
            return failed(
                format!("cannot list {}: {}", section.url, error.reason()),
                "check `bucket` under [[in_place]] in cluster.toml, and the credentials in the node's environment",
            );
        }
    };
    let mut all = in_place::FileTotals::default();
    for state in files.values() {
        all.add(state.size_bytes);
    }
    ok(format!(
        "videos in {}: {}; listing them takes {requests} requests every 10 minutes; reading them {}",
        section.url,
        all.files,
        all.price(),
    ))
}

/// The nearest parent folder that exists.
fn existing_ancestor(path: &Path) -> &Path {
    let parents = path.ancestors().find(|path| path.is_dir());
    parents.unwrap_or_else(|| Path::new("."))
}

fn disk(data_dir: &Path, config: &Config) -> CheckResult {
    let free = match rustix::fs::statvfs(existing_ancestor(data_dir)) {
        Ok(stat) => stat.f_bavail.saturating_mul(stat.f_frsize),
        Err(error) => {
            return failed(
                format!("cannot read the free disk space: {error}"),
                "check the file system of node.data_dir",
            );
        }
    };
    let (free_mb, reserve) = (free >> 20, config.limits.disk_reserve.as_bytes());
    if free < reserve {
        return failed(
            format!("{free_mb} MiB free"),
            format!(
                "free up disk space; the node rejects uploads when less than {} (limits.disk_reserve) is free",
                config.limits.disk_reserve
            ),
        );
    }
    if free < reserve.saturating_mul(4) {
        return warning(format!("{free_mb} MiB free"), "free up disk space soon");
    }
    ok(format!("{free_mb} MiB free"))
}

fn sync(data_dir: &Path) -> CheckResult {
    let timed = || -> std::io::Result<Duration> {
        let mut file = tempfile::tempfile_in(existing_ancestor(data_dir))?;
        let began = Instant::now();
        for _ in 0..SYNCS {
            file.write_all(&[0; 4096])?;
            file.sync_data()?;
        }
        Ok(began.elapsed() / SYNCS)
    };
    match timed() {
        Ok(took) if took > SLOW_SYNC => warning(
            format!("fsync takes {} ms", took.as_millis()),
            "slow disk writes delay every upload; move node.data_dir to a faster disk",
        ),
        Ok(took) => ok(format!("fsync takes {:.1} ms", took.as_secs_f64() * 1000.0)),
        Err(error) => failed(
            format!("fsync failed: {error}"),
            write_hint(
                &error,
                "move node.data_dir to a file system that supports fsync",
            ),
        ),
    }
}

/// Checks the node's keys: they must be intact in a cluster, and readable only by their owner. They
/// are valid for a century.
fn keys(data_dir: &Path, config: &Config, role: config::Role) -> CheckResult {
    let lacks_ca_key = match key_files::problem(data_dir, role) {
        Some(failure @ (Outcome::Failed, ..)) => return failure,
        warning => warning,
    };
    if config.cluster.join_secret_path().is_some() && !has_joined(data_dir) {
        return warning(
            "this machine has not joined the cluster",
            "start the node, which joins with its join secret and logs why it can't; for a new cluster, first run `reelmesh cluster init` on one voter",
        );
    }

    let folder = data_dir.join("tls");
    let files = match std::fs::read_dir(&folder) {
        Ok(files) => files,
        Err(_) if config.nodes.len() == 1 => {
            return ok("no keys yet; the node creates them when it first starts");
        }
        Err(_) => {
            return warning(
                "this machine has not joined the cluster",
                "create a cluster with `reelmesh cluster init`, or join one with a token from `reelmesh tokens create` or with a join secret (cluster.join_secret_file)",
            );
        }
    };
    for file in files.flatten() {
        let name = file.file_name();
        let mode = file.metadata().map_or(0, |meta| meta.permissions().mode());
        if name.to_string_lossy().contains("key") && mode & 0o077 != 0 {
            return failed(
                format!("other users can read {}", file.path().display()),
                format!("chmod 600 {}", file.path().display()),
            );
        }
    }
    lacks_ca_key.unwrap_or_else(|| ok("the node's keys exist and are readable only by their owner"))
}

/// A machine that is still trying to join has a key, but no certificate.
fn has_joined(data_dir: &Path) -> bool {
    data_dir.join("tls/node.pem").exists()
}

/// Checks the file with the join secret. After joining, only a voter needs it, to admit others.
fn secret_file(path: &Path, role: config::Role, is_member: bool) -> CheckResult {
    let name = path.display();
    let remedy =
        "store the secret for this node's role in that file, and let only the node's user read it";

    match JoinSecret::read(path, role) {
        Ok(_)
            if path
                .metadata()
                .is_ok_and(|file| file.permissions().mode() & 0o004 != 0) =>
        {
            warning(
                format!("other users can read {name}"),
                format!("chmod o-r {name}"),
            )
        }
        Ok(_) => ok(format!("{name} has a join secret for this node's role")),
        Err(error) if !is_member => failed(error.to_string(), remedy),
        Err(join_secret::Error::Read { .. }) if role != config::Role::Voter => {
            ok("the node has joined, and no longer needs its join secret")
        }
        Err(error) => warning(error.to_string(), remedy),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_join_secret_must_be_private_and_match_the_role() {
        use config::Role::{Voter, Worker};

        let file = tempfile::NamedTempFile::new().unwrap();
        let path = file.path();
        std::fs::write(path, JoinSecret::generate().unwrap().to_text()).unwrap();
        assert_eq!(secret_file(path, Voter, false).0, Outcome::Ok);
        assert_eq!(secret_file(path, Worker, false).0, Outcome::Failed);
        assert_eq!(secret_file(path, Worker, true).0, Outcome::Warning);

        std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o644)).unwrap();
        assert_eq!(secret_file(path, Voter, true).0, Outcome::Warning);

        std::fs::remove_file(path).unwrap();
        assert_eq!(secret_file(path, Voter, true).0, Outcome::Warning);
        assert_eq!(secret_file(path, Worker, true).0, Outcome::Ok);
    }

    #[tokio::test]
    async fn the_client_is_not_blamed_when_the_own_address_is_missing() {
        let settings = config::Oidc {
            issuer: "http://127.0.0.1:9".to_owned(),
            ..config::Oidc::default()
        };
        let provider = oidc::Provider::new(settings).unwrap();
        let (outcome, _, remedy) = identity_provider(&provider, None).await;
        assert_eq!(outcome, Outcome::Warning);
        assert!(remedy.unwrap().contains("public_url"));
    }

    #[tokio::test]
    async fn mail_without_a_public_address_names_the_key_that_is_missing() {
        let (outcome, _, remedy) = mail("smtp.studio.example:587", None).await;
        assert_eq!(outcome, Outcome::Failed);
        assert!(remedy.unwrap().contains("public_url"));
    }

    #[test]
    fn a_delivery_folder_has_to_exist_and_is_left_empty() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(delivery(dir.path()).0, Outcome::Ok);
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0);
        let (outcome, _, remedy) = delivery(&dir.path().join("away"));
        assert_eq!(outcome, Outcome::Failed);
        assert!(remedy.unwrap().contains("mount the folder"));
    }

    #[test]
    fn a_folder_in_place_has_to_have_files() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(check_readable(dir.path()).0, Outcome::Warning);
        std::fs::write(dir.path().join("a.mov"), "a").unwrap();
        assert_eq!(check_readable(dir.path()).0, Outcome::Ok);
        assert_eq!(check_readable(&dir.path().join("away")).0, Outcome::Failed);
    }

    #[test]
    fn only_folders_that_did_not_exist_are_missing() {
        let dir = tempfile::tempdir().unwrap();
        let inner = dir.path().join("data/origin");
        let expected = vec![inner.clone(), dir.path().join("data")];
        assert_eq!(missing(&inner), expected);
        assert_eq!(missing(dir.path()), Vec::<PathBuf>::new());
    }

    #[test]
    fn a_full_disk_is_not_blamed_on_the_owner_or_the_file_system() {
        let hint = |kind: std::io::ErrorKind| write_hint(&kind.into(), "other");
        assert_eq!(hint(std::io::ErrorKind::StorageFull), "free up disk space");
        assert_eq!(hint(std::io::ErrorKind::PermissionDenied), "other");
    }
}
