//! Pure: the folders that frames and their companion files come from.

use protocol::Record;
use protocol::id::{ProjectId, VideoId};
use protocol::sequence::name::Pattern;
use protocol::sequence::{FrameNumber, NumberRange};

use super::open::check_folder;
use super::place::Place;
use super::{Sequence, ranges};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;

/// Number of folders that are remembered for one file.
const FOLDERS_KEPT: usize = 128;

/// The real folder of uploaded frames, which a client can give another name.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SourceFolder {
    pub folder: String,
    /// Ranges that cover the frames; empty if they are unknown.
    pub frames: Vec<NumberRange>,
}

impl SourceFolder {
    /// Joins `frames` into few enough ranges for a command.
    pub fn new(folder: String, frames: Vec<NumberRange>) -> Self {
        let frames = ranges::bounded(frames);
        Self { folder, frames }
    }

    /// Whether the frames of `new` can join these. Farm tasks can render into folders of their own,
    /// so another folder is accepted as long as it only adds frames.
    fn accepts(&self, new: &Self) -> bool {
        let (known, other) = (Place::new(&self.folder), Place::new(&new.folder));
        let only_adds = !new.frames.is_empty()
            && !new
                .frames
                .iter()
                .any(|range| ranges::touches(&self.frames, *range));
        !known.is_other_version(&other) && (only_adds || known.is_same_folder(&other))
    }
}

impl Sequence {
    /// Where its frames were uploaded from, if a client has said so.
    pub fn source_folder(&self) -> Option<&SourceFolder> {
        self.source.as_deref()
    }

    /// The folder of its frames.
    pub fn place(&self) -> Place {
        match self.origin.source_storage() {
            Some(storage) => Place::new(&format!("/{storage}/{}", self.folder)),
            None => Place::new(&self.folder),
        }
    }

    /// Whether its path can be that of any shot, so that its versions can't be told by name.
    pub(super) fn lacks_shot(&self) -> bool {
        self.place().lacks_shot(&self.pattern.prefix)
    }
}

impl Catalog {
    /// The known folders of a file that is not a sequence. Identical files share one video, so
    /// there can be several. A card's paths are relative, so they are the last resort.
    pub fn folders_of(&self, file: &Video) -> Vec<String> {
        let join = |root: &str, path: &str| match path.rsplit_once('/') {
            Some((folder, _)) => format!("{root}/{folder}"),
            None => root.to_owned(),
        };
        let mut folders = (*file.source_folders).clone();
        let location = file.in_place.as_deref();
        folders.extend(location.map(|it| join(&format!("/{}", it.folder), &it.path)));
        if folders.is_empty() {
            let slots = file.slots.iter();
            folders.extend(slots.filter_map(|it| Some(join(&self.card(it.card)?.name, &it.path))));
        }
        folders
    }

    /// Like [`Self::folders_of`], but a file without a known folder has the unknown place.
    pub fn places_of(&self, file: &Video) -> Vec<Place> {
        let folders = self.folders_of(file);
        if folders.is_empty() {
            return vec![Place::default()];
        }
        folders.iter().map(|folder| Place::new(folder)).collect()
    }

    /// The pattern of the existing sequence that names the same files as `pattern`, as `a.####.exr`
    /// and `a.%d.exr` do from frame 1000 on. `first` is the client's first frame, if it is known.
    pub fn equivalent_pattern(
        &self,
        project: ProjectId,
        folder: &str,
        pattern: &Pattern,
        first: Option<FrameNumber>,
    ) -> Option<Pattern> {
        let others = (1..=10).filter_map(|padding| {
            let other = Pattern {
                padding,
                ..pattern.clone()
            };
            let sequence = self.find_sequence(project, folder, &other)?.sequence()?;
            let first = first.or_else(|| Some(sequence.numbers()?.first))?;
            pattern.agrees_from(first, &other).then_some(other)
        });
        let is_known = self.find_sequence(project, folder, pattern).is_some();
        others.min().filter(|_| !is_known)
    }

    pub(super) fn set_source_folder(
        &mut self,
        context: &mut Context,
        id: VideoId,
        new: SourceFolder,
    ) -> Result<Reply, Rejection> {
        let (video, mut sequence) = self.sequence_or_refuse(id)?;
        check_folder(&new.folder)?;
        let (folder, frames) = match sequence.source.as_deref() {
            Some(known) if known.accepts(&new) => (known.folder.clone(), known.frames.clone()),
            Some(known) => {
                let (known, given) = (known.folder.clone(), new.folder);
                return Err(Reason::OtherSourceFolder { known, given }.into());
            }
            None => {
                let listed = sequence.contents.iter().map(|it| it.numbers);
                (new.folder, listed.collect())
            }
        };
        let source = SourceFolder::new(folder, [frames, new.frames].concat());
        if sequence.source.as_deref() == Some(&source) {
            return Ok(Reply::Already);
        }
        sequence.source = Some(Box::new(source));
        self.put_sequence(context, video, sequence);
        Ok(Reply::Done)
    }

    pub(super) fn add_source_folder(
        &mut self,
        context: &mut Context,
        id: VideoId,
        folder: String,
    ) -> Result<Reply, Rejection> {
        let mut file = self.video_or_refuse(id)?;
        check_folder(&folder)?;
        let is_frames = file.sequence.is_some() || file.pack.is_some();
        if is_frames || folder.is_empty() || file.source_folders.contains(&folder) {
            return Ok(Reply::Already);
        }
        file.source_folders.insert(0, folder);
        file.source_folders.truncate(FOLDERS_KEPT);
        self.put_video(context, file.clone());
        self.match_audio(context, &file);
        Ok(Reply::Done)
    }
}
