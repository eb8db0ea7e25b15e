// Reads a Redis key's value in pages, for the dashboard. It counts as no use of the key.

import type {
  FoundItems,
  GroupSummary,
  PageItem,
  TextPlace,
  ValuePage,
} from "../core/primary/value-excerpts.js";
import { checkDatabase, type Place } from "./json-form.js";
import type { RedisKeys } from "./redis-keys.js";

export interface PageRequest {
  /** The number of items, or of a string's bytes, to skip. */
  readonly offset: number;
  /** Only the items that contain this text count, unless it is empty. */
  readonly filter?: string;
  /** The text of an item that is read in place of the value. */
  readonly text?: TextPlace | undefined;
  readonly signal?: AbortSignal;
}

/** Resolves with undefined for an absent key or item. */
export async function readValuePage(
  redis: RedisKeys,
  { database, key }: Place,
  { offset, filter = "", text, signal }: PageRequest,
): Promise<(ValuePage & { groups: GroupSummary[]; matches?: number }) | undefined> {
  checkDatabase(database);
  const ask = async <Answer>(operation: "view" | "find" | "groups", ...words: string[]) => {
    const [json] = await redis.call(operation, [key, ...words], database);
    return json === undefined ? undefined : (JSON.parse(json) as Answer);
  };
  const page = await ask<ValuePage>(
    "view",
    String(offset),
    ...(text ? [JSON.stringify(text)] : []),
  );
  if (page === undefined) return undefined;
  const groups = (page.type === "stream" && (await ask<GroupSummary[]>("groups"))) || [];
  if (filter === "" || page.type === "string") return { ...page, groups };
  const end = offset + page.pageLength;
  const [equal, others]: [PageItem[], PageItem[]] = [[], []];
  let matches = 0;
  for (let from: number | undefined = 0; from !== undefined; signal?.throwIfAborted()) {
    const found: FoundItems | undefined = await ask(
      "find",
      String(from),
      filter,
      String(end - others.length),
    );
    equal.push(...(found?.equal ?? []));
    others.push(...(found?.others ?? []));
    matches += found?.count ?? 0;
    from = found?.next;
  }
  return { ...page, groups, matches, items: [...equal, ...others].slice(offset, end) };
}
