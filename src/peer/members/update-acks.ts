// Finds out which members have an update. The peer asks them, and each answers once it has the update.

import { GossipError } from "../../base/core/errors.js";
import { Waits } from "../../base/waits.js";
import { optionText } from "../../base/wrong-input.js";
import type { FeatureContext } from "../../mesh/feature.js";
import type { AskMembers } from "../../requests/ask-members.js";
import { SEEN_QUESTION } from "../../requests/core/message.js";
import { REQUEST_TIMEOUT_MS } from "../../requests/core/message-timing.js";
import type { RequestOptions, Requests } from "../../requests/requests.js";

/** Options of {@link Peer.update}, to wait until other members have the update. */
export interface SeenOptions extends Pick<RequestOptions, "signal" | "timeoutMs"> {
  /**
   * Which members must have the update: all that this peer is linked to, all members, or a number of them.
   * The call does not wait for members that fail or leave meanwhile, or whose version or protocol cannot
   * acknowledge it.
   */
  readonly seenBy: "neighbours" | "all" | number;
}

/** The dependencies of {@link UpdateAcks}. */
export interface UpdateAcksContext extends FeatureContext {
  readonly requests: Requests;
  readonly askMembers: AskMembers;
  neighbours(): readonly string[];
  /** The latest version that we hold of a member, or 0. */
  versionOf(address: string): number;
}

/** Maximum number of questions that may wait at one member for an update. */
const CONCURRENCY = 1_024;
/** The same for the questions of a single asker. */
const MOST_OF_ONE = 64;
/** The failures which mean that a member may lack the update. With any other it cannot tell, or is dead. */
const LATE: ReadonlySet<string> = new Set(["timed-out", "refused", "handler-failed"]);

/** The questions of one peer, and its answers. */
export class UpdateAcks {
  readonly #context: UpdateAcksContext;
  /** The waits: other members' for an update, and our own for the join. */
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
        if (count >= MOST_OF_ONE) {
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

  /** The member table may have changed. */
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
      isExcused: (reason: string) => !LATE.has(reason),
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
