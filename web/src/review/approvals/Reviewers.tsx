// Whose verdict a film waits for, and a menu to ask somebody.

import { useState, type FormEvent } from "react";
import { useQuery, useQueryClient } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { changeVideo } from "../../api/events";
import { useHasLevel } from "../../access/projectRole";
import type { Awaited, Video } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { takeFocus } from "../../lib/hooks";
import { notify } from "../../ui/notify";
import { isAnyGuest } from "./reviewText";
import { REVIEWERS as R } from "./strings";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { Icon } from "../../ui/Icon";
import { ask, fetchReviewers } from "../versions/versions";

export function Reviewers({ video }: { video: Video }) {
  const client = useQueryClient();
  const mayAsk = useHasLevel(video.project, "editor") && video.version === video.versions;
  const hasPeople = useMe().data?.has_people ?? false;
  const [isNaming, setNaming] = useState(false);
  const people = useQuery({
    queryKey: ["reviewers", video.project],
    queryFn: ({ signal }) => fetchReviewers(video.id, signal),
    enabled: mayAsk && hasPeople,
    staleTime: 60_000,
  });
  const { waits_for: awaited, verdicts } = video;
  const change = async (who: Partial<Awaited>, asked: boolean) => {
    setNaming(false);
    try {
      const { items } = await ask(video.id, { person: who.person ?? null, name: who.name ?? "", asked });
      changeVideo(client, video.id, (old) => ({ ...old, waits_for: items }));
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
    }
  };
  const known = [...awaited, ...verdicts].map(({ person }) => person);
  const others = (people.data?.items ?? []).filter(({ person }) => !known.includes(person));
  const saveName = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    void change({ name: String(new FormData(event.currentTarget).get("name")) }, true);
  };
  return (
    <>
      {mayAsk && hasPeople && others.length > 0 && (
        <ActionMenu
          label={R.ask}
          text={R.reviewer}
          icon="plus"
          down
          items={others.map((who) => ({
            key: who.person,
            name: who.name,
            run: () => void change(who, true),
          }))}
        />
      )}
      {mayAsk && !hasPeople && !isNaming && (
        <button
          className="button button-small button-quiet"
          type="button"
          aria-label={R.ask}
          title={R.ask}
          onClick={() => setNaming(true)}
        >
          <Icon name="plus" />
          {R.reviewer}
        </button>
      )}
      {isNaming && (
        <form className="verdict-name" onSubmit={saveName}>
          <input
            ref={takeFocus}
            className="text-field"
            name="name"
            aria-label={R.name}
            placeholder={R.name}
            maxLength={80}
            autoComplete="off"
            required
            onKeyDown={(event) => event.key === "Escape" && setNaming(false)}
          />
          <button className="button button-small button-primary" type="submit">
            {R.askThem}
          </button>
        </form>
      )}
      {awaited.length > 0 && (
        <div className="reviewers">
          <span className="hint">{R.waitsFor}</span>
          {awaited
            .filter((who) => !isAnyGuest(who))
            .map((who) =>
              // A guest is waited for as long as the link works.
              mayAsk && who.link === null ? (
                <button
                  key={who.person ?? who.name}
                  className="label"
                  type="button"
                  aria-label={R.remove(who.name)}
                  title={R.remove(who.name)}
                  onClick={() => void change(who, false)}
                >
                  {who.name}
                  <Icon name="cancel" />
                </button>
              ) : (
                <span
                  key={`${who.link} ${who.name}`}
                  className="label"
                  title={who.link === null ? undefined : R.byLink(who.link)}
                >
                  {who.link !== null && <Icon name="link" />}
                  {who.name}
                </span>
              ),
            )}
          {awaited.some(isAnyGuest) && (
            <span
              className="label"
              title={awaited
                .filter(isAnyGuest)
                .map(({ name }) => R.byLink(name))
                .join("\n")}
            >
              <Icon name="link" />
              {R.anyGuest}
            </span>
          )}
        </div>
      )}
    </>
  );
}
