//! Tests of in-place media, with real files, an in-memory catalogue and a fake clock.

mod detection;
mod identity;
mod random;
mod unreadable;

use std::fs;
use std::path::Path;

use catalog::access::caller::Caller;
use catalog::library::in_place::Loss;
use node_base::listing;
use node_base::listing::deliveries::Deliveries;
use node_storage::blob::Fetcher;
use node_storage::blob::fixture::propose;
use node_storage::origin::Origin;
use protocol::id::{BlobHash, NodeId, UploadId};
use testkit::commands;

use super::*;

/// Options for the only in-place storage of a cluster.
fn storage_options(name: &str, source: Source) -> Options {
    Options {
        name: name.to_owned(),
        source,
        filter: Filter::default(),
        configured: [name.to_owned()].into(),
        project: None,
        is_expected: true,
    }
}

struct Studio {
    dir: tempfile::TempDir,
    catalog: Handle,
    blobs: Store,
    service: Service,
    warnings: watch::Receiver<Vec<String>>,
    now: i64,
}

impl Studio {
    async fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let san = dir.path().join("san");
        fs::create_dir(&san).unwrap();
        let catalog = Handle::in_memory(NodeId(1));
        let announced = node_storage::blob::fixture::announce(NodeId(1), "");
        propose(&catalog, announced).await;
        let blobs = Store::open(dir.path().join("blobs")).unwrap();
        blobs.read_in_place(node_storage::blob::in_place::InPlace {
            folders: [("san".to_owned(), san.clone())].into(),
            buckets: BTreeMap::new(),
            catalog: catalog.clone(),
        });
        let options = storage_options("san", Source::Folder(Folder::new(san, u64::MAX)));
        let (_, statuses) = watch::channel(Table::default());
        let (service, warnings) = Service::new(options, catalog.clone(), blobs.clone(), statuses);
        Self {
            dir,
            catalog,
            blobs,
            service,
            warnings,
            now: 0,
        }
    }

    fn write(&self, path: &str, content: &str) {
        let path = self.dir.path().join("san").join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    fn rename(&self, from: &str, to: &str) {
        let san = self.dir.path().join("san");
        fs::create_dir_all(san.join(to).parent().unwrap()).unwrap();
        fs::rename(san.join(from), san.join(to)).unwrap();
    }

    /// Lists the folder until new files have stopped changing.
    async fn settle(&mut self) {
        for _ in 0..3 {
            self.now += 11_000;
            self.service.due = None;
            let now = Timestamp::from_millis(self.now);
            self.service.step(now).await;
        }
    }

    /// Returns the video at `path` and, if its file is missing, the reason.
    fn at(&self, path: &str) -> Option<(VideoId, Option<Loss>)> {
        self.catalog.read(|all| {
            let video = all.video_in_folder("san", path)?;
            let missing = video.in_place.as_deref()?.missing;
            Some((video.id, missing.map(|missing| missing.why)))
        })
    }

    fn video(&self, path: &str) -> Video {
        let video = |all: &Catalog| all.video_in_folder("san", path).cloned();
        self.catalog.read(video).unwrap()
    }

    /// Hashes the files that the last scan could not identify.
    async fn answer_requests(&self) {
        let questions = &self.service.questions;
        loop {
            let request = questions.lock().next();
            let Some((path, state, previous_bytes)) = request else {
                return;
            };
            let content = self.hasher().read(&path, state, previous_bytes).await;
            let fingerprint = content.map(|content| content.fingerprint);
            questions.lock().answer(path, state, fingerprint);
        }
    }

    fn hasher(&self) -> Hasher {
        Hasher {
            folder: "san".to_owned(),
            root: self.dir.path().join("san"),
            speed_bytes: u64::MAX,
            catalog: self.catalog.clone(),
            blobs: self.blobs.clone(),
            turn: self.service.turn.clone(),
            questions: Arc::clone(&self.service.questions),
        }
    }
}

fn files_below(folder: &Path) -> Vec<String> {
    let listed = listing::files(folder, &mut Deliveries::default()).unwrap();
    let names = listed.keys().filter_map(|path| path.to_str());
    names.map(str::to_owned).collect()
}

