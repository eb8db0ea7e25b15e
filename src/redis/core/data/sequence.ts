// A list of strings of any length, from which every type of collection is built. A short one lies in its key's head
// record. A longer one lies in a chain of pages, so a small change rewrites one page and decodes no other.
//
// Invariant: there is always a page, and only a sole page is empty. A page that is over `PAGE` has a single item.

import { detached, pack, uint32At, uint32Text, unpack, unpackOne } from "../packing.js";
import { eachRange, type Steps } from "../steps.js";
import { Page, PageList } from "./page-list.js";
import { ID_LENGTH, PAGE_HEAD_BYTES, PART_BYTES, pageKeyOf } from "./stored-format.js";

/** The limits of a page. Larger pages would take less memory, but each change would replicate more bytes. */
const PAGE = { items: 32, bytes: 2_048 };
const START_BYTES = 48;
/** The heap that a decoded item takes in addition to its bytes. */
const ITEM_BYTES = 40;
const NO_ITEMS: readonly string[] = [];

/** The records in which sequences keep their pages. */
export interface PageStorage {
  read(key: string): string | undefined;
  /** Deletes the record if `text` is undefined. */
  write(key: string, text: string | undefined): void;
  /** Returns a number that no earlier sequence has used. */
  newId(): number;
  onDecoded(bytes: number): void;
}

export class Sequence {
  readonly #storage: PageStorage;
  readonly #owner: { onChanged(): void };
  #reference: string;
  /** Empty while the sequence has no stored page. */
  #id: string;
  #list: PageList | undefined;
  #bytes = 0;
  #lastNumber = 0;
  #dirty: Page[] = [];
  #decoded: Page[] = [];

  constructor(storage: PageStorage, owner: { onChanged(): void }, reference: string) {
    this.#storage = storage;
    this.#owner = owner;
    this.#reference = reference;
    this.#id = idIn(reference);
  }

  get size(): number {
    return this.#pages.size;
  }

  /** The approximate total length of the items. */
  get bytes(): number {
    return this.#pages.size === 0 ? 0 : this.#bytes;
  }

  /** The number of pages that are indexed in memory. */
  get loadedPages(): number {
    return this.#list?.pageCount ?? 0;
  }

  /** Returns undefined for an index below 0, or from `size` on. */
  at(index: number): string | undefined {
    if (index < 0 || index >= this.size) return undefined;
    const { page, start } = this.#pages.locate(index);
    return this.#itemsOf(page)[index - start];
  }

  /** Returns the items from `start`, which must not be negative, to before `end`. */
  slice(start = 0, end = this.size): string[] {
    const found: string[] = [];
    const count = Math.min(end, this.size) - start;
    if (count <= 0) return found;
    const place = this.#pages.locate(start);
    let offset = start - place.start;
    for (let { page } = place; found.length < count; page = page.next as Page, offset = 0) {
      const items = this.#itemsOf(page);
      while (offset < items.length && found.length < count) found.push(items[offset++] as string);
    }
    return found;
  }

  /** Yields the items from `index` on, forwards or backwards. The sequence must not change meanwhile. */
  *from(index: number, step: 1 | -1 = 1): Generator<string> {
    if (index < 0 || index >= this.size) return;
    const place = this.#pages.locate(index);
    let offset = index - place.start;
    for (let page: Page | undefined = place.page; page !== undefined;) {
      const items = this.#itemsOf(page);
      for (; offset >= 0 && offset < items.length; offset += step) yield items[offset] as string;
      page = step === 1 ? page.next : page.previous;
      offset = step === 1 ? 0 : (page?.size ?? 0) - 1;
    }
  }

  /** In a sequence that is sorted by bytes, returns the number of items that are less than `text`. */
  rankOf(text: string): number {
    const { page, start } = this.#pages.search((each) => this.#beginsBefore(each, text));
    const items = this.#itemsOf(page);
    let low = 0;
    for (let high = items.length; low < high;) {
      const middle = (low + high) >> 1;
      if ((items[middle] as string) < text) low = middle + 1;
      else high = middle;
    }
    return start + low;
  }

  /** Returns the index of the first item that begins with `prefix`, or -1. It visits each earlier item. */
  indexOfPrefix(prefix: string): number {
    let start = 0;
    for (let page: Page | undefined = this.#pages.first; page !== undefined; page = page.next) {
      const index = this.#itemsOf(page).findIndex((item) => item.startsWith(prefix));
      if (index >= 0) return start + index;
      start += page.size;
    }
    return -1;
  }

