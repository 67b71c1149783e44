//! Tests that `apply`, SIGHUP and a restart don't reset the settings because of a wrong file.

use std::fs;
use std::process::Command;

use super::{Cluster, done, eventually, reelmesh, refused};

/// A running single node `a` with private playback, and the text of its file.
fn private_node() -> (Cluster, String) {
    let mut cluster = Cluster::new();
    let all = fs::read_to_string(cluster.file()).expect("there");
    let (first, _) = all
        .split_once("[[node]]\nname = \"b\"")
        .expect("a second node");
    let text = format!("{first}slots = 0\n[delivery]\nprivate = true\n");
    fs::write(cluster.file(), &text).expect("written");

    cluster.start(0, None);
    wait_for_log(&cluster, "delivery.private is now true");
    eventually("it has registered", || cluster.nodes(0).pop());
    (cluster, text)
}

fn wait_for_log(cluster: &Cluster, text: &str) {
    let log = cluster.path(&format!("{}.log", cluster.machines[0].name));
    eventually(text, || {
        fs::read_to_string(&log).ok()?.contains(text).then_some(())
    });
}

fn reload(cluster: &Cluster) {
    let node = cluster.machines[0].node.as_ref().expect("it runs");
    let kill = format!("kill -HUP {}", node.id());
    let status = Command::new("sh").args(["-c", &kill]).status();
    assert!(status.expect("a shell").success());
}

#[test]
fn wrong_files_are_refused_and_loosening_is_reported() {
    let (mut cluster, text) = private_node();
    let (file, url) = (cluster.file(), cluster.machines[0].url.clone());
    let renamed = text.replace("name = \"a\"", "name = \"studio\"");
    let public = |text: &str| text.replace("private = true", "private = false");

    for (wrong, reason) in [
        ("", "has no keys"),
        (&public(&renamed), "lists none"),
        (&text.replace("private = true", ""), "omits keys"),
    ] {
        fs::write(&file, wrong).expect("written");
        let error = refused(&["apply", &file, "--no-wait", "--server", &url]);
        assert!(error.contains(reason), "{error}");
        assert!(error.contains("othing was changed"), "{error}");
        reload(&cluster);
        wait_for_log(&cluster, reason);
    }

    fs::write(&file, &renamed).expect("written");
    cluster.machines[0].kill();
    cluster.machines[0].name = "studio";
    cluster.start(0, None);
    eventually("it is renamed", || {
        cluster.nodes(0).pop().filter(|node| node.name == "studio")
    });

    let settings = cluster.path("settings.toml").display().to_string();
    let (without_nodes, _) = text.split_once("[[node]]").expect("a node");
    let without_nodes = format!("{without_nodes}[delivery]\nprivate = false\n");
    fs::write(&settings, without_nodes).expect("written");
    for (flags, change) in [
        (&["--dry-run"][..], "delivery.private would be false"),
        (&[], "delivery.private is now false"),
    ] {
        let output = reelmesh(&[&["apply", &settings, "--server", &url], flags].concat());
        assert!(output.status.success(), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stdout).contains(change));
        let warnings = String::from_utf8_lossy(&output.stderr);
        assert!(warnings.contains("Warning: The file loosens delivery.private"));
    }
    let audit = done(&["audit", "--server", &url]);
    let entry = "loosened the setting delivery.private from true to false";
    assert_eq!(audit.matches(entry).count(), 1, "{audit}");
}
