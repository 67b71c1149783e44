//! Adapts the tests to the installed GStreamer and FFmpeg; see `tests/support/with-gstreamer.sh`.

use std::env;
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

use gst::prelude::*;
use protocol::failure::{Failure, FailureClass};
use protocol::media::elements;

/// The elements that this GStreamer is known to lack. Any other missing element fails its test.
static MISSING: LazyLock<String> =
    LazyLock::new(|| env::var("REELMESH_TEST_MISSING").unwrap_or_default());

/// The encoders that [`launch`] can load from another GStreamer, with their plugins.
const ENCODERS: [(&str, &str); 4] = [
    ("av1enc", "aom"),
    ("mpeg2enc", "mpeg2enc"),
    ("theoraenc", "theora"),
    ("x265enc", "x265"),
];

/// Whether the worker refuses `file` because of a missing element; see [`is_refusal`].
pub(crate) fn refuses(file: &Path) -> bool {
    !MISSING.is_empty() && crate::probe::probe(file).is_err_and(|failure| is_refusal(&failure))
}

/// Whether a missing element caused `failure`. If so, asserts that the element is known to be
/// missing, that the message names it, and that the file isn't blamed.
pub(crate) fn is_refusal(failure: &Failure) -> bool {
    let Some(element) = elements::missing_in(failure) else {
        return false;
    };

    let is_expected = MISSING.split_whitespace().any(|name| name == element);
    assert!(is_expected, "{element} must be installed: {failure:?}");
    assert!(failure.message.contains(element), "{failure:?}");
    assert_eq!(failure.class, FailureClass::Resource, "{failure:?}");
    true
}

/// Creates a pipeline that generates a test file. Missing encoders come from the plugin folder
/// `REELMESH_TEST_ENCODERS`.
pub(crate) fn launch(description: &str) -> Result<gst::Element, gst::glib::Error> {
    for (encoder, plugin) in ENCODERS {
        if description.contains(encoder)
            && gst::ElementFactory::find(encoder).is_none()
            && let Some(folder) = env::var_os("REELMESH_TEST_ENCODERS")
        {
            gst::Plugin::load_file(Path::new(&folder).join(format!("libgst{plugin}.so")))?;

            // The worker must not get the plugin's decoder.
            let registry = gst::Registry::get();
            for feature in registry.features_by_plugin(plugin) {
                if feature.name() != encoder {
                    registry.remove_feature(&feature);
                }
            }
        }
    }

    gst::parse::launch(description)
}

/// Whether the `ffmpeg` command is version 5, as in Debian 12.
///
/// Its bitstream filters get timestamps in the muxer's time base, whatever their variable `tb` says.
/// It also has no `-display_rotation`, whereas version 7 ignores the `rotate` tag.
pub(crate) fn has_ffmpeg_5() -> bool {
    static IS_5: LazyLock<bool> = LazyLock::new(|| {
        let output = Command::new("ffmpeg").arg("-version").output();
        let text = output.expect("ffmpeg is installed").stdout;
        text.starts_with(b"ffmpeg version 5.")
    });
    *IS_5
}

#[test]
fn gstreamer_is_the_requested_one() {
    gst::init().expect("GStreamer is installed");
    if let Ok(requested) = env::var("REELMESH_TEST_GSTREAMER") {
        let (major, minor, ..) = gst::version();
        assert_eq!(format!("{major}.{minor}"), requested);
    }

    for element in MISSING.split_whitespace() {
        let factory = gst::ElementFactory::find(element);
        assert!(factory.is_none(), "{element} is no longer missing");
    }
}
