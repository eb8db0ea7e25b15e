// The names of the stores' files. Those of one store share a stem.

import { createHash } from "node:crypto";

/** Earlier releases take a name that begins so for a temporary file, and remove it at their start. */
const UNTIL_ROLLBACK = "snapshot.json.";
/** Release 0.3.0 removes it. So a journal with another id may have missed the writes of that release. */
export const DIRECTORY_ID_NAME = `${UNTIL_ROLLBACK}directory-id`;
const NUMBER_DIGITS = 10;

/** A hash, because a name may hold any text. A start under another cluster name leaves the files alone. */
export function stemOf(cluster: string, store: string): string {
  const hash = createHash("sha256").update(JSON.stringify([cluster, store]));
  return `store-${hash.digest("hex").slice(0, 16)}`;
}

/** Releases 0.3.0 and 0.4.0 remove it, so it never describes files that they have changed. */
export function manifestName(stem: string): string {
  return UNTIL_ROLLBACK + stem;
}

/** For the file of a stop that has missed changes since. Earlier releases remove it. */
export function oldSavedName(stem: string): string {
  return `${UNTIL_ROLLBACK}${stem}.old`;
}

/** Every release removes it at its start. */
export function spareName(stem: string): string {
  return `${UNTIL_ROLLBACK}${stem}.spare`;
}

/** Whether the file only looks like a temporary one. */
export function isKeptByStores(name: string): boolean {
  return name === DIRECTORY_ID_NAME || /^snapshot\.json\.store-[0-9a-f]{16}(\.old)?$/.test(name);
}

export function segmentName(stem: string, number: number): string {
  return `${stem}.${String(number).padStart(NUMBER_DIGITS, "0")}.journal`;
}

export function isSegment(name: string): boolean {
  return /\.\d+\.(journal|old)$/.test(name);
}

/** For a segment that has missed changes. Earlier releases ignore that name. */
export function oldNameOf(segment: string): string {
  return segment.replace(/journal$/, "old");
}

export function isOldFile(name: string): boolean {
  return name.endsWith(".old");
}

/** 0 without a segment. */
export function numberOf(segment: string | undefined): number {
  return Number(segment?.split(".")[1] ?? 0);
}
