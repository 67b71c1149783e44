// Asks for the value of a field to filter the library by.

import { Field } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { useFields } from "./api";
import { FIELDS as F } from "./strings";
import { SuggestingInput } from "./SuggestingInput";

interface FieldFilterDialogProps {
  name: string;
  /** The current filters, such as `shot=sh010`. */
  chosen: readonly string[];
  onChange: (fields: string[]) => void;
  onClose: () => void;
}

export function FieldFilterDialog({ name, chosen, onChange, onClose }: FieldFilterDialogProps) {
  const known = useFields(false).find((field) => field.name === name);
  const submit = async (form: FormData) => {
    const value = String(form.get("value")).trim();
    const others = chosen.filter((field) => !field.startsWith(`${name}=`));
    onChange(value ? [...others, `${name}=${value}`] : others);
  };
  return (
    <FormDialog title={F.filterBy} action={F.filter} refetch={[]} onSubmit={submit} onClose={onClose}>
      <Field label={known?.label ?? name}>
        <SuggestingInput name="value" suggestions={known?.values} maxLength={400} required />
      </Field>
    </FormDialog>
  );
}
