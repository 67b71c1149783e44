//! Tests of `/api/v1/ingest`: plans, and the safety of the cards that they prepare.

use api_types::upload::card::CardContents;
use api_types::upload::ingest::{IngestAction, IngestPlan};
use catalog::access::caller::Caller;
use catalog::upload::card::CardCommand;
use catalog::upload::manifest::ManifestPart;
use protocol::id::{BlobHash, ProjectId};
use serde_json::{Value, json};
use testkit::commands;

use super::access::users::{test_project, user};
use super::*;

/// A request for the folder `/mnt/Coast`, with the samples and hashes of its files.
fn request(files: &[(&str, &str)]) -> Value {
    let files: Vec<Value> = files
        .iter()
        .map(|(path, content)| {
            json!({
                "path": path,
                "size_bytes": content.len(),
                "sample": BlobHash::of(content.repeat(2).as_bytes()),
                "blake3": BlobHash::of(content.as_bytes()),
            })
        })
        .collect();
    json!({
        "listing": {"name": "Coast", "source_folder": "/mnt/Coast", "files": files},
        "options": {"detect": "all"},
    })
}

/// A node whose cards are safe with one copy.
async fn single_copy_node() -> Node {
    let node = Node::new().await;
    let mut settings = node.catalog.read(|all| all.settings().clone());
    settings.copies = 1;
    let command = catalog::Command::SetSettings { settings };
    node.catalog.propose(Caller::Node, command).await.unwrap();
    node
}

async fn post(node: &Node, step: &str, body: &Value) -> Answer {
    let path = format!("/api/v1/ingest/{step}");
    node.json(Method::POST, &path, &body.to_string()).await
}

async fn card(node: &Node, plan: &IngestPlan) -> CardContents {
    let id = plan.card.as_ref().unwrap().id;
    node.get(&format!("/api/v1/cards/{id}")).await.json()
}

/// Uploads a file that is on no card. Its content is its name.
async fn store(node: &Node, number: u128, name: &str) -> VideoId {
    store_content(node, number, name, name).await
}

async fn store_content(node: &Node, number: u128, name: &str, content: &str) -> VideoId {
    let (video, upload) = fixture::open(&node.catalog, number, name, content.len() as u64).await;
    let hash = BlobHash::of(content.as_bytes());
    let spool = node.data.path().join("file");
    std::fs::write(&spool, content).unwrap();
    drop(node.api.blobs.adopt(&spool, &hash).unwrap());

    let complete = commands::complete_upload(upload, hash, node.catalog.node());
    node.catalog.propose(Caller::Node, complete).await.unwrap();
    video
}

#[tokio::test]
async fn a_duplicate_is_sampled_hashed_and_then_put_on_the_card() {
    let node = single_copy_node().await;
    let video = store(&node, 2, "a.mov").await;
    let body = request(&[("a.mov", "a.mov"), ("empty", "")]);
    for (missing, action) in [
        ("sample", IngestAction::Sample),
        ("blake3", IngestAction::Hash),
        ("modified_ms", IngestAction::Stored),
    ] {
        let mut partial = body.clone();
        partial["listing"]["files"][0][missing] = Value::Null;
        let plan: IngestPlan = post(&node, "plan", &partial).await.json();
        assert_eq!(plan.files[0].action, action);
    }
    assert_eq!(node.catalog.read(|all| all.cards().count()), 0);

    for _ in 0..2 {
        let plan: IngestPlan = post(&node, "prepare", &body).await.json();
        assert_eq!(plan.files[0].video, Some(video));
        let shown = card(&node, &plan).await.card;
        assert_eq!((shown.videos, shown.other_files), (1, 1));
        assert!(shown.safe_to_erase && !shown.is_camera_card, "{shown:?}");
    }

    let mut changed = body;
    changed["listing"]["files"][0]["blake3"] = json!(BlobHash::of(b"other"));
    let plan: IngestPlan = post(&node, "prepare", &changed).await.json();
    assert_eq!(plan.files[0].action, IngestAction::Send);
    assert!(!card(&node, &plan).await.card.safe_to_erase);
}

