// A browser for a store's contents: its usage, its keys and a selected value. It works only if the agent has store
// browsing enabled.

import { useCallback, useState } from "preact/hooks";
import type { StoreSummary } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { admin } from "../../model/connection/admin-client.js";
import { health } from "../../model/connection/connection.js";
import { hrefTo } from "../../model/route.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { KeyButton } from "../../parts/key-button.js";
import { RedisContents } from "./redis-contents.js";
import { type Search, SearchCard } from "./search-card.js";
import { EntryDialog } from "./store-entry.js";
import { KeyList } from "./store-keys.js";
import { UsageCards } from "./store-usage.js";

interface StoreBrowserProps {
  readonly store: StoreSummary;
  /**
   * Whether the user has explicitly selected this store. No scan starts before that, because a scan puts load on the
   * holders.
   */
  readonly isChosen: boolean;
}

export function StoreBrowser({ store, isChosen }: StoreBrowserProps) {
  if (health.value === undefined) return null;
  const { storeBrowsing, readOnly } = health.value;
  if (storeBrowsing && isChosen)
    return store.redis ? (
      <RedisContents store={store} />
    ) : (
      <Contents key={store.name} store={store} />
    );
  return (
    <section class="card">
      <h2>Contents of {store.name}</h2>
      {storeBrowsing ? (
        <a href={hrefTo({ type: "stores", store: store.name })}>Browse its keys and values</a>
      ) : (
        <p class="muted">
          Browsing is off, because keys and values may be confidential. To turn it on, start the
          agent with <code>--admin-stores --browse-stores</code>
          {readOnly && " and without --read-only"}, or give <code>startAdmin</code> the options{" "}
          <code>hasStoreAccess</code> and <code>hasStoreBrowsing</code>.
        </p>
      )}
    </section>
  );
}

function Contents({ store }: { readonly store: StoreSummary }) {
  const [search, setSearch] = useState<Search>({ text: "" });
  const [shownKey, setShownKey] = useState<string>();
  const request = { store: store.name, prefix: search.text };
  const readKeys = (signal: AbortSignal) => admin.getStoreKeyPage(request, { signal });
  const outcome = useCall(useCallback(readKeys, [search]));
  const { answer } = outcome;
  const choosePrefix = (text: string): void => setSearch({ text });
  const isAll = search.text === "";
  return (
    <>
      <SearchCard
        store={store}
        label="Prefix"
        placeholder="All keys"
        search={search}
        outcome={outcome}
        onSearch={choosePrefix}
        onReset={isAll ? undefined : () => choosePrefix("")}
      />
      {answer !== undefined && (
        <>
          <UsageCards
            measure={(limit, signal) => admin.measureStoreUsage({ ...request, limit }, { signal })}
            keys={answer.keys.length + answer.remaining}
            isAll={isAll}
            prefixCell={({ usage }, at) => (
              <KeyButton text={usage?.groups[at]?.prefix ?? ""} onChoose={choosePrefix} />
            )}
            keyCell={({ usage }, at) => (
              <KeyButton text={usage?.largest[at]?.key ?? ""} onChoose={setShownKey} />
            )}
          />
          <KeyList
            first={answer}
            empty={isAll ? "The store is empty." : "No key has this prefix."}
            fetchAfter={(after, signal) => admin.getStoreKeyPage({ ...request, after }, { signal })}
          >
            {(keys) => (
              <ul class="key-list">
                {keys.map((key) => (
                  <li key={key}>
                    <KeyButton text={key} onChoose={setShownKey} />
                  </li>
                ))}
              </ul>
            )}
          </KeyList>
        </>
      )}
      {shownKey !== undefined && (
        <EntryDialog
          store={store.name}
          entryKey={shownKey}
          onClose={() => setShownKey(undefined)}
        />
      )}
    </>
  );
}