#[tokio::test]
async fn files_are_videos_and_keep_them_when_they_move() {
    let mut studio = Studio::new().await;
    studio.write("Day 1/a.mov", "one");
    studio.write("Day 1/a.xml", "a sidecar");
    studio.write("Day 1/Proxy/a.mov", "a small one");
    studio.settle().await;
    let (video, missing) = studio.at("Day 1/a.mov").unwrap();
    assert_eq!(missing, None);
    assert_eq!(studio.catalog.read(|all| all.videos().count()), 1);

    studio.rename("Day 1/a.mov", "Archive/b.mov");
    studio.settle().await;
    assert_eq!(studio.at("Archive/b.mov"), Some((video, None)));
    assert_eq!(studio.at("Day 1/a.mov"), None);

    fs::remove_file(studio.dir.path().join("san/Archive/b.mov")).unwrap();
    studio.settle().await;
    assert_eq!(studio.at("Archive/b.mov"), Some((video, Some(Loss::Gone))));
    let left = files_below(&studio.dir.path().join("san"));
    assert_eq!(
        left,
        ["Day 1/Proxy/a.mov", "Day 1/a.xml"],
        "nothing is written"
    );
}

#[tokio::test]
async fn the_warning_about_an_invalid_name_ends_when_the_file_is_renamed() {
    let mut studio = Studio::new().await;
    let mut settings = studio.catalog.read(|all| all.settings().clone());
    settings.filename_max_chars = 100;
    let command = Command::SetSettings { settings };
    propose(&studio.catalog, command).await;
    let too_long = format!("{}.mov", "a".repeat(100));
    studio.write(&too_long, "one");
    studio.settle().await;
    assert_eq!(studio.warnings.borrow().len(), 1);

    studio.rename(&too_long, "a.mov");
    studio.settle().await;
    assert!(studio.at("a.mov").is_some());
    assert!(studio.warnings.borrow().is_empty());
}

#[tokio::test]
async fn an_unmounted_folder_loses_no_videos() {
    let mut studio = Studio::new().await;
    studio.write("a.mov", "one");
    studio.settle().await;
    let (san, away) = (
        studio.dir.path().join("san"),
        studio.dir.path().join("away"),
    );
    let known = studio.at("a.mov");
    let holders = |studio: &Studio| {
        let video = studio.video("a.mov");
        studio.catalog.read(|all| all.holders(&video))
    };
    assert_eq!(holders(&studio), [NodeId(1)]);
    fs::rename(&san, &away).unwrap();
    studio.settle().await;
    assert!(studio.warnings.borrow()[0].contains("cannot be read"));
    let now = Timestamp::from_millis(studio.now);
    studio.service.step(now).await;
    assert_eq!(
        studio.warnings.borrow().len(),
        1,
        "until it is listed again"
    );
    // Simulate an unmounted share: the mount point is an empty folder.
    fs::create_dir(&san).unwrap();
    studio.settle().await;
    assert!(studio.warnings.borrow()[0].contains("is empty"));
    assert_eq!(studio.at("a.mov"), known);
    assert!(holders(&studio).is_empty());
    fs::remove_dir(&san).unwrap();
    fs::rename(&away, &san).unwrap();
    studio.settle().await;
    assert!(studio.warnings.borrow().is_empty());
    assert_eq!(holders(&studio), [NodeId(1)]);
}

