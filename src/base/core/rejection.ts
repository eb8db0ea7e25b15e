// The reasons for rejecting input from others. Bad input is never fatal: it is counted here.

/**
 * The reasons for which a peer drops or distrusts input from other peers. The table of
 * docs/reference/api.md#rejection-reasons explains each.
 */
export const REJECTION_REASONS = [
  /** A message, frame or record cannot be decoded. */
  "undecodable",
  /** A record has no address. */
  "address-empty",
  /** An address is not a `host:port` that can be dialled. */
  "address-malformed",
  /** An address exceeds `maxAddressLength`. */
  "address-too-long",
  /** A legacy record has a negative version. */
  "version-negative",
  /**
   * A version or incarnation exceeds `maxVersion`, or a part of a member record has a higher version than the record
   * itself.
   */
  "version-out-of-range",
  /**
   * The version of a relayed legacy record exceeds the known version by more than `maxVersionJump`. The peer fetches
   * the record from the member itself.
   */
  "version-jump",
  /** A name exceeds `maxNameBytes`. */
  "name-too-long",
  /**
   * A frame has more member records than `maxRecordsPerFrame`, or a legacy call exceeds `maxRecordsPerCall` or 64 MiB.
   * Also counted when a member sends too many items for requests, topics or the registry.
   */
  "too-many-records",
  /**
   * An address waiting to be dialled was evicted because `maxCandidates` was reached. Also counted when an address is
   * refused because its sender has already supplied an eighth of `maxCandidates`.
   */
  "candidates-full",
  /** A new member would exceed `maxMembers`. */
  "members-full",
  /** The data queued for sending on a link exceeds `maxUnsentBytes`. The link is closed. */
  "reader-too-slow",
  /** A caller exceeds `maxCallsPerSecond` or `maxFramesPerSecond`. It is disconnected. */
  "caller-too-fast",
  /**
   * A legacy peer answered at an address other than the one that it advertises. The dialled address is not added to the
   * member list.
   */
  "alias",
  /** This release does not know the frame's type. The link stays open. */
  "frame-unknown",
  /**
   * A link exceeds `maxRequestsPerSecond`, or requests the peer's list of links or its topic positions more than ten
   * times a second.
   */
  "frame-too-often",
  /**
   * A remote caller exceeds its share of `maxInflatedBytesPerSecond` or `maxRequestsOfAllPerSecond`, which limit all
   * callers together.
   */
  "over-share",
  /**
   * A failure claim comes from a member whose earlier claims were refuted `maxRefutedReports` times. The claim is
   * delayed, so that the accused member can refute it.
   */
  "reporter-often-wrong",
  /** One member has sent more than `maxFailureReports` failure reports that are still waiting for a refutation. */
  "too-many-failure-reports",
  /** A frame decompresses to more than `maxMessageBytes`. */
  "inflated-too-long",
  /** A partial member record (a delta) arrived in a frame that must contain only complete records. */
  "record-partial",
  /** A member's start time or a tombstone's expiry is too far in the future. Check the clocks. */
  "generation-out-of-range",
  /** This release does not know the member status in a record. */
  "status-unknown",
  /**
   * A metadata key is empty, repeated, not UTF-8 or longer than `maxMetadataKeyBytes`. Also counted when a complete
   * member record marks a key as deleted, which only a partial record (a delta) may do.
   */
  "key-malformed",
  /** A member record has more metadata keys than `maxMetadataKeys`. */
  "too-many-keys",
  /**
   * A member record's metadata exceeds `maxMetadataBytes`, or a legacy record's unknown fields exceed `maxNameBytes`.
   */
  "metadata-too-large",
  /** A record's metadata exceeds the member's share of `maxMetadataOfAllBytes`. The peer logs a warning. */
  "metadata-full",
  /** A peer claims an address that its certificate does not name. The link is refused. */
  "identity-mismatch",
  /** `allowedAddresses` or `allow` excludes the record, link or connection. */
  "not-allowed",
  /** A legacy call reached a peer that has the legacy protocol turned off. */
  "dialect-off",
  /** A new topic would exceed `maxTopics`. */
  "too-many-topics",
  /** A new publisher would exceed `maxPublishers`, or the memory that is allowed for tracking publishers. */
  "too-many-publishers",
  /** Retained messages exceed `maxRetainedBytes`. The oldest are evicted. */
  "retained-full",
  /**
   * A topic message's sequence number is invalid, or a relayed message is more than 2^32 ahead of its publisher's last
   * known sequence number. Also counted when a registry's sequence number, or a store's version stamp or shard number,
   * is out of range.
   */
  "sequence-out-of-range",
  /** A topic's name is empty or longer than 256 bytes. */
  "topic-malformed",
  /**
   * A message that this peer published was dropped, because its receiver failed or stalled, or because this peer never
   * joined a cluster.
   */
  "undelivered",
  /**
   * The maps received from other members exceed sixteen times `maxMapBytes`, or 512 MiB if that is more. The peer
   * requests them again after a minute. Also counted when a member offers or requests too many maps at once.
   */
  "maps-full",
  /** A member sends more calls to a store than its flow-control window allows, or does not read the answers. */
  "store-overloaded",
] as const;

/** One of {@link REJECTION_REASONS}. */
export type RejectionReason = (typeof REJECTION_REASONS)[number];

/**
 * How often input was rejected for one reason while a single piece of input, such as a message, was handled. Includes
 * an example.
 */
export interface Rejection {
  readonly reason: RejectionReason;
  readonly count: number;
  /** The address or decoding error of the first rejection, truncated. */
  readonly example: string;
}

const MAX_EXAMPLE_LENGTH = 80;

/** The count and first example for one rejection reason. */
interface Collected {
  count: number;
  readonly example: string;
}

const NOTHING_REJECTED: readonly Rejection[] = [];

/** Aggregates rejections by reason, so that a million bad records produce one log line. */
export class RejectionCounter {
  /**
   * The counts by reason, allocated lazily on the first rejection. A `RejectionCounter` is created for every received
   * message, and almost no message has a rejection.
   */
  #counts: Map<RejectionReason, Collected> | undefined;

  add(reason: RejectionReason, example: string, count = 1): void {
    this.#counts ??= new Map();
    const held = this.#counts.get(reason);
    if (held === undefined) {
      this.#counts.set(reason, { count, example: example.slice(0, MAX_EXAMPLE_LENGTH) });
    } else {
      held.count += count;
    }
  }

  /** Returns the collected rejections, and resets the counter. */
  take(): readonly Rejection[] {
    const counts = this.#counts;
    if (counts === undefined) return NOTHING_REJECTED;
    this.#counts = undefined;
    return Array.from(counts, ([reason, held]) => ({ reason, ...held }));
  }
}

/** Returns a new table of rejection counts, with zero for every reason. */
export function newRejectedCounts(): Record<RejectionReason, number> {
  return { ...NO_REJECTED };
}

const NO_REJECTED = Object.fromEntries(
  REJECTION_REASONS.map((reason) => [reason, 0] as const),
) as Record<RejectionReason, number>;
