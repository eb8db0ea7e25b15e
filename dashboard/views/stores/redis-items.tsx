// The items of one page of a Redis value, laid out for its type.

import type { ComponentChildren } from "preact";
import type {
  GetRedisValuePageResponse,
  RedisGroup,
  RedisItem,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { bytes, count, counted, duration } from "../../model/common/format.js";
import { shownBytes } from "../../model/common/redis-text.js";
import { Table } from "../../parts/layout/table.js";
import { Expiry } from "./store-entry.js";

/** Opens the whole text at a position of an item. */
export type OpenText = (item: RedisItem, position: number) => void;

interface Row {
  readonly item: RedisItem;
  text(position: number): ComponentChildren;
}

type Cell = (row: Row) => ComponentChildren;

interface Layout {
  readonly name: string;
  /** What the value's length counts, in the singular and the plural. */
  readonly unit: readonly [one: string, many?: string];
  /** The cell of each column, by its heading. A string has no table. */
  readonly columns?: Readonly<Record<string, Cell>>;
}

const first: Cell = ({ text }) => text(0);
const second: Cell = ({ text }) => text(1);
const position: Cell = ({ item }) => count(item.index);

/** The keys are what Redis's TYPE says. */
export const LAYOUTS: Readonly<Record<string, Layout>> = {
  string: { name: "string", unit: ["byte"] },
  hash: { name: "hash", unit: ["field"], columns: { Field: first, Value: fieldValue } },
  list: { name: "list", unit: ["item"], columns: { Index: position, Item: first } },
  set: { name: "set", unit: ["member"], columns: { Member: first } },
  zset: {
    name: "sorted set",
    unit: ["member"],
    columns: { Rank: position, Score: second, Member: first },
  },
  stream: {
    name: "stream",
    unit: ["entry", "entries"],
    columns: { ID: first, Fields: streamFields },
  },
};

interface ItemsProps {
  readonly page: GetRedisValuePageResponse;
  readonly onOpen: OpenText;
}

export function Items({ page: { type, items }, onOpen }: ItemsProps) {
  const rows = items.map((item): Row => ({ item, text: (at) => textOf(item, at, onOpen) }));
  const columns = LAYOUTS[type]?.columns;
  // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
  if (columns === undefined) return <pre tabIndex={0}>{rows[0]?.text(0)}</pre>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="redis-items" aria-label="Items" tabIndex={0}>
      <Table rows={rows} columns={columns} />
    </section>
  );
}

export function Groups({ groups }: { readonly groups: readonly RedisGroup[] }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="redis-items is-groups" aria-label="Consumer groups" tabIndex={0}>
      <Table
        class="is-stacked"
        rows={groups}
        columns={{
          "Consumer group": ({ name }) => shownBytes(name),
          "Last delivered": ({ lastDeliveredId }) => lastDeliveredId,
          Undelivered: ({ undelivered }) => count(undelivered),
          Pending: ({ pending }) => count(pending),
          Consumers: consumersOf,
        }}
      />
    </section>
  );
}

function consumersOf({ consumers, consumerCount }: RedisGroup): string {
  const lines = consumers.map(
    ({ name, pending, idleMs }) =>
      `${shownBytes(name)}: ${count(pending)} pending, idle for ${duration(idleMs)}`,
  );
  if (consumerCount > consumers.length)
    lines.push(`and ${count(consumerCount - consumers.length)} more`);
  return lines.join("\n") || "none";
}

function fieldValue({ item: { expiresAtMs }, text }: Row) {
  return (
    <>
      {text(1)}
      {expiresAtMs !== undefined && (
        <p class="muted small">
          <Expiry atMs={expiresAtMs} />
        </p>
      )}
    </>
  );
}

function streamFields({ item: { texts, omittedTexts }, text }: Row) {
  return (
    <>
      <dl>
        {Array.from({ length: (texts.length - 1) / 2 }, (_, at) => (
          <div key={at}>
            <dt>{text(2 * at + 1)}</dt>
            <dd>{text(2 * at + 2)}</dd>
          </div>
        ))}
      </dl>
      {omittedTexts > 0 && <em class="muted">and {counted(omittedTexts / 2, "more field")}</em>}
    </>
  );
}

function textOf(item: RedisItem, at: number, onOpen: OpenText) {
  const text = item.texts[at];
  if (text === undefined || text.length === 0) return <em class="muted">empty</em>;
  const isCut = text.start.length < text.length;
  return (
    <>
      {isCut && (
        <button type="button" class="button whole-text" onClick={() => onOpen(item, at)}>
          Read all {bytes(text.length)}
        </button>
      )}
      {shownBytes(text.start, true)}
      {isCut && " …"}
    </>
  );
}
