// The list of string-outs, most recently changed first.

import "./stringouts.css";
import { useState } from "react";
import { useMe, useProjects } from "../../access/api";
import { hasRole } from "../../access/projectRole";
import { at, useEndpoint } from "../../api/endpoint";
import type { Project, Stringout } from "../../api/types";
import { ago } from "../../lib/format";
import { useNow } from "../../lib/hooks";
import { Link, navigate } from "../../lib/router";
import { Field } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Icon } from "../../ui/Icon";
import { CARD_SIZES } from "../../ui/imageSizes";
import { LoadFailed } from "../../ui/LoadFailed";
import { PageHeader } from "../../ui/PageHeader";
import { Select } from "../../ui/Select";
import { Chip } from "../../ui/StateChip";
import { Notice } from "../../ui/states";
import { NameInput } from "./AddDialog";
import { createStringout, useStringouts } from "./api";
import { RenderChip } from "./RenderDialog";
import { STRINGOUTS as S } from "./strings";
import { durationLabel } from "./timeline";

const PAGE_SIZE = 120;

export default function StringoutsPage() {
  const query = useStringouts();
  const me = useMe().data;
  const projects = useProjects().data?.items ?? [];
  const now = useNow(60_000);
  const [isCreating, setCreating] = useState(false);
  const [text, setText] = useState("");
  const [limit, setLimit] = useState(PAGE_SIZE);
  const canCreate = hasRole(me, "editor");
  const all = query.data?.items ?? [];
  const projectOf = ({ project }: Stringout) =>
    (projects.length > 1 && projects.find(({ id }) => id === project)?.name) || "";
  const found = all.filter((each) =>
    `${each.name} ${projectOf(each)}`.toLowerCase().includes(text.trim().toLowerCase()),
  );
  return (
    <>
      <PageHeader
        title={S.title}
        hint={S.hint}
        actions={
          <div className="stringout-actions">
            {all.length > 0 && (
              <input
                className="text-field"
                type="search"
                aria-label={S.filter}
                placeholder={S.filter}
                value={text}
                onChange={({ currentTarget }) => setText(currentTarget.value)}
              />
            )}
            {canCreate && (
              <button className="button" type="button" onClick={() => setCreating(true)}>
                <Icon name="plus" />
                {S.new}
              </button>
            )}
          </div>
        }
      />
      <LoadFailed query={query} />
      {query.data && found.length === 0 && (
        <Notice icon="stringout" title={all.length > 0 ? S.noMatch : S.none}>
          {all.length === 0 && canCreate && <p>{S.howToAdd}</p>}
        </Notice>
      )}
      <ul className="stringout-tiles">
        {found.slice(0, limit).map((each) => (
          <Tile key={each.id} stringout={each} project={projectOf(each)} now={now} />
        ))}
      </ul>
      {found.length > limit && (
        <button className="button" type="button" onClick={() => setLimit(limit + PAGE_SIZE)}>
          {S.showMore}
        </button>
      )}
      {isCreating && (
        <CreateDialog
          projects={projects.filter(({ id, is_closed }) => !is_closed && hasRole(me, "editor", id))}
          onClose={() => setCreating(false)}
        />
      )}
    </>
  );
}

function Tile({ stringout, project, now }: { stringout: Stringout; project: string; now: number }) {
  const { id, name, thumbnails, item_count, gap_count } = stringout;
  const { node } = useEndpoint();
  return (
    <li>
      <Link className="stringout-tile" to={`/stringouts/${id}`}>
        <span className="stringout-poster">
          {thumbnails.length > 0 ? (
            <img
              className="poster"
              loading="lazy"
              sizes={CARD_SIZES}
              srcSet={thumbnails.map(({ webp_url, width }) => `${at(webp_url)} ${width}w`).join(", ")}
              alt=""
              crossOrigin={node === null ? undefined : "anonymous"}
            />
          ) : (
            <span className="poster-empty">
              <Icon name="stringout" />
            </span>
          )}
          {item_count > 0 && (
            <span className="stringout-duration numeric">
              {durationLabel(stringout, stringout.duration_frames)}
            </span>
          )}
        </span>
        <span className="stringout-name" title={name}>
          {name}
        </span>
        <span className="stringout-facts">
          {[S.itemCount(item_count), project, ago(stringout.updated_at, now)].filter(Boolean).join(" · ")}
          {stringout.is_shared && (
            <Chip tone="idle" icon="link">
              {S.shared}
            </Chip>
          )}
          {gap_count > 0 && (
            <Chip tone="warn" icon="alert">
              {S.gapCount(gap_count)}
            </Chip>
          )}
          {item_count > gap_count && <RenderChip stringout={stringout} />}
        </span>
      </Link>
    </li>
  );
}

function CreateDialog({ projects, onClose }: { projects: readonly Project[]; onClose: () => void }) {
  const create = async (fields: FormData) => {
    const project = fields.get("project")?.toString() ?? projects[0]?.id;
    const { id } = await createStringout({ name: String(fields.get("name")).trim(), project, items: [] });
    navigate(`/stringouts/${id}`);
  };
  return (
    <FormDialog title={S.new} action={S.create} refetch={["stringouts"]} onSubmit={create} onClose={onClose}>
      <NameInput name={S.defaultName} />
      {projects.length > 1 && (
        <Field label={S.project}>
          <Select name="project">
            {projects.map(({ id, name }) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </Select>
        </Field>
      )}
    </FormDialog>
  );
}
