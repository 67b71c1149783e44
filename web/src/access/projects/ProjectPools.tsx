// Lets the managers of a restricted project choose which worker pools can render it.

import "../../cluster/pools/pools.css";
import type { Project } from "../../api/types";
import { useChange } from "../../api/useChange";
import { usePools } from "../../cluster/pools/api";
import { toggled } from "../../cluster/pools/limits";
import { POOLS as P } from "../../cluster/pools/strings";
import { useQueryClient } from "@tanstack/react-query";
import { changeProject } from "../settingsApi";

export function ProjectPools({ project }: { project: Project }) {
  const client = useQueryClient();
  const pools = usePools().data?.items ?? [];
  const { busy, run } = useChange();
  if (pools.length === 0) return null;
  // The request replaces the whole list, so the next click has to wait for the refetch.
  const toggle = (pool: string) =>
    run(() =>
      changeProject(project.id, { pools: toggled(project.pools, pool) }).finally(() =>
        client.invalidateQueries({ queryKey: ["projects"] }),
      ),
    );
  return (
    <fieldset className="pool-choices">
      <legend>{P.allowed}</legend>
      <p className="hint">{P.allowedHint}</p>
      {pools.map(({ name, projects }) => (
        <label key={name}>
          <input
            type="checkbox"
            checked={project.pools.includes(name)}
            disabled={busy}
            onChange={() => void toggle(name)}
          />
          {name}
          {projects && !projects.includes(project.id) && <span className="hint">{P.otherProjects}</span>}
        </label>
      ))}
    </fieldset>
  );
}
