//! Tests of scheduled backups in a temporary folder.

use node_base::config::ByteSize;
use protocol::id::NodeId;
use uuid::Uuid;

use super::*;

const HOUR: Duration = Duration::from_hours(1);

/// Options for a node that is created now, with a clock that follows tokio's.
fn options(data_dir: &Path) -> Options {
    let mut config = Config::default();
    config.limits.disk_reserve = ByteSize::from_bytes(0);
    config.backup.keep = 2;
    let began = tokio::time::Instant::now();
    let clock = move || Timestamp::from_millis(began.elapsed().as_millis().try_into().unwrap());
    Options {
        catalog: Handle::in_memory(NodeId(1)),
        cluster: ClusterId::LEAST,
        newest: watch::Sender::default(),
        node: config::Node {
            data_dir: data_dir.to_owned(),
            ..config.nodes[0].clone()
        },
        config,
        created_at: Timestamp::default(),
        clock: Arc::new(clock),
    }
}

fn numbers(options: &Options) -> Vec<u64> {
    let stored = options.list().unwrap();
    stored.iter().map(|backup| backup.number).collect()
}

#[tokio::test]
async fn backups_are_private_and_only_this_nodes_old_ones_are_deleted() {
    let dir = tempfile::tempdir().unwrap();
    let (own, mut other_node, mut old_cluster) = (
        options(dir.path()),
        options(dir.path()),
        options(dir.path()),
    );
    other_node.node.name = "other".to_owned();
    old_cluster.cluster = ClusterId::from_uuid(Uuid::from_u128(1));
    other_node.back_up().unwrap();
    old_cluster.back_up().unwrap();
    let folder = dir.path().join("backups");
    fs::write(folder.join("manual.backup"), b"").unwrap();
    for _ in 0..3 {
        own.back_up().unwrap();
    }
    let newest = folder.join(own.back_up().unwrap().name(&own.node.name));
    assert_eq!(numbers(&own), [3, 4]);
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 5);
    let mode = |path: &Path| fs::metadata(path).unwrap().mode() & 0o777;
    assert_eq!((mode(&folder), mode(&newest)), (0o700, 0o600));
    Backup::read(&newest).unwrap();
}

#[tokio::test]
async fn a_failed_backup_deletes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let mut options = options(dir.path());
    options.back_up().unwrap();
    options.back_up().unwrap();
    options.config.backup.keep = 1;
    options.config.limits.disk_reserve = ByteSize::from_bytes(u64::MAX);
    assert!(matches!(options.back_up(), Err(Error::NoSpace(_))));
    assert_eq!(numbers(&options), [1, 2]);
}

#[tokio::test]
async fn an_origin_is_recognised_by_its_mark() {
    let dir = tempfile::tempdir().unwrap();
    let mut options = options(dir.path());
    options.config.origin.url = "file://./public".to_owned();
    let origin =
        node_storage::origin::Origin::from_section(&options.config.origin, dir.path(), &|_| None);
    origin.unwrap().write_mark(options.cluster).await.unwrap();
    options.config.origin = config::Origin::default();
    options.config.backup.folder = "public/backups".into();
    assert!(matches!(options.back_up(), Err(Error::InOrigin { .. })));
}

#[tokio::test(start_paused = true)]
async fn the_schedule_survives_a_restart_and_reports_failures() {
    let dir = tempfile::tempdir().unwrap();
    let options = Arc::new(options(dir.path()));
    let (sender, warnings) = watch::channel(Vec::new());
    let run_for = async |duration: Duration| {
        let schedule = Box::pin(schedule(Arc::clone(&options), sender.clone()));
        tokio::time::timeout(duration, schedule).await.unwrap_err();
    };
    run_for(HOUR / 2).await;
    assert!(numbers(&options).is_empty());
    run_for(HOUR).await;
    assert_eq!(numbers(&options), [1]);
    run_for(23 * HOUR).await;
    assert_eq!(numbers(&options), [1]);
    run_for(HOUR).await;
    assert_eq!(numbers(&options), [1, 2]);

    let folder = dir.path().join("backups");
    fs::remove_dir_all(&folder).unwrap();
    fs::write(&folder, b"").unwrap();
    run_for(HOUR).await;
    assert!(warnings.borrow()[0].starts_with("The scheduled backup of the catalogue failed"));
    fs::remove_file(&folder).unwrap();
    run_for(HOUR).await;
    assert!(warnings.borrow().is_empty());
}
