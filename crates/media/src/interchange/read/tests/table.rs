//! Tests of tables that NLEs export and users type.

use super::*;

/// Checks the video and frames that each row of `table` resolves to.
fn check(table: &str, expected: &[(usize, u64, u64)]) {
    let found = found(table);
    let found = found
        .iter()
        .map(|(_, video, (start, end), _)| (*video, *start, *end));
    assert_eq!(found.collect::<Vec<_>>(), expected, "{table}");
}

#[test]
fn columns_stand_in_any_order_and_language() {
    let timecodes = [(0, 25, 50), (2, 50, 100)];
    check(
        "Out,In,Notes,File\n01:00:02:00,01:00:01:00,\"good, really\",A001C003.mov\n00:00:04:00,00:00:02:00,,Café.mov\n",
        &timecodes,
    );
    check(
        "Dateiname;Beginn;Ende\nA001C003.mov;01:00:01:00;01:00:02:00\nCafé.mov;0:00:02;0:00:04\n",
        &timecodes,
    );
    check(
        "sep=;\nFichier;Début;Durée\nA001C003;01:00:01:00;00:00:01:00\nCafé;2,0;2,0\n",
        &timecodes,
    );
    check(
        "Auswahl Tag 1;;\n;;\nReel\tSource In\tSource Out\tRecord In\n\nA001R1AB\t01:00:01:00\t01:00:02:00\t10:00:00:00\n",
        &timecodes[..1],
    );
    check(
        "Clip,Start Frame,End Frame\nA001C003,25,50\nCafé,50,100\n",
        &timecodes,
    );
    check(
        "名前,ファイル名,イン点,アウト点\n,A001C003.mov,01:00:01:00,01:00:02:00\n",
        &timecodes[..1],
    );
}

#[test]
fn times_are_read_in_every_notation() {
    for (start, end) in [
        ("00:00:02:00", "00:00:04:00"),
        ("00:00:02.000", "00:00:04.000"),
        ("00:00:02.00", "00:00:04.00"),
        ("0:02", "0:04"),
        ("2.0", "4"),
        ("2s", "4s"),
    ] {
        check(
            &format!("File\tIn\tOut\nCafé.mov\t{start}\t{end}\n"),
            &[(2, 50, 100)],
        );
    }
    // Bare numbers could be seconds or frames.
    let told = told("File,In,Out\nCafé.mov,2,4\n", videos());
    assert_eq!(told[0].0, Some((2, 50, 100)));
    assert!(told[0].1.contains("read as seconds"));
    let told = super::told("File,In,Out\nCafé.mov,soon,4\n", videos());
    assert_eq!(told[0].1, "\"soon\" is not a valid timecode or time");
}

#[test]
fn rows_go_on_with_the_file_above_them() {
    check(
        "File,In,Out\nCafé.mov,0:02,0:04\n,0:05,0:06\nnight.mov,23:59:59:00,00:00:00:00\n,,\n",
        &[(2, 50, 100), (2, 125, 150), (3, 0, 25)],
    );
}

#[test]
fn a_table_without_a_header_is_read() {
    check(
        "Café.mov,2.0,4.0,first\nCafé.mov,5.5,6,\"second, \"\"better\"\"\"\n",
        &[(2, 50, 100), (2, 138, 150)],
    );
    let list = parse("2.0\t4.0\tIntro\n5\t\t\n").unwrap();
    assert_eq!(list.cuts[0].name.as_deref(), Some("Intro"));
    assert_eq!(list.cuts[1].range.told(), ["5".to_owned(), String::new()]);
}

#[test]
fn a_log_exchange_file_is_read_with_its_rate() {
    let list = "Heading\r\n\r\nFPS\t25\r\n\r\nColumn\r\n\r\nName\tTape\tStart\tEnd\r\n\r\nData\r\n\r\n\
        take 3\tA001R1AB\t01:00:01:00\t01:00:02:00\r\n";
    assert_eq!(
        found(list),
        [(Some("take 3".to_owned()), 0, (25, 50), vec![])]
    );
    // As re-saved by a spreadsheet.
    let list = "Heading;;;\nFIELD_DELIM;TABS;;\nFPS;25;;\nColumn;;;\nName;Source File;Start;Duration\nData;;;\n\
        take 3;/san/A001/A001C003.mov;01:00:01:00;00:00:01:00\n";
    assert_eq!(
        found(list),
        [(Some("take 3".to_owned()), 0, (25, 50), vec![])]
    );
}
