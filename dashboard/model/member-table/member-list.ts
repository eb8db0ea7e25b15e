// Which members the table shows, and in which order: search, filters, sorting and groups.

import type { MemberView } from "../members/member-view.js";
import { isPresent, STATUSES } from "../members/status.js";
import {
  type ChoiceField,
  type ColumnField,
  isKeyField,
  type KeyField,
  valueIn,
} from "./fields.js";

/** A field that the table can be sorted by. */
export type SortField = "name" | ColumnField;

/** The chosen values by field. A member has to match one value of each field. */
export type Filters = ReadonlyMap<ChoiceField, readonly string[]>;

/** The user's settings for the member list. */
export interface ListQuery {
  readonly search: string;
  /**
   * The selected values of each filtered field. A field is in the map only if at least one of its values is selected.
   */
  readonly filters: Filters;
  readonly sortField: SortField;
  readonly isDescending: boolean;
  /** The field to group members by. */
  readonly group: KeyField | undefined;
  /** The chosen columns. If undefined, as many of the default columns as fit are shown. */
  readonly columns: readonly ColumnField[] | undefined;
}

/** The default query: all members, with this agent first and the rest sorted by name. */
export const WHOLE_LIST: ListQuery = {
  search: "",
  filters: new Map(),
  sortField: "name",
  isDescending: false,
  group: undefined,
  columns: undefined,
};

/**
 * The round-trip times that the dashboard page has asked the agent to measure, in milliseconds, keyed by member
 * address.
 */
export type AskedRoundTrips = ReadonlyMap<string, number>;

/**
 * Returns the round-trip time to a member. It comes from the agent's regular probes, or else from a measurement that
 * the page requested.
 */
export function roundTripTo(member: MemberView, asked: AskedRoundTrips): number | undefined {
  if (member.isSelf || !isPresent(member.status)) return undefined;
  return member.roundTripMs ?? asked.get(member.address);
}

/**
 * Whether the page should request a round-trip measurement for this member. That is the case for a live or suspected
 * member without a round-trip time, unless it is the agent itself or a legacy peer.
 */
export function lacksRoundTrip({
  isSelf,
  isLegacy: isOriginal,
  status,
  roundTripMs,
}: MemberView): boolean {
  return !isSelf && !isOriginal && isPresent(status) && roundTripMs === undefined;
}

/** Returns the members that match `query`, in its sort order. A member must contain every word of the search. */
export function selectMembers(
  members: Iterable<MemberView>,
  query: ListQuery,
  asked: AskedRoundTrips = new Map(),
): MemberView[] {
  const isFound = searching(query.search);
  const found = [...members].filter(
    (member) => isFound(member) && missedFields(member, query.filters).length === 0,
  );
  return sortMembers(found, query, asked);
}

/**
 * Counts the members that have each value of the given fields. The filter on the field being counted is ignored, so
 * each count is the number of members that selecting only that value would show.
 */
export function countValues(
  members: Iterable<MemberView>,
  { search, filters }: ListQuery,
  fields: readonly ChoiceField[],
): ReadonlyMap<ChoiceField, ReadonlyMap<string, number>> {
  const isFound = searching(search);
  const counts = new Map(fields.map((field) => [field, new Map<string, number>()]));
  for (const member of members) {
    if (!isFound(member)) continue;
    const [missed, ...others] = missedFields(member, filters);
    if (others.length > 0) continue;
    for (const [field, ofField] of counts) {
      if (missed !== undefined && missed !== field) continue;
      const value = valueIn(member, field);
      ofField.set(value, (ofField.get(value) ?? 0) + 1);
    }
  }
  return counts;
}

/** The filters with one value toggled. */
export function toggled(filters: Filters, field: ChoiceField, value: string): Filters {
  const before = filters.get(field) ?? [];
  const after = before.includes(value)
    ? before.filter((chosen) => chosen !== value)
    : [...before, value];
  const next = new Map(filters);
  if (after.length === 0) next.delete(field);
  else next.set(field, after);
  return next;
}

function searching(search: string): (member: MemberView) => boolean {
  const words = search
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== "");
  return ({ searchText }) => words.every((word) => searchText.includes(word));
}

/** The fields whose filter the member fails. */
function missedFields(member: MemberView, filters: Filters): ChoiceField[] {
  const missed: ChoiceField[] = [];
  for (const [field, values] of filters) {
    if (!values.includes(valueIn(member, field))) missed.push(field);
  }
  return missed;
}

const collator = new Intl.Collator("en", { numeric: true });

type Compare = (a: MemberView, b: MemberView) => number;

function sortMembers(
  members: MemberView[],
  { sortField, isDescending }: ListQuery,
  asked: AskedRoundTrips,
): MemberView[] {
  const sign = isDescending ? -1 : 1;
  const compare = comparing(sortField, asked);
  return members.sort((a, b) => {
    const bySelf = sortField === "name" ? Number(b.isSelf) - Number(a.isSelf) : 0;
    return bySelf || sign * compare(a, b) || collator.compare(a.address, b.address);
  });
}

function comparing(field: SortField, asked: AskedRoundTrips): Compare {
  if (isKeyField(field)) return (a, b) => compareTexts(valueIn(a, field), valueIn(b, field));
  if (field === "roundTrip") {
    return (a, b) => compareNumbers(roundTripTo(a, asked), roundTripTo(b, asked));
  }
  return COMPARE[field];
}

const COMPARE: Readonly<Record<Exclude<SortField, KeyField | "roundTrip">, Compare>> = {
  name: (a, b) => collator.compare(a.title, b.title),
  status: (a, b) => STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status),
  phase: (a, b) => compareTexts(valueIn(a, "phase"), valueIn(b, "phase")),
  metadata: (a, b) => collator.compare(metadataText(a), metadataText(b)),
  // Compare in reverse, because an earlier `knownSinceMs` means that the member has been known for longer.
  known: (a, b) => compareNumbers(b.knownSinceMs, a.knownSinceMs),
  changed: (a, b) => compareNumbers(b.changedAtMs, a.changedAtMs),
};

function metadataText(member: MemberView): string {
  return member.metadata.map(({ key, value }) => `${key}=${value}`).join(" ");
}

/** Compares texts in natural order, and sorts empty texts last. */
export function compareTexts(a: string, b: string): number {
  if (a === "" || b === "") return Number(a === "") - Number(b === "");
  return collator.compare(a, b);
}

function compareNumbers(a: number | undefined, b: number | undefined): number {
  if (a === b) return 0;
  if (a === undefined) return 1;
  if (b === undefined) return -1;
  return a - b;
}
