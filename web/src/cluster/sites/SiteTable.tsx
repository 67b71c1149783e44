// Each site's link: its state, bandwidth limit, traffic and backlog.

import type { Site } from "../../api/types";
import { byteRate, bytes, span, timeOrDate } from "../../lib/format";
import { Chip } from "../../ui/StateChip";
import { roundTrip } from "../networkLinks";
import { NODES } from "../strings";
import { OUTAGE } from "./outageStrings";
import { SITES as S } from "./strings";

const COLUMNS = [
  "site",
  "state",
  "roundTrip",
  "limit",
  "traffic",
  "toSend",
  "toReceive",
  "timeLeft",
] as const;
const NONE = "–";

export function SiteTable({ sites, now }: { sites: readonly Site[]; now: number }) {
  // A single site can still have a limited link to the origin.
  if (sites.length < 2 && sites.every((site) => site.limit_bytes_per_s === null)) return null;
  return (
    <section className="links site-links" aria-labelledby="sites-title">
      <h2 id="sites-title">{S.title}</h2>
      <p className="hint">{S.hint}</p>
      {/* Focusable, so that the keyboard can scroll the table on a narrow screen. */}
      <div className="links-scroll" tabIndex={0}>
        <table>
          <thead>
            <tr>
              {COLUMNS.map((column) => (
                <th key={column} scope="col">
                  {S.columns[column]}
                </th>
              ))}
            </tr>
          </thead>
          <tbody className="numeric">
            {sites.map((site) => (
              <SiteRow key={site.name} site={site} now={now} />
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function SiteRow({ site, now }: { site: Site; now: number }) {
  const { reachable, unreachable_since: since, limit_bytes_per_s: limit } = site;
  return (
    <tr>
      <th scope="row">
        {site.name}
        <div className="hint">{NODES.upOf(site.nodes_online, site.nodes)}</div>
      </th>
      <td>
        <Chip tone={reachable ? "good" : "bad"} icon={reachable ? "check" : "alert"}>
          {site.is_local ? S.local : reachable ? NODES.connected : S.unreachable}
        </Chip>
        {since && <div className="hint">{S.since(timeOrDate(since, now))}</div>}
        {site.waiting_to_sync > 0 && <div className="hint">{OUTAGE.waiting(site.waiting_to_sync)}</div>}
      </td>
      <td>{site.rtt_us === null ? NONE : roundTrip(site.rtt_us)}</td>
      <td>{limit === null ? S.unlimited : byteRate(limit)}</td>
      <td>
        {reachable ? (
          <>
            <div>{S.sending(byteRate(site.sent_bytes_per_s))}</div>
            <div>{S.receiving(byteRate(site.received_bytes_per_s))}</div>
          </>
        ) : (
          NONE
        )}
      </td>
      <BacklogCell backlog={site.to_send} />
      <BacklogCell backlog={site.to_receive} />
      <td>{site.seconds_left === null ? NONE : span(site.seconds_left)}</td>
    </tr>
  );
}

function BacklogCell({ backlog: { originals_bytes, renditions_bytes } }: { backlog: Site["to_send"] }) {
  return (
    <td>
      {originals_bytes > 0 && <div>{S.originals(bytes(originals_bytes))}</div>}
      {renditions_bytes > 0 && <div>{S.renditions(bytes(renditions_bytes))}</div>}
      {originals_bytes + renditions_bytes === 0 && NONE}
    </td>
  );
}
