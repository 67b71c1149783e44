//! Lists originals with their safety, including sidecar files and videos in the trash.

use api_types::library::original::OriginalFile;
use protocol::safety::SafetyState;

use crate::client::Client;
use crate::{Error, table};

/// The first `limit` originals that match the query parameters `filter`.
pub(crate) async fn find(
    client: &Client,
    filter: &[(&'static str, String)],
    limit: usize,
) -> Result<Vec<OriginalFile>, Error> {
    client.list("/originals/files", filter, limit).await
}

pub(crate) fn print(files: &[OriginalFile]) {
    let row = |file: &OriginalFile| {
        let kind = match (file.is_sidecar, file.is_in_trash) {
            (false, false) => "video",
            (false, true) => "video in the trash",
            (true, false) => "card file",
            (true, true) => "card file in the trash",
        };
        [
            file.id.to_string(),
            kind.to_owned(),
            state(file.original.state).to_owned(),
            table::printable(file.project_name.as_deref().unwrap_or_default()),
            table::bytes(file.size_bytes),
            table::printable(&file.filename),
        ]
    };
    let rows: Vec<_> = files.iter().map(row).collect();
    table::print(["ID", "TYPE", "ORIGINAL", "PROJECT", "SIZE", "NAME"], &rows);
}

pub(super) const fn state(state: SafetyState) -> &'static str {
    match state {
        SafetyState::Safe => "safe",
        SafetyState::AtRisk => "at risk",
        SafetyState::Unreachable => "unreachable",
        SafetyState::Lost => "lost",
        SafetyState::External => "on external storage",
    }
}
