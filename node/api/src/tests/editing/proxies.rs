//! Tests of edit proxies, presets and LUTs.

use api_types::editing::file::FileStatus;
use api_types::editing::proxy::{Lut, Preset, Presets, Proxies, Proxy, Report};
use api_types::library::video::{Video, VideoStatus};

use crate::tests::*;

#[tokio::test]
async fn an_edit_proxy_is_made_downloaded_reported_on_and_removed() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let proxies = format!("/api/v1/videos/{video}/proxies");
    let make = async |preset: &str| {
        let body = format!(r#"{{"preset":"{preset}"}}"#);
        node.json(Method::POST, &proxies, &body).await
    };
    make("none").await.check_problem(404, "preset_not_found");
    let made = make("prores-proxy").await;
    assert_eq!(made.status, StatusCode::CREATED);
    let proxy: Proxy = made.json();
    assert_eq!(
        (
            proxy.file.status,
            proxy.preset_version,
            proxy.filename.as_str()
        ),
        (FileStatus::Queued, 1, "Reel é.mov")
    );
    let path = format!("/api/v1/proxies/{}", proxy.id);
    let again = make("prores-proxy").await;
    assert_eq!(again.status, StatusCode::OK);
    assert_eq!(again.json::<Proxy>().id, proxy.id, "not a second one");
    for part in ["download", "report"] {
        let answer = node.get(&format!("{path}/{part}")).await;
        answer.check_problem(409, "proxy_not_ready");
    }
    fixture::render(&node.catalog, video, &node.outbox()).await;
    let id = proxy.id;
    node.publish_until(|c| c.proxy(id).unwrap().rendered.is_some())
        .await;
    let listed: Proxies = node.get(&proxies).await.json();
    assert_eq!(
        (listed.total, listed.items[0].file.status),
        (1, FileStatus::Ready)
    );

    let file = node.get(&format!("{path}/download")).await;
    assert_eq!(&file.body[..], b"these are the bytes of proxy");
    assert_eq!(file.header("content-type"), "video/quicktime");
    assert_eq!(
        file.header("content-disposition"),
        "attachment; filename=\"Reel _.mov\"; filename*=UTF-8''Reel%20%C3%A9.mov"
    );
    let report: Report = node.get(&format!("{path}/report")).await.json();
    assert!(report.rules.iter().all(|rule| rule.holds), "{report:?}");
    assert!(report.editors.iter().all(|editor| editor.relinks));
    assert_eq!(report.editors.len(), 4);
    // The video's playback does not depend on its edit proxies.
    let shown: Video = node.get(&format!("/api/v1/videos/{video}")).await.json();
    assert_eq!(shown.status, VideoStatus::Ready);

    let removed = node.call(Method::DELETE, &path, &[], "").await;
    assert_eq!(removed.status, StatusCode::NO_CONTENT);
    node.get(&path).await.check_problem(404, "proxy_not_found");
    node.publish_until(|c| c.generations().count() == 1).await;
    let keys = node.api.edge.origin().list(&format!("hls/{video}")).await;
    assert!(keys.unwrap().keys().all(|key| !key.contains("proxy-")));
}

