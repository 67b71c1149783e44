//! Tests that imports stop at their limits, and that empty rows and columns don't count.

use crate::interchange::read::grades::Grades;
use crate::interchange::read::xml::{self, NODES_MAX};
use crate::interchange::read::{fields, markers, parse};
use crate::interchange::table::Table;

#[track_caller]
fn check(text: &str, expected: &str) {
    let error = parse(text).unwrap_err().to_string();
    assert!(error.contains(expected), "{error}");
}

#[test]
fn empty_rows_and_columns_do_not_count() {
    let columns = ",".repeat(20_000);
    let rows = ",\n".repeat(50_001);
    let text = format!("Name,In,Out{columns}\n{rows}a,01:00:00:00,01:00:01:00{columns}\n");

    assert_eq!(parse(&text).unwrap().cuts.len(), 1);
    assert_eq!(markers::parse(text.as_bytes()).unwrap().markers.len(), 1);
    let table = Table::parse(text.as_bytes(), |cell| cell == "Name").unwrap();
    assert_eq!((table.rows.len(), table.rows[0].number), (1, 50_003));
}

#[test]
fn tables_stop_at_their_limits() {
    let wide = "a,".repeat(1001);
    check(&wide, "more than 1000 columns");
    check(
        &format!("Heading\nColumn\nName,{wide}"),
        "more than 1000 columns",
    );
    assert!(matches!(
        markers::parse(wide.as_bytes()),
        Err(markers::Error::Limit(_))
    ));
    check(
        &format!("{}a", ",".repeat(16_384)),
        "more than 16384 columns",
    );
    check(&"a".repeat(65_537), "more than 65536 bytes in one cell");

    // The overlong cell at the end is never reached.
    let long = format!("Name\n{}{}", "a\n".repeat(50_000), "a".repeat(65_537));
    let plan = fields::plan(
        long.as_bytes(),
        &|_| Vec::new(),
        &fields::Options::default(),
    );
    assert_eq!(plan.unwrap_err(), fields::Error::TooMany);
}

#[test]
fn xml_stops_at_its_limits() {
    check(
        &format!("<xmeml{}/>", " a=''".repeat(257)),
        "more than 256 attributes",
    );
    let prefixes = (0..33).map(|number| format!("<a xmlns:n{number} = 'b'>"));
    check(
        &prefixes.collect::<Vec<_>>().concat(),
        "more than 32 namespaces",
    );
    check(
        &["<a>", "</a>"].map(|tag| tag.repeat(100_000)).concat(),
        "more than 256 levels",
    );
    check(
        "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>",
        "custom entities",
    );
    assert!(parse("<!DOCTYPE xmeml [<!ENTITY % b 'c'>]><xmeml>&amp;</xmeml>").is_ok());

    let slope = "1 ".repeat(600);
    let text =
        format!("<ColorCorrection><SOPNode><Slope>{slope}</Slope></SOPNode></ColorCorrection>");
    let error = Grades::parse(text.as_bytes(), None).unwrap_err();
    assert!(error.to_string().contains("more than 1024 bytes"));
}

#[test]
fn a_name_counts_each_time_that_it_is_used() {
    let name = "/".repeat(4000);
    let expected = "when it is expanded";
    check(
        &format!("Reel,In,Out\n{name},1,2\n{}", ",1,2\n".repeat(400)),
        expected,
    );

    let events = "1 A V C 01:00:00:00 01:00:01:00 01:00:00:00 01:00:01:00\n".repeat(400);
    check(&format!("{events}* FROM CLIP NAME: {name}"), expected);

    let clips = "<asset-clip ref='a' duration='1s'><marker start='0s'/></asset-clip>".repeat(400);
    let text = format!("<fcpxml><asset id='a' name='{name}'/>{clips}</fcpxml>");
    check(&text, expected);
    assert!(matches!(
        markers::parse(text.as_bytes()),
        Err(markers::Error::Limit(_))
    ));
}

#[test]
fn otio_stops_at_its_limits() {
    check(
        &format!("{{\"a\":[{}0]}}", "0,".repeat(250_000)),
        "more than 250000 items",
    );
}

#[test]
fn a_time_map_can_be_out_of_order() {
    let map = "<timeMap><timept time='2s' value='0s'/><timept time='0s' value='1s'/></timeMap>";
    let clip = format!("<asset-clip ref='a' duration='1s'>{map}</asset-clip>");
    assert!(parse(format!("<fcpxml><asset id='a'/>{clip}</fcpxml>")).is_ok());
}

const CLIP: &str = "<clipitem id='clipitem-1'><masterclipid>masterclip-1</masterclipid>\
    <name>A001C003.mov</name><enabled>TRUE</enabled><duration>250</duration>\
    <rate><timebase>25</timebase><ntsc>FALSE</ntsc></rate><start>100</start><end>150</end>\
    <in>10</in><out>60</out><alphatype>none</alphatype><file id='file-1'/>\
    <link><linkclipref>clipitem-2</linkclipref><mediatype>audio</mediatype>\
    <trackindex>1</trackindex><clipindex>1</clipindex></link></clipitem>";

#[test]
fn unindented_xml_of_the_largest_size_is_within_the_node_limit() {
    let document = xml::parse(CLIP).unwrap();
    let clip = document.root_element();
    let nodes: usize = clip
        .descendants()
        .map(|node| 1 + node.attributes().len())
        .sum();
    assert!((32 << 20) / CLIP.len() * nodes < NODES_MAX);
}

#[test]
fn xml_can_have_a_doctype() {
    for rest in [
        "",
        " []",
        " PUBLIC \"-//APPLE//DTD XMEML V5//EN\" \"xmeml.dtd\"",
        " [\n<!ENTITY % time \"CDATA\">\n<!ELEMENT xmeml ANY>\n<!ATTLIST xmeml a %time; #IMPLIED>\n]",
    ] {
        let text =
            format!("<?xml version=\"1.0\"?>\n<!DOCTYPE xmeml{rest}>\n<xmeml>{CLIP}</xmeml>\n");
        assert_eq!(parse(text).unwrap().cuts.len(), 1, "{rest}");
    }
}