#[tokio::test]
async fn originals_are_read_in_place_and_hashed_later() {
    let mut studio = Studio::new().await;
    studio.write("a.mov", "one");
    studio.settle().await;
    let video = studio.video("a.mov");
    let path = studio.dir.path().join("san/a.mov");
    assert_eq!(
        studio.blobs.readable(&video.blob.unwrap()),
        Some(path.clone())
    );
    // The probe job still refers to the original by its placeholder hash.
    let hasher = studio.hasher();
    assert_eq!(hasher.next(&mut None), None);
    for job in studio
        .catalog
        .read(|all| all.jobs().map(|job| job.id).collect::<Vec<_>>())
    {
        let cancel = Command::CancelJob { job };
        propose(&studio.catalog, cancel).await;
    }
    let (id, found, state) = hasher.next(&mut None).unwrap();
    assert_eq!((id, found.as_str()), (video.id, "a.mov"));
    let content = hasher.read(&found, state, None).await.unwrap();
    let read = vec![(id, state, content)];
    hasher.propose_change(read).await;
    let video = studio.video("a.mov");
    assert_eq!(video.blob, Some(BlobHash::of(b"one")));
    assert_eq!(studio.blobs.readable(&BlobHash::of(b"one")), Some(path));
    assert!(studio.blobs.list().unwrap().is_empty(), "nothing is copied");
    studio.write("a.mov", "two!");
    assert_eq!(studio.blobs.readable(&BlobHash::of(b"one")), None);
}

#[tokio::test]
async fn a_file_is_hashed_before_its_probe_if_no_node_with_the_folder_renders() {
    let mut studio = Studio::new().await;
    studio.write("a.mov", "one");
    studio.settle().await;
    assert_eq!(studio.hasher().next(&mut None), None);
    let mut announce = node_storage::blob::fixture::announce(NodeId(1), "");
    if let Command::AnnounceNode { node } = &mut announce {
        node.slots = 0;
    }
    propose(&studio.catalog, announce).await;
    let (video, ..) = studio.hasher().next(&mut None).unwrap();
    assert_eq!(video, studio.video("a.mov").id);
}

#[tokio::test]
async fn a_copy_with_another_time_is_recognised_by_its_content() {
    let mut studio = Studio::new().await;
    studio.write("a.mov", "one");
    studio.settle().await;
    let video = studio.video("a.mov");
    let hashed = catalog::library::in_place::HashedFile {
        video: video.id,
        state: video.state_in_place().unwrap(),
        hash: BlobHash::of(b"one"),
        essence: None,
    };
    let files = vec![hashed];
    studio
        .service
        .propose_change(InPlaceCommand::Hashed { files })
        .await
        .unwrap();
    fs::remove_file(studio.dir.path().join("san/a.mov")).unwrap();
    studio.write("copy/b.mov", "one");
    let file = fs::File::options()
        .append(true)
        .open(studio.dir.path().join("san/copy/b.mov"));
    let later = std::time::SystemTime::now() + Duration::from_hours(1);
    file.unwrap().set_modified(later).unwrap();
    studio.settle().await;
    assert_eq!(
        studio.at("copy/b.mov"),
        None,
        "its content is not known yet"
    );
    studio.answer_requests().await;
    studio.settle().await;
    assert_eq!(studio.at("copy/b.mov"), Some((video.id, None)));
}

/// Lists the bucket, and returns its video and the warnings about it.
async fn listed(service: &mut Service, warnings: &watch::Receiver<Vec<String>>) -> (Video, String) {
    service.due = None;
    service.step(Timestamp::from_millis(0)).await;
    service.due = None;
    service.step(Timestamp::from_millis(0)).await;
    let video = |all: &Catalog| all.video_in_folder("footage", "Day 1/a.mov").cloned();
    let found = service.catalog.read(video).expect("it was listed");
    (found, warnings.borrow().join(" "))
}

