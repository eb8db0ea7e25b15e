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
   * The value's bytes, stored as a string with one character per byte. A typed array would cost 200 bytes more for each
   * entry.
   */
  readonly value: string | undefined;
}

/**
 * An additional registry change that is packed into a {@link Bundle}. Its key is the bundle's key, with the key's
 * numeric prefix replaced by `number`.
 */
export interface Sibling {
  readonly number: number;
  readonly value: string | undefined;
}

/**
 * A registry change as it is sent on a link. `siblings` packs in further changes whose keys differ from this key only
 * in their numeric prefix.
 */
export interface Bundle extends Change {
  readonly siblings?: readonly Sibling[];
}

/**
 * Carries changes that advance a copy of a member's entries from sequence number `from` to the version `head`. A large
 * transfer is split over several such frames, called pages. If `from` is 0, the changes replace the copy.
 */
export interface ChangesFrame {
  readonly type: "registry-changes";
  readonly head: Head;
  readonly from: number;
  /**
   * The position of this frame's first change within the transfer: the number of changes that earlier frames have
   * carried.
   */
  readonly offset: number;
  readonly changes: readonly Bundle[];
  readonly hasMore: boolean;
  /**
   * True if the sender has no direct link to at least one member. Receivers must then announce the changes to their
   * neighbours immediately, so that the changes reach that member.
   */
  readonly isRelayed?: boolean;
}

/**
 * A confirmation request. It asks every member to acknowledge as soon as its copy of the requester's entries has
 * reached the version `head`.
 */
export interface ConfirmFrame {
  readonly type: "registry-confirm";
  readonly head: Head;
  readonly round: number;
  /** Whether receivers must forward the request. False if the requester sent it directly to every member. */
  readonly isRelayed: boolean;
}

/**
 * Acknowledgements of a confirmation request, on their way back to the requester (`asker`). Each item of `heads` is one
 * acknowledgement: the version that the acknowledging member's own entries had at that time.
 */
export interface AcksFrame {
  readonly type: "registry-acks";
  readonly asker: string;
  readonly round: number;
  readonly heads: readonly Head[];
}

/**
 * Carries a member's recent subscriptions ahead of normal replication. The receiver uses them until its own copy of
 * that member's entries has reached the version `head`.
 */
export interface AheadFrame {
  readonly type: "registry-ahead";
  readonly head: Head;
  /**
   * The total number of subscriptions that the subscribing member had made when this frame was sent. The receiver uses
   * it to drop duplicates.
   */
  readonly round: number;
  readonly changes: readonly Change[];
  readonly hasMore: boolean;
}

/** A message of the registry's replication protocol. */
export type RegistryFrame =
  /**
   * Announces which version of each member's entries the sender holds. It lists either all copies, or only the copies
   * that have changed.
   */
  | { readonly type: "registry-heads"; readonly heads: readonly Head[] }
  /**
   * Requests the changes to a member's entries after the version `head`. If `offset` is above 0, the frame is instead
   * an acknowledgement: the sender has received the first `offset` changes of a running transfer.
   */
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
/**
 * The maximum size of one entry, as measured by {@link sizeOf}. It also limits the total size of the entries that are
 * packed into one `Bundle`.
 */
export const MAX_ENTRY_BYTES = 256 * 1_024;
/** The target size of the changes in one frame. The change that reaches this size is the last change in the frame. */
export const PAGE_BYTES = 64 * 1_024;
/** The maximum number of `Head` items in one frame. Each gives the version of one member's registry entries. */
export const MAX_HEADS = 1_024;

const ENTRY_OVERHEAD_BYTES = 64;

/** Returns the size that an entry counts towards the limits, including a fixed overhead. */
export function sizeOf({ table, key, value }: Change): number {
  return ENTRY_OVERHEAD_BYTES + table.length + key.length + (value?.length ?? 0);
}

/**
 * Splits `heads`, the versions of members' registry entries, into lists of at most `MAX_HEADS`, so that each list fits
 * in one frame.
 */
export function headLists(heads: readonly Head[]): (readonly Head[])[] {
  return Array.from({ length: Math.ceil(heads.length / MAX_HEADS) }, (_, index) =>
    heads.slice(index * MAX_HEADS, (index + 1) * MAX_HEADS),
  );
}
