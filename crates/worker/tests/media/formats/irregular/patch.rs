//! Adds the crop and the orientation to a container, because ffmpeg 5.1 can't write them.

use super::Recipe;
use crate::false_index::{box_start, set_word, word};

/// A Matroska track title that takes as many bytes as the four crop elements.
pub(super) const RESERVED_TITLE: &str = "space-to-crop";

pub(super) fn geometry(recipe: &Recipe, mut bytes: Vec<u8>) -> Vec<u8> {
    let is_cropped = recipe.crop != [0; 4];
    if recipe.is_in(&["mov", "mp4"]) {
        set_matrix(&mut bytes, recipe.matrix);
        if is_cropped {
            add_clean_aperture(&mut bytes, recipe);
        }
    } else if is_cropped {
        add_pixel_crop(&mut bytes, recipe.crop);
    }
    bytes
}

fn find(bytes: &[u8], from: usize, text: &[u8]) -> usize {
    let found = bytes[from..].windows(text.len()).position(|it| it == text);
    from + found.expect("ffmpeg writes it")
}

fn set_matrix(bytes: &mut [u8], entries: [i32; 4]) {
    let matrix = box_start(bytes, "tkhd") + 48;
    for (offset, entry) in [0, 4, 12, 16].into_iter().zip(entries) {
        bytes[matrix + offset..][..4].copy_from_slice(&(entry << 16).to_be_bytes());
    }
}

fn add_clean_aperture(bytes: &mut Vec<u8>, recipe: &Recipe) {
    let number = |value: usize| i32::try_from(value).expect("small");
    let [left, top, right, bottom] = recipe.crop.map(number);
    let (width, height) = (number(recipe.size.0), number(recipe.size.1));
    let fractions = [width, 1, height, 1, left - right, 2, top - bottom, 2];
    let mut clap = b"\0\0\0\x28clap".to_vec();
    clap.extend(fractions.into_iter().flat_map(i32::to_be_bytes));

    let entry = box_start(bytes, "stsd") + 16;
    let parents = ["moov", "trak", "mdia", "minf", "stbl", "stsd"].map(|it| box_start(bytes, it));
    for start in parents.into_iter().chain([entry]) {
        let size = word(bytes, start) + 0x28;
        set_word(bytes, start, size);
    }
    // The fixed fields of a visual sample entry take 86 bytes.
    bytes.splice(entry + 86..entry + 86, clap);
}

/// Replaces the reserved title with crop elements, so that no other offset changes.
fn add_pixel_crop(bytes: &mut Vec<u8>, crop: [usize; 4]) {
    const VIDEO: u8 = 0xe0;
    const PIXEL_WIDTH: u8 = 0xb0;
    let title = find(bytes, 0, RESERVED_TITLE.as_bytes()) - 3;
    bytes.drain(title..title + 16);
    let is_video = |it: &[u8]| it[0] == VIDEO && it[2] == PIXEL_WIDTH;
    let video = title
        + bytes[title..]
            .windows(3)
            .position(is_video)
            .expect("a video element");
    bytes[video + 1] += 16;
    let elements = [0xcc, 0xbb, 0xdd, 0xaa].into_iter().zip(crop);
    let elements = elements.flat_map(|(id, it)| [0x54, id, 0x81, u8::try_from(it).expect("small")]);
    bytes.splice(video + 2..video + 2, elements);
}
