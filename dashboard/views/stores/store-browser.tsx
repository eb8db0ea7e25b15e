// A browser for a store's contents: its usage, its keys and a selected value. It works only if the agent has store
// browsing enabled.

import { useCallback, useState } from "preact/hooks";
import type { StoreSummary } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { counted } from "../../model/common/format.js";
import { KEYS_MEASURED_UNASKED } from "../../model/common/limits.js";
import { escapeInvisible } from "../../model/common/stored-text.js";
import {
  admin,
  isTokenMissing,
  reasonOf,
  rememberToken,
} from "../../model/connection/admin-client.js";
import { health } from "../../model/connection/connection.js";
import { hrefTo } from "../../model/route.js";
import { TokenField } from "../../parts/actions/dialog.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { Empty } from "../../parts/layout/view.js";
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
  if (storeBrowsing && isChosen) return <Contents key={store.name} store={store} />;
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
  const { name, keys } = store;
  // Each search is a new object, so that repeating a search reads the store again.
  const [search, setSearch] = useState({ prefix: "" });
  const [shownKey, setShownKey] = useState<string>();
  const readKeys = (signal: AbortSignal) =>
    admin.getStoreKeyPage({ store: name, ...search }, { signal });
  const { answer, error } = useCall(useCallback(readKeys, [name, search]));
  const choosePrefix = (prefix: string): void => setSearch({ prefix });
  const scope = { store: name, prefix: search.prefix, onKey: setShownKey };
  return (
    <>
      <section class="card">
        <h2>Contents of {name}</h2>
        <SearchForm search={search} needsToken={isTokenMissing(error)} onSearch={choosePrefix} />
        {answer === undefined && error === undefined && (
          <Empty>Scanning the keys. The store has {counted(keys, "key")}.</Empty>
        )}
        <p class="failure" role="alert">
          {error !== undefined && escapeInvisible(reasonOf(error))}
        </p>
      </section>
      {answer !== undefined && (
        <>
          <UsageCards
            {...scope}
            startsAtOnce={isHarmlessToMeasure(store, answer.keys.length + answer.remaining)}
            onPrefix={choosePrefix}
          />
          <KeyList {...scope} first={answer} />
        </>
      )}
      {shownKey !== undefined && (
        <EntryDialog store={name} entryKey={shownKey} onClose={() => setShownKey(undefined)} />
      )}
    </>
  );
}

/**
 * Whether the store's size by key prefix may be measured without asking the user first. Measuring reads every value,
 * which puts load on the holders and changes the eviction order of a full store.
 */
function isHarmlessToMeasure({ evictions }: StoreSummary, keys: number): boolean {
  return keys <= KEYS_MEASURED_UNASKED && evictions === 0;
}

interface SearchFormProps {
  readonly search: { readonly prefix: string };
  readonly needsToken: boolean;
  onSearch(prefix: string): void;
}

function SearchForm({ search, needsToken, onSearch }: SearchFormProps) {
  const [typed, setTyped] = useState({ search, text: "" });
  // Whether the user has typed in the field since the last search. If not, the field shows the current prefix with
  // invisible characters escaped, and submitting searches for the unescaped prefix.
  const isEdited = typed.search === search;
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (!(event.currentTarget instanceof HTMLFormElement)) return;
    const token = new FormData(event.currentTarget).get("token");
    if (typeof token === "string") rememberToken(token);
    onSearch(isEdited ? typed.text : search.prefix);
  };
  return (
    <form class="key-form" onSubmit={submit}>
      <label class="field">
        <span>Prefix</span>
        <input
          value={isEdited ? typed.text : escapeInvisible(search.prefix)}
          onInput={({ currentTarget }) => setTyped({ search, text: currentTarget.value })}
          placeholder="All keys"
          autocomplete="off"
          spellcheck={false}
        />
      </label>
      <button type="submit" class="button is-primary">
        Show
      </button>
      {search.prefix !== "" && (
        <button type="button" class="button" onClick={() => onSearch("")}>
          All keys
        </button>
      )}
      {needsToken && (
        <div class="token-row">
          <TokenField />
        </div>
      )}
    </form>
  );
}
