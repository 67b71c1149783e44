// The rows of the export dialogs: the formats and options of the chosen NLE.

import "./export.css";
import { useId, useState, type ReactNode } from "react";
import type { ExportFormat } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { download } from "../../lib/download";
import { notify } from "../../ui/notify";
import { Select } from "../../ui/Select";
import { useSettings } from "../timeline-import/settings";
import { AleFormatSelect, DEFAULT_ALE_FORMAT } from "./AleFormatSelect";
import type { Exported, ExportParams } from "./api";
import { EXPORT } from "./dialogStrings";
import { NLES, OTHER_FORMATS, useNle } from "./nles";
import { FORMATS } from "./strings";

interface FormatRowsProps {
  /** The file name without its extension, if the response has none. */
  stem: string;
  disabled: boolean;
  request: (format: ExportFormat, params: ExportParams) => Promise<Exported>;
  onDone: () => void;
  onError: (message: string) => void;
}

export function FormatRows({ stem, disabled, request, onDone, onError }: FormatRowsProps) {
  const [aleFormat, setAleFormat] = useState(DEFAULT_ALE_FORMAT);
  const [longReels, setLongReels] = useState("true");
  const [media, setMedia] = useState("originals");
  // The folder depends on the workstation, so the browser remembers it for every export dialog.
  const [{ folder }, changeSettings] = useSettings();
  const hint = useId();
  const [nle, setNle] = useNle();
  const formats = NLES.get(nle) ?? OTHER_FORMATS;

  const exportAs = async (format: ExportFormat) => {
    try {
      const params: ExportParams = { media };
      if (folder.trim()) params.media_folder = folder.trim();
      if (format === "ale") params.ale_video_format = aleFormat;
      if (format === "edl" && longReels === "false") params.long_reels = longReels;

      const { name, blob, remarks } = await request(format, params);
      download(blob, name ?? `${stem}.${format}`);
      if (remarks) notify(remarks);
      onDone();
    } catch (cause) {
      onError(messageOf(cause));
    }
  };
  const button = (format: ExportFormat) => (
    <button
      key={format}
      className="button button-small"
      type="button"
      disabled={disabled}
      onClick={() => void exportAs(format)}
    >
      {FORMATS[format].name}
    </button>
  );
  return (
    <>
      <ExportRow name={EXPORT.software}>
        <Select
          aria-label={EXPORT.software}
          value={nle}
          onChange={(event) => setNle(event.currentTarget.value)}
        >
          {[...NLES.keys()].map((name) => (
            <option key={name}>{name}</option>
          ))}
          <option value="">{EXPORT.others}</option>
        </Select>
      </ExportRow>
      <ExportRow name={EXPORT.folder}>
        <input
          className="text-field"
          value={folder}
          maxLength={1000}
          placeholder="/Volumes/SAN/{card}"
          spellCheck="false"
          autoComplete="off"
          aria-label={EXPORT.folder}
          aria-describedby={hint}
          onChange={(event) => changeSettings({ folder: event.currentTarget.value })}
        />
        <span className="hint" id={hint}>
          {EXPORT.folderHint}
        </span>
      </ExportRow>
      <ExportRow name={nle || EXPORT.others}>{formats.map(button)}</ExportRow>
      <details className="export-options">
        <summary>{EXPORT.options}</summary>
        <ExportRow name={EXPORT.linkTo}>
          <Select
            aria-label={EXPORT.linkTo}
            value={media}
            onChange={(event) => setMedia(event.currentTarget.value)}
          >
            <option value="originals">{EXPORT.originals}</option>
            <option value="proxies">{EXPORT.proxies}</option>
          </Select>
        </ExportRow>
        {formats.includes("ale") && (
          <ExportRow name={EXPORT.aleFormat}>
            <AleFormatSelect value={aleFormat} onChange={setAleFormat} />
          </ExportRow>
        )}
        {formats.includes("edl") && (
          <ExportRow name={EXPORT.reels}>
            <Select
              aria-label={EXPORT.reels}
              value={longReels}
              onChange={(event) => setLongReels(event.currentTarget.value)}
            >
              <option value="false">{EXPORT.shortReels}</option>
              <option value="true">{EXPORT.longReels}</option>
            </Select>
          </ExportRow>
        )}
      </details>
    </>
  );
}

export function ExportRow({ name, children }: { name: string; children: ReactNode }) {
  return (
    <fieldset className="export-row" aria-label={name}>
      <span>{name}</span>
      <span>{children}</span>
    </fieldset>
  );
}
