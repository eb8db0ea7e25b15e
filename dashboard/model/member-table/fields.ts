// The fields of a member, which the list uses for columns, sorting, filters and groups. Each
// metadata key is a field too.

import type { MemberView } from "../members/member-view.js";
import { PHASE_NAMES, PHASES, STATUS_NAMES, STATUSES } from "../members/status.js";

/**
 * The name of a member table field that shows one metadata key. The `meta.` prefix keeps such names from colliding with
 * the built-in fields.
 */
export type KeyField = `meta.${string}`;

/** A field that can be a column beside the member's name. */
export type ColumnField =
  "status" | "phase" | "metadata" | "roundTrip" | "known" | "changed" | KeyField;

/** A field with few enough values to offer them as filters. */
export type ChoiceField = "status" | "phase" | KeyField;

/** The built-in columns, in display order. */
export const COMMON_COLUMNS = [
  "status",
  "phase",
  "metadata",
  "roundTrip",
  "known",
  "changed",
] as const satisfies readonly ColumnField[];

/** The default columns; narrow windows omit some of them. */
export const USUAL_COLUMNS: readonly ColumnField[] = [
  "status",
  "metadata",
  "roundTrip",
  "known",
  "changed",
];

const PREFIX = "meta.";

const COMMON_NAMES: Readonly<Record<(typeof COMMON_COLUMNS)[number], string>> = {
  status: "Status",
  phase: "Phase",
  metadata: "Metadata",
  roundTrip: "Round trip",
  known: "Known for",
  changed: "Changed",
};

/** The display names of statuses and phases. */
const WORDS: ReadonlyMap<string, string> = new Map(
  Object.entries({ ...STATUS_NAMES, ...PHASE_NAMES }),
);

/** Returns the name of the member table field that shows the metadata key `key`. */
export function keyField(key: string): KeyField {
  return `${PREFIX}${key}`;
}

/** Returns the metadata key that a member table field shows, by removing the field's prefix. */
export function keyOf(field: KeyField): string {
  return field.slice(PREFIX.length);
}

/**
 * Whether `text` identifies a member table field that shows a metadata value, that is, `PREFIX` followed by a metadata
 * key.
 */
export function isKeyField(text: string): text is KeyField {
  return text.startsWith(PREFIX) && text.length > PREFIX.length;
}

/** Whether `text` names a field that the member table can show as a column. */
export function isColumnField(text: string): text is ColumnField {
  return isKeyField(text) || COMMON_COLUMNS.some((column) => column === text);
}

/** Whether `text` names a field by whose values the member table can be filtered. */
export function isChoiceField(text: string): text is ChoiceField {
  return text === "status" || text === "phase" || isKeyField(text);
}

/** The heading of a column. */
export function fieldName(field: ColumnField): string {
  return isKeyField(field) ? keyOf(field) : COMMON_NAMES[field];
}

/** Returns the value of a member table field for one member, or an empty string if the member has none. */
export function valueIn(member: MemberView, field: ChoiceField): string {
  if (field === "status") return member.status;
  if (field === "phase") return member.phase ?? "";
  const key = keyOf(field);
  return member.metadata.find((entry) => entry.key === key)?.value ?? "";
}

/** Returns the values that the member table's filter for `field` always offers, even if no member has them. */
export function fixedValues(field: ChoiceField): readonly string[] {
  if (field === "status") return STATUSES;
  return field === "phase" ? PHASES : [];
}

/** Returns the text that the member table displays for a field's value. */
export function valueName(field: ChoiceField, value: string): string {
  if (value === "") return "none";
  return isKeyField(field) ? value : (WORDS.get(value) ?? value);
}
