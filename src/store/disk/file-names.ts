// The names of the stores' files. All files of one store share a common part of their names, called the stem.

import { createHash } from "node:crypto";

/** The name prefix of temporary files, which a start removes. The files that `isKeptByStores` names have it too. */
const PREFIX = "snapshot.json.";
/**
 * The name of the file that contains the data directory's id. A journal with another id is not loaded, because it may
 * lack writes that were made since the directory got this id.
 */
export const DIRECTORY_ID_NAME = `${PREFIX}directory-id`;
const NUMBER_DIGITS = 10;

/**
 * Returns the part that all file names of one store share. It is a hash, because a store's name may contain any text.
 * It includes the cluster name, so a start under another cluster name leaves the files alone.
 */
export function stemOf(cluster: string, store: string): string {
  const hash = createHash("sha256").update(JSON.stringify([cluster, store]));
  return `store-${hash.digest("hex").slice(0, 16)}`;
}

/** The name of the journal's manifest, which records the journal's newest segment. */
export function manifestName(stem: string): string {
  return PREFIX + stem;
}

/** The name to which a store's snapshot file is renamed when it has become outdated. */
export function oldSavedName(stem: string): string {
  return `${PREFIX}${stem}.old`;
}

/** The name of the file that reserves spare disk space. A start removes this file. */
export function spareName(stem: string): string {
  return `${PREFIX}${stem}.spare`;
}

/** Whether a file belongs to a store and must be kept, although its name looks like that of a temporary file. */
export function isKeptByStores(name: string): boolean {
  return name === DIRECTORY_ID_NAME || /^snapshot\.json\.store-[0-9a-f]{16}(\.old)?$/.test(name);
}

export function segmentName(stem: string, number: number): string {
  return `${stem}.${String(number).padStart(NUMBER_DIGITS, "0")}.journal`;
}

export function isSegment(name: string): boolean {
  return /\.\d+\.(journal|old)$/.test(name);
}

/**
 * Returns the new name for an outdated journal segment, meaning a segment whose data lacks changes that were made
 * later.
 */
export function oldNameOf(segment: string): string {
  return segment.replace(/journal$/, "old");
}

export function isOldFile(name: string): boolean {
  return name.endsWith(".old");
}

/** Returns the sequence number in a segment's name, or 0 if there is no segment. */
export function numberOf(segment: string | undefined): number {
  return Number(segment?.split(".")[1] ?? 0);
}
