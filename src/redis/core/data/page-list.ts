// The pages of one sequence in their order, with an index that finds a page by the position of an item. The pages are
// in groups, and a group's pages are loaded when one of them is needed.
//
// Invariant: a page's `size` and `bytes` change only through `resize`, so each group has the sums over its pages.

import { PrefixSums } from "./prefix-sums.js";

/** A group is split beyond this many pages. A search visits each page of one group. */
export const GROUP_PAGES = 128;

/** What is known of a group without its pages. */
export interface PageGroupSummary {
  readonly firstNumber: number;
  readonly pageCount: number;
  /** The number of items. */
  readonly size: number;
  readonly bytes: number;
  readonly highestNumber: number;
}

/** A run of consecutive pages. */
export class PageGroup implements PageGroupSummary {
  firstNumber: number;
  pageCount: number;
  size: number;
  bytes: number;
  highestNumber: number;
  /** The pages that are loaded, from the first on. */
  pages: Page[] = [];
  /** The page number in the key of the group's record, or 0 if it has none. */
  storedNumber = 0;
  /** Its place among the groups. It is current while the list has its sums. */
  index = 0;
  previous: PageGroup | undefined;
  next: PageGroup | undefined;

  constructor(summary: PageGroupSummary) {
    this.firstNumber = summary.firstNumber;
    this.pageCount = summary.pageCount;
    this.size = summary.size;
    this.bytes = summary.bytes;
    this.highestNumber = summary.highestNumber;
  }
}

/** A run of consecutive items, which is stored as one record. */
export class Page {
  readonly number: number;
  /** The number of items. */
  size = 0;
  /** The total length of the items. */
  bytes = 0;
  /** The items, if they are decoded. */
  items: string[] | undefined;
  /** The start of the first item, which stays in memory for searches while the items are not decoded. */
  start = "";
  /** The number of records that hold this page in the store. */
  partCount = 0;
  isDirty = false;
  /** Undefined once the page has been removed. */
  group: PageGroup | undefined;

  constructor(number: number) {
    this.number = number;
  }
}

/** A page, and the position of its first item in the sequence. */
export interface PagePlace {
  readonly page: Page;
  readonly start: number;
}

/** Reads the first `count` pages of a chain. */
export type LoadPages = (firstNumber: number, count: number) => Page[];

export class PageList {
  /** The number of items. */
  size = 0;
  bytes = 0;
  pageCount = 0;
  readonly groups: PageGroup[];
  /** The groups whose records are out of date. A removed group has no pages. */
  readonly changedGroups = new Set<PageGroup>();
  readonly #load: LoadPages;
  #lastNumber = 0;
  /** The sums of the groups' sizes. They are dropped when a group is added or removed, and rebuilt when needed. */
  #sums: PrefixSums | undefined;

  constructor(groups: PageGroup[], load: LoadPages) {
    this.groups = groups;
    this.#load = load;
    let previous: PageGroup | undefined;
    for (const group of groups) {
      link(previous, group);
      previous = group;
      this.size += group.size;
      this.bytes += group.bytes;
      this.pageCount += group.pageCount;
      this.#lastNumber = Math.max(this.#lastNumber, group.highestNumber);
    }
  }

  get first(): Page {
    return this.#firstIn(this.groups[0] as PageGroup);
  }

  get last(): Page {
    return this.#pagesOf(this.groups.at(-1) as PageGroup).at(-1) as Page;
  }

