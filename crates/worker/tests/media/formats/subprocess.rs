//! Checks test videos in separate processes, several at a time.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::check::check;
use super::sample::TestVideo;

/// Time limit for checking one video.
const TIMEOUT: Duration = Duration::from_mins(3);

/// Checks one video in a child process, so that a crash or a hang fails only that video.
pub(super) fn check_in_subprocess(video: &TestVideo) -> Vec<String> {
    let path = match video.file() {
        Ok(path) => path,
        Err(error) => return vec![error],
    };
    check_file_in_subprocess(&path, &video.expect)
}

pub(super) fn check_file_in_subprocess(path: &Path, expect: &str) -> Vec<String> {
    run_ignored_test("formats::subprocess::one_film", path, expect)
}

/// Runs `test`, which must call [`report`], in a child process, and returns its errors.
pub(crate) fn run_ignored_test(test: &str, path: &Path, expect: &str) -> Vec<String> {
    let program = std::env::current_exe().expect("this program");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let log = folder.path().join("complaints");
    let child = Command::new(program)
        .args(["--exact", test, "--ignored", "--nocapture"])
        .env("REELMESH_FILM", path)
        .env("REELMESH_EXPECT", expect)
        .env("REELMESH_COMPLAINTS", &log)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
    let mut child = child.expect("this program can be started");
    let began = Instant::now();
    let status = loop {
        if let Some(status) = child.try_wait().expect("a child of ours") {
            break Some(status);
        }
        if began.elapsed() > TIMEOUT {
            child.kill().expect("a child of ours");
            child.wait().expect("a child of ours");
            break None;
        }
        std::thread::sleep(Duration::from_millis(20));
    };
    match status {
        // The child also succeeds if no test has that name, but then it writes no log.
        Some(status) if status.success() => match std::fs::read_to_string(&log) {
            Ok(text) => text.lines().map(str::to_owned).collect(),
            Err(error) => vec![format!("the test {test} did not run: {error}")],
        },
        Some(status) => vec![format!("the worker ends with {status}")],
        None => vec![format!("not finished in {} s", TIMEOUT.as_secs())],
    }
}

#[test]
#[ignore = "run by the other tests of this module, with a file in REELMESH_FILM"]
fn one_film() {
    report(check);
}

/// Calls `check` with the arguments of [`run_ignored_test`], and passes its errors to the parent.
pub(crate) fn report(check: fn(&Path, &str) -> Vec<String>) {
    let path = PathBuf::from(std::env::var_os("REELMESH_FILM").expect("set"));
    let expect = std::env::var("REELMESH_EXPECT").unwrap_or_default();
    gst::init().expect("GStreamer is installed");
    let complaints = caught(|| check(&path, &expect)).join("\n");
    match std::env::var_os("REELMESH_COMPLAINTS") {
        Some(log) => std::fs::write(log, complaints).expect("writable"),
        None => println!("{complaints}"),
    }
}

/// Checks a video and returns its errors.
pub(crate) type Check = Box<dyn Fn() -> Vec<String> + Sync + Send>;

/// The errors that `check` returns, or the message of its panic.
fn caught(check: impl FnOnce() -> Vec<String>) -> Vec<String> {
    catch_unwind(AssertUnwindSafe(check)).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
        vec![format!("panic: {}", text.unwrap_or_default())]
    })
}

/// Checks `videos` on all cores, and prints a line for each. Then fails with a list of all errors.
pub(crate) fn check_all(videos: &[(String, Check)]) {
    let next = AtomicUsize::new(0);
    let failed = Mutex::new(Vec::new());
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..cores {
            scope.spawn(|| {
                while let Some((name, check)) = videos.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let complaints = caught(check);
                    if complaints.is_empty() {
                        println!("| {name} | correct |");
                    } else {
                        let line = format!("| {name} | {} |", complaints.join("; "));
                        println!("{line}");
                        failed.lock().push(line);
                    }
                }
            });
        }
    });
    let failed = failed.into_inner();
    let (count, list) = (failed.len(), failed.join("\n"));
    assert!(failed.is_empty(), "{count} videos differ:\n{list}");
}
