// The people who sign in, links for new ones, and groups.

import { useState, type FormEvent } from "react";
import { changePerson, invitePerson, newLink, usePeople } from "../api";
import type { Invitation, Person } from "../../api/types";
import { Snippet } from "../../ui/Snippet";
import { ACCESS, USERS as P } from "../strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { Groups } from "./Groups";
import { LoadFailed } from "../../ui/LoadFailed";
import { Team } from "../Team";
import { useChange } from "../../api/useChange";
import { withBase } from "../../lib/basePath";

export default function People() {
  const people = usePeople();
  const [invitation, setInvitation] = useState<Invitation | null>(null);
  return (
    <Team title={ACCESS.users}>
      <Invite onInvited={setInvitation} />
      {invitation && (
        <div className="team-box team-link" role="status">
          <h2>{(invitation.is_mailed ? P.mailed : P.link)(invitation.person.name)}</h2>
          <p className="hint">{invitation.is_mailed ? P.mailedHint : P.linkHint}</p>
          <Snippet text={location.origin + withBase(invitation.path)} />
        </div>
      )}
      <LoadFailed query={people} />
      {people.data && (
        <>
          <ul className="team-rows team-box">
            {people.data.items.map((person) => (
              <Row key={person.id} person={person} onInvited={setInvitation} />
            ))}
          </ul>
          <Groups people={people.data.items} />
        </>
      )}
    </Team>
  );
}

interface InviteProps {
  onInvited: (invitation: Invitation) => void;
}

function Invite({ onInvited }: InviteProps) {
  const { busy, run } = useChange("people");
  const submit = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = event.currentTarget;
    const fields = new FormData(form);
    const invitation = await run(() =>
      invitePerson({
        name: String(fields.get("name")).trim(),
        full_name: String(fields.get("full_name")).trim(),
        is_admin: fields.has("admin"),
      }),
    );
    if (!invitation) return;
    onInvited(invitation);
    form.reset();
  };
  return (
    <form className="team-box team-form team-form-row" onSubmit={(event) => void submit(event)}>
      <label>
        {P.nameHint}
        <input className="text-field" name="name" maxLength={100} autoComplete="off" required />
      </label>
      <label>
        {ACCESS.fullName}
        <input className="text-field" name="full_name" maxLength={100} autoComplete="off" />
      </label>
      <label className="team-check" title={P.adminHint}>
        <input type="checkbox" name="admin" />
        {P.admin}
      </label>
      <button className="button button-primary" type="submit" disabled={busy}>
        {P.add}
      </button>
    </form>
  );
}

function Row({ person, onInvited }: { person: Person } & InviteProps) {
  const { run } = useChange("people");
  const change = (part: { is_admin?: boolean; is_disabled?: boolean }) => () =>
    void run(() => changePerson(person.id, part));
  const link = async () => {
    const invitation = await run(() => newLink(person.id));
    if (invitation) onInvited(invitation);
  };
  const states = [
    person.is_admin && P.admin,
    person.is_disabled && P.disabled,
    person.is_invited && !person.is_disabled && P.invited,
  ].filter(Boolean);
  return (
    <li>
      <span className="team-name">
        {person.full_name || person.name}
        {person.full_name && <span className="hint">{person.name}</span>}
      </span>
      <span className="hint">{states.join(", ")}</span>
      <ActionMenu
        label={P.actions(person.name)}
        text=""
        icon="dots"
        down
        items={[
          { key: "link", name: person.is_invited ? P.newLink : P.resetLink, run: () => void link() },
          person.is_admin
            ? { key: "admin", name: P.removeAdmin, run: change({ is_admin: false }) }
            : { key: "admin", name: P.makeAdmin, run: change({ is_admin: true }) },
          person.is_disabled
            ? { key: "disable", name: P.enable, run: change({ is_disabled: false }) }
            : { key: "disable", name: P.disable, note: P.disableNote, run: change({ is_disabled: true }) },
        ]}
      />
    </li>
  );
}