#[tokio::test]
async fn a_file_in_another_project_is_no_duplicate() {
    let (node, _) = Node::studio().await;
    store(&node, 2, "a.mov").await;
    let prepare = async |role: &str, project: ProjectId| {
        let mut body = request(&[("a.mov", "a.mov")]);
        body["project"] = json!(project);
        node.by(role, "POST", "/api/v1/ingest/prepare", &body.to_string())
            .await
    };

    for (project, action) in [
        (ProjectId::LIBRARY, IngestAction::Stored),
        (test_project(), IngestAction::Send),
    ] {
        let plan: IngestPlan = prepare("admin", project).await.json();
        assert_eq!((plan.project, plan.files[0].action), (project, action));
        let videos = node.catalog.read(|all| {
            let card = plan.card.as_ref().unwrap().id;
            all.files_of_card(card).count()
        });
        assert_eq!(videos, usize::from(action == IngestAction::Stored));
    }
    prepare("viewer", test_project())
        .await
        .check_problem(403, "forbidden");
    prepare("outsider", test_project())
        .await
        .check_problem(404, "project_not_found");
}

#[tokio::test]
async fn an_editor_of_several_projects_has_to_name_one() {
    let (node, _) = Node::studio().await;
    let body = request(&[("a.mov", "a.mov")]).to_string();
    let plan = async || {
        node.by("editor", "POST", "/api/v1/ingest/plan", &body)
            .await
    };
    assert_eq!(plan().await.json::<IngestPlan>().project, test_project());

    let other = ProjectId::derived(protocol::time::Timestamp::from_millis(1), 7, 2);
    let role = Some(protocol::role::AccessLevel::Editor);
    node.users(commands::create_project(other, "Other")).await;
    node.users(commands::set_member(other, user("editor"), role))
        .await;
    plan().await.check_problem(422, "project_required");

    // The library is no exception.
    let by_admin = node.by("admin", "POST", "/api/v1/ingest/plan", &body).await;
    by_admin.check_problem(422, "project_required");
}

