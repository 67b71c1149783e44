//! Pure: recognises documents, the files that are stored and listed but never probed.
//!
//! `Catalog::apply` uses these rules, so they can't change once format level 4 is released.

use super::card::{extension, split};
use super::card_rules::is_generated;

/// Extensions of documents, wherever they are. Media formats must never be here, so that a damaged
/// video still fails visibly.
const DOCUMENTS: [&str; 6] = [
    // Text and scripts.
    "celtx doc docx epub fadein fdx fountain htm html md odt pages pdf rtf txt",
    // Spreadsheets and presentations.
    "csv key numbers odp ods ppt pptx tsv xls xlsm xlsx",
    // Project files and timelines.
    "aaf aep aepx avb avp blend c4d drp drt drx edl fcpxml hip mogrt nk omf otio otioz prproj ptx sesx",
    // Artwork and fonts.
    "ai eps indd otf psb psd svg ttf",
    // Archives.
    "7z bz2 gz rar tar tgz xz zip zst",
    // Email, and subtitles that can't become transcripts.
    "ass eml itt msg scc stl ttml",
];

/// Extensions of files that cameras and offload tools write beside the clips. They are documents
/// only if they are uploaded on their own.
const METADATA: &str =
    "ale bim cc ccc cdl cpi cube json log md5 mhl ppn rmd sidecar smi thm xml xmp yaml yml";

/// Whether a file that is on no card is a document.
pub fn is_document(filename: &str) -> bool {
    has_document_extension(filename) || is_listed_in(METADATA, filename)
}

/// Whether the file at `path` on a card is a document rather than a sidecar file.
pub fn is_card_document(path: &str) -> bool {
    let (folder, name) = split(path);
    // Users name folders `Misc` and `Private` too, but rarely in capitals.
    let is_camera_folder = |it: &str| matches!(it, "DCIM" | "MISC" | "PRIVATE");
    has_document_extension(name)
        && !is_generated(path)
        && !folder.split('/').any(is_camera_folder)
        // P2's index, and the lock files of Microsoft Office.
        && !name.eq_ignore_ascii_case("lastclip.txt")
        && !name.starts_with("~$")
}

fn has_document_extension(name: &str) -> bool {
    DOCUMENTS.iter().any(|list| is_listed_in(list, name))
}

fn is_listed_in(extensions: &str, name: &str) -> bool {
    let own = extension(name);
    extensions.split(' ').any(|it| it.eq_ignore_ascii_case(own))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documents_are_recognised_alone_and_in_folders() {
        for path in ["Script.PDF", "Misc/a.xlsx", "Audio/report.csv", "a.tar.gz"] {
            assert!(is_document(path) && is_card_document(path), "{path}");
        }
    }

    #[test]
    fn housekeeping_files_are_documents_only_on_their_own() {
        for path in [
            "C0001M01.XML",
            "A001.mhl",
            "LASTCLIP.TXT",
            "MISC/version.txt",
            "XDROOT/General/a.txt",
            "__MACOSX/a.pdf",
            "._a.pdf",
            "~$budget.xlsx",
        ] {
            assert!(is_document(path) && !is_card_document(path), "{path}");
        }
    }

    #[test]
    fn media_and_unknown_files_are_not_documents() {
        for name in ["a.mov", "a.pdf.mp4", "a.wav", "a.srt", "a.xyz", "pdf", "a."] {
            assert!(!is_document(name) && !is_card_document(name), "{name}");
        }
    }
}
