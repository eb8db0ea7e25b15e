// The links of one member, as reported by that member.

import type { CallOptions } from "@connectrpc/connect";
import { useCallback } from "preact/hooks";
import { milliseconds } from "../../model/common/format.js";
import { admin } from "../../model/connection/admin-client.js";
import { lengthMs } from "../../model/members/member-view.js";
import { usePolled } from "../../parts/hooks/use-polled.js";
import { TableCard } from "../../parts/layout/table-card.js";
import { MemberLink } from "../../parts/members/member-link.js";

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
