//! Pure: identifies table columns by their headings, in several languages.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use protocol::name::fold_for_search;

use super::cells::Unit;
use super::rows::{HEADING_MAX_BYTES, heading};

/// The meaning of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    File,
    Reel,
    Card,
    Folder,
    /// The recording date.
    Date,
    /// A user-assigned clip name, or the file name.
    Name,
    In,
    Out,
    Duration,
    /// Frames per second.
    Rate,
}

/// A column of a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Column {
    pub(super) role: Role,
    /// If several columns have the same role, the one with the highest rank wins.
    pub(super) rank: u8,
    pub(super) unit: Unit,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Word {
    File,
    Clip,
    Name,
    Label,
    Reel,
    Card,
    Folder,
    In,
    Start,
    Out,
    End,
    First,
    Last,
    /// The frames of a shot that are in the edit, as shot trackers name them.
    Cut,
    Duration,
    Rate,
    Frames,
    Seconds,
    /// Refers to the source media rather than the timeline.
    Source,
    Timeline,
    Filler,
}

/// Words without accents, as [`fold_for_search`] returns them.
const WORDS: &[(Word, &str)] = &[
    (
        Word::File,
        "file datei fichier archivo fichero arquivo ficheiro bestand plik fil video movie фаил ファイル 文件 파일",
    ),
    (
        Word::Clip,
        "clip clips klip clipe shot клип クリップ 素材 片段 클립",
    ),
    (
        Word::Name,
        "name names nom nombre nome naam namn navn nazwa id имя 名 이름 명",
    ),
    (
        Word::Label,
        "label title titel titre titulo titolo subclip description descript beschreibung bezeichnung название",
    ),
    (
        Word::Reel,
        "reel reels tape band rolle roll bobine bande cassette kassette cinta bobina nastro rulle лента リール テープ 卷 卷号 磁带 릴 테이프",
    ),
    (
        Word::Card,
        "card karte carte tarjeta scheda cartao kaart magazine カード 卡 카드",
    ),
    (
        Word::Folder,
        "volume folder ordner dossier carpeta cartella",
    ),
    (
        Word::In,
        "in ein entree entrada entrata ingresso вход イン 入 入点 인",
    ),
    (
        Word::Start,
        "start begin beginn anfang from von ab debut inicio inizio begins начало 開始 开始 起始 시작",
    ),
    (
        Word::Out,
        "out aus sortie salida uscita saida выход アウト 出 出点 아웃",
    ),
    (
        Word::End,
        "end ende stop to bis fin fine fim einde slut koniec конец 終了 结束 종료 끝",
    ),
    (
        Word::Duration,
        "duration dur length len dauer lange duree longueur duracion duracao durata duur длительность 長さ 时长 长度 길이",
    ),
    (Word::First, "first erstes erster premiere primer"),
    (Word::Last, "last letztes letzter derniere ultimo"),
    (Word::Cut, "cut sg"),
    (Word::Rate, "fps rate bildrate cadence"),
    (
        Word::Frames,
        "frame frames bild bilder image images fotograma fotogramas",
    ),
    (
        Word::Seconds,
        "s sec secs seconds sekunden secondes segundos secondi",
    ),
    (
        Word::Source,
        "source src original orig media medien quelle origen fuente sorgente fonte bron",
    ),
    (
        Word::Timeline,
        "record rec timeline sequence seq program programm programme edit dest dst destination master sequenz secuencia",
    ),
    (
        Word::Filler,
        "tc timecode time point mark code zeit punkt marke temps tiempo tempo punto ponto tijd tid of the d du de des del di da do le la l el der die das hh mm ss ff 点 時間 时间 시간 タイム タイムコード 时间码",
    ),
];

