//! Lists the files of a card.

use api_types::library::download::MissingFile;
use catalog::Catalog;
use protocol::id::CardId;
use protocol::name::is_in_folder;

use super::list::List;
use super::request::{self, Content, RequestedFile};
use crate::access::permissions::Access;
use crate::error::Error;
use crate::state::Api;
use crate::upload::card_frames::FrameChoice;
use crate::view;

/// The files of a card, with their paths on the card.
#[derive(Debug)]
pub(super) struct CardFiles {
    /// The name of the card, and of the chosen folder.
    pub(super) title: String,
    pub(super) files: Vec<RequestedFile>,
    absent: Vec<MissingFile>,
}

impl CardFiles {
    /// Those that the caller can see: all, or those in `folder`.
    pub(super) async fn of(
        api: &Api,
        access: &Access,
        id: CardId,
        folder: Option<&str>,
    ) -> Result<Self, Error> {
        let catalog = api.catalog.read(Catalog::clone);
        let card = catalog.card(id).ok_or_else(|| Error::card_not_found(id))?;
        let mut choice = Box::pin(FrameChoice::of(api, &catalog, &access.0, card)).await;
        let is_inside = |path: &str| folder.is_none_or(|folder| is_in_folder(path, folder));

        let mut files = Vec::new();
        let mut add = |path: &str, content| {
            if is_inside(path) && !choice.superseded_files.contains(path) {
                files.push(RequestedFile {
                    name: path.to_owned(),
                    card: Some((id, card.name.clone())),
                    path: path.to_owned(),
                    modified_at: card.created_at,
                    content,
                });
            }
        };
        for (path, video) in catalog.files_of_card(id) {
            if access.0.sees(video.project) {
                add(path, Content::Original(video.id));
            }
        }
        for path in &card.empty {
            add(path, Content::EmptyFile);
        }
        for path in catalog.empty_folders(id) {
            add(path, Content::EmptyFolder);
        }
        for shot in view::shots(&catalog, &access.0, id) {
            let except = choice.superseded_frames.remove(&shot.video);
            add(
                &shot.path,
                Content::Shot(shot.video, except.unwrap_or_default()),
            );
        }
        files.sort_by(|one, other| one.path.cmp(&other.path));

        let mut title = card.name.clone();
        if let Some(folder) = folder {
            if files.is_empty() {
                let detail = format!("The card has no folder {folder:?}.");
                return Err(Error::no_files(&detail));
            }
            let parts = folder.split('/').filter(|part| !part.is_empty());
            title.extend(parts.flat_map(|part| [" - ", part]));
        }

        let absent = view::missing_files(&catalog, &access.0, card)
            .into_iter()
            .filter(|file| file.path.as_deref().is_none_or(is_inside))
            .map(|file| MissingFile {
                name: file.path.unwrap_or_else(|| title.clone()),
                reason: file.reason,
            })
            .collect();
        Ok(Self {
            title,
            files,
            absent,
        })
    }

    pub(super) async fn list(self, api: &Api) -> Result<List, Error> {
        let mut list = request::look_up(api, self.files).await?;
        list.missing.extend(self.absent);
        Ok(list)
    }
}
