// The controls for comparing two versions, which videos and stills share.

import "./versions.css";
import { useState, type CSSProperties, type ReactNode } from "react";
import type { Video } from "../../api/types";
import { Icon } from "../../ui/Icon";
import { COMPARE as C, VERSIONS as V } from "./strings";
import { useVersions } from "./versions";

/** `view` and `style` position the other version. */
export function useCompareView() {
  const [view, setView] = useState<"side" | "wipe">("side");
  const [border, setBorder] = useState(50);
  return { view, setView, border, setBorder, style: { "--border": border / 100 } as CSSProperties };
}

interface CompareBarProps {
  here: Video;
  other: Video;
  layout: ReturnType<typeof useCompareView>;
  status: string;
  onChoose: (id: string | null) => void;
  /** Further controls. */
  children?: ReactNode;
}

export function CompareBar({ here, other, layout, status, onChoose, children }: CompareBarProps) {
  const { view, setView, border, setBorder } = layout;
  const versions = useVersions(here).data?.versions ?? [];
  return (
    <>
      {[here, other].map((video) => (
        <span key={video.id} className="compare-label" data-place={video === here ? "main" : view}>
          {video.version > 0 && <b>{V.short(video.version)}</b>} {video.filename}
        </span>
      ))}
      {view === "wipe" && (
        <input
          className="compare-border"
          type="range"
          min={0}
          max={100}
          value={border}
          aria-label={C.border}
          onChange={(event) => setBorder(Number(event.currentTarget.value))}
        />
      )}
      <section className="compare-bar surround" aria-label={C.title}>
        <fieldset className="compare-group" aria-label={C.view}>
          {(["side", "wipe"] as const).map((each) => (
            <button
              key={each}
              className="button button-small"
              type="button"
              aria-pressed={view === each}
              onClick={() => setView(each)}
            >
              {C[each]}
            </button>
          ))}
        </fieldset>
        {versions.length > 2 && (
          <select
            className="compare-choice"
            aria-label={V.label}
            value={other.id}
            onChange={(event) => onChoose(event.currentTarget.value)}
          >
            {versions.map(
              ({ video, filename }, index) =>
                video !== here.id && (
                  <option key={video} value={video}>
                    {V.short(index + 1)} – {filename}
                  </option>
                ),
            )}
          </select>
        )}
        {children}
        <span className="compare-frame hint numeric" data-testid="other-frame">
          {status}
        </span>
        <Close onClose={() => onChoose(null)} />
      </section>
    </>
  );
}

export function Close({ onClose }: { onClose: () => void }) {
  return (
    <button className="icon-button" type="button" aria-label={C.close} title={C.close} onClick={onClose}>
      <Icon name="cancel" />
    </button>
  );
}
