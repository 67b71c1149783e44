// A rule: what it concerns, what has come of it, and what can be done with it.

import { useId } from "react";
import { useMe } from "../../access/api";
import { changeRule, deleteRule } from "./api";
import type { ProxyRule } from "../../api/types";
import { useChange } from "../../api/useChange";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { ACCESS } from "../../access/strings";
import { presetName } from "../edit-proxies/strings";
import { PROXY_RULES as R } from "./strings";
import { SHELL } from "../../app/strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { inOrder, nameOfFilter, valueOfFilter } from "./filter";
import { usePlaceNames } from "./usePlaceNames";

export function RuleBox({ rule, onEdit }: { rule: ProxyRule; onEdit: () => void }) {
  const { id, name, filter, preset, priority, is_on, videos, ready, waiting, failed, problem } = rule;
  const title = useId();
  const { run } = useChange("rules");
  const places = usePlaceNames();
  const project = useMe().data?.projects.find((one) => one.id === rule.project);
  const which = inOrder(filter).map(
    ([name, value]) => `${nameOfFilter(name)} ${valueOfFilter(name, value, places)}`,
  );
  const counts = [
    R.videos(videos),
    R.ready(ready),
    waiting > 0 && R.waiting(waiting),
    failed > 0 && R.failed(failed),
  ];
  const remove = () =>
    deleteWithUndo({
      ids: [id],
      send: deleteRule,
      text: R.removed(name),
      undo: SHELL.undo,
      failed: R.removeFailed,
    });
  return (
    <section className="team-box" aria-labelledby={title}>
      <div className="team-project">
        <h2 id={title}>{name}</h2>
        <span className="hint">{project?.name ?? R.allProjects}</span>
        {priority !== "low" && <span className="hint">{R.priority[priority]}</span>}
        {!is_on && <span className="hint">{R.off}</span>}
        <ActionMenu
          label={R.actions(name)}
          text=""
          icon="dots"
          down
          items={[
            { key: "edit", name: R.edit, run: onEdit },
            is_on
              ? { key: "turn", name: R.turnOff, run: () => void run(() => changeRule(id, { is_on: false })) }
              : {
                  key: "turn",
                  name: R.turnOn,
                  note: R.turnOnNote,
                  run: () => void run(() => changeRule(id, { is_on: true })),
                },
            { key: "remove", name: ACCESS.remove, note: R.removeNote, run: remove },
          ]}
        />
      </div>
      <p>{R.makes(which.length > 0 ? which.join(" · ") : R.anything, presetName(preset))}</p>
      {problem && <p className="bad">{problem}</p>}
      <p className="hint numeric">{counts.filter(Boolean).join(" · ")}</p>
    </section>
  );
}
