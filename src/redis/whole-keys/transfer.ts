// Exports the Redis keys of one moment as entries in the form of `json-form.ts`, and imports such entries.

import { randomUUID } from "node:crypto";
import { kept } from "../../base/callbacks.js";
import { thrownText } from "../../base/core/thrown.js";
import type { ImportOutcome } from "../core/primary/importing.js";
import { type KeyPart, packPart, unpackPart } from "../core/primary/key-parts.js";
import { contentOfJson, expiryOf, placeOf, shownKey, storeEntryOf } from "./json-form.js";
import type { RedisKeys } from "./redis-keys.js";

/** One call writes about this many items, so that it does not block the primary for long. */
const CALL_ITEMS = 8_000;
const PROBLEMS: Partial<Record<ImportOutcome, string>> = {
  full: "the store is full: raise its limit, as with CONFIG SET maxmemory",
  orphaned:
    "an earlier line of this key is missing or over ten minutes old, or another import writes the key: import the whole export again",
};

/** A large key has several entries, each with some of its items. */
export interface EntryPart {
  /** The same for all entries of the key. */
  readonly id: string;
  readonly index: number;
  readonly isLast: boolean;
}

export interface TransferredEntry {
  readonly key: string;
  readonly value: unknown;
  readonly expiresAt: number | undefined;
  readonly part?: EntryPart | undefined;
}

export interface ImportResult {
  imported: number;
  existing: number;
  expired: number;
  failure?: { readonly index: number; readonly message: string };
}

/** Yields the entries in groups. It reads one group ahead, and throws if the moment is lost, as in a failover. */
export async function* exportRedisKeys(
  redis: RedisKeys,
  prefix: string,
): AsyncGenerator<TransferredEntry[]> {
  // A prefix with other characters may end inside an escape, so the primary cannot test it.
  const [id = ""] = await redis.call("beginExport", [/^[ -~]*/.exec(prefix)?.[0] ?? ""]);
  const read = (number: number): Promise<string[]> =>
    kept(redis.call("export", [id, String(number)]));
  let partsId = "";
  const entryIn = (packed: string): TransferredEntry => {
    const found = unpackPart(packed);
    const { index, isLast } = found;
    if (index === 0 && !isLast) partsId = randomUUID();
    const part = index === 0 && isLast ? undefined : { id: partsId, index, isLast };
    const { value, expiresAt } = storeEntryOf(found, found.expiry);
    return { key: shownKey(found), value, expiresAt, part };
  };
  try {
    for (let number = 0, next: Promise<string[]> | undefined = read(0); next !== undefined;) {
      const [hasMore, ...parts]: string[] = await next;
      next = hasMore ? read(++number) : undefined;
      yield parts.map(entryIn).filter(({ key }) => key.startsWith(prefix));
    }
  } finally {
    await redis.call("endExport", [id]).catch(() => {});
  }
}

/** Writes the entries in their order, up to the first failure. */
export async function importRedisKeys(
  redis: RedisKeys,
  entries: readonly TransferredEntry[],
  overwrites: boolean,
): Promise<ImportResult> {
  // An import opens with an empty call.
  if (entries.length === 0) await redis.checkRelease();
  const result: ImportResult = { imported: 0, existing: 0, expired: 0 };
  let waiting: { index: number; id: string; part: KeyPart }[] = [];
  let itemCount = 0;
  const send = async (): Promise<void> => {
    const sent = waiting;
    [waiting, itemCount] = [[], 0];
    const words = [overwrites ? "1" : ""];
    for (const { id, part } of sent) words.push(id, packPart(part));
    const outcomes =
      sent.length === 0
        ? []
        : await redis.call("import", words).catch((error) => [thrownText(error)]);
    for (const [at, outcome] of outcomes.entries()) {
      if (outcome === "imported" || outcome === "existing" || outcome === "expired")
        result[outcome] += 1;
      else if (outcome !== "drafted")
        result.failure = {
          index: sent[at]?.index ?? 0,
          message: PROBLEMS[outcome as ImportOutcome] ?? outcome,
        };
    }
  };
  for (const [index, entry] of entries.entries()) {
    try {
      const part = partOf(entry);
      waiting.push({ index, id: entry.part?.id ?? "", part });
      itemCount += part.items.length;
    } catch (error) {
      result.failure = { index, message: thrownText(error) };
    }
    if (itemCount >= CALL_ITEMS) await send();
    if (result.failure !== undefined) break;
  }
  await send();
  return result;
}

function partOf({ key: shown, value, expiresAt, part }: TransferredEntry): KeyPart {
  const content = contentOfJson(value);
  const { database, key } = placeOf(shown);
  const { type, items, state } = content;
  const { index = 0, isLast = true } = part ?? {};
  return {
    database,
    key: content.key ?? key,
    type,
    expiry: expiryOf(content, expiresAt),
    index,
    isLast,
    state,
    items,
  };
}