#[tokio::test]
async fn the_files_beside_a_restricted_shot_stay_out_of_its_old_project() {
    let node = Node::new().await;
    let shot = node.empty_shot("/mnt/Coast").await;
    node.add_users().await;
    node.users(commands::move_video(shot, test_project())).await;
    let role = Some(protocol::role::AccessLevel::Manager);
    node.users(commands::set_member(test_project(), user("admin"), role))
        .await;
    let path = format!("/api/v1/projects/{}", test_project());
    let restricted = node
        .by("admin", "PATCH", &path, r#"{"is_sealed":true}"#)
        .await;
    assert_eq!(restricted.status, StatusCode::OK, "{:?}", restricted.body);

    let plan = async |names: &[&str]| {
        let files: Vec<_> = names.iter().map(|name| (*name, *name)).collect();
        let mut body = request(&files);
        body["project"] = json!(ProjectId::LIBRARY);
        let answer = node
            .by("admin", "POST", "/api/v1/ingest/prepare", &body.to_string())
            .await;
        let plan: IngestPlan = answer.json();
        let reasons = plan.files.iter().map(|file| file.reason.as_deref());
        let withheld: Vec<bool> = reasons.map(|it| it == Some("restricted_shot")).collect();
        (plan.project, withheld)
    };

    let names = ["sh010.1001.exr", "sh010.wav", "notes.txt", "other/a.mov"];
    assert_eq!(plan(&names[..2]).await, (test_project(), vec![false; 2]));
    assert_eq!(
        plan(&names).await,
        (ProjectId::LIBRARY, vec![false, true, true, false])
    );
}

#[tokio::test]
async fn a_card_is_safe_only_while_its_confirmed_shot_is_in_the_library() {
    let node = single_copy_node().await;
    store(&node, 2, "a.mov").await;
    let body = request(&[
        ("a.mov", "a.mov"),
        ("sh010.1001.exr", "frame 1001, take 1"),
        ("sh010.1002.exr", "frame 1002, take 1"),
    ]);
    let plan: IngestPlan = post(&node, "prepare", &body).await.json();
    let video = node.empty_shot(&plan.shots[0].folder).await;
    node.add_frames(video, 1001..=1002, 1).await;
    let confirm = async |numbers: [i64; 2], take: u8| {
        let frames = numbers.map(|number| {
            let hash = BlobHash::of(format!("frame {number}, take {take}").as_bytes());
            json!({"number": number, "blake3": hash})
        });
        let shot = json!({
            "project": plan.project, "card": plan.card.as_ref().unwrap().key,
            "path": plan.shots[0].path, "video": video, "frames": frames,
        });
        post(&node, "confirm", &shot).await
    };

    for (numbers, take) in [([1001, 1001], 1), ([1001, 1003], 1), ([1001, 1002], 2)] {
        confirm(numbers, take)
            .await
            .check_problem(409, "frames_not_stored");
    }
    assert!(!card(&node, &plan).await.card.safe_to_erase);
    assert_eq!(
        confirm([1001, 1002], 1).await.status,
        StatusCode::NO_CONTENT
    );
    assert!(card(&node, &plan).await.card.safe_to_erase);

    let again: IngestPlan = post(&node, "prepare", &body).await.json();
    let shown = card(&node, &again).await;
    assert!(shown.card.safe_to_erase && !again.shots[0].needs_confirmation);
    assert_eq!(shown.missing_files, 1);

    node.add_frames(video, 1003..=1003, 2).await;
    assert!(card(&node, &plan).await.card.safe_to_erase);

    let id = shown.card.id;
    let confirmed = node
        .catalog
        .read(|all| all.manifest_entry(id, &plan.shots[0].path).cloned());
    node.add_frames(video, 1002..=1002, 3).await;
    assert!(!card(&node, &plan).await.card.safe_to_erase);

    // A confirmation that was compared before the replacement commits after it.
    let late = CardCommand::Manifest(ManifestPart {
        card: id,
        entries: vec![confirmed.unwrap()],
    });
    node.catalog
        .propose(Caller::Node, catalog::Command::Card(late))
        .await
        .unwrap();
    assert!(!card(&node, &plan).await.card.safe_to_erase);

    node.add_frames(video, 1002..=1002, 1).await;
    confirm([1001, 1002], 1).await;
    assert!(card(&node, &plan).await.card.safe_to_erase);

    node.call(Method::DELETE, &format!("/api/v1/videos/{video}"), &[], "")
        .await;
    assert!(!card(&node, &plan).await.card.safe_to_erase);
}

#[tokio::test]
async fn a_folder_at_another_path_has_the_same_card_and_shot_only_if_its_frames_are_equal() {
    let node = Node::new().await;
    store(&node, 2, "a.mov").await;
    let shot = node.empty_shot("/mnt/Coast").await;
    node.add_frames(shot, 1001..=1002, 1).await;
    let folder = |source: &str, number: u32, take: u8| {
        let name = format!("sh010.{number}.exr");
        let content = format!("frame {number}, take {take}");
        let mut body = request(&[
            ("a.mov", "a.mov"),
            ("sh010.1001.exr", "frame 1001, take 1"),
            (name.as_str(), content.as_str()),
        ]);
        body["listing"]["source_folder"] = json!(source);
        body
    };
    let first: IngestPlan = post(&node, "prepare", &folder("/mnt/Coast", 1002, 1))
        .await
        .json();
    let id = first.card.unwrap().id;

    for (source, number, take, is_same) in [
        ("/mnt/Coast", 1002, 2, true),
        ("/san/Coast", 1002, 1, true),
        ("/san/Coast", 1002, 2, false),
        ("/san/Coast", 1003, 1, false),
    ] {
        let plan: IngestPlan = post(&node, "plan", &folder(source, number, take))
            .await
            .json();
        assert_eq!(
            (plan.card.unwrap().id == id, plan.shots[0].video),
            (is_same, is_same.then_some(shot)),
            "{source} {number} {take}"
        );
    }

    let mut unhashed = folder("/san/Coast", 1002, 2);
    unhashed["listing"]["files"][2]["blake3"] = Value::Null;
    let plan: IngestPlan = post(&node, "prepare", &unhashed).await.json();
    assert!(plan.card.is_none() && !plan.is_final);
    assert_eq!(plan.files[2].action, IngestAction::Hash);
}

#[tokio::test]
async fn a_shared_wav_file_does_not_let_another_folder_complete_a_card() {
    let node = single_copy_node().await;
    store(&node, 2, "tone.wav").await;
    let mut body = request(&[
        ("tone.wav", "tone.wav"),
        ("sh010.1001.exr", "frame 1001, take 2"),
    ]);
    let incomplete: IngestPlan = post(&node, "prepare", &body).await.json();

    let shot = node.empty_shot("/ep2/Coast").await;
    node.add_frames(shot, 1001..=1001, 1).await;
    body["listing"]["source_folder"] = json!("/ep2/Coast");
    body["listing"]["files"][1]["blake3"] = json!(BlobHash::of(b"frame 1001, take 1"));
    let other: IngestPlan = post(&node, "prepare", &body).await.json();

    assert!(card(&node, &other).await.card.safe_to_erase);
    assert!(!card(&node, &incomplete).await.card.safe_to_erase);
}

#[tokio::test]
async fn a_count_that_includes_a_shot_stays_until_the_card_is_removed() {
    let node = single_copy_node().await;
    let video = store(&node, 2, "a.mov").await;
    let body = request(&[("a.mov", "a.mov"), ("sh010.1001.exr", "frame 1001, take 1")]);
    let plan: IngestPlan = post(&node, "plan", &body).await.json();
    let shot = node.empty_shot(&plan.shots[0].folder).await;
    node.add_frames(shot, 1001..=1001, 1).await;

    // An older client sends this count for a shot, but also for a file that it then fails to upload.
    let key = &plan.card.as_ref().unwrap().key;
    let old = json!({"key": key, "name": "Coast", "path": "a.mov", "video": video, "files": 2});
    node.json(Method::POST, "/api/v1/cards", &old.to_string())
        .await;
    let plan: IngestPlan = post(&node, "prepare", &body).await.json();
    let shown = card(&node, &plan).await.card;
    assert!(
        !shown.safe_to_erase && shown.safety_detail.contains("cards rm"),
        "{shown:?}"
    );

    node.call(
        Method::DELETE,
        &format!("/api/v1/cards/{}", shown.id),
        &[],
        "",
    )
    .await;
    let plan: IngestPlan = post(&node, "prepare", &body).await.json();
    assert!(card(&node, &plan).await.card.safe_to_erase);
}

#[tokio::test]
async fn files_and_frames_that_only_a_checksum_file_lists_are_reported() {
    let node = Node::new().await;
    let entries = [
        "a.mov",
        "b.mov",
        "Thumbs.db",
        "sh010.1001.exr",
        "sh010.1002.exr",
    ]
    .map(|name| format!("<hash><file>{name}</file><size>5</size></hash>"));
    let list = format!("<hashlist>{}</hashlist>", entries.concat());
    store(&node, 2, "a.mov").await;
    store_content(&node, 3, "day.mhl", &list).await;
    let shot = node.empty_shot("/mnt/Coast").await;
    node.add_frames(shot, 1001..=1001, 1).await;
    let files = [
        ("a.mov", "a.mov"),
        ("day.mhl", list.as_str()),
        ("sh010.1001.exr", "frame 1001, take 1"),
        ("b.mov", "b.mov"),
    ];

    for (count, missing) in [
        (3, "(2): b.mov, sh010.1002.exr"),
        (4, "(1): sh010.1002.exr"),
    ] {
        let plan: IngestPlan = post(&node, "prepare", &request(&files[..count]))
            .await
            .json();
        let shown = card(&node, &plan).await;
        assert_eq!(
            shown.warnings,
            [format!(
                "The checksum file day.mhl lists files that are missing {missing}."
            )]
        );
    }
}

#[tokio::test]
async fn a_card_is_unsafe_unless_it_has_all_that_its_checksum_file_lists() {
    let list =
        |name: &str| format!("<hashlist><hash><file>{name}</file><size>5</size></hash></hashlist>");
    for (list, problem) in [
        (list("a.mov"), None),
        (list("b.mov"), Some("are missing (1): b.mov")),
        (list("empty"), Some("are missing (1): empty")),
        (
            list("a.mov").replace("<size>", "<crc64>12</crc64><size>"),
            Some("unsupported or malformed (1): a.mov"),
        ),
        ("<hashlist><hash><fi".to_owned(), Some("cannot be used")),
    ] {
        let node = single_copy_node().await;
        store(&node, 2, "a.mov").await;
        store_content(&node, 3, "day.mhl", &list).await;
        let mut body = request(&[("a.mov", "a.mov"), ("day.mhl", &list), ("empty", "")]);
        // No service verifies the files here.
        body["options"]["detect"] = json!("duplicates");
        post(&node, "prepare", &body).await;

        let cards: Value = node.get("/api/v1/cards").await.json();
        let shown = &cards["items"][0];
        assert_eq!(shown["safe_to_erase"], problem.is_none(), "{shown}");
        assert_eq!(shown["is_partial"], problem.is_some(), "{shown}");
        assert!(
            shown["safety_detail"]
                .to_string()
                .contains(problem.unwrap_or_default())
        );
    }
}

#[tokio::test]
async fn a_card_with_one_of_two_configured_copies_is_unsafe() {
    let node = Node::new().await;
    store(&node, 2, "a.mov").await;
    let plan: IngestPlan = post(&node, "prepare", &request(&[("a.mov", "a.mov")]))
        .await
        .json();

    let shown = card(&node, &plan).await.card;
    assert!(!shown.safe_to_erase && shown.is_single_copy, "{shown:?}");
}

#[tokio::test]
async fn the_audio_of_a_shot_stays_an_item_beside_a_video_with_its_name() {
    let node = Node::new().await;
    store(&node, 2, "a.mov").await;
    store(&node, 3, "a.wav").await;

    let body = request(&[("a.mov", "a.mov"), ("a.wav", "a.wav"), ("a.1.exr", "x")]);
    let plan: IngestPlan = post(&node, "prepare", &body).await.json();
    assert_eq!(card(&node, &plan).await.card.videos, 2);
}

#[tokio::test]
async fn invalid_options_are_refused_before_any_upload() {
    let node = Node::new().await;
    for (option, value, code) in [
        ("fields", json!({"Shot Name": "a"}), "bad_field"),
        ("pattern", json!("a.exr"), "bad_pattern"),
        ("into_path", json!("../a"), "bad_filename"),
    ] {
        let mut body = request(&[("a.mov", "x")]);
        body["options"][option] = value;
        post(&node, "prepare", &body).await.check_problem(422, code);
    }

    let mut body = request(&[]);
    body["listing"]["skipped"] = json!(vec![""; 200_001]);
    post(&node, "plan", &body)
        .await
        .check_problem(413, "listing_too_large");
}

#[tokio::test]
async fn a_disconnected_node_records_the_manifest_and_asks_for_duplicates_and_frames_as_files() {
    let mut node = single_copy_node().await;
    store(&node, 2, "a.mov").await;
    node.api.catalog = node.catalog.with_local_view();
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);
    node.catalog.simulate_outage(true);

    let body = request(&[("a.mov", "a.mov"), ("b.1.exr", "x"), ("empty", "")]);
    let plan: IngestPlan = post(&node, "prepare", &body).await.json();
    assert!(plan.is_final && plan.shots.is_empty());
    assert!(plan.warnings[0].contains("disconnected"));
    assert_eq!(
        (plan.files[0].action, plan.files[0].video),
        (IngestAction::Send, None)
    );

    let shown = card(&node, &plan).await.card;
    assert!(!shown.safe_to_erase);
    node.api
        .catalog
        .read(|all| assert_eq!(all.unmet_paths(shown.id, &[]), ["a.mov", "b.1.exr"]));
    assert_eq!(node.catalog.read(|all| all.cards().count()), 0);
}

