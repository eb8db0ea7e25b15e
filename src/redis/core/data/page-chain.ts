// The records of one sequence's pages and groups, as `stored-format.ts` defines them.

import { detached, pack, uint32At, uint32Text, unpack, unpackOne } from "../packing.js";
import { Page, PageGroup, type PageGroupSummary } from "./page-list.js";
import {
  GROUPS_MARK,
  groupKeyOf,
  ID_LENGTH,
  PAGE_HEAD_BYTES,
  PART_BYTES,
  pageKeyOf,
} from "./stored-format.js";

/** This much of a page's first item is kept for searches. */
export const START_BYTES = 48;
/** The time that it takes to read or delete a record, as a number of bytes that take as long. */
const RECORD_WORK = 2_048;

export interface Records {
  read(key: string): string | undefined;
  /** Deletes the record if `text` is undefined. */
  write(key: string, text: string | undefined): void;
}

/** A stored page, and the number of the next one or 0. */
interface Link {
  readonly page: Page;
  readonly nextNumber: number;
}

export class PageChain {
  readonly id: string;
  readonly #records: Records;

  constructor(records: Records, id: string) {
    this.#records = records;
    this.id = detached(id);
  }

  /** Reads a page without its items. Returns undefined if it does not exist. */
  find(number: number): Link | undefined {
    const text = this.#records.read(pageKeyOf(this.id, number, 0));
    if (text === undefined) return undefined;
    const page = new Page(number);
    const length = uint32At(text, 8);
    page.size = uint32At(text, 4);
    page.bytes = length - PAGE_HEAD_BYTES;
    page.partCount = Math.ceil(length / PART_BYTES);
    page.start = detached(unpackOne(text, PAGE_HEAD_BYTES).slice(0, START_BYTES));
    return { page, nextNumber: uint32At(text, 0) };
  }

  /** Reads up to `count` pages without their items. */
  readPages(firstNumber: number, count: number): { pages: Page[]; nextNumber: number } {
    const pages: Page[] = [];
    let nextNumber = firstNumber;
    while (nextNumber !== 0 && pages.length < count) {
      const found = this.find(nextNumber) ?? failMissing();
      pages.push(found.page);
      nextNumber = found.nextNumber;
    }
    return { pages, nextNumber };
  }

  readItems({ number, partCount }: Page): string[] {
    let text = "";
    for (let part = 0; part < partCount; part += 1)
      text += this.#records.read(pageKeyOf(this.id, number, part)) ?? failMissing();
    return unpack(text, PAGE_HEAD_BYTES);
  }

  writePage(page: Page, items: readonly string[], nextNumber: number): void {
    const packed = pack(items);
    const length = PAGE_HEAD_BYTES + packed.length;
    const text = uint32Text(nextNumber) + uint32Text(page.size) + uint32Text(length) + packed;
    const partCount = Math.ceil(length / PART_BYTES);
    for (let part = 0; part < partCount; part += 1) {
      const key = pageKeyOf(this.id, page.number, part);
      this.#records.write(key, text.slice(part * PART_BYTES, (part + 1) * PART_BYTES));
    }
    this.deletePage(page, partCount);
  }

  /** Deletes the page's records, except for the first `keptCount`. */
  deletePage(page: Page, keptCount = 0): void {
    for (let part = keptCount; part < page.partCount; part += 1)
      this.#records.write(pageKeyOf(this.id, page.number, part), undefined);
    page.partCount = keptCount;
  }

  readGroups(firstNumber: number): PageGroup[] {
    const groups: PageGroup[] = [];
    for (let number = firstNumber; number !== 0;) {
      const text = this.#records.read(groupKeyOf(this.id, number)) ?? failMissing();
      const [next = 0, pageCount = 0, size = 0, bytes = 0, highestNumber = 0] = text
        .split(" ")
        .map(Number);
      const summary: PageGroupSummary = {
        firstNumber: number,
        pageCount,
        size,
        bytes,
        highestNumber,
      };
      groups.push(Object.assign(new PageGroup(summary), { storedNumber: number }));
      number = next;
    }
    return groups;
  }

  /** A group that is empty, or the only one, has no record. */
  writeGroup(group: PageGroup): void {
    const { previous, next, pageCount, size, bytes, highestNumber, storedNumber } = group;
    const number = (previous ?? next) ? group.firstNumber : 0;
    if (storedNumber !== 0 && storedNumber !== number) this.deleteGroup(storedNumber);
    group.storedNumber = number;
    const text = `${next?.firstNumber ?? 0} ${pageCount} ${size} ${bytes} ${highestNumber}`;
    if (number !== 0) this.#records.write(groupKeyOf(this.id, number), text);
  }

  /** Deletes the record of the group that begins with this page, if there is one. */
  deleteGroup(number: number): void {
    const key = groupKeyOf(this.id, number);
    if (this.#records.read(key) !== undefined) this.#records.write(key, undefined);
  }
}

/** Yields the items of each page of a stored sequence. It needs no index, because it follows the chain. */
export function* pagesIn(records: Records, reference: string): Generator<string[]> {
  const id = idIn(reference);
  if (id === "") return yield unpack(reference, 1);
  const chain = new PageChain(records, id);
  for (let number = firstNumberIn(reference); number !== 0;) {
    const { page, nextNumber } = chain.find(number) ?? failMissing();
    yield chain.readItems(page);
    number = nextNumber;
  }
}

export function referenceOf(id: string, firstNumber: number, hasGroups: boolean): string {
  return `p${id}${firstNumber}${hasGroups ? GROUPS_MARK : ""}`;
}

/** Returns the id in a sequence's reference, or an empty text if the sequence has no pages. */
export function idIn(reference: string): string {
  return reference[0] === "p" ? reference.slice(1, 1 + ID_LENGTH) : "";
}

export function firstNumberIn(reference: string): number {
  return Number.parseInt(reference.slice(1 + ID_LENGTH), 10);
}

/** Measures the time that it takes to read or delete a stored page, in bytes. */
export function workOf({ bytes }: Page): number {
  return RECORD_WORK + bytes;
}

function failMissing(): never {
  throw new Error("a page of a collection is missing");
}
