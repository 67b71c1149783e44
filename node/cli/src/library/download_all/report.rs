//! Reports what was downloaded, and everything that was not.

use std::path::Path;

use api_types::Page;
use api_types::access::users::Project;
use api_types::library::trash::TrashedVideo;
use api_types::library::video::HiddenProjects;
use protocol::id::{ProjectId, VideoId};
use serde_json::json;

use crate::client::Client;
use crate::client::transfer::Failure;
use crate::missing::Missing;
use crate::output::folder::Totals;
use crate::progress::Bars;
use crate::{Error, Kind, output, table};

#[derive(Debug)]
pub(super) struct Report {
    pub(super) bars: Bars,
    pub(super) in_trash: u64,
    pub(super) missing: Missing,
}

impl Report {
    pub(super) fn notice(&self, text: &str) {
        self.bars.say(&table::printable(text));
    }

    fn missing(&mut self, name: &str, video: Option<VideoId>, reason: &str) {
        self.missing
            .add_with(name, reason, json!({ "video": video }));
    }

    /// Reports a failure that concerns only the item `name`, and passes on a fatal one.
    pub(super) fn check<T>(
        &mut self,
        name: &str,
        video: Option<VideoId>,
        result: Result<T, Failure>,
    ) -> Result<Option<T>, Error> {
        match result {
            Ok(value) => Ok(Some(value)),
            Err(Failure::Item(error)) => {
                self.missing(name, video, &error.to_string());
                Ok(None)
            }
            Err(Failure::Fatal(error)) => Err(error),
        }
    }

    /// Reports the videos that no list contains: those in hidden projects and in the trash.
    pub(super) async fn unlisted(
        &mut self,
        client: &Client,
        projects: &[Project],
        only: Option<ProjectId>,
    ) -> Result<(), Error> {
        let readiness = client.readiness().await;
        if readiness.is_some_and(|node| !node.ready) {
            self.notice(
                "The node is not ready, so it may not know the latest videos and comments.",
            );
        }
        let is_included = |id: ProjectId| only.is_none_or(|only| only == id);
        for project in projects.iter().filter(|one| is_included(one.id)) {
            if is_unreadable(project) {
                let videos = table::count(project.videos, "video");
                let reason = format!("it is archived; unarchive it to download its {videos}");
                self.missing(&format!("project {}", project.name), None, &reason);
            }
        }
        if only.is_none() {
            match client.fetch_with_retry("/hidden-projects", &[]).await {
                Ok(HiddenProjects { count: 0 }) => {}
                Ok(HiddenProjects { count }) => self.missing(
                    &table::count(count, "restricted project"),
                    None,
                    "you are not a member; a member must download the videos",
                ),
                // Only administrators get the number.
                Err(error) if error.kind() == Kind::Refused => {
                    self.notice("Only the projects that you can see are included.");
                }
                Err(error) => return Err(error),
            }
        }
        let trash = match client
            .fetch_with_retry::<Page<TrashedVideo>>("/trash", &[])
            .await
        {
            Ok(page) => page.items,
            Err(error) if error.kind() == Kind::Refused => Vec::new(),
            Err(error) => return Err(error),
        };
        for video in trash.iter().filter(|one| is_included(one.project)) {
            if video.held_because.is_some() {
                let reason = "the upload is held in the trash until a manager restores it";
                self.missing(&video.filename, Some(video.id), reason);
            } else {
                self.in_trash += 1;
            }
        }
        Ok(())
    }

    /// Prints the totals, and fails if anything is missing.
    pub(super) fn finish(&self, folder: &Path, totals: Totals, is_json: bool) -> Result<(), Error> {
        let mut summary = json!(totals);
        summary["in_trash"] = self.in_trash.into();
        summary["missing"] = self.missing.count().into();
        self.bars.event("summary", summary);
        if !is_json {
            let mut lines = vec![format!(
                "Downloaded {} ({}) to {}.",
                table::count(totals.downloaded, "file"),
                table::bytes(totals.downloaded_bytes),
                folder.display()
            )];
            let counts = [
                ("Already in the folder", totals.present),
                ("Verified by size only", totals.unverified),
                ("In the trash, not downloaded", self.in_trash),
            ];
            let counts = counts.into_iter().filter(|(_, count)| *count > 0);
            lines.extend(
                counts.map(|(label, count)| format!("{label}: {}.", table::count(count, "file"))),
            );
            output::report(None, lines.join("\n"));
        }
        self.missing.check("download", "item")
    }
}

/// Whether a project's videos are hidden because it is archived. The CLI on a node's machine keeps
/// its role in such a project.
fn is_unreadable(project: &Project) -> bool {
    project.is_closed && project.level.is_none() && project.videos > 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_archived_project_is_missing_only_without_a_role() {
        for (level, is_missing) in [(Some("manager"), false), (None, true)] {
            let project = json!({
                "id": ProjectId::LIBRARY, "name": "Old", "created_at": "2026-01-01T00:00:00Z",
                "videos": 1, "level": level, "members": [], "viewers_download": false,
                "editors_download_originals": true, "is_sealed": false, "is_closed": true,
                "used_bytes": 1, "share": 1, "editors_share": true, "pools": [],
                "original_sites": [], "excluded_sites": [], "rendition_sites": [],
            });
            let project = serde_json::from_value(project).unwrap();
            assert_eq!(is_unreadable(&project), is_missing);
        }
    }
}