  set(index: number, item: string): void {
    this.splice(index, 1, [item]);
  }

  push(item: string): void {
    this.splice(this.size, 0, [item]);
  }

  pushAll(items: readonly string[]): Steps {
    return eachRange(items.length, (start, end) =>
      this.splice(this.size, 0, items.slice(start, end)),
    );
  }

  /** Replaces `count` items from `index` on by `added`. The index must be from 0 to `size`. */
  splice(index: number, count: number, added: readonly string[] = NO_ITEMS): void {
    const list = this.#pages;
    const removedCount = Math.min(count, list.size - index);
    if (removedCount + added.length === 0) return;
    this.#owner.onChanged();
    this.#storage.onDecoded(bytesOf(added) + added.length * ITEM_BYTES);
    const { page, start } = list.locate(index);
    const offset = index - start;
    const ownCount = Math.min(removedCount, page.size - offset);
    for (let left = removedCount - ownCount; left > 0;) {
      const next = page.next as Page;
      const taken = Math.min(left, next.size);
      left -= taken;
      if (taken === next.size) this.#drop(next);
      else this.#fill(next, this.#itemsOf(next).slice(taken));
    }
    const old = ownCount === page.size ? NO_ITEMS : this.#itemsOf(page);
    const isAppend = page.next === undefined && offset === page.size;
    const items = old.slice(0, offset).concat(added, old.slice(offset + ownCount));
    if (items.length === 0 && list.pageCount > 1) return this.#drop(page);
    this.#fill(page, items);
    if (items.length > PAGE.items || page.bytes > PAGE.bytes)
      this.#split(page, isAppend ? 1 : 0.625);
    else if (ownCount > added.length) this.#mergeWithNext(page);
  }

  /** Writes the changed pages, and returns the reference for the head record. */
  save(): string {
    const list = this.#list;
    if (list === undefined) return this.#reference;
    const { first } = list;
    if (list.pageCount === 1 && first.bytes <= PAGE.bytes) {
      const items = this.#itemsOf(first);
      this.#deleteParts(first, 0);
      this.#id = "";
      first.isDirty = false;
      this.#dirty = [];
      return items.length === 0 ? "" : `i${pack(items)}`;
    }
    this.#id ||= this.#storage.newId().toString(36).padStart(ID_LENGTH, "0");
    for (const page of this.#dirty) if (page.group !== undefined) this.#write(page);
    this.#dirty = [];
    return `p${this.#id}${first.number}`;
  }

  /** Deletes the stored pages. The sequence must not be used afterwards. */
  discard(): void {
    if (this.#id === "") return;
    for (let page: Page | undefined = this.#pages.first; page !== undefined; page = page.next)
      this.#deleteParts(page, 0);
  }

  /** Frees the decoded items of stored pages. Call it only when there is no unsaved change. */
  unload(): void {
    this.#reference = this.#list === undefined ? detached(this.#reference) : "";
    this.#id = detached(this.#id);
    for (const page of this.#decoded) {
      const first = page.items?.[0];
      if (first === undefined) continue;
      page.start = detached(first.slice(0, START_BYTES));
      page.items = page.partCount === 0 ? page.items?.map(detached) : undefined;
    }
    this.#decoded = [];
  }

  get #pages(): PageList {
    return this.#list ?? this.#load();
  }

  #load(): PageList {
    const list = new PageList();
    const reference = this.#reference;
    if (this.#id === "") {
      const page = new Page(++this.#lastNumber);
      list.insert(page, undefined);
      page.items = unpack(reference, 1);
      this.#decoded.push(page);
      this.#resize(list, page, page.items.length, bytesOf(page.items));
    } else this.#loadChain(list, Number(reference.slice(1 + ID_LENGTH)));
    this.#list = list;
    return list;
  }

  #loadChain(list: PageList, firstNumber: number): void {
    let previous: Page | undefined;
    for (let number = firstNumber; number !== 0;) {
      const page = new Page(number);
      const text = this.#readPart(page, 0);
      const length = uint32At(text, 8);
      list.insert(page, previous);
      this.#resize(list, page, uint32At(text, 4), length - PAGE_HEAD_BYTES);
      page.partCount = Math.ceil(length / PART_BYTES);
      page.start = detached(unpackOne(text, PAGE_HEAD_BYTES).slice(0, START_BYTES));
      this.#lastNumber = Math.max(this.#lastNumber, number);
      previous = page;
      number = uint32At(text, 0);
    }
  }

  #itemsOf(page: Page): string[] {
    if (page.items !== undefined) return page.items;
    let text = "";
    for (let part = 0; part < page.partCount; part += 1) text += this.#readPart(page, part);
    page.items = unpack(text, PAGE_HEAD_BYTES);
    this.#decoded.push(page);
    this.#storage.onDecoded(text.length + page.size * ITEM_BYTES);
    return page.items;
  }

