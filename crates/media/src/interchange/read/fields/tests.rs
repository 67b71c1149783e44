//! Tests of importing fields.

use super::*;

/// The library of all tests. The results refer to its videos by position.
fn library() -> Vec<Video> {
    let videos = [
        ("A001C003.mov", "Clips/A001C003.mov", "A001"),
        ("C0001.MP4", "CLIP/C0001.MP4", "B001"),
        ("C0001.MP4", "CLIP/C0001.MP4", "B002"),
        ("sh010_v1.####.exr", "/show/ep1/sh010_v1.####.exr", ""),
        ("sh010_v1.####.exr", "/show/ep2/sh010_v1.####.exr", ""),
        ("####.exr", "/show/desert/####.exr", ""),
        ("Interview.mov", "", ""),
        ("IMG_0001.jpg", "", ""),
    ];
    let videos = videos.into_iter().enumerate();
    let videos = videos.map(|(position, (filename, path, reel))| Video {
        id: format!("00000000-0000-7000-8000-{position:012}")
            .parse()
            .unwrap(),
        filename: filename.to_owned(),
        paths: vec![path.to_owned()],
        reels: reel.split_whitespace().map(str::to_owned).collect(),
        fields: [("artist".to_owned(), "Ana".to_owned())].into(),
        field_labels: BTreeMap::new(),
    });
    videos.collect()
}

fn planned(text: &str, options: &Options) -> Plan {
    plan(text.as_bytes(), &|_| library(), options).unwrap()
}

fn outcomes(plan: &Plan) -> Vec<Outcome> {
    plan.report.rows.iter().map(|row| row.outcome).collect()
}

#[test]
fn a_row_changes_only_the_one_video_that_it_identifies() {
    let videos = library();
    let with_id = format!("{},Interview", videos[2].id);
    let cases: [(&str, &str, &[usize]); 22] = [
        ("Video ID,Name", with_id.as_str(), &[2]),
        ("Id,Version Name", "7012,INTERVIEW", &[6]),
        ("Name,Source File", "12A-1,A001C003.mxf", &[0]),
        ("Name,Shot", "Missing,Interview", &[]),
        ("Clip Name,Reel", "A001C003,A002", &[]),
        ("Clip Name,Reel", "Interview.mov,A002", &[6]),
        ("Name", "C0001", &[1, 2]),
        ("Name,Tape", "C0001,B002", &[2]),
        ("Name,Tape", "C0001,B003", &[]),
        ("File", r"D:\RAID\B001\CLIP\C0001.MP4", &[1]),
        ("File", "IMG_0002.jpg", &[]),
        ("Clip Name", "sh010_v1.[1001-1100].exr", &[3, 4]),
        ("Reel", "a001", &[0]),
        ("Shot Code", "sh010", &[3, 4]),
        ("Shot Code", "sh01", &[]),
        ("Shot Code,Episode", "sh010,EP2", &[4]),
        ("Shot,Folder", "sh010,show/coast", &[]),
        ("Folder", "/mnt/show/ep1/", &[3]),
        ("Path to Frames", "/mnt/ep2/sh010_v1.%04d.exr", &[4]),
        ("Path to Frames", "/mnt/ep3/sh010_v1.1001.exr", &[]),
        ("Path", "/show/desert/1001.exr", &[5]),
        ("Path", "/show/forest/####.exr", &[]),
    ];
    for (header, cells, expected) in cases {
        let text = format!("{header},Status\n{cells},final\n");
        let plan = planned(&text, &Options::default());
        let row = &plan.report.rows[0];
        let found: Vec<VideoId> = row.videos.iter().map(|it| it.video_id).collect();
        let expected: Vec<VideoId> = expected.iter().map(|it| videos[*it].id).collect();
        assert_eq!(found, expected, "{text}");
        let (outcome, changed) = match expected.len() {
            0 => (Outcome::Unmatched, 0),
            1 => (Outcome::Changed, 1),
            _ => (Outcome::Ambiguous, 0),
        };
        assert_eq!(
            (row.outcome, plan.changes.len()),
            (outcome, changed),
            "{text}"
        );
    }
}

