//! Pure: edits of a string-out.
//!
//! An edit names items by ID instead of replacing the list, so concurrent edits don't overwrite
//! each other.

use std::ops::RangeInclusive;

use protocol::Record;
use protocol::id::VideoId;
use protocol::media::audio_roles::AudioSource;
use protocol::media::{FrameRange, FrameRate, Resolution};
use protocol::stringout::ItemKind;

use super::timeline::default_format;
use super::{Item, Stringout};
use crate::Catalog;
use crate::limits::{self, SUBCLIP_NAME_MAX_CHARS, count};
use crate::outcome::Rejection;

/// Maximum number of items in a string-out.
pub const ITEMS_MAX: usize = 2_000;
/// Maximum duration of a string-out.
pub const DURATION_MAX_HOURS: u64 = 12;
/// Highest frame rate of a string-out.
pub const FPS_MAX: u64 = 120;
/// Maximum duration of a still.
pub const STILL_MAX_MINUTES: u64 = 60;
const STILL_DEFAULT_MS: u64 = 5_000;
const SIDES: RangeInclusive<u32> = 16..=4096;
/// An item's name is cut to this length, so that a full string-out fits into one record.
const ITEM_NAME_BYTES: usize = 400;

/// An edit. Fields that are `None` stay unchanged. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Edit {
    Set {
        name: Option<String>,
        rate: Option<FrameRate>,
        size: Option<Resolution>,
    } = 0,
    /// Inserts items before the item `before`, or at the end.
    Add {
        items: Vec<NewItem>,
        before: Option<u32>,
    } = 1,
    Change(ChangeItem) = 2,
    /// Puts `items`, in this order, before the item `before`, or at the end.
    Move {
        items: Vec<u32>,
        before: Option<u32>,
    } = 3,
    Remove(Vec<u32>) = 4,
    /// Chooses an item's audio; `None` restores the default.
    #[since(5)]
    SetAudio {
        item: u32,
        audio: Option<AudioSource>,
    } = 5,
}

/// An item to add.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewItem {
    pub video: VideoId,
    pub name: String,
    /// `None` for the whole video. For a still, `end` is its duration in timeline frames.
    pub frames: Option<FrameRange>,
    pub follows_newest: bool,
    #[since(5)]
    pub audio: Option<AudioSource>,
}

/// Changes an item. The points are frames of the version that it shows now. For a still, `end` is
/// its duration in timeline frames.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeItem {
    pub item: u32,
    pub name: Option<String>,
    pub start: Option<u64>,
    pub end: Option<u64>,
    pub follows_newest: Option<bool>,
}

impl Catalog {
    /// Returns `stringout` with the edits, without storing it.
    ///
    /// # Errors
    /// An edit is invalid, or the result exceeds a limit.
    pub fn edited_stringout(
        &self,
        mut stringout: Stringout,
        edits: impl IntoIterator<Item = Edit>,
    ) -> Result<Stringout, Rejection> {
        let duration_before_ns = self.timeline_of(&stringout).duration_ns();
        for edit in edits {
            match edit {
                Edit::Set { name, rate, size } => {
                    check_format(rate, size)?;
                    stringout.name = name.unwrap_or(stringout.name);
                    stringout.rate = rate.or(stringout.rate);
                    stringout.size = size.or(stringout.size);
                }
                Edit::Add { items, before } => self.add_items(&mut stringout, items, before)?,
                Edit::Change(change) => self.change_item(&mut stringout, change)?,
                Edit::Move { items, before } => stringout.move_items(&items, before)?,
                Edit::Remove(ids) => stringout.items.retain(|item| !ids.contains(&item.id)),
                Edit::SetAudio { item, audio } => {
                    let position = stringout.position(item)?;
                    stringout.items[position].audio = audio;
                }
            }
        }
        let name = &stringout.name;
        limits::check_line("the string-out's name", name, SUBCLIP_NAME_MAX_CHARS)?;
        // Longer versions can take a string-out past the limit. Shortening it must still work.
        let timeline = self.timeline_of(&stringout);
        if timeline.is_too_long() && timeline.duration_ns() > duration_before_ns {
            let state = format!("limited to {DURATION_MAX_HOURS} hours");
            return Err(Rejection::wrong_state("a string-out", state));
        }
        Ok(stringout)
    }

