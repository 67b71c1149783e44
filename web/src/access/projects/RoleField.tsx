// Radio buttons for a role in a project. The form field is named `role`.

import { Choice, Choices } from "../../ui/Field";
import { LEVELS } from "../projectRole";
import { ACCESS, PROJECTS } from "../strings";

export function RoleField() {
  return (
    <Choices label={ACCESS.role}>
      {LEVELS.map((level) => (
        <Choice
          key={level}
          type="radio"
          name="role"
          value={level}
          label={PROJECTS.roles[level]}
          hint={PROJECTS.roleHints[level]}
          defaultChecked={level === "viewer"}
        />
      ))}
    </Choices>
  );
}
