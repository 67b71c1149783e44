//! Tests of uploads over QUIC in a cluster with user accounts.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{ChangeProject, SignIn, UserCommand};
use protocol::api_token::Secret;
use protocol::id::{ProjectId, UserId};
use protocol::role::AccessLevel;
use protocol::time::Timestamp;
use testkit::commands;

use super::*;

impl World {
    pub(super) async fn users(&self, command: UserCommand) {
        let command = Command::Users(command);
        self.catalogue.propose(Caller::Node, command).await.unwrap();
    }

    /// Adds a signed-in user with the editor role in a project of their own.
    pub(super) async fn editor(&self, number: u8) -> Secret {
        let at = Timestamp::from_millis(1);
        let user = UserId::derived(at, number.into(), 1);
        let project = ProjectId::derived(at, number.into(), 2);
        let secret = Secret::from_bytes([number; 32]);
        for command in [
            commands::create_user(user, format!("person {number}"), number == 1),
            commands::create_project(project, format!("project {number}")),
            commands::set_member(project, user, Some(AccessLevel::Editor)),
            UserCommand::SignIn(SignIn {
                credential: secret.hash(),
                user,
                label: "test".to_owned(),
                valid_until: Timestamp::from_millis(i64::MAX / 2),
                ..Default::default()
            }),
        ] {
            self.users(command).await;
        }
        secret
    }
}

fn source(path: &std::path::Path, secret: Option<Secret>) -> Arc<Source> {
    let mut source = Source::open(path).unwrap().unwrap();
    source.secret = secret;
    Arc::new(source)
}

#[tokio::test]
async fn an_unauthenticated_client_does_not_learn_which_files_exist() {
    let world = World::new();
    let node = world.start();
    let size_bytes = CHUNK + 3;
    let (path, _) = world.file("secret.mov", size_bytes);
    node.upload(&path).await.unwrap();
    world.editor(1).await;
    let ana = world.editor(2).await;
    let announce = world.catalogue.announce(testkit::cluster::voter(NodeId(1)));
    announce.await.unwrap();

    let connection = node.connect().await;
    let node_status = upload_client::node_status(&connection, size_bytes)
        .await
        .unwrap();
    assert!(!node_status.has_same_size_file);
    assert_eq!([node_status.node, node_status.site], ["#1", ""]);
    let anonymous = source(&path, None);
    let known = upload_client::known(&connection, &anonymous, |_| ()).await;
    assert_eq!(known.unwrap(), None);
    let open = async |secret| {
        let source = source(&path, secret);
        upload_client::open(&connection, &source, upload_client::Begin::default()).await
    };
    for secret in [None, Some(Secret::from_bytes([99; 32]))] {
        assert!(open(secret).await.is_err());
    }
    open(Some(ana)).await.unwrap();
    node.stop().await;
}

#[tokio::test]
async fn a_user_cannot_resume_another_users_upload() {
    let world = World::new();
    let node = world.start();
    let (path, _) = world.file("reel.mov", 2 * CHUNK);
    // The first user is an administrator, who would have to choose a project.
    world.editor(1).await;
    let (ana, ben, cleo) = (
        world.editor(2).await,
        world.editor(3).await,
        world.editor(4).await,
    );
    let connection = node.connect().await;
    let open = async |secret| {
        let source = source(&path, Some(secret));
        let opened = upload_client::open(&connection, &source, upload_client::Begin::default());
        opened.await.unwrap()
    };
    let first = open(ana).await;
    let (second, third) = (open(ben).await, open(cleo).await);
    assert_ne!(first.video, second.video);
    assert_ne!(second.video, third.video);
    assert_eq!(open(ana).await.upload, first.upload, "her own one");

    // A client must still send the file if another user has already uploaded it.
    let upload = async |secret| {
        let source = source(&path, Some(secret));
        let sent = upload_client::upload(
            &connection,
            &source,
            upload_client::Begin::default(),
            |_| {},
        );
        sent.await.unwrap()
    };
    let finished = upload(ana).await;
    let other = upload(ben).await;
    assert!(other.was_sent && other.video != finished.video);
    node.stop().await;
}

/// The project that [`World::editor`] creates.
pub(super) fn project(number: u64) -> ProjectId {
    ProjectId::derived(Timestamp::from_millis(1), number, 2)
}

#[tokio::test]
async fn a_file_that_is_uploaded_to_two_projects_is_added_to_both() {
    let world = World::new();
    let node = world.start();
    let (path, _) = world.file("reel.mov", CHUNK + 3);
    let admin = world.editor(1).await;
    world.editor(2).await;
    let connection = node.connect().await;
    let upload = async |project| {
        let mut source = Source::open(&path).unwrap().unwrap();
        (source.secret, source.project) = (Some(admin), Some(project));
        let (source, begin) = (Arc::new(source), upload_client::Begin::default());
        let sent = upload_client::upload(&connection, &source, begin, |_| {});
        sent.await.unwrap().video
    };
    let videos = [upload(project(1)).await, upload(project(2)).await];
    for (video, expected) in videos.into_iter().zip([project(1), project(2)]) {
        let found = world
            .catalogue
            .read(|all| all.video(video).map(|video| video.project));
        assert_eq!(found, Some(expected));
        assert_eq!(upload(expected).await, video, "a repeat adds nothing");
    }
    node.stop().await;
}

#[tokio::test]
async fn an_archived_project_is_named_only_to_users_who_can_see_it() {
    let world = World::new();
    let node = world.start();
    let (admin, outsider) = (world.editor(1).await, world.editor(2).await);
    let archive = ChangeProject {
        project: project(1),
        is_closed: Some(true),
        ..ChangeProject::default()
    };
    world.users(UserCommand::ChangeProject(archive)).await;
    let refusal = |secret: Secret| {
        let caller = node
            .handle
            .caller(Some(node.handle.token_of(&secret)), Some(project(1)));
        caller.unwrap_err().sentence()
    };
    assert_eq!(
        refusal(admin),
        "Project \"project 1\" is archived; unarchive it or choose another project."
    );
    assert!(refusal(outsider).contains("was not found"));
    node.stop().await;
}
