// Chooses the project for new uploads.

import { useLayoutEffect, useState } from "react";
import { useMe } from "../access/api";
import { Field } from "../ui/Field";
import { Select } from "../ui/Select";
import { uploadProjects, uploadTarget } from "./project";
import { UPLOAD } from "./strings";

export function ProjectPicker() {
  const projects = uploadProjects(useMe().data);
  const [chosen, setChosen] = useState(uploadTarget.project);
  // The default project has the lowest ID.
  const ids = projects.map(({ id }) => id).sort();
  const project = ids.find((id) => id === chosen) ?? ids[0];
  useLayoutEffect(() => {
    if (project) uploadTarget.project = project;
  }, [project]);
  if (projects.length < 2) return null;
  return (
    <Field label={UPLOAD.project}>
      <Select value={project} onChange={(event) => setChosen(event.target.value)}>
        {projects.map(({ id, name }) => (
          <option key={id} value={id}>
            {name}
          </option>
        ))}
      </Select>
    </Field>
  );
}
