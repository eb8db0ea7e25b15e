// The registry's messages and bounds. src/registry/registry-codec.ts encodes them.

/** How far a copy of one member's entries has got. Sequence number 0 means that there is no copy. */
export interface Head {
  readonly owner: string;
  readonly generation: number;
  readonly seq: number;
}

/** Sets an entry, or deletes it if `value` is undefined. */
export interface Change {
  readonly table: string;
  readonly key: string;
  /** Bytes, one in each character: a typed array costs 200 bytes more. */
  readonly value: string | undefined;
}

/** A further change in a {@link Bundle}. Its key is the bundle's, with this number before the first space. */
export interface Sibling {
  readonly number: number;
  readonly value: string | undefined;
}

/** A change as it travels. It has siblings only on the way to a peer with the capability `registryBundles`. */
export interface Bundle extends Change {
  readonly siblings?: readonly Sibling[];
}

/** One page of the changes that bring a copy from `from` to `head`. From 0 they replace the copy. */
export interface ChangesFrame {
  readonly type: "registry-changes";
  readonly head: Head;
  readonly from: number;
  /** The number of bundles on earlier pages. */
  readonly offset: number;
  readonly changes: readonly Bundle[];
  readonly hasMore: boolean;
  /** The owner has no link to some member, so receivers announce the changes at once. */
  readonly isRelayed?: boolean;
}

/** Asks every member to acknowledge once its copy of the asker's entries has reached `head`. */
export interface ConfirmFrame {
  readonly type: "registry-confirm";
  readonly head: Head;
  readonly round: number;
  /** False if the asker sent it to every member itself. */
  readonly isRelayed: boolean;
}

/** Acknowledgements on their way back to the asker. Each is the member's own head at that moment. */
export interface AcksFrame {
  readonly type: "registry-acks";
  readonly asker: string;
  readonly round: number;
  readonly heads: readonly Head[];
}

/** One page of recent subscriptions. They count until the receiver's copy has reached `head`. */
export interface AheadFrame {
  readonly type: "registry-ahead";
  readonly head: Head;
  /** The number of subscriptions that the owner had made by then. */
  readonly round: number;
  readonly changes: readonly Change[];
  readonly hasMore: boolean;
}

/** A message of the registry. */
export type RegistryFrame =
  /** The copies that the sender holds, or those of them that have changed. */
  | { readonly type: "registry-heads"; readonly heads: readonly Head[] }
  /** Asks for the changes after `head`. With an offset, it acknowledges the pages before that. */
  | { readonly type: "registry-fetch"; readonly head: Head; readonly offset: number }
  | ChangesFrame
  | AheadFrame
  | ConfirmFrame
  | AcksFrame;

/** The entries of one member, by {@link sizeOf}. It is fixed, so that no reader refuses what a writer accepted. */
export const MAX_OWNER_BYTES = 32 * 1_024 * 1_024;
/** The entries of all other members together. */
export const MAX_REGISTRY_BYTES = 16 * MAX_OWNER_BYTES;
/** One entry, or all entries of a bundle, by {@link sizeOf}. */
export const MAX_ENTRY_BYTES = 256 * 1_024;
/** A page ends with the change that reaches this size. */
export const PAGE_BYTES = 64 * 1_024;
/** Heads in one frame. */
export const MAX_HEADS = 1_024;

const ENTRY_OVERHEAD_BYTES = 64;

/** The size that an entry counts as. */
export function sizeOf({ table, key, value }: Change): number {
  return ENTRY_OVERHEAD_BYTES + table.length + key.length + (value?.length ?? 0);
}

/** Splits heads into lists that each fit a frame. */
export function headLists(heads: readonly Head[]): (readonly Head[])[] {
  return Array.from({ length: Math.ceil(heads.length / MAX_HEADS) }, (_, index) =>
    heads.slice(index * MAX_HEADS, (index + 1) * MAX_HEADS),
  );
}
