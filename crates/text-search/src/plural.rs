//! Derives the regular plural and singular of a search term.
//!
//! A stemmer needs the language, which searches and many transcripts lack. Expanding the query also
//! leaves the exact words in the index, for terms in quotes.

/// Shorter words have no other forms, so that `hi` doesn't find "his".
const SINGULAR_MIN_CHARS: usize = 3;

/// Endings of a singular and its plural: English, then French, Spanish and Portuguese.
const ENDINGS: [(&str, &str); 15] = [
    ("", "s"),
    ("s", "ses"),
    ("x", "xes"),
    ("ch", "ches"),
    ("sh", "shes"),
    ("o", "oes"),
    ("y", "ies"),
    ("lf", "lves"),
    ("au", "aux"),
    ("eu", "eux"),
    ("al", "aux"),
    ("ion", "iones"),
    ("dad", "dades"),
    ("dor", "dores"),
    ("ao", "oes"),
];

/// The possible other forms of a folded word. Those that don't exist simply match nothing.
pub(crate) fn other_forms(word: &str) -> Vec<String> {
    let mut forms = Vec::new();
    if !word.bytes().all(|byte| byte.is_ascii_lowercase()) {
        return forms;
    }

    for (singular, plural) in ENDINGS {
        for (from, to) in [(singular, plural), (plural, singular)] {
            let Some(stem) = word.strip_suffix(from) else {
                continue;
            };
            // "Princess" is not the plural of "princes".
            let is_double_s = singular.is_empty() && stem.ends_with('s');
            if stem.len() + singular.len() >= SINGULAR_MIN_CHARS && !is_double_s {
                forms.push(format!("{stem}{to}"));
            }
        }
    }
    forms
}
