//! `reelmesh upload --dry-run`: prints the plan of each listing, and changes nothing.

use std::collections::BTreeMap;
use std::path::PathBuf;

use api_types::upload::ingest::IngestAction;
use serde_json::json;

use super::choices::Choices;
use super::failures::Failures;
use super::folder::{Folder, Item};
use super::listing::{self, Listed, Scope};
use super::plan::{self, Planned, Step};
use crate::client::Client;
use crate::missing::Missing;
use crate::progress::Bars;
use crate::{Error, Kind, table};

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(super) async fn run(client: &Client, bars: &Bars, choices: &Choices<'_>) -> Result<(), Error> {
    let listings = listing::list(choices).await?;
    let mut items: Vec<Item> = listings.unlisted.into_iter().map(Item::single).collect();
    let mut shots = 0;
    let mut failures = Failures::default();
    let mut missing = Missing::new(bars, choices.args.partial);

    for listed in &listings.listed {
        let request = choices.request(listed);
        let fetched = plan::fetch(client, bars, choices, listed, request, Step::Preview);
        let planned = Box::pin(fetched).await?;
        let folder = Folder::new(choices, listed, &planned)?;

        if bars.is_json() {
            let fields = json!({ "listing": planned.request.listing, "plan": planned.plan });
            bars.file_event(&title(listed), "plan", fields);
        } else {
            println!("{}", summary(listed, &planned, &folder));
            for line in lines(&folder) {
                println!("  {}", table::printable(&line));
            }
        }
        for warning in &folder.warnings {
            bars.warn(warning);
        }
        if let Some(notice) = folder.system_files_notice() {
            bars.say(&notice);
        }

        if listed.is_folder() {
            super::report_left_out(bars, &folder, &mut missing);
        }
        for plan in &folder.shots {
            choices
                .args
                .sequence
                .report_absent(&plan.shot, &mut missing);
        }
        for (path, error) in skipped_frames(choices, listed, &planned) {
            failures.report(bars, path, &error, 1);
        }

        shots += folder.shots.len();
        items.extend(folder.items);
    }
    choices.args.sequence.check_found(shots)?;

    // A file that is missing, empty, too large or unreadable fails as it would in the upload.
    let count = items.len() + shots;
    for item in &items {
        match super::open(item, None, None).await {
            Ok(_) => {}
            Err(error) if count == 1 => return Err(error),
            Err(error) => failures.report(bars, &item.path, &error, 1),
        }
    }
    failures.result(count)?;
    super::check_complete(&missing)
}

/// The first selected frame of each shot that the plan skips, because it is empty or too large.
fn skipped_frames<'a>(
    choices: &Choices<'_>,
    listed: &'a Listed,
    planned: &Planned,
) -> Vec<(&'a PathBuf, Error)> {
    let selection = choices.args.sequence.frames.as_ref();
    let mut by_shot = BTreeMap::new();

    for (file, path) in planned.plan.files.iter().zip(&listed.paths) {
        if let Some((shot, number)) = file.shot.zip(file.frame_number)
            && file.action == IngestAction::Skip
            && selection.is_none_or(|frames| frames.contains(number))
        {
            let detail = file.detail.as_deref().unwrap_or_default();
            let message = format!("cannot upload {}: {detail}", path.display());
            by_shot
                .entry(shot)
                .or_insert_with(|| (path, Error::new(Kind::Failed, message)));
        }
    }
    by_shot.into_values().collect()
}

/// The folder or the pattern, as the user wrote it.
fn title(listed: &Listed) -> PathBuf {
    match &listed.scope {
        Scope::Pattern(pattern, _) => listed.root.join(pattern.to_string()),
        _ if listed.root.as_os_str().is_empty() => PathBuf::from("."),
        _ => listed.root.clone(),
    }
}

/// The plan in one line, such as `Coast: 1 card, 3 shots, 38 files to send, into Library`.
pub(super) fn summary(listed: &Listed, planned: &Planned, folder: &Folder) -> String {
    let plan = &planned.plan;
    let others = plan.files.iter().filter(|file| file.shot.is_none());
    let mut stored = others
        .filter(|file| file.action == IngestAction::Stored)
        .count();
    let mut total = folder.items.len() + folder.empty.len();
    for shot in &folder.shots {
        stored += shot.stored.len();
        total += shot.shot.numbers.len();
    }

    let counts = [
        (plan.camera_cards.len(), "card", ""),
        (folder.shots.len(), "shot", ""),
        (total.saturating_sub(stored), "file", " to send"),
        (stored, "file", " already here"),
        (folder.skipped.len(), "file", " skipped"),
    ];
    let mut parts: Vec<String> = counts
        .into_iter()
        .filter(|(count, ..)| *count > 0)
        .map(|(count, noun, state)| format!("{}{state}", table::count(count as u64, noun)))
        .collect();
    parts.push(format!("into {}", plan.destination));
    table::printable(&format!(
        "{}: {}",
        title(listed).display(),
        parts.join(", ")
    ))
}

/// One line for each shot, each other file and each skipped entry.
pub(super) fn lines(folder: &Folder) -> Vec<String> {
    let mut lines = Vec::new();
    for plan in &folder.shots {
        let stored = plan.stored.len();
        let new = plan.shot.numbers.len() - stored;
        let action = if new == 0 { "stored" } else { "send" };
        lines.push(format!(
            "{action:6}  {} ({} to send, {} to replace, {stored} unchanged)",
            plan.shot.path().display(),
            table::count(new as u64, "frame"),
            plan.planned.replaced_frames,
        ));
    }

    for item in &folder.items {
        let path = item.path.display();
        lines.push(match item.stored {
            Some(video) => format!("stored  {path} (as {video})"),
            None if item.is_shot_audio => format!("send    {path} (audio of a shot)"),
            None if item.is_kept => format!("send    {path} (not rendered)"),
            None => format!("send    {path}"),
        });
    }
    for location in &folder.empty {
        lines.push(format!("send    {}/{} (empty)", folder.name, location.path));
    }
    for (path, skipped) in &folder.skipped {
        lines.push(format!("skip    {} ({})", path.display(), skipped.detail));
    }
    lines
}
