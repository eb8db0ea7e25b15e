// A paginated list of a store's keys, in sorted order. Each request scans the store, so one request fetches the keys of
// many pages.

import { useCallback, useState } from "preact/hooks";
import type { GetStoreKeyPageResponse } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { count } from "../../model/common/format.js";
import { PAGE_KEYS } from "../../model/common/limits.js";
import { admin, reasonOf } from "../../model/connection/admin-client.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { KeyButton } from "../../parts/key-button.js";
import { Empty } from "../../parts/layout/view.js";

type Fetched = Pick<GetStoreKeyPageResponse, "keys" | "remaining">;

interface KeyListProps {
  readonly store: string;
  readonly prefix: string;
  readonly first: Fetched;
  onKey(key: string): void;
}

export function KeyList({ store, prefix, first, onKey }: KeyListProps) {
  const [{ keys, remaining }, setFetched] = useState(first);
  const [start, setStart] = useState(0);
  const total = keys.length + remaining;
  const end = Math.min(start + PAGE_KEYS, total);
  const after = end > keys.length ? keys.at(-1) : undefined;
  const fetchMore = async (signal: AbortSignal): Promise<void> => {
    if (after === undefined) return;
    const next = await admin.getStoreKeyPage({ store, prefix, after }, { signal });
    setFetched((known) => ({ keys: [...known.keys, ...next.keys], remaining: next.remaining }));
  };
  const { error } = useCall(useCallback(fetchMore, [store, prefix, after]));
  const page = keys.slice(start, end);
  const placeholder = (): string => {
    if (error !== undefined) return reasonOf(error);
    if (after !== undefined) return "Scanning the keys …";
    if (start > 0) return "There are no further keys.";
    return prefix === "" ? "The store is empty." : "No key has this prefix.";
  };
  return (
    <section class="card" aria-label="Keys">
      <h2>Keys</h2>
      {page.length === 0 ? (
        <Empty>{placeholder()}</Empty>
      ) : (
        <ul class="key-list">
          {page.map((key) => (
            <li key={key}>
              <KeyButton text={key} onChoose={onKey} />
            </li>
          ))}
        </ul>
      )}
      {total > 0 && (
        <div class="card-foot">
          <p class="muted" aria-live="polite">
            {page.length > 0 && `${count(start + 1)} to ${count(end)} of ${count(total)}`}
          </p>
          <button
            type="button"
            class="button"
            disabled={start === 0}
            onClick={() => setStart(start - PAGE_KEYS)}
          >
            Previous
          </button>
          <button
            type="button"
            class="button"
            disabled={end >= total || after !== undefined}
            onClick={() => setStart(end)}
          >
            Next
          </button>
        </div>
      )}
    </section>
  );
}
