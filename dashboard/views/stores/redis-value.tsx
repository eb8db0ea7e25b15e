// The dialog that shows one Redis key's value, a page at a time.

import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import type {
  GetRedisValuePageResponse,
  RedisKey,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { counted } from "../../model/common/format.js";
import { shownBytes, typedBytes } from "../../model/common/redis-text.js";
import { admin } from "../../model/connection/admin-client.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { Empty } from "../../parts/layout/view.js";
import { Pager } from "../../parts/pager.js";
import { Groups, Items, LAYOUTS, type OpenText } from "./redis-items.js";
import { Expiry, placeholderFor, ValueDialog } from "./store-entry.js";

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

/** What the dialog shows: some items of the value, or one text of an item. */
interface Query {
  readonly offset: number;
  readonly filter: string;
  readonly text?: { index: number; name: Uint8Array; position: number };
  /** The query that has led to the text. */
  readonly back?: Query;
}

interface Page extends GetRedisValuePageResponse {
  readonly query: Query;
}

export function RedisValueDialog({ redisKey: key, onClose }: RedisValueProps) {
  const [query, setQuery] = useState<Query>({ offset: 0, filter: "" });
  const read = async (signal: AbortSignal): Promise<Page> => {
    const { offset, filter, text } = query;
    const request = { key, offset, filter: typedBytes(filter), ...(text && { text }) };
    return { ...(await admin.getRedisValuePage(request, { signal })), query };
  };
  const { answer, error } = useCall(useCallback(read, [key, query]));
  // A page stays until the next one arrives, so that the pager keeps its place and the focus.
  const latest = useRef<Page>(undefined);
  latest.current = answer ?? latest.current;
  const page = latest.current;
  return (
    <ValueDialog title={titleOf(key)} onClose={onClose}>
      {page === undefined ? (
        <Empty>{placeholderFor(error)}</Empty>
      ) : (
        <div class="dialog-body">
          <Heading page={page} query={query} database={key.database} onQuery={setQuery} />
          {error === undefined ? (
            <Body page={page} query={query} onQuery={setQuery} />
          ) : (
            <Empty>{placeholderFor(error)}</Empty>
          )}
        </div>
      )}
    </ValueDialog>
  );
}

interface PartProps {
  readonly page: Page;
  /** It is ahead of the page's own while the next page is read. */
  readonly query: Query;
  onQuery(query: Query): void;
}

function Heading({ page, query, database, onQuery }: PartProps & { readonly database: number }) {
  const { name = "", unit = [""] } = LAYOUTS[page.type] ?? {};
  const { back } = query;
  const backButton = useRef<HTMLButtonElement>(null);
  useEffect(() => backButton.current?.focus(), [back]);
  if (back !== undefined)
    return (
      <button
        ref={backButton}
        type="button"
        class="button whole-text"
        onClick={() => onQuery(back)}
      >
        Back to the items
      </button>
    );
  return (
    <>
      <p>
        A {name} of {counted(page.length, ...unit)} in database {database}.{" "}
        <Expiry atMs={page.expiresAtMs} />
      </p>
      {page.groups.length > 0 && <Groups groups={page.groups} />}
      {page.type !== "string" && page.length > page.pageLength && (
        <label class="field">
          <span>Find {unit[1] ?? `${unit[0]}s`} that contain</span>
          <input
            type="search"
            defaultValue={query.filter}
            autocapitalize="off"
            spellcheck={false}
            onKeyDown={(event) => event.key === "Enter" && event.preventDefault()}
            onInput={({ currentTarget }) => onQuery({ offset: 0, filter: currentTarget.value })}
          />
        </label>
      )}
    </>
  );
}

function Body({ page, query, onQuery }: PartProps) {
  const total = page.matches ?? page.length;
  const open: OpenText = ({ index, texts }, position) => {
    const name = texts[0]?.start ?? new Uint8Array();
    onQuery({ offset: 0, filter: "", text: { index, name, position }, back: query });
  };
  if (page.matches === 0) return <Empty>Nothing matches.</Empty>;
  return (
    <>
      <Items key={page.query} page={page} onOpen={open} />
      {(total > page.pageLength || query.offset > 0) && (
        <Pager
          hasEnds
          start={query.offset}
          pageLength={page.pageLength}
          total={total}
          onStart={(offset) => onQuery({ ...query, offset })}
        />
      )}
    </>
  );
}
