//! Waits for subclips to render, and downloads them into a folder.

use std::collections::BTreeSet;

use api_types::editing::subclip::Subclip;
use api_types::editing::timeline_import::ImportedSubclips;
use protocol::id::SubclipId;
use protocol::name;

use crate::client::Client;
use crate::output::{Folder, Part};
use crate::progress::{Bars, print_notice};
use crate::{Error, Kind, Shared};

/// Downloads the file of each subclip once it is rendered. The caller commits the files.
pub(super) async fn download(
    shared: &Shared,
    client: &Client,
    made: &ImportedSubclips,
    folder: &Folder,
) -> Result<Vec<Part>, Error> {
    let mut known = BTreeSet::new();
    let subclips = made
        .subclips
        .iter()
        .filter(|subclip| subclip.reason.is_none());
    let ids: Vec<SubclipId> = subclips
        .filter_map(|subclip| subclip.subclip_id)
        .filter(|id| known.insert(*id))
        .collect();
    let bars = Bars::new(shared);
    let (mut parts, mut taken, mut failed) = (Vec::new(), BTreeSet::new(), 0);
    for (id, number) in ids.iter().zip(1..) {
        let subclip: Subclip = client.fetch(&format!("/clips/{id}"), &[]).await?;
        let name = subclip.name.clone();
        match client.rendered(&bars, subclip).await {
            Ok(_) => {}
            Err(error) if error.kind() == Kind::Failed => {
                print_notice(&format!("{name}: {error}"));
                failed += 1;
                continue;
            }
            Err(error) => return Err(error),
        }
        let at = format!("/clips/{id}/download");
        let filename = unique(&plain(&client.filename(&at).await?), &mut taken);
        let mut part = folder.stage(&filename)?;
        client.download(&at, &mut part).await?;
        bars.say(&format!("{number} of {}: {filename}", ids.len()));
        parts.push(part);
    }
    if failed > 0 {
        let message = format!("{failed} of {} files could not be rendered", ids.len());
        return Err(Error::new(Kind::Failed, message).hint(
            "no files were written; try another --mode, or remove these events from the timeline",
        ));
    }
    Ok(parts)
}

/// Makes a file name valid on Windows shares too. Subclip names contain timecodes, and so colons.
pub(crate) fn plain(name: &str) -> String {
    let is_refused = |c: char| c.is_control() || "<>:\"/\\|?*".contains(c);
    let plain: String = name
        .chars()
        .map(|c| if is_refused(c) { '_' } else { c })
        .collect();
    let plain = plain.trim_start_matches('.');
    if plain.is_empty() {
        "_".to_owned()
    } else {
        plain.to_owned()
    }
}

/// Appends a number if an earlier event has the same file name. Ignores case, as many file systems
/// do.
fn unique(filename: &str, taken: &mut BTreeSet<String>) -> String {
    let (stem, ending) = filename.rsplit_once('.').unwrap_or((filename, ""));
    let mut number = 1;
    loop {
        let ending = match number {
            1 => format!(".{ending}"),
            _ => format!(" {number}.{ending}"),
        };
        let candidate = name::fitted(stem, &ending);
        if taken.insert(name::folded(&candidate)) {
            return candidate;
        }
        number += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cuts_with_one_name_get_numbers() {
        let mut taken = BTreeSet::new();
        let names = ["a.mp4", "A.mp4", "a.mp4"].map(|name| unique(name, &mut taken));
        assert_eq!(names, ["a.mp4", "A 2.mp4", "a 3.mp4"]);
        assert_eq!(plain("../A001 01:00:00:00.mp4"), "_A001 01_00_00_00.mp4");
    }
}
