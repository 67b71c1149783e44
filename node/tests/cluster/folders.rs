//! Tests of managing a project's folders with the CLI.

use std::fs;

use super::download_all::single_node;
use super::sequences::run;

#[test]
fn folders_are_filled_moved_deleted_and_restored() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let cli = |code, args: &str| run(url, code, args, None);
    let column = |args: &str, field: &str| -> Vec<String> {
        cli(0, args)
            .iter()
            .map(|line| line[field].as_str().unwrap().to_owned())
            .collect()
    };
    let tree = || column("folders ls --recursive", "path");

    let shoot = cluster.path("Shoot");
    fs::create_dir(&shoot).unwrap();
    for name in ["brief.pdf", "script.pdf"] {
        fs::write(shoot.join(name), format!("%PDF-1.4 {name}")).unwrap();
    }
    let upload = || run(url, 0, "upload --detect all --into Docs", Some(&shoot));
    upload();
    assert_eq!(tree(), ["Docs", "Docs/Shoot"]);

    cli(0, "mv script.pdf --into Drafts/New --dry-run");
    cli(3, "folders ls Drafts");
    cli(0, "mv script.pdf --into Drafts/New");
    upload();
    assert_eq!(column("ls --in Docs", "filename"), ["brief.pdf"]);
    assert_eq!(column("ls --in drafts", "filename"), ["script.pdf"]);
    assert!(cli(0, "ls --in Drafts --no-subfolders").is_empty());

    cli(0, "folders create Empty");
    cli(5, "folders rename Empty Docs");
    cli(5, "folders mv Drafts --into Drafts/New");
    cli(0, "folders rename Drafts/New Final");
    cli(0, "folders mv Drafts/Final --into /");
    cli(0, "folders rm Drafts");
    assert_eq!(tree(), ["Docs", "Docs/Shoot", "Empty", "Final"]);

    cli(2, "folders rm Final");
    assert_eq!(cli(0, "folders rm Final --yes")[0]["videos"], 1);
    assert_eq!(column("ls", "filename"), ["brief.pdf"]);
    cli(0, "trash restore script.pdf");
    assert_eq!(column("ls --in Final", "filename"), ["script.pdf"]);

    // A move that exceeds the quota creates no folders.
    let tree = || column("folders ls --recursive --project Small", "path");
    let large = cluster.path("large.pdf");
    fs::write(&large, "%PDF-1.4 ".repeat(200)).unwrap();
    run(url, 0, "upload", Some(&large));
    cli(0, "users create admin --admin");
    cli(0, "projects create Small");
    cli(0, "projects set Small --quota 1KB");
    cli(2, "mv large.pdf --project Small --into New/Deep");
    assert!(tree().is_empty());
    cli(0, "mv script.pdf --project Small --into Q&A/Deep");
    assert_eq!(tree(), ["Q&A", "Q&A/Deep"]);
}
