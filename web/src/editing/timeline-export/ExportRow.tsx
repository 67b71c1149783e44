// The rows of the export dialogs: the formats, grouped by NLE.

import "./export.css";
import { useState, type ReactNode } from "react";
import type { ExportFormat } from "../../api/types";
import { download } from "../../lib/download";
import { notify } from "../../ui/notify";
import { AleFormatSelect, DEFAULT_ALE_FORMAT } from "./AleFormatSelect";
import type { Exported, ExportParams } from "./api";
import { EXPORT } from "./dialogStrings";
import { FORMATS } from "./strings";

/** Each NLE with its formats for clips, and that for markers only. */
const NLES: readonly (readonly [name: string, ...formats: ExportFormat[]])[] = [
  ["DaVinci Resolve", "fcpxml-resolve", "resolve-markers"],
  ["Premiere Pro", "fcp7xml", "premiere-markers"],
  ["Media Composer", "edl", "ale", "avid-markers"],
  ["Final Cut Pro", "fcpxml"],
];
const OTHERS: readonly ExportFormat[] = ["edl", "otio", "csv"];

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
  const exportAs = async (format: ExportFormat) => {
    try {
      const params: ExportParams = format === "ale" ? { ale_video_format: aleFormat } : {};
      const { name, blob, remarks } = await request(format, params);
      download(blob, name ?? `${stem}.${format}`);
      if (remarks) notify(remarks);
      onDone();
    } catch (cause) {
      onError(cause instanceof Error ? cause.message : String(cause));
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
      {NLES.map(([name, ...formats]) => (
        <ExportRow key={name} name={name}>
          {formats.map(button)}
        </ExportRow>
      ))}
      <ExportRow name={EXPORT.others}>{OTHERS.map(button)}</ExportRow>
      <ExportRow name={EXPORT.aleFormat}>
        <AleFormatSelect value={aleFormat} onChange={setAleFormat} />
      </ExportRow>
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
