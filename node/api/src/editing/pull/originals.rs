//! Pure: finds the originals that a timeline means, where matching by name and timecode doesn't.
//!
//! An editor cuts with proxies, so the timeline can name a proxy that was uploaded too. And a file
//! that Reelmesh can't decode has no timecode to match, but a pull can still have all of it.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use catalog::Catalog;
use catalog::library::video::Video;
use media::interchange::read::stem;
use protocol::media::FrameRange;
use protocol::name::mentions::{Mentions, letters};
use protocol::subclip::Clock;

use super::events::{Cut, Event};
use crate::access::permissions::Access;

/// The number of a RED clip's first file.
const FIRST_PART: u32 = 1;

/// Replaces the proxies that a timeline names by their originals, and matches the names of
/// undecodable files.
pub(super) fn find(catalog: &Catalog, access: &Access, cut: &mut Cut) {
    let mut originals = BTreeMap::new();
    for event in &mut cut.events {
        let video = catalog.video(event.video);
        let Some(video) = video.filter(|video| access.0.sees(video.project)) else {
            continue;
        };
        if event.media.is_empty() {
            // The user chose this video, so there is nothing to guess.
            event.media.clone_from(&video.filename);
            continue;
        }

        let original = originals.entry(video.id);
        if let Some(original) = original.or_insert_with(|| original_of(catalog, video)) {
            event.video = original.id;
            cut.remarks.push(format!(
                "{:?} is a smaller copy of {:?}, with the same timecode and length, so the pull takes its frames from the larger file.",
                video.filename, original.filename
            ));
        }
    }

    for missing in std::mem::take(&mut cut.unmatched) {
        match undecodable(catalog, access, &missing.media) {
            Some(video) => cut.events.push(Event {
                number: missing.event,
                name: None,
                media: missing.media,
                video: video.id,
                frames: FrameRange::default(),
                missing_frames: 0,
                written: [missing.start, missing.end],
            }),
            None => cut.unmatched.push(missing),
        }
    }
}

/// The files of a video's whole original. For a camera proxy, they are those of its raw clip.
pub(super) fn camera_files<'a>(catalog: &'a Catalog, video: &'a Video) -> Vec<&'a Video> {
    let raw = catalog.raw_original_of(video);
    let first = raw.map_or(video, |(_, raw)| raw.as_ref());
    let mut files = catalog.camera_files(first);

    // The catalogue knows the parts of a RED clip only inside the clip's own folder.
    if let ([_], Some((clip, FIRST_PART))) = (&files[..], red_part(first)) {
        let place = |file: &Video| (file.project, file.slots.first().map(|slot| slot.card));
        let mut parts = starting_with(catalog, &clip);
        parts.retain(|file| {
            let is_later = red_part(file).is_some_and(|it| it.0 == clip && it.1 > FIRST_PART);
            is_later && place(file) == place(first)
        });
        parts.sort_by_key(|file| red_part(file));
        files.extend(parts);
    }
    files
}

/// The largest video in the project that an NLE would relink `proxy` to, if that is larger.
fn original_of<'a>(catalog: &'a Catalog, proxy: &Video) -> Option<&'a Video> {
    let timing = |video: &Video| {
        let probe = video.probe.as_deref()?;
        let clock = Clock::of(probe)?;
        Some((clock.start().frame(), clock.rate(), probe.video.frames))
    };
    let pixels = |video: &Video| {
        let size = video.probe.as_deref().map(|probe| probe.video.coded);
        size.map_or(0, |size| u64::from(size.width) * u64::from(size.height))
    };
    // Many unrelated files start at zero.
    let own = timing(proxy).filter(|(start, ..)| *start != 0)?;

    namesakes(catalog, &proxy.filename)
        .filter(|video| video.project == proxy.project && timing(video) == Some(own))
        .filter(|video| pixels(video) > pixels(proxy))
        .max_by_key(|video| pixels(video))
}

/// The only file called `media`, if it can't be decoded.
fn undecodable<'a>(catalog: &'a Catalog, access: &Access, media: &str) -> Option<&'a Video> {
    let mut visible = namesakes(catalog, media).filter(|video| access.0.sees(video.project));
    let only = visible.next().filter(|_| visible.next().is_none());
    only.filter(|video| is_undecodable(video))
}

/// Whether the analysis of a stored file has failed, or it is a card's raw file, which gets none.
pub(super) fn is_undecodable(video: &Video) -> bool {
    let is_given_up = video.failure.is_some() || !video.is_media();
    video.probe.is_none() && video.blob.is_some() && is_given_up
}

/// The videos and raw files that are called `name`, whatever their extension. A RED clip is also
/// called by the name of its first file without the number.
fn namesakes<'a>(catalog: &'a Catalog, name: &str) -> impl Iterator<Item = &'a Video> + use<'a> {
    let own = stem(name);
    let files = starting_with(catalog, &own).into_iter();
    files.filter(move |file| {
        stem(&file.filename) == own || red_part(file) == Some((own.clone(), FIRST_PART))
    })
}

/// At least the videos and raw files whose names start with `prefix`.
fn starting_with<'a>(catalog: &'a Catalog, prefix: &str) -> Vec<&'a Video> {
    // A name without letters would select every video.
    let names = Some(letters(prefix)).filter(|letters| !letters.is_empty());
    catalog.mentioned_footage(&Mentions {
        names: names.into_iter().collect(),
        ..Mentions::default()
    })
}

/// The clip and the part number of a file such as `A001_C001_0101AB_002.R3D`.
fn red_part(file: &Video) -> Option<(String, u32)> {
    let name = file.filename.to_lowercase();
    let (clip, number) = name.strip_suffix(".r3d")?.rsplit_once('_')?;
    let number = number.parse().ok().filter(|_| number.len() == 3)?;
    Some((stem(clip), number))
}
