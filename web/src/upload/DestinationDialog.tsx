// Asks for the project of files that were dropped while none was open.

import { Field } from "../ui/Field";
import { FormDialog } from "../ui/dialogs/FormDialog";
import { Select } from "../ui/Select";
import { chooseProject } from "./ingest/run";
import { removeIngests, useIngests } from "./ingest/store";
import { UPLOAD } from "./strings";

export function DestinationDialog() {
  const asking = useIngests().find(({ phase }) => phase === "asking");
  if (!asking) return null;
  return (
    <FormDialog
      title={UPLOAD.chooseProject}
      action={UPLOAD.title}
      refetch={[]}
      onSubmit={async (fields) => chooseProject(String(fields.get("project")))}
      onClose={() => removeIngests(({ phase }) => phase === "asking")}
    >
      <Field label={UPLOAD.project}>
        <Select name="project">
          {asking.projects.map(({ id, name }) => (
            <option key={id} value={id}>
              {name}
            </option>
          ))}
        </Select>
      </Field>
    </FormDialog>
  );
}
