// The Storage page: what uses the space, its growth, the archives and the storage policies.

import "./storage.css";
import { useState } from "react";
import { useMe } from "../access/api";
import { Settings } from "../access/Settings";
import { ACCESS } from "../access/strings";
import { AlertBox } from "../cluster/AlertBox";
import { fromReported, isAboutStorage } from "../cluster/alerts";
import { usableSpace } from "../cluster/nodeStatus";
import { useAlerts } from "../cluster/queries";
import { NODES } from "../cluster/strings";
import { bytes, dayText } from "../lib/format";
import { Link } from "../lib/router";
import { useSafetySummary } from "../library/originals/api";
import { hasUnsafe, SafetyAlert } from "../library/originals/SafetyAlert";
import { ActionMenu } from "../ui/menus/ActionMenu";
import { LoadFailed } from "../ui/LoadFailed";
import { Section } from "../ui/PageHeader";
import { Snippet } from "../ui/Snippet";
import { NameCell, Table, type Column } from "../ui/Table";
import {
  useArchives,
  useStorageReport,
  type ArchiveInfo,
  type StorageReport,
  type VerifyTarget,
} from "./api";
import { GrowthChart } from "./GrowthChart";
import { Notes } from "./Notes";
import { Policies } from "./Policies";
import { STORAGE as S } from "./strings";
import { useOriginalActions } from "./useOriginalActions";
import VerifyDialog from "./VerifyDialog";

type Project = StorageReport["projects"][number];
type Node = StorageReport["nodes"][number];

/** Projects have no cache. */
const PROJECT_KINDS = ["originals", "trash", "archived", "renditions", "proxies"] as const;

const ARCHIVE_EXAMPLE = `[[archive]]
name = "nas"
url = "/mnt/nas/archive"`;

function sizeColumn<Row>(name: string, size: (row: Row) => number | null): Column<Row> {
  const cell = (row: Row) => {
    const value = size(row);
    return value === null ? "–" : bytes(value);
  };
  return { name, kind: "number", cell };
}

export default function StoragePage() {
  const me = useMe().data;
  const isAdmin = me !== undefined && (me.is_admin || !me.has_people);
  const query = useStorageReport();
  const archives = useArchives(true, true);
  const report = query.data;
  return (
    <Settings title={ACCESS.storage} hint={isAdmin ? S.hint : S.managerHint}>
      <LoadFailed query={query} />
      <Alerts isAdmin={isAdmin} />
      {report && (
        <>
          <dl className="storage-totals numeric">
            {[...PROJECT_KINDS, ...(isAdmin ? (["cache"] as const) : [])].map((kind) => (
              <div key={kind}>
                <dt className="hint">{S.kinds[kind]}</dt>
                <dd>{bytes(report.total[`${kind}_bytes`])}</dd>
              </div>
            ))}
          </dl>
          {isAdmin && (
            <>
              <Section title={S.growth}>
                <GrowthChart history={report.history} />
              </Section>
              <Nodes nodes={report.nodes} />
            </>
          )}
          <Projects report={report} />
          {isAdmin && <Archives archives={archives} report={report} />}
          {(isAdmin || report.projects.length > 0) && <Policies archives={archives} isAdmin={isAdmin} />}
        </>
      )}
    </Settings>
  );
}

function Alerts({ isAdmin }: { isAdmin: boolean }) {
  const safety = useSafetySummary().data;
  const isUnsafe = safety !== undefined && hasUnsafe(safety);
  const alerts = (useAlerts(isAdmin).data?.items ?? [])
    .map(fromReported)
    // `SafetyAlert` shows those about originals with links to the videos.
    .filter((alert) => isAboutStorage(alert) && !(isUnsafe && alert.key.startsWith("ReelmeshOriginals")));
  if (alerts.length === 0 && !isUnsafe) return null;
  return (
    <section className="alerts" aria-label={NODES.alerts}>
      {alerts.map((alert) => (
        <AlertBox key={alert.key} alert={alert} />
      ))}
      {safety && <SafetyAlert summary={safety} />}
    </section>
  );
}