  #readPart({ number }: Page, part: number): string {
    const text = this.#storage.read(pageKeyOf(this.#id, number, part));
    if (text === undefined) throw new Error("a page of a collection is missing");
    return text;
  }

  /** Whether the page's first item is less than `text`. It decodes the page only if the item's start cannot tell. */
  #beginsBefore(page: Page, text: string): boolean {
    const { items, start } = page;
    if (items === undefined && (start.length < START_BYTES || !text.startsWith(start)))
      return start < text;
    return (this.#itemsOf(page)[0] as string) < text;
  }

  #fill(page: Page, items: string[]): void {
    if (page.items === undefined) this.#decoded.push(page);
    page.items = items;
    this.#resize(this.#pages, page, items.length, bytesOf(items));
    this.#markDirty(page);
  }

  #resize(list: PageList, page: Page, size: number, bytes: number): void {
    list.resize(page, size);
    this.#bytes += bytes - page.bytes;
    page.bytes = bytes;
  }

  #markDirty(page: Page): void {
    if (!page.isDirty) this.#dirty.push(page);
    page.isDirty = true;
  }

  /** Spreads a page's items over pages that are filled to `share`. Below 1, it leaves room for later insertions. */
  #split(page: Page, share: number): void {
    const items = page.items as string[];
    let current = page;
    for (let start = 0, end = 0; start < items.length; start = end) {
      const maxEnd = Math.min(items.length, start + share * PAGE.items);
      let bytes = (items[end++] as string).length;
      for (; end < maxEnd; end += 1) {
        bytes += (items[end] as string).length;
        if (bytes > share * PAGE.bytes) break;
      }
      if (start > 0) {
        const next = new Page(++this.#lastNumber);
        this.#pages.insert(next, current);
        current = next;
      }
      this.#fill(current, items.slice(start, end));
    }
  }

  #mergeWithNext(page: Page): void {
    const { next } = page;
    if (next === undefined || 2 * (page.size + next.size) > PAGE.items) return;
    if (2 * (page.bytes + next.bytes) > PAGE.bytes) return;
    this.#fill(page, this.#itemsOf(page).concat(this.#itemsOf(next)));
    this.#drop(next);
  }

  #drop(page: Page): void {
    // The previous page stores the number of its successor.
    if (page.previous !== undefined) this.#markDirty(page.previous);
    this.#deleteParts(page, 0);
    this.#bytes -= page.bytes;
    this.#pages.remove(page);
    page.items = undefined;
  }

  #write(page: Page): void {
    const items = pack(this.#itemsOf(page));
    const length = PAGE_HEAD_BYTES + items.length;
    const text =
      uint32Text(page.next?.number ?? 0) + uint32Text(page.size) + uint32Text(length) + items;
    const partCount = Math.ceil(length / PART_BYTES);
    for (let part = 0; part < partCount; part += 1) {
      const key = pageKeyOf(this.#id, page.number, part);
      this.#storage.write(key, text.slice(part * PART_BYTES, (part + 1) * PART_BYTES));
    }
    this.#deleteParts(page, partCount);
    page.isDirty = false;
  }

  #deleteParts(page: Page, keptCount: number): void {
    for (let part = keptCount; part < page.partCount; part += 1)
      this.#storage.write(pageKeyOf(this.#id, page.number, part), undefined);
    page.partCount = keptCount;
  }
}

/** Returns the id in a sequence's reference, or an empty text if the sequence has no pages. */
export function idIn(reference: string): string {
  return reference[0] === "p" ? reference.slice(1, 1 + ID_LENGTH) : "";
}

function bytesOf(items: readonly string[]): number {
  let bytes = 0;
  for (const item of items) bytes += item.length;
  return bytes;
}
