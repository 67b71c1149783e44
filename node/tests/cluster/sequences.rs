//! Tests of uploading and downloading image sequences with the CLI.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::download_all::single_node;
use super::{done, eventually, reelmesh};

pub(super) fn write_frame(folder: &Path, number: u32, grey: u8) {
    fs::create_dir_all(folder).expect("created");
    let frame = image::RgbImage::from_pixel(64, 64, image::Rgb([grey; 3]));
    let path = folder.join(format!("sh010.{number}.png"));
    frame.save(path).expect("written");
}

/// Runs a command with `--json`, checks its exit code and returns its lines. `args` are separated by
/// spaces, and `path` follows them.
pub(super) fn run(url: &str, code: i32, args: &str, path: Option<&Path>) -> Vec<Value> {
    let mut all = vec!["--json", "--server", url];
    all.extend(args.split(' '));
    all.extend(path.and_then(Path::to_str));
    let output = reelmesh(&all);
    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(code), "{args}: {text}");
    let lines = text.lines().map(serde_json::from_str::<Value>);
    lines.collect::<Result<_, _>>().expect("JSON")
}

fn last_event<'a>(lines: &'a [Value], name: &str) -> &'a Value {
    let found = lines.iter().rfind(|line| line["event"] == name);
    found.unwrap_or_else(|| panic!("no {name} in {lines:?}"))
}

/// The numbers of sent, unchanged and skipped frames.
fn counts(lines: &[Value]) -> [u64; 3] {
    let event = last_event(lines, "sequence");
    let names = ["sent_frames", "unchanged_frames", "skipped_frames"];
    names.map(|name| event[name].as_u64().expect(name))
}

#[test]
fn a_shot_is_uploaded_in_parts_reviewed_and_downloaded() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let (shot, out) = (cluster.path("render"), cluster.path("out"));
    for (number, grey) in (1001..=1006).zip(100..110) {
        write_frame(&shot, number, grey);
    }
    let pattern = shot.join("sh010.####.png");
    let upload = |code, args: &str| run(url, code, args, Some(&pattern));
    let first = upload(
        0,
        "upload --wait --fps 25 --field shot=sh010 --frames 1001-1002",
    );
    assert_eq!(counts(&first), [2, 0, 0]);

    let cut = shot.join("sh010.1004.png");
    let whole = fs::read(&cut).unwrap();
    fs::write(&cut, &whole[..whole.len() / 2]).unwrap();
    let second = upload(1, "upload --wait");
    assert_eq!(counts(&second), [3, 2, 1]);
    assert_eq!(last_event(&second, "skipped")["path"], json!(cut));
    let missing = json!([{ "first": 1004, "last": 1004 }]);
    assert_eq!(last_event(&second, "status")["missing"], missing);

    write_frame(&shot, 1004, 10);
    write_frame(&shot, 1006, 20);
    assert_eq!(counts(&upload(0, "upload --frames 1004-1005")), [1, 1, 0]);
    upload(3, "upload --frames 2000");
    let short = upload(1, "upload --frames 1005,1007-1008");
    let reason = &last_event(&short, "missing")["reason"];
    assert_eq!(reason, "it has no files for frames 1007-1008");
    upload(0, "upload --wait --frames 1004");
    let third = run(url, 0, "upload --wait --sequences", Some(&shot));
    assert_eq!(counts(&third), [1, 5, 0]);

    let videos = run(url, 0, "ls --field shot=sh010", None);
    assert_eq!(videos.len(), 1);
    let range = json!({ "first": 1001, "last": 1006 });
    assert_eq!(videos[0]["sequence"]["frames"], range);
    assert_eq!(
        videos[0]["sequence"]["applied"]["frame_rate_source"],
        "video"
    );
    let comment = run(url, 0, "comments create sh010 Flicker --at 1003", None);
    assert_eq!(comment[0]["in_frame"], 2);
    run(url, 2, "comments create sh010 Flicker --at 3", None);
    let changed = run(url, 0, "sequences set sh010 --reset fps --view srgb", None);
    let settings = &changed[0]["sequence"]["settings"];
    assert_eq!(settings["frame_rate"], Value::Null);
    assert_eq!(settings["view"]["kind"], "srgb");

    let download = |code, args: &str| run(url, code, args, Some(&out)).remove(0);
    assert_eq!(
        download(0, "download sh010 --frames 1002-1003 -o")["downloaded"],
        2
    );
    let own = out.join("sh010.1001.png");
    fs::write(&own, "edited").unwrap();
    download(5, "download sh010 -o");
    assert_eq!(fs::read(&own).unwrap(), b"edited");
    fs::remove_file(&own).unwrap();
    assert_eq!(download(0, "download sh010 -o")["downloaded"], 4);
    download(0, "download --all -o");
    for number in 1001..=1006 {
        let name = format!("sh010.{number}.png");
        let read = |folder: &Path| fs::read(folder.join(&name)).unwrap();
        assert_eq!(read(&out), read(&shot));
        assert_eq!(read(&out.join("originals/Library/sh010")), read(&shot));
    }
}

