//! Tests of the plan and the generated files. The three-node guide tests the whole command.

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt as _;

use node_base::config::Role;
use protocol::time::Timestamp;

use super::plan::{Data, State};
use super::*;
use crate::commands::doctor::variables_of;

const THREE: &str = "--nodes a.example,b.example,c.example --origin /mnt/reelmesh/";

#[derive(clap::Parser)]
struct Line {
    #[command(flatten)]
    args: Args,
}

fn parse(line: &str) -> Result<Args, clap::Error> {
    let words = std::iter::once("setup").chain(line.split_whitespace());
    <Line as clap::Parser>::try_parse_from(words).map(|line| line.args)
}

fn text(line: &str) -> Result<String, Error> {
    file::cluster(&parse(line).unwrap(), false)
}

fn load(text: &str) -> Config {
    let config: Config = toml::from_str(text).unwrap();
    config.check().unwrap();
    config
}

fn config(line: &str) -> Config {
    load(&text(line).unwrap())
}

fn decide(line: &str, file: Option<&str>, data: Data, pending: Option<&str>) -> Option<Action> {
    let state = State {
        config: file.map(config),
        data,
        pending: pending.map(str::to_owned),
    };
    plan::decide(&parse(line).unwrap(), &state).ok()
}

#[test]
fn without_shared_storage_the_first_node_has_the_origin() {
    let host = |line: &str| config(line).origin.location().host().map(str::to_owned);

    assert_eq!(host("--nodes a.example,b,c").as_deref(), Some("a"));
    assert_eq!(host(THREE), None);
}

#[test]
fn a_single_node_grows_to_three_voters() {
    let add = |text: &str, line: &str| {
        let (args, before) = (parse(line).unwrap(), load(text));
        let mut text = text.to_owned();
        for machine in &args.add {
            match plan::listed(&before, machine, &args).unwrap() {
                Some(node) => text = file::with_voter(&text, &node.name),
                None => text += &file::added_node(&args, machine, &before.nodes[0], false).unwrap(),
            }
        }
        plan::check_voters(&before, &args, args.add.len()).ok()?;
        if plan::needs_origin_host(&before) {
            text = file::with_origin_host(&text, "a");
        }
        Some(text)
    };
    let single = text("--nodes a").unwrap();
    let tuned = format!("[origin] # tuned\nnodes = []\nretries = 5\n{single}");

    for single in [single, tuned] {
        assert_eq!(add(&single, "--add b --role voter"), None);
        let with_learner = add(&single, "--add b").unwrap();
        for text in [&single, &with_learner] {
            let grown = load(&add(text, "--add b,c --role voter").unwrap());
            assert!(
                grown
                    .nodes
                    .iter()
                    .map(|node| node.role)
                    .eq([Role::Voter; 3])
            );
            assert_eq!(grown.origin, load(&single).configured_origin());
        }
    }
}

#[test]
fn a_new_cluster_has_https_sign_in_backups_and_an_odd_number_of_voters() {
    for (hosts, voters) in [("a", 1), ("a,b", 1), ("a,b,c", 3), ("a,b,c,d", 3)] {
        for origin in [
            "/mnt/a\"b",
            "s3://videos --endpoint https://s3.example --region garage",
        ] {
            let config = config(&format!("--nodes {hosts} --origin {origin}"));

            assert!(config.requires_token() && config.backup.is_enabled());
            assert!(config.nodes.iter().all(Node::has_auto_certificate));
            assert_eq!(
                config
                    .nodes
                    .iter()
                    .filter(|node| node.role == Role::Voter)
                    .count(),
                voters
            );
        }
    }
}

#[test]
fn names_and_addresses_come_from_the_hosts() {
    let config = config("--nodes Edit-1.example,10.0.0.2,far=fd00::3 --origin /mnt/a");
    let nodes: Vec<String> = config
        .nodes
        .iter()
        .map(|node| format!("{} {}", node.name, node.page_url().unwrap()))
        .collect();

    assert_eq!(
        nodes,
        [
            "edit-1 https://edit-1.example:8080",
            "node-10-0-0-2 https://10.0.0.2:8080",
            "far https://[fd00::3]:8080"
        ]
    );
}

#[test]
fn invalid_options_are_refused() {
    for line in [
        "--nodes a:7443",
        "--nodes a,,b",
        "--nodes 0.0.0.0",
        "--join x --admin ana",
        "--add a --origin /mnt",
        "--certificate /srv/a.pem",
    ] {
        assert!(parse(line).is_err(), "{line}");
    }
    for origin in ["share", "/tmp/share", "file:///home/share"] {
        assert!(text(&format!("--nodes a --origin {origin}")).is_err());
    }
    assert!(parse_token("").is_err());
}

#[test]
fn the_same_command_resumes_after_each_step_and_then_changes_nothing() {
    for (line, admin) in [(THREE, "ana"), ("--join x", "")] {
        for (file, data, pending, action) in [
            (None, Data::Empty, None, Action::Install),
            (None, Data::Empty, Some(admin), Action::Install),
            (Some(THREE), Data::Empty, Some(admin), Action::Install),
            (Some(THREE), Data::Member, Some(admin), Action::Finish),
            (Some(THREE), Data::Member, None, Action::Report),
        ] {
            assert_eq!(decide(line, file, data, pending), Some(action));
        }
    }
}

