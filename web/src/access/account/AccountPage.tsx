// One's own account: name, password, where one is signed in, and one's projects.

import { useState, type FormEvent } from "react";
import { useQuery } from "@tanstack/react-query";
import { changeMe, endSession, listSessions, signOut, useMe } from "../api";
import type { ApiError } from "../../api/client";
import type { MailChoice, Me } from "../../api/types";
import { Snippet } from "../../ui/Snippet";
import { dayText } from "../../lib/format";
import { Link } from "../../lib/router";
import { notify } from "../../ui/notify";
import { ACCESS, ACCOUNT as A } from "../strings";
import { Select } from "../../ui/Select";
import { LoadFailed } from "../../ui/LoadFailed";
import { Team } from "../Team";
import { useChange } from "../../api/useChange";
import { Dialog } from "../../ui/Dialog";
import { withBase } from "../../lib/basePath";

const MAIL: readonly MailChoice[] = ["soon", "daily", "never"];

export default function Account() {
  const me = useMe();
  return (
    <Team title={ACCESS.account}>
      <LoadFailed query={me} />
      {me.data && !me.data.has_people && (
        <div className="team-box">
          <h2>{A.signInOff}</h2>
          <p>{A.signInOffHint}</p>
          <Snippet text="reelmesh people add you@studio.example --admin" />
        </div>
      )}
      {me.data?.person && <Signed me={me.data} />}
    </Team>
  );
}

function Signed({ me }: { me: Me }) {
  const { busy, run } = useChange("me", "sessions");
  const sessions = useQuery({ queryKey: ["sessions"], queryFn: ({ signal }) => listSessions(signal) });
  const [fullName, setFullName] = useState(me.person?.full_name ?? "");
  const rename = async (event: FormEvent) => {
    event.preventDefault();
    if (await run(() => changeMe({ full_name: fullName }))) notify(ACCESS.saved);
  };
  const changePassword = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = event.currentTarget;
    const fields = new FormData(form);
    const change = { old_password: String(fields.get("old")), password: String(fields.get("new")) };
    if (!(await run(() => changeMe(change)))) return;
    form.reset();
    notify(A.passwordChanged);
  };
  /** Why the session couldn't be revoked. */
  const [signOutProblem, setSignOutProblem] = useState<string | null>(null);
  const toSignIn = () => location.assign(withBase("/api/v1/sign-in"));
  // Not with `run`, whose refetch would fail without the cookie.
  const leave = () =>
    signOut().then(toSignIn, (error: ApiError) => {
      // The session was ended elsewhere.
      if (error.status === 401) toSignIn();
      // A disconnected node still removes the cookie.
      else if (error.code === "not_leader") setSignOutProblem(error.message);
      else notify(error.message, { tone: "bad" });
    });
  return (
    <>
      <div className="team-box">
        <h2>{A.signedInAs(me.person?.name ?? "")}</h2>
        <form className="team-form" onSubmit={(event) => void rename(event)}>
          <label>
            {ACCESS.fullName}
            <input
              className="text-field"
              value={fullName}
              maxLength={100}
              autoComplete="name"
              onChange={(event) => setFullName(event.currentTarget.value)}
            />
          </label>
          <p className="hint">{A.fullNameHint}</p>
          <button className="button" type="submit" disabled={busy || fullName === me.person?.full_name}>
            {ACCESS.save}
          </button>
        </form>
        <button className="button" type="button" disabled={busy} onClick={() => void leave()}>
          {A.signOut}
        </button>
        {signOutProblem && (
          <Dialog title={A.signedOut} onClose={toSignIn}>
            <p>{signOutProblem}</p>
            <div className="dialog-actions">
              <button className="button" type="button" autoFocus onClick={toSignIn}>
                {A.toSignIn}
              </button>
            </div>
          </Dialog>
        )}
      </div>
      {me.mail && (
        <div className="team-box team-form">
          <label htmlFor="mail">
            {A.mail}
            <Select
              id="mail"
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
          </label>
          <p className="hint">{A.mailHint}</p>
        </div>
      )}
      <div className="team-box">
        <h2>{A.yourProjects}</h2>
        <ul className="team-rows">
          {me.projects.map(({ id, name, level }) => (
            <li key={id}>
              <Link to={`/?project=${id}`}>{name}</Link>
              <span className="hint">{A.roles[level]}</span>
            </li>
          ))}
        </ul>
      </div>
      <div className="team-box">
        <h2>{A.password}</h2>
        <form className="team-form" onSubmit={(event) => void changePassword(event)}>
          <input type="hidden" name="username" value={me.person?.name} autoComplete="username" />
          <label>
            {A.oldPassword}
            <input
              className="text-field"
              name="old"
              type="password"
              autoComplete="current-password"
              required
            />
          </label>
          <label>
            {A.newPassword}
            <input
              className="text-field"
              name="new"
              type="password"
              autoComplete="new-password"
              minLength={10}
              maxLength={200}
              required
            />
          </label>
          <button className="button" type="submit" disabled={busy}>
            {ACCESS.save}
          </button>
        </form>
      </div>
      {me.has_directory && (
        <div className="team-box">
          <h2>{A.sso}</h2>
          {me.person?.is_by_directory ? (
            <p>{A.connected}</p>
          ) : (
            // The browser leaves the page for the directory, and comes back here.
            <form className="team-form" method="post" action={withBase("/api/v1/sign-in/oidc")}>
              <p className="hint">{A.connectHint}</p>
              <button className="button" type="submit">
                {A.connect}
              </button>
            </form>
          )}
        </div>
      )}
      <div className="team-box">
        <h2>{A.sessions}</h2>
        <LoadFailed query={sessions} />
        <ul className="team-rows">
          {sessions.data?.items.map((session) => (
            <li key={session.id}>
              <span>{session.name}</span>
              <span className="hint">
                {session.is_this ? A.thisOne : A.until(dayText(session.valid_until))}
              </span>
              {!session.is_this && (
                <button
                  className="button button-small"
                  type="button"
                  disabled={busy}
                  aria-label={A.endLabel(session.name)}
                  onClick={() => void run(() => endSession(session.id))}
                >
                  {A.end}
                </button>
              )}
            </li>
          ))}
        </ul>
      </div>
    </>
  );
}