const SHOT_CARD: [(&str, &str); 3] = [
    ("a.mov", "a.mov"),
    ("sh010.1001.exr", "frame 1001, take 1"),
    ("sh010.1002.exr", "frame 1002, take 1"),
];

/// A node that has stored [`SHOT_CARD`], with its frames as a shot.
async fn node_with_shot() -> (Node, IngestPlan) {
    let node = single_copy_node().await;
    store(&node, 2, "a.mov").await;
    let shot = node.empty_shot("/mnt/Coast").await;
    node.add_frames(shot, 1001..=1002, 1).await;

    let plan = post(&node, "prepare", &request(&SHOT_CARD)).await.json();
    (node, plan)
}

#[tokio::test]
async fn the_videos_of_a_card_include_its_shots() {
    let (node, plan) = node_with_shot().await;
    let id = plan.card.unwrap().id;

    for (filter, total) in [("", 2), ("&subfolders=false", 2), ("&folder=edit", 0)] {
        let route = format!("/api/v1/videos?card={id}{filter}");
        let page: Value = node.get(&route).await.json();
        assert_eq!(page["total"], total, "{filter}");
    }

    // Rules match only probed videos, so `a.mov` doesn't count.
    let shot = |all: &Catalog| all.sequences_from_card(id).next().unwrap().id;
    node.play_shot(node.catalog.read(shot), |_| ()).await;
    for (card, videos) in [("co*", 1), (id.to_string().as_str(), 1), ("other", 0)] {
        let rule = json!({"name": card, "filter": {"card": card}, "past": true}).to_string();
        let rule: Value = node.json(Method::POST, "/api/v1/rules", &rule).await.json();
        assert_eq!(rule["videos"], videos, "{rule}");
    }
}