type Spellings = Vec<(Word, &'static str)>;

/// The [`WORDS`] by their first letter, longest first.
static BY_INITIAL: LazyLock<BTreeMap<char, Spellings>> = LazyLock::new(|| {
    let mut index: BTreeMap<char, Spellings> = BTreeMap::new();
    for (word, texts) in WORDS {
        for text in texts.split(' ') {
            let initial = text.chars().next().expect("no word is empty");
            index.entry(initial).or_default().push((*word, text));
        }
    }
    for words in index.values_mut() {
        words.sort_by_key(|(_, text)| std::cmp::Reverse(text.len()));
    }
    index
});

/// Headings of the recording date. A plain `Date` could also be the date of the list.
const DATES: &str = "shootdate shootingdate shotdate dateshot recordingdate daterecorded drehdatum aufnahmedatum datedetournage fechaderodaje 撮影日 拍摄日期";

/// Identifies the column with the heading `head`; `None` if it is not recognised.
pub(super) fn column(head: &str) -> Option<Column> {
    if head.is_empty() || head.len() > HEADING_MAX_BYTES {
        return None;
    }
    let whole = heading(head);
    if DATES.split(' ').any(|date| date == whole) {
        return Some(Column {
            role: Role::Date,
            rank: 0,
            unit: Unit::Unknown,
        });
    }
    let numbered = match whole.as_str() {
        "inframenumber" => Some(Role::In),
        "outframenumber" => Some(Role::Out),
        _ => None,
    };
    if let Some(role) = numbered {
        return Some(Column {
            role,
            rank: 0,
            unit: Unit::Frames,
        });
    }
    let mut words = Vec::new();
    for token in tokens(head) {
        split(&token, &mut words, &mut BTreeSet::new()).then_some(())?;
    }
    let has = |word| words.contains(&word);
    if words.is_empty() || has(Word::Timeline) {
        return None;
    }
    let unit = if has(Word::Seconds) && !has(Word::Frames) {
        Unit::Seconds
    } else if has(Word::Frames) || has(Word::Cut) {
        Unit::Frames
    } else {
        Unit::Unknown
    };
    let is_source = u8::from(has(Word::Source));
    // Prefer timecode columns if the table also has frame numbers.
    let point =
        |is_in: bool| 1 + 4 * u8::from(unit == Unit::Unknown) + 2 * u8::from(is_in) + is_source;
    let is_shot_range = has(Word::First) || has(Word::Last) || has(Word::Cut);
    let (role, rank) = match (
        has(Word::In) || has(Word::Start) || has(Word::First),
        has(Word::Out) || has(Word::End) || has(Word::Last),
    ) {
        // These words mean nothing in other headings, such as `First Name`.
        _ if is_shot_range && unit == Unit::Unknown => return None,
        (true, false) if is_shot_range => (Role::In, 0),
        (false, true) if is_shot_range => (Role::Out, 0),
        (false, false) if is_shot_range => (has(Word::Duration).then_some(Role::Duration)?, 0),
        (true, false) => (Role::In, point(has(Word::In))),
        (false, true) => (Role::Out, point(has(Word::Out))),
        (false, false) if has(Word::Rate) => (Role::Rate, 0),
        (false, false) if has(Word::Duration) => (Role::Duration, point(false)),
        (false, false) if has(Word::Reel) => (Role::Reel, is_source),
        (false, false) if has(Word::Card) => (Role::Card, 0),
        (false, false) if has(Word::Folder) => (Role::Folder, 0),
        (false, false) if has(Word::File) => (Role::File, 3 + is_source),
        (false, false) if has(Word::Label) => (Role::Name, 2),
        (false, false) if has(Word::Clip) => (Role::File, 2),
        (false, false) if is_source > 0 => (Role::File, 1),
        (false, false) if has(Word::Name) => (Role::Name, 1),
        // Ignore unknown headings, and those that name both points: an `IN-OUT` column holds a
        // duration or an image.
        (true, true) | (false, false) => return None,
    };
    Some(Column { role, rank, unit })
}

/// Splits a heading into words, so that `SourceIn`, `source_in` and `Source In (TC)` are
/// equivalent.
pub(super) fn tokens(head: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut was_lower = false;
    for letter in head.chars() {
        if was_lower && letter.is_uppercase() {
            spaced.push(' ');
        }
        was_lower = letter.is_lowercase();
        spaced.push(letter);
    }
    let fold_for_search = fold_for_search(&spaced);
    let tokens = fold_for_search.split(|c: char| !c.is_alphanumeric());
    let tokens = tokens.filter(|token| !token.is_empty());
    tokens.map(str::to_owned).collect()
}

/// Splits a token, which can be a compound such as `Dateiname`, into known words. Returns whether
/// the whole token was recognised. `failed` has the lengths of the endings that can't be split;
/// without it, the search would take exponential time.
fn split(token: &str, words: &mut Vec<Word>, failed: &mut BTreeSet<usize>) -> bool {
    let Some(initial) = token.chars().next() else {
        return true;
    };
    if failed.contains(&token.len()) {
        return false;
    }

    for &(word, text) in BY_INITIAL.get(&initial).into_iter().flatten() {
        let Some(rest) = token.strip_prefix(text) else {
            continue;
        };
        // A single ASCII letter cannot start a compound.
        let is_part = text.chars().count() > 1 || !text.is_ascii();
        if !rest.is_empty() && !is_part {
            continue;
        }
        let count = words.len();
        words.push(word);
        if split(rest, words, failed) {
            return true;
        }
        words.truncate(count);
    }
    failed.insert(token.len());
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_known_in_several_languages() {
        let check = |heads: &str, expected: Option<Role>| {
            for head in heads.split('|') {
                assert_eq!(column(head).map(|column| column.role), expected, "{head}");
            }
        };
        check(
            "File|Source File|filename|Clip|Clip Name|Source|video|Dateiname|Nom du fichier|Archivo|ファイル名|文件名",
            Some(Role::File),
        );
        check(
            "Reel|Tape|Reel Name|Band|Bobine|Cinta|リール",
            Some(Role::Reel),
        );
        check(
            "In|Start|Source In|Src Start TC|TC In|SourceIn|in_frame|Mark IN|Beginn|Startzeit|Début|Point d'entrée|Inicio|イン点|开始时间|Начало",
            Some(Role::In),
        );
        check(
            "Out|End|Source Out|Ende|Fin|Salida|Out Point|アウト点|出点",
            Some(Role::Out),
        );
        check(
            "Duration|Dur|Länge|Durée|Duración|Duration (s)",
            Some(Role::Duration),
        );
        check("Name|Title|subclip|Beschreibung", Some(Role::Name));
        check("FPS|Source FPS|Frame Rate|frame_rate", Some(Role::Rate));
        check(
            "Record In|Timeline Start|IN-OUT|KN Start|Codec|Notes|#||Audio Start|Index|First Name|Last Name|Cut|Cut Name",
            None,
        );
    }

    #[test]
    fn the_points_of_the_source_come_first() {
        let rank = |head: &str| column(head).unwrap().rank;
        assert!(rank("Source In") > rank("In"));
        assert!(rank("In") > rank("Source Start"));
        assert!(rank("Start") > rank("In Frame"));
        assert_eq!(column("Start Frame").unwrap().unit, Unit::Frames);
        assert_eq!(column("Start (s)").unwrap().unit, Unit::Seconds);
    }
}
