//! Waits for subclips to render, and downloads them into a folder.

use std::collections::BTreeSet;

use api_types::editing::subclip::Subclip;
use api_types::editing::timeline_import::ImportedSubclips;
use protocol::id::SubclipId;
use protocol::name;

use crate::client::Client;
use crate::output::{Folder, Part};
use crate::progress::Bars;
use crate::{Error, Kind};

/// Downloads the file of each subclip once it is rendered, and gives the events of a failed render
/// a reason in `made`. The caller commits the files.
pub(super) async fn download(
    bars: &Bars,
    client: &Client,
    made: &mut ImportedSubclips,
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
    let (mut parts, mut taken) = (Vec::new(), BTreeSet::new());
    for (id, number) in ids.iter().zip(1..) {
        let subclip: Subclip = client.fetch(&format!("/clips/{id}"), &[]).await?;
        match client.rendered(bars, subclip).await {
            Ok(_) => {}
            Err(error) if error.kind() == Kind::Failed => {
                let events = made.subclips.iter_mut();
                for event in events.filter(|event| event.subclip_id == Some(*id)) {
                    event.reason = Some(error.to_string());
                }
                continue;
            }
            Err(error) => return Err(error),
        }
        let at = format!("/clips/{id}/download");
        let filename = unique(&plain(&client.filename(&at).await?), &mut taken);
        let mut part = folder.stage(&filename)?;
        client.download(&at, &mut part).await?;
        bars.detail(&format!("{number} of {}: {filename}", ids.len()));
        parts.push(part);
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
