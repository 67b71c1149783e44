//! Pure: HLS content steering, which lets players fail over to another node.
//!
//! The multivariant playlist lists each rendition once, with a relative URI. The steering manifest
//! adds the same files on the other nodes as pathway clones. Listing each rendition once per node
//! would work in more players, but `ffmpeg` opens all of them, including those on a dead node.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use serde::Serialize;

/// URL path of the steering manifest.
pub const URL: &str = "/hls/steering.json";

/// The default pathway id, which stands for the node that served the playlist.
const HERE: &str = ".";

/// Seconds until players load the manifest again.
const TTL_S: u32 = 300;

/// Adds the `EXT-X-CONTENT-STEERING` tag to a multivariant playlist.
pub fn steered(playlist: &str) -> String {
    let tag = format!("#EXT-X-CONTENT-STEERING:SERVER-URI=\"{URL}\",PATHWAY-ID=\"{HERE}\"\n");
    // Insert the tag among the playlist-wide tags, which precede the renditions.
    let Some(at) = playlist.find("#EXT-X-INDEPENDENT-SEGMENTS") else {
        return playlist.to_owned();
    };
    let (head, rest) = playlist.split_at(at);
    [head, &tag, rest].concat()
}

/// Another node: its pathway ID, and the host at which players reach it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Other {
    pub name: String,
    pub host: String,
}

#[derive(Serialize)]
#[serde(rename_all = "SCREAMING-KEBAB-CASE")]
struct Manifest<'a> {
    version: u8,
    ttl: u32,
    pathway_priority: Vec<&'a str>,
    pathway_clones: Vec<Pathway<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "SCREAMING-KEBAB-CASE")]
struct Pathway<'a> {
    base_id: &'a str,
    id: &'a str,
    uri_replacement: Replacement<'a>,
}

#[derive(Serialize)]
#[serde(rename_all = "SCREAMING-KEBAB-CASE")]
struct Replacement<'a> {
    host: &'a str,
}

/// The steering manifest: the node that served the playlist comes first, then `others` in order.
pub fn manifest(others: &[Other]) -> String {
    let names = others.iter().map(|other| other.name.as_str());
    let clones = others.iter().map(|other| Pathway {
        base_id: HERE,
        id: &other.name,
        uri_replacement: Replacement { host: &other.host },
    });
    let manifest = Manifest {
        version: 1,
        ttl: TTL_S,
        pathway_priority: std::iter::once(HERE).chain(names).collect(),
        pathway_clones: clones.collect(),
    };
    serde_json::to_string(&manifest).expect("texts and numbers are valid JSON")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn renditions_are_listed_once_and_stay_relative() {
        let head = "#EXTM3U\n#EXT-X-VERSION:7\n";
        let rest = "#EXT-X-INDEPENDENT-SEGMENTS\n#EXT-X-STREAM-INF:BANDWIDTH=1\n720p/media.m3u8\n";
        let tag = "#EXT-X-CONTENT-STEERING:SERVER-URI=\"/hls/steering.json\",PATHWAY-ID=\".\"\n";
        assert_eq!(steered(&[head, rest].concat()), [head, tag, rest].concat());
    }

    #[test]
    fn the_other_nodes_are_clones() {
        let other = Other {
            name: "north-2".to_owned(),
            host: "10.0.0.2".to_owned(),
        };
        assert_eq!(
            manifest(&[other]),
            "{\"VERSION\":1,\"TTL\":300,\"PATHWAY-PRIORITY\":[\".\",\"north-2\"],\
             \"PATHWAY-CLONES\":[{\"BASE-ID\":\".\",\"ID\":\"north-2\",\"URI-REPLACEMENT\":{\"HOST\":\"10.0.0.2\"}}]}"
        );
    }
}
