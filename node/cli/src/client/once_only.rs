//! Recognises the requests that are never sent twice, because a node can ignore their idempotency key.

use reqwest::Method;

const ROUTES: &str = include_str!("once_only.txt");

pub(super) fn contains(method: &Method, path: &str) -> bool {
    let path = path.split_once('?').map_or(path, |(path, _)| path);
    let request = format!("{method} {path}");

    ROUTES.lines().any(|route| {
        route.split('/').count() == request.split('/').count()
            && route
                .split('/')
                .zip(request.split('/'))
                .all(|(expected, actual)| expected == "*" || expected == actual)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_method_and_the_whole_path_must_match() {
        assert!(contains(&Method::POST, "/people/7/invitation"));
        assert!(contains(&Method::POST, "/cluster/apply?force=true"));
        assert!(!contains(&Method::DELETE, "/tokens"));
        assert!(!contains(&Method::POST, "/stringouts"));
    }
}
