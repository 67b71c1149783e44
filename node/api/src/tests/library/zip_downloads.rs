//! Tests of download lists and ZIP archives: names, contents and errors.

use api_types::library::download::{ArchiveSummary, DownloadList};
use api_types::upload::card::{Card, CardContents};

use crate::tests::*;

const FORM: [(&str, &str); 1] = [("content-type", "application/x-www-form-urlencoded")];

async fn archive(node: &Node, form: &str) -> Answer {
    let path = "/api/v1/archive";
    node.call(Method::POST, path, &FORM, form).await
}

/// Reads the names and contents of an uncompressed ZIP archive through its central directory.
pub(crate) fn files(zip: &[u8]) -> Vec<(String, Vec<u8>)> {
    let u16_at = |at: usize| usize::from(u16::from_le_bytes([zip[at], zip[at + 1]]));
    let u32_at = |at: usize| u16_at(at) | u16_at(at + 2) << 16;
    let end = zip.len() - 22;
    let mut at = u32_at(end + 16);
    let mut files = Vec::new();
    for _ in 0..u16_at(end + 10) {
        let (size, name, extra) = (u32_at(at + 24), u16_at(at + 28), u16_at(at + 30));
        let header = u32_at(at + 42);
        let begin = header + 30 + u16_at(header + 26) + u16_at(header + 28);
        let content = zip[begin..begin + size].to_vec();
        assert_eq!(u32_at(at + 16), crc32fast::hash(&content) as usize);
        let path = String::from_utf8(zip[at + 46..at + 46 + name].to_vec());
        files.push((path.expect("UTF-8"), content));
        at += 46 + name + extra;
    }
    assert_eq!(at, end);
    files
}

#[tokio::test]
async fn an_archive_has_the_originals_of_several_videos() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let (unfinished, _) = fixture::open(&node.catalog, 7, "later.mov", 100).await;
    let form = format!("videos={video},{unfinished},{video}&name=Day%204:%20harbour");
    let answer = archive(&node, &form).await;
    assert_eq!(answer.status, StatusCode::OK);
    assert_eq!(answer.header("content-type"), "application/zip");
    assert_eq!(
        answer.header("content-length"),
        answer.body.len().to_string()
    );
    let name = answer.header("content-disposition");
    assert!(name.contains("\"Day 4_ harbour.zip\""), "{name}");
    let content = ORIGINAL.to_vec();
    assert_eq!(answer.header("reelmesh-missing-files"), "1");
    assert_eq!(
        files(&answer.body)[..2],
        [
            ("Reel é.mov".to_owned(), content.clone()),
            ("Reel é-2.mov".to_owned(), content)
        ]
    );

    let only_zip = node.call(Method::POST, "/api/v1/archive.zip", &FORM, &form);
    assert_eq!(files(&only_zip.await.body), files(&answer.body));

    let answer = archive(&node, &format!("videos={video}&summary=true")).await;
    let summary: ArchiveSummary = answer.json();
    assert_eq!(
        (summary.files, summary.size_bytes),
        (1, ORIGINAL.len() as u64)
    );
}

#[tokio::test]
async fn an_archive_without_files_is_refused() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let proxies = archive(&node, &format!("videos={video}&media=proxies")).await;
    proxies.check_problem(409, "no_files");
    let unknown = VideoId::from_uuid(uuid::Uuid::from_u128(7));
    let answer = archive(&node, &format!("videos={unknown}")).await;
    answer.check_problem(404, "video_not_found");
    let answer = archive(&node, "videos=x").await;
    answer.check_problem(400, "bad_query");
    let answer = archive(&node, "videos=x&size=7").await;
    answer.check_problem(422, "bad_body");
}

#[tokio::test]
async fn a_card_is_downloaded_without_its_files_in_hidden_projects() {
    use crate::tests::access::users::test_project;
    use testkit::commands::{create_project, move_video};

    let (node, video) = Node::studio().await;
    let (moved, _) = fixture::probed(&node.catalog, 2, "Moved.mov", ORIGINAL).await;
    node.users(move_video(moved, test_project())).await;
    let mut path = String::new();
    for (name, video) in [("A.MOV", video), ("B.MOV", moved)] {
        let body = serde_json::json!({"key": "1", "name": "A001", "path": name, "video": video});
        let body = body.to_string();
        let card: Card = node
            .by("admin", "POST", "/api/v1/cards", &body)
            .await
            .json();
        path = format!("/api/v1/cards/{}", card.id);
    }
    let hidden = protocol::id::ProjectId::derived(protocol::time::Timestamp::from_millis(1), 7, 2);
    node.users(create_project(hidden, "Hidden")).await;
    node.users(move_video(moved, hidden)).await;

    let contents: serde_json::Value = node.by("editor", "GET", &path, "").await.json();
    assert_eq!(contents["missing_files"], 1);
    let answer = node.by("editor", "GET", &(path + "/archive"), "").await;
    let files = files(&answer.body);
    assert_eq!(files[0], ("A001/A.MOV".to_owned(), ORIGINAL.to_vec()));
    let list = String::from_utf8_lossy(&files[1].1);
    assert!(
        list.contains("Other files (1)") && !list.contains("B.MOV"),
        "{list}"
    );
    assert_eq!((files.len(), files[1].0.as_str()), (2, "MISSING FILES.txt"));
}

