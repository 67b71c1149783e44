//! In-place media: how videos follow changes to their files on external storage.

use catalog::library::in_place::{FoundFile, FoundFiles, HashedFile, InPlaceCommand, Loss, Mount};
use catalog::library::query::VideoQuery;
use catalog::library::trash::TrashCommand;
use catalog::library::video::{Status, Video};
use catalog::render::job::Phase;
use catalog::render::scheduler::{Forecast, View, waiting_because};
use catalog::{Command, Rejection, Reply};
use protocol::id::{NodeId, VideoId};
use protocol::job::Priority;
use protocol::upload::FileState;
use testkit::world::{World, at_ms, blob, finish_probe, fresh_reports, node, probe, video_id};

const SAN: &str = "san";

struct Studio {
    world: World,
    now: i64,
}

impl Studio {
    /// Two nodes, of which the first can read the folder.
    fn new() -> Self {
        let mut studio = Self {
            world: World::default(),
            now: 0,
        };
        for id in [1, 2] {
            let node = Box::new(node(id));
            studio.apply(Command::AnnounceNode { node }).expect("new");
        }
        assert_eq!(studio.mount(1, true), Ok(Reply::Done));
        studio
    }

    fn apply(&mut self, command: Command) -> Result<Reply, Rejection> {
        self.now += 1000;
        let reply = self.world.apply(at_ms(self.now), command).reply;
        self.world.assert_invariants();
        reply
    }

    fn change(&mut self, command: InPlaceCommand) -> Result<Reply, Rejection> {
        self.apply(Command::InPlace(command))
    }

    fn mount(&mut self, node: u64, is_mounted: bool) -> Result<Reply, Rejection> {
        self.change(InPlaceCommand::Mount(Mount {
            folder: SAN.to_owned(),
            node: NodeId(node),
            is_mounted,
        }))
    }

    /// Reports a file of `size` bytes. `size` is also used as its modification time.
    fn find(&mut self, number: u64, path: &str, size: u64) -> Result<Reply, Rejection> {
        self.change(InPlaceCommand::Found(FoundFiles {
            folder: SAN.to_owned(),
            files: vec![FoundFile {
                video: video_id(number),
                path: path.to_owned(),
                state: state(size),
            }],
        }))
    }

    fn lose(&mut self, number: u64) -> Result<Reply, Rejection> {
        self.change(InPlaceCommand::Lost {
            folder: SAN.to_owned(),
            videos: vec![video_id(number)],
        })
    }

    fn video(&self, number: u64) -> &Video {
        self.world.catalog.video(video_id(number)).expect("there")
    }

    fn loss(&self, number: u64) -> Option<Loss> {
        let location = self.video(number).in_place.as_deref().expect("in place");
        location.missing.map(|missing| missing.why)
    }

    fn paths(&self) -> Vec<&str> {
        let videos = self.world.catalog.videos_in_folder(SAN, None);
        let locations = videos.filter_map(|video| video.in_place.as_deref());
        locations.map(|location| location.path.as_str()).collect()
    }
}

fn state(size: u64) -> FileState {
    FileState {
        size_bytes: size,
        modified_ns: i64::try_from(size).expect("small"),
    }
}

#[test]
fn a_file_is_a_video_at_once_and_is_rendered_when_asked() {
    let mut studio = Studio::new();
    assert_eq!(studio.find(1, "Day 1/a.mov", 7), Ok(Reply::Done));
    let video = studio.video(1);
    assert_eq!((video.filename.as_str(), video.size_bytes), ("a.mov", 7));
    assert_eq!(video.status, Status::Probing);
    assert!(video.is_unread());
    let waiting = |studio: &Studio| studio.world.catalog.count_of_jobs(Phase::Waiting);
    assert_eq!(waiting(&studio), 0, "a library has a hundred thousand");
    let render = || InPlaceCommand::Render {
        videos: vec![video_id(1), video_id(9)],
    };
    studio.change(render()).expect("known");
    studio.change(render()).expect("known");
    assert_eq!(waiting(&studio), 1);
    finish_probe(&mut studio.world, 1, probe(1920, 1080, 100, true));
    let mut jobs = studio.world.catalog.jobs_of_video(video_id(1));
    assert!(jobs.all(|job| job.priority == Priority::Low));
}

