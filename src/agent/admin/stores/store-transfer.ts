// Exports a store as JSON lines, and imports such lines into a store.

import { create } from "@bufbuild/protobuf";
import { nextTurn, type Peer, thrownText } from "gossip/internal/peer.js";
import { exportRedisKeys, importRedisKeys, RedisKeys } from "gossip/internal/redis-keys.js";
import {
  ImportFailureSchema,
  type ImportStoreResponse,
  ImportStoreResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import type { BrowsedStore } from "./browsed-store.js";
import {
  type EntryLine,
  endLine,
  entryLine,
  headerLine,
  invalid,
  type LinePieces,
  MAX_IMPORT_LINES,
  parseLine,
  type StoreLine,
} from "./store-lines.js";
import { watchLosses } from "./store-losses.js";

const PAGE_KEYS = 256;
const PIECE_BYTES = 1_048_576;

/**
 * Yields a store's keys in pages. Only the last page is short, and it may be empty. After the last page, it throws if
 * the store lost keys during the scan.
 */
export async function* keyPages(
  peer: Peer,
  store: Pick<BrowsedStore, "name" | "keys">,
  prefix: string,
  signal: AbortSignal,
  pageKeys = PAGE_KEYS,
): AsyncGenerator<string[]> {
  const checkLosses = await watchLosses(peer, store.name, signal);
  let page: string[] = [];
  for await (const key of store.keys({ prefix })) {
    if (page.push(key) < pageKeys) continue;
    yield page;
    page = [];
    // Yield to the event loop: local shards answer without I/O, so the scan would starve other callers.
    await nextTurn();
    signal.throwIfAborted();
  }
  yield page;
  await checkLosses();
}

/** Yields an export in chunks of text. It reads further entries only after the previous chunk has been consumed. */
export async function* exportStore(
  peer: Peer,
  store: BrowsedStore,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<{ text: string; keys: number }> {
  if (store instanceof RedisKeys) return yield* exportRedis(store, prefix);
  let keys = 0;
  const lineOf = async (key: string): Promise<string> => {
    const entry = await store.entry(key);
    if (entry === undefined) return "";
    keys += 1;
    return entryLine({ key, value: entry.value, expiresAt: entry.expiresAt });
  };
  yield { text: headerLine(store.name, false), keys };
  let readsAtOnce = 1;
  for await (const page of keyPages(peer, store, prefix, signal)) {
    while (page.length > 0) {
      const lines = await Promise.all(page.splice(0, readsAtOnce).map(lineOf));
      const text = lines.join("");
      yield* chunksOf(text, keys);
      readsAtOnce = nextReadsAtOnce(readsAtOnce, text.length / lines.length, PAGE_KEYS);
    }
  }
  yield { text: endLine(keys), keys };
}

async function* exportRedis(
  redis: RedisKeys,
  prefix: string,
): AsyncGenerator<{ text: string; keys: number }> {
  let [keys, header] = [0, headerLine(redis.name, true)];
  for await (const entries of exportRedisKeys(redis, prefix)) {
    keys += entries.filter(({ part }) => part?.isLast ?? true).length;
    yield* chunksOf(header + entries.map(entryLine).join(""), keys);
    header = "";
  }
  yield { text: endLine(keys), keys };
}

/** Yields at least one chunk, so that the caller hears of a scan that finds nothing. */
function* chunksOf(text: string, keys: number): Generator<{ text: string; keys: number }> {
  for (let at = 0; at === 0 || at < text.length; at += PIECE_BYTES)
    yield { text: text.slice(at, at + PIECE_BYTES), keys };
}

/**
 * Returns how many values to read in the next batch: twice as many as in the last batch, but at most `most`. The batch
 * is also limited to about `PIECE_BYTES`, so that large values do not use too much memory.
 */
export function nextReadsAtOnce(readsAtOnce: number, meanBytes: number, most: number): number {
  return Math.min(2 * readsAtOnce, Math.ceil(PIECE_BYTES / meanBytes), most);
}

export async function importLines(
  store: BrowsedStore,
  lines: readonly string[],
  isOverwriting: boolean,
  pieces: LinePieces,
): Promise<ImportStoreResponse> {
  if (lines.length > MAX_IMPORT_LINES) {
    const message = `there are ${lines.length} lines: send at most ${MAX_IMPORT_LINES} in one call`;
    throw invalid(message);
  }
  const parsed = lines.map(parseAt);
  if (store instanceof RedisKeys) return await importRedis(store, parsed, isOverwriting, pieces);
  const response = create(ImportStoreResponseSchema);
  const ifVersion = isOverwriting ? undefined : 0;
  const write = async ({ key, value, expiresAt = Infinity, part }: EntryLine): Promise<void> => {
    if (part !== undefined)
      throw invalid("it is a part of a Redis key: import it into the store redis");
    if (expiresAt <= Date.now()) response.expired += 1;
    else if (await store.put(key, value, { expiresAt, ifVersion })) response.imported += 1;
    else response.existing += 1;
  };
  const writes = parsed.map(async (line) => {
    const whole = line.type === "piece" ? pieces.add(line) : line;
    if (whole?.type === "entry") await write(whole);
  });
  for (const [index, result] of (await Promise.allSettled(writes)).entries()) {
    if (result.status === "rejected")
      response.failure ??= create(ImportFailureSchema, {
        index,
        message: thrownText(result.reason),
      });
  }
  return response;
}

async function importRedis(
  redis: RedisKeys,
  lines: readonly StoreLine[],
  isOverwriting: boolean,
  pieces: LinePieces,
): Promise<ImportStoreResponse> {
  const [entries, indexes]: [EntryLine[], number[]] = [[], []];
  for (const [index, line] of lines.entries()) {
    const whole = line.type === "piece" ? pieces.add(line) : line;
    if (whole?.type !== "entry") continue;
    entries.push(whole);
    indexes.push(index);
  }
  const { failure, ...counts } = await importRedisKeys(redis, entries, isOverwriting);
  return create(ImportStoreResponseSchema, {
    ...counts,
    ...(failure && { failure: { ...failure, index: indexes[failure.index] ?? 0 } }),
  });
}

function parseAt(text: string, index: number): StoreLine {
  try {
    return parseLine(text);
  } catch (cause) {
    throw invalid(`lines[${index}]: ${thrownText(cause)}`, cause);
  }
}
