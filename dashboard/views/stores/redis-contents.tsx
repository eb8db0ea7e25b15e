// A browser for the Redis keys, which finds them by database, pattern and type.

import { useCallback, useRef, useState } from "preact/hooks";
import type {
  FoundRedisKey,
  RedisKey,
  StoreSummary,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { counted } from "../../model/common/format.js";
import { prefixPattern, typedBytes } from "../../model/common/redis-text.js";
import { admin } from "../../model/connection/admin-client.js";
import { useCall } from "../../parts/hooks/use-call.js";
import { KeyButton } from "../../parts/key-button.js";
import { Table } from "../../parts/layout/table.js";
import { RedisValueDialog, TYPE_NAMES, titleOf } from "./redis-value.js";
import { type Search, SearchCard } from "./search-card.js";
import { KeyList } from "./store-keys.js";
import { UsageCards } from "./store-usage.js";

/** An empty `database` or `type` matches every key. */
interface RedisQuery extends Search {
  readonly database: string;
  readonly type: string;
}

const ALL: RedisQuery = { text: "", database: "", type: "" };

export function RedisContents({ store }: { readonly store: StoreSummary }) {
  const [query, setQuery] = useState(ALL);
  const [shownKey, setShownKey] = useState<RedisKey>();
  const { text, database, type } = query;
  const search = {
    pattern: typedBytes(text),
    type,
    ...(database !== "" && { database: Number(database) }),
  };
  const readKeys = (signal: AbortSignal) => admin.getRedisKeyPage({ search }, { signal });
  const outcome = useCall(useCallback(readKeys, [query]));
  const { answer } = outcome;
  // Keep the previous sizes while a search runs, so that the list of databases does not disappear.
  const sizes = useRef<readonly number[]>([]);
  sizes.current = answer?.databaseSizes ?? sizes.current;
  const isAll = text + database + type === "";
  const choosePrefix = ({ name, database }: RedisKey): void =>
    setQuery({ text: prefixPattern(name), database: String(database), type });
  return (
    <>
      <SearchCard
        store={store}
        label="Pattern"
        placeholder="A name, or a pattern such as user:*"
        search={query}
        outcome={outcome}
        onSearch={(typed) => setQuery({ ...query, text: typed })}
        onReset={isAll ? undefined : () => setQuery({ ...ALL })}
      >
        {(typed) => (
          <Filters query={{ ...query, text: typed }} sizes={sizes.current} onQuery={setQuery} />
        )}
      </SearchCard>
      {answer !== undefined && (
        <>
          <KeyList
            first={answer}
            empty={
              isAll
                ? "There are no keys."
                : "No key matches. A pattern must match the whole name, as in user:*."
            }
            fetchAfter={({ key }, signal) =>
              admin.getRedisKeyPage({ search, ...(key && { after: key }) }, { signal })
            }
          >
            {(keys) => <KeyTable keys={keys} onChoose={setShownKey} />}
          </KeyList>
          {answer.keys.length > 0 && (
            <UsageCards
              measure={(limit, signal) => admin.measureRedisUsage({ search, limit }, { signal })}
              keys={answer.keys.length + answer.remaining}
              isAll={text === ""}
              prefixCell={({ prefixes }, at) => (
                <PlacedKey redisKey={prefixes[at]} onChoose={choosePrefix} />
              )}
              keyCell={({ largest }, at) => (
                <PlacedKey redisKey={largest[at]} onChoose={setShownKey} />
              )}
            />
          )}
        </>
      )}
      {shownKey && <RedisValueDialog redisKey={shownKey} onClose={() => setShownKey(undefined)} />}
    </>
  );
}

interface FiltersProps {
  readonly query: RedisQuery;
  /** The number of keys in each database. */
  readonly sizes: readonly number[];
  onQuery(query: RedisQuery): void;
}

function Filters({ query, sizes, onQuery }: FiltersProps) {
  const databases = sizes.map((size, at) => [String(at), `${at} (${counted(size, "key")})`]);
  const choice = (label: string, field: "database" | "type", options: readonly string[][]) => (
    <label class="field is-choice">
      <span>{label}</span>
      <select
        class="select"
        value={query[field]}
        onChange={({ currentTarget }) => onQuery({ ...query, [field]: currentTarget.value })}
      >
        {[["", "All"], ...options].map(([value, name]) => (
          <option key={value} value={value}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
  return (
    <>
      {choice("Database", "database", databases)}
      {choice("Type", "type", [...TYPE_NAMES])}
    </>
  );
}

interface KeyTableProps {
  readonly keys: readonly FoundRedisKey[];
  onChoose(key: RedisKey): void;
}

function KeyTable({ keys, onChoose }: KeyTableProps) {
  return (
    <Table
      class="redis-keys"
      rows={keys}
      columns={{
        Key: ({ key }) => key && <KeyButton text={titleOf(key)} onChoose={() => onChoose(key)} />,
        Database: ({ key }) => key?.database,
        Type: ({ type }) => TYPE_NAMES.get(type),
      }}
    />
  );
}

interface PlacedKeyProps {
  readonly redisKey: RedisKey | undefined;
  onChoose(key: RedisKey): void;
}

/** A key or a prefix, with its database unless that is the default one. */
function PlacedKey({ redisKey, onChoose }: PlacedKeyProps) {
  if (redisKey === undefined) return null;
  return (
    <>
      <KeyButton text={titleOf(redisKey)} onChoose={() => onChoose(redisKey)} />
      {redisKey.database > 0 && <span class="tag">db {redisKey.database}</span>}
    </>
  );
}