#[test]
fn a_second_node_that_finds_the_same_file_adds_nothing() {
    let mut studio = Studio::new();
    studio.find(1, "a.mov", 7).expect("new");
    assert_eq!(studio.find(2, "a.mov", 7), Ok(Reply::Already));
    assert!(studio.world.catalog.video(video_id(2)).is_none());
}

#[test]
fn a_file_keeps_its_video_when_it_is_moved_or_comes_back() {
    let mut studio = Studio::new();
    studio.find(1, "a.mov", 7).expect("new");
    studio.find(1, "Day 1/b.mov", 7).expect("moved");
    assert_eq!(studio.paths(), ["Day 1/b.mov"]);
    assert_eq!(studio.lose(1), Ok(Reply::Done));
    assert_eq!(studio.lose(1), Ok(Reply::Already));
    assert_eq!(studio.loss(1), Some(Loss::Gone));
    assert!(studio.world.catalog.holders(studio.video(1)).is_empty());
    studio.find(1, "Day 1/b.mov", 7).expect("back");
    assert_eq!(studio.loss(1), None);
}

#[test]
fn a_file_that_was_replaced_has_a_video_of_its_own() {
    let mut studio = Studio::new();
    studio.find(1, "a.mov", 7).expect("new");
    studio.find(2, "a.mov", 8).expect("another file");
    assert_eq!(studio.loss(1), Some(Loss::Replaced));
    assert_eq!(studio.loss(2), None);
    assert_eq!(studio.paths(), ["a.mov"]);
}

#[test]
fn the_file_of_a_deleted_video_is_left_out_until_it_changes() {
    let mut studio = Studio::new();
    let trash = |command| Command::Trash(command);
    let video = video_id(1);
    studio.find(1, "a.mov", 7).expect("new");
    studio
        .apply(trash(TrashCommand::Put { video }))
        .expect("known");
    assert_eq!(studio.find(2, "a.mov", 7), Ok(Reply::Already));
    studio
        .apply(trash(TrashCommand::Restore { video }))
        .expect("in the trash");
    assert_eq!(studio.paths(), ["a.mov"]);
    studio
        .apply(trash(TrashCommand::Put { video }))
        .expect("known");
    assert_eq!(studio.find(2, "a.mov", 8), Ok(Reply::Done));
    // Another file took the video's path while it was in the trash, so it is restored as replaced.
    studio
        .apply(trash(TrashCommand::Restore { video }))
        .expect("in the trash");
    assert_eq!(studio.loss(1), Some(Loss::Replaced));
    studio
        .apply(trash(TrashCommand::Put { video }))
        .expect("known");
    studio
        .apply(trash(TrashCommand::Delete { video }))
        .expect("in the trash");
    assert_eq!(studio.paths(), ["a.mov"]);
}

#[test]
fn the_library_can_be_browsed_by_folder() {
    let mut studio = Studio::new();
    for (number, path) in [
        (1, "Day 1/A001/a.mov"),
        (2, "Day 1/b.mov"),
        (3, "Day 10/c.mov"),
        (4, "d.mov"),
    ] {
        studio.find(number, path, number).expect("new");
    }
    let catalog = &studio.world.catalog;
    let folders = |folder| {
        let found = catalog.folders_in(folder, None).into_iter();
        found.collect::<Vec<_>>()
    };
    let named = |name: &str, videos| (name.to_owned(), videos);
    assert_eq!(folders(None), [named("san", 4)]);
    assert_eq!(
        folders(Some("san")),
        [named("Day 1", 2), named("Day 10", 1)]
    );
    assert_eq!(folders(Some("san/Day 1/")), [named("A001", 1)]);
    assert_eq!(folders(Some("elsewhere")), []);
    let none = std::collections::BTreeSet::new();
    assert!(catalog.folders_in(None, Some(&none)).is_empty());
    let mut query = VideoQuery {
        folder: Some("san/Day 1".to_owned()),
        limit: 10,
        ..VideoQuery::default()
    };
    assert_eq!(catalog.page_of_videos(&query).total, 2);
    query.excludes_subfolders = true;
    assert_eq!(catalog.page_of_videos(&query).total, 1);
    (query.folder, query.text) = (None, Some("day".to_owned()));
    assert_eq!(catalog.page_of_videos(&query).total, 3);
}

