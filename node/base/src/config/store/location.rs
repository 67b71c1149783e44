//! Converts between `[origin]` and the location that the catalogue records for a move.

use protocol::cluster::origin::{Location, Moved};
use serde_json::json;

use crate::config::{Config, Error, Origin};

/// The keys that describe a bucket. The others tune how nodes use any origin.
const BUCKET_KEYS: [&str; 7] = [
    "provider",
    "endpoint",
    "region",
    "addressing",
    "conditional_put",
    "checksum",
    "ca_file",
];

impl Origin {
    pub fn location(&self) -> Location {
        let (own, defaults) = (json!(self), json!(Self::default()));
        let changed = BUCKET_KEYS.iter().filter(|key| own[key] != defaults[key]);
        let option = |key: &&str| Some(((*key).to_owned(), own[key].as_str()?.to_owned()));

        Location {
            url: self.url.clone(),
            is_shared: self.shared,
            nodes: self.nodes.clone(),
            options: changed.filter_map(option).collect(),
        }
    }

    /// This section for an origin at `location`.
    ///
    /// # Errors
    /// The file would not accept that location.
    pub fn at(&self, location: &Location) -> Result<Self, Error> {
        let (mut section, defaults) = (json!(self), json!(Self::default()));
        for key in BUCKET_KEYS {
            section[key] = defaults[key].clone();
        }
        for (key, value) in &location.options {
            if !BUCKET_KEYS.contains(&key.as_str()) {
                let problem = "this key doesn't describe a bucket";
                return Err(Error::invalid(format!("origin.{key}"), problem));
            }
            section[key] = json!(value);
        }

        let section = serde_json::from_value(section);
        let section = Self {
            url: location.url.clone(),
            shared: location.is_shared,
            nodes: location.nodes.clone(),
            ..section.map_err(|error| Error::invalid("origin", error.to_string()))?
        };
        section.store()?;
        Ok(section)
    }

    /// This section after the moves of the origin.
    ///
    /// # Errors
    /// The new location is invalid.
    pub fn after(&self, moved: &Moved) -> Result<Self, Error> {
        match moved.instead_of(&self.location()) {
            Some(location) => self.at(location),
            None => Ok(self.clone()),
        }
    }
}

impl Config {
    /// `[origin]`, with a single node named as the host of an origin in its data folder. Nodes that
    /// join later can then use that origin without a restart.
    pub fn configured_origin(&self) -> Origin {
        match self.nodes.as_slice() {
            [node] if self.origin.is_in_data_folder() => Origin {
                nodes: vec![node.name.clone()],
                ..self.origin.clone()
            },
            _ => self.origin.clone(),
        }
    }
}

/// The lines of `[origin]` that describe `location`.
pub fn origin_lines(location: &Location) -> Vec<String> {
    // TOML has all the escapes that serde_json writes.
    let mut lines = vec![format!("url = {}", json!(location.url))];
    lines.extend(location.is_shared.then(|| "shared = true".to_owned()));
    if !location.nodes.is_empty() {
        let names: Vec<String> = location
            .nodes
            .iter()
            .map(|it| json!(it).to_string())
            .collect();
        lines.push(format!("nodes = [{}]", names.join(", ")));
    }

    let options = location.options.iter();
    lines.extend(options.map(|(key, value)| format!("{key} = {}", json!(value))));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_move_replaces_the_location_and_keeps_the_tuning() {
        let garage = "url = \"s3://videos\"\nnodes = [\"a\", \"b\"]\nendpoint = \"http://garage.example:3900\"\nprovider = \"garage\"";
        let bucket: Origin = toml::from_str(garage).unwrap();
        let folder = Origin {
            retries: 7,
            ..Origin::default()
        };

        let moved = folder.at(&bucket.location()).unwrap();
        assert_eq!(origin_lines(&moved.location()).join("\n"), garage);
        assert_eq!(moved.retries, 7);
        assert_eq!(moved.at(&folder.location()).unwrap(), folder);
    }

    #[test]
    fn an_invalid_location_is_refused() {
        for (key, value) in [("retries", "0"), ("provider", "tape"), ("endpoint", "x")] {
            let location = Location {
                url: "s3://videos".to_owned(),
                options: [(key.to_owned(), value.to_owned())].into(),
                ..Location::default()
            };
            assert!(Origin::default().at(&location).is_err(), "{key}");
        }
    }
}
