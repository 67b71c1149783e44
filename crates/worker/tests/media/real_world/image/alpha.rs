//! Alpha is composited over black.

use protocol::media::probe::Alpha;
use protocol::subclip::Mode;

use super::{Video, check_grid, check_grids, find, probe_of, prores_proxy};
use crate::first_or_all;

/// White, with alpha 0, ½ and 1 from left to right. The first frame is fully transparent.
const TITLE: &str =
    "color=white:s=192x96:d=0.2,format=rgba,geq=r=255:g=255:b=255:a='min(N,1)*floor(X/64)*127.5'";
const COMPOSITE: [&[u8]; 1] = [&[0, 127, 255]];
const PRORES: &str = "-c:v prores_ks -profile:v 4 -pix_fmt yuva444p10le";

#[test]
fn every_output_is_composited() {
    let cases = [
        ("prores.mov", PRORES),
        ("vp9.webm", "-c:v libvpx-vp9 -pix_fmt yuva420p"),
        ("animation.mov", "-c:v qtrle"),
    ];
    for (name, options) in first_or_all(1, cases) {
        let video = Video::new(name, TITLE, options);
        let probe = video.probe();
        assert_eq!(
            (probe.video.alpha, probe.warnings.len()),
            (Alpha::Straight, 0)
        );
        let [rendition, _, poster] = video.playback(&probe);
        let proxy = video.proxy(&probe, &prores_proxy());
        let subclip = video.subclip(&probe, 1, Mode::Encode);
        check_grids([rendition, poster, proxy, subclip], "null", &COMPOSITE);
    }
}

#[test]
fn every_format_with_alpha_is_composited() {
    let cases = [
        ("vp8.webm", "-c:v libvpx -auto-alt-ref 0 -pix_fmt yuva420p"),
        ("png.mov", "-c:v png"),
        ("ffv1-10.mkv", "-c:v ffv1 -pix_fmt yuva422p10le"),
        ("png-16.mov", "-c:v png -pix_fmt rgba64be"),
        ("ffv1.mkv", "-c:v ffv1 -pix_fmt yuva420p"),
        ("ffv1-rgb.mkv", "-c:v ffv1 -pix_fmt bgra"),
        ("huffyuv.avi", "-c:v huffyuv -pix_fmt bgra"),
        ("raw.avi", "-c:v rawvideo -pix_fmt bgra"),
        ("raw.mov", "-c:v rawvideo -pix_fmt argb"),
        ("cineform.mov", "-c:v cfhd -pix_fmt gbrap12le"),
    ];
    for (name, options) in first_or_all(3, cases) {
        let video = Video::new(name, TITLE, options);
        let probe = video.probe();
        assert_eq!(probe.video.alpha, Alpha::Straight, "{name}");
        check_grid(&video.subclip(&probe, 1, Mode::Encode), "null", &COMPOSITE);
    }
}

#[test]
fn a_proxy_at_half_resolution_is_composited() {
    let video = Video::new("prores.mov", &format!("{TITLE},scale=288:128"), PRORES);
    let mut preset = prores_proxy();
    preset.lines = 64;
    check_grid(&video.proxy(&video.probe(), &preset), "null", &COMPOSITE);
}

#[test]
fn premultiplied_colours_are_not_multiplied_again() {
    let source = format!("{TITLE},format=gbrap,premultiply=inplace=1");
    let video = Video::new("prores.mov", &source, PRORES).edit(|bytes| {
        let graphics_mode = find(bytes, b"vmhd") + 8;
        bytes[graphics_mode..][..2].copy_from_slice(&[1, 3]);
    });
    let probe = video.probe();
    assert_eq!(probe.video.alpha, Alpha::Premultiplied);
    check_grid(&video.subclip(&probe, 1, Mode::Encode), "null", &COMPOSITE);
}

#[test]
fn padding_is_not_alpha() {
    for codec in first_or_all(1, ["rawvideo", "huffyuv"]) {
        let options = format!("-c:v {codec} -pix_fmt bgra");
        let video = Video::new(
            "capture.avi",
            "color=white@0:s=64x32:d=0.2,format=bgra",
            &options,
        );
        let probe = video.probe();
        assert_eq!(probe.video.alpha, Alpha::None, "{codec}");
        check_grid(&video.subclip(&probe, 1, Mode::Encode), "null", &[&[255]]);
    }
}

#[test]
fn a_copied_subclip_keeps_its_alpha() {
    let video = Video::new("prores.mov", TITLE, PRORES);
    let subclip = video.subclip(&video.probe(), 1, Mode::Smart);
    assert_eq!(probe_of(&subclip).video.alpha, Alpha::Straight);
    check_grid(&subclip, "alphaextract", &COMPOSITE);
}
