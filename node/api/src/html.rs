//! Builds the HTML fragments that the node inserts into pages: initial data and image preloads.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use api_types::library::video::Thumbnail;
use quick_xml::escape::escape;

/// A link that loads a poster in parallel with the scripts. `sizes` is the attribute of the `<img>`
/// that will show it.
pub(super) fn preload_image(thumbnails: &[Thumbnail], sizes: &str) -> String {
    if thumbnails.is_empty() {
        return String::new();
    }
    let source = |each: &Thumbnail| format!("{} {}w", each.webp_url, each.width);
    let sources: Vec<String> = thumbnails.iter().map(source).collect();
    format!(
        "<link rel=\"preload\" as=\"image\" imagesrcset=\"{}\" imagesizes=\"{}\" fetchpriority=\"high\">",
        escape(sources.join(", ")),
        escape(sizes)
    )
}

/// The `<script>` element with a page's initial data. Escapes `<`, which could close the element.
pub(super) fn data(json: &serde_json::Value) -> String {
    let json = json.to_string().replace('<', "\\u003c");
    format!("<script type=\"application/json\" id=\"first\">{json}</script>")
}

/// A page without scripts, for signing in and similar steps. Both arguments are HTML.
pub(super) fn account_page(title: &str, body: &str) -> String {
    let page = include_str!("access/session/page.html");
    page.replace("{title}", title).replace("{body}", body)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_preload_lists_the_thumbnails() {
        let thumbnail = serde_json::json!({
            "size": "320w", "url": "/a.jpg", "webp_url": "/a?b&c", "width": 320, "height": 180,
        });
        let thumbnail: Thumbnail = serde_json::from_value(thumbnail).expect("a thumbnail");
        let link = preload_image(&[thumbnail], "80vw");
        assert!(link.contains("imagesrcset=\"/a?b&amp;c 320w\""), "{link}");
        assert!(link.contains("imagesizes=\"80vw\""), "{link}");
        assert_eq!(preload_image(&[], "80vw"), "");
    }

    #[test]
    fn file_names_cannot_become_markup() {
        assert_eq!(
            escape("<img src=x onerror='a'>&\""),
            "&lt;img src=x onerror=&apos;a&apos;&gt;&amp;&quot;"
        );
        let script = data(&serde_json::json!({ "a": "</script><b>" }));
        assert!(
            script.ends_with(">{\"a\":\"\\u003c/script>\\u003cb>\"}</script>"),
            "{script}"
        );
    }
}
