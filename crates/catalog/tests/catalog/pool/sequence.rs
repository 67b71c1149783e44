//! Tests what a pool worker is told about an image sequence, and which of its files it can read.

use catalog::access::caller::Caller;
use catalog::editing::proxy::ProxyCommand;
use catalog::render::job::Work;
use catalog::sequence::command::SetFrames;
use catalog::sequence::{Contents, Origin, SequenceCommand};
use catalog::{Catalog, Command};
use protocol::id::{NodeId, VideoId};
use testkit::commands;
use testkit::world::{blob, video_id};

use super::{Farm, LEARNER, VOTER};
use crate::sequence::projects::{complete_pack, open, open_pack};
use crate::sequence::{header_probe, lut_view, pattern, range};
use crate::users::project;

const LIST: u64 = 20;

impl Farm {
    /// Opens sequence 1, lists and probes its frames, and assigns its piece to a new pool worker.
    fn render_sequence(&mut self, open: Command, packs: &[u64]) -> NodeId {
        let by = Caller::Node.in_project(VOTER, project(1)).by();
        self.apply_by(by, open).expect("new");
        for number in packs {
            self.must(open_pack(*number, 1));
            self.must(complete_pack(*number));
        }
        let packs: Vec<VideoId> = packs.iter().copied().map(video_id).collect();
        let set = SetFrames {
            video: video_id(1),
            previous: None,
            list: blob(LIST),
            list_bytes: 100,
            node: VOTER,
            contents: Contents {
                numbers: range(1, 2),
                files: 2,
                size_bytes: 200,
                modified_ns: 0,
                gone: Vec::new(),
                gone_bytes: 0,
                step: 1,
            },
            dirty: vec![range(1, 2)],
            packs,
            leaves_storage: false,
            starts_revision: false,
        };
        self.must(SequenceCommand::SetFrames(Box::new(set)).into());
        let job = self.queued(1, Work::Probe);
        self.must(self.assign(job, VOTER));
        self.must(commands::finish_probe(job, 1, VOTER, header_probe(1)));
        let worker = self.admit(1);
        self.must(self.assign(self.queued(1, Work::Piece), worker));
        worker
    }
}

#[test]
fn a_worker_finds_and_reads_the_packs_and_the_lut_of_its_sequence() {
    let mut farm = Farm::new();
    let (lut, settings) = lut_view();
    let hash = lut.hash();
    farm.must(Command::Proxy(ProxyCommand::SaveLut { lut: Box::new(lut) }));
    let worker = farm.render_sequence(open(1, settings), &[10]);
    let idle = farm.admit(2);
    for file in [blob(10), blob(LIST)] {
        assert!(farm.catalog.can_read_original(worker, &file));
        assert!(!farm.catalog.can_read_original(idle, &file));
    }
    let view = Catalog::from_records(farm.catalog.own_work(worker).records());
    assert!(view.lut(hash).is_some());
    assert_eq!(view.holders(view.video(video_id(10)).unwrap()), [VOTER]);
}

#[test]
fn a_worker_finds_the_nodes_that_mount_its_sequence() {
    let mut farm = Farm::new();
    let storage = "farm".to_owned();
    farm.must(Command::InPlace(commands::mount(storage.clone(), LEARNER)));
    let open = commands::open_sequence(
        video_id(1),
        pattern("sh010"),
        "renders",
        Origin::InPlace { storage },
    );
    let (worker, idle) = (farm.render_sequence(open.into(), &[]), farm.admit(2));
    assert!(farm.catalog.can_read_frames(worker, video_id(1)));
    assert!(!farm.catalog.can_read_frames(idle, video_id(1)));
    let view = Catalog::from_records(farm.catalog.own_work(worker).records());
    assert_eq!(
        view.frame_readers(view.video(video_id(1)).unwrap()),
        [LEARNER]
    );
}
