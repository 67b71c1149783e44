//! Tests of the renditions that a site gets in advance, and of publishing an offline render.

use std::time::Duration;

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{ChangeProject, CreateProject, CreateUser, MoveVideos, UserCommand};
use catalog::placement::SiteRulesChange;
use catalog::upload::offline::{File, Item};
use coordinator::raft::Handle;
use media::hls::names;
use node_storage::bandwidth::Link;
use node_storage::edge::Edge;
use node_storage::origin::Origin;
use node_storage::renditions::{Renditions, Store, keeper};
use protocol::id::{GenerationId, ProjectId, UserId, VideoId};
use protocol::job::Unit;
use testkit::world::{at_ms, blob, upload_id, video_id};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::{Service, fixture};

/// Virtual time in which the services finish their work.
const SETTLE: Duration = Duration::from_secs(15);

struct Site {
    data: tempfile::TempDir,
    catalog: Handle,
    origin: Origin,
    renditions: Renditions,
}

fn project() -> ProjectId {
    ProjectId::derived(at_ms(0), 1, 0)
}

impl Site {
    async fn new() -> Self {
        let (data, catalog) = (tempfile::tempdir().unwrap(), fixture::library().await);
        let site = Self {
            renditions: Renditions::alone(
                Store::open(data.path(), node_storage::folders::Guard::default()).unwrap(),
                &catalog,
            ),
            origin: Origin::in_memory(),
            data,
            catalog,
        };
        let admin = UserCommand::CreateUser(CreateUser {
            user: UserId::from_uuid(uuid::Uuid::from_u128(1)),
            name: "admin".to_owned(),
            is_admin: true,
            ..Default::default()
        });
        site.change(admin).await;
        let (project, name) = (project(), "Show".to_owned());
        let create = UserCommand::CreateProject(CreateProject { project, name });
        site.change(create).await;
        site
    }

    async fn change(&self, command: UserCommand) {
        let command = Command::Users(command);
        self.catalog.propose(Caller::Node, command).await.unwrap();
    }

    async fn set_rule(&self, sites: &[&str]) {
        let sites = SiteRulesChange {
            renditions: Some(sites.iter().map(|&site| site.to_owned()).collect()),
            ..SiteRulesChange::default()
        };
        self.change(UserCommand::ChangeProject(ChangeProject {
            project: project(),
            sites,
            ..ChangeProject::default()
        }))
        .await;
    }

    fn publisher(&self) -> Service {
        let options = fixture::options(&self.data.path().join("outbox"));
        let edge = Edge::in_memory(self.origin.clone(), 1 << 20);
        Service::new(options, self.catalog.clone(), self.origin.clone()).with_site(
            Link::unlimited(),
            self.renditions.clone(),
            edge,
        )
    }

    /// Publishes a video of the project.
    async fn publish(&self) -> (VideoId, GenerationId) {
        let (video, generation) = fixture::probed(&self.catalog, 1, "a.mov", b"original").await;
        let (videos, to) = (vec![video], project());
        let command = UserCommand::MoveVideos(MoveVideos {
            videos,
            to,
            into: None,
        });
        self.change(command).await;
        fixture::render(&self.catalog, video, &self.data.path().join("outbox")).await;
        let mut publisher = self.publisher();
        for _ in 0..3 {
            Box::pin(publisher.reconcile()).await;
        }
        let published = self.catalog.read(|it| it.video(video).unwrap().published);
        assert_eq!(published, Some(generation));
        (video, generation)
    }

    /// Starts a keeper as after a restart, and stops it when it has had time to finish.
    async fn keep(&self, origin: &Origin, reserve_bytes: u64) {
        let (renditions, link) = (self.renditions.clone(), Link::unlimited());
        let keeper = keeper::Service::new(renditions, &origin.clone().into(), link, reserve_bytes);
        let shutdown = CancellationToken::new();
        let running = tokio::spawn(keeper.run(shutdown.clone()));
        sleep(SETTLE).await;
        shutdown.cancel();
        running.await.unwrap();
    }

    /// Whether the site serves every published file with an empty origin.
    async fn has_everything(&self) -> bool {
        let edge = Edge::in_memory(Origin::in_memory(), 1 << 20);
        let edge = edge.with_renditions(self.renditions.clone());
        let keys = self.origin.list("hls").await.unwrap();
        assert!(keys.len() > 10);
        for key in keys.keys() {
            if edge.get(key).await.ok() != Some(self.origin.get(key, 1 << 20).await.unwrap()) {
                return false;
            }
        }
        true
    }

    fn has_files(&self, video: VideoId) -> bool {
        self.data
            .path()
            .join(format!("renditions/hls/{video}"))
            .exists()
    }