#[tokio::test]
async fn a_bucket_is_read_once_and_only_as_far_as_it_may_be() {
    let dir = tempfile::tempdir().unwrap();
    let catalog = Handle::in_memory(NodeId(1));
    let announced = node_storage::blob::fixture::announce(NodeId(1), "");
    propose(&catalog, announced).await;
    let store = Arc::new(object_store::memory::InMemory::new());
    for (key, content) in [("Day 1/a.mov", "footage"), ("Day 1/a.xml", "a sidecar")] {
        let key = key.into();
        let put = object_store::ObjectStoreExt::put(&*store, &key, content.into());
        put.await.unwrap();
    }
    let origin = Origin::over(store, true);
    let blobs = Store::open(dir.path().join("blobs")).unwrap();
    fs::create_dir(dir.path().join("blobs/incoming")).unwrap();
    blobs.read_in_place(node_storage::blob::in_place::InPlace {
        folders: BTreeMap::new(),
        buckets: [("footage".to_owned(), origin.clone())].into(),
        catalog: catalog.clone(),
    });
    let originals = Fetcher::alone(blobs.clone(), catalog.clone());
    let (_, statuses) = watch::channel(Table::default());
    let start = |read_at_most_bytes| {
        let bucket = Bucket {
            origin: origin.clone(),
            read_at_most_bytes,
            originals: originals.clone(),
        };
        let options = storage_options("footage", Source::Bucket(bucket.clone()));
        let (service, warnings) =
            Service::new(options, catalog.clone(), blobs.clone(), statuses.clone());
        let (turn, questions) = (service.turn.clone(), Arc::clone(&service.questions));
        let folder = "footage".to_owned();
        let reader = Reader::new(folder, bucket, catalog.clone(), turn, questions);
        (service, warnings, reader)
    };

    let (mut service, warnings, mut reader) = start(0);
    let (video, said) = listed(&mut service, &warnings).await;
    assert!(
        said.contains(": 1 of 1.") && said.contains("\"1MiB\""),
        "{said}"
    );
    assert!(!reader.step().await.unwrap() && video.is_unread());

    let (mut service, warnings, mut reader) = start(1 << 30);
    assert!(reader.step().await.unwrap());
    let (video, said) = listed(&mut service, &warnings).await;
    let hash = BlobHash::of(b"footage");
    assert_eq!((video.blob, said.as_str()), (Some(hash), ""));
    assert_eq!(video.copies, [NodeId(1)]);
    // The copy stays on this node while the probe is queued.
    assert!(!reader.step().await.unwrap());
    let job = catalog.read(|all| all.jobs_of_video(video.id).next().map(|job| job.id));
    let job = job.expect("it is to be analysed");
    propose(&catalog, Command::CancelJob { job }).await;
    reader.step().await.unwrap();
    assert!(listed(&mut service, &warnings).await.0.copies.is_empty());

    // A copy that was removed is downloaded again for the next job.
    fs::remove_file(blobs.path(&hash)).unwrap();
    assert_eq!(originals.read(hash, 3, 2).await.unwrap(), "ta");
    originals.ensure(hash).await.unwrap();
    assert!(blobs.stores(&hash));
}

#[tokio::test]
async fn files_are_probed_while_uploads_fill_the_queue() {
    let mut studio = Studio::new().await;
    for _ in 0..WAITING_MAX {
        let id = uuid::Uuid::now_v7();
        let (upload, node) = (UploadId::from_uuid(id), NodeId(1));
        let open = commands::open_upload(
            upload,
            VideoId::from_uuid(id),
            format!("{id}.mov"),
            16,
            node,
        );
        let blob = BlobHash::of(id.as_bytes());
        let complete = commands::complete_upload(upload, blob, node);
        for command in [open, complete] {
            propose(&studio.catalog, command).await;
        }
    }
    assert_eq!(studio.catalog.read(|all| all.jobs().count()), WAITING_MAX);
    studio.write("a.mov", "one");
    studio.settle().await;
    let id = studio.video("a.mov").id;
    assert_eq!(studio.catalog.read(|all| all.jobs_of_video(id).count()), 1);
}

#[tokio::test]
async fn a_subtitle_file_is_attached_and_replaced_when_it_changes() {
    let mut studio = Studio::new().await;
    studio.write("1/a.mov", "one");
    studio.write("2/a.mov", "other");
    for content in ["first draft", "second", "first draft"] {
        studio.write("1/a.srt", content);
        studio.settle().await;
        studio.answer_requests().await;
        studio.settle().await;
        let file = studio.video("1/a.srt");
        let source = catalog::transcript::Source::File {
            file: file.id,
            blob: BlobHash::of(content.as_bytes()),
            size_bytes: file.size_bytes,
        };
        let sources = |path| {
            let video = studio.video(path).id;
            let all = studio.catalog.read(|all| all.transcripts(video));
            all.into_iter().map(|it| it.source).collect::<Vec<_>>()
        };
        assert_eq!(sources("1/a.mov"), [Some(source)]);
        assert_eq!(sources("2/a.mov"), []);
    }
}
