//! Tests of output files in real folders.

use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, symlink};

use super::*;

fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(path).unwrap()
}

async fn save(root: &Path, force: bool, files: &[(&str, &str)]) -> Result<(), Error> {
    let folder = Folder::new(root, force);
    let mut parts = Vec::new();
    for (name, content) in files {
        let mut part = folder.stage(name)?;
        part.write(content.as_bytes())?;
        parts.push(part);
    }
    folder.commit(parts).await.map(drop)
}

#[tokio::test]
async fn every_conflict_is_named_and_nothing_is_written() {
    let dir = tempfile::tempdir().unwrap();
    let root = dir.path();
    for (name, content) in [("a", "old"), ("b", "notes"), ("same", "same")] {
        fs::write(root.join(name), content).unwrap();
    }
    let files = [("sub/new", "x"), ("a", "new"), ("b", ""), ("same", "same")];
    let error = save(root, false, &files).await.unwrap_err();
    assert_eq!(error.kind(), Kind::Refused);
    let shown = root.display();
    assert_eq!(
        error.to_string(),
        format!(
            "no files were written:\n  {shown}/a exists with different content\n  {shown}/b exists with different content"
        )
    );
    assert_eq!(names(root), ["a", "b", "same"]);
    assert_eq!(read(root.join("a")), "old");

    save(root, true, &files).await.unwrap();
    save(root, false, &files).await.unwrap();
    for (name, content) in files {
        assert_eq!(read(root.join(name)), content);
    }
}

#[tokio::test]
async fn force_replaces_a_link_but_not_its_target_or_a_folder() {
    let dir = tempfile::tempdir().unwrap();
    let root = dir.path();
    fs::write(root.join("original"), "original").unwrap();
    symlink("original", root.join("link")).unwrap();
    symlink("nowhere", root.join("dangling")).unwrap();
    for name in ["link", "dangling"] {
        save(root, false, &[(name, "proxy")]).await.unwrap_err();
        save(root, true, &[(name, "proxy")]).await.unwrap();
    }
    assert_eq!(read(root.join("original")), "original");
    assert_eq!(names(root), ["dangling", "link", "original"]);
    fs::create_dir(root.join("folder")).unwrap();
    save(root, true, &[("folder", "x")]).await.unwrap_err();
}

#[tokio::test]
async fn two_outputs_with_one_name_leave_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let root = dir.path().join("new/deeper");
    let files = [("a", "one"), ("a", "two"), ("b", "three")];
    save(&root, true, &files).await.unwrap_err();
    save(&root, true, &[("../a", "x")]).await.unwrap_err();
    assert!(names(dir.path()).is_empty());
    assert_eq!(plain_name("../../etc/passwd"), ".._.._etc_passwd");
    assert_eq!(plain_name(".."), "_");
}

#[test]
fn names_that_windows_would_reinterpret_are_detected() {
    for path in ["CLIP/C0001.MP4", " day 1/.a", "Cafe\u{301}.mov", "console"] {
        assert!(folder::is_valid_on_windows(path), "{path}");
    }
    for path in [
        "C:/a",
        "C:a",
        "a:b",
        "a/nul.mov",
        "COM1",
        "a.",
        ".. /a",
        "a?",
    ] {
        assert!(!folder::is_valid_on_windows(path), "{path}");
    }
}

#[tokio::test]
async fn a_file_that_appears_after_the_check_is_kept() {
    let dir = tempfile::tempdir().unwrap();
    let folder = Folder::new(dir.path(), false);
    let mut parts = vec![folder.stage("a").unwrap(), folder.stage("b").unwrap()];
    folder.prepare(&mut parts).await.unwrap();
    fs::write(dir.path().join("b"), "theirs").unwrap();
    folder.commit(parts).await.unwrap_err();
    assert_eq!(names(dir.path()), ["b"]);
    assert_eq!(read(dir.path().join("b")), "theirs");
}

#[test]
fn the_rename_for_disks_without_hard_links_replaces_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let rename = |content: &str| {
        let file = tempfile::NamedTempFile::new_in(dir.path()).unwrap();
        fs::write(&file, content).unwrap();
        part::reserve_and_rename(file.into_temp_path(), &dir.path().join("a"))
    };
    rename("first").unwrap();
    rename("second").unwrap_err();
    assert_eq!(names(dir.path()), ["a"]);
    assert_eq!(read(dir.path().join("a")), "first");
}

#[test]
fn a_named_file_with_content_is_replaced_only_with_force() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("A001.mov");
    fs::write(&path, "").unwrap();
    write(&path, b"original", false).unwrap();

    let error = write(&path, b"proxy", false).unwrap_err();
    assert_eq!(error.kind(), Kind::Refused);
    assert_eq!(read(&path), "original");

    let late = dir.path().join("late.mov");
    let part = Part::named(&late, false).unwrap();
    fs::write(&late, "theirs").unwrap();
    part.commit().unwrap_err();
    assert_eq!(read(&late), "theirs");
}

#[test]
fn a_named_file_is_replaced_only_by_the_commit() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("new/cut.edl");
    drop(Part::named(&path, false).unwrap());
    assert!(names(dir.path()).is_empty());

    write(&path, b"old", false).unwrap();
    fs::set_permissions(&path, fs::Permissions::from_mode(0o660)).unwrap();
    let mut part = Part::named(&path, true).unwrap();
    part.write(b"half").unwrap();
    drop(part);
    assert_eq!(read(&path), "old");

    let link = dir.path().join("link");
    symlink(&path, &link).unwrap();
    write(&link, b"new", true).unwrap();
    assert_eq!(read(&path), "new");
    assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o660);
    assert_eq!(names(&dir.path().join("new")), ["cut.edl"]);
}

#[test]
fn only_a_misleading_extension_gets_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let warning = |file: &str, source: &str| {
        let mut part = Part::named(&folder.path().join(file), false).unwrap();
        part.set_source_name(Some(source.to_owned()));
        part.extension_warning()
    };

    for (file, source) in [("a.MOV", "b.mov"), ("a.m4v", "b.mp4"), ("a", "b.mov")] {
        assert_eq!(warning(file, source), None, "{file}");
    }
    let text = warning("a.mp4", "b.mov").unwrap();
    assert!(text.contains("a.mp4 is in MOV format"), "{text}");
    assert!(text.ends_with("a.mov."), "{text}");
}
