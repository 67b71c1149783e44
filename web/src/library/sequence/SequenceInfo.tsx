// The frames and settings of a sequence in the Info tab, with the source of each setting.

import { useRef, useState, type ReactNode } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { usePermissions } from "../../access/permissions";
import { changeVideo } from "../../api/events";
import type { Body, Sequence, SequenceSettings, Video } from "../../api/types";
import { useLutName } from "../../editing/luts/api";
import { frameRate } from "../../lib/format";
import { rangeText } from "../../playback/sequence/numbers";
import { saveSettings, useFrameStatus } from "./api";
import { SettingsForm } from "./SettingsForm";
import { COLOUR_SPACES, SEQUENCE as S, viewName } from "./strings";

/** Longer lists of frames are cut off. */
const LISTED_MAX = 30;

export function SequenceInfo({ video, sequence }: { video: Video; sequence: Sequence }) {
  const client = useQueryClient();
  const can = usePermissions([video.project]);
  const [isEditing, setEditing] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const facts = useFacts(video, sequence);
  const save = async (settings: SequenceSettings) => {
    const saved = await saveSettings(video.id, settings);
    // An event may already have brought a newer state than the response, so only the settings are taken.
    changeVideo(client, video.id, (old) => ({
      ...old,
      sequence: old.sequence && { ...old.sequence, settings },
    }));
    return saved;
  };
  return (
    <section className="facts sequence-facts" aria-label={S.title}>
      <h2>
        {S.title} {sequence.is_updating && <span className="hint">{S.updating}</span>}
      </h2>
      {video.status === "ready" && video.error && (
        <p className="bad" role="alert">
          {S.updateFailed} {video.error.message}
        </p>
      )}
      <dl className="numeric">
        {facts.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      {can.edit && (
        <button
          ref={button}
          className="button button-small"
          type="button"
          aria-expanded={isEditing}
          onClick={() => setEditing(!isEditing)}
        >
          {S.change}
        </button>
      )}
      {isEditing && (
        <SettingsForm
          saved={sequence.settings}
          layers={sequence.applied?.layers ?? null}
          hint={S.hint}
          save={save}
          onClose={() => {
            setEditing(false);
            button.current?.focus();
          }}
        />
      )}
    </section>
  );
}

function useFacts(
  video: Video,
  { pattern, folder, frames, files, applied }: Sequence,
): [string, ReactNode][] {
  const status = useFrameStatus(video.id);
  const lutName = useLutName(applied?.view.kind === "lut" ? applied.view.lut : null);
  const facts: [string, ReactNode][] = [[S.pattern, pattern]];
  if (folder) facts.push([S.folder, folder]);
  facts.push([S.frames, frames ? `${rangeText(frames)} · ${S.files(files)}` : S.files(files)]);
  if (status?.missing.length) facts.push([S.missing, shortList(status.missing, rangeText)]);
  if (status?.bad.length) facts.push([S.unreadable, shortList(status.bad, ({ number }) => String(number))]);
  if (!applied) return facts;
  const { view } = applied;
  if (video.frame_rate)
    facts.push([S.rate, sourced(`${frameRate(video.frame_rate)} fps`, applied.frame_rate_source)]);
  facts.push([S.colourSpace, sourced(COLOUR_SPACES[applied.colour_space], applied.colour_space_source)]);
  const viewText = view.kind === "lut" ? `LUT: ${lutName ?? "…"}` : viewName(view.kind);
  facts.push([S.view, sourced(viewText, applied.view_source)]);
  if (applied.layers.length > 1) {
    const layer = applied.layer || applied.layers[0] || S.defaultLayer;
    facts.push([S.layer, sourced(layer, applied.layer_source ?? "assumed")]);
  }
  return facts;
}

function sourced(value: string, source: Body<"SettingSource">) {
  return (
    <>
      {value} <span className={source === "assumed" ? "warn" : "hint"}>({S.sources[source]})</span>
    </>
  );
}

function shortList<Item>(items: readonly Item[], text: (item: Item) => string): string {
  return items.slice(0, LISTED_MAX).map(text).join(", ") + (items.length > LISTED_MAX ? ", …" : "");
}