#[test]
fn images_stay_separate_videos_on_request() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let folder = cluster.path("stills");
    write_frame(&folder, 1001, 10);
    write_frame(&folder, 1002, 20);
    let paths = [1001, 1002].map(|number| format!("{}/sh010.{number}.png", folder.display()));
    done(&[
        "upload",
        "--server",
        url,
        "--no-sequences",
        "--field",
        "shot=sh010",
        &paths[0],
        &paths[1],
    ]);
    let videos = run(url, 0, "ls --field shot=sh010", None);
    assert_eq!(videos.len(), 2);
    assert!(videos.iter().all(|video| video["sequence"].is_null()));
}

/// A quarter of a second of 16-bit mono silence at 48 kHz.
fn silent_wav() -> Vec<u8> {
    const DATA_BYTES: u32 = 24_000;
    let mut wav = b"RIFF".to_vec();
    wav.extend((36 + DATA_BYTES).to_le_bytes());
    wav.extend(b"WAVEfmt ");
    // The chunk's size, PCM with one channel, samples and bytes per second, 2 bytes with 16 bits.
    for word in [16_u32, 0x0001_0001, 48_000, 96_000, 0x0010_0002] {
        wav.extend(word.to_le_bytes());
    }
    wav.extend(b"data");
    wav.extend(DATA_BYTES.to_le_bytes());
    wav.resize(wav.len() + DATA_BYTES as usize, 0);
    wav
}

#[test]
fn the_tasks_of_a_farm_create_one_shot_with_its_audio() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let shot = cluster.path("render");
    for (number, grey) in (1001..=1006).zip(100..110) {
        write_frame(&shot, number, grey);
    }
    fs::write(shot.join("sh010.wav"), silent_wav()).unwrap();
    let pattern = shot.join("sh010.####.png");
    let upload = |args: &str| run(url, 0, args, Some(&pattern));
    let tasks = std::thread::scope(|scope| {
        let tasks = ["1005-1006", "1003-1004", "1001-1002"]
            .map(|frames| scope.spawn(move || upload(&format!("upload --wait --frames {frames}"))));
        tasks.map(|task| task.join().unwrap())
    });
    let events = tasks.each_ref().map(|lines| last_event(lines, "sequence"));
    let id = events[0]["video"].as_str().unwrap();
    assert!(events.iter().all(|event| event["video"] == id));
    assert_eq!(events.iter().filter(|it| it["is_new"] == true).count(), 1);
    assert!(tasks.iter().all(|lines| counts(lines) == [2, 0, 0]));

    assert_eq!(counts(&upload("upload --wait")), [0, 6, 0]);
    let videos = run(url, 0, "ls", None);
    let mut names: Vec<_> = videos.iter().map(|it| it["filename"].as_str()).collect();
    names.sort_unstable();
    assert_eq!(names, [Some("sh010.####.png"), Some("sh010.wav")]);
    eventually("the WAV is the shot's audio", || {
        run(url, 0, &format!("audio-sync ls {id}"), None).pop()
    });
    let shown = done(&["sequences", "show", id, "--server", url]);
    assert!(shown.contains("1001-1006, 6 files"), "{shown}");

    let timeline = cluster.path("cut.csv");
    let events = "File,In,Out\nsh010.####.png,00:00:41:19,00:00:41:21\n";
    fs::write(&timeline, events).unwrap();
    let path = timeline.to_str().unwrap();
    let table = done(&["subclips", "import", path, "--dry-run", "--server", url]);
    let words: Vec<&str> = table.split_whitespace().collect();
    assert!(words.windows(2).any(|it| it == ["1003", "1005"]), "{table}");
}

