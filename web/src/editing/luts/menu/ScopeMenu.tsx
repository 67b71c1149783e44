// The menu that asks for which clips a look counts.

import { useLayoutEffect, useRef } from "react";
import type { ChosenFor } from "../../../api/types";
import { useLookImpact } from "../api";
import { LUT_MENU } from "./strings";
import { focusChosen, Options, type MenuControls } from "../../../ui/menus/Menu";

interface ScopeMenuProps extends MenuControls {
  title: string;
  video: string;
  look: string;
  /** Whether the file names its camera. */
  hasCamera: boolean;
  /** For which the look counts already. */
  chosen: ChosenFor | null;
  nameOf: (scope: ChosenFor) => string;
  onChoose: (scope: ChosenFor) => void;
  onBack: () => void;
}

export function ScopeMenu({ title, video, look, hasCamera, chosen, nameOf, id, ...on }: ScopeMenuProps) {
  const menu = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => focusChosen(menu.current), []);
  const scopes: readonly ChosenFor[] = hasCamera ? ["video", "camera", "project"] : ["video", "project"];
  const impacts = {
    video: useLookImpact(video, look, "video"),
    camera: useLookImpact(video, look, hasCamera ? "camera" : null),
    project: useLookImpact(video, look, "project"),
  };
  return (
    <>
      <p className="menu-title">{title}</p>
      <div
        ref={menu}
        className="menu-items"
        role="menu"
        id={id}
        aria-label={title}
        aria-describedby={`${id}-hint`}
        onKeyDown={(event) => {
          if (event.key !== "ArrowLeft") return on.onKeyDown(event);
          event.stopPropagation();
          on.onBack();
        }}
      >
        <Options
          options={scopes.map((value) => ({ value, name: nameOf(value), note: impacts[value] }))}
          chosen={chosen}
          onChoose={(scope) => scope && on.onChoose(scope)}
        />
      </div>
      <p className="menu-hint hint" id={`${id}-hint`}>
        {LUT_MENU.sharedHint}
      </p>
    </>
  );
}
