//! Pure: writes the structure of an uncompressed ZIP archive, for streaming.
//!
//! No existing crate reports an archive's length before writing it, and a browser needs the length
//! to show progress and to detect a broken download.
//!
//! Each file's checksum is written after its content, because it is not known until the content has
//! been streamed. Section numbers refer to the ZIP specification, APPNOTE 6.3.10.

use protocol::time::Timestamp;

/// Sizes and offsets from this value up go into a ZIP64 field, and the 32-bit field holds this
/// value as a sentinel (4.4.1.4).
const LARGE: u64 = 0xffff_ffff;
/// The corresponding ZIP64 threshold for the number of files.
const MANY: u64 = 0xffff;

const VERSION: u16 = 20;
/// The first version of the format with ZIP64.
const VERSION_LARGE: u16 = 45;
/// The "version made by" field. It names Unix, so that extractors apply the file permissions.
const MADE_BY: u16 = 3 << 8 | VERSION_LARGE;
/// The checksum follows the file (bit 3); names are UTF-8 (bit 11).
const FLAGS: u16 = 1 << 3 | 1 << 11;
/// External file attributes: a regular file with mode 0644.
const ATTRIBUTES: u32 = 0o100_644 << 16;
/// A folder with mode 0755, and the MS-DOS directory attribute.
const FOLDER_ATTRIBUTES: u32 = (0o040_755 << 16) | 0x10;

/// A file in an archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The file's path in the archive, at most 65535 bytes long. A folder's path ends with `/`.
    pub path: String,
    pub size_bytes: u64,
    pub modified_at: Timestamp,
}

impl Entry {
    const fn is_large(&self) -> bool {
        self.size_bytes >= LARGE
    }

    /// The local file header, which precedes the file's content (4.3.7).
    pub fn header(&self) -> Vec<u8> {
        let sizes: &[u64] = if self.is_large() { &[0, 0] } else { &[] };
        let extra = self.extra(sizes);
        Writer::new(b"PK\x03\x04")
            .put(&self.common(0, 0))
            .u16(short(self.path.len()))
            .u16(short(extra.len()))
            .put(self.path.as_bytes())
            .put(&extra)
            .0
    }

    /// The data descriptor, which follows the content (4.3.9). `checksum` is the CRC-32 of the
    /// content.
    pub fn trailer(&self, checksum: u32) -> Vec<u8> {
        let writer = Writer::new(b"PK\x07\x08").u32(checksum);
        if self.is_large() {
            writer.u64(self.size_bytes).u64(self.size_bytes).0
        } else {
            let size = clipped(self.size_bytes);
            writer.u32(size).u32(size).0
        }
    }

    /// The file's central directory header (4.3.12). `offset` is the position of its local header.
    fn record(&self, checksum: u32, offset: u64) -> Vec<u8> {
        let mut large = Vec::new();
        if self.is_large() {
            large.extend([self.size_bytes; 2]);
        }
        if offset >= LARGE {
            large.push(offset);
        }
        let extra = self.extra(&large);
        let attributes = if self.path.ends_with('/') {
            FOLDER_ATTRIBUTES
        } else {
            ATTRIBUTES
        };
        Writer::new(b"PK\x01\x02")
            .u16(MADE_BY)
            .put(&self.common(checksum, self.size_bytes))
            .u16(short(self.path.len()))
            .u16(short(extra.len()))
            // Comment length, disk number and internal attributes are all zero.
            .put(&[0; 6])
            .u32(attributes)
            .u32(clipped(offset))
            .put(self.path.as_bytes())
            .put(&extra)
            .0
    }

    /// The fields that the local and central headers share, from the version to the sizes.
    fn common(&self, checksum: u32, size_bytes: u64) -> Vec<u8> {
        let is_large = self.is_large();
        let size = clipped(if is_large { LARGE } else { size_bytes });
        let (time, date) = dos_time(self.modified_at);
        Writer::new(&[])
            .u16(if is_large { VERSION_LARGE } else { VERSION })
            .u16(FLAGS)
            // Compression method: stored.
            .u16(0)
            .u16(time)
            .u16(date)
            .u32(checksum)
            .u32(size)
            .u32(size)
            .0
    }

    /// The extra fields: the ZIP64 values in `large`, and Info-ZIP's extended timestamp, because
    /// the MS-DOS time has no time zone.
    fn extra(&self, large: &[u64]) -> Vec<u8> {
        let seconds = self.modified_at.as_millis().div_euclid(1000);
        let seconds = i32::try_from(seconds).unwrap_or_default();
        let mut writer = Writer::new(b"UT").u16(5).put(&[1]);
        writer = writer.put(&seconds.to_le_bytes());
        if !large.is_empty() {
            writer = writer.u16(1).u16(short(large.len() * 8));
            writer = large
                .iter()
                .fold(writer, |writer, value| writer.u64(*value));
        }
        writer.0
    }
}

/// Writes the central directory, which lists all files with their checksums, one record at a time.
#[derive(Debug, Default)]
pub struct Directory {
    count: u64,
    size: u64,
    /// Length of the files that have been listed.
    offset: u64,
}

impl Directory {
    /// The record of the next file.
    pub fn record(&mut self, entry: &Entry, checksum: u32) -> Vec<u8> {
        let record = entry.record(checksum, self.offset);
        self.count += 1;
        self.size += record.len() as u64;
        self.offset += length(entry);
        record
    }

