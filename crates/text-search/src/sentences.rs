//! Finds all sentences of one text that match a query, without the index.

use std::ops::Range;

use crate::query::Query;
use crate::token::words;

impl Query {
    /// The matching `sentences` as ranges of indices, in order. A phrase can span several.
    ///
    /// A video can match some terms by its name, so terms that aren't spoken are ignored. If no
    /// sentence has all the others, those with the rarest term match.
    pub fn matching_sentences(&self, sentences: &[&str]) -> Vec<Range<usize>> {
        let mut tokens: Vec<String> = Vec::new();
        let mut sentence_of: Vec<usize> = Vec::new();
        for (index, sentence) in sentences.iter().enumerate() {
            tokens.extend(words(sentence));
            sentence_of.resize(tokens.len(), index);
        }

        let occurrences = |forms: &Vec<Vec<String>>| {
            let mut found: Vec<Range<usize>> = Vec::new();
            for (at, &start) in sentence_of.iter().enumerate() {
                let Some(form) = forms
                    .iter()
                    .find(|form| !form.is_empty() && tokens[at..].starts_with(form))
                else {
                    continue;
                };
                let end = sentence_of[at + form.len() - 1] + 1;
                match found.last_mut() {
                    Some(last) if start < last.end => last.end = last.end.max(end),
                    _ => found.push(start..end),
                }
            }
            found
        };
        let terms: Vec<Vec<Range<usize>>> = self
            .forms
            .iter()
            .map(occurrences)
            .filter(|found| !found.is_empty())
            .collect();
        let Some(rarest) = terms.iter().min_by_key(|found| found.len()) else {
            return Vec::new();
        };

        let mut complete = rarest.clone();
        complete.retain(|range| terms.iter().all(|found| overlaps(found, range)));
        if complete.is_empty() {
            rarest.clone()
        } else {
            complete
        }
    }
}

fn overlaps(sorted: &[Range<usize>], range: &Range<usize>) -> bool {
    let next = sorted.partition_point(|other| other.end <= range.start);
    sorted
        .get(next)
        .is_some_and(|other| other.start < range.end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(query: &str, expected: &[(usize, usize)]) {
        let sentences = [
            "A storm, a real storm.",
            "The storm took two boats.",
            "We wept.",
        ];
        let found = Query::parse(query).matching_sentences(&sentences);
        let found: Vec<_> = found.iter().map(|range| (range.start, range.end)).collect();
        assert_eq!(found, expected);
    }

    #[test]
    fn each_matching_sentence_is_found_once() {
        check("STORM marta", &[(0, 1), (1, 2)]);
        check("boat storm", &[(1, 2)]);
        check("storm wept", &[(2, 3)]);
        check("\"boats we\"", &[(1, 3)]);
        check("- harbour", &[]);
    }
}