#[tokio::test]
async fn a_card_is_downloaded_with_its_folders() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let mut card = None;
    for (path, video) in [("CLIP/C0001.MP4", Some(video)), ("LAST.TXT", None)] {
        let body =
            serde_json::json!({"key": "A001/1", "name": "A001", "path": path, "video": video});
        let body = body.to_string();
        let answer = node.json(Method::POST, "/api/v1/cards", &body).await;
        card = Some(answer.json::<Card>());
    }
    let card = card.expect("two files").id;
    let answer = node.get(&format!("/api/v1/cards/{card}/archive")).await;
    assert_eq!(
        files(&answer.body),
        [
            ("A001/CLIP/C0001.MP4".to_owned(), ORIGINAL.to_vec()),
            ("A001/LAST.TXT".to_owned(), Vec::new())
        ]
    );
    let path = archive(&node, &format!("videos={video}")).await;
    assert_eq!(files(&path.body)[0].0, "A001/CLIP/C0001.MP4");
    let folder = |name: &str| format!("/api/v1/cards/{card}/archive?folder={name}");
    let only = node.get(&folder("CLIP")).await;
    assert_eq!(files(&only.body), files(&path.body));
    let missing = node.get(&folder("CLI")).await;
    missing.check_problem(409, "no_files");
}

#[tokio::test]
async fn a_card_is_downloaded_with_its_empty_folders() {
    let node = Node::new().await;
    let body = r#"{"key": "A001/1", "name": "A001", "path": "INDEX", "video": null}"#;
    let card: Card = node.json(Method::POST, "/api/v1/cards", body).await.json();
    let body = r#"{"key": "A001/1", "files": [], "empty_folders": ["INDEX/OLD", "M4ROOT/SUB"]}"#;
    node.json(Method::POST, "/api/v1/cards/manifest", body)
        .await;

    let path = format!("/api/v1/cards/{}", card.id);
    let contents: CardContents = node.get(&path).await.json();
    assert_eq!(contents.empty_folders, ["M4ROOT/SUB"]);

    let zip = node.get(&format!("{path}/archive")).await;
    let names: Vec<String> = files(&zip.body).into_iter().map(|(name, _)| name).collect();
    assert_eq!(names, ["A001/INDEX", "A001/M4ROOT/SUB/"]);

    let list: DownloadList = node.get(&format!("{path}/downloads")).await.json();
    assert_eq!((&*list.files[0].path, list.files.len()), ("INDEX", 1));
    assert_eq!(list.empty_folders, ["M4ROOT/SUB"]);
}

#[tokio::test]
async fn equal_names_get_separate_folders() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let (other, _) = fixture::probed(&node.catalog, 2, "Reel é.mov", b"never stored").await;

    let form = format!("videos={video},{other}");
    let path = "/api/v1/archive";
    let answer = node.call(Method::POST, path, &FORM, &form).await;

    let folder = media::archive::paths::distinct("Reel é.mov", &video.to_string());
    let expected = (format!("{folder}/Reel é.mov"), ORIGINAL.to_vec());
    assert_eq!(files(&answer.body)[0], expected);

    let path = "/api/v1/archive?separate_names=false";
    let numbered = node.call(Method::POST, path, &FORM, &form).await;
    assert_eq!(files(&numbered.body)[0].0, "Reel é.mov");
}

#[tokio::test]
async fn a_list_has_the_files_of_the_archive() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let (unfinished, _) = fixture::open(&node.catalog, 7, "later.mov", 100).await;
    let form = format!("videos={video},{unfinished}");

    let answer = node.call(Method::POST, "/api/v1/downloads", &FORM, &form);
    let list: DownloadList = answer.await.json();
    let (path, content) = files(&archive(&node, &form).await.body).remove(0);

    let [file] = &list.files[..] else {
        panic!("{list:?}");
    };
    assert_eq!((&file.path, file.size_bytes), (&path, content.len() as u64));
    assert_eq!(file.blake3, Some(blake3::hash(&content).to_string()));
    assert_eq!(node.get(&file.url).await.body, content);
    assert_eq!(list.missing[0].name, "later.mov");
}

#[tokio::test]
async fn a_preset_selects_its_own_files() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let proxies = format!("/api/v1/videos/{video}/proxies");
    for preset in ["prores-proxy", "h264-intra", "review"] {
        let body = format!(r#"{{"preset":"{preset}"}}"#);
        node.json(Method::POST, &proxies, &body).await;
        fixture::render(&node.catalog, video, &node.outbox()).await;
        node.publish_until(|all| all.proxies_of_video(video).all(|it| it.rendered.is_some()))
            .await;
    }

    for (files, preset, path) in [
        ("media=proxies", "h264-intra", "Proxies/Reel é.mov"),
        ("preset=prores-proxy", "prores-proxy", "Proxies/Reel é.mov"),
        ("preset=review", "review", "review/Reel é.mp4"),
    ] {
        let form = format!("videos={video}&{files}");
        let answer = node.call(Method::POST, "/api/v1/downloads", &FORM, &form);
        let list: DownloadList = answer.await.json();

        let proxy = node.catalog.read(|all| {
            let mut proxies = all.proxies_of_video(video);
            proxies.find(|it| it.preset.name == preset).unwrap().id
        });
        assert_eq!(list.files[0].path, path);
        assert_eq!(
            list.files[0].url,
            format!("/api/v1/proxies/{proxy}/download")
        );
    }
    let other = archive(&node, &format!("videos={video}&preset=dnxhr-lb")).await;
    other.check_problem(409, "no_files");
}