#[tokio::test]
async fn a_pull_list_names_the_card_of_a_shot() {
    let (node, plan) = node_with_shot().await;
    let card = plan.card.unwrap();
    let first_shot = |all: &Catalog| all.shots_of_card(card.id).next().unwrap().id;
    let shot = node.catalog.read(first_shot);
    node.play_shot(shot, |_| {}).await;

    let event = json!({"event": "001", "video_id": shot, "in_frame": 0, "out_frame": 1});
    let body = json!({ "events": [event] }).to_string();
    let pull: Value = node.json(Method::POST, "/api/v1/pulls", &body).await.json();

    let row = pull["list_csv"].as_str().unwrap().lines().nth(1).unwrap();
    assert_eq!(row.split(',').nth(3), Some(card.name.as_str()));
}

#[tokio::test]
async fn a_disconnected_node_does_not_ask_for_a_stored_shot_again() {
    let (mut node, first) = node_with_shot().await;
    node.api.catalog = node.catalog.with_local_view();
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);
    node.catalog.simulate_outage(true);

    let mut body = request(&SHOT_CARD);
    body["listing"]["files"][2]["blake3"] = Value::Null;
    let plan: IngestPlan = post(&node, "prepare", &body).await.json();
    assert_eq!(plan.files[2].action, IngestAction::Hash);
    let shown = card(&node, &first).await.card;
    assert_eq!((shown.image_sequences, shown.size_bytes), (1, 41));

    let body = request(&[SHOT_CARD.as_slice(), &[("b.1.exr", "x")]].concat());
    let plan: IngestPlan = post(&node, "prepare", &body).await.json();
    assert!(plan.is_final && plan.shots.len() == 1 && plan.shots[0].is_duplicate);
    assert!(plan.warnings[0].contains("b.#.exr"), "{:?}", plan.warnings);
    let unmet = |all: &Catalog| all.unmet_paths(shown.id, &[]).join(" ");
    assert_eq!(node.api.catalog.read(unmet), "b.1.exr");
}