#[tokio::test]
async fn presets_and_luts_are_saved_checked_and_removed() {
    let node = Node::new().await;
    let presets: Presets = node.get("/api/v1/presets").await.json();
    assert_eq!(presets.total, 12);
    assert!(presets.items.iter().all(|preset| preset.built_in));
    let save = async |name: &str, body: &str| {
        let path = format!("/api/v1/presets/{name}");
        node.json(Method::PUT, &path, body).await
    };
    save("Own", r#"{"codec":"prores_lt"}"#)
        .await
        .check_problem(422, "bad_preset");
    save("own", r#"{"codec":"prores_lt","lines":9}"#)
        .await
        .check_problem(422, "bad_preset");
    save("prores-lt", r#"{"codec":"prores_lt"}"#)
        .await
        .check_problem(409, "wrong_state");
    for (lines, version) in [(540, 1), (540, 1), (720, 2)] {
        let saved = save("own", &format!(r#"{{"codec":"dnxhr_lb","lines":{lines}}}"#)).await;
        let saved: Preset = saved.json();
        assert_eq!((saved.version, saved.lines), (version, lines));
    }

    let cube =
        "TITLE \"Day\"\nLUT_3D_SIZE 2\n0 0 0\n1 0 0\n0 1 0\n1 1 0\n0 0 1\n1 0 1\n0 1 1\n1 1 1\n";
    let bad = node
        .call(Method::POST, "/api/v1/luts", &[], "LUT_1D_SIZE 2")
        .await;
    bad.check_problem(422, "bad_lut");
    let taken = node.call(Method::POST, "/api/v1/luts", &[], cube).await;
    assert_eq!(taken.status, StatusCode::CREATED);
    let lut: Lut = taken.json();
    assert_eq!((lut.name.as_str(), lut.size), ("Day", 2));
    let path = format!("/api/v1/luts/{}", lut.blake3);
    let body = format!(r#"{{"codec":"prores_lt","lut":"{}"}}"#, lut.blake3);
    assert_eq!(save("graded", &body).await.status, StatusCode::OK);
    node.call(Method::DELETE, &path, &[], "")
        .await
        .check_problem(409, "wrong_state");
    let missing = format!(r#"{{"codec":"prores_lt","lut":"{}"}}"#, "0".repeat(64));
    save("other", &missing)
        .await
        .check_problem(404, "not_found");
    for path in ["/api/v1/presets/graded", &path] {
        let removed = node.call(Method::DELETE, path, &[], "").await;
        assert_eq!(removed.status, StatusCode::NO_CONTENT, "{path}");
    }
    let luts: Vec<Lut> = node.get("/api/v1/luts").await.json();
    assert!(luts.is_empty());
}

#[tokio::test]
async fn overlays_are_checked_and_kept_if_left_out() {
    let node = Node::new().await;
    let save = async |body: &str| node.json(Method::PUT, "/api/v1/presets/own", body).await;
    let png = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABAAAAAElFTkQ=";
    let overlays =
        r#"{"text":{"top_left":"{shot}"},"logo":{"position":"top_right","opacity_percent":80}}"#;
    let body = format!(r#"{{"codec":"h264","overlays":{overlays},"logo_png":"{png}"}}"#);

    for bad in [
        body.replace("{shot}", "{shot"),
        body.replace(png, "PHN2Zy8+"),
    ] {
        save(&bad).await.check_problem(422, "bad_preset");
    }
    assert_eq!(save(&body).await.status, StatusCode::OK);
    let kept: Preset = save(r#"{"codec":"prores_lt"}"#).await.json();
    assert_eq!(kept.overlays.text.top_left, "{shot}");
    assert_eq!(kept.logo_png.as_deref(), Some(png));
    let cleared: Preset = save(r#"{"codec":"prores_lt","overlays":{}}"#).await.json();
    assert_eq!((cleared.version, cleared.logo_png), (3, None));
}

#[tokio::test]
async fn a_large_lut_is_saved_whole_however_often_it_is_sent() {
    let node = Node::new().await;
    let cube = |size: usize| {
        let points = "0.25 0.5 0.75\n".repeat(size.pow(3));
        format!("LUT_3D_SIZE {size}\n{points}")
    };
    let save = async |size: usize| {
        let key = [("idempotency-key", "one")];
        node.call(Method::POST, "/api/v1/luts", &key, &cube(size))
            .await
    };
    // If the LUT was deleted in between, repeating the request saves it again.
    for _ in 0..2 {
        let saved = save(33).await;
        assert_eq!(saved.status, StatusCode::CREATED);
        let lut: Lut = saved.json();
        let luts: Vec<Lut> = node.get("/api/v1/luts").await.json();
        assert_eq!((luts.len(), luts[0].size), (1, 33));
        let path = format!("/api/v1/luts/{}", lut.blake3);
        node.call(Method::DELETE, &path, &[], "").await;
    }
}
