//! Pure: splits a table into rows and cells, even if a spreadsheet has re-saved it.

/// Number of lines inspected to detect the separator.
const SAMPLE_LINES: usize = 20;

/// Candidate separators. Later ones win a tie.
const SEPARATORS: [char; 4] = ['|', ',', ';', '\t'];

/// Rows of a table with quoted cells (RFC 4180), separated by commas, semicolons, tabs or bars.
pub(super) fn rows(text: &str) -> impl Iterator<Item = Vec<String>> {
    let (separator, text) = separated(text);
    let mut letters = text.chars().peekable();
    std::iter::from_fn(move || {
        letters.peek()?;
        let (mut row, mut cell, mut is_quoted) = (Vec::new(), String::new(), false);
        while let Some(letter) = letters.next() {
            match letter {
                '"' if is_quoted && letters.next_if_eq(&'"').is_some() => cell.push('"'),
                // In the middle of an unquoted cell, a quote is literal, such as an inch mark.
                '"' if is_quoted || cell.is_empty() => is_quoted = !is_quoted,
                '\n' if !is_quoted => break,
                letter if letter == separator && !is_quoted => {
                    row.push(std::mem::take(&mut cell));
                }
                letter => cell.push(letter),
            }
        }
        row.push(cell);
        Some(row)
    })
}

/// Removes the apostrophe that our CSV export adds to prevent formula injection.
pub(super) fn without_apostrophe(cell: &str) -> &str {
    let formula = cell.strip_prefix('\'');
    let formula = formula.filter(|rest| rest.starts_with(['=', '+', '-', '@']));
    formula.unwrap_or(cell)
}

/// Detects the separator, and strips Excel's `sep=` line if there is one.
fn separated(text: &str) -> (char, &str) {
    let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
    if let Some(told) = first.trim().strip_prefix("sep=")
        && let Some(separator) = told.chars().next()
    {
        return (separator, rest);
    }
    // Pick the separator that occurs equally often on the most lines, because free text also
    // contains commas.
    let agreeing = |separator: &char| {
        let lines = text.lines().filter(|line| !line.trim().is_empty());
        let counts = lines.take(SAMPLE_LINES);
        let counts: Vec<usize> = counts.map(|line| cells(line, *separator)).collect();
        let alike = |count: usize| counts.iter().filter(|other| **other == count).count();
        let most = counts.iter().filter(|count| **count > 0);
        most.map(|count| (alike(*count), *count)).max()
    };
    let separator = SEPARATORS.into_iter().max_by_key(agreeing);
    (separator.unwrap_or(','), text)
}

/// Number of separators outside quoted cells.
fn cells(line: &str, separator: char) -> usize {
    let outside = line.split('"').step_by(2);
    outside.map(|part| part.matches(separator).count()).sum()
}
