// Dashboard cards that show which members hold the cluster's shards and singletons, and list the latest moves of shards
// and singletons between members.

import type { CallOptions } from "@connectrpc/connect";
import type { ComponentChildren } from "preact";
import { useCallback, useState } from "preact/hooks";
import type { ShardGroup, ShardHolder } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { count, timeOfDay, UNKNOWN } from "../../model/common/format.js";
import { admin } from "../../model/connection/admin-client.js";
import { epochMs } from "../../model/members/member-view.js";
import { usePolled } from "../../parts/hooks/use-polled.js";
import { TableCard } from "../../parts/layout/table-card.js";
import { MemberLink } from "../../parts/members/member-link.js";

const MAX_LISTED_SHARDS = 256;

/** Renders nothing if the cluster has neither shards nor singletons. */
export function ShardCards() {
  const { answer } = usePolled(readShards);
  const [picked, setPicked] = useState<string>();
  if (answer === undefined || answer.groups.length === 0) return null;
  const sets = answer.groups.filter(({ kind }) => kind === "shards");
  const chosen = sets.find(({ name }) => name === picked) ?? sets[0];
  return (
    <>
      <ShardTable
        groups={answer.groups}
        nameOf={(group) =>
          group.kind === "shards" && sets.length > 1 ? (
            <button
              type="button"
              class={group === chosen ? "button is-primary" : "button"}
              aria-pressed={group === chosen}
              onClick={() => setPicked(group.name)}
            >
              {group.name}
            </button>
          ) : (
            group.name
          )
        }
      />
      <div class="card-pair">
        {chosen !== undefined && <Holders group={chosen} />}
        <TableCard
          title="Latest moves"
          empty="This agent has seen no move."
          rows={answer.moves.slice(-10).reverse()}
          columns={{
            Time: ({ at }) => timeOfDay(epochMs(at) ?? 0),
            What: ({ kind, name, shard }) => (kind === "singleton" ? name : `${name} ${shard}`),
            From: ({ from }) => <MemberLink address={from} />,
            To: ({ to }) => <MemberLink address={to} />,
          }}
        />
      </div>
    </>
  );
}

/** Fetches the state of all sets of shards and all singletons from the agent's admin API. */
export function readShards(options: CallOptions) {
  return admin.listShards({}, options);
}

interface ShardTableProps {
  readonly groups: readonly ShardGroup[];
  nameOf(group: ShardGroup): ComponentChildren;
}

/** One row for each set of shards and each singleton. */
export function ShardTable({ groups, nameOf }: ShardTableProps) {
  return (
    <TableCard
      title="Shards and singletons"
      empty="This agent knows of none."
      rows={groups}
      columns={{
        Name: nameOf,
        Kind: ({ kind }) => kind,
        State: (group) => (
          <span class={group.open < group.count ? "badge is-failed" : "badge is-live"}>
            {stateText(group)}
          </span>
        ),
        "Held by": (group) => <HeldBy group={group} />,
        Candidates: ({ candidates }) => count(candidates.length),
        Moves: ({ moves }) => count(moves),
      }}
    />
  );
}

function stateText(group: ShardGroup): string {
  if (group.kind === "singleton") return group.open > 0 ? "Runs" : "Stopped";
  return `${count(group.open)} of ${count(group.count)} open`;
}

function HeldBy({ group: { kind, candidates, fault } }: { readonly group: ShardGroup }) {
  const problem = kind === "singleton" ? fault : `open failed: ${fault}`;
  if (fault !== "") return <span class="wrapped is-bad">{problem}</span>;
  const [first, ...others] = candidates.filter(({ open }) => open > 0);
  if (first === undefined) return <>{UNKNOWN}</>;
  if (others.length > 0) return <>{count(others.length + 1)} members</>;
  return <MemberLink address={first.address} />;
}

function Holders({ group: { name, candidates } }: { readonly group: ShardGroup }) {
  const { answer } = usePolled(
    useCallback((options: CallOptions) => admin.listShards({ name }, options), [name]),
  );
  const heldBy = (member: string): readonly ShardHolder[] =>
    answer?.holders.filter(({ kind, address }) => kind === "shards" && address === member) ?? [];
  return (
    <TableCard
      title={`Holders of ${name}`}
      empty=""
      rows={candidates}
      columns={{
        Member: ({ address }) => <MemberLink address={address} />,
        Open: ({ open }) => count(open),
        Shards: ({ address }) => <span class="wrapped small">{shardsText(heldBy(address))}</span>,
      }}
    />
  );
}

function shardsText(holders: readonly ShardHolder[]): string {
  const listed = holders
    .slice(0, MAX_LISTED_SHARDS)
    .map(({ shard, state }) => (state === "open" ? shard : `${shard} (${state})`));
  if (holders.length > listed.length) listed.push(`${count(holders.length - listed.length)} more`);
  return listed.join(", ") || UNKNOWN;
}
