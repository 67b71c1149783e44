// The field that chooses the format of a subclip's file or a pull.

import type { ComponentProps } from "react";
import type { OutputChoice } from "../../api/types";
import { Select } from "../../ui/Select";
import { usePresets } from "../edit-proxies/api";
import { mastersOf } from "../edit-proxies/presets";
import { PROXIES } from "../edit-proxies/strings";
import { usePresetLabel } from "../edit-proxies/usePresetLabel";
import { keyOf, type FormatKey } from "./choice";
import { OUTPUT } from "./strings";

interface FormatSelectProps extends Omit<ComponentProps<"select">, "value" | "onChange"> {
  choices: readonly OutputChoice[];
  value: FormatKey;
  onChange: (key: FormatKey) => void;
}

export function FormatSelect({ choices, onChange, ...select }: FormatSelectProps) {
  const presetLabel = usePresetLabel();
  const masters = mastersOf(usePresets().data?.items ?? []).flatMap(({ name }) =>
    choices.filter(({ preset }) => preset === name),
  );
  const proxies = choices.filter((choice) => choice.preset && !masters.includes(choice));
  // What these give depends on the source.
  const advanced = choices.filter((choice) => ["smart", "instant"].includes(keyOf(choice)));
  const option = (choice: OutputChoice) => (
    <option key={keyOf(choice)} value={keyOf(choice)} disabled={Boolean(choice.unavailable)}>
      {choice.preset ? presetLabel(choice.preset) : choice.mode ? OUTPUT.modes[choice.mode] : OUTPUT.original}
    </option>
  );
  return (
    <Select {...select} onChange={(event) => onChange(event.currentTarget.value as FormatKey)}>
      {choices.filter((choice) => !choice.preset && !advanced.includes(choice)).map(option)}
      {masters.length > 0 && <optgroup label={PROXIES.masters}>{masters.map(option)}</optgroup>}
      {proxies.length > 0 && <optgroup label={PROXIES.title}>{proxies.map(option)}</optgroup>}
      {advanced.length > 0 && <optgroup label={OUTPUT.advanced}>{advanced.map(option)}</optgroup>}
    </Select>
  );
}
