// Reads and writes a collection in pieces whose size suits its items, which may have a byte or megabytes.

import type { Redis } from "ioredis";

const FIRST_ITEMS = 16;
const MAX_ITEMS = 200;
const PAGE_BYTES = 1_048_576;

export interface Page<Item> {
  readonly items: Item[];
  /** Where the next page starts. Undefined after the last page. */
  readonly next: string | undefined;
}

/** Each page asks for as many items as would fill `PAGE_BYTES`, judged by the page before. */
export async function* pagesOf<Item>(
  first: string,
  read: (start: string, count: number) => Promise<Page<Item>>,
): AsyncGenerator<Item[]> {
  let count = FIRST_ITEMS;
  for (let start: string | undefined = first; start !== undefined;) {
    const { items, next }: Page<Item> = await read(start, count);
    yield items;
    count = Math.min(MAX_ITEMS, Math.ceil((count * PAGE_BYTES) / bytesOf(items)));
    start = next;
  }
}

/** Sends the items in several commands if they are large. An item has `width` words. */
export async function addItems(
  to: Redis,
  head: readonly [command: string, key: Buffer],
  words: readonly Buffer[],
  width: number,
): Promise<void> {
  if (words.length > width && bytesOf(words) > 2 * PAGE_BYTES) {
    const middle = width * Math.floor(words.length / width / 2);
    await addItems(to, head, words.slice(0, middle), width);
    await addItems(to, head, words.slice(middle), width);
  } else if (words.length > 0) await to.call(head[0], [head[1], ...words]);
}

function bytesOf(reply: unknown): number {
  if (Array.isArray(reply)) return reply.reduce((sum, item) => sum + bytesOf(item), 0);
  return Buffer.isBuffer(reply) ? reply.length : 0;
}
