//! Reads the pages of a list.

use api_types::Page;
use serde::de::DeserializeOwned;

use super::Client;
use crate::Error;

/// The API's maximum page size.
const PAGE_MAX: usize = 200;

type Query = Vec<(&'static str, String)>;

impl Client {
    /// The first `limit` items of the list at `path` that match the parameters `filter`.
    pub(crate) async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        filter: &[(&'static str, String)],
        limit: usize,
    ) -> Result<Vec<T>, Error> {
        let fetch = |mut query: Query| async move {
            query.extend_from_slice(filter);
            self.fetch(path, &query).await
        };
        Box::pin(read_pages(limit, fetch)).await
    }
}

/// Follows the cursor until the list ends or `limit` items have been read.
async fn read_pages<T, F>(limit: usize, fetch: impl Fn(Query) -> F) -> Result<Vec<T>, Error>
where
    F: Future<Output = Result<Page<T>, Error>>,
{
    let mut items = Vec::new();
    let mut cursor: Option<String> = None;
    while items.len() < limit {
        let mut query = vec![("limit", (limit - items.len()).min(PAGE_MAX).to_string())];
        query.extend(cursor.map(|cursor| ("cursor", cursor)));

        let page = fetch(query).await?;
        items.extend(page.items);
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(items)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_limit_above_the_page_size_reads_several_pages() {
        // A list of the numbers below 500.
        let fetch = |query: Query| {
            let size: usize = query[0].1.parse().unwrap();
            assert!(size <= PAGE_MAX);
            let start: usize = query.get(1).map_or(0, |(_, text)| text.parse().unwrap());
            let end = (start + size).min(500);
            std::future::ready(Ok::<_, Error>(Page {
                items: (start..end).collect::<Vec<usize>>(),
                next_cursor: (end < 500).then(|| end.to_string()),
                total: 500,
            }))
        };
        for (limit, count) in [(3, 3), (450, 450), (1000, 500)] {
            let items = read_pages(limit, fetch).await.unwrap();
            assert!(items.into_iter().eq(0..count));
        }
    }
}
