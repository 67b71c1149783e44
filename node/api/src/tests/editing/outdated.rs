//! Tests of outdated files: how they are reported, served, counted and replaced.

use api_types::editing::file::{FileState, FileStatus, Impact};
use api_types::editing::grade::GradeImport;
use api_types::editing::proxy::Proxy;
use api_types::editing::subclip::Subclip;
use api_types::estimate::CardProgress;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::proxy_rule::RuleCommand;
use serde_json::{Value, json};

use crate::tests::review::guests::Browser;
use crate::tests::*;

const OUTDATED: &str = "reelmesh-outdated";

/// A video with a finished proxy and a finished subclip, whose preset applies its LUT.
struct Shot {
    node: Node,
    video: VideoId,
    proxy: String,
    subclip: String,
}

impl Shot {
    async fn new() -> Self {
        let node = Node::new().await;
        let (video, _) = node.ready().await;
        let mut shot = Self {
            node,
            video,
            proxy: String::new(),
            subclip: String::new(),
        };

        let preset = json!({"codec": "prores_lt", "look": true});
        shot.send(Method::PUT, "presets/look", preset).await;
        shot.proxy = format!("proxies/{}", shot.request_proxy().await.id);
        let new = json!({"in_frame": 0, "out_frame": 10, "preset": "look", "render": true});
        let subclip = shot.send(Method::POST, "videos/$video/clips", new).await;
        shot.subclip = format!("clips/{}", subclip.json::<Subclip>().id);

        shot.render().await;
        shot
    }

    async fn send(&self, method: Method, path: &str, body: Value) -> Answer {
        let path = format!("/api/v1/{path}").replace("$video", &self.video.to_string());
        let answer = self.node.json(method, &path, &body.to_string()).await;
        assert!(answer.status.is_success(), "{path}: {:?}", answer.body);
        answer
    }

    async fn get(&self, path: &str) -> Answer {
        self.node.get(&format!("/api/v1/{path}")).await
    }

    async fn request_proxy(&self) -> Proxy {
        let new = json!({"preset": "look"});
        let answer = self.send(Method::POST, "videos/$video/proxies", new).await;
        answer.json()
    }

    async fn set_lut(&self, look: Option<&str>) {
        let change = json!({ "look": look });
        self.send(Method::PUT, "videos/$video/look", change).await;
    }

    async fn render(&self) {
        fixture::render(&self.node.catalog, self.video, &self.node.outbox()).await;
        let is_done = |all: &Catalog| {
            all.proxies().all(|it| it.rendering.is_none())
                && all.subclips().all(|it| it.rendering.is_none())
        };
        Box::pin(self.node.publish_until(is_done)).await;
    }

    /// Checks the status and the changed inputs of both files, and the header of their downloads.
    async fn check(&self, status: FileStatus, changed_inputs: &[&str]) {
        for path in [&self.proxy, &self.subclip] {
            let file: FileState = self.get(path).await.json();
            assert_eq!(file.status, status, "{path}");
            assert_eq!(file.changed_inputs, changed_inputs, "{path}");
            assert_eq!(file.outdated, !changed_inputs.is_empty(), "{path}");

            let download = self.get(&format!("{path}/download")).await;
            assert_eq!(download.status, StatusCode::OK, "{path}");
            assert_eq!(download.header(OUTDATED), changed_inputs.join(", "));
        }
    }

    async fn estimate(&self, path: &str, change: Value) -> [u64; 2] {
        let path = format!("{path}/estimate");
        let impact: Impact = self.send(Method::POST, &path, change).await.json();
        [impact.outdated, impact.replaced]
    }
}

#[tokio::test]
async fn a_new_lut_outdates_files_until_they_are_requested_again() {
    let shot = Box::pin(Shot::new()).await;
    shot.check(FileStatus::Ready, &[]).await;
    shot.set_lut(Some("s-log3")).await;
    shot.check(FileStatus::Ready, &["lut"]).await;
    assert_eq!(shot.get(&shot.proxy).await.json::<Proxy>().lut_name, None);

    let requested = shot.request_proxy().await;
    assert_eq!(format!("proxies/{}", requested.id), shot.proxy);
    let render = format!("{}/render", shot.subclip);
    shot.send(Method::POST, &render, Value::Null).await;
    shot.check(FileStatus::Queued, &["lut"]).await;
    for path in [&shot.proxy, &shot.subclip] {
        let held = shot.get(&format!("{path}?wait=0")).await;
        assert_eq!(held.header("reelmesh-pending"), "true", "{path}");
    }

    shot.render().await;
    shot.check(FileStatus::Ready, &[]).await;
    let proxy = shot.request_proxy().await;
    assert_eq!(proxy.file.status, FileStatus::Ready);
    assert_eq!(proxy.lut_name.as_deref(), Some("s-log3"));
}

#[tokio::test]
async fn a_file_is_current_again_if_the_change_is_undone() {
    let shot = Box::pin(Shot::new()).await;
    shot.set_lut(Some("s-log3")).await;
    shot.set_lut(None).await;
    let renamed = json!({"filename": "Pier.mov"});
    shot.send(Method::PATCH, "videos/$video", renamed).await;

    shot.check(FileStatus::Ready, &[]).await;
}

