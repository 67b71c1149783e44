// The bar below a cut list: handles, and what is made of the chosen lines.

import { lazy, Suspense, useState } from "react";
import { useMe } from "../../access/api";
import { canUpload } from "../../access/projectRole";
import { useShown } from "../../app/shown";
import { notify } from "../../ui/notify";
import { IMPORT as I } from "./strings";
import { navigate } from "../../lib/router";
import { useChange } from "../../api/useChange";
import { STRINGOUTS } from "../stringouts/strings";
import type { OpenList } from "./lists";
import { makeChosen, makeStringout, readTimeline, type Making, type Timeline } from "./make";
import { PullButton } from "../pulls/PullButton";
import { Result } from "./Result";
import { SaveDialog } from "./SaveDialog";
import { parseHandles, useSettings } from "./settings";

const RenderFilesDialog = lazy(() => import("./RenderFilesDialog"));

export function Actions({ list, chosen }: { list: OpenList; chosen: number }) {
  const [settings, setSettings] = useSettings();
  /** What was typed, which may not be a number yet. */
  const [typed, setTyped] = useState(String(settings.handles));
  const [exported, setExported] = useState<Timeline | null>(null);
  const [isRendering, setRendering] = useState(false);
  const { making } = list;
  // An event doesn't name its project, so an editor of any project gets the buttons.
  const canCreate = canUpload(useMe().data);
  useShown("cut-bar");
  const { busy, run } = useChange("stringouts");
  const isOff = chosen === 0 || making !== null;
  const make = (files: Making["files"]) =>
    void makeChosen(list, { handles: settings.handles, files }).catch((error: Error) =>
      notify(error.message, { tone: "bad" }),
    );
  return (
    <section className="cut-bar" aria-label={I.bar}>
      <Result list={list} />
      <div className="cut-actions">
        <span className="cut-chosen numeric">{I.chosen(chosen)}</span>
        <label className="cut-handles" title={I.handlesHint}>
          {I.handles}
          <input
            className="text-field numeric"
            type="text"
            inputMode="numeric"
            maxLength={5}
            value={typed}
            aria-invalid={parseHandles(typed) === null}
            onChange={(event) => {
              const handles = parseHandles(event.currentTarget.value);
              setTyped(event.currentTarget.value);
              if (handles !== null) setSettings({ handles });
            }}
            onBlur={() => setTyped(String(settings.handles))}
          />
          {I.frames}
        </label>
        <span className="cut-space" />
        <button
          className="button"
          type="button"
          disabled={isOff}
          onClick={() => void run(async () => setExported(await readTimeline(list)))}
        >
          {I.save}
        </button>
        {canCreate && (
          <>
            <button
              className="button"
              type="button"
              disabled={isOff || busy}
              onClick={() => void run(async () => navigate(`/stringouts/${(await makeStringout(list)).id}`))}
            >
              {STRINGOUTS.createFromImport}
            </button>
            <button className="button" type="button" disabled={isOff} onClick={() => setRendering(true)}>
              {I.render}
            </button>
            <button className="button numeric" type="button" disabled={isOff} onClick={() => make(null)}>
              {making ? I.making(making.done, making.all) : I.make}
            </button>
          </>
        )}
        <PullButton list={list} handles={settings.handles} isOff={isOff} />
      </div>
      {isRendering && (
        <Suspense fallback={null}>
          <RenderFilesDialog
            list={list}
            handles={settings.handles}
            onRender={make}
            onClose={() => setRendering(false)}
          />
        </Suspense>
      )}
      {exported && (
        <SaveDialog
          list={list}
          timeline={exported}
          settings={settings}
          onSettings={setSettings}
          onClose={() => setExported(null)}
        />
      )}
    </section>
  );
}
