//! Test of the ways to get data out of a node: `download --all`, `extract` and scheduled backups.

use std::fs;
use std::path::Path;

use serde_json::Value;

use super::{Cluster, done, eventually, reelmesh, refused, reserve_address};

/// The files of a card, with a video that can't be decoded.
const CARD: [(&str, &str); 4] = [
    ("CLIP/C0001.MOV", "not a video"),
    ("CLIP/C0001M01.XML", "<sidecar/>"),
    ("CLIP/C0002.R3D", "camera raw"),
    ("EMPTY.BIN", ""),
];

pub(super) fn single_node() -> Cluster {
    let mut cluster = Cluster::new();
    let text = format!(
        "[cluster]\ncopies = 1\n\
         [limits]\ndisk_reserve = \"16MiB\"\n[render]\nsandbox = \"best-effort\"\n\
         [backup]\nevery = \"10s\"\n\
         [[node]]\nname = \"a\"\nhttp = \"{}\"\nquic = \"{}\"\ndata_dir = \"{}\"\n",
        cluster.machines[0].url.trim_start_matches("http://"),
        reserve_address(),
        cluster.path("a").display()
    );
    fs::write(cluster.file(), text).expect("written");
    cluster.start(0, None);
    let level: Value = cluster.json(0, "/api/v1/cluster/level").expect("answered");
    assert!(level["next"].is_null(), "answered too early: {level}");
    eventually("the node is ready", || cluster.fetch(0, "/readyz"));
    cluster
}

fn write(path: &Path, content: &str) {
    fs::create_dir_all(path.parent().expect("not the root")).expect("created");
    fs::write(path, content).expect("written");
}

/// Returns the exit code and the summary.
fn download_all(cluster: &Cluster) -> (Option<i32>, Value) {
    let (url, out) = (&cluster.machines[0].url, cluster.path("out"));
    let out = out.to_str().expect("UTF-8");
    let output = reelmesh(&["download", "--all", "-o", out, "--json", "--server", url]);
    let text = String::from_utf8_lossy(&output.stdout);
    let mut lines = text.lines().flat_map(serde_json::from_str::<Value>);
    let summary = lines.find(|line| line["event"] == "summary");
    (
        output.status.code(),
        summary.unwrap_or_else(|| panic!("{text}")),
    )
}

fn srt(text: &str) -> String {
    format!("1\n00:00:00,000 --> 00:00:00,500\n{text}\n")
}

/// Adds a replaced, a corrected and an unattached subtitle file.
fn add_subtitles(root: &Path, url: &str) {
    for (name, text) in [("reel.en", "old"), ("reel.en", "new"), ("stray", "stray")] {
        let file = root.join(format!("{text}/{name}.srt"));
        write(&file, &srt(text));
        done(&["upload", "--server", url, file.to_str().expect("UTF-8")]);
    }
    let correct =
        "transcripts correct reel.mp4 --transcript reel.en.srt --at 0 --text fixed --server";
    done(&correct.split(' ').chain([url]).collect::<Vec<_>>());
}

#[test]
fn an_unavailable_file_does_not_stop_the_download_of_a_card() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let path = |name: &str| cluster.path(name).display().to_string();
    for (name, content) in CARD {
        write(&cluster.path("A001").join(name), content);
    }
    done(&["upload", "--server", url, &path("A001")]);
    let (first, content) = CARD[0];
    let hash = blake3::hash(content.as_bytes()).to_hex();
    let blob = path(&format!("a/blobs/{}/{hash}", &hash[..2]));
    fs::remove_file(blob).expect("removed");

    let error = refused(&[
        "cards",
        "download",
        "A001",
        "-o",
        &path("out"),
        "--server",
        url,
    ]);
    let expected = format!("Missing: {first}: ");
    assert!(error.contains(&expected), "{error}");
    let out = cluster.path("out");
    for (name, content) in &CARD[1..] {
        assert_eq!(fs::read_to_string(out.join(name)).expect(name), *content);
    }
    assert!(!out.join(first).exists() && !out.join("ascmhl").exists());
}

#[test]
fn a_sidecar_file_takes_only_one_request() {
    let cluster = single_node();
    let (url, card) = (&cluster.machines[0].url, cluster.path("A001"));
    for (name, content) in CARD {
        write(&card.join(name), content);
    }
    done(&["upload", "--server", url, card.to_str().expect("UTF-8")]);
    let requests = |route: &str| -> u64 {
        let metrics = cluster.fetch(0, "/metrics").expect("answered");
        let (metrics, label) = (
            String::from_utf8_lossy(&metrics),
            format!("\"/api/v1{route}\""),
        );
        let lines = metrics
            .lines()
            .filter(|line| line.contains("_count{") && line.contains(&label));
        lines
            .filter_map(|line| line.rsplit(' ').next()?.parse::<u64>().ok())
            .sum()
    };

    let before = requests("/videos/{id}");
    assert_eq!(download_all(&cluster).1["downloaded"], 4);
    assert_eq!(requests("/videos/{id}/original"), 3);
    assert_eq!(requests("/videos/{id}"), before);
}

