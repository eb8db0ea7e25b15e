// The links of one member, as reported by that member.

import type { CallOptions } from "@connectrpc/connect";
import { useCallback } from "preact/hooks";
import { admin } from "../model/admin-client.js";
import { milliseconds } from "../model/format.js";
import { lengthMs } from "../model/member-view.js";
import { MemberLink } from "../parts/member-link.js";
import { TableCard } from "../parts/table-card.js";
import { usePolled } from "../parts/use-polled.js";

export function MemberLinks({ address }: { readonly address: string }) {
  const { answer, placeholder } = usePolled(
    useCallback((options: CallOptions) => admin.listLinks({ address }, options), [address]),
  );
  return (
    <TableCard
      title="Its links"
      empty={answer === undefined ? placeholder : "It has none."}
      rows={answer?.links.toSorted((a, b) => (a.address < b.address ? -1 : 1)) ?? []}
      columns={{
        To: (link) => (
          <>
            <MemberLink address={link.address} />
            {link.neighbour ? null : <span class="tag">temporary</span>}
          </>
        ),
        "Dialled by": ({ outbound }) => (outbound ? "itself" : "the other"),
        "Round trip": ({ roundTrip }) => milliseconds(lengthMs(roundTrip)),
        Silent: ({ silentFor }) => milliseconds(lengthMs(silentFor)),
      }}
    />
  );
}
