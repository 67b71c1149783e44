//! Checks that x265 runs with one frame thread. With more, it can hang at the last frame.

use crate::tree::{Complaint, Tree};

/// The GStreamer element and the ffmpeg option.
const USES: [&str; 2] = ["x265enc ", "-c:v libx265 "];

pub(crate) fn check(tree: &Tree) -> Vec<Complaint> {
    let mut complaints = Vec::new();
    for (path, text) in tree.files.iter().filter(|(path, _)| *path != file!()) {
        for (code, line) in text.lines().zip(1..) {
            if USES.iter().any(|it| code.contains(it)) && !code.contains("frame-threads=1") {
                complaints.push(Complaint {
                    path: path.clone(),
                    line,
                    rule: "x265",
                    text: "set frame-threads=1 on this line, or x265 can hang".to_owned(),
                });
            }
        }
    }
    complaints
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn x265_with_its_default_threads_is_reported() {
        let text = "x265enc qp=1\nx265enc option-string=frame-threads=1\n-c:v libx265 -g 1\n";
        let complaints = check(&Tree::from_files([("a.rs", text)]));
        let lines: Vec<_> = complaints.iter().map(|it| it.line).collect();
        assert_eq!(lines, [1, 3]);
    }
}
