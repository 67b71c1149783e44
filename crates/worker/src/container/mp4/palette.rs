//! Pure: reads the colour table of video in a MOV file, for which qtdemux gives the default one.

use protocol::media::isobmff::Reader;

use super::movie::Track;

/// The 256 colours of `video` as ARGB words in the machine's byte order. `None` if its sample entry
/// has no table.
pub(crate) fn of(video: &Track<'_>) -> Option<Vec<u8>> {
    const DEPTH_OFFSET: usize = 74;
    let (_, entry) = video.entry()?;
    let mut reader = Reader::new(entry.get(DEPTH_OFFSET..)?);
    let (depth, table_id) = (reader.u16()?, reader.u16()?);
    if !matches!(depth, 1 | 2 | 4 | 8) || table_id != 0 {
        return None;
    }

    let _seed_and_flags = reader.take(6)?;
    let last = usize::from(reader.u16()?);
    let mut palette = [[0_u8; 4]; 256];
    for colour in palette.get_mut(..=last)? {
        let [_, _, red, _, green, _, blue, _] = *reader.take(8)?.first_chunk::<8>()?;
        *colour = u32::from_be_bytes([u8::MAX, red, green, blue]).to_ne_bytes();
    }
    Some(palette.concat())
}
