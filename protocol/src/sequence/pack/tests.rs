//! Tests of packs: valid, concatenated and damaged ones.

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;

fn number_of(name: &str) -> Option<FrameNumber> {
    name.strip_suffix(".exr")?.rsplit('.').next()?.parse().ok()
}

fn archive(files: &[(String, Vec<u8>)]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (name, data) in files {
        bytes.extend(header(name, data.len() as u64, 1_700_000_000));
        bytes.extend(data);
        bytes.extend(padding(data.len() as u64));
    }
    bytes.extend(END);
    bytes
}

/// The frames of a pack, read at the offsets of its index.
fn frames(pack: &[u8]) -> BTreeMap<FrameNumber, Vec<u8>> {
    let read = |it: Member| {
        let at = |offset| usize::try_from(offset).expect("a small pack");
        let data = &pack[at(it.offset)..at(it.offset + it.size_bytes)];
        assert_eq!(BlobHash::of(data), it.hash);
        (it.number, data.to_vec())
    };
    let members = index(pack, number_of).expect("a valid pack").members;
    members.into_iter().map(read).collect()
}

fn files() -> impl Strategy<Value = Vec<(String, Vec<u8>)>> {
    let file = ("[a-zé名 =]{0,120}", 0..5, vec(any::<u8>(), 0..1100));
    let named = |(stem, number, data)| (format!("{stem}.{number}.exr"), data);
    vec(file.prop_map(named), 1..4)
}

proptest! {
    #[test]
    fn concatenated_archives_give_the_last_file_of_each_frame(one in files(), two in files()) {
        let numbered = |(name, data): &(String, Vec<u8>)| (number_of(name).unwrap(), data.clone());
        let expected: BTreeMap<_, _> = one.iter().chain(&two).map(numbered).collect();
        prop_assert_eq!(frames(&[archive(&one), archive(&two)].concat()), expected);
    }

    #[test]
    fn a_damaged_pack_is_refused_or_has_consistent_members(
        files in files(),
        changes in vec(any::<(prop::sample::Index, u8)>(), 1..4),
        length: prop::sample::Index,
    ) {
        let mut pack = archive(&files);
        for (at, byte) in changes {
            *at.get_mut(&mut pack) = byte;
        }
        for pack in [&pack[..], &pack[..length.index(pack.len())]] {
            if index(pack, number_of).is_ok() {
                prop_assert!(!frames(pack).is_empty());
            }
        }
    }
}

#[test]
fn an_unusable_pack_says_why() {
    let error = |pack: &[u8]| index(pack, number_of).unwrap_err();
    let good = archive(&[("a.1.exr".to_owned(), vec![1; 600])]);
    assert!(matches!(error(b"\x1f\x8b compressed"), Error::NotTar));
    assert!(matches!(error(&good[..700]), Error::Damaged(700)));
    let other = archive(&[("notes.txt".to_owned(), vec![1])]);
    assert!(matches!(error(&other), Error::NoFrames));
    let huge = header("a.1.exr", FILE_MAX_BYTES + 1, 0);
    assert!(matches!(error(&huge), Error::TooLarge(_)));
    let link = block("a.1.exr", EntryType::Symlink, 0, 0);
    assert!(matches!(error(&link), Error::NotRegular(_)));
    let long_name = block("name", EntryType::GNULongName, 1 << 40, 0);
    let endless = long_name.chain(io::repeat(b'a'));
    assert!(matches!(index(endless, number_of), Err(Error::NotTar)));
}

#[test]
fn a_header_has_the_bytes_that_interrupted_uploads_were_hashed_with() {
    let bytes = header("a.1.exr", 600, 1_700_000_000);
    let fields = b"0000644\x000000000\x000000000\x0000000001130\x0014524770400\x000007101\x000";
    assert_eq!(&bytes[100..157], fields);
    assert_eq!(&bytes[257..265], b"ustar\x0000");
    assert!(bytes[265..].iter().all(|byte| *byte == 0));
}
