// A text input that suggests known names or values of fields.

import { useId, type ComponentProps } from "react";

type SuggestingInputProps = ComponentProps<"input"> & { suggestions: readonly string[] | undefined };

export function SuggestingInput({ suggestions = [], ...input }: SuggestingInputProps) {
  const id = useId();
  return (
    <>
      <input className="text-field" list={id} autoComplete="off" spellCheck="false" {...input} />
      <datalist id={id}>
        {suggestions.map((value) => (
          <option key={value} value={value} />
        ))}
      </datalist>
    </>
  );
}
