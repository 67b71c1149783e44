//! Tests of the indexes and checksum files, on a store in memory.

use catalog::Catalog;
use catalog::archive::{self, Owner};
use testkit::world::{at_ms, card_id};

use super::*;

const PATH: &str = "Spring/A001 & Küste";

fn card() -> Folder {
    let record = archive::Folder {
        id: 1,
        archive: "nas".to_owned(),
        project: protocol::id::ProjectId::LIBRARY,
        owner: Owner::Card(card_id(1)),
        base: PATH.to_owned(),
        number: 1,
        is_used: false,
        is_closed: false,
    };
    let mut folder = Folder::of(&Catalog::default(), &record);
    folder.empty.insert("CLIP/empty".to_owned());
    folder
}

async fn add(store: &Origin, folder: &Folder, paths: &[&str]) {
    let mut update = Update::begin(store, folder, at_ms(1000)).await.unwrap();
    for path in paths {
        let info = FileInfo {
            path: exact_path(path),
            card_path: Some((*path).to_owned()),
            number: 1,
            size_bytes: 3,
            ..Default::default()
        };
        let file = File {
            info,
            project: Project::of(&folder.info),
            unrestricted_at: None,
            is_intact: false,
            is_recorded: false,
            modified_at: None,
        };
        update.add(file, "44bc2cf5ad770999".to_owned());
    }
    record(store, folder, &update).await.unwrap();
}

async fn text(store: &Origin, key: &str) -> String {
    String::from_utf8(store.get(key, BYTES_MAX).await.unwrap().into()).unwrap()
}

async fn history(store: &Origin) -> Vec<String> {
    let listed = store.list(&format!("{PATH}/ascmhl")).await.unwrap();
    listed.into_keys().collect()
}

#[tokio::test]
async fn each_batch_with_new_files_is_one_generation() {
    let (store, folder) = (Origin::in_memory(), card());
    for paths in [
        ["a & b.mov"].as_slice(),
        &["a & b.mov", "Täke.xml"],
        &["Täke.xml"],
    ] {
        add(&store, &folder, paths).await;
    }
    let keys = history(&store).await;
    assert_eq!(keys.len(), 3);
    let chain = text(&store, &folder.chain_key()).await;
    for (key, expected) in keys
        .iter()
        .zip([vec!["a & b.mov", "CLIP/empty"], vec!["Täke.xml"]])
    {
        let generation = text(&store, key).await;
        let entries = mhl::parse(&generation).unwrap();
        assert_eq!(
            entries
                .iter()
                .map(|it| it.path.as_str())
                .collect::<Vec<_>>(),
            expected
        );
        let mut c4 = Hasher::new(Algorithm::C4);
        c4.update(generation.as_bytes());
        assert!(chain.contains(&c4.text()));
    }
    let indexes = Indexes::read(&store, PATH).await.unwrap();
    let second = &indexes.valid[&2];
    assert_eq!(second.folder, folder.info);
    assert_eq!(second.files[0].name(), "Täke.xml");
}

#[tokio::test]
async fn a_file_with_a_replaced_character_has_its_previous_path() {
    let (store, folder) = (Origin::in_memory(), card());
    add(&store, &folder, &["10:30.mov", "a.mov"]).await;

    let generation = text(&store, &history(&store).await[0]).await;
    let elements = generation.split("<previousPath>").skip(1);
    let paths: Vec<&str> = elements.filter_map(|rest| rest.split('<').next()).collect();
    assert_eq!(paths, ["10:30.mov"]);
    assert_eq!(mhl::parse(&generation).unwrap()[0].path, "10_30.mov");

    // The checksum file of an index from before format level 6 must be derived as it was written.
    let mut old = Indexes::read(&store, PATH).await.unwrap().valid[&1].clone();
    old.lists_previous_paths = false;
    assert!(!describe::generation(1, &old).contains("<previousPath>"));
}

#[tokio::test]
async fn a_call_without_files_repairs_a_crash() {
    let (store, folder) = (Origin::in_memory(), card());
    let key = folder.chain_key();
    add(&store, &folder, &["a.mov"]).await;
    let first = text(&store, &key).await;
    add(&store, &folder, &["b.mov"]).await;
    let (keys, complete) = (history(&store).await, text(&store, &key).await);
    for chain in [first, "damaged".to_owned()] {
        store.put(&key, chain.into()).await.unwrap();
        store
            .delete_original(&keys[1], crate::deletion_guard::ArchivePermit::FOR_TESTS)
            .await
            .unwrap();
        add(&store, &folder, &[]).await;
        assert_eq!(history(&store).await, keys);
        assert_eq!(text(&store, &key).await, complete);
    }
}

#[tokio::test]
async fn a_cards_own_history_stands() {
    let (store, mut folder) = (Origin::in_memory(), card());
    add(&store, &folder, &["a.mov"]).await;
    folder.has_own_history = true;
    make_way(&store, &folder).await.unwrap();
    store.put(&folder.chain_key(), "own".into()).await.unwrap();
    add(&store, &folder, &["ascmhl/ascmhl_chain.xml"]).await;
    make_way(&store, &folder).await.unwrap();
    add(&store, &card(), &["b.mov"]).await;
    assert!(!remove(&store, &folder).await.unwrap());
    assert_eq!(history(&store).await, [folder.chain_key()]);
    assert_eq!(text(&store, &folder.chain_key()).await, "own");
}

#[tokio::test]
async fn a_folder_is_removed_only_without_other_files() {
    let (store, folder) = (Origin::in_memory(), card());
    add(&store, &folder, &["a.mov"]).await;
    for (name, contents) in [("a.mov", "abc"), ("other", ""), ("ascmhl/other.mhl", "abc")] {
        let key = format!("{PATH}/{name}");
        store.put(&key, contents.into()).await.unwrap();
        assert!(!remove(&store, &folder).await.unwrap(), "{name}");
        store
            .delete_original(&key, crate::deletion_guard::ArchivePermit::FOR_TESTS)
            .await
            .unwrap();
    }
    assert!(remove(&store, &folder).await.unwrap());
    let left: Vec<String> = store.list("").await.unwrap().into_keys().collect();
    assert_eq!(left, [".reelmesh/README.txt"]);
}
