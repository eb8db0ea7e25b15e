// A list of strings of any length, from which every type of collection is built. A short one lies in its key's head
// record. A longer one lies in a chain of pages, so a small change rewrites one page and decodes no other.
//
// Invariant: there is always a page, and only a sole page is empty. A page that is over `PAGE` has a single item.

import { detached, pack, unpack } from "../packing.js";
import { eachRange, type Steps } from "../steps.js";
import type { ChainWalks } from "./chain-walks.js";
import { HEAP_BYTES, type MemoryMeter } from "./memory-meter.js";
import {
  firstNumberIn,
  idIn,
  PageChain,
  type Records,
  referenceOf,
  START_BYTES,
} from "./page-chain.js";
import { groupOf, Page, type PageGroup, PageList } from "./page-list.js";
import { GROUPS_MARK, ID_LENGTH } from "./stored-format.js";

/** The limits of a page. Larger pages would take less memory, but each change would replicate more bytes. */
const PAGE = { items: 32, bytes: 2_048 };
const NO_ITEMS: readonly string[] = [];

/** The records in which sequences keep their pages. */
export interface PageStorage extends Records {
  readonly meter: MemoryMeter;
  readonly walks: ChainWalks;
  /** Returns a number that no earlier sequence has used. */
  newId(): number;
  /** Deletes the pages of a sequence, now or later. */
  discard(reference: string): void;
  onDecoded(bytes: number): void;
  onIndexed(pageCount: number): void;
}

export class Sequence {
  readonly #storage: PageStorage;
  readonly #owner: { onChanged(): void };
  #reference: string;
  /** Undefined while the sequence has no stored page. */
  #chain: PageChain | undefined;
  #list: PageList | undefined;
  #dirty: Page[] = [];
  #decoded: Page[] = [];

  constructor(storage: PageStorage, owner: { onChanged(): void }, reference: string) {
    this.#storage = storage;
    this.#owner = owner;
    this.#reference = reference;
    const id = idIn(reference);
    if (id !== "") this.#chain = new PageChain(storage, id);
  }

  get size(): number {
    return this.#pages().size;
  }

  /** The approximate total length of the items. */
  get bytes(): number {
    return this.#pages().bytes;
  }

  /** The number of pages, or 0 if the sequence has not been used since it was read. */
  get loadedPages(): number {
    return this.#list?.pageCount ?? 0;
  }

  /** Returns undefined for an index below 0, or from `size` on. */
  at(index: number): string | undefined {
    if (index < 0 || index >= this.size) return undefined;
    const { page, start } = this.#pages().locate(index);
    return this.#itemsOf(page)[index - start];
  }

  /** Returns the items from `start`, which must not be negative, to before `end`. */
  slice(start = 0, end = this.size): string[] {
    const found: string[] = [];
    const count = Math.min(end, this.size) - start;
    if (count <= 0) return found;
    this.#storage.meter.lend(count * HEAP_BYTES.lentItem);
    const list = this.#pages();
    const place = list.locate(start);
    for (let { page } = place, offset = start - place.start; ; offset = 0) {
      const items = this.#itemsOf(page);
      while (offset < items.length && found.length < count) found.push(items[offset++] as string);
      if (found.length === count) return found;
      page = list.after(page) as Page;
    }
  }

  /** Like {@link slice}, for a range of any length. `add` appends what the caller makes of an item. */
  *collect<Item>(
    start: number,
    end: number,
    add: (found: Item[], item: string) => unknown,
  ): Steps<Item[]> {
    const found: Item[] = [];
    yield* eachRange(Math.min(end, this.size) - start, (from, to) => {
      for (const item of this.slice(start + from, start + to)) add(found, item);
    });
    return found;
  }

  /** Yields the items from `index` on, forwards or backwards. The sequence must not change meanwhile. */
  *from(index: number, step: 1 | -1 = 1): Generator<string> {
    if (index < 0 || index >= this.size) return;
    const { meter } = this.#storage;
    const list = this.#pages();
    const place = list.locate(index);
    let offset = index - place.start;
    for (let page: Page | undefined = place.page; page !== undefined;) {
      const items = this.#itemsOf(page);
      for (; offset >= 0 && offset < items.length; offset += step) {
        meter.lend(HEAP_BYTES.lentItem);
        yield items[offset] as string;
      }
      page = step === 1 ? list.after(page) : list.before(page);
      offset = step === 1 ? 0 : (page?.size ?? 0) - 1;
    }
  }