    fn add_items(
        &self,
        stringout: &mut Stringout,
        items: Vec<NewItem>,
        before: Option<u32>,
    ) -> Result<(), Rejection> {
        limits::at_most(
            "the number of items in the string-out",
            count(stringout.items.len() + items.len()),
            count(ITEMS_MAX),
        )?;
        let position = stringout.position_before(before)?;
        let following = stringout.items.split_off(position);
        for new in items {
            let video = self.video(new.video);
            let video = video.filter(|video| video.project == stringout.project);
            let video = video.ok_or_else(|| {
                Rejection::not_found(format!("video {} in the string-out's project", new.video))
            })?;
            let (kind, probe) = self.as_item(video).ok_or_else(|| {
                Rejection::wrong_state(format!("{:?}", video.filename), "not an analysed video")
            })?;
            let (frames, rate) = if kind == ItemKind::Still {
                let rate = stringout.format().rate;
                let default = rate.frames_in_ms(STILL_DEFAULT_MS);
                let duration = new.frames.map_or(default, |frames| frames.end);
                (held_frames(duration, rate)?, rate)
            } else {
                let whole = FrameRange {
                    start: 0,
                    end: probe.video.frames,
                };
                let frames = new.frames.unwrap_or(whole);
                self.check_frames("the item", video.id, frames)?;
                (frames, probe.video.frame_rate)
            };
            // A title card or a voice-over at the start must not decide the format.
            if kind == ItemKind::Video {
                let format = default_format(probe);
                stringout.rate.get_or_insert(format.rate);
                stringout.size.get_or_insert(format.size);
            }
            stringout.last_item = stringout.last_item.wrapping_add(1);
            stringout.items.push(Item {
                id: stringout.last_item,
                video: video.id,
                name: item_name(new.name)?,
                frames,
                rate,
                is_whole: new.frames.is_none(),
                follows_newest: new.follows_newest,
                kind,
                audio: new.audio,
            });
        }
        stringout.items.extend(following);
        Ok(())
    }

    fn change_item(&self, stringout: &mut Stringout, change: ChangeItem) -> Result<(), Rejection> {
        let position = stringout.position(change.item)?;
        let timeline_rate = stringout.format().rate;
        let item = &mut stringout.items[position];
        let is_trim = change.start.is_some() || change.end.is_some();
        match self.resolve_item(stringout.project, item) {
            Some((video, ..)) if item.kind == ItemKind::Still => {
                if change.follows_newest == Some(false) {
                    item.video = video.id;
                }
                if let Some(duration) = change.end {
                    item.frames = held_frames(duration, timeline_rate)?;
                    item.rate = timeline_rate;
                }
            }
            Some((video, frames, rate)) if is_trim || change.follows_newest == Some(false) => {
                (item.video, item.rate) = (video.id, rate);
                item.frames = FrameRange {
                    start: change.start.unwrap_or(frames.start),
                    end: change.end.unwrap_or(frames.end),
                };
                item.is_whole &= item.frames == frames;
                self.check_frames("the item", video.id, item.frames)?;
            }
            None if is_trim => {
                return Err(Rejection::wrong_state(
                    "the item",
                    "a gap, which can't be trimmed",
                ));
            }
            _ => {}
        }
        item.follows_newest = change.follows_newest.unwrap_or(item.follows_newest);
        if let Some(name) = change.name {
            item.name = item_name(name)?;
        }
        Ok(())
    }
}

impl Stringout {
    fn move_items(&mut self, ids: &[u32], before: Option<u32>) -> Result<(), Rejection> {
        // `before` can be one of the moved items, so anchor on the next item that stays.
        let following = self.items.iter().skip(self.position_before(before)?);
        let anchor = following.map(|item| item.id).find(|id| !ids.contains(id));
        let mut moved: Vec<Item> = Vec::new();
        for id in ids {
            if moved.iter().all(|item| item.id != *id) {
                moved.push(self.items.remove(self.position(*id)?));
            }
        }
        let position = self.position_before(anchor)?;
        self.items.splice(position..position, moved);
        Ok(())
    }

    fn position(&self, id: u32) -> Result<usize, Rejection> {
        let position = self.items.iter().position(|item| item.id == id);
        position.ok_or_else(|| Rejection::not_found(format!("item {id} in the string-out")))
    }

    fn position_before(&self, id: Option<u32>) -> Result<usize, Rejection> {
        id.map_or(Ok(self.items.len()), |id| self.position(id))
    }
}

/// The frames of a still that lasts for `duration` frames at `rate`.
fn held_frames(duration: u64, rate: FrameRate) -> Result<FrameRange, Rejection> {
    if !(1..=rate.frames_in_ms(STILL_MAX_MINUTES * 60_000)).contains(&duration) {
        let state = format!("not between one frame and {STILL_MAX_MINUTES} minutes");
        return Err(Rejection::wrong_state("the still's duration", state));
    }
    Ok(FrameRange {
        start: 0,
        end: duration,
    })
}

fn item_name(mut name: String) -> Result<String, Rejection> {
    if !name.is_empty() {
        limits::check_line("the item's name", &name, SUBCLIP_NAME_MAX_CHARS)?;
    }
    limits::cut(&mut name, ITEM_NAME_BYTES);
    Ok(name)
}

pub(super) fn is_supported(rate: FrameRate) -> bool {
    let den = u64::from(rate.den());
    (den..=FPS_MAX * den).contains(&rate.num().into()) && den <= 1001
}

fn check_format(rate: Option<FrameRate>, size: Option<Resolution>) -> Result<(), Rejection> {
    if rate.is_some_and(|rate| !is_supported(rate)) {
        let state = format!("not a standard rate between 1 and {FPS_MAX} fps");
        return Err(Rejection::wrong_state("the frame rate", state));
    }
    let is_valid = |side: u32| SIDES.contains(&side) && side.is_multiple_of(2);
    if size.is_some_and(|size| !is_valid(size.width) || !is_valid(size.height)) {
        let (min, max) = (SIDES.start(), SIDES.end());
        let state = format!("not an even number between {min} and {max}");
        return Err(Rejection::wrong_state("the width or height", state));
    }
    Ok(())
}
