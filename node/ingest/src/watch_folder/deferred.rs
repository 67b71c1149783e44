//! Finishes the imports that a watched folder began while the node was disconnected.
//!
//! Such a file stays in place until the catalogue has its video. A file that was moved away tells
//! users that the import is done, but a video that is waiting to sync may still be held.

use std::collections::BTreeMap;
use std::path::PathBuf;

use node_base::listing::stable_files::FileStamp;
use protocol::id::VideoId;
use protocol::time::Timestamp;
use tracing::warn;

use super::Service;
use super::imported_files::{Change, File};
use super::journal::Journal;

impl Service {
    /// Tags the videos that have been synced since their import, and moves their files away.
    /// Removes those files from the listing `all`, in which they would look like new ones.
    pub(super) async fn finish_deferred(
        &mut self,
        journal: &mut Journal,
        all: &mut BTreeMap<PathBuf, FileStamp>,
        now: Timestamp,
    ) {
        let deferred: Vec<(PathBuf, File)> = journal
            .known()
            .files()
            .filter(|(_, file)| file.is_deferred)
            .map(|(path, file)| (path.clone(), file.clone()))
            .collect();
        // A replica that is still catching up after a restart may lack a video that was synced.
        if deferred.is_empty() || !matches!(self.handle.catch_up().await, Ok(true)) {
            return;
        }
        for (path, mut file) in deferred {
            let Some(video) = file.video.filter(|video| !self.is_waiting_to_sync(*video)) else {
                continue;
            };
            let name = path.display().to_string();
            if self.is_held(video) {
                if self.held.insert(video) {
                    let sentence = format!(
                        "{name} was imported while this node was disconnected, and is held in the trash. The file stays in the watched folder until a manager restores it."
                    );
                    warn!(folder = %self.options.path.display(), "{sentence}");
                    self.report_problem(sentence);
                }
                continue;
            }
            if self.held.remove(&video) {
                self.forget_problems(&name);
            }
            let video = self.replaced_by(video, &file).unwrap_or(video);
            file.video = Some(video);
            let exists = self.exists(video);
            if exists {
                let labelled = match self.add_source(video, &path).await {
                    Ok(true) => self.tag(video).await,
                    other => other,
                };
                match labelled {
                    Ok(true) => {}
                    Ok(false) => return,
                    Err(error) => self.report_problem(format!(
                        "{name} was imported, but could not be tagged: {}",
                        error.sentence()
                    )),
                }
            } else {
                self.report_problem(format!(
                    "{name} was imported while this node was disconnected, but its video, {video}, has been deleted. The file stays in the watched folder."
                ));
            }
            file.is_deferred = false;
            let change = Change {
                path: path.clone(),
                file: Some(file.clone()),
            };
            self.record(journal, vec![change]);
            let is_unchanged = all.get(&path) == Some(&file.stamp) && !file.needs_hash;
            if exists && self.options.moves(&path) && is_unchanged {
                all.remove(&path);
                let whole = self.options.path.join(&path);
                self.put_away(journal, path, whole, file, now).await;
            }
        }
    }

    fn is_held(&self, video: VideoId) -> bool {
        let catalogue = self.handle.catalogue();
        catalogue.read(|all| all.trashed(video).is_some_and(|one| one.held.is_some()))
    }

    /// The video that took the place of `video`, because it has the same content.
    fn replaced_by(&self, video: VideoId, file: &File) -> Option<VideoId> {
        let content = file.content.filter(|_| !self.exists(video))?;
        self.handle.catalogue().read(|all| {
            let mut videos = all.videos_of_blob(&content);
            let found = videos.find(|found| found.project == self.caller.project());
            found
                .map(|found| found.id)
                .filter(|_| all.trashed(video).is_none())
        })
    }
}
