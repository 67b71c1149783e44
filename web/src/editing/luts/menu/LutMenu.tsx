// The menu of looks. Who may edit chooses for everybody, and sees a look before saying for which clips it counts.

import { useQueryClient } from "@tanstack/react-query";
import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { useMe } from "../../../access/api";
import { addLut, chooseLook, cubeUrl, useLookImpact, useLuts } from "../api";
import type { ChosenFor } from "../../../api/types";
import { messageOf } from "../../../lib/errors";
import { notify } from "../../../ui/notify";
import { LUT_MENU } from "./strings";
import { LUTS } from "../strings";
import { Icon } from "../../../ui/Icon";
import { focusChosen, Options, type MenuControls } from "../../../ui/menus/Menu";
import { CURVES, isCurve, OFF, type Footage } from "../selection";
import { partsOf } from "../graded";
import { ScopeMenu } from "./ScopeMenu";
import type { Look } from "../useLook";

interface LookMenuProps extends MenuControls {
  look: Look;
  footage: Footage;
}

const complain = (error: unknown) => notify(messageOf(error), { tone: "bad" });

export function LookMenu({ look, footage, ...controls }: LookMenuProps) {
  const { close, id, onKeyDown } = controls;
  const { own, mayEdit, preview } = look;
  const client = useQueryClient();
  const me = useMe().data;
  const luts = useLuts(true);
  /** Seen by the user only, until it is said for which clips it counts. */
  const [picked, setPicked] = useState<string | null>(null);
  const menu = useRef<HTMLDivElement>(null);
  const upload = useRef<HTMLInputElement>(null);
  const isSent = useRef(false);
  const latestPreview = useRef(preview);
  useEffect(() => () => (isSent.current ? undefined : latestPreview.current(null)), []);
  // The other menu had it.
  useLayoutEffect(() => {
    if (picked === null) focusChosen(menu.current);
  }, [picked]);

  const everybodys = footage.look?.look ?? OFF;
  const chosenFor = footage.look?.chosen_for ?? null;
  const resetImpact = useLookImpact(footage.id, null, mayEdit ? chosenFor : null);
  const nameOf = (value: string) => {
    if (value === OFF) return LUT_MENU.off;
    if (isCurve(value)) return CURVES[value];
    return luts.data?.find(({ blake3 }) => blake3 === value)?.name ?? LUTS.unnamed;
  };
  const clipsOf = (scope: ChosenFor) => {
    if (scope === "video") return LUT_MENU.video;
    if (scope === "camera") return LUT_MENU.camera(footage.camera ?? "");
    return LUT_MENU.project(me?.projects.find((project) => project.id === footage.project)?.name ?? "");
  };

  const pick = (value: string) => {
    if (mayEdit) {
      preview(value);
      return setPicked(value);
    }
    look.chooseOwn(value === everybodys ? null : value);
    close();
  };
  const send = async (value: string | null, scope: ChosenFor) => {
    isSent.current = true;
    close();
    try {
      const counts = await chooseLook(client, footage.id, value, scope);
      if (value !== null && counts?.chosen_for && counts.chosen_for !== scope)
        notify(LUT_MENU.narrower(clipsOf(counts.chosen_for)));
    } catch (error) {
      complain(error);
    }
    // The page hears of the new look a task later.
    setTimeout(() => preview(null));
  };
  const add = async (file: File) => {
    try {
      const { blake3 } = await addLut(file);
      await luts.refetch();
      // Unless the menu was closed in the meantime.
      if (upload.current) pick(blake3);
    } catch (error) {
      complain(error);
    }
  };

  if (picked !== null)
    return (
      <ScopeMenu
        {...controls}
        title={picked === OFF ? LUT_MENU.turnOffFor : LUT_MENU.applyTo(nameOf(picked))}
        video={footage.id}
        look={picked}
        hasCamera={footage.camera !== null}
        chosen={picked === everybodys ? chosenFor : null}
        nameOf={clipsOf}
        onChoose={(scope) => void send(picked, scope)}
        onBack={() => {
          preview(null);
          setPicked(null);
        }}
      />
    );

  const reason = () => {
    if (own !== null || !mayEdit) return LUT_MENU.own;
    if (chosenFor) return LUT_MENU.appliesTo(clipsOf(chosenFor));
    return everybodys === OFF ? LUT_MENU.notSet : LUT_MENU.detected;
  };
  const [shownLut] = partsOf(look.look ?? OFF);
  const choices = [OFF, ...(luts.data ?? []).map(({ blake3 }) => blake3), ...Object.keys(CURVES)];
  return (
    <>
      <div
        ref={menu}
        className="menu-parts"
        role="menu"
        id={id}
        aria-label={LUTS.label}
        aria-describedby={`${id}-hint`}
        onKeyDown={onKeyDown}
      >
        <div className="menu-items">
          <Options
            options={choices.map((value) => ({
              value,
              name: nameOf(value),
              ...(own !== null && value === everybodys ? { note: LUT_MENU.teamDefault } : {}),
            }))}
            chosen={own ?? everybodys}
            onChoose={pick}
          />
        </div>
        {mayEdit && chosenFor && (
          <button
            className="menu-action"
            type="button"
            role="menuitem"
            tabIndex={-1}
            onClick={() => void send(null, chosenFor)}
          >
            <Icon name="cancel" />
            {LUT_MENU.reset}
            {resetImpact && <span className="hint">{resetImpact}</span>}
          </button>
        )}
        {shownLut !== OFF && (
          <a
            className="menu-action"
            role="menuitem"
            tabIndex={-1}
            href={cubeUrl(shownLut, look.footage?.source_colour?.full_range)}
            download
            onClick={close}
          >
            <Icon name="download" />
            {LUT_MENU.cube}
          </a>
        )}
        {mayEdit && (
          <button
            className="menu-action"
            type="button"
            role="menuitem"
            tabIndex={-1}
            onClick={() => upload.current?.click()}
          >
            <Icon name="plus" />
            {LUT_MENU.add}
          </button>
        )}
      </div>
      <input
        ref={upload}
        type="file"
        accept=".cube"
        hidden
        aria-hidden="true"
        onChange={({ currentTarget }) => {
          const file = currentTarget.files?.[0];
          currentTarget.value = "";
          if (file) void add(file);
        }}
      />
      <p className="menu-hint hint" id={`${id}-hint`}>
        {look.problem ? LUT_MENU.problems[look.problem] : `${reason()} ${LUT_MENU.originals}`}
        {footage.look?.grade && ` ${LUT_MENU.grade}`}
      </p>
    </>
  );
}
