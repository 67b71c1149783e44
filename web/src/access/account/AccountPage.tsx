// The user's own account: profile, password, second factor, projects and sessions.

import { useState, type FormEvent } from "react";
import { useQuery } from "@tanstack/react-query";
import { useSessionHold } from "../../api/session";
import type { MailChoice, Me, Person } from "../../api/types";
import { useChange } from "../../api/useChange";
import { withBase } from "../../lib/basePath";
import { dayText } from "../../lib/format";
import { Link } from "../../lib/router";
import { Field } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { LoadFailed } from "../../ui/LoadFailed";
import { notify } from "../../ui/notify";
import { Section, SettingRow } from "../../ui/PageHeader";
import { Select } from "../../ui/Select";
import { Snippet } from "../../ui/Snippet";
import { Badge, NameCell, Table } from "../../ui/Table";
import { useMe } from "../api";
import { Settings } from "../Settings";
import { changeMe, endSession, listSessions } from "../settingsApi";
import { ACCESS, ACCOUNT as A, PROJECTS } from "../strings";
import { TwoFactor } from "./TwoFactor";

const MAIL: readonly MailChoice[] = ["soon", "daily", "never"];

export default function Account() {
  const query = useMe();
  const me = query.data;
  return (
    <Settings title={ACCESS.account} hint={me?.person && A.signedInAs(me.person.name)}>
      <LoadFailed query={query} />
      {me && !me.has_people && (
        <Section title={A.signInOff} hint={A.signInOffHint}>
          <div className="settings-card settings-steps">
            <div>
              <h3>{A.setupLink}</h3>
              <p className="hint">{A.setupLinkHint}</p>
              <Snippet text="journalctl -u reelmesh | grep account/setup" />
            </div>
            <div>
              <h3>{A.setupCommand}</h3>
              <Snippet text="reelmesh users create you@studio.example --admin" />
            </div>
          </div>
        </Section>
      )}
      {me?.person && (
        <>
          <Profile me={me} person={me.person} />
          {me.totp && !me.passwords_disabled && <TwoFactor username={me.person.name} status={me.totp} />}
          <Section title={A.yourProjects}>
            <Table
              label={A.yourProjects}
              rows={me.projects}
              keyOf={({ id }) => id}
              empty={A.noProjects}
              columns={[
                {
                  name: ACCESS.project,
                  cell: ({ id, name }) => (
                    <NameCell>
                      <Link to={`/?project=${id}`}>{name}</Link>
                    </NameCell>
                  ),
                },
                { name: ACCESS.role, cell: ({ level }) => PROJECTS.roles[level] },
              ]}
            />
          </Section>
          <Sessions />
        </>
      )}
    </Settings>
  );
}

function Profile({ me, person }: { me: Me; person: Person }) {
  const { busy, run } = useChange("me", "people");
  const [fullName, setFullName] = useState(person.full_name);
  const [changesPassword, setChangesPassword] = useState(false);
  const rename = async (event: FormEvent) => {
    event.preventDefault();
    if (await run(() => changeMe({ full_name: fullName }))) notify(ACCESS.saved);
  };
  return (
    <Section title={A.profile}>
      <div className="settings-card">
        <SettingRow title={ACCESS.fullName} hint={A.fullNameHint}>
          <form className="settings-inline" onSubmit={(event) => void rename(event)}>
            <input
              className="text-field"
              aria-label={ACCESS.fullName}
              value={fullName}
              maxLength={100}
              autoComplete="name"
              onChange={(event) => setFullName(event.currentTarget.value)}
            />
            <button className="button" type="submit" disabled={busy || fullName === person.full_name}>
              {ACCESS.save}
            </button>
          </form>
        </SettingRow>
        {me.mail && (
          <SettingRow title={A.mail} hint={A.mailHint}>
            <Select
              aria-label={A.mail}
              value={me.mail}
              disabled={busy}
              onChange={(event) => {
                const mail = event.currentTarget.value as MailChoice;
                void run(() => changeMe({ mail }));
              }}
            >
              {MAIL.map((choice) => (
                <option key={choice} value={choice}>
                  {A.mailChoices[choice]}
                </option>
              ))}
            </Select>
          </SettingRow>
        )}
        {!me.passwords_disabled && (
          <SettingRow title={A.passwordTitle} hint={A.passwordHint}>
            <button className="button" type="button" onClick={() => setChangesPassword(true)}>
              {A.password}
            </button>
          </SettingRow>
        )}
        {me.has_directory && (
          <SettingRow title={A.sso} hint={person.is_by_directory ? A.connected : A.connectHint}>
            {!person.is_by_directory && (
              // The browser goes to the identity provider, and comes back here.
              <form method="post" action={withBase("/api/v1/sign-in/oidc")}>
                <button className="button" type="submit">
                  {A.connect}
                </button>
              </form>
            )}
          </SettingRow>
        )}
      </div>
      {changesPassword && <PasswordDialog username={person.name} onClose={() => setChangesPassword(false)} />}
    </Section>
  );
}

function PasswordDialog({ username, onClose }: { username: string; onClose: () => void }) {
  useSessionHold();
  const save = async (fields: FormData) => {
    await changeMe({ old_password: String(fields.get("old")), password: String(fields.get("new")) });
    notify(A.passwordChanged);
  };
  return (
    <FormDialog
      title={A.password}
      action={ACCESS.save}
      refetch={["me", "sessions"]}
      onSubmit={save}
      onClose={onClose}
    >
      <input type="hidden" name="username" value={username} autoComplete="username" />
      <Field label={A.oldPassword}>
        <input className="text-field" name="old" type="password" autoComplete="current-password" required />
      </Field>
      <Field label={A.newPassword}>
        <input
          className="text-field"
          name="new"
          type="password"
          autoComplete="new-password"
          minLength={10}
          maxLength={200}
          required
        />
      </Field>
    </FormDialog>
  );
}

function Sessions() {
  const { busy, run } = useChange("sessions");
  const sessions = useQuery({ queryKey: ["sessions"], queryFn: ({ signal }) => listSessions(signal) });
  return (
    <Section title={A.sessions}>
      <LoadFailed query={sessions} />
      <Table
        label={A.sessions}
        rows={sessions.data?.items ?? []}
        keyOf={({ id }) => id}
        columns={[
          {
            name: A.device,
            cell: ({ name, is_this }) => (
              <NameCell>
                {name} {is_this && <Badge tone="accent">{A.thisOne}</Badge>}
              </NameCell>
            ),
          },
          { name: A.signedIn, cell: ({ created_at }) => dayText(created_at) },
          { name: A.expires, cell: ({ valid_until }) => dayText(valid_until) },
          {
            name: ACCESS.actions,
            kind: "actions",
            cell: ({ id, name, is_this }) =>
              !is_this && (
                <button
                  className="button button-small"
                  type="button"
                  disabled={busy}
                  aria-label={A.endLabel(name)}
                  onClick={() => void run(() => endSession(id))}
                >
                  {A.end}
                </button>
              ),
          },
        ]}
      />
    </Section>
  );
}
