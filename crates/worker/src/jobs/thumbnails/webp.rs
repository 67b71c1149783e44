//! Encodes WebP images where `webpenc`, which compresses better, is missing or refuses their size.

use image_webp::{ColorType, EncoderParams, WebPEncoder};
use protocol::failure::Failure;
use protocol::media::Resolution;

use crate::base::installed;
use crate::base::pipeline::internal;

/// Higher than for `webpenc`, because this encoder uses only the simplest prediction mode.
const QUALITY: u8 = 88;

/// Whether `webpenc` is installed and accepts `size`.
pub(super) fn has_element_for(size: Resolution) -> bool {
    can_be_lossy(size) && installed::has("webpenc")
}

/// Encodes an opaque image with even sides.
pub(super) fn encode(rgba: &[u8], size: Resolution) -> Result<Vec<u8>, Failure> {
    // With an alpha channel, the file would have the extended format, which nodes don't accept.
    let mut rgb = Vec::with_capacity(rgba.len());
    for pixel in rgba.chunks_exact(4) {
        rgb.extend_from_slice(&pixel[..3]);
    }

    let mut params = EncoderParams::default();
    params.use_lossy = can_be_lossy(size);
    params.lossy_quality = QUALITY;

    let mut file = Vec::new();
    let mut encoder = WebPEncoder::new(&mut file);
    encoder.set_params(params);
    encoder
        .encode(&rgb, size.width, size.height, ColorType::Rgb8)
        .map_err(|error| internal(&error.to_string()))?;
    Ok(file)
}

fn can_be_lossy(size: Resolution) -> bool {
    let sides = 16..=16_383;
    sides.contains(&size.width) && sides.contains(&size.height)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn images_pass_verification_and_keep_their_colour() {
        let colour = [200_u8, 60, 90, 255];
        for (width, height) in [(2, 2), (64, 48), (90, 50)] {
            let size = Resolution { width, height };
            let file = encode(&colour.repeat((width * height) as usize), size).unwrap();
            assert_eq!(media::verify::webp::resolution(&file), Some(size));

            let decoded = image::load_from_memory(&file).unwrap().into_rgba8();
            let centre = decoded.get_pixel(width / 2, height / 2).0;
            for (found, expected) in centre.into_iter().zip(colour) {
                assert!(found.abs_diff(expected) <= 6, "{size}: {centre:?}");
            }
        }
    }
}
