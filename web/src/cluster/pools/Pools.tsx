// The worker pools on the Nodes page, with one card for each, and how to add one.

import "./pools.css";
import { useState, type CSSProperties, type ReactNode } from "react";
import { useProjects } from "../../access/api";
import { UNNAMED_SITE, type Pool } from "../../api/types";
import { grouped } from "../../lib/format";
import { Icon } from "../../ui/Icon";
import { LoadFailed } from "../../ui/LoadFailed";
import { Snippet } from "../../ui/Snippet";
import { Chip } from "../../ui/StateChip";
import { Meter, permilleOf } from "../Meter";
import { MissingElements } from "../MissingElements";
import { NodeChip } from "../NodeChip";
import { NODES } from "../strings";
import { usePoolWorkers } from "./api";
import { PoolActions, PoolTokens, tokenCommand } from "./PoolActions";
import { POOLS as P } from "./strings";

export function Pools({ pools, isAdmin }: { pools: readonly Pool[]; isAdmin: boolean }) {
  if (pools.length === 0) return null;
  return (
    <section className="site" aria-label={P.title} style={{ "--nodes": pools.length } as CSSProperties}>
      <h2>{P.title}</h2>
      <ul className="nodes pools">
        {pools.map((pool) => (
          <PoolCard key={pool.name} pool={pool} isAdmin={isAdmin} />
        ))}
      </ul>
    </section>
  );
}

function PoolCard({ pool, isAdmin }: { pool: Pool; isAdmin: boolean }) {
  const { name, site, workers, slots, slots_busy } = pool;
  return (
    <li className="node pool">
      <div className="node-head">
        <h3>{name}</h3>
        <Chip tone={workers > 0 ? "good" : "idle"} icon={workers > 0 ? "check" : "minus"}>
          {workers > 0 ? P.workers(workers) : P.noWorkers}
        </Chip>
      </div>
      <p className="node-sub hint">
        <span className="tag">{P.pool}</span>
        {workers > 0 && <span>{P.hardware(pool.cpu_cores, pool.gpus)}</span>}
        {pool.workers_paused > 0 && <span>{P.paused(pool.workers_paused)}</span>}
      </p>
      <div className="meters numeric">
        <Meter
          name={NODES.jobs}
          value={NODES.slots(slots_busy, slots, 0)}
          permille={permilleOf(Math.min(slots_busy, slots), slots) ?? 0}
        />
      </div>
      <dl className="node-facts numeric">
        <Fact name={P.queued}>{grouped(pool.jobs_queued)}</Fact>
        <Fact name={P.wanted}>{grouped(pool.workers_wanted)}</Fact>
        <Fact name={P.maxWorkers}>{pool.max_workers === null ? P.noLimit : grouped(pool.max_workers)}</Fact>
        <Fact name={P.projects}>{pool.projects ? <ProjectNames ids={pool.projects} /> : P.allProjects}</Fact>
        {site !== UNNAMED_SITE && <Fact name={P.site}>{site}</Fact>}
      </dl>
      <Disclosure title={P.workerList(workers)}>
        <Workers pool={name} />
      </Disclosure>
      {isAdmin && (
        <>
          <Disclosure title={P.tokenList(pool.tokens.length)}>
            <PoolTokens pool={pool} />
          </Disclosure>
          <PoolActions pool={pool} />
        </>
      )}
    </li>
  );
}

function Fact({ name, children }: { name: string; children: ReactNode }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

function ProjectNames({ ids }: { ids: readonly string[] }) {
  const projects = useProjects().data?.items;
  if (!projects) return null;
  const names = projects.filter(({ id }) => ids.includes(id)).map(({ name }) => name);
  return <>{names.join(", ") || P.noVisibleProjects}</>;
}

/** Renders its children only while it is open, so that they load nothing before. */
function Disclosure({ title, children }: { title: string; children: ReactNode }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <div className="pool-section">
      <button
        className="button button-small button-quiet"
        type="button"
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        <Icon name="chevronRight" className={isOpen ? "quarter" : ""} />
        {title}
      </button>
      {isOpen && children}
    </div>
  );
}

function Workers({ pool }: { pool: string }) {
  const query = usePoolWorkers(pool);
  const workers = query.data?.items;
  if (!workers) return <LoadFailed query={query} />;
  if (workers.length === 0) return <p className="hint">{P.noWorkersHint}</p>;
  return (
    // Focusable, so that the keyboard can scroll the list.
    <ul className="pool-rows pool-workers" tabIndex={0} aria-label={P.workersOf(pool)}>
      {workers.map((worker) => {
        const gpuSlots = worker.gpus.reduce((sum, gpu) => sum + gpu.slots, 0);
        return (
          <li key={worker.id}>
            <div>
              <p>{worker.name}</p>
              <p className="hint numeric">{NODES.slots(worker.slots_busy, worker.slots, gpuSlots)}</p>
              <MissingElements elements={worker.missing_elements} />
            </div>
            <NodeChip node={worker} />
          </li>
        );
      })}
    </ul>
  );
}

export function AddPool() {
  return (
    <details className="add-node">
      <summary>{P.add}</summary>
      <p className="hint">{P.addHint}</p>
      <ol>
        <li>
          {P.createToken}
          <Snippet text={tokenCommand("farm")} />
        </li>
        <li>
          {P.startWorkers}
          <Snippet text="REELMESH_JOIN_TOKEN=… reelmesh work --exit-when-idle 2m" />
        </li>
      </ol>
    </details>
  );
}