#[test]
fn a_refused_shot_does_not_give_its_audio_to_another() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let [first, second] = ["ep01", "ep02"].map(|name| cluster.path(name));
    write_frame(&first, 1001, 10);
    write_frame(&second, 1001, 20);
    let wav = second.join("sh010.wav");
    fs::write(&wav, silent_wav()).unwrap();

    let lines = run(url, 0, "upload --wait", Some(&wav));
    let audio = last_event(&lines, "uploaded")["video"].as_str().unwrap();
    let route = format!("/api/v1/videos/{audio}/source-folders");
    let before: Value = cluster.json(0, &route).unwrap();

    for (folder, code) in [(first, 0), (second, 5)] {
        let pattern = folder.join("sh010.####.png");
        run(url, code, "upload --wait --folder shared", Some(&pattern));
    }
    assert_eq!(cluster.json::<Value>(0, &route), Some(before));
}

#[test]
fn waiting_for_a_folder_includes_a_grade_that_arrives_after_its_frames() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let shot = cluster.path("render");
    write_frame(&shot, 1001, 10);
    write_frame(&shot, 1002, 20);
    run(url, 0, "upload --detect all --wait", Some(&shot));

    let grade =
        "<ColorCorrection><SatNode><Saturation>0.5</Saturation></SatNode></ColorCorrection>";
    fs::write(shot.join("sh010.cc"), grade).unwrap();
    run(url, 0, "upload --detect all --wait", Some(&shot));

    let video = run(url, 0, "ls", None).remove(0);
    assert_eq!(video["grade"]["saturation"], json!(0.5), "{video}");
    assert_eq!(video["sequence"]["is_updating"], false);
}

#[test]
fn a_card_is_downloaded_with_its_frames_or_fails() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let (folder, out) = (cluster.path("render"), cluster.path("out"));
    write_frame(&folder.join("v1"), 1001, 30);
    write_frame(&folder.join("v1"), 1002, 40);
    fs::write(folder.join("render.log"), "done").unwrap();

    let lines = run(url, 0, "upload --wait-safe", Some(&folder));
    assert_eq!(counts(&lines), [2, 0, 0]);
    assert_eq!(last_event(&lines, "safe")["files"], 2);
    assert_eq!(last_event(&lines, "card")["safe_to_erase"], true);

    run(url, 0, "cards download render -o", Some(&out));
    let zip = cluster.path("out.zip");
    run(url, 0, "cards download render -o", Some(&zip));
    let zip = String::from_utf8_lossy(&fs::read(zip).unwrap()).into_owned();
    for name in ["v1/sh010.1001.png", "v1/sh010.1002.png", "render.log"] {
        let read = |folder: &Path| fs::read(folder.join(name)).unwrap();
        assert_eq!(read(&out), read(&folder));
        assert!(zip.contains(&format!("render/{name}")), "{name}");
    }

    let video = last_event(&lines, "sequence")["video"].as_str().unwrap();
    run(url, 0, &format!("rm {video}"), None);
    for name in ["short", "short.zip"] {
        let path = cluster.path(name);
        let lines = run(url, 1, "cards download render -o", Some(&path));
        assert_eq!(last_event(&lines, "missing")["name"], "v1/sh010.####.png");
        run(
            url,
            0,
            "cards download render --partial --force -o",
            Some(&path),
        );
    }
}

