// A paginated list of a store's keys, in sorted order. Each request scans the store, so one request fetches the keys of
// many pages.

import type { ComponentChildren } from "preact";
import { useCallback, useState } from "preact/hooks";
import { PAGE_KEYS } from "../../model/common/limits.js";
import { reasonOf } from "../../model/connection/admin-client.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { Empty } from "../../parts/layout/view.js";
import { Pager } from "../../parts/pager.js";

interface Fetched<Key> {
  readonly keys: readonly Key[];
  readonly remaining: number;
}

interface KeyListProps<Key> {
  readonly first: Fetched<Key>;
  /** What to show if there are no keys. */
  readonly empty: string;
  fetchAfter(key: Key, signal: AbortSignal): Promise<Fetched<Key>>;
  /** Renders the keys of one page. */
  children(keys: readonly Key[]): ComponentChildren;
}

export function KeyList<Key>({ first, empty, fetchAfter, children }: KeyListProps<Key>) {
  const [{ keys, remaining }, setFetched] = useState(first);
  const [start, setStart] = useState(0);
  const total = keys.length + remaining;
  const end = Math.min(start + PAGE_KEYS, total);
  const after = end > keys.length ? keys.at(-1) : undefined;
  const fetchMore = async (signal: AbortSignal): Promise<void> => {
    if (after === undefined) return;
    const next = await fetchAfter(after, signal);
    setFetched((known) => ({ keys: [...known.keys, ...next.keys], remaining: next.remaining }));
  };
  const { error } = useCall(useCallback(fetchMore, [after]));
  const page = keys.slice(start, end);
  const placeholder = (): string => {
    if (error !== undefined) return reasonOf(error);
    if (after !== undefined) return "Scanning the keys …";
    return start > 0 ? "There are no further keys." : empty;
  };
  return (
    <section class="card" aria-label="Keys">
      <h2>Keys</h2>
      {page.length === 0 ? <Empty>{placeholder()}</Empty> : children(page)}
      {total > 0 && (
        <Pager
          start={start}
          pageLength={PAGE_KEYS}
          total={total}
          isWaiting={after !== undefined}
          onStart={setStart}
        />
      )}
    </section>
  );
}
