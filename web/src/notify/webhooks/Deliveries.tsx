// A dialog with a webhook's recent deliveries.

import { ACCESS } from "../../access/strings";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import type { Webhook, WebhookDelivery } from "../../api/types";
import { dayAndTime } from "../../lib/format";
import { Dialog } from "../../ui/dialogs/Dialog";
import { DialogActions } from "../../ui/dialogs/FormDialog";
import { LoadFailed } from "../../ui/LoadFailed";
import { NameCell, Table } from "../../ui/Table";
import { hostOf, sendAgain, useDeliveries } from "./api";
import { WEBHOOKS as W } from "./strings";

const nameOf = ({ event, kind }: WebhookDelivery) =>
  W.kind[event === "alert.started" || event === "alert.ended" ? event : kind];

export function Deliveries({ webhook, onClose }: { webhook: Webhook; onClose: () => void }) {
  const deliveries = useDeliveries(webhook.id);
  const client = useQueryClient();
  const resend = useMutation({
    mutationFn: (id: string) => sendAgain(webhook.id, id),
    onSettled: () => client.invalidateQueries({ queryKey: ["webhooks"] }),
  });
  return (
    <Dialog title={W.deliveriesTo(hostOf(webhook))} onClose={onClose} wide>
      <LoadFailed query={deliveries} />
      {deliveries.data && (
        <Table
          label={W.deliveries}
          rows={deliveries.data.items}
          keyOf={({ id }) => id}
          empty={W.noDeliveries}
          columns={[
            {
              name: W.event,
              cell: (delivery) => <NameCell detail={delivery.subject}>{nameOf(delivery)}</NameCell>,
            },
            {
              name: ACCESS.status,
              cell: ({ state, status, error }) =>
                [W.state[state] ?? state, status ?? error].filter(Boolean).join(": "),
            },
            { name: ACCESS.time, cell: ({ at }) => <time dateTime={at}>{dayAndTime(at)}</time> },
            {
              name: ACCESS.actions,
              kind: "actions",
              cell: (delivery) =>
                delivery.state !== "waiting" &&
                !webhook.off && (
                  <button
                    className="button button-small"
                    type="button"
                    aria-label={W.againLabel(delivery.subject || nameOf(delivery))}
                    disabled={resend.isPending}
                    onClick={() => resend.mutate(delivery.id)}
                  >
                    {W.again}
                  </button>
                ),
            },
          ]}
        />
      )}
      {resend.error && (
        <p className="bad" role="alert">
          {resend.error.message}
        </p>
      )}
      <DialogActions close={ACCESS.close} onClose={onClose} />
    </Dialog>
  );
}
