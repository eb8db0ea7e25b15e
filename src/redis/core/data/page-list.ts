// The pages of one sequence in their order, with an index that finds a page by the position of an item.
//
// Invariant: a page's `size` changes only through `resize`, so each group's size is the sum over its pages.

/** A group is split beyond this many pages. A search visits each group, and then each page of one group. */
const GROUP_PAGES = 128;

interface Group {
  readonly pages: Page[];
  size: number;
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
  previous: Page | undefined;
  next: Page | undefined;
  group: Group | undefined;

  constructor(number: number) {
    this.number = number;
  }
}

/** A page, and the position of its first item in the sequence. */
export interface Place {
  readonly page: Page;
  readonly start: number;
}

export class PageList {
  /** The number of items. */
  size = 0;
  pageCount = 0;
  readonly #groups: Group[] = [];

  get first(): Page {
    return this.#groups[0]?.pages[0] as Page;
  }

  get last(): Page {
    return this.#groups.at(-1)?.pages.at(-1) as Page;
  }

  /** Inserts an empty page. `previous` may be undefined only for the list's first page. */
  insert(page: Page, previous: Page | undefined): void {
    const group = previous?.group ?? { pages: [], size: 0 };
    if (previous === undefined) this.#groups.push(group);
    group.pages.splice(group.pages.lastIndexOf(previous as Page) + 1, 0, page);
    page.group = group;
    page.previous = previous;
    page.next = previous?.next;
    if (page.next !== undefined) page.next.previous = page;
    if (previous !== undefined) previous.next = page;
    this.pageCount += 1;
    if (group.pages.length > GROUP_PAGES) this.#split(group);
  }

  remove(page: Page): void {
    const group = page.group as Group;
    this.resize(page, 0);
    group.pages.splice(group.pages.indexOf(page), 1);
    if (group.pages.length === 0) this.#groups.splice(this.#groups.indexOf(group), 1);
    if (page.previous !== undefined) page.previous.next = page.next;
    if (page.next !== undefined) page.next.previous = page.previous;
    page.group = undefined;
    this.pageCount -= 1;
  }

  resize(page: Page, size: number): void {
    (page.group as Group).size += size - page.size;
    this.size += size - page.size;
    page.size = size;
  }

  /** Finds the page with the item at `index`. For the index `size`, it is the last page. */
  locate(index: number): Place {
    const { last } = this;
    if (index >= this.size - last.size) return { page: last, start: this.size - last.size };
    let start = 0;
    for (const group of this.#groups) {
      if (index < start + group.size) {
        for (const page of group.pages) {
          if (index < start + page.size) return { page, start };
          start += page.size;
        }
      }
      start += group.size;
    }
    throw new RangeError(`a sequence has no item ${index}`);
  }

  /** Finds the last page for which `isBefore` holds, or else the first page. It must hold for a prefix of the pages. */
  search(isBefore: (page: Page) => boolean): Place {
    const groups = this.#groups;
    const groupIndex = lastIndexWith(groups, ({ pages }) => isBefore(pages[0] as Page));
    const { pages } = groups[groupIndex] as Group;
    const pageIndex = lastIndexWith(pages, isBefore);
    let start = 0;
    for (let at = 0; at < groupIndex; at += 1) start += (groups[at] as Group).size;
    for (let at = 0; at < pageIndex; at += 1) start += (pages[at] as Page).size;
    return { page: pages[pageIndex] as Page, start };
  }

  #split(group: Group): void {
    const second: Group = { pages: group.pages.splice(GROUP_PAGES / 2), size: 0 };
    for (const page of second.pages) {
      page.group = second;
      second.size += page.size;
    }
    group.size -= second.size;
    this.#groups.splice(this.#groups.indexOf(group) + 1, 0, second);
  }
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
