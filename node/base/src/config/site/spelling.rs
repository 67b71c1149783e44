//! Reports site names that differ only in case, and are therefore separate sites.

use protocol::name::folded;

use crate::config::{Config, Error, Warning};

/// Rejects a section whose site matches that of a node only if case is ignored.
pub(in crate::config) fn check(config: &Config) -> Result<(), Error> {
    let sites = config.sites.iter();
    let folders = config.delivery_folders.iter();
    let in_place = config.in_place.iter();
    let archives = config.archives.iter();
    let names = sites
        .map(|site| ("site.name", &site.name))
        .chain(folders.filter_map(|one| Some(("deliver.site", one.site.as_ref()?))))
        .chain(archives.filter_map(|one| Some(("archive.site", one.site.as_ref()?))))
        .chain(in_place.filter_map(|one| Some(("in_place.site", one.site.as_ref()?))));
    for (key, name) in names {
        let is_known = config.nodes.iter().any(|node| node.site == *name);
        let mut nodes = config.nodes.iter();
        let similar = nodes.find(|node| folded(&node.site) == folded(name));
        if let Some(node) = similar.filter(|_| !is_known) {
            let problem = format!(
                "site {name:?} does not match site {:?} of node {:?}; site names are case-sensitive, so use the same spelling in every section",
                node.site, node.name
            );
            return Err(Error::invalid(key, problem));
        }
    }
    Ok(())
}

/// Warns about nodes whose sites differ only in case. Released versions run with them.
pub(in crate::config) fn warnings(config: &Config) -> impl Iterator<Item = Warning> {
    config.nodes.iter().filter_map(|node| {
        let mut nodes = config.nodes.iter();
        let first = nodes.find(|other| folded(&other.site) == folded(&node.site))?;
        (first.site != node.site).then(|| Warning {
            problem: format!(
                "node.site: site {:?} of node {:?} and site {:?} of node {:?} are separate sites, because site names are case-sensitive",
                first.site, first.name, node.site, node.name
            ),
            remedy: "if they are one site, use the same spelling for both".to_owned(),
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::tests::error;

    #[test]
    fn every_section_reports_a_site_in_another_case() {
        for (section, key) in [
            ("[[deliver]]\npath = \"/san\"\nsite", "deliver.site"),
            ("[[in_place]]\npath = \"/san\"\nsite", "in_place.site"),
            ("[[site]]\nname", "site.name"),
        ] {
            let node = "[[node]]\nname = \"a\"\nsite = \"LONDON\"";
            let error = error(&format!("{node}\n{section} = \"london\""));
            let expected =
                format!("{key}: site \"london\" does not match site \"LONDON\" of node \"a\"");
            assert!(error.starts_with(&expected), "{error}");
        }
    }

    #[test]
    fn nodes_at_sites_that_differ_in_case_only_cause_a_warning() {
        let text = "[[node]]\nname = \"a\"\nsite = \"London\"\n\
                    [[node]]\nname = \"b\"\nsite = \"london\"\n\
                    [[in_place]]\npath = \"/san\"\nsite = \"london\"";
        let config: Config = toml::from_str(text).unwrap();
        check(&config).unwrap();
        let warnings = config.warnings();
        assert_eq!(warnings.len(), 1);
        assert!(warnings[0].problem.contains("\"london\" of node \"b\""));
    }
}
