//! Splits Rust sources into tokens, so that checks don't depend on formatting or comments.

use crate::tree::Tree;

/// A source file without its comments and its `#[cfg(test)]` items.
#[derive(Debug)]
pub(super) struct Source<'a> {
    pub(super) path: &'a str,
    /// Words, literals with their quotes, and single punctuation characters.
    pub(super) tokens: Vec<&'a str>,
}

impl<'a> Source<'a> {
    /// The sources of the product, without tests, benchmarks and tools.
    pub(super) fn without_tests(tree: &'a Tree) -> Vec<Self> {
        let excluded = ["/tests/", "tests.rs", "/fuzz.rs", "/testkit", "/xtask/"];
        let files = tree.files.iter().filter(|(path, _)| {
            path.contains("/src/")
                && !path.starts_with("bench/")
                && !excluded.iter().any(|part| path.contains(part))
        });
        files.map(|(path, text)| Self::new(path, text)).collect()
    }

    pub(super) fn new(path: &'a str, text: &'a str) -> Self {
        let all = tokenise(text);
        let mut tokens = Vec::new();
        let mut rest = &all[..];
        while let [first, tail @ ..] = rest {
            if let Some(item) = rest.strip_prefix(&["#", "[", "cfg", "(", "test", ")", "]"]) {
                rest = &item[item_length(item)..];
            } else {
                tokens.push(*first);
                rest = tail;
            }
        }
        Self { path, tokens }
    }

    /// The name and the value of each constant.
    pub(super) fn constants(&self) -> impl Iterator<Item = (&'a str, &[&'a str])> {
        tails(&self.tokens).filter_map(|tail| match tail {
            // Const generics have no value.
            ["<" | ",", "const", ..] => None,
            [_, "const", name, ":", rest @ ..] => {
                let value = &rest[until(rest, &["="]).len() + 1..];
                Some((*name, until(value, &[";"])))
            }
            _ => None,
        })
    }
}

/// The tokens from each position to the end.
pub(super) fn tails<'t, 'a>(tokens: &'t [&'a str]) -> impl Iterator<Item = &'t [&'a str]> {
    (0..tokens.len()).map(move |at| &tokens[at..])
}

/// The tokens before the first of `ends` outside brackets, or before the enclosing bracket closes.
pub(super) fn until<'t, 'a>(tokens: &'t [&'a str], ends: &[&str]) -> &'t [&'a str] {
    let mut depth = 0;
    for (at, token) in tokens.iter().enumerate() {
        match *token {
            _ if depth == 0 && ends.contains(token) => return &tokens[..at],
            ")" | "]" | "}" if depth == 0 => return &tokens[..at],
            ")" | "]" | "}" => depth -= 1,
            "(" | "[" | "{" => depth += 1,
            _ => {}
        }
    }
    tokens
}

/// The number of tokens in the item, field or statement that `tokens` start with.
pub(super) fn item_length(tokens: &[&str]) -> usize {
    let head = until(tokens, &[";", "{"]).len();
    match tokens.get(head) {
        Some(&"{") => head + until(&tokens[head + 1..], &[]).len() + 2,
        _ => head,
    }
}

fn tokenise(text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let (token, after) = rest.split_at(token_length(rest));
        if !token.starts_with("//") && !token.starts_with("/*") {
            tokens.push(token);
        }
        rest = after.trim_start();
    }
    tokens
}

fn token_length(text: &str) -> usize {
    let through = |from: usize, end: &str| {
        let found = text[from..].find(end);
        found.map_or(text.len(), |at| from + at + end.len())
    };
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let word = text.find(|c| !is_word(c)).unwrap_or(text.len());
    let hashes = text[word..].bytes().take_while(|&b| b == b'#').count();
    if matches!(&text[..word], "r" | "br") && text[word + hashes..].starts_with('"') {
        return through(word + hashes + 1, &format!("\"{}", "#".repeat(hashes)));
    }
    let mut chars = text.chars();
    match (chars.next(), chars.next(), chars.next()) {
        (Some('/'), Some('/'), _) => through(2, "\n"),
        (Some('/'), Some('*'), _) => through(2, "*/"),
        (Some('\''), Some('\\'), _) => through(3, "'"),
        (Some('\''), Some(c), Some('\'')) => c.len_utf8() + 2,
        (Some('"'), ..) => {
            let mut at = 1;
            while text.as_bytes()[at] != b'"' {
                at += if text.as_bytes()[at] == b'\\' { 2 } else { 1 };
            }
            at + 1
        }
        (first, ..) => word.max(first.map_or(0, char::len_utf8)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_tests_are_dropped_and_literals_stay_whole() {
        let text = r##"f('"', "a \" // b", r#"c"d"#) // e
            #[cfg(test)] mod tests { fn g() { '}' } } h"##;
        let tokens = Source::new("a.rs", text).tokens.join(" ");
        assert_eq!(tokens, r##"f ( '"' , "a \" // b" , r#"c"d"# ) h"##);
    }
}
