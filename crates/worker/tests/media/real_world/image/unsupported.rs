//! Features that are not rendered cause a warning.

use protocol::subclip::Mode;

use super::{Video, boxed, probe_of};

fn video(name: &str, options: &str) -> Video {
    let options = format!("-c:v libx264 -preset ultrafast -g 3 {options}");
    Video::new(name, "color=gray:s=64x32:d=0.2", &options)
}

#[track_caller]
fn check(video: &Video, expected: &str) {
    let warnings = video.probe().warnings;
    assert!(
        matches!(&*warnings, [it] if it.contains(expected)),
        "{expected}: {warnings:?}"
    );
}

#[test]
fn boxes_of_the_sample_entry() {
    for (kind, content, expected) in [
        (
            b"dvvC",
            &[1, 0, 8 << 1, 0x0d, 0x40][..],
            "base layer is shown",
        ),
        (b"st3d", &[0, 0, 0, 0, 2], "Both views"),
        (b"lhvC", &[1], "Only one view"),
        (b"almo", &[0, 0, 1, 0], "alpha channel"),
        (b"colr", b"prof", "ICC profile"),
        (b"colr", b"nclc\0\x0a\0\x11\0\x01", "colour space"),
        (b"clap", &[0; 32], "crop looks invalid"),
    ] {
        check(&video("a.mp4", "").with_box(kind, content), expected);
    }
}

#[test]
fn dolby_vision_without_a_base_layer_is_refused() {
    let video = video("a.mp4", "").with_box(b"dvcC", &[1, 0, 5 << 1, 0x0d, 0]);
    let error = crate::probe::probe(&video.path).unwrap_err();
    assert!(error.message.contains("profile 5"), "{error:?}");
}

#[test]
fn other_kinds_of_metadata() {
    let thirty_degrees = [56_756, 32_768, -32_768, 56_756];
    check(
        &video("a.mp4", "").with_matrix("tkhd", thirty_degrees),
        "multiple of 90°",
    );
    check(&video("a.ts", "-x264-params frame-packing=3"), "Both views");
}

#[test]
fn matroska_files_warn_that_subclips_lose_the_projection() {
    let stereo = |mode: &str| video("a.mkv", &format!("-metadata:s:v stereo_mode={mode}"));
    let equirectangular = [0x76, 0x70, 0x84, 0x76, 0x71, 0x81, 1];
    let spherical = video("a.mkv", "-write_crc32 0").with_elements(&equirectangular);
    for (video, expected) in [
        (stereo("left_right"), "Both views"),
        (stereo("block_lr"), "Only one view"),
        (spherical, "shown flat"),
    ] {
        let warnings = video.probe().warnings;
        assert!(
            matches!(&*warnings, [shown, lost] if shown.contains(expected) && lost.contains("Subclips")),
            "{expected}: {warnings:?}"
        );
    }
}

#[test]
fn subclips_of_360_degree_videos_keep_the_projection() {
    let projection = [boxed(b"prhd", &[0; 16]), boxed(b"equi", &[0; 20])].concat();
    let sv3d = [boxed(b"svhd", &[0; 5]), boxed(b"proj", &projection)].concat();
    let uuid = 0xffcc_8263_f855_4a93_8814_587a_0252_1fdd_u128.to_be_bytes();
    for (video, count) in [
        (
            video("a.mp4", "")
                .with_box(b"st3d", &[0, 0, 0, 0, 1])
                .with_box(b"sv3d", &sv3d),
            2,
        ),
        (
            video("a.mp4", "").with_box_in(&["moov", "trak"], b"uuid", &uuid),
            1,
        ),
    ] {
        let probe = video.probe();
        assert_eq!(probe.warnings.len(), count);
        assert!(probe.warnings[count - 1].contains("360°"));
        for mode in [Mode::Instant, Mode::Smart, Mode::Encode] {
            let subclip = probe_of(&video.subclip(&probe, 1, mode));
            assert!(
                subclip.warnings.ends_with(&probe.warnings),
                "{mode:?}: {:?}",
                subclip.warnings
            );
        }
    }
}
