//! Embeds the web UI. It is in the binary's own crate, so that a web edit recompiles nothing else.

/// Written by `build.rs`, sorted by name.
pub(crate) static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/web_ui.rs"));

#[cfg(test)]
mod tests {
    use super::*;

    fn text(name: &str) -> &'static str {
        let (_, bytes) = FILES.iter().find(|file| file.0 == name).expect(name);
        str::from_utf8(bytes).expect("UTF-8")
    }

    #[test]
    fn the_build_has_what_the_api_fills_in() {
        for page in ["index.html", "review.html"].map(text) {
            assert!(page.contains("<!--head-->") && page.contains("<!--data-->"));
        }
        let routes: serde_json::Value = serde_json::from_str(text("routes.json")).expect("JSON");
        assert!(routes["video"].to_string().contains("assets/VideoPage-"));
        assert!(routes["card_sizes"].is_string() && routes["poster_sizes"].is_string());
    }
}
