// The dialogs that invite a user to a project, and show the invitation link.

import { useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import type { AccessLevel, Invitation } from "../../api/types";
import { SHELL } from "../../app/strings";
import { withBase } from "../../lib/basePath";
import { isLoopback } from "../../review/links/loopback";
import { REVIEW_LINKS } from "../../review/links/strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import { Choice, Field } from "../../ui/Field";
import { DialogActions, FormDialog } from "../../ui/dialogs/FormDialog";
import { Select } from "../../ui/Select";
import { Snippet } from "../../ui/Snippet";
import { useMe } from "../api";
import { RoleField } from "../projects/RoleField";
import { invitePerson, setMember } from "../settingsApi";
import { ACCESS, PROJECTS, USERS as U } from "../strings";
import { displayName } from "./displayName";

export interface Invited {
  invitation: Invitation;
  membership?: Membership;
}

interface Membership {
  project: { id: string; name: string };
  level: AccessLevel;
  /** Why adding the user to the project failed. */
  problem?: string;
}

/** Never rejects: the invitation exists by now, and its link must be shown either way. */
function addToProject({ person }: Invitation, { project, level }: Membership): Promise<Membership> {
  return setMember(project.id, person.id, level).then(
    () => ({ project, level }),
    (error: Error) => ({ project, level, problem: error.message }),
  );
}

export function InviteDialog({
  initialProject = "",
  onInvited,
  onClose,
}: {
  initialProject?: string | undefined;
  onInvited: (invited: Invited) => void;
  onClose: () => void;
}) {
  const projects = useMe().data?.projects.filter(({ level }) => level === "manager") ?? [];
  const [projectId, setProjectId] = useState(initialProject);
  const project = projects.find(({ id }) => id === projectId);
  const invite = async (fields: FormData) => {
    const invitation = await invitePerson({
      name: String(fields.get("name")).trim(),
      full_name: String(fields.get("full_name")).trim(),
      is_admin: fields.has("admin"),
    });
    const level = fields.get("role") as AccessLevel;
    onInvited({
      invitation,
      ...(project && { membership: await addToProject(invitation, { project, level }) }),
    });
  };
  return (
    <FormDialog
      title={U.invite}
      action={U.add}
      refetch={["people", "projects"]}
      onSubmit={invite}
      onClose={onClose}
    >
      <Field label={U.nameHint}>
        <input className="text-field" name="name" maxLength={100} autoComplete="off" required />
      </Field>
      <Field label={ACCESS.fullName}>
        <input className="text-field" name="full_name" maxLength={100} autoComplete="off" />
      </Field>
      <Field label={ACCESS.project} hint={U.hint}>
        <Select value={projectId} onChange={(event) => setProjectId(event.currentTarget.value)}>
          <option value="">{U.noProject}</option>
          {projects.map(({ id, name }) => (
            <option key={id} value={id}>
              {name}
            </option>
          ))}
        </Select>
      </Field>
      {project && <RoleField />}
      <Choice name="admin" label={U.admin} hint={U.adminHint} />
    </FormDialog>
  );
}

export function LinkDialog({ invited, onClose }: { invited: Invited; onClose: () => void }) {
  const linkHint = useMe().data?.passwords_disabled ? U.ssoLinkHint : U.linkHint;
  const { invitation } = invited;
  const { person, is_mailed, path } = invitation;
  const client = useQueryClient();
  const [membership, setMembership] = useState(invited.membership);
  const retry = async (failed: Membership) => {
    setMembership(await addToProject(invitation, failed));
    void client.invalidateQueries({ queryKey: ["projects"] });
  };
  return (
    <Dialog title={(is_mailed ? U.mailed : U.link)(person.name)} onClose={onClose}>
      <p className="hint">{is_mailed ? U.mailedHint : linkHint}</p>
      <Snippet text={location.origin + withBase(path)} />
      {!is_mailed && isLoopback(location.origin) && <p className="warn">{REVIEW_LINKS.loopback}</p>}
      {membership && (
        <p className={membership.problem ? "bad" : "hint"} role="alert">
          {membership.problem
            ? `${U.notAdded(displayName(person), membership.project.name)} ${membership.problem}`
            : U.added(displayName(person), membership.project.name, PROJECTS.roles[membership.level])}
        </p>
      )}
      <DialogActions close={ACCESS.done} onClose={onClose}>
        {membership?.problem && (
          <button className="button button-primary" type="button" onClick={() => void retry(membership)}>
            {SHELL.tryAgain}
          </button>
        )}
      </DialogActions>
    </Dialog>
  );
}
