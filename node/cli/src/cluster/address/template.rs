//! Pure: fills in the templates of configuration files.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// The values of each placeholder in a template.
#[derive(Debug, Default)]
pub(super) struct Values(Vec<(&'static str, Vec<String>)>);

impl Values {
    /// Sets the values of `<name>`.
    pub(super) fn set<T: Into<String>>(
        &mut self,
        name: &'static str,
        values: impl IntoIterator<Item = T>,
    ) {
        let values = values.into_iter().map(Into::into).collect();
        self.0.push((name, values));
    }

    /// Keeps the lines that begin with `<name>` only if `is_kept`.
    pub(super) fn keep(&mut self, name: &'static str, is_kept: bool) {
        self.set(name, is_kept.then_some(""));
    }

    /// Fills in `template`: a line with `<name>` appears once for each value of that name, so it is
    /// left out if there is none.
    pub(super) fn fill(&self, template: &str) -> String {
        let mut text = template.to_owned();
        for (name, values) in &self.0 {
            let mark = format!("<{name}>");
            let lines = text.split_inclusive('\n');
            text = lines
                .flat_map(|line| {
                    if line.contains(&mark) {
                        values
                            .iter()
                            .map(|value| line.replace(&mark, value))
                            .collect()
                    } else {
                        vec![line.to_owned()]
                    }
                })
                .collect();
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_appears_once_for_each_value() {
        let mut values = Values::default();
        values.set("node", ["a", "b"]);
        values.set("port", ["80"]);
        values.keep("tls", true);
        values.keep("plain", false);
        let text = values.fill("<tls>on <port>;\n<plain>off;\nserver <node>:<port>;\nend\n");
        assert_eq!(text, "on 80;\nserver a:80;\nserver b:80;\nend\n");
    }
}
