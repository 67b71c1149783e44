// The menu that adds a filter. It stays mounted after it closes, for its dialogs.

import "../tags/labels.css";
import { useState } from "react";
import { grouped } from "../../lib/format";
import { Dialog } from "../../ui/dialogs/Dialog";
import { NestedMenu, type MenuEntry } from "../actions/NestedMenu";
import type { Anchor } from "../actions/position";
import { useBins } from "../bins/useBins";
import { useFields } from "../fields/api";
import { FieldFilterDialog } from "../fields/FieldFilterDialog";
import { useFacets } from "../tags/queries";
import { LABELS } from "../tags/strings";
import { filterChoices } from "./choices";
import { FILTERS as F } from "./strings";
import type { View } from "./viewUrl";

interface FilterMenuProps {
  view: View;
  /** `null` while the menu is closed. */
  anchor: Anchor | null;
  onChange: (part: Partial<View>) => void;
  onClose: () => void;
}

export default function FilterMenu({ view, anchor, onChange, onClose }: FilterMenuProps) {
  const [hasDates, setHasDates] = useState(false);
  const fields = useFields(anchor !== null);
  const [field, setField] = useState<string | null>(null);
  const choices = filterChoices(view, useFacets().data ?? {}, useBins().all);
  const items: MenuEntry[] = choices.map(([name, icon, values]) => ({
    key: name,
    name,
    icon,
    items: values.map(([name, part, videos]) => ({
      key: JSON.stringify(part),
      name,
      ...(videos !== undefined && { note: grouped(videos) }),
      run: () => onChange(part),
    })),
  }));
  if (fields.length > 0) {
    const names = fields.map(({ name, label }) => ({
      key: name,
      name: `${label ?? name}…`,
      run: () => setField(name),
    }));
    items.push({ key: "field", name: F.field, icon: "list", items: names });
  }
  items.push({ key: "dates", name: `${F.dates}…`, icon: "clock", run: () => setHasDates(true) });
  const days = [
    ["shot", F.shot],
    ["from", F.from],
    ["to", F.until],
  ] as const;
  return (
    <>
      {anchor && <NestedMenu label={F.label} anchor={anchor} items={items} onClose={onClose} />}
      {field !== null && (
        <FieldFilterDialog
          name={field}
          chosen={view.fields}
          onChange={(fields) => onChange({ fields })}
          onClose={() => setField(null)}
        />
      )}
      {hasDates && (
        <Dialog title={F.dates} onClose={() => setHasDates(false)}>
          {days.map(([day, label]) => (
            <label key={day} className="day">
              <span>{label}</span>
              <input
                type="date"
                // Uncontrolled: a date that is being typed is not valid yet.
                defaultValue={view[day] ?? ""}
                onChange={(event) => onChange({ [day]: event.target.value || null })}
              />
            </label>
          ))}
          <div className="dialog-actions">
            <button className="button" type="button" onClick={() => setHasDates(false)}>
              {LABELS.done}
            </button>
          </div>
        </Dialog>
      )}
    </>
  );
}
