//! Tests of reading, correcting, cutting and writing transcripts.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use protocol::media::FrameRate;
use protocol::media::probe::SourceTimecode;
use protocol::transcript::speech::RecognisedPiece;
use protocol::transcript::{Correction, Cue, Word};
use testkit_base::probe::ProbeBuilder;

use super::{
    Edge, Error, Format, align_to_video, correct, excerpt, from_pieces, label, parse,
    parse_segments, warnings, with_cut_points, words, write,
};

const SRT: &str = "1\n00:00:01,000 --> 00:00:02,500\nCafé\nin\n\n2\n00:00:03,000 --> 00:00:04,000\n1984\n\n3\n00:00:05,000 --> 00:00:06,000\nBye\n";

fn read(text: &str) -> Vec<Cue> {
    parse(text.as_bytes(), None).unwrap_or_else(|error| panic!("{error}: {text:?}"))
}

/// Formats each cue as `START-END SPEAKER>TEXT`.
fn shown(cues: &[Cue]) -> Vec<String> {
    let line = |cue: &Cue| {
        let speaker = cue.speaker.as_deref().unwrap_or_default();
        format!("{}-{} {speaker}>{}", cue.start_ms, cue.end_ms, cue.text)
    };
    cues.iter().map(line).collect()
}

fn starts(cue: &Cue) -> Vec<u64> {
    cue.words.iter().map(|word| word.start_ms).collect()
}

/// A piece in which a word of 300 ms starts every 400 ms.
fn piece(start_ms: u64, text: &str) -> RecognisedPiece {
    let word = |(text, index): (&str, u64)| Word {
        text: text.to_owned(),
        start_ms: start_ms + 400 * index,
        end_ms: start_ms + 400 * index + 300,
    };
    RecognisedPiece {
        start_ms,
        language: Some("en".to_owned()),
        words: words::split(text).into_iter().zip(0..).map(word).collect(),
    }
}

fn spoken(text: &str) -> Vec<Cue> {
    from_pieces(&[piece(0, text)]).0
}

fn correction(times: (u64, u64), text: Option<&str>, speaker: Option<&str>) -> Correction {
    Correction {
        start_ms: times.0,
        end_ms: times.1,
        text: text.map(str::to_owned),
        speaker: speaker.map(str::to_owned),
    }
}

#[test]
fn irregular_files_give_the_same_cues() {
    let expected = ["1000-2500 >Café\nin", "3000-4000 >1984", "5000-6000 >Bye"];
    let unnumbered = SRT[2..].replace("\n2\n", "\n").replace("\n3\n", "\n");
    let vtt = format!(
        "WEBVTT - Title\nKind: captions\n\nSTYLE\n::cue {{ color: red }}\n\n{}\nNOTE the\nend\n",
        SRT.replace(',', ".")
            .replace("\n2\n", "\nNOTE\n\nsecond cue\n")
    );
    let forms = [
        SRT.to_owned(),
        SRT.replace('\n', "\r\n"),
        SRT.replace('\n', "\r"),
        SRT.replacen('\n', "\r\n", 4),
        SRT.replace('\n', "\r\r\n"),
        SRT.replace('\n', " \n"),
        SRT.trim_end().to_owned(),
        format!("\u{feff}\n{SRT}\n \n\n"),
        SRT.replace("\n\n", "\n"),
        SRT.replace("\n2\n", "\n\u{feff}17\n"),
        SRT.replace("00:00:", "0:").replace(",500", ".5"),
        SRT.replace(",000", "").replace(',', ":"),
        SRT.replace(" --> ", "—>").replace(':', ": "),
        SRT.replace(",500", ",500  X1:10 X2:20 Y1:5 Y2:9"),
        SRT.replace(
            "Café",
            "{\\an8}<I><font color=\"#fff\">Caf&#233;</font></I>",
        ),
        unnumbered.replace("\n\n", "\n"),
        unnumbered,
        vtt.replace("STYLE", "Region: id=top width=50% lines=2\n\nSTYLE"),
        vtt.replace("red }", "red }\n\n::cue(b) {\n\ncolor: blue }"),
        format!("{vtt}\nSTYLE\n::cue {{}}\n\n::cue(b) {{}}\n"),
        SRT.replace("Café\n", "\\h\\hCafé\\N"),
        vtt.replace('\n', " \n"),
        vtt,
    ];
    for form in forms {
        assert_eq!(shown(&read(&form)), expected, "{form:?}");
    }
    let utf16: Vec<u8> = SRT.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(shown(&parse(&utf16, None).unwrap()), expected);
}

