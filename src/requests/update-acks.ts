// Implements the `seenBy` option of `Peer.update`. The updating peer sends a request to other members, and each member
// replies as soon as it has received the update.

import { type FailureReason, GossipError } from "../base/core/errors.js";
import { optionText } from "../base/input/wrong-input.js";
import { Waits } from "../base/time/waits.js";
import type { Feature, FeatureContext } from "../mesh/feature.js";
import type { AskMembers } from "./ask-members.js";
import { SEEN_QUESTION } from "./core/message.js";
import { REQUEST_TIMEOUT_MS } from "./core/message-timing.js";
import type { RequestOptions, Requests } from "./requests.js";

/**
 * Options of {@link Peer.update}, to wait until other members have the update. A timeout or an abort ends the wait, and
 * does not undo the update.
 */
export interface SeenOptions extends Pick<RequestOptions, "signal" | "timeoutMs"> {
  /**
   * Which members must have received the update: `"neighbours"` (the members that this peer is linked to), `"all"`, or
   * a number of members. The call does not wait for a member that fails or leaves in the meantime. It also skips
   * members whose release or protocol cannot acknowledge updates.
   */
  readonly seenBy: "neighbours" | "all" | number;
}

export interface UpdateAcksContext extends FeatureContext {
  readonly requests: Requests;
  readonly askMembers: AskMembers;
  neighbours(): readonly string[];
  /** Returns the latest version of a member's info that this peer has received, or 0. */
  versionOf(address: string): number;
}

/** Maximum number of confirmation requests that may wait at this member for an update to arrive. */
const CONCURRENCY = 1_024;
/** The maximum number of requests from one member that may wait here to confirm that its update has arrived. */
const MAX_WAITING_PER_MEMBER = 64;
/** The failures that show that a member is gone, or cannot confirm updates. `peer.update` does not wait for it. */
const EXCUSED_REASONS: ReadonlySet<FailureReason> = new Set([
  "member-failed",
  "member-left",
  "no-handler",
  "unsupported",
]);

/** Asks other members to confirm this peer's updates, and confirms their updates when they ask. */
export class UpdateAcks implements Feature {
  readonly #context: UpdateAcksContext;
  /**
   * The pending waits, of two kinds: requests from other members that wait until their update has arrived here, and our
   * own `seen` calls that wait until this peer has found its cluster.
   */
  readonly #waits: Waits;

  constructor(context: UpdateAcksContext) {
    this.#context = context;
    this.#waits = new Waits(context.environment);
    context.join.observe(() => this.#waits.look());
    const waiting = new Map<string, number>();
    context.requests.handlers.add(
      SEEN_QUESTION,
      { concurrency: CONCURRENCY, maxWaiting: CONCURRENCY },
      async (version: Uint8Array, { from, signal }) => {
        const wanted = Number(Buffer.from(version).toString());
        const count = waiting.get(from) ?? 0;
        if (count >= MAX_WAITING_PER_MEMBER) {
          throw new GossipError(
            "NOT_READY",
            "the member has too many updates of this peer to confirm: wait for earlier ones",
          );
        }
        waiting.set(from, count + 1);
        try {
          const isHere = (): boolean => context.versionOf(from) >= wanted;
          await this.#waits.until(isHere, { signal }, String);
        } finally {
          const left = (waiting.get(from) ?? 1) - 1;
          if (left > 0) waiting.set(from, left);
          else waiting.delete(from);
        }
      },
    );
  }

  /**
   * Called when the member table may have changed. Resolves any pending wait for an update or for the join whose
   * condition has become true.
   */
  onCoreChanged(): void {
    if (this.#waits.size > 0) this.#waits.look();
  }

  stop(): void {
    this.#waits.stop();
  }

  /** Resolves once the requested members have this peer's current record. */
  async seen({ seenBy, timeoutMs = REQUEST_TIMEOUT_MS, signal }: SeenOptions): Promise<void> {
    checkCount(seenBy);
    if (seenBy === 0) return;
    const { address, environment, join, mesh, askMembers, neighbours, versionOf } = this.#context;
    const endsAtMs = environment.now() + timeoutMs;
    const whySeeking = (): string => `this peer waits for ${join.waitsFor}`;
    await this.#waits.until(() => !join.isSeeking, { timeoutMs, signal }, whySeeking);
    const { liveMembers } = mesh.context.membership;
    const listed = seenBy === "neighbours" ? neighbours() : [...liveMembers().keys()];
    const members = (): Map<string, number> => {
      const live = liveMembers();
      const addresses = typeof seenBy === "number" ? [...live.keys()] : listed;
      return new Map(addresses.flatMap((at) => (live.has(at) ? [[at, 0]] : [])));
    };
    const question = {
      name: SEEN_QUESTION,
      value: Buffer.from(String(versionOf(address))),
      members,
      count: typeof seenBy === "number" ? seenBy : undefined,
      isExcused: (reason: FailureReason, from: string) =>
        EXCUSED_REASONS.has(reason) || this.#context.requests.isLeaving(from),
    };
    const leftMs = Math.max(1, endsAtMs - environment.now());
    await askMembers.ask(question, { timeoutMs: leftMs, signal });
  }
}

function checkCount(seenBy: SeenOptions["seenBy"]): void {
  if (seenBy === "neighbours" || seenBy === "all") return;
  if (Number.isInteger(seenBy) && seenBy >= 0) return;
  const given = typeof seenBy === "string" ? `${seenBy} (a string)` : optionText(seenBy);
  const message = `seenBy is ${given}: give "neighbours", "all" or a whole number`;
  throw new GossipError("INVALID_OPTION", message);
}
