// The relink report: compares a proxy with its original, and lists the result for each program.

import { useReport } from "./api";
import type { Report as ReportBody } from "../../api/types";
import { Chip } from "../../ui/StateChip";
import { REPORT } from "./strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import { colourSpace } from "../../library/video-info/colour";
import { Icon } from "../../ui/Icon";
import { Failed } from "../../ui/states";

export default function Report({ id, name, onClose }: { id: string; name: string; onClose: () => void }) {
  const query = useReport(id);
  return (
    <Dialog title={REPORT.title(name)} onClose={onClose} wide>
      {query.data ? (
        <Findings report={query.data} />
      ) : query.isError ? (
        <Failed what={REPORT.loadFailed} error={query.error} onRetry={() => void query.refetch()} />
      ) : (
        <p className="hint" role="status">
          {REPORT.loading}
        </p>
      )}
      <div className="dialog-actions">
        <button className="button" type="button" onClick={onClose} autoFocus>
          {REPORT.close}
        </button>
      </div>
    </Dialog>
  );
}

/** The value of a rule; nodes give colours as code points, which tell apart tags with the same name. */
const shown = (rule: string, value: string) =>
  rule === "colour" ? `${colourSpace(value.replace(/,.*/, "")) ?? REPORT.untagged} (${value})` : value;

function Findings({ report }: { report: ReportBody }) {
  const refusing = report.editors.filter(({ relinks }) => !relinks).map(({ editor }) => editor);
  const { columns } = REPORT;
  return (
    <>
      <p className={refusing.length > 0 ? "report-sum warn" : "report-sum"}>
        <Icon name={refusing.length > 0 ? "alert" : "check"} />
        {refusing.length > 0 ? REPORT.someRefuse(refusing) : REPORT.allRelink}
      </p>
      <table className="report">
        <caption className="sr-only">{REPORT.rules}</caption>
        <thead>
          <tr>
            <th scope="col">{columns.rule}</th>
            <th scope="col">{columns.original}</th>
            <th scope="col">{columns.proxy}</th>
          </tr>
        </thead>
        <tbody className="numeric">
          {report.rules.map(({ rule, holds, original, proxy, note }) => (
            <tr key={rule} data-holds={holds}>
              <th scope="row">
                <span className={holds ? "report-holds" : "report-breaks"}>
                  <Icon name={holds ? "check" : "alert"} />
                  <span className="sr-only">{holds ? REPORT.matches : REPORT.differs}: </span>
                  {REPORT.rule(rule)}
                </span>
                {note && <p className="hint">{note}</p>}
              </th>
              <td>{shown(rule, original)}</td>
              <td>{shown(rule, proxy)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <h3>{REPORT.nles}</h3>
      <ul className="report-programs">
        {report.editors.map(({ editor, relinks, blocked_by, warnings, how }) => (
          <li key={editor}>
            <p className="report-program">
              <strong>{editor}</strong>
              <Chip tone={relinks ? "good" : "bad"} icon={relinks ? "check" : "alert"}>
                {relinks ? REPORT.relinks : REPORT.refuses}
              </Chip>
            </p>
            {blocked_by.length > 0 && <p className="bad">{REPORT.required(blocked_by)}</p>}
            {warnings.length > 0 && <p className="warn">{REPORT.ignored(warnings)}</p>}
            <p className="hint">{how}</p>
          </li>
        ))}
      </ul>
      <p className="hint">{REPORT.method}</p>
    </>
  );
}