#[test]
fn existing_data_and_edited_files_are_never_replaced() {
    assert_eq!(decide(THREE, None, Data::Member, None), None);
    assert_eq!(decide(THREE, None, Data::Orphaned, None), None);
    assert_eq!(decide("", Some(THREE), Data::Empty, Some("")), None);
    assert_eq!(decide("--add d", None, Data::Empty, None), None);

    for line in ["--origin /mnt/other", "--nodes d", "--backups /mnt/b"] {
        assert_eq!(decide(line, Some(THREE), Data::Empty, None), None);
    }
    assert!(!file::is_unedited("# Ask Ana before you change this.\n"));
    assert!(plan::node_name(Some("a".to_owned()), Some("b")).is_err());
}

#[test]
fn only_the_first_voter_creates_a_cluster_and_only_in_an_unused_origin() {
    let config = config(THREE);
    assert!(plan::check_founder(&config, &config.nodes[0]).is_ok());
    assert!(plan::check_founder(&config, &config.nodes[1]).is_err());

    let cluster = ClusterId::derived(Timestamp::from_millis(1), 2, 3);
    let used = BTreeSet::from([cluster]);
    assert!(plan::check_origin(&BTreeSet::new(), None).is_ok());
    assert!(plan::check_origin(&used, None).is_err());
    assert!(plan::check_origin(&used, Some(cluster)).is_ok());
    assert!(plan::check_origin(&BTreeSet::new(), Some(cluster)).is_err());
}

#[test]
fn a_machine_joins_only_as_its_own_node() {
    let config = config(THREE);
    let node = plan::own_node(&config, None, |host| host == "b.example").unwrap();
    assert_eq!(node.name, "b");
    assert!(plan::own_node(&config, None, |_| false).is_err());
    assert!(plan::own_node(&config, None, |_| true).is_err());

    assert!(plan::check_join(&config, node, "voter", Some(&config)).is_ok());
    assert!(plan::check_join(&config, node, "worker", None).is_err());
    assert!(plan::check_join(&config, node, "voter", Some(&Config::default())).is_err());
}

#[test]
fn a_machine_is_added_once_and_a_worker_serves_only_localhost() {
    let before = config(THREE);
    for (line, url) in [
        ("--add d.example", "https://d.example:8080"),
        ("--add d.example --role worker", "http://127.0.0.1:8080"),
    ] {
        let args = parse(line).unwrap();
        let machine = &args.add[0];
        assert_eq!(plan::listed(&before, machine, &args).unwrap(), None);

        let section = file::added_node(&args, machine, &before.nodes[0], false).unwrap();
        let after = load(&format!("{}{section}", text(THREE).unwrap()));
        let node = plan::listed(&after, machine, &args).unwrap().unwrap();
        assert_eq!(node.page_url().unwrap(), url);
    }
}

#[test]
fn a_missing_or_unmounted_share_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let (share, fstab) = (dir.path().join("share"), dir.path().join("fstab"));
    let check = || host::check_share(&share.join("origin"), fstab.to_str().unwrap());
    assert!(check().unwrap_err().to_string().contains("does not exist"));

    std::fs::create_dir_all(share.join("origin")).unwrap();
    assert!(check().is_ok());

    std::fs::write(&fstab, format!("nas:/a {} nfs hard 0 0\n", share.display())).unwrap();
    assert!(check().unwrap_err().to_string().contains("not mounted"));
}

#[test]
fn a_listed_machine_is_not_added_by_its_address() {
    let check = |address: &str| {
        plan::check_new_address(
            &config(THREE),
            &address.parse::<Machine>().unwrap(),
            |host| {
                let ip = host.replace("c.example", "10.0.0.3");
                ip.parse::<std::net::IpAddr>().into_iter().collect()
            },
        )
    };
    assert!(check("10.0.0.3").is_err());
    assert!(check("10.0.0.4").is_ok());
}

#[test]
fn a_changing_ca_and_missing_https_are_announced() {
    let (three, other) = (config(THREE), config("--nodes d.example --origin /mnt/a"));
    let notice = |node: &Node| plan::notice_for_added(&three, node);
    assert_eq!(notice(&three.nodes[2]), None);
    assert!(notice(&other.nodes[0]).unwrap().contains("CA changes"));
    assert!(notice(&Node::default()).unwrap().contains("localhost"));

    assert!(plan::missing_features(&three, &three.nodes[0]).is_empty());
    assert_eq!(
        plan::missing_features(&Config::default(), &Node::default()).len(),
        2
    );
}

#[test]
fn a_public_url_is_saved_and_never_ignored() {
    let line = format!("{THREE} --public-url https://reels.example:8080/");
    assert_eq!(
        decide(&line, Some(line.as_str()), Data::Member, None),
        Some(Action::Report)
    );
    assert_eq!(decide(&line, Some(THREE), Data::Member, None), None);
}

#[test]
fn credentials_are_appended_to_a_private_file() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("environment");
    host::append(&path, "OWN=1").unwrap();
    host::append(&path, &file::variable("KEY", "a\\b \"c").unwrap()).unwrap();

    let saved = std::fs::read_to_string(&path).unwrap();
    assert_eq!(
        variables_of(&saved).collect::<Vec<_>>(),
        [("OWN", "1"), ("KEY", "a\\b \"c")]
    );
    assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    assert!(file::variable("KEY", "a\nOTHER=b").is_err());
}
