// The choices that the filters offer: the values of a field, and the metadata keys in use.

import { KEYS_OFFERED, VALUES_IN_MENU, VALUES_SHOWN } from "../common/limits.js";
import type { MemberView } from "../members/member-view.js";
import {
  type ChoiceField,
  fixedValues,
  isKeyField,
  type KeyField,
  keyOf,
  valueName,
} from "./fields.js";
import { compareTexts, type ListQuery } from "./member-list.js";

/** A filter value that the user can select. */
export interface Choice {
  readonly value: string;
  readonly name: string;
  /** The number of members that would be shown if this were the field's only selected value. */
  readonly count: number;
  readonly isChosen: boolean;
}

/** The values of a field: `shown` as buttons, and `more` in a menu. */
export interface Choices {
  readonly shown: readonly Choice[];
  readonly more: readonly Choice[];
}

/**
 * Returns the choices of a field. Fixed values keep their order, and other values are sorted by descending member
 * count.
 */
export function choicesOf(
  field: ChoiceField,
  counts: ReadonlyMap<string, number>,
  chosen: readonly string[] = [],
): Choices {
  const fixed = fixedValues(field);
  const values = fixed.length > 0 ? fixed : byCount(new Set([...counts.keys(), ...chosen]), counts);
  const all = values.map((value) => ({
    value,
    name: valueName(field, value),
    count: counts.get(value) ?? 0,
    isChosen: chosen.includes(value),
  }));
  // A chosen value is always shown, so that it can be deselected.
  const isShown = ({ isChosen }: Choice, index: number) => isChosen || index < VALUES_SHOWN;
  return {
    shown: all.filter(isShown),
    more: all.filter((choice, index) => !isShown(choice, index)).slice(0, VALUES_IN_MENU),
  };
}

function byCount(values: ReadonlySet<string>, counts: ReadonlyMap<string, number>): string[] {
  return [...values].sort(
    (a, b) => (counts.get(b) ?? 0) - (counts.get(a) ?? 0) || compareTexts(a, b),
  );
}

/**
 * Returns the fields, other than status, for which the member list offers a filter: the phase, and each metadata key
 * that has a column or an active filter.
 */
export function offeredFields({ columns, filters }: ListQuery): ChoiceField[] {
  return ["phase", ...new Set([...(columns ?? []), ...filters.keys()].filter(isKeyField))];
}

/**
 * Returns the most common metadata keys, sorted by name. The keys in `used` are included even if no member has them.
 */
export function keysOf(members: Iterable<MemberView>, used: readonly KeyField[]): string[] {
  const counts = new Map<string, number>();
  for (const { metadata } of members) {
    for (const { key } of metadata) counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const offered = byCount(new Set(counts.keys()), counts).slice(0, KEYS_OFFERED);
  return [...new Set([...offered, ...used.map(keyOf)])].sort(compareTexts);
}
