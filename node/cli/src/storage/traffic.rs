//! Prints the bytes that archiving or restoring reads and writes.

use protocol::usage::ArchiveTraffic;

use crate::progress::print_notice;
use crate::{Shared, table};

pub(super) fn print(shared: &Shared, traffic: Option<ArchiveTraffic>, destination: &str) {
    let Some(traffic) = traffic.filter(|traffic| traffic.read_bytes > 0 && !shared.json) else {
        return;
    };

    let written = table::bytes(traffic.written_bytes);
    let read = table::bytes(traffic.read_bytes);
    print_notice(&format!(
        "This writes {written} to {destination}, and reads up to {read} from archives. Cloud providers can charge for reads."
    ));
}
