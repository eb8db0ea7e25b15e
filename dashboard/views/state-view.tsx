// A read-only view of the maps and presence sets, and of the first entries of the selected map or set.

import { toJsonString } from "@bufbuild/protobuf";
import { durationMs, ValueSchema } from "@bufbuild/protobuf/wkt";
import type { CallOptions } from "@connectrpc/connect";
import { useCallback } from "preact/hooks";
import type { StateEntry, StateSummary } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { bytes, count, duration } from "../model/common/format.js";
import { ANSWER_CHARACTERS } from "../model/common/limits.js";
import { admin } from "../model/connection/admin-client.js";
import { hrefTo, type StateChoice } from "../model/route.js";
import { TokenForm } from "../parts/actions/token-form.js";
import { usePolled } from "../parts/hooks/use-polled.js";
import { TableCard } from "../parts/layout/table-card.js";
import { View } from "../parts/layout/view.js";
import { MemberLink } from "../parts/members/member-link.js";

const SHOWN_ENTRIES = 200;

/**
 * Lists the maps and presence sets, and shows the entries of the `chosen` one. If none is chosen, it shows the entries
 * of the first.
 */
export function StateView({ chosen }: { readonly chosen: StateChoice | undefined }) {
  const { answer, placeholder, needsToken } = usePolled(readState);
  const { maps = [], presence = [] } = answer ?? {};
  const shown = chosen ?? [...maps.map(mapChoice), ...presence.map(presenceChoice)][0];
  const link = (to: StateChoice) => {
    const href = hrefTo({ type: "state", chosen: to });
    return (
      <a href={href} aria-current={shown && href === hrefTo({ type: "state", chosen: shown })}>
        {to.name}
      </a>
    );
  };
  return (
    <View title="State" about="The maps and presence sets, as this agent holds them.">
      {needsToken && <TokenForm />}
      <div class="card-pair">
        <TableCard
          title="Maps"
          empty={answer === undefined ? placeholder : "No member has written to a map."}
          rows={maps}
          columns={{
            Map: (map) => link(mapChoice(map)),
            Keys: ({ size }) => count(size),
            Deleted: ({ tombstones }) => count(tombstones),
            Size: (map) => bytes(map.bytes),
            Lifetime: ({ expireAfter }) =>
              expireAfter === undefined ? "for ever" : duration(durationMs(expireAfter)),
          }}
        />
        <TableCard
          title="Presence"
          empty={answer === undefined ? placeholder : "No member has set an entry."}
          rows={presence}
          columns={{ Set: (set) => link(presenceChoice(set)), Keys: ({ size }) => count(size) }}
        />
      </div>
      {shown !== undefined && !needsToken && <Entries {...shown} />}
    </View>
  );
}

function Entries({ kind, name, lifetimeMs }: StateChoice) {
  const read = (options: CallOptions): Promise<{ entries: StateEntry[]; next: string }> => {
    const [limit, seconds] = [SHOWN_ENTRIES, BigInt(Math.floor(lifetimeMs / 1_000))];
    const expireAfter = { seconds, nanos: (lifetimeMs % 1_000) * 1e6 };
    return kind === "map"
      ? admin.listMapEntries({ map: name, expireAfter, limit }, options)
      : admin.listPresence({ name, limit }, options);
  };
  const { answer, placeholder } = usePolled(useCallback(read, [kind, name, lifetimeMs]));
  const command = kind === "map" ? "gossip map list" : "gossip presence";
  return (
    <TableCard
      title={`Entries of ${name}`}
      {...(answer?.next && { note: `These are the first keys. ${command} prints all.` })}
      empty={answer === undefined ? placeholder : "It has no entries."}
      rows={answer?.entries ?? []}
      columns={{
        Key: ({ key }) => key,
        ...(kind === "presence" && {
          Member: ({ member }: StateEntry) => <MemberLink address={member} />,
        }),
        Value: (entry) => <code class="wrapped">{valueText(entry)}</code>,
      }}
    />
  );
}

function readState(options: CallOptions) {
  return admin.listState({}, options);
}

function mapChoice({ name, expireAfter }: StateSummary): StateChoice {
  return { kind: "map", name, lifetimeMs: expireAfter === undefined ? 0 : durationMs(expireAfter) };
}

function presenceChoice({ name }: StateSummary): StateChoice {
  return { kind: "presence", name, lifetimeMs: 0 };
}

function valueText({ value }: StateEntry): string {
  if (value?.kind.case !== "json") return `(${bytes(value?.kind.value?.length ?? 0)})`;
  const text = toJsonString(ValueSchema, value.kind.value);
  return text.length > ANSWER_CHARACTERS ? `${text.slice(0, ANSWER_CHARACTERS)} …` : text;
}
