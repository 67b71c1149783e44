// The dialog that saves the chosen lines as a new cut list.

import { useId, useState, type FormEvent } from "react";
import type { ListWish } from "./api";
import { EXPORT_FORMATS, type ExportFormat } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { notify } from "../../ui/notify";
import { IMPORT as I } from "./strings";
import { AleFormatSelect, DEFAULT_ALE_FORMAT } from "../timeline-export/AleFormatSelect";
import { EXPORT } from "../timeline-export/dialogStrings";
import { FORMATS } from "../timeline-export/strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import { Select } from "../../ui/Select";
import type { OpenList } from "./lists";
import { saveTimeline, type Timeline } from "./make";
import type { Settings } from "./settings";

/** Lists of markers have no cuts. */
const LISTS = EXPORT_FORMATS.filter((format) => !format.endsWith("-markers"));

interface SaveDialogProps {
  list: OpenList;
  timeline: Timeline;
  settings: Settings;
  onSettings: (part: Partial<Settings>) => void;
  onClose: () => void;
}

export function SaveDialog({ list, timeline, settings, onSettings, onClose }: SaveDialogProps) {
  const fields = useId();
  const own = LISTS.find((format) => format === list.read?.format);
  const [format, setFormat] = useState<ExportFormat>(own ?? "edl");
  const [aleFormat, setAleFormat] = useState(DEFAULT_ALE_FORMAT);
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const { handles, media, folder } = settings;
  const save = async (event: FormEvent) => {
    event.preventDefault();
    setBusy(true);
    setProblem(null);
    const wish: ListWish = { format, media, media_folder: folder.trim() };
    if (format === "ale") wish.ale_video_format = aleFormat;
    try {
      const remarks = await saveTimeline(timeline, handles, wish);
      notify(`${I.saved(timeline.cuts.length)} ${remarks}`.trim());
      onClose();
    } catch (error) {
      setProblem(messageOf(error));
      setBusy(false);
    }
  };
  return (
    <Dialog title={I.saveTitle} onClose={onClose}>
      <p className="hint">
        {I.saveHint(timeline.cuts.length)} {I.cutsOnly}
      </p>
      <form className="cut-save" onSubmit={(event) => void save(event)}>
        <label htmlFor={`${fields}format`}>
          {I.format}
          <Select
            id={`${fields}format`}
            value={format}
            onChange={(event) => setFormat(event.currentTarget.value as ExportFormat)}
          >
            {LISTS.map((each) => (
              <option key={each} value={each}>
                {FORMATS[each].name} · {FORMATS[each].note}
              </option>
            ))}
          </Select>
        </label>
        {format === "ale" && (
          <label htmlFor={`${fields}ale`}>
            {EXPORT.aleFormat}
            <AleFormatSelect id={`${fields}ale`} value={aleFormat} onChange={setAleFormat} />
          </label>
        )}
        <label htmlFor={`${fields}media`}>
          {I.media}
          <Select
            id={`${fields}media`}
            value={media}
            onChange={(event) => onSettings({ media: event.currentTarget.value as Settings["media"] })}
          >
            <option value="originals">{I.originals}</option>
            <option value="proxies">{I.proxies}</option>
          </Select>
        </label>
        <label>
          {I.folder}
          <input
            className="text-field"
            value={folder}
            maxLength={1000}
            placeholder="/Volumes/SAN/{card}"
            spellCheck="false"
            autoComplete="off"
            aria-describedby={`${fields}hint`}
            onChange={(event) => onSettings({ folder: event.currentTarget.value })}
          />
        </label>
        <p className="hint" id={`${fields}hint`}>
          {I.folderHint}
        </p>
        {problem && (
          <p className="bad" role="alert">
            {problem}
          </p>
        )}
        <div className="dialog-actions">
          <button className="button" type="button" onClick={onClose}>
            {I.cancel}
          </button>
          <button className="button button-primary" type="submit" disabled={busy}>
            {busy ? I.saving : I.saveButton}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
