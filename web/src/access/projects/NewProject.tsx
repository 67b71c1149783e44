// The dialog that creates a project.

import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Field } from "../../ui/Field";
import { createProject } from "../settingsApi";
import { ACCESS, PROJECTS as P } from "../strings";

export function NewProject({
  onCreated,
  onClose,
}: {
  onCreated?: (id: string) => void;
  onClose: () => void;
}) {
  const create = async (fields: FormData) => {
    const { id } = await createProject(String(fields.get("name")).trim());
    onCreated?.(id);
  };
  return (
    <FormDialog
      title={P.add}
      action={P.create}
      refetch={["projects", "me"]}
      onSubmit={create}
      onClose={onClose}
    >
      <Field label={ACCESS.name}>
        <input className="text-field" name="name" maxLength={100} autoComplete="off" required />
      </Field>
    </FormDialog>
  );
}
