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
  const project = (projects.find(({ id }) => id === chosen) ?? projects[0])?.id;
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
