//! Pure: lists the fields that are in use, and finds videos by them.

use std::collections::BTreeMap;

use protocol::fields::{check_name, label};
use protocol::name::folded;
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

    /// A label for each field name that has any in `scope`.
    pub fn field_labels(&self, scope: &Scope) -> BTreeMap<&str, &str> {
        let mut found = BTreeMap::new();
        for (facet, set) in self.index.videos.by_text.facets() {
            let Facet::FieldLabel(field) = facet else {
                continue;
            };
            if scope
                .0
                .as_ref()
                .is_none_or(|it| !it.videos.is_disjoint(set))
            {
                found.entry(field.0.as_str()).or_insert(field.1.as_str());
            }
        }
        found
    }

    /// The videos with `value` in the field that has the name or label `text`.
    pub(super) fn with_field(&self, text: &str, value: &str) -> RoaringBitmap {
        let index = &self.index.videos.by_text;
        let named = |name: &str| {
            index
                .with(&Facet::field(name, value))
                .cloned()
                .unwrap_or_default()
        };
        if check_name(text).is_ok() {
            return named(text);
        }

        let wanted = folded(text);
        let derived = label::name_for(text);
        let mut unlabelled = named(&derived);
        let mut labelled = RoaringBitmap::new();
        for (facet, set) in index.facets() {
            let Facet::FieldLabel(field) = facet else {
                continue;
            };
            if folded(&field.1) == wanted {
                labelled |= named(&field.0) & set;
            } else if field.0 == derived {
                unlabelled -= set;
            }
        }
        labelled | unlabelled
    }
}
