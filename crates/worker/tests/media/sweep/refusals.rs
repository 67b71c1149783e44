//! Camera raw is refused by its name.

use protocol::media::probe::Probe;

use super::case::Case;

/// The ends of the labels of JPEG 2000, after the registry version.
const CONTAINER: &[u8] = &[0x0d, 1, 3, 1, 2, 0x0c];
const CODING: &[u8] = &[4, 1, 2, 2, 3, 1];

#[test]
fn camera_raw_in_mxf_is_named() {
    let formats: [(&str, [u8; 6], [u8; 6]); 2] = [
        ("ARRIRAW", [0x0d, 1, 3, 1, 2, 0x70], [4, 1, 2, 1, 2, 1]),
        ("X-OCN", [0x0e, 6, 0x0d, 3, 2, 1], [0x0e, 6, 4, 1, 2, 4]),
    ];

    super::run(formats.map(|(name, container, coding)| Case {
        is_core: true,
        edit: Some(Box::new(move |file: &mut Vec<u8>| {
            replace(file, CONTAINER, &container);
            replace(file, CODING, &coding);
        })),
        refusal: Some(name.to_owned()),
        ..Case::new(&format!("{name}.mxf"), "-c:v jpeg2000 -pix_fmt yuv422p")
    }));
}

#[test]
fn bayer_cineform_is_named() {
    super::run(["bayer.mov", "bayer.avi"].map(|name| Case {
        is_core: true,
        // The number of channels is followed by the encoded format.
        edit: Some(Box::new(|file: &mut Vec<u8>| {
            replace(
                file,
                &[0, 12, 0, 3, 0, 84, 0, 1],
                &[0, 12, 0, 4, 0, 84, 0, 2],
            );
        })),
        check_probe: Some(Box::new(|probe: &Probe| panic!("accepted: {probe:?}"))),
        refusal: Some("Bayer".to_owned()),
        ..Case::new(name, "-c:v cfhd -pix_fmt yuv422p10le")
    }));
}

fn replace(file: &mut [u8], old: &[u8], new: &[u8]) {
    while let Some(at) = file.windows(old.len()).position(|bytes| bytes == old) {
        file[at..at + new.len()].copy_from_slice(new);
    }
}