  after(page: Page): Page | undefined {
    const group = page.group as PageGroup;
    const pages = this.#pagesOf(group);
    return pages[pages.indexOf(page) + 1] ?? (group.next && this.#pagesOf(group.next)[0]);
  }

  before(page: Page): Page | undefined {
    const { pages, previous } = page.group as PageGroup;
    const index = pages.indexOf(page);
    return index > 0 ? pages[index - 1] : previous && this.#pagesOf(previous).at(-1);
  }

  /** Returns the number of the page after this one without loading it, or 0. */
  numberAfter(page: Page): number {
    const group = page.group as PageGroup;
    const pages = this.#pagesOf(group);
    return pages[pages.indexOf(page) + 1]?.number ?? group.next?.firstNumber ?? 0;
  }

  /** Adds an empty page, and returns it. */
  insertAfter(previous: Page): Page {
    const group = previous.group as PageGroup;
    const pages = this.#pagesOf(group);
    const page = new Page(++this.#lastNumber);
    pages.splice(pages.lastIndexOf(previous) + 1, 0, page);
    page.group = group;
    group.highestNumber = page.number;
    group.pageCount += 1;
    this.pageCount += 1;
    if (group.pageCount > GROUP_PAGES) this.#split(group);
    return page;
  }

  remove(page: Page): void {
    const group = page.group as PageGroup;
    const pages = this.#pagesOf(group);
    // A group's record names the first page of the next group.
    if (pages[0] === page && group.previous) this.changedGroups.add(group.previous);
    this.resize(page, 0, 0);
    pages.splice(pages.indexOf(page), 1);
    page.group = undefined;
    group.firstNumber = pages[0]?.number ?? 0;
    group.pageCount -= 1;
    this.pageCount -= 1;
    if (group.pageCount > 0) return;
    this.groups.splice(this.groups.indexOf(group), 1);
    link(group.previous, group.next);
    this.#sums = undefined;
  }

  resize(page: Page, size: number, bytes: number): void {
    const group = page.group as PageGroup;
    this.#grow(group, size - page.size, bytes - page.bytes);
    page.size = size;
    page.bytes = bytes;
    if (this.groups.length > 1) this.changedGroups.add(group);
  }

  /** Finds the page with the item at `index`. For the index `size`, it is the last page. */
  locate(index: number): PagePlace {
    const lastGroup = this.groups.at(-1) as PageGroup;
    if (index >= this.size - lastGroup.size)
      return this.#locateIn(lastGroup, this.size - lastGroup.size, index);
    const isInFirst = index < (this.groups[0] as PageGroup).size;
    const groupIndex = isInFirst ? 0 : this.#currentSums().countWithin(index);
    return this.#locateIn(this.groups[groupIndex] as PageGroup, this.#startOf(groupIndex), index);
  }

  /** Finds the last page for which `isBefore` holds, or else the first page. It must hold for a prefix of the pages. */
  search(isBefore: (page: Page) => boolean): PagePlace {
    const { groups } = this;
    const groupIndex = lastIndexWith(groups, (group) => isBefore(this.#firstIn(group)));
    const pages = this.#pagesOf(groups[groupIndex] as PageGroup);
    const pageIndex = lastIndexWith(pages, isBefore);
    let start = this.#startOf(groupIndex);
    for (let at = 0; at < pageIndex; at += 1) start += (pages[at] as Page).size;
    return { page: pages[pageIndex] as Page, start };
  }

  #startOf(groupIndex: number): number {
    return groupIndex === 0 ? 0 : this.#currentSums().sumOfFirst(groupIndex);
  }

  #currentSums(): PrefixSums {
    if (this.#sums !== undefined) return this.#sums;
    for (const [index, group] of this.groups.entries()) group.index = index;
    this.#sums = new PrefixSums(this.groups.map(({ size }) => size));
    return this.#sums;
  }

  #locateIn(group: PageGroup, groupStart: number, index: number): PagePlace {
    const pages = this.#pagesOf(group);
    const last = pages.at(-1) as Page;
    const lastStart = groupStart + group.size - last.size;
    if (index >= lastStart) return { page: last, start: lastStart };
    let at = 0;
    let start = groupStart;
    for (; index >= start + (pages[at] as Page).size; at += 1) start += (pages[at] as Page).size;
    return { page: pages[at] as Page, start };
  }

  #firstIn(group: PageGroup): Page {
    return group.pages[0] ?? (this.#loadInto(group, 1)[0] as Page);
  }

  #pagesOf(group: PageGroup): Page[] {
    if (group.pages.length === group.pageCount) return group.pages;
    const pages = this.#loadInto(group, group.pageCount);
    // A stored page's bytes include the lengths of its items, so the sum differs from the one that was saved.
    this.#grow(group, 0, pages.reduce((sum, { bytes }) => sum + bytes, 0) - group.bytes);
    return pages;
  }

  #loadInto(group: PageGroup, count: number): Page[] {
    const added = this.#load(group.firstNumber, count).slice(group.pages.length);
    for (const page of added) page.group = group;
    group.pages.push(...added);
    return group.pages;
  }

  #grow(group: PageGroup, size: number, bytes: number): void {
    group.size += size;
    group.bytes += bytes;
    this.#sums?.add(group.index, size);
    this.size += size;
    this.bytes += bytes;
  }

  #split(group: PageGroup): void {
    const second = groupOf(group.pages.splice(GROUP_PAGES / 2));
    group.pageCount -= second.pageCount;
    group.size -= second.size;
    group.bytes -= second.bytes;
    link(second, group.next);
    link(group, second);
    this.groups.splice(this.groups.lastIndexOf(group) + 1, 0, second);
    this.changedGroups.add(group).add(second);
    this.#sums = undefined;
  }
}

/** Returns a group whose pages are loaded. */
export function groupOf(pages: Page[]): PageGroup {
  const group = new PageGroup({
    firstNumber: (pages[0] as Page).number,
    pageCount: pages.length,
    size: pages.reduce((sum, { size }) => sum + size, 0),
    bytes: pages.reduce((sum, { bytes }) => sum + bytes, 0),
    highestNumber: pages.reduce((most, { number }) => Math.max(most, number), 0),
  });
  group.pages = pages;
  for (const page of pages) page.group = group;
  return group;
}

function link(first: PageGroup | undefined, second: PageGroup | undefined): void {
  if (first !== undefined) first.next = second;
  if (second !== undefined) second.previous = first;
}

/** A binary search that never tests the first item. */
function lastIndexWith<Item>(items: readonly Item[], holds: (item: Item) => boolean): number {
  let low = 0;
  for (let high = items.length - 1; low < high;) {
    const middle = (low + high + 1) >> 1;
    if (holds(items[middle] as Item)) low = middle;
    else high = middle - 1;
  }
  return low;
}
