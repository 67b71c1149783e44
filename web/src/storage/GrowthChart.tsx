// A chart of the used space on the nodes and in archives over time.

import { bytes, dayText } from "../lib/format";
import type { StorageReport } from "./api";
import { linePoints } from "./figures";
import { STORAGE as S } from "./strings";

type Sample = StorageReport["history"][number];

export function GrowthChart({ history }: Pick<StorageReport, "history">) {
  const [first, last] = [history[0], history.at(-1)];
  if (!first || !last || dayText(first.at) === dayText(last.at))
    return <p className="data-empty">{S.noHistory}</p>;
  const line = (key: "nodes" | "archives", sizes: (sample: Sample) => number[]) => {
    const size = (sample: Sample) => sizes(sample).reduce((sum, part) => sum + part, 0);
    const samples = history.map((sample) => [Date.parse(sample.at), size(sample)] as const);
    return { key, samples, text: S.change(S[key], bytes(size(first)), bytes(size(last))) };
  };
  const lines = [
    line("nodes", (sample) => Object.values(sample.node_used_bytes)),
    line("archives", (sample) => [sample.total.archived_bytes]),
  ].filter(({ samples }) => samples.some(([, size]) => size > 0));
  const top = Math.max(0, ...lines.flatMap(({ samples }) => samples.map(([, size]) => size)));
  return (
    <figure className="storage-chart numeric">
      <span className="hint">{bytes(top)}</span>
      <svg viewBox="0 0 1000 100" preserveAspectRatio="none" aria-hidden="true">
        {lines.map(({ key, samples }) => (
          <polyline key={key} data-line={key} points={linePoints(samples, top)} />
        ))}
      </svg>
      <div className="storage-axis hint">
        <span>{dayText(first.at)}</span>
        <span>{dayText(last.at)}</span>
      </div>
      <figcaption className="storage-row">
        {lines.map(({ key, text }) => (
          <span key={key} data-line={key}>
            {text}
          </span>
        ))}
      </figcaption>
    </figure>
  );
}
