// The registry's message types and size limits. src/registry/registry-codec.ts encodes the messages.

/** The version of a copy of one member's entries. Sequence number 0 means that there is no copy. */
export interface Head {
  readonly owner: string;
  readonly generation: number;
  readonly seq: number;
}

/** Sets an entry, or deletes it if `value` is undefined. */
export interface Change {
  readonly table: string;
  readonly key: string;
  /**
   * The value's bytes, stored as a string with one byte in each character. A typed array would cost 200 bytes more for
   * each entry.
   */
  readonly value: string | undefined;
}

/**
 * An additional change in a {@link Bundle}. Its key is the bundle's key with the leading number replaced by `number`.
 */
export interface Sibling {
  readonly number: number;
  readonly value: string | undefined;
}

/** A change as it is sent on a link. It has siblings only if the receiver has the capability `registryBundles`. */
export interface Bundle extends Change {
  readonly siblings?: readonly Sibling[];
}

/**
 * One page of the changes that advance a copy from sequence number `from` to `head`. If `from` is 0, the changes
 * replace the copy.
 */
export interface ChangesFrame {
  readonly type: "registry-changes";
  readonly head: Head;
  readonly from: number;
  /** The number of bundles on earlier pages. */
  readonly offset: number;
  readonly changes: readonly Bundle[];
  readonly hasMore: boolean;
  /**
   * True if the sender lacks a link to some member, so receivers must announce the changes to their neighbours
   * immediately.
   */
  readonly isRelayed?: boolean;
}

/** Asks every member to acknowledge once its copy of the asker's entries has reached `head`. */
export interface ConfirmFrame {
  readonly type: "registry-confirm";
  readonly head: Head;
  readonly round: number;
  /** Whether receivers must forward the request. False if the asker sent it directly to every member. */
  readonly isRelayed: boolean;
}

/**
 * Acknowledgements on their way back to the asker. Each is the head of the acknowledging member's own entries at the
 * time of the acknowledgement.
 */
export interface AcksFrame {
  readonly type: "registry-acks";
  readonly asker: string;
  readonly round: number;
  readonly heads: readonly Head[];
}

/**
 * One page of recent subscriptions, sent ahead of replication. The receiver uses them until its own copy has reached
 * `head`.
 */
export interface AheadFrame {
  readonly type: "registry-ahead";
  readonly head: Head;
  /** The number of subscriptions that the owner had made when these were sent. */
  readonly round: number;
  readonly changes: readonly Change[];
  readonly hasMore: boolean;
}

/** A message of the registry. */
export type RegistryFrame =
  /** Announces the heads of all copies that the sender holds, or of the copies that have changed. */
  | { readonly type: "registry-heads"; readonly heads: readonly Head[] }
  /** Requests the changes after `head`. With an offset above 0, it acknowledges the pages before that offset. */
  | { readonly type: "registry-fetch"; readonly head: Head; readonly offset: number }
  | ChangesFrame
  | AheadFrame
  | ConfirmFrame
  | AcksFrame;

/**
 * The maximum total size of one member's entries, by {@link sizeOf}. It is not configurable, so that no reader rejects
 * what a writer has accepted.
 */
export const MAX_OWNER_BYTES = 32 * 1_024 * 1_024;
/** The maximum total size of the entries of all other members. */
export const MAX_REGISTRY_BYTES = 16 * MAX_OWNER_BYTES;
/** The maximum size of one entry, or of all entries of a bundle, by {@link sizeOf}. */
export const MAX_ENTRY_BYTES = 256 * 1_024;
/** The target size of a page. The change that reaches this size is the last one on the page. */
export const PAGE_BYTES = 64 * 1_024;
/** The maximum number of heads in one frame. */
export const MAX_HEADS = 1_024;

const ENTRY_OVERHEAD_BYTES = 64;

/** Returns the size that an entry counts towards the limits, including a fixed overhead. */
export function sizeOf({ table, key, value }: Change): number {
  return ENTRY_OVERHEAD_BYTES + table.length + key.length + (value?.length ?? 0);
}

/** Splits heads into lists that each fit a frame. */
export function headLists(heads: readonly Head[]): (readonly Head[])[] {
  return Array.from({ length: Math.ceil(heads.length / MAX_HEADS) }, (_, index) =>
    heads.slice(index * MAX_HEADS, (index + 1) * MAX_HEADS),
  );
}
