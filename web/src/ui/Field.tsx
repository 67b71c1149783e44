// Form fields with their labels and hints.

import "./styles/form.css";
import { cloneElement, useId, type ComponentProps, type ReactElement, type ReactNode } from "react";

interface FieldProps {
  label: string;
  hint?: string;
  /** One input or `Select`. */
  children: ReactElement<{ id?: string; "aria-describedby"?: string | undefined }>;
}

export function Field({ label, hint, children }: FieldProps) {
  const id = useId();
  return (
    <div className="form-field">
      <label htmlFor={id}>{label}</label>
      {cloneElement(children, { id, "aria-describedby": hint && `${id}-hint` })}
      {hint && (
        <p className="hint" id={`${id}-hint`}>
          {hint}
        </p>
      )}
    </div>
  );
}

/** A checkbox, or a radio button with `type="radio"`. */
export function Choice({
  label,
  hint,
  ...input
}: { label: string; hint?: string } & ComponentProps<"input">) {
  return (
    <label className="form-choice">
      <input type="checkbox" {...input} />
      <span>
        {label}
        {hint && <span className="hint"> {hint}</span>}
      </span>
    </label>
  );
}

export function Choices({ label, children }: { label: string; children: ReactNode }) {
  return (
    <fieldset className="form-choices">
      <legend>{label}</legend>
      {children}
    </fieldset>
  );
}
