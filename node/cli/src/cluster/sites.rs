//! `reelmesh sites`: shows each site's link, its traffic and its backlog.

use api_types::Page;
use api_types::cluster::site::{Backlog, Site};
use clap::Subcommand;

use crate::client::Client;
use crate::progress::print_notice;
use crate::{Error, Shared, examples, table};

const HEAD: [&str; 11] = [
    "NAME",
    "LINK",
    "NODES",
    "RTT",
    "LIMIT",
    "SENDING",
    "RECEIVING",
    "TO SEND",
    "TO RECEIVE",
    "TIME LEFT",
    "WAITING TO SYNC",
];

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List sites with the state, bandwidth limit, traffic and backlog of their links.
    #[command(after_help = examples!("sites ls", "sites ls --json"))]
    Ls,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let Action::Ls = args.action.unwrap_or(Action::Ls);
    let page: Page<Site> = Client::new(shared)?.fetch("/sites", &[]).await?;
    table::print_list(shared, &page.items, "No sites.", HEAD, row);
    if !shared.json && page.items.len() > 1 {
        let paths: Vec<String> = page.items.iter().map(origin_path).collect();
        print_notice(&format!("Access to the origin: {}.", paths.join("; ")));
    }
    Ok(())
}

fn origin_path(site: &Site) -> String {
    let path = match site.origin_through.as_slice() {
        [] => format!("{} directly", site.name),
        nodes => format!("{} through {}", site.name, nodes.join(", ")),
    };
    table::printable(&path)
}

fn row(site: &Site) -> [String; HEAD.len()] {
    let link = match (site.is_local, site.reachable, site.unreachable_since) {
        (true, ..) => "local".to_owned(),
        (_, true, _) => "up".to_owned(),
        (_, _, Some(since)) => format!("down since {}", table::time(since)),
        (_, _, None) => "down".to_owned(),
    };
    let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
    [
        site.name.clone(),
        link,
        format!("{}/{}", site.nodes_online, site.nodes),
        or_dash(
            site.rtt_us
                .map(|us| format!("{}.{} ms", us / 1000, us % 1000 / 100)),
        ),
        site.limit_bytes_per_s
            .map_or_else(|| "unlimited".to_owned(), rate),
        rate(site.sent_bytes_per_s),
        rate(site.received_bytes_per_s),
        backlog(site.to_send),
        backlog(site.to_receive),
        or_dash(site.seconds_left.map(time_left)),
        site.waiting_to_sync.to_string(),
    ]
}

/// Formats a rate in the unit of `bandwidth` in the configuration file.
fn rate(bytes_per_s: u64) -> String {
    let tenths = bytes_per_s.saturating_add(6_250) / 12_500;
    format!("{}.{} Mbit/s", tenths / 10, tenths % 10)
}

fn backlog(backlog: Backlog) -> String {
    table::bytes(
        backlog
            .originals_bytes
            .saturating_add(backlog.renditions_bytes),
    )
}

fn time_left(seconds: u64) -> String {
    let minutes = seconds.div_ceil(60);
    match minutes {
        ..=1 => format!("{seconds} s"),
        2..60 => format!("{minutes} min"),
        _ => format!("{} h {} min", minutes / 60, minutes % 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_shows_the_link_in_the_units_of_the_configuration() {
        let site = Site {
            name: "lyon".to_owned(),
            is_local: false,
            nodes: 2,
            nodes_online: 1,
            reachable: true,
            unreachable_since: None,
            rtt_us: Some(24_350),
            time_zone: "UTC".to_owned(),
            limit_bytes_per_s: Some(2_500_000),
            sent_bytes_per_s: 2_487_000,
            received_bytes_per_s: 0,
            to_send: Backlog {
                originals_bytes: 9_000_000_000,
                renditions_bytes: 500_000_000,
            },
            to_receive: Backlog::default(),
            seconds_left: Some(3_800),
            waiting_to_sync: 3,
            origin_through: vec!["berlin-1".to_owned()],
        };
        assert_eq!(origin_path(&site), "lyon through berlin-1");
        assert_eq!(
            row(&site).join("|"),
            "lyon|up|1/2|24.3 ms|20.0 Mbit/s|19.9 Mbit/s|0.0 Mbit/s|9.50 GB|0 B|1 h 4 min|3"
        );
        let down = Site {
            reachable: false,
            unreachable_since: Some("2030-03-04T14:02:00Z".parse().unwrap()),
            ..site
        };
        let since = table::time(down.unreachable_since.unwrap());
        assert_eq!(row(&down)[1], format!("down since {since}"));
    }
}