#[test]
fn only_webvtt_ignores_blocks_without_times() {
    let vtt = |between: &str| {
        format!("WEBVTT\n\n0:01 --> 0:02\nOne\ntwo\n\n{between}\n\n0:03 --> 0:04\nBye\n")
    };
    for between in [
        "NOTE for the translator\n\nThe client dislikes this line.",
        "NOTE\n\n2\nreasons",
        "STYLE\n::cue { color: red }\n\nb { color: blue }",
        "REGION\nid:top\n\nlines:2",
        "A stray\nblock\n\nand another",
    ] {
        for line_end in ["\n", "\r\n", "\r\r\n"] {
            let file = vtt(between).replace('\n', line_end);
            let expected = ["1000-2000 >One\ntwo", "3000-4000 >Bye"];
            assert_eq!(shown(&read(&file)), expected, "{file:?}");
        }
    }
    let without_times = parse(vtt("2\nLost").as_bytes(), None);
    assert_eq!(without_times, Err(Error::MissingTimes(7)));

    for file in [
        "1\n0:01 --> 0:02\nOne\n\ntwo\n",
        "WEBVTT\n\n0:01 --> 0:02\nOne\n \ntwo\n",
        "WEBVTT\n\n0:01 --> 0:02\n\nOne\ntwo\n",
    ] {
        assert_eq!(shown(&read(file)), ["1000-2000 >One\ntwo"], "{file:?}");
    }
}

#[test]
fn unpadded_times_end_in_milliseconds() {
    for (times, expected) in [
        ("WEBVTT\n\n0:0:2.90 --> 0:0:4.80", "2090-4080 >Hi"),
        ("0:0:12,5 --> 0:10:11,250", "12005-611250 >Hi"),
        ("00:01:41,04 --> 00:01:42,5", "101040-102500 >Hi"),
        ("0:0:2.05 --> 0:0:4.80", "2050-4800 >Hi"),
        ("0:10:12.90 --> 0:10:14.80", "612900-614800 >Hi"),
    ] {
        assert_eq!(shown(&read(&format!("{times}\nHi"))), [expected]);
    }
}

#[test]
fn no_break_spaces_leave_no_codes_in_the_text() {
    for (text, expected) in [
        ("\\h\\hWe left\\hat dawn.", ">We left\u{a0}at dawn."),
        ("<v\u{a0}Ana>Hi", "Ana>Hi"),
        ("<font\u{a0}color=red>Hi", ">Hi"),
        ("Open C:\\home\\New", ">Open C:\\home\\New"),
    ] {
        let cues = read(&format!("0:01 --> 0:02\n{text}"));
        assert_eq!(shown(&cues), [format!("1000-2000 {expected}")]);
    }
}

#[test]
fn other_formats_are_named() {
    for (text, name) in [
        ("[Script Info]\n", "SubStation Alpha (SSA or ASS)"),
        ("Scenarist_SCC V1.0\n\n00:00:01:00\t9420", "Scenarist SCC"),
        ("<tt:tt xmlns:tt='http://www.w3.org/ns/ttml'>", "TTML"),
        ("850STL25.01\0\0", "EBU STL"),
    ] {
        assert_eq!(parse(text.as_bytes(), None), Err(Error::OtherFormat(name)));
    }
}

#[test]
fn code_pages_are_detected() {
    for (encoding, language, text) in [
        ("windows-1252", None, "Grüße aus Köln, schön wär’s"),
        ("windows-1251", None, "Привет, как у тебя дела сегодня?"),
        ("windows-1250", Some("pol"), "Zażółć gęślą jaźń"),
        ("windows-1253", Some("el"), "Καλημέρα σας"),
        ("shift_jis", Some("ja"), "こんにちは、世界"),
        ("gbk", Some("zh-CN"), "我们今天去北京"),
    ] {
        let encoding = encoding_rs::Encoding::for_label(encoding.as_bytes()).unwrap();
        let file = format!("0:01 --> 0:02\n{text}\n");
        let bytes = encoding.encode(&file).0;
        assert_eq!(parse(&bytes, language).unwrap()[0].text, text);
        assert!(super::encoding_warning(&bytes).is_some());
        assert_eq!(super::encoding_warning(file.as_bytes()), None);
    }
    let damaged = ["\u{feff}0:01 --> 0:02\nПривет\n".as_bytes(), b"\xff\n"].concat();
    let error = parse(&damaged, None).unwrap_err();
    assert!(error.to_string().starts_with("line 3 "), "{error}");
}

