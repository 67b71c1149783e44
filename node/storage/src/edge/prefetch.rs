//! Pure: predicts from the playlist which segments a viewer will request next.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// Returns up to `count` distinct file names that follow `file` in a media playlist.
pub fn following<'a>(playlist: &'a str, file: &str, count: usize) -> Vec<&'a str> {
    let line = format!("\n{file}\n");
    let Some(found) = playlist.find(&line) else {
        return Vec::new();
    };
    // An I-frame playlist repeats a file for each of its byte ranges.
    let mut names: Vec<&str> = Vec::new();
    for name in playlist[found + line.len()..].lines() {
        if names.len() == count {
            break;
        }
        let plain = !name.is_empty() && !name.starts_with('#') && !name.contains('/');
        if plain && name != file && !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn following_segments_come_from_the_playlist() {
        let list = "#EXTM3U\n#EXTINF:6,\na.m4s\n#EXTINF:6,\nb.m4s\n#EXT-X-MAP:URI=\"i\"\n#EXTINF:6,\nc.m4s\n";
        assert_eq!(following(list, "a.m4s", 1), ["b.m4s"]);
        assert_eq!(following(list, "a.m4s", 5), ["b.m4s", "c.m4s"]);
        assert_eq!(following(list, "c.m4s", 5), [""; 0]);
        assert_eq!(following(list, "d.m4s", 5), [""; 0]);
        assert_eq!(following(list, "", 5), [""; 0]);
        assert_eq!(following(list, "a.m4s", 0), [""; 0]);
        // Incomplete names do not match, and paths that leave the folder are ignored.
        assert_eq!(following("x\nba.m4s\n../up.m4s\n", "a.m4s", 5), [""; 0]);
        assert_eq!(following("x\na.m4s\n../up.m4s\n", "a.m4s", 5), [""; 0]);
        let iframes = "x\na.m4s\n#B\na.m4s\n#B\nb.m4s\n#B\nb.m4s\n#B\nc.m4s\n";
        assert_eq!(following(iframes, "a.m4s", 2), ["b.m4s", "c.m4s"]);
    }
}