#[test]
fn a_hash_belongs_to_the_state_that_was_read() {
    let mut studio = Studio::new();
    studio.find(1, "a.mov", 7).expect("new");
    let hashed = |size| {
        let file = HashedFile {
            video: video_id(1),
            state: state(size),
            hash: blob(1),
            essence: None,
        };
        InPlaceCommand::Hashed { files: vec![file] }
    };
    assert_eq!(studio.change(hashed(8)), Ok(Reply::Already));
    assert_eq!(studio.change(hashed(7)), Ok(Reply::Done));
    let catalog = &studio.world.catalog;
    let found: Vec<VideoId> = catalog
        .videos_of_blob(&blob(1))
        .map(|video| video.id)
        .collect();
    assert_eq!(found, [video_id(1)]);
    assert_eq!(studio.change(hashed(7)), Ok(Reply::Already));
}

#[test]
fn only_nodes_at_the_storage_work_on_files_that_are_unread() {
    let mut studio = Studio::new();
    studio.find(1, "a.mov", 7).expect("new");
    let videos = vec![video_id(1)];
    studio
        .change(InPlaceCommand::Render { videos })
        .expect("known");
    let because = |studio: &Studio| {
        let catalog = &studio.world.catalog;
        let now = at_ms(studio.now);
        let job = catalog.jobs_of_video(video_id(1)).next().expect("one").id;
        let view = View::of(catalog, &fresh_reports(catalog, now), now);
        waiting_because(&view, &Forecast::of(&view, now), job, now).join(" ")
    };
    assert!(
        because(&studio).contains("start on node a"),
        "{}",
        because(&studio)
    );
    studio.mount(1, false).expect("mounted");
    assert!(
        because(&studio).contains("folder san"),
        "{}",
        because(&studio)
    );
    studio.mount(2, true).expect("a member");
    assert!(
        because(&studio).contains("start on node b"),
        "{}",
        because(&studio)
    );
}

#[test]
fn a_restored_catalogue_knows_folders_and_files() {
    let mut studio = Studio::new();
    studio.find(1, "a.mov", 7).expect("new");
    let restored = studio.world.catalog.clone().for_new_cluster();
    let folder = restored.folder(SAN).expect("there");
    assert!(folder.nodes.is_empty());
    assert_eq!(restored.videos_in_folder(SAN, None).count(), 1);
}

/// Files appear, move, change and vanish at random; the records stay consistent after each step.
#[test]
fn any_order_of_changes_leaves_consistent_records() {
    let mut studio = Studio::new();
    let mut seed = 7_u64;
    for _ in 0..600 {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let pick = |shift: u32, below: u64| (seed >> shift) % below;
        let video = video_id(pick(20, 5));
        let path = ["a.mov", "b.mov", "A001/a.mov"][usize::try_from(pick(30, 3)).expect("small")];
        // Ignore refusals, because only the consistency of the records is checked.
        drop(match pick(40, 8) {
            0 => studio.lose(pick(20, 5)),
            1 => studio.apply(Command::Trash(TrashCommand::Put { video })),
            2 => studio.apply(Command::Trash(TrashCommand::Restore { video })),
            3 => studio.apply(Command::Trash(TrashCommand::Delete { video })),
            4 => {
                let file = HashedFile {
                    video,
                    state: state(pick(50, 2) + 1),
                    hash: blob(pick(50, 2)),
                    essence: Some(blob(9)),
                };
                studio.change(InPlaceCommand::Hashed { files: vec![file] })
            }
            _ => studio.find(pick(20, 5), path, pick(50, 2) + 1),
        });
    }
}
