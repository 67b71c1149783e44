//! Finds the image sequences in a bucket.

use std::collections::BTreeMap;

use futures::StreamExt;
use node_base::listing::filter::Filter;
use node_base::listing::frames::{join, split};
use node_storage::origin::{Entry, Error, Origin};
use protocol::sequence::name::{Group, format_of};
use protocol::upload::FileState;

use crate::in_place::bucket::state_of;
use crate::render_folder::Listed;
use crate::render_folder::tracker::Stamp;

/// Moves the frames out of a listing of objects.
pub(in crate::in_place) fn take_frames(
    files: &mut BTreeMap<String, FileState>,
    filter: &Filter,
) -> Listed {
    let mut listed = Listed::new();
    let Some(frames) = &filter.frames else {
        return listed;
    };
    let mut folders: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for path in files.keys().filter(|it| format_of(it).is_some()) {
        if !filter.skips_key(path) {
            let (folder, name) = split(path);
            folders.entry(folder).or_default().push(name);
        }
    }
    let groups: Vec<_> = folders
        .into_iter()
        .map(|(folder, names)| {
            (
                folder.to_owned(),
                frames.sequences(folder, names.into_iter()),
            )
        })
        .collect();
    for (folder, groups) in groups {
        for Group { pattern, numbers } in groups {
            let states = numbers.into_iter().filter_map(|number| {
                let state = files.remove(&join(&folder, &pattern.filename(number)))?;
                Some((number, Stamp::from(state)))
            });
            let states = states.collect();
            listed
                .entry(folder.clone())
                .or_default()
                .insert(pattern, states);
        }
    }

    for (folder, shots) in &mut listed {
        filter.hold_back(folder, shots, |frames| {
            frames
                .values()
                .all(|frame| filter.backlog.is_old(frame.state.modified_ns.into()))
        });
    }
    listed
}

/// Lists the sequences below one prefix.
pub(super) async fn list(bucket: &Origin, folder: &str, filter: &Filter) -> Result<Listed, Error> {
    let mut files = BTreeMap::new();
    let mut entries = bucket.entries(folder)?;
    while let Some(entry) = entries.next().await {
        if let Entry::Object(object) = entry? {
            let state = state_of(&object);
            files.insert(object.key, state);
        }
    }
    Ok(take_frames(&mut files, filter))
}