#[test]
fn every_file_can_be_downloaded_extracted_and_restored() {
    let mut cluster = single_node();
    let url = cluster.machines[0].url.clone();
    let root = cluster.path("");
    let path = |name: &str| root.join(name).display().to_string();
    let read = |name: &str| fs::read_to_string(root.join(name)).expect(name);
    for (name, content) in CARD {
        write(&root.join("A001").join(name), content);
    }
    write(&root.join("one/take.mov"), "first");
    write(&root.join("two/TAKE.mov"), "second");
    super::write_video(&path("reel.mp4"), "320x180", 1);
    done(&["upload", "--server", &url, "--wait", &path("reel.mp4")]);
    done(&[
        "comments", "create", "reel.mp4", "Too dark", "--server", &url,
    ]);
    done(&["tags", "add", "reel.mp4", "selects", "--server", &url]);
    done(&["upload", "--server", &url, &path("A001")]);
    done(&["upload", "--server", &url, &path("one/take.mov")]);
    add_subtitles(&root, &url);

    let (code, summary) = download_all(&cluster);
    assert_eq!((code, &summary["downloaded"]), (Some(0), &9.into()));
    for (name, text) in [("reel.en", "new"), ("reel.en-2", "old"), ("stray", "stray")] {
        assert_eq!(
            read(&format!("out/originals/Library/{name}.srt")),
            srt(text)
        );
    }
    let corrected = "originals/Library/reel.corrected.en.vtt";
    assert!(read(&format!("out/{corrected}")).ends_with("fixed\n"));
    for (name, content) in CARD {
        assert_eq!(read(&format!("out/originals/Library/A001/{name}")), content);
    }
    let metadata: Value =
        serde_json::from_str(&read("out/metadata/Library/reel.mp4.json")).expect("JSON");
    assert_eq!(metadata["comments"][0]["text"], "Too dark");
    assert_eq!(metadata["tags"][0], "selects");
    assert_eq!(metadata["transcripts"][0]["webvtt"], corrected);
    assert_eq!(metadata["files"][0], "originals/Library/reel.mp4");
    assert!(read("out/ascmhl/ascmhl_chain.xml").contains("0001_library_"));

    let revert = "transcripts correct reel.mp4 --transcript reel.en.srt --at 0 --revert --server";
    done(&revert.split(' ').chain([url.as_str()]).collect::<Vec<_>>());
    assert_eq!(download_all(&cluster).0, Some(0));
    assert!(!root.join("out").join(corrected).exists());

    done(&["upload", "--server", &url, &path("two/TAKE.mov")]);
    done(&["rm", "reel.mp4", "--server", &url]);
    let headers = [
        ("Upload-Length", "9"),
        ("Upload-Metadata", "filename bGF0ZS5tb3Y="),
    ];
    assert_eq!(
        cluster.tus(0, ("POST", "/api/v1/uploads"), &headers, b"").0,
        201
    );
    let (code, summary) = download_all(&cluster);
    assert_eq!(code, Some(1), "an upload is unfinished");
    let counts =
        ["downloaded", "present", "missing", "in_trash"].map(|name| summary[name].as_u64());
    assert_eq!(counts, [1, 6, 1, 1].map(Some));
    assert_eq!(read("out/originals/Library/TAKE-2.mov"), "second");
    assert!(root.join("out/originals/Library/reel.mp4").exists());

    let public = refused(&["backup", &path("a/origin/x.backup"), "--server", &url]);
    assert!(public.contains("inside the origin"), "{public}");
    let backup = eventually("a scheduled backup", || {
        let files = fs::read_dir(root.join("a/backups")).ok()?.flatten();
        let mut paths = files.map(|file| file.path().display().to_string());
        paths.find(|path| path.ends_with("-files.backup"))
    });
    eventually("the last upload has its label", || {
        let hash = blake3::hash(b"second").to_hex();
        fs::metadata(path(&format!("a/blobs/{}/{hash}.json", &hash[..2]))).ok()
    });
    cluster.machines[0].kill();
    done(&["extract", &path("a"), "-o", &path("named")]);
    assert_eq!(read("named/Library/TAKE.mov"), "second");
    assert_eq!(read("named/Library/A001/CLIP/C0001M01.XML"), "<sidecar/>");
    done(&[
        "restore",
        &backup,
        "--config",
        &cluster.file(),
        "--data-dir",
        &path("restored"),
    ]);
}
