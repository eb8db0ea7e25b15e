// Packs the changes of many shards into a single change on the wire, called a bundle. This works for "sibling" keys,
// which differ only in a leading number, such as "7 store/carts" and "8 store/carts".
//
// Invariant: `unbundled(bundled(changes))` equals `changes`, in the same order. Bundles exist only on links. Every
// member stores plain entries, and so can forward them to a member of any release.

import { type Bundle, type Change, PAGE_BYTES, type Sibling, sizeOf } from "./registry-frames.js";

/**
 * Matches a key with a leading number that has no leading zeros and at most nine digits, so that the number fits in 32
 * bits and the key can be rebuilt exactly.
 */
const NUMBERED_KEY = /^(?:0|[1-9]\d{0,8}) /;
const SIBLING_OVERHEAD_BYTES = 16;

/**
 * Packs consecutive changes whose keys differ only in their leading number into bundles. A bundle of several entries
 * totals at most `PAGE_BYTES`.
 */
export function bundled(changes: readonly Change[]): Bundle[] {
  const bundles: Bundle[] = [];
  let siblings: Sibling[] = [];
  let bytes = 0;
  for (const change of changes) {
    const { table, key, value } = change;
    const last = bundles.at(-1);
    bytes += sizeOf(change);
    if (last !== undefined && bytes <= PAGE_BYTES && areSiblings(last, change)) {
      siblings.push({ number: Number.parseInt(key, 10), value });
    } else {
      siblings = [];
      bytes = sizeOf(change);
      bundles.push({ table, key, value, siblings });
    }
  }
  return bundles;
}

export function unbundled(bundles: readonly Bundle[]): Change[] {
  const changes: Change[] = [];
  for (const { table, key, value, siblings = [] } of bundles) {
    changes.push({ table, key, value });
    for (const sibling of siblings) {
      changes.push({ table, key: `${sibling.number} ${nameIn(key)}`, value: sibling.value });
    }
  }
  return changes;
}

/** Returns the number of bytes that a bundle of changes counts towards a frame's size limit (`PAGE_BYTES`). */
export function sizeOfBundle(bundle: Bundle): number {
  let bytes = sizeOf(bundle);
  for (const { value = "" } of bundle.siblings ?? [])
    bytes += SIBLING_OVERHEAD_BYTES + value.length;
  return bytes;
}

/**
 * Returns an upper bound for the size of one change in a bundle (a compact group of changes) after unpacking. The bound
 * is computed without building the change's full key.
 */
export function sizeOfSibling({ table, key }: Change, { number, value }: Sibling): number {
  return sizeOf({ table, key, value }) + `${number} `.length;
}

function areSiblings(first: Change, next: Change): boolean {
  return (
    first.table === next.table &&
    NUMBERED_KEY.test(next.key) &&
    nameIn(first.key) === nameIn(next.key)
  );
}

function nameIn(key: string): string {
  return key.slice(key.indexOf(" ") + 1);
}
