//! Pure: lists the fields that are in use, for columns and filters.

use std::collections::BTreeMap;

use roaring::RoaringBitmap;

use super::Scope;
use crate::Catalog;
use crate::index::Facet;

impl Catalog {
    /// Up to `limit` field names in `scope`, each with up to `limit` of its values.
    pub fn field_values(&self, scope: &Scope, limit: usize) -> BTreeMap<&str, Vec<&str>> {
        let index = &self.index.videos.by_text;
        let is_visible = |slot: &u32| scope.0.as_ref().is_none_or(|it| it.videos.contains(*slot));
        let mut found: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (facet, set) in index.fields() {
            let Facet::Field(field) = facet else { continue };
            let name = field.0.as_str();
            if found.get(name).map_or(found.len(), Vec::len) >= limit {
                continue;
            }
            // The index has only folded values, so take the spelling from one of the videos.
            let first: RoaringBitmap = set.iter().filter(is_visible).take(1).collect();
            let id = index.ids_in(&first).pop();
            if let Some(value) = id.and_then(|id| self.video(id)?.fields.get(name)) {
                found.entry(name).or_default().push(value);
            }
        }
        found
    }
}
