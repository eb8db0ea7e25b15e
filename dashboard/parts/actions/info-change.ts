// Computes the `SetInfo` request from the dialog's contents. The request contains only the differences, so that it does
// not overwrite concurrent changes to other keys.

import type { MetadataEntry } from "../../model/members/member-view.js";

/** A key and its value in the dialog. */
export interface InfoRow {
  readonly id: number;
  readonly key: string;
  readonly value: string;
}

/** The changes that the user made, in the form of a `SetInfo` request. */
export interface InfoChange {
  readonly name?: string;
  readonly metadata: Record<string, { kind: { case: "text"; value: string } }>;
  readonly removedKeys: string[];
}

/** Returns the changes between the agent's original name and metadata and the contents of the edit dialog. */
export function infoChange(
  nameBefore: string,
  before: readonly MetadataEntry[],
  name: string,
  rows: readonly InfoRow[],
): InfoChange {
  const values = new Map(before.map((entry) => [entry.key, entry.value]));
  const wanted = new Map(rows.map((row) => [row.key.trim(), row.value]));
  const changed = [...wanted].filter(([key, value]) => key !== "" && values.get(key) !== value);
  return {
    ...(name === nameBefore ? {} : { name }),
    metadata: Object.fromEntries(
      changed.map(([key, value]) => [key, { kind: { case: "text", value } }] as const),
    ),
    removedKeys: [...values.keys()].filter((key) => !wanted.has(key)),
  };
}