#[test]
fn a_bad_file_gives_the_line_of_its_error() {
    let times = "00:00:03,000 --> 00:00:04,000";
    for (replacement, error) in [
        ("00:00:03,000 --> 00:00:02,000", Error::EndsBeforeStart(7)),
        ("00:00:03,000 --> 00:00:64,000", Error::InvalidTimes(7)),
        ("00:00:O3,000 --> 00:00:04,000", Error::InvalidTimes(7)),
        ("00:00:03:12 --> 00:00:04:00", Error::InvalidTimes(7)),
        ("00:00:03,000 00:00:04,000", Error::InvalidTimes(7)),
        ("00:00:03,000 --> 00:00:04,000 Hi", Error::InvalidTimes(7)),
        ("00:00:03,000 -->", Error::InvalidTimes(7)),
        ("", Error::MissingTimes(6)),
    ] {
        let file = SRT.replace(times, replacement);
        assert_eq!(parse(file.as_bytes(), None), Err(error), "{replacement}");
    }
    assert_eq!(parse(b"Hello\n", None), Err(Error::MissingTimes(1)));
    assert_eq!(parse(b"", None), Err(Error::Empty));
}

#[test]
fn cues_are_sorted_and_merged_and_keep_literal_text() {
    let cues = read(
        "WEBVTT\n\n0:05 --> 0:06\n<v.loud Ana>a < b &amp; <inaudible> R&D</v>\n\n\
         0:01 --> 0:09\n<v Ana>One\n<v Ben>Two\n\n0:01 --> 0:09\nThree\n",
    );
    let expected = [
        "1000-9000 >Ana: One\nBen: Two\nThree",
        "5000-6000 Ana>a < b & <inaudible> R&D",
    ];
    assert_eq!(shown(&cues), expected);
    let segment = b"WEBVTT\nX-TIMESTAMP-MAP=MPEGTS:0,LOCAL:00:00:00.000\n\n0:05 --> 0:07\nHi\n";
    let cues = parse_segments([&segment[..], &segment[..], &b"WEBVTT\n"[..]]).unwrap();
    assert_eq!(shown(&cues), ["5000-7000 >Hi"]);
}

#[test]
fn rolling_cues_give_each_word_once() {
    let cues = read(
        "WEBVTT\n\n0:01.000 --> 0:02.000 align:start position:0%\n \nwell<0:01.400><c> yes</c>\n\n\
         0:02.000 --> 0:02.010\nwell yes\n \n\n\
         0:02.010 --> 0:04.000\nwell yes\nwell<0:03.000><c> yes</c>\n",
    );
    assert_eq!(shown(&cues), ["1000-2000 >well yes", "2010-4000 >well yes"]);
    assert_eq!(starts(&cues[1]), [2010, 3000]);
}

#[test]
fn times_may_start_at_a_timecode() {
    let start_ms = |timecode: &str, first: &str| {
        let mut probe = ProbeBuilder::new(64, 36, 1500).frame_rate(25, 1).build();
        probe.video.duration_ns = 60_000_000_000;
        probe.timecode = Some(SourceTimecode {
            text: timecode.to_owned(),
            drop_frame: false,
            source: "tmcd".to_owned(),
        });
        let cues = read(&format!("{first},000 --> {first},900\nHi"));
        align_to_video(cues, &probe)[0].start_ms
    };
    assert_eq!(start_ms("10:20:30:05", "10:20:32"), 1800);
    assert_eq!(start_ms("00:59:50:00", "01:00:02"), 12_000);
    assert_eq!(start_ms("00:00:00:00", "01:00:02"), 2000);
    assert_eq!(start_ms("00:00:10:00", "00:00:12"), 12_000);
}

