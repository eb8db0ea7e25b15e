// The Owners view: who owns a key, how keys are distributed over the members, and which members are not ready or not
// healthy.

import type { CallOptions } from "@connectrpc/connect";
import { useCallback, useState } from "preact/hooks";
import { UNKNOWN } from "../../model/common/format.js";
import { OWNERS_SHOWN } from "../../model/common/limits.js";
import { admin } from "../../model/connection/admin-client.js";
import { table } from "../../model/members/member-snapshot.js";
import { conditionOf } from "../../model/members/status.js";
import { CordonButton } from "../../parts/actions/action-button.js";
import { usePolled } from "../../parts/hooks/use-polled.js";
import { TableCard } from "../../parts/layout/table-card.js";
import { Empty, View } from "../../parts/layout/view.js";
import { MemberLink } from "../../parts/members/member-link.js";
import { RedisRoles } from "../stores/redis-status.js";
import { KeySpread } from "./key-spread.js";
import { ShardCards } from "./shard-cards.js";

interface KeyQuery {
  readonly key: string;
  readonly where: string;
}

export function OwnersView() {
  return (
    <View
      title="Owners"
      about="Which member holds which shard and owns which key, as this agent sees it."
      tools={<CordonButton />}
    >
      <RedisOwners />
      <ShardCards />
      <KeyLookup />
      <KeySpread />
      <Conditions />
    </View>
  );
}

const readRedisStatus = (options: CallOptions) => admin.getRedisStatus({}, options);

function RedisOwners() {
  const { answer, placeholder } = usePolled(readRedisStatus);
  const hasRedis = answer !== undefined && (answer.primary !== "" || answer.commands.length > 0);
  return hasRedis ? <RedisRoles status={answer} placeholder={placeholder} /> : null;
}

function KeyLookup() {
  const [query, setQuery] = useState<KeyQuery>();
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (!(event.currentTarget instanceof HTMLFormElement)) return;
    const form = new FormData(event.currentTarget);
    setQuery({ key: String(form.get("key")), where: String(form.get("where")) });
  };
  return (
    <section class="card">
      <h2>Who owns a key</h2>
      <p class="muted small">
        This is the answer of <code>peer.owner</code>. It does not apply to the keys of stores or of
        Redis.
      </p>
      <form class="key-form" onSubmit={submit}>
        <label class="field">
          <span>Key</span>
          <input name="key" required placeholder="cart-17" autocomplete="off" />
        </label>
        <label class="field">
          <span>Where (optional)</span>
          <input name="where" placeholder="role=api" autocomplete="off" />
        </label>
        <button type="submit" class="button is-primary">
          Find owner
        </button>
      </form>
      <div aria-live="polite">{query !== undefined && <KeyOwners query={query} />}</div>
    </section>
  );
}

function KeyOwners({ query }: { readonly query: KeyQuery }) {
  const { answer, placeholder } = usePolled(
    useCallback(
      (options: CallOptions) => admin.getOwners({ ...query, count: OWNERS_SHOWN }, options),
      [query],
    ),
  );
  if (answer === undefined) return <Empty>{placeholder}</Empty>;
  if (answer.owners.length === 0) return <Empty>Nobody owns this key.</Empty>;
  return (
    <ol class="name-list key-owners">
      {answer.owners.map(({ address }, rank) => (
        <li key={address}>
          <span class={rank === 0 ? "tag" : "muted"}>{rank === 0 ? "Owner" : "then"}</span>{" "}
          <MemberLink address={address} />
        </li>
      ))}
    </ol>
  );
}

function Conditions() {
  if (table.value === undefined) return null;
  return (
    <TableCard
      title="Not ready or not healthy"
      empty="All live members are ready and serving."
      rows={[...table.value.values()].filter((member) => conditionOf(member) !== "")}
      columns={{
        Member: ({ address }) => <MemberLink address={address} />,
        Condition: conditionOf,
        Reason: ({ reason }) => <span class="wrapped">{reason === "" ? UNKNOWN : reason}</span>,
      }}
    />
  );
}