    /// Adds a pending upload whose render has begun.
    async fn upload_offline(&self) -> (Item, GenerationId) {
        let (video, generation) = (video_id(9), GenerationId::derived(at_ms(0), 9, 0));
        let probe = fixture::probe();
        let render = self
            .catalog
            .read(|it| it.plan_offline(video, generation, &probe));
        let item = Item::File(File {
            upload: upload_id(9),
            video,
            filename: "a.mov".to_owned(),
            size_bytes: 1,
            blob: Some(blob(9)),
            by: None,
            token: None,
            key: None,
            location: None,
            at: at_ms(0),
            node: fixture::ME,
            copies: vec![fixture::ME],
            render: Some(render.unwrap()),
            failure: None,
            intake: None,
        });
        let stored = self
            .catalog
            .pending()
            .update(item.id(), |_| Some(item.clone()));
        stored.await.unwrap();
        (item, generation)
    }
}

#[tokio::test(start_paused = true)]
async fn the_site_follows_its_rule_but_removes_nothing_on_a_stale_replica() {
    let site = Site::new().await;
    let (video, _) = site.publish().await;
    site.keep(&site.origin, 0).await;
    assert!(!site.has_files(video));

    site.set_rule(&["here"]).await;
    site.keep(&site.origin, u64::MAX).await;
    assert!(!site.has_files(video), "the disk is full");
    site.keep(&site.origin, 0).await;
    assert!(site.has_everything().await);

    site.set_rule(&[]).await;
    site.catalog.simulate_outage(true);
    site.keep(&site.origin, 0).await;
    assert!(site.has_files(video));
    site.catalog.simulate_outage(false);
    site.keep(&site.origin, 0).await;
    assert!(!site.has_files(video));
}

#[tokio::test(start_paused = true)]
async fn units_rendered_at_the_site_are_not_fetched_and_are_removed_with_their_video() {
    let site = Site::new().await;
    site.set_rule(&["here"]).await;
    let (video, _) = site.publish().await;
    site.keep(&Origin::in_memory(), 0).await;
    assert!(site.has_everything().await);
    let delete = Command::DeleteVideo { video };
    site.catalog.propose(Caller::Node, delete).await.unwrap();
    site.keep(&site.origin, 0).await;
    assert!(!site.has_files(video));
}

#[tokio::test(start_paused = true)]
async fn a_damaged_file_is_rejected_and_the_fetch_resumes() {
    let site = Site::new().await;
    let (video, generation) = site.publish().await;
    site.set_rule(&["here"]).await;
    let keys = site.origin.list("hls").await.unwrap();
    let mut keys = keys.keys();
    let key = keys.find(|key| names::Kind::of(key) == Some(names::Kind::WebP));
    let key = key.unwrap();
    let intact = site.origin.get(key, 1 << 20).await.unwrap();
    let damaged = Bytes::from(vec![0; intact.len()]);
    site.origin.put(key, damaged).await.unwrap();
    site.keep(&site.origin, 0).await;
    let folder = site.renditions.store().folder(video, generation);
    assert!(folder.manifest(Unit::Piece(0)).is_ok() && folder.manifest(Unit::Stills).is_err());

    // This origin has only the missing unit.
    site.origin.put(key, intact).await.unwrap();
    let rest = Origin::in_memory();
    let manifest = names::key(video, generation, &names::unit_manifest(Unit::Stills));
    let bytes = site.origin.get(&manifest, 1 << 20).await.unwrap();
    let stills = media::hls::manifest::parse(Unit::Stills, &bytes).unwrap();
    rest.put(&manifest, bytes).await.unwrap();
    for object in stills.objects() {
        let key = names::key(video, generation, &object.name);
        let bytes = site.origin.get(&key, 1 << 20).await.unwrap();
        rest.put(&key, bytes).await.unwrap();
    }
    site.keep(&rest, 0).await;
    assert!(site.has_everything().await);
}

/// The outbox is filled before the catalogue has the generation.
#[tokio::test(start_paused = true)]
async fn the_files_of_a_pending_item_are_never_cleaned_up() {
    let site = Site::new().await;
    let (item, generation) = site.upload_offline().await;
    let outbox = site.data.path().join(format!("outbox/{generation}"));
    let local = site.data.path().join("renditions");
    for folder in [&outbox, &local.join(names::folder(video_id(9), generation))] {
        std::fs::create_dir_all(folder).unwrap();
    }
    for is_pending in [true, false] {
        site.publisher().clean_outbox().await.unwrap();
        site.keep(&site.origin, 0).await;
        assert_eq!(outbox.exists(), is_pending);
        assert_eq!(site.has_files(video_id(9)), is_pending);
        site.catalog.pending().remove(item.id()).await.unwrap();
    }
}
