// The dialog that shows one Redis key's value, a page at a time.

import type { ComponentChildren } from "preact";
import { useCallback, useRef, useState } from "preact/hooks";
import type {
  GetRedisValuePageResponse,
  RedisItem,
  RedisKey,
  RedisText,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { bytes, count, counted } from "../../model/common/format.js";
import { shownBytes } from "../../model/common/redis-text.js";
import { admin } from "../../model/connection/admin-client.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { Table } from "../../parts/layout/table.js";
import { Empty } from "../../parts/layout/view.js";
import { Pager } from "../../parts/pager.js";
import { Expiry, placeholderFor, ValueDialog } from "./store-entry.js";

type Cell = (item: RedisItem & { readonly position: number }) => ComponentChildren;

interface Layout {
  readonly name: string;
  /** What the value's length counts, in the singular and the plural. */
  readonly unit: readonly [one: string, many?: string];
  /** The cell of each column, by its heading. A string has no table. */
  readonly columns?: Readonly<Record<string, Cell>>;
}

const first: Cell = ({ texts }) => textOf(texts[0]);
const second: Cell = ({ texts }) => textOf(texts[1]);
const position: Cell = (item) => count(item.position);

/** The keys are what Redis's TYPE says. */
const LAYOUTS: Readonly<Record<string, Layout>> = {
  string: { name: "string", unit: ["byte"] },
  hash: { name: "hash", unit: ["field"], columns: { Field: first, Value: second } },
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

export const TYPE_NAMES: ReadonlyMap<string, string> = new Map(
  Object.entries(LAYOUTS).map(([type, { name }]) => [type, name]),
);

export function titleOf({ name }: RedisKey): string {
  return shownBytes(name) || '""';
}

interface RedisValueProps {
  readonly redisKey: RedisKey;
  onClose(): void;
}

interface Page extends GetRedisValuePageResponse {
  readonly offset: number;
}

export function RedisValueDialog({ redisKey: key, onClose }: RedisValueProps) {
  const [offset, setOffset] = useState(0);
  const read = async (signal: AbortSignal): Promise<Page> => ({
    ...(await admin.getRedisValuePage({ key, offset }, { signal })),
    offset,
  });
  const { answer, error } = useCall(useCallback(read, [key, offset]));
  // A page stays until the next one arrives, so that the pager keeps its place and the focus.
  const latest = useRef<Page>(undefined);
  latest.current = answer ?? latest.current;
  const page = latest.current;
  const layout = LAYOUTS[page?.type ?? ""];
  return (
    <ValueDialog title={titleOf(key)} onClose={onClose}>
      {page === undefined || layout === undefined ? (
        <Empty>{placeholderFor(error)}</Empty>
      ) : (
        <div class="dialog-body">
          <p>
            A {layout.name} of {counted(page.length, ...layout.unit)} in database {key.database}.{" "}
            <Expiry atMs={page.expiresAtMs} />
          </p>
          {error === undefined ? (
            <Items key={page.offset} page={page} layout={layout} />
          ) : (
            <Empty>{placeholderFor(error)}</Empty>
          )}
          {(page.length > page.pageLength || offset > 0) && (
            <Pager
              hasEnds
              start={offset}
              pageLength={page.pageLength}
              total={page.length}
              onStart={setOffset}
            />
          )}
        </div>
      )}
    </ValueDialog>
  );
}

function Items({
  page: { items, offset },
  layout,
}: {
  readonly page: Page;
  readonly layout: Layout;
}) {
  const rows = items.map((item, index) => ({ ...item, position: offset + index }));
  // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
  if (layout.columns === undefined) return <pre tabIndex={0}>{textOf(items[0]?.texts[0])}</pre>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="redis-items" aria-label="Items" tabIndex={0}>
      <Table rows={rows} columns={layout.columns} />
    </section>
  );
}

function streamFields({ texts, omittedTexts }: RedisItem) {
  const fields = texts.filter((_, at) => at % 2 === 1);
  return (
    <>
      <dl>
        {fields.map((field, at) => (
          <div key={at}>
            <dt>{textOf(field)}</dt>
            <dd>{textOf(texts[2 * at + 2])}</dd>
          </div>
        ))}
      </dl>
      {omittedTexts > 0 && <em class="muted">and {counted(omittedTexts / 2, "more field")}</em>}
    </>
  );
}

function textOf(text: RedisText | undefined) {
  if (text === undefined || text.length === 0) return <em class="muted">empty</em>;
  return (
    <>
      {shownBytes(text.start, true)}
      {text.start.length < text.length && <em class="muted"> … {bytes(text.length)} in all</em>}
    </>
  );
}
