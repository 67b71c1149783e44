// Sets a string-out's frame rate and frame size.

import { useState } from "react";
import type { FrameRate, Stringout } from "../../api/types";
import { frameRate } from "../../lib/format";
import { Field } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Select } from "../../ui/Select";
import { changeStringout } from "./api";
import { STRINGOUTS as S } from "./strings";

const RATES: readonly FrameRate[] = [
  ...[24, 25, 30, 48, 50, 60].map((num) => ({ num, den: 1 })),
  ...[24_000, 30_000, 60_000].map((num) => ({ num, den: 1001 })),
];

export function FormatDialog({ stringout, onClose }: { stringout: Stringout; onClose: () => void }) {
  const rates = new Map([...RATES, stringout.frame_rate].map((rate) => [frameRate(rate), rate]));
  const [chosen, setChosen] = useState(frameRate(stringout.frame_rate));
  const save = (fields: FormData) =>
    changeStringout(stringout.id, {
      frame_rate: rates.get(chosen) ?? null,
      size: { width: Number(fields.get("width")), height: Number(fields.get("height")) },
    });
  return (
    <FormDialog title={S.format} action={S.save} refetch={["stringout"]} onSubmit={save} onClose={onClose}>
      <div className="stringout-fields">
        <Field label={S.frameRate}>
          <Select value={chosen} onChange={({ currentTarget }) => setChosen(currentTarget.value)}>
            {[...rates.keys()]
              .sort((a, b) => Number(a) - Number(b))
              .map((name) => (
                <option key={name}>{name}</option>
              ))}
          </Select>
        </Field>
        {(["width", "height"] as const).map((side) => (
          <Field key={side} label={S[side]}>
            <input
              className="text-field numeric"
              type="number"
              name={side}
              defaultValue={stringout.size[side]}
              min={16}
              max={4096}
              step={2}
              required
            />
          </Field>
        ))}
      </div>
      <p className="hint">{S.formatHint}</p>
    </FormDialog>
  );
}
