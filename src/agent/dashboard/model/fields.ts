// What is known of each member, field by field: by these the list has columns, is sorted, filtered and
// grouped. Each metadata key is a field too.

import type { MemberView } from "./member-view.js";
import { PHASE_NAMES, PHASES, STATUS_NAMES, STATUSES } from "./status.js";

/** The field of a metadata key; the prefix keeps keys apart from all else. */
export type KeyField = `meta.${string}`;

/** What a column can show beside the name of a member. */
export type ColumnField =
  | "status"
  | "phase"
  | "metadata"
  | "roundTrip"
  | "known"
  | "changed"
  | KeyField;

/** What has few enough values to choose among them. */
export type ChoiceField = "status" | "phase" | KeyField;

/** What is the same for all clusters, in the order of the columns. */
export const COMMON_COLUMNS = [
  "status",
  "phase",
  "metadata",
  "roundTrip",
  "known",
  "changed",
] as const satisfies readonly ColumnField[];

/** The columns where nobody chose any; narrow windows leave some of them out. */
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

/** Of statuses and phases. */
const WORDS: ReadonlyMap<string, string> = new Map(
  Object.entries({ ...STATUS_NAMES, ...PHASE_NAMES }),
);

/** The field of a metadata key. */
export function keyField(key: string): KeyField {
  return `${PREFIX}${key}`;
}

/** The metadata key of a field. */
export function keyOf(field: KeyField): string {
  return field.slice(PREFIX.length);
}

/** Whether it is the field of a metadata key. */
export function isKeyField(text: string): text is KeyField {
  return text.startsWith(PREFIX) && text.length > PREFIX.length;
}

/** Whether there can be such a column. */
export function isColumnField(text: string): text is ColumnField {
  return isKeyField(text) || COMMON_COLUMNS.some((column) => column === text);
}

/** Whether one can choose among the values of it. */
export function isChoiceField(text: string): text is ChoiceField {
  return text === "status" || text === "phase" || isKeyField(text);
}

/** What people read above a column. */
export function fieldName(field: ColumnField): string {
  return isKeyField(field) ? keyOf(field) : COMMON_NAMES[field];
}

/** What a member has there; empty where it has nothing. */
export function valueIn(member: MemberView, field: ChoiceField): string {
  if (field === "status") return member.status;
  if (field === "phase") return member.phase ?? "";
  const key = keyOf(field);
  return member.metadata.find((entry) => entry.key === key)?.value ?? "";
}

/** The values that there always are, whether a member has them or not. */
export function fixedValues(field: ChoiceField): readonly string[] {
  if (field === "status") return STATUSES;
  return field === "phase" ? PHASES : [];
}

/** What people read of a value. */
export function valueName(field: ChoiceField, value: string): string {
  if (value === "") return "none";
  return isKeyField(field) ? value : (WORDS.get(value) ?? value);
}