  /** In a sequence that is sorted by bytes, returns the number of items that are less than `text`. */
  rankOf(text: string): number {
    const { page, start } = this.#pages().search((each) => this.#beginsBefore(each, text));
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
    const list = this.#pages();
    let start = 0;
    for (let page: Page | undefined = list.first; page !== undefined; page = list.after(page)) {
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
    const list = this.#pages();
    const removedCount = Math.min(count, list.size - index);
    if (removedCount + added.length === 0) return;
    this.#owner.onChanged();
    this.#storage.onDecoded(bytesOf(added) + added.length * HEAP_BYTES.decodedItem);
    const { page, start } = list.locate(index);
    const offset = index - start;
    const ownCount = Math.min(removedCount, page.size - offset);
    for (let left = removedCount - ownCount; left > 0;) {
      const next = list.after(page) as Page;
      const taken = Math.min(left, next.size);
      left -= taken;
      if (taken === next.size) this.#drop(next);
      else this.#fill(next, this.#itemsOf(next).slice(taken));
    }
    const old = ownCount === page.size ? NO_ITEMS : this.#itemsOf(page);
    const isAppend = index === list.size && removedCount === 0;
    const items =
      added.length === 1
        ? old.toSpliced(offset, ownCount, added[0] as string)
        : old.slice(0, offset).concat(added, old.slice(offset + ownCount));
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
    const isInline = list.pageCount === 1 && list.first.bytes <= PAGE.bytes;
    if (this.#chain !== undefined) this.#storage.walks.forget(this.#chain.id);
    else if (!isInline) {
      const id = this.#storage.newId().toString(36).padStart(ID_LENGTH, "0");
      this.#chain = new PageChain(this.#storage, id);
    }
    const chain = this.#chain;
    if (list.changedGroups.size > 0) {
      for (const group of list.changedGroups) chain?.writeGroup(group);
      list.changedGroups.clear();
    }
    const hasGroups = list.groups.length > 1;
    const firstGroup = list.groups[0] as PageGroup;
    if (!hasGroups && firstGroup.storedNumber !== 0) chain?.writeGroup(firstGroup);
    if (isInline || chain === undefined) return this.#saveInline(list.first);
    for (const page of this.#dirty) {
      if (page.group) chain.writePage(page, page.items as string[], list.numberAfter(page));
      page.isDirty = false;
    }
    this.#dirty = [];
    return referenceOf(chain.id, firstGroup.firstNumber, hasGroups);
  }

  /** Deletes the stored pages. The sequence must not be used afterwards. */
  discard(): void {
    if (this.#chain === undefined) return;
    this.#storage.walks.forget(this.#chain.id);
    const reference = this.save();
    if (idIn(reference) !== "") this.#storage.discard(reference);
  }

  /** Frees the decoded items of stored pages. Call it only when there is no unsaved change. */
  unload(): void {
    this.#reference = this.#list === undefined ? detached(this.#reference) : "";
    for (const page of this.#decoded) {
      const first = page.items?.[0];
      if (first === undefined) continue;
      page.start = detached(first.slice(0, START_BYTES));
      page.items = page.partCount === 0 ? page.items?.map(detached) : undefined;
    }
    this.#decoded = [];
  }

  #pages(): PageList {
    return this.#list ?? this.#load();
  }

  #load(): PageList {
    const chain = this.#chain;
    const groups = chain === undefined ? [this.#inlineGroup()] : this.#storedGroups(chain);
    const list = new PageList(groups, (firstNumber, count) => {
      this.#storage.onIndexed(count);
      return (this.#chain as PageChain).readPages(firstNumber, count).pages;
    });
    if (groups.length > 1 && groups[0]?.storedNumber === 0)
      for (const group of groups) list.changedGroups.add(group);
    this.#list = list;
    return list;
  }

  #inlineGroup(): PageGroup {
    const page = new Page(1);
    page.items = unpack(this.#reference, 1);
    page.size = page.items.length;
    page.bytes = bytesOf(page.items);
    this.#decoded.push(page);
    this.#storage.onDecoded(page.size * HEAP_BYTES.decodedItem);
    return groupOf([page]);
  }

  #storedGroups(chain: PageChain): PageGroup[] {
    const firstNumber = firstNumberIn(this.#reference);
    const groups = this.#reference.endsWith(GROUPS_MARK)
      ? chain.readGroups(firstNumber)
      : this.#storage.walks.groupsOf(chain, firstNumber);
    this.#storage.onIndexed(groups[0]?.pages.length ?? 0);
    return groups;
  }

  #saveInline(page: Page): string {
    const items = page.items ?? this.#chain?.readItems(page) ?? [];
    page.items = items;
    this.#chain?.deletePage(page);
    this.#chain = undefined;
    page.isDirty = false;
    this.#dirty = [];
    return items.length === 0 ? "" : `i${pack(items)}`;
  }

  #itemsOf(page: Page): string[] {
    if (page.items !== undefined) return page.items;
    this.#storage.onDecoded(page.bytes + page.size * HEAP_BYTES.decodedItem);
    page.items = (this.#chain as PageChain).readItems(page);
    this.#decoded.push(page);
    return page.items;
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
    this.#pages().resize(page, items.length, bytesOf(items));
    this.#markDirty(page);
  }

  #markDirty(page: Page): void {
    if (page.isDirty) return;
    this.#itemsOf(page);
    this.#storage.meter.keep(HEAP_BYTES.record);
    this.#dirty.push(page);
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
        current = this.#pages().insertAfter(current);
        this.#storage.onIndexed(1);
      }
      this.#fill(current, items.slice(start, end));
    }
  }

  #mergeWithNext(page: Page): void {
    if (2 * page.size > PAGE.items || 2 * page.bytes > PAGE.bytes) return;
    const next = this.#pages().after(page);
    if (next === undefined || 2 * (page.size + next.size) > PAGE.items) return;
    if (2 * (page.bytes + next.bytes) > PAGE.bytes) return;
    this.#fill(page, this.#itemsOf(page).concat(this.#itemsOf(next)));
    this.#drop(next);
  }

  #drop(page: Page): void {
    // The previous page stores the number of its successor.
    const previous = this.#pages().before(page);
    if (previous !== undefined) this.#markDirty(previous);
    this.#storage.meter.keep(page.partCount * HEAP_BYTES.record);
    // Remove the page first, because that may load its group, which follows the stored pages.
    this.#pages().remove(page);
    this.#chain?.deletePage(page);
    page.items = undefined;
  }
}

function bytesOf(items: readonly string[]): number {
  let bytes = 0;
  for (const item of items) bytes += item.length;
  return bytes;
}