#[test]
fn a_file_that_does_not_fit_its_video_or_its_corrections_has_warnings() {
    let check = |frames: u64, corrections: &[Correction]| {
        let probe = ProbeBuilder::new(320, 180, frames)
            .frame_rate(25, 1)
            .build();
        warnings(&read(SRT), corrections, &probe).concat()
    };
    let aligned = correction((3000, 4000), Some("2001"), None);
    // The last subtitle ends 200 ms after the video.
    assert_eq!(check(145, std::slice::from_ref(&aligned)), "");
    assert!(check(100, &[]).contains("after the end of the video (1 of 3)"));
    assert!(check(25, &[]).contains("(3 of 3)"));
    let shifted = correction((1200, 2500), Some(""), None);
    assert!(check(250, &[shifted, aligned]).contains("its text at 00:00:01:05. "));
}

#[test]
fn recognised_words_are_joined_and_grouped() {
    let pieces = [piece(0, "Hi Dr. Lee. We go hame"), piece(1950, "home now")];
    let (cues, language) = from_pieces(&pieces);
    let expected = ["0-1100 >Hi Dr. Lee.", "1200-2650 >We go home now"];
    assert_eq!(shown(&cues), expected);
    assert_eq!(language.as_deref(), Some("en"));
    let cues = from_pieces(&[piece(0, "你好。我们"), piece(1600, "走吧")]).0;
    assert_eq!(shown(&cues), ["0-700 >你好。", "800-2300 >我们走吧"]);
}

#[test]
fn corrections_keep_word_times_and_survive_new_cues() {
    let fix = [correction((0, 1500), Some("We really see Ana."), None)];
    let cues = correct(&spoken("We rarely sea Ana. Bye"), &fix);
    assert_eq!(
        shown(&cues),
        ["0-1500 >We really see Ana.", "1600-1900 >Bye"]
    );
    assert_eq!(starts(&cues[0]), [0, 400, 845, 1200]);
    let again = spoken("We. Rarely see Anna bye now");
    let expected = ["0-1500 >We really see Ana.", "1600-2300 >bye now"];
    assert_eq!(shown(&correct(&again, &fix)), expected);
}

#[test]
fn a_speaker_lasts_until_the_next_named_one() {
    let names = [
        correction((350, 750), None, Some("Ana")),
        correction((1600, 1900), Some(""), Some("")),
    ];
    let expected = [
        "0-300 >One",
        "350-750 Ana>two",
        "800-1100 Ana>three.",
        "1200-1500 Ana>Four.",
        "1600-1900 >",
    ];
    let cues = correct(&spoken("One two three. Four. Five."), &names);
    assert_eq!(shown(&cues), expected);
    let text = write(&cues[3..], Format::Text, &|ms| ms.to_string());
    assert_eq!(text, "1200  Ana: Four.\n");
}

#[test]
fn an_excerpt_has_no_text_from_outside_unless_asked() {
    let strict = excerpt(&read(SRT), 2000..3990, 100, Edge::Strict);
    assert_eq!(shown(&strict), ["1100-2090 >1984"]);
    let loose = excerpt(&read(SRT), 2000..5020, 0, Edge::Overlapping);
    assert_eq!(shown(&loose), ["0-500 >Café\nin", "1000-2000 >1984"]);
}

#[test]
fn labels_name_the_language() {
    assert_eq!(label(Some("eng"), None, true), "English (automatic)");
    assert_eq!(
        label(Some("pt-BR"), Some("SDH"), false),
        "Português (BR, SDH)"
    );
    assert_eq!(label(None, Some("Director"), false), "Director");
    assert_eq!(label(Some("und"), None, false), "Subtitles");
}

/// Text made of everything that has a meaning in a subtitle file.
fn awkward_text() -> impl Strategy<Value = String> {
    let fragments = "a|漢|2| |\n|<|>|<i>|<v A>|&|&lt;|{\\an8}|-->|00:00:01,000|<0:01.5>|NOTE";
    let fragments: Vec<&str> = fragments.split('|').collect();
    vec(select(fragments), 1..10).prop_map(|parts| parts.concat())
}

fn speech() -> impl Strategy<Value = String> {
    let fragments = vec![" so", " Extraordinary", " well,", " yes.", "漢"];
    vec(select(fragments), 1..60).prop_map(|parts| parts.concat())
}

