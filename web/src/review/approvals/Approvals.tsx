// Approves a version or requests changes, and shows the decisions of others.

import "../versions/versions.css";
import { useState, type FormEvent } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { changeVideo } from "../../api/events";
import { useHasLevel } from "../../access/projectRole";
import type { Decision, Verdict, Video } from "../../api/types";
import { author, setAuthor } from "../comments/author";
import { messageOf } from "../../lib/errors";
import { takeFocus } from "../../lib/hooks";
import { notify } from "../../ui/notify";
import { DecisionList, ICONS } from "./DecisionList";
import { Reviewers } from "./Reviewers";
import { APPROVALS as V } from "./strings";
import { Icon } from "../../ui/Icon";
import { decide } from "../versions/versions";

const DECISIONS = ["approved", "needs_changes"] as const;

export default function Approvals({ video, isFocused }: { video: Video; isFocused: boolean }) {
  const mayDecide = useHasLevel(video.project, "reviewer");
  const { verdicts } = video;
  const client = useQueryClient();
  const person = useMe().data?.person ?? null;
  /** The decision that waits for a name, where nobody signs in. */
  const [nameless, setNameless] = useState<Decision | null>(null);
  const isOwn = (verdict: Verdict) =>
    person ? verdict.person === person.id : verdict.link === null && verdict.name === author();
  const own = verdicts.find(isOwn)?.decision ?? null;
  const put = (next: Verdict[]) => changeVideo(client, video.id, (old) => ({ ...old, verdicts: next }));
  const send = async (decision: Decision | null) => {
    setNameless(null);
    const old = verdicts;
    const name = person ? person.full_name || person.name : author();
    const next = {
      name,
      at: new Date().toISOString(),
      person: person?.id ?? null,
      link: null,
      is_outdated: false,
    };
    put([...old.filter((verdict) => !isOwn(verdict)), ...(decision ? [{ ...next, decision }] : [])]);
    try {
      put((await decide(video.id, decision, name)).items);
    } catch (error) {
      put(old);
      notify(messageOf(error), { tone: "bad" });
    }
  };
  const choose = (decision: Decision) => {
    if (!person && author() === "") setNameless(decision);
    else void send(decision === own ? null : decision);
  };
  const saveName = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    setAuthor(String(new FormData(event.currentTarget).get("name")));
    void send(nameless);
  };
  return (
    <section className="verdicts" aria-label={V.title}>
      {mayDecide &&
        DECISIONS.map((decision) => (
          <button
            key={decision}
            ref={isFocused && decision === "approved" ? takeFocus : null}
            className="button button-small"
            type="button"
            data-decision={decision}
            aria-pressed={own === decision}
            onClick={() => choose(decision)}
          >
            <Icon name={ICONS[decision]} />
            {decision === "approved" ? V.approve : V.requestChanges}
          </button>
        ))}
      <Reviewers video={video} />
      {nameless && (
        <form className="verdict-name" onSubmit={saveName}>
          <input
            ref={takeFocus}
            className="text-field"
            name="name"
            aria-label={V.name}
            placeholder={V.name}
            maxLength={80}
            autoComplete="name"
            required
          />
          <button className="button button-small button-primary" type="submit">
            {nameless === "approved" ? V.approve : V.requestChanges}
          </button>
        </form>
      )}
      <DecisionList approvals={verdicts} />
    </section>
  );
}
