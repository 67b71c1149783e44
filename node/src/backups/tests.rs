//! Tests of scheduled backups in a temporary folder.

use age::x25519::Identity;
use node_base::config::ByteSize;
use node_publish::fixture;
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
    // Real nodes don't share a data folder.
    fs::remove_file(dir.path().join(marker::RECORD)).unwrap();
    old_cluster.back_up().unwrap();
    let folder = dir.path().join("backups");
    fs::write(folder.join("manual.backup"), b"").unwrap();
    for _ in 0..3 {
        own.back_up().unwrap();
    }
    let newest = folder.join(own.back_up().unwrap().name(&own.node.name));
    assert_eq!(numbers(&own), [3, 4]);
    // Five backups, and the markers of two nodes.
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 7);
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
    let origin = origin::Origin::from_section(&options.config.origin, dir.path(), &|_| None);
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

#[tokio::test]
async fn a_bare_mount_point_gets_no_backups() {
    for subfolder in ["", "reelmesh"] {
        let dir = tempfile::tempdir().unwrap();
        let [data, mount, away] = ["data", "mount", "away"].map(|name| dir.path().join(name));
        fs::create_dir(&data).unwrap();
        fs::create_dir(&mount).unwrap();
        let mut options = options(&data);
        options.config.backup.folder = mount.join(subfolder);
        options.list_at_start().unwrap();

        fs::rename(&mount, &away).unwrap();
        fs::create_dir(&mount).unwrap();
        assert!(matches!(options.list(), Err(Error::Unmarked { .. })));
        assert!(matches!(options.back_up(), Err(Error::Unmarked { .. })));
        assert_eq!(fs::read_dir(&mount).unwrap().count(), 0);

        fs::remove_file(data.join(marker::RECORD)).unwrap();
        options.back_up().unwrap();
    }
}

#[tokio::test]
async fn a_folder_from_before_markers_keeps_its_rotation() {
    let dir = tempfile::tempdir().unwrap();
    let options = options(dir.path());
    let folder = dir.path().join("backups");
    fs::create_dir(&folder).unwrap();
    for number in [5, 6] {
        let old = options.describe(&Backup::of(&options.catalog), number);
        fs::write(folder.join(old.name(&options.node.name)), b"").unwrap();
    }

    options.back_up().unwrap();
    assert_eq!(numbers(&options), [6, 7]);
}

/// Returns a function that rolls the folder of the Raft log back to its current state.
fn snapshot(data_dir: &Path) -> impl FnOnce() {
    let path = fs::read_dir(data_dir.join("raft"))
        .unwrap()
        .next()
        .unwrap()
        .unwrap()
        .path();
    let bytes = fs::read(&path).unwrap();
    move || fs::write(path, bytes).unwrap()
}

#[tokio::test]
async fn a_rolled_back_catalogue_keeps_the_newer_backups() {
    let dir = tempfile::tempdir().unwrap();
    let options = options(dir.path());
    options.back_up().unwrap();
    let roll_back = snapshot(dir.path());
    options.back_up().unwrap();

    roll_back();
    for _ in 0..4 {
        options.back_up().unwrap();
    }
    assert_eq!(numbers(&options), [1, 2, 5, 6]);
}

/// The archive `nas` in `folder`, which belongs to `owner`.
fn nas<'a>(options: &'a Options, folder: &Path, owner: ClusterId) -> archive::Destination<'a> {
    let own = folder.join(".reelmesh");
    fs::create_dir_all(&own).unwrap();
    fs::write(own.join("archive.json"), r#"{"name":"nas","id":"1"}"#).unwrap();
    fs::write(own.join("cluster"), owner.to_string()).unwrap();

    let section = config::Archive {
        name: "nas".to_owned(),
        url: folder.display().to_string(),
        ..Default::default()
    };
    let store = origin::Origin::for_archive(&section, None, &|_| None).unwrap();
    archive::Destination {
        options,
        name: "nas",
        store,
    }
}

#[tokio::test]
async fn only_the_owner_backs_up_to_an_archive_and_only_the_key_reads_it() {
    let dir = tempfile::tempdir().unwrap();
    let key = Identity::generate();
    let mut options = options(dir.path());
    options.config.backup.public_key = key.to_public().to_string();
    options.catalog = fixture::library().await;
    fixture::probed(&options.catalog, 1, "a.mov", b"0123456789").await;
    let folder = dir.path().join("nas");

    let foreign = nas(&options, &folder, ClusterId::from_uuid(Uuid::from_u128(1)));
    assert!(matches!(foreign.back_up().await, Err(Error::NotOwner)));
    assert!(
        archive::list(&foreign.store, "nas")
            .await
            .unwrap()
            .is_empty()
    );

    let own = nas(&options, &folder, options.cluster);
    let name = own.back_up().await.unwrap().name();
    let mut bytes = archive::read(&own.store, &name).await.unwrap();
    let backup = encryption::decrypt(&bytes, &key).unwrap();
    assert_eq!(backup.catalog.videos_after(None).count(), 1);

    encryption::decrypt(&bytes, &Identity::generate()).unwrap_err();
    *bytes.last_mut().unwrap() ^= 1;
    encryption::decrypt(&bytes, &key).unwrap_err();
}

#[tokio::test]
async fn an_old_catalogue_neither_deletes_nor_hides_the_backups_in_an_archive() {
    let dir = tempfile::tempdir().unwrap();
    let mut options = options(dir.path());
    options.config.backup.public_key = Identity::generate().to_public().to_string();
    let nas = nas(&options, &dir.path().join("nas"), options.cluster);
    let check = async |stored: &[u64], candidates: &[u64]| {
        let all = archive::list(&nas.store, "nas").await.unwrap();
        let number = |backup: &Archived| backup.stored.number;
        assert_eq!(all.iter().map(number).collect::<Vec<_>>(), stored);
        let found: Vec<u64> = restore_candidates(&all).into_iter().map(number).collect();
        assert_eq!(found, candidates);
    };

    nas.back_up().await.unwrap();
    let roll_back = snapshot(dir.path());
    nas.back_up().await.unwrap();
    nas.back_up().await.unwrap();
    check(&[2, 3], &[3]).await;

    roll_back();
    for _ in 0..3 {
        nas.back_up().await.unwrap();
    }
    check(&[2, 3, 5, 6], &[3, 6]).await;
}