fn all_words(cues: &[Cue]) -> Vec<(&str, u64)> {
    let words = cues.iter().flat_map(|cue| &cue.words);
    words.map(|it| (it.text.trim(), it.start_ms)).collect()
}

proptest! {
    #[test]
    fn any_text_is_read_or_refused(lines in vec(awkward_text(), 0..6)) {
        let file = format!("0:01 --> 0:02\n{}", lines.join("\n"));
        for cue in parse(file.as_bytes(), None).unwrap_or_default() {
            prop_assert!(cue.start_ms < cue.end_ms);
            prop_assert_eq!(words::to_cue(words::parts(&cue)).text, cue.text);
        }
    }

    #[test]
    fn written_files_are_read_back(texts in vec(awkward_text(), 1..5), name in awkward_text()) {
        // Reading collapses spaces and blank lines.
        let tidy = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        for format in [Format::Srt, Format::Vtt] {
            let speaker = Some(tidy(&name)).filter(|it| format == Format::Vtt && !it.is_empty());
            let cue = |(text, index): (&String, u64)| Cue {
                start_ms: index * 1_234_567,
                end_ms: index * 1_234_567 + 999,
                text: format!("{text}\n\n{}", index + 2),
                speaker: speaker.clone(),
                ..Cue::default()
            };
            let mut cues: Vec<Cue> = texts.iter().zip(0..).map(cue).collect();
            let mut back = read(&write(&cues, format, &|_| String::new()));
            for cue in cues.iter_mut().chain(&mut back) {
                cue.text = tidy(&cue.text);
            }
            prop_assert_eq!(back, cues);
        }
    }

    #[test]
    fn cues_are_short_and_have_every_word(text in speech()) {
        let cues = spoken(&text);
        prop_assert_eq!(all_words(&cues).len(), words::split(&text).len());
        for cue in cues {
            prop_assert!(words::width(&cue.text) <= 84 && cue.end_ms - cue.start_ms <= 7000);
        }
    }

    #[test]
    fn every_correction_has_its_cue(text in speech(), new in speech(), ms in vec(1..3000_u64, 4)) {
        let cues = spoken(&text);
        let first = (ms[0], ms[0] + ms[1]);
        let second = (first.1 + ms[2] - 1, first.1 + ms[2] + ms[3]);
        let names = [first, second].map(|times| correction(times, None, Some("Ana")));
        let named = correct(&cues, &names);
        prop_assert_eq!(all_words(&named), all_words(&cues));
        // Each cue of the result, including the remainders, can be corrected by itself.
        for (index, cue) in named.iter().enumerate() {
            let fix = correction((cue.start_ms, cue.end_ms), Some(new.as_str()), None);
            let fixed = correct(&cues, &[names[0].clone(), names[1].clone(), fix]);
            prop_assert_eq!(fixed.len(), named.len());
            prop_assert_eq!(fixed[index].text.as_str(), new.trim());
            prop_assert_eq!(words::to_cue(words::parts(&fixed[index])).text, new.trim());
            prop_assert!(starts(&fixed[index]).is_sorted());
        }
        prop_assert_eq!(named.iter().filter(|cue| cue.is_corrected).count(), 2);
    }

    #[test]
    fn a_cut_contains_exactly_its_word(text in speech(), fps in 12..61_u32) {
        let (cues, rate) = (spoken(&text), FrameRate::new(fps * 1000, 1001).unwrap());
        let ms = |frame| rate.frame_to_ns(frame) / 1_000_000;
        for word in with_cut_points(&cues, rate, 9999).iter().flat_map(|cue| &cue.words) {
            let range = ms(word.in_frame)..ms(word.out_frame);
            prop_assert!(range.start <= word.start_ms && word.end_ms <= range.end);
            let cut = excerpt(&cues, range, 0, Edge::Strict);
            prop_assert_eq!(cut.len(), 1);
            prop_assert_eq!(cut[0].text.as_str(), word.text.trim());
        }
        for word in with_cut_points(&cues, rate, 5).iter().flat_map(|cue| &cue.words) {
            prop_assert!(word.in_frame < word.out_frame && word.out_frame <= 5);
        }
    }
}
