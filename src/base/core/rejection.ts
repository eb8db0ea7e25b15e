// The reasons for rejecting input from others. Bad input is never fatal: it is counted here.

/**
 * The reasons for which a peer drops or distrusts input from other peers. docs/reference/api.md explains
 * each.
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
  /** A version or incarnation exceeds `maxVersion`, or a record's parts disagree on the version. */
  "version-out-of-range",
  /** A relayed legacy record exceeds `maxVersionJump`. The peer asks the member itself. */
  "version-jump",
  /** A name exceeds `maxNameBytes`. */
  "name-too-long",
  /** A frame exceeds `maxRecordsPerFrame`, or a call exceeds `maxRecordsPerCall` or 64 MiB. */
  "too-many-records",
  /**
   * An address lost its place among `maxCandidates`, or its reporter already has an eighth of them.
   */
  "candidates-full",
  /** A new member would exceed `maxMembers`. */
  "members-full",
  /** A link exceeds `maxUnsentBytes`. The link is closed. */
  "reader-too-slow",
  /** A caller exceeds `maxCallsPerSecond` or `maxFramesPerSecond`. It is disconnected. */
  "caller-too-fast",
  /**
   * A legacy peer answered at an address that it does not advertise. That address is not listed.
   */
  "alias",
  /** This version does not know the frame. The link stays open. */
  "frame-unknown",
  /**
   * A link exceeds `maxRequestsPerSecond`, or asks for the peer's links or topic positions more
   * than ten times a second.
   */
  "frame-too-often",
  /** A caller exceeds its share of a rate that all callers share. */
  "over-share",
  /** A failure claim comes from a reporter past `maxRefutedReports`. It waits for a refutation. */
  "reporter-often-wrong",
  /** A reporter exceeds `maxFailureReports`. */
  "too-many-failure-reports",
  /** A frame decompresses to more than `maxMessageBytes`. */
  "inflated-too-long",
  /** A partial record came in a frame for whole records. */
  "record-partial",
  /** A member's start time or a tombstone's expiry is too far ahead. Check the clocks. */
  "generation-out-of-range",
  /** This version does not know a record's status. */
  "status-unknown",
  /**
   * A metadata key is empty, repeated, not UTF-8, longer than `maxMetadataKeyBytes`, or deleted in
   * a whole record.
   */
  "key-malformed",
  /** A record exceeds `maxMetadataKeys`. */
  "too-many-keys",
  /**
   * A record exceeds `maxMetadataBytes`, or a legacy record's unknown fields exceed `maxNameBytes`.
   */
  "metadata-too-large",
  /** A record exceeds its share of `maxMetadataOfAllBytes`. The peer warns. */
  "metadata-full",
  /** A peer claims an address that its certificate does not name. The link is refused. */
  "identity-mismatch",
  /** `allowedAddresses` or `allow` excludes the record, link or connection. */
  "not-allowed",
  /** A legacy call reached a peer that has the legacy protocol turned off. */
  "dialect-off",
  /** A new topic exceeds `maxTopics`. */
  "too-many-topics",
  /** A new publisher exceeds `maxPublishers`. */
  "too-many-publishers",
  /** Retained messages exceed `maxRetainedBytes`. The oldest are evicted. */
  "retained-full",
  /** A message's number is invalid, or was relayed and is more than 2^32 ahead. Or a store's stamp or shard is. */
  "sequence-out-of-range",
  /** A topic's name is empty or longer than 256 bytes. */
  "topic-malformed",
  /** A topic message is longer than 1 MiB. */
  "payload-too-long",
  /** A message of this peer was dropped for a member that failed or stalled, or because this peer never joined. */
  "undelivered",
  /** Maps of other members exceed sixteen times `maxMapBytes`, and 512 MiB. The peer asks again after a minute. */
  "maps-full",
  /** A member sends a store more calls than its window allows, or does not read the answers. */
  "store-overloaded",
] as const;

/** One of {@link REJECTION_REASONS}. */
export type RejectionReason = (typeof REJECTION_REASONS)[number];

/** How often one reason applied within one call, and to what for instance. */
export interface Rejection {
  readonly reason: RejectionReason;
  readonly count: number;
  /** One of the addresses (cut short) or decoding errors concerned. */
  readonly example: string;
}

const MAX_EXAMPLE_LENGTH = 80;

/** What is collected of one reason. */
interface Collected {
  count: number;
  readonly example: string;
}

const NOTHING_REJECTED: readonly Rejection[] = [];

/** Collects rejections, so that a million bad records make one line in the log and not a million. */
export class RejectionCounter {
  /** Undefined while there is nothing: each message has a counter of its own, and hardly one needs it. */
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

  /** Gives what was collected, and starts anew. */
  take(): readonly Rejection[] {
    const counts = this.#counts;
    if (counts === undefined) return NOTHING_REJECTED;
    this.#counts = undefined;
    return Array.from(counts, ([reason, held]) => ({ reason, ...held }));
  }
}

/** A count of zero for every reason. */
export function newRejectedCounts(): Record<RejectionReason, number> {
  return { ...NO_REJECTED };
}

const NO_REJECTED = Object.fromEntries(
  REJECTION_REASONS.map((reason) => [reason, 0] as const),
) as Record<RejectionReason, number>;