#[tokio::test]
async fn a_download_has_the_later_of_a_frame_and_a_file_at_its_path() {
    let (mut node, plan) = node_with_shot().await;
    let id = plan.card.as_ref().unwrap().id;
    let loose = [
        SHOT_CARD[0],
        ("sh010.1002.exr", "new"),
        ("sh010.1003.exr", "other"),
    ];
    for (number, (name, content)) in (30..).zip(&loose[1..]) {
        store_content(&node, number, name, content).await;
    }
    let mut body = request(&loose);
    body["options"]["detect"] = json!("duplicates");
    post(&node, "prepare", &body).await;

    // In an outage, each report is later than the previous one, whatever the clock says.
    node.api.catalog = node.catalog.with_local_view();
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);
    node.catalog.simulate_outage(true);

    let check = async |expected: [&str; 4], is_superseded: bool| {
        let zip = node.get(&format!("/api/v1/cards/{id}/archive")).await;
        let files = library::zip_downloads::files(&zip.body);
        let mut contents: Vec<_> = files
            .iter()
            .map(|(_, content)| content.as_slice())
            .collect();
        contents.sort_unstable();
        assert_eq!(contents, expected.map(str::as_bytes));

        let shown = card(&node, &plan).await;
        let recordings = shown.recordings.iter();
        let superseded: Vec<_> = recordings
            .flat_map(|it| it.parts.iter().chain(&it.sidecars))
            .chain(&shown.others)
            .filter(|file| file.is_superseded)
            .map(|file| file.path.as_str())
            .collect();
        let expected = Vec::from_iter(is_superseded.then_some("sh010.1002.exr"));
        assert_eq!(superseded, expected);
        let frames = &shown.shots[0].superseded_frames;
        assert_eq!(frames.contains(&1002), !is_superseded);
    };
    let prepare = async |body: &Value| {
        let plan: IngestPlan = post(&node, "prepare", body).await.json();
        assert_eq!(plan.card.unwrap().id, id);
    };

    prepare(&body).await;
    check(["a.mov", "frame 1001, take 1", "new", "other"], false).await;

    prepare(&request(&SHOT_CARD)).await;
    check(
        ["a.mov", "frame 1001, take 1", "frame 1002, take 1", "other"],
        true,
    )
    .await;
}

#[tokio::test]
async fn a_card_is_listed_in_the_folders_above_its_items() {
    let node = Node::new().await;
    store(&node, 2, "a.mov").await;
    let mut body = request(&[("edit/a.mov", "a.mov")]);
    body["options"]["into_path"] = json!("Day 1");
    post(&node, "prepare", &body).await;

    let route = format!("/api/v1/projects/{}/folders", ProjectId::LIBRARY);
    for (path, count) in [
        ("Day 1", 1),
        ("Day 1/Coast/edit", 1),
        ("Day 1/Coast/audio", 0),
        ("Coast", 0),
    ] {
        let new = json!({"path": path}).to_string();
        let folder: Value = node.json(Method::POST, &route, &new).await.json();
        let id = folder["id"].as_str().unwrap();

        let cards: Value = node
            .get(&format!("/api/v1/cards?in_folder={id}"))
            .await
            .json();
        assert_eq!(cards["items"].as_array().unwrap().len(), count, "{path}");
    }
}