#[test]
fn a_frame_that_is_also_a_file_is_downloaded_once_with_its_latest_content() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let (folder, out) = (cluster.path("B001"), cluster.path("out"));
    write_frame(&folder, 1001, 10);
    fs::write(folder.join("A001C001.braw"), "footage").unwrap();

    for (value, option) in [
        (15, "--sequences"),
        (20, "--no-sequences"),
        (30, "--sequences"),
    ] {
        write_frame(&folder, 1002, value);
        run(url, 0, &format!("upload {option}"), Some(&folder));
        run(url, 0, "cards download B001 --force -o", Some(&out));

        let read = |folder: &Path| fs::read(folder.join("sh010.1002.png")).unwrap();
        assert_eq!(read(&out), read(&folder));
    }
}

#[test]
fn an_incomplete_folder_fails_unless_it_is_accepted() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let list = "<hashlist><hash><file>b.bin</file><size>1</size></hash></hashlist>";

    for (name, file, content, safe_code) in [("A1", "a.mhl", list, 0), ("A2", ".b.bin", "b", 1)] {
        let folder = cluster.path(name);
        fs::create_dir(&folder).unwrap();
        fs::write(folder.join("a.bin"), name).unwrap();
        fs::write(folder.join(file), content).unwrap();

        for command in ["upload --dry-run", "upload"] {
            let lines = run(url, 1, command, Some(&folder));
            assert!(last_event(&lines, "missing").to_string().contains("b.bin"));
            run(url, 0, &format!("{command} --partial"), Some(&folder));
        }
        let lines = run(
            url,
            safe_code,
            "upload --wait-safe --partial",
            Some(&folder),
        );
        assert_eq!(last_event(&lines, "card")["safe_to_erase"], false);
    }
    run(url, 1, "upload --wait-safe", Some(&cluster.path("A1")));
}

#[test]
fn a_folder_is_safe_only_with_all_frames_that_its_checksum_file_lists() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let folder = cluster.path("scan");
    write_frame(&folder, 1001, 10);
    write_frame(&folder, 1002, 20);
    let frame = folder.join("sh010.1002.png");
    let intact = fs::read(&frame).unwrap();
    let entry = format!("<file>sh010.1002.png</file><size>{}</size>", intact.len());
    let list = format!("<hashlist version=\"1.1\"><hash>{entry}</hash></hashlist>");
    fs::write(folder.join("scan.mhl"), list).unwrap();
    let upload = |code, option: &str| {
        let args = format!("upload --detect all --into Scans {option}");
        run(url, code, &args, Some(&folder))
    };

    let lines = upload(0, "--dry-run");
    assert_eq!(
        last_event(&lines, "plan")["plan"]["shots"][0]["path"],
        "sh010.####.png"
    );
    assert!(run(url, 0, "ls", None).is_empty());
    assert!(run(url, 0, "cards ls", None).is_empty());

    fs::write(&frame, &intact[1..]).unwrap();
    assert_eq!(counts(&upload(5, "--wait-safe")), [1, 0, 1]);
    assert_eq!(run(url, 0, "cards ls", None)[0]["safe_to_erase"], false);

    fs::write(&frame, &intact).unwrap();
    let lines = upload(0, "--wait-safe");
    assert_eq!(counts(&lines), [1, 1, 0]);
    assert_eq!(last_event(&lines, "card")["safe_to_erase"], true);
    let videos = run(url, 0, "ls", None);
    assert_eq!(videos.len(), 1);
    assert_eq!(videos[0]["folder_path"], "Scans/scan");
}

