//! Plans each listing of an upload and opens its sequences, before any file is sent.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use protocol::upload::Detect;

use super::choices::Choices;
use super::dry_run;
use super::events::ExpectedVideo;
use super::folder::{Folder, Item};
use super::listing::{self, Listed, Scope};
use super::plan::{self, Step};
use super::sequence::Sequences;
use crate::Error;
use crate::client::Client;
use crate::progress::Bars;

/// Returns the files to send, and the folders that some of them belong to.
pub(super) async fn all(
    client: &Client,
    bars: &Bars,
    choices: &Choices<'_>,
    sequences: &mut Sequences<'_>,
) -> Result<(Vec<Item>, Vec<Folder>), Error> {
    let args = choices.args;
    let listings = listing::list(choices).await?;
    // The node would put the frames into the card's manifest instead, and they would never arrive.
    if args.sequence.is_explicit() && listings.listed.iter().any(Listed::is_folder) {
        Box::pin(sequences.check_available()).await?;
    }

    let mut loose: Vec<Item> = listings.unlisted.into_iter().map(Item::single).collect();
    let mut folders = Vec::new();
    for listed in &listings.listed {
        let mut folder = Box::pin(one(client, bars, choices, sequences, listed)).await?;
        for warning in &folder.warnings {
            bars.warn(warning);
        }
        loose.extend(folder.items.extract_if(.., |item| item.location.is_none()));
        if listed.is_folder() {
            folders.push(folder);
        }
    }
    args.sequence.check_found(sequences.count())?;

    // Several shots can have the same WAV file.
    let mut seen = BTreeSet::new();
    loose.retain(|item| seen.insert(item.path.clone()));
    let positions: BTreeMap<&PathBuf, usize> = args.paths.iter().zip(0..).collect();
    loose.sort_by_key(|item| positions.get(&item.path).copied().unwrap_or(usize::MAX));

    let mut items = Vec::new();
    for item in loose {
        if item.is_shot_audio {
            let is_named = positions.contains_key(&item.path);
            // Without a shot, `--frames` has excluded it.
            let has_shot = sequences.has_shot_beside(&item.path);
            let is_needed =
                is_named || (has_shot && (item.stored.is_none() || args.verify || args.wait_safe));
            if !is_needed {
                continue;
            }
        }
        items.push(item);
    }
    items.extend(
        folders
            .iter()
            .flat_map(|folder| folder.items.iter().cloned()),
    );

    mark_possible_duplicates(&mut items);
    Ok((items, folders))
}

/// Marks the files that can be duplicates of each other. Their plans compared them only with the
/// library.
pub(super) fn mark_possible_duplicates(items: &mut [Item]) {
    let mut groups: BTreeMap<(String, u64), Vec<&mut Item>> = BTreeMap::new();
    for item in items {
        if let Some(key) = item.duplicate_key.clone()
            && item.expected == ExpectedVideo::New
        {
            groups.entry(key).or_default().push(item);
        }
    }

    let groups = groups.into_values().filter(|group| group.len() > 1);
    for item in groups.flatten() {
        item.expected = ExpectedVideo::Unknown;
    }
}

async fn one(
    client: &Client,
    bars: &Bars,
    choices: &Choices<'_>,
    sequences: &mut Sequences<'_>,
    listed: &Listed,
) -> Result<Folder, Error> {
    let fetch = |request, step| Box::pin(plan::fetch(client, bars, choices, listed, request, step));
    let mut request = choices.request(listed);
    let has_shots = request.options.detect.has(Detect::SEQUENCES)
        && !plan::local(listed, request.clone())?.plan.shots.is_empty();

    // Shots are opened before anything is recorded. A refused one must neither give its WAV file to
    // another shot, nor stay in the card's manifest.
    let mut shot_count = 0;
    if has_shots {
        let preview = fetch(request, Step::Preview).await?;
        let found = Folder::new(choices, listed, &preview)?;
        request = preview.request;

        let is_required =
            choices.args.sequence.is_explicit() || matches!(listed.scope, Scope::Pattern(..));
        if Box::pin(sequences.open_all(&found.shots, is_required, bars)).await? {
            shot_count = found.shot_count;
        } else {
            request.options.detect = request.options.detect.without(Detect::SEQUENCES);
        }
    }

    let planned = fetch(request, Step::Prepare).await?;
    let folder = Folder::new(choices, listed, &planned)?;
    if shot_count == 0 {
        // The site may have reconnected, or a newer node may recognise more shots than this CLI.
        Box::pin(sequences.open_all(&folder.shots, true, bars)).await?;
    } else if folder.shot_count != shot_count {
        return Err(plan::unstable());
    }

    if listed.is_folder() {
        bars.detail(&dry_run::summary(listed, &planned, &folder));
    }
    Ok(folder)
}