    /// The records that end the archive.
    pub fn end(&self) -> Vec<u8> {
        let Self {
            count,
            size,
            offset,
        } = *self;
        let mut out = Vec::new();
        if count >= MANY || size >= LARGE || offset >= LARGE {
            let end = Writer::new(b"PK\x06\x06")
                // Length of the rest of this record.
                .u64(44)
                .u16(MADE_BY)
                .u16(VERSION_LARGE)
                .put(&[0; 8])
                .u64(count)
                .u64(count)
                .u64(size)
                .u64(offset);
            let locator = Writer::new(b"PK\x06\x07").u32(0).u64(offset + size).u32(1);
            out.extend(end.0);
            out.extend(locator.0);
        }
        let few = u16::try_from(count.min(MANY)).expect("clipped");
        let end = Writer::new(b"PK\x05\x06")
            .put(&[0; 4])
            .u16(few)
            .u16(few)
            .u32(clipped(size))
            .u32(clipped(offset))
            .u16(0);
        out.extend(end.0);
        out
    }
}

/// Length of the whole archive.
pub fn size_bytes(entries: impl IntoIterator<Item = Entry>) -> u64 {
    let mut directory = Directory::default();
    for entry in entries {
        directory.record(&entry, 0);
    }
    directory.offset + directory.size + directory.end().len() as u64
}

/// Length of a file including its local header and data descriptor.
fn length(entry: &Entry) -> u64 {
    (entry.header().len() + entry.trailer(0).len()) as u64 + entry.size_bytes
}

/// Builds a record from little-endian fields.
struct Writer(Vec<u8>);

impl Writer {
    fn new(start: &[u8]) -> Self {
        Self(start.to_vec())
    }

    fn put(mut self, bytes: &[u8]) -> Self {
        self.0.extend(bytes);
        self
    }

    fn u16(self, value: u16) -> Self {
        self.put(&value.to_le_bytes())
    }

    fn u32(self, value: u32) -> Self {
        self.put(&value.to_le_bytes())
    }

    fn u64(self, value: u64) -> Self {
        self.put(&value.to_le_bytes())
    }
}

fn clipped(value: u64) -> u32 {
    u32::try_from(value).unwrap_or(u32::MAX)
}

fn short(length: usize) -> u16 {
    u16::try_from(length).expect("names and fields are short")
}

/// Converts to MS-DOS time and date, which cover 1980 to 2107 in steps of two seconds (4.4.6).
fn dos_time(at: Timestamp) -> (u16, u16) {
    const FIRST: (u16, u16) = (0, 1 << 5 | 1);
    let Ok(at) = jiff::Timestamp::from_millisecond(at.as_millis()) else {
        return FIRST;
    };
    let at = at.to_zoned(jiff::tz::TimeZone::UTC);
    let field = |value: i8| u16::try_from(value).unwrap_or_default();
    let Ok(year @ 0..=127) = u16::try_from(at.year() - 1980) else {
        return FIRST;
    };
    (
        field(at.hour()) << 11 | field(at.minute()) << 5 | (field(at.second()) / 2),
        year << 9 | field(at.month()) << 5 | field(at.day()),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(path: &str, size_bytes: u64) -> Entry {
        Entry {
            path: path.to_owned(),
            size_bytes,
            modified_at: "2026-11-22T20:31:07Z".parse().expect("a time"),
        }
    }

    fn directory(entries: &[Entry], checksums: &[u32]) -> Vec<u8> {
        let mut directory = Directory::default();
        let records = entries.iter().zip(checksums);
        let records = records.flat_map(|(entry, checksum)| directory.record(entry, *checksum));
        [records.collect(), directory.end()].concat()
    }

    /// Reads the little-endian `u64` at offset `at`.
    fn u64_at(bytes: &[u8], at: usize) -> u64 {
        u64::from_le_bytes(bytes[at..at + 8].try_into().expect("eight"))
    }

    #[test]
    fn small_archives_have_no_large_fields() {
        let entries = [entry("a/é.mov", 5), entry("empty", 0)];
        let mut out = Vec::new();
        for (entry, content) in entries.iter().zip(["hello", ""]) {
            out.extend(entry.header());
            out.extend(content.as_bytes());
            out.extend(entry.trailer(crc32fast::hash(content.as_bytes())));
        }
        let sums = [crc32fast::hash(b"hello"), 0];
        let directory = directory(&entries, &sums);
        assert_eq!(out.len() + directory.len(), 247 + "a/é.mov".len() * 2 + 10);
        assert_eq!(
            size_bytes(entries.clone()),
            (out.len() + directory.len()) as u64
        );
        assert!(!directory.windows(4).any(|part| part == b"PK\x06\x06"));
        assert_eq!(dos_time(entries[0].modified_at), (0xa3e3, 0x5d76));
    }

    #[test]
    fn large_files_and_what_follows_them_have_large_fields() {
        let entries = [entry("card.mxf", 5 << 30), entry("next", 1)];
        assert_eq!(entries[0].trailer(7).len(), 24);
        let directory = directory(&entries, &[7, 8]);
        let next = length(&entries[0]);
        assert!(next > 5 << 30);
        let offset = next.to_le_bytes();
        assert!(directory.windows(8).any(|part| part == offset));
        let end = directory.len() - 22 - 20 - 56;
        assert_eq!(directory[end..end + 4], *b"PK\x06\x06");
        assert_eq!(u64_at(&directory, end + 24), 2);
        assert_eq!(u64_at(&directory, end + 48), next + length(&entries[1]));
        assert_eq!(
            size_bytes(entries.clone()),
            next + length(&entries[1]) + directory.len() as u64
        );
    }

    #[test]
    fn many_files_are_counted_in_the_large_field() {
        let entries: Vec<_> = (0..65_535).map(|at| entry(&at.to_string(), 0)).collect();
        let directory = directory(&entries, &vec![0; entries.len()]);
        let end = directory.len() - 22;
        assert_eq!(directory[end + 8..end + 12], [0xff; 4]);
        assert_eq!(u64_at(&directory, end - 20 - 56 + 24), 65_535);
    }
}