function Nodes({ nodes }: { nodes: readonly Node[] }) {
  const detail = ({ is_online, disk }: Node) => {
    const space = disk && usableSpace(disk.total_bytes, disk.free_bytes, disk.reserve_bytes);
    return is_online ? space && NODES.free(bytes(space.free), bytes(space.total)) : NODES.offline;
  };
  const forecast = ({ disk, full_at, growth_bytes_per_day: growth }: Node) => {
    if (disk && disk.free_bytes <= disk.reserve_bytes) return <span className="bad">{S.fullNow}</span>;
    return full_at && growth ? S.fullAt(dayText(full_at), bytes(growth)) : S.noEstimate;
  };
  const secondCopies = ({ disk }: Node) => disk?.second_copies_bytes ?? null;
  return (
    <Section title={S.nodes} hint={S.otherHint}>
      <Table<Node>
        label={S.nodes}
        rows={nodes}
        keyOf={({ name }) => name}
        columns={[
          { name: ACCESS.name, cell: (node) => <NameCell detail={detail(node)}>{node.name}</NameCell> },
          sizeColumn<Node>(S.kinds.originals, (node) => node.originals_bytes),
          sizeColumn<Node>(S.kinds.trash, (node) => node.trash_bytes),
          sizeColumn<Node>(S.kinds.cache, ({ disk }) => disk?.cache_bytes ?? null),
          ...(nodes.some(secondCopies) ? [sizeColumn<Node>(S.kinds.secondCopies, secondCopies)] : []),
          sizeColumn<Node>(S.kinds.other, ({ disk }) =>
            disk ? disk.scratch_bytes + disk.other_bytes : null,
          ),
          { name: S.full, cell: forecast },
          {
            name: ACCESS.actions,
            kind: "actions",
            cell: ({ name }) => <Verify name={name} target={{ node: name }} />,
          },
        ]}
      />
    </Section>
  );
}

function Projects({ report: { projects, hidden_projects: hidden } }: { report: StorageReport }) {
  const link = ({ id, name }: Project) => <Link to={`/?project=${id}&sort=-size&view=list`}>{name}</Link>;
  return (
    <Section title={ACCESS.projects} hint={hidden > 0 && S.hiddenProjects(hidden)}>
      <Table<Project>
        label={ACCESS.projects}
        rows={projects}
        keyOf={({ id }) => id}
        empty={S.noProjects}
        columns={[
          { name: ACCESS.name, cell: (project) => <NameCell>{link(project)}</NameCell> },
          ...PROJECT_KINDS.map((kind) =>
            sizeColumn<Project>(S.kinds[kind], ({ used }) => used[`${kind}_bytes`]),
          ),
          { name: ACCESS.actions, kind: "actions", cell: (project) => <ProjectActions project={project} /> },
        ]}
      />
    </Section>
  );
}

function ProjectActions({ project: { id, name, used } }: { project: Project }) {
  const { items, dialog } = useOriginalActions({
    selection: { project: id },
    name,
    role: "manager",
    hasArchived: used.archived_bytes > 0,
  });
  return (
    <>
      <ActionMenu label={S.originalsOf(name)} text="" icon="dots" down items={items} />
      {dialog}
    </>
  );
}

function Archives({ archives, report }: { archives: readonly ArchiveInfo[]; report: StorageReport }) {
  const contents = ({ name }: ArchiveInfo) => {
    const stored = report.archives.find((archive) => archive.name === name);
    return S.files(stored?.files ?? 0, bytes(stored?.size_bytes ?? 0));
  };
  const detail = ({ is_cold, details }: ArchiveInfo) =>
    [is_cold && S.cold, details?.is_retained && S.retained, details?.site].filter(Boolean).join(" · ");
  const status = ({ is_available, details }: ArchiveInfo) =>
    is_available && !details?.problems.length ? (
      S.available
    ) : (
      <Notes tone="warn" notes={[!is_available && S.unavailable, ...(details?.problems ?? [])]} />
    );
  if (archives.length === 0) {
    return (
      <Section title={S.archives} hint={`${S.noArchives} ${S.archiveUrl}`}>
        <Snippet text={ARCHIVE_EXAMPLE} />
      </Section>
    );
  }
  return (
    <Section title={S.archives}>
      <Table<ArchiveInfo>
        label={S.archives}
        rows={archives}
        keyOf={({ name }) => name}
        columns={[
          {
            name: ACCESS.name,
            cell: (archive) => <NameCell detail={detail(archive)}>{archive.name}</NameCell>,
          },
          { name: S.kinds.originals, cell: contents },
          { name: ACCESS.status, cell: status },
          {
            name: ACCESS.actions,
            kind: "actions",
            cell: ({ name }) => <Verify name={name} target={{ archive: name }} />,
          },
        ]}
      />
    </Section>
  );
}

function Verify({ name, target }: { name: string; target: VerifyTarget }) {
  const [isOpen, setOpen] = useState(false);
  const items = [{ key: "verify", name: `${S.titles.verify}…`, run: () => setOpen(true) }];
  return (
    <>
      <ActionMenu label={S.originalsOf(name)} text="" icon="dots" down items={items} />
      {isOpen && <VerifyDialog target={target} name={name} isManager onClose={() => setOpen(false)} />}
    </>
  );
}