#[test]
fn a_no_break_space_in_a_name_matches_a_space() {
    for (filename, listed) in [
        ("Take 1.mov", "Take\u{a0}1"),
        ("9\u{202f}AM.mov", "9 AM.mov"),
    ] {
        let mut videos = library();
        filename.clone_into(&mut videos[6].filename);
        for header in ["Name", "File", "Shot"] {
            let text = format!("{header},Status\n{listed},final\n");
            let found = plan(text.as_bytes(), &|_| videos.clone(), &Options::default()).unwrap();
            assert_eq!(outcomes(&found), [Outcome::Changed], "{text}");
        }
    }
}

#[test]
fn headings_become_names_and_empty_cells_erase_nothing() {
    let ale = "Heading\nFPS\t25\n\nColumn\nName\tStart\tArtist\tLens (mm)\t備考\n\nData\n\
        Interview\t01:00:00:00\t\t35\tx\nA001C003\t02:00:00:00\tBen\n";
    let (plan, videos) = (planned(ale, &Options::default()), library());
    let change =
        |name: &str, value: &str| -> Changes { [(name.to_owned(), Some(value.to_owned()))].into() };
    let mut both = change("lens_mm", "35");
    both.extend(change("f_9be64b987e", "x"));
    assert_eq!(plan.changes[&videos[6].id], both);
    assert_eq!(plan.changes[&videos[0].id], change("artist", "Ben"));
    assert_eq!(plan.report.rows[1].videos[0].replaced, videos[0].fields);
    assert_eq!(plan.labels["f_9be64b987e"].as_deref(), Some("備考"));

    let options = Options {
        columns: vec!["備考=notes".to_owned()],
        ..Options::default()
    };
    let changes: Vec<Changes> = planned(ale, &options).changes.into_values().collect();
    assert_eq!(changes, [change("notes", "x")]);
}

#[test]
fn rows_of_one_video_must_agree_and_stay_within_the_limits() {
    let long = "x".repeat(401);
    let text = format!(
        "Name,Artist\nInterview,Ben\nInterview.mov,Eve\nA001C003,Ana\nC0001,\"B\nI\"\ndesert,{long}"
    );
    let options = Options {
        all_matches: true,
        ..Options::default()
    };
    let plan = planned(&text, &options);
    let expected = [
        Outcome::Ambiguous,
        Outcome::Ambiguous,
        Outcome::Unchanged,
        Outcome::Changed,
        Outcome::Invalid,
    ];
    assert_eq!(outcomes(&plan), expected);
    assert_eq!(plan.report.rows[3].videos.len(), 2);
    assert_eq!(plan.report.rows[3].values["artist"], "B I");
}

#[test]
fn a_field_that_differs_from_a_key_column_is_a_contradiction() {
    let mut videos = library();
    let fields = [("episode", "ep01"), ("card", "A001")];
    videos[6].fields = fields
        .map(|(name, it)| (name.to_owned(), it.to_owned()))
        .into();
    for (header, cells, changed) in [
        ("Episode,Shot", "ep02,Interview", 0),
        ("Episode,Shot", "Pilot,Interview", 0),
        ("Episode,Shot", "1,Interview", 1),
        ("Card,Name", "A002,Interview", 0),
        ("Path", "/show/ep02/Interview.mov", 0),
        ("Path", "/show/Episode 1/Interview.mov", 1),
    ] {
        let text = format!("{header},Status\n{cells},omit\n");
        let plan = plan(text.as_bytes(), &|_| videos.clone(), &Options::default()).unwrap();
        assert_eq!(plan.changes.len(), changed, "{text}");
    }
}

#[test]
fn a_column_in_another_script_is_imported_like_any_other() {
    let plan = planned("Name,Сцена\nInterview,1\nC0001,2", &Options::default());
    assert_eq!(outcomes(&plan), [Outcome::Changed, Outcome::Ambiguous]);
}

#[test]
fn a_heading_matches_the_edited_label_of_each_video() {
    let mut videos = library();
    videos[6].field_labels = [("artist".to_owned(), "Lead artist".to_owned())].into();

    let text = b"Name,Lead Artist\nInterview,Ben\nA001C003,Eve";
    let plan = plan(text, &|_| videos.clone(), &Options::default()).unwrap();
    assert!(plan.changes[&videos[6].id].keys().eq(["artist"]));
    assert!(plan.changes[&videos[0].id].keys().eq(["lead_artist"]));
    assert_eq!(plan.report.rows[0].videos[0].replaced["lead_artist"], "Ana");
}