#[test]
fn a_safe_shot_can_be_extracted_from_the_data_folder() {
    let mut cluster = single_node();
    let url = cluster.machines[0].url.clone();
    let (shot, data, out) = (
        cluster.path("render"),
        cluster.path("a"),
        cluster.path("out"),
    );
    write_frame(&shot, 1001, 10);
    for grey in [20, 30] {
        write_frame(&shot, 1002, grey);
        let lines = run(&url, 0, "upload --sequences --wait-safe", Some(&shot));
        assert_eq!(last_event(&lines, "safe")["files"], 1);
        let video = run(&url, 0, "ls", None).remove(0);
        assert_eq!(video["original"]["state"], "safe");
        assert_eq!(video["sequence"]["files"], 2);
    }
    eventually("both packs have their labels", || {
        let folders = fs::read_dir(data.join("blobs")).ok()?.flatten();
        let files = folders.filter_map(|it| fs::read_dir(it.path()).ok());
        let paths = files.flatten().flatten().map(|it| it.path());
        // A label's temporary file has the same content, but `extract` ignores it.
        let paths = paths.filter(|path| path.extension().is_some_and(|it| it == "json"));
        let labels = paths.filter_map(|it| serde_json::from_slice(&fs::read(it).ok()?).ok());
        let pack = |label: Value| label["files"][0]["sequence"]["pack"].as_u64();
        (labels.filter_map(pack).count() == 2).then_some(())
    });
    cluster.machines[0].kill();
    done(&[
        "extract",
        data.to_str().unwrap(),
        "-o",
        out.to_str().unwrap(),
    ]);
    let frames = out.join("Library/sh010");
    assert_eq!(fs::read_dir(&frames).unwrap().count(), 2);
    for name in ["sh010.1001.png", "sh010.1002.png"] {
        let read = |folder: &Path| fs::read(folder.join(name)).unwrap();
        assert_eq!(read(&frames), read(&shot));
    }
}

#[test]
fn project_defaults_and_fields_are_set_and_shown() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let text = |args: &str| {
        let mut all: Vec<&str> = args.split(' ').collect();
        all.extend(["--server", url]);
        done(&all)
    };
    run(url, 0, "sequences defaults --fps 25 --layer beauty", None);
    run(url, 0, "sequences defaults --reset layer", None);
    let defaults = run(url, 0, "sequences defaults", None).remove(0);
    assert_eq!(defaults["frame_rate"], json!({ "num": 25, "den": 1 }));
    assert_eq!(defaults["layer"], Value::Null);

    let shot = cluster.path("render");
    write_frame(&shot, 1001, 10);
    write_frame(&shot, 1002, 20);
    let upload = "upload --wait --expect 1001-1003 --field shot=sh010";
    run(url, 0, upload, Some(&shot));
    let shown = text("sequences show sh010");
    assert!(shown.contains("25 fps (project default)"), "{shown}");
    let shown = run(url, 0, "sequences show sh010", None).remove(0);
    let missing = json!([{ "first": 1003, "last": 1003 }]);
    assert_eq!(shown["status"]["missing"], missing);

    let created = reelmesh(&["proxies", "create", "sh010", "--server", url]);
    let warning = String::from_utf8_lossy(&created.stderr);
    assert!(warning.contains("1 frame is missing"), "{warning}");

    assert_eq!(text("fields sh010 artist=Ana"), "artist=Ana\nshot=sh010\n");
    let changed = run(url, 0, "fields sh010 note=a=b --remove artist", None);
    assert_eq!(changed, [json!({ "note": "a=b", "shot": "sh010" })]);
    let refused = reelmesh(&["fields", "sh010", "=x", "--server", url]);
    assert_eq!(refused.status.code(), Some(2));
    assert_eq!(run(url, 0, "fields sh010", None), changed);
}

#[test]
fn restoring_a_shot_warns_if_a_newer_video_gets_its_frames() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let shot = cluster.path("render");
    let upload = |grey: u8| {
        write_frame(&shot, 1001, grey);
        write_frame(&shot, 1002, grey + 1);
        let lines = run(url, 0, "upload --wait --sequences", Some(&shot));
        let video = &last_event(&lines, "sequence")["video"];
        video.as_str().unwrap().to_owned()
    };
    let old = upload(10);
    done(&["rm", &old, "--server", url]);
    let newer = upload(20);
    assert_ne!(newer, old);
    let restored = reelmesh(&["trash", "restore", &old, "--server", url]);
    let warning = String::from_utf8_lossy(&restored.stderr);
    assert!(warning.contains("go to a newer video"), "{warning}");
    done(&["rm", &newer, "--server", url]);
    assert_eq!(upload(30), old);

    let backup = run(url, 0, "backup", Some(&cluster.path("catalogue.backup")));
    assert_eq!(backup[0]["kept"], 0, "packs are not card files");
}