#[tokio::test]
async fn a_proxy_is_queued_as_soon_as_its_grade_changes() {
    let shot = Box::pin(Shot::new()).await;
    let grade =
        json!({"slope": [2, 1, 1], "offset": [0, 0, 0], "power": [1, 1, 1], "saturation": 1});
    let impact = shot.estimate("videos/$video/grade", grade.clone()).await;
    assert_eq!(impact, [2, 1]);
    shot.send(Method::PUT, "videos/$video/grade", grade).await;

    let proxy: Proxy = shot.get(&shot.proxy).await.json();
    assert_eq!(proxy.file.status, FileStatus::Queued);
    assert_eq!(proxy.file.changed_inputs, ["grade"]);
    assert_eq!(proxy.grade, None, "the old file has none");

    let slot = json!({"key": "A001/1", "name": "A001", "path": "C1.MP4", "video": shot.video});
    let card: Value = shot.send(Method::POST, "cards", slot).await.json();
    let path = format!("cards/{}/progress", card["id"].as_str().unwrap());
    let progress: CardProgress = shot.get(&path).await.json();
    assert_eq!((progress.proxies_ready, progress.proxies), (0, 1));

    shot.request_proxy().await;
    shot.render().await;
    let proxy: Proxy = shot.get(&shot.proxy).await.json();
    assert!(proxy.grade.is_some() && !proxy.file.outdated);
}

#[tokio::test]
async fn exports_and_review_links_name_an_outdated_proxy() {
    let shot = Box::pin(Shot::new()).await;
    let link = json!({"title": "Cut", "items": [{"video": shot.video}], "download": ["proxy"]});
    let link = shot.send(Method::POST, "shares", link).await;
    let guest = Browser::new(&shot.node, &link.json());
    let export = format!("videos/{}/export?format=otio&media=proxies", shot.video);
    let download = shot.proxy.replace("proxies", "/files/proxy");

    for (look, header) in [(None, ""), (Some("s-log3"), "lut")] {
        shot.set_lut(look).await;
        let is_outdated = look.is_some();

        let exported = shot.get(&export).await;
        let warnings = exported.header("reelmesh-remarks");
        assert_eq!(warnings.contains("outdated"), is_outdated, "{warnings}");
        let review: Value = guest.get("/review").await.json();
        assert_eq!(review["videos"][0]["files"][0]["outdated"], is_outdated);
        let file = guest.get(&download).await;
        assert_eq!(
            (file.status, file.header(OUTDATED)),
            (StatusCode::OK, header)
        );
    }
}

#[tokio::test]
async fn the_files_that_a_lut_or_a_grade_would_affect_are_counted() {
    let shot = Box::pin(Shot::new()).await;
    for (look, scope, expected) in [
        ("s-log3", "video", [2, 0]),
        ("s-log3", "project", [2, 0]),
        ("off", "project", [0, 0]),
    ] {
        let change = json!({"look": look, "chosen_for": scope});
        assert_eq!(shot.estimate("videos/$video/look", change).await, expected);
    }

    let grade = r#"<ColorCorrection id="Reel é"><SatNode><Saturation>2</Saturation></SatNode></ColorCorrection>"#;
    let path = "/api/v1/grades/import?dry_run=true";
    let import: GradeImport = shot.node.call(Method::POST, path, &[], grade).await.json();
    assert_eq!([import.files.outdated, import.files.replaced], [2, 1]);

    shot.check(FileStatus::Ready, &[]).await;
}

#[tokio::test]
async fn the_proxies_that_a_rule_would_replace_are_counted() {
    let shot = Box::pin(Shot::new()).await;
    let dnxhr = json!({"codec": "dnxhr_lb", "look": true});
    shot.send(Method::PUT, "presets/edit", dnxhr.clone()).await;
    let rule = json!({"name": "Dailies", "preset": "edit", "past": true});
    let rule: Value = shot.send(Method::POST, "rules", rule).await.json();
    let rule = format!("rules/{}", rule["id"].as_str().unwrap());
    for due in shot.node.catalog.read(Catalog::due_rule_applications) {
        let command = Command::Rule(RuleCommand::Apply(due));
        shot.node
            .catalog
            .propose(Caller::Node, command)
            .await
            .unwrap();
    }
    shot.render().await;

    for (path, change, expected) in [
        (rule.as_str(), json!({"preset": "prores-lt"}), [1, 1]),
        (rule.as_str(), json!({"name": "Rushes"}), [0, 0]),
        ("presets/edit", json!({"codec": "prores_lt"}), [1, 1]),
        ("presets/edit", dnxhr, [0, 0]),
        ("presets/look", json!({"codec": "dnxhr_lb"}), [0, 0]),
    ] {
        assert_eq!(shot.estimate(path, change).await, expected, "{path}");
    }

    shot.set_lut(Some("s-log3")).await;
    let again = json!({"preset": "edit"});
    shot.send(Method::POST, "videos/$video/proxies", again)
        .await;
    let rules: Value = shot.get("rules").await.json();
    assert_eq!(rules["items"][0]["ready"], 0);
    assert_eq!(rules["items"][0]["waiting"], 1);
}
