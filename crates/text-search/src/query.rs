//! Parses search text into terms: words, and phrases in quotes.

use crate::plural::other_forms;
use crate::token::words;

/// The terms that a document contains are reported as the bits of a `u128`.
const TERMS_MAX: usize = 128;

const QUOTES: [char; 10] = ['"', '“', '”', '„', '«', '»', '「', '」', '『', '』'];

#[derive(Debug, Clone)]
pub struct Query {
    terms: Vec<String>,
    /// The folded tokens of each term.
    pub(crate) phrases: Vec<Vec<String>>,
    /// The phrases that match each term: its own, and the other forms of a word without quotes.
    pub(crate) forms: Vec<Vec<Vec<String>>>,
}

impl Query {
    /// Terms end only at white space. A phrase without a closing quote takes the rest of the text.
    pub fn parse(text: &str) -> Self {
        let mut terms: Vec<String> = Vec::new();
        let mut is_quoted = false;
        for word in text.split_whitespace() {
            let continues = is_quoted || terms.len() == TERMS_MAX;
            if let Some(term) = terms.last_mut().filter(|_| continues) {
                term.push(' ');
                term.push_str(word);
                is_quoted = !word.contains(QUOTES);
            } else {
                terms.push(word.to_owned());
                let rest = word.strip_prefix(QUOTES);
                is_quoted = rest.is_some_and(|rest| !rest.contains(QUOTES));
            }
        }
        let phrases = terms.iter().map(|term| words(term)).collect();
        let forms = terms.iter().map(|term| forms_of(term)).collect();
        Self {
            terms,
            phrases,
            forms,
        }
    }

    /// The terms as they were typed, with their quotes. There are at most 128.
    pub fn terms(&self) -> &[String] {
        &self.terms
    }
}

fn forms_of(term: &str) -> Vec<Vec<String>> {
    let phrase = words(term);
    let others = match phrase.as_slice() {
        [word] if !term.starts_with(QUOTES) => other_forms(word),
        _ => Vec::new(),
    };

    let mut forms = vec![phrase];
    forms.extend(others.into_iter().map(|word| vec![word]));
    forms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_group_words() {
        let query = Query::parse(r#"a "b" “c  d”, 5" « e f » "g h"#);
        let terms = ["a", "\"b\"", "“c d”,", "5\"", "« e f »", "\"g h"];
        assert_eq!(query.terms(), terms);
        assert_eq!(Query::parse(&"a ".repeat(200)).terms().len(), TERMS_MAX);
    }
}
