//! Pure: describes the WAV files of a take, one for each track, as one polyphonic WAV file.

use std::io::{Read, Seek};

use super::recipe::{Lane, Recipe};
use super::{DIFFERENT_FORMATS, Error, require, size_of};
use crate::container::pcm_file::{self, PcmFile};
use crate::container::recorder::{self, RecorderMetadata};
use crate::container::wave_write::{self, WaveHeader};

/// Joins `files` into one that has their channels in this order, and the metadata of the first.
///
/// # Errors
/// A file can't be read, or the files differ in format or length.
pub fn join(files: &mut [impl Read + Seek]) -> Result<Recipe, Error> {
    let headers = files.iter_mut().map(header);
    let headers: Vec<PcmFile> = headers.collect::<Result<_, _>>()?;
    let first = headers.first().ok_or(DIFFERENT_FORMATS)?;
    let format = |file: &PcmFile| (file.format(), file.sample_rate);
    let mut names = Vec::new();
    for (number, file) in (1..).zip(&headers) {
        require(format(file) == format(first), DIFFERENT_FORMATS)?;
        let is_as_long =
            declared_samples(file) == declared_samples(first) && file.missing_bytes == 0;
        require(is_as_long, Error::Mismatch("their lengths differ"))?;
        names.extend(channel_names(file, number));
    }
    let channels = u16::try_from(names.len()).map_err(|_| DIFFERENT_FORMATS)?;
    let bits = first.sample_bytes * 8;
    let lane = |file: &PcmFile| Lane {
        start: file.data.start,
        frame_bytes: file.frame_bytes(),
    };
    // After a power loss, the files end at slightly different times.
    let samples = headers.iter().map(PcmFile::samples).min().unwrap_or(0);
    let data_bytes = samples * headers.iter().map(PcmFile::frame_bytes).sum::<u64>();
    let head = WaveHeader {
        format: &wave_write::format_for(first.coding, channels, first.sample_rate, bits),
        bext: &first.bext,
        ixml: &recorder::ixml_with_channels(&first.ixml, &names),
        first_sample: metadata(first).recording.first_sample.unwrap_or(0),
        data_bytes,
    };
    let mut recipe = Recipe::default();
    recipe.push_bytes(&head.bytes());
    recipe.push_interleaved(headers.iter().map(lane).collect(), data_bytes);
    recipe.push_zeros(data_bytes % 2);
    Ok(recipe)
}

fn declared_samples(file: &PcmFile) -> u64 {
    (file.data.end - file.data.start - file.undeclared_bytes) / file.frame_bytes().max(1)
}

fn header(file: &mut (impl Read + Seek)) -> Result<PcmFile, Error> {
    let size_bytes = size_of(file)?;
    match PcmFile::read(file, size_bytes) {
        Ok(pcm) if pcm.container == "wav" && pcm.format().is_some() => Ok(pcm),
        Err(pcm_file::Error::Io(error)) => Err(error.into()),
        Ok(_) | Err(pcm_file::Error::Malformed(_)) => Err(DIFFERENT_FORMATS),
    }
}

fn metadata(file: &PcmFile) -> RecorderMetadata {
    RecorderMetadata::of(&file.bext, &file.ixml, file.sample_rate, file.channels)
}

/// A name for every channel of the file `number`. The names decide which channels are one track:
/// without them, two mono files would become stereo, and a stereo file two tracks.
fn channel_names(file: &PcmFile, number: u32) -> Vec<String> {
    let own = metadata(file).channels;
    let unnamed = format!("Track {number}");
    if own == [None, None] {
        return vec![format!("{unnamed} L"), format!("{unnamed} R")];
    }
    let name = |name: Option<String>| name.unwrap_or_else(|| unnamed.clone());
    own.into_iter().map(name).collect()
}
