// Finds out which members have an update. The peer asks them, and each answers once it has the update.

import { GossipError } from "../../base/core/errors.js";
import { Waits } from "../../base/waits.js";
import type { MemberMap } from "../../membership/member-map.js";
import type { Join } from "../../mesh/core/join.js";
import { SEEN_QUESTION } from "../../requests/core/message.js";
import { REQUEST_TIMEOUT_MS } from "../../requests/core/message-timing.js";
import { Question } from "../../requests/question.js";
import type { RequestOptions, Requests } from "../../requests/requests.js";
import type { Environment } from "../../transport/host/environment.js";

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
export interface UpdateAcksContext {
  readonly address: string;
  readonly requests: Requests;
  members(): MemberMap;
  neighbours(): readonly string[];
  /** The latest version that we hold of a member, or 0. */
  versionOf(address: string): number;
  readonly join: Pick<Join, "isSeeking">;
  readonly environment: Pick<Environment, "now" | "setTimer">;
}

/** Maximum number of questions that may wait at one member for an update. */
const CONCURRENCY = 1_024;
/** The same for the questions of a single asker. */
const MOST_OF_ONE = 64;
/** Maximum number of our own updates to ask about at once. By the time the rest get a turn, most have been seen. */
const MOST_ASKED = MOST_OF_ONE / 2;
/** The failures which mean that a member may lack the update. With any other it cannot tell, or is dead. */
const LATE: ReadonlySet<string> = new Set(["timed-out", "refused", "handler-failed"]);

/** The questions of one peer, and its answers. */
export class UpdateAcks {
  readonly #context: UpdateAcksContext;
  /** The waits: other members' for an update, and our own for a turn or for members to join. */
  readonly #waits: Waits;
  #asking = 0;

  constructor(context: UpdateAcksContext) {
    this.#context = context;
    this.#waits = new Waits(context.environment);
    const waiting = new Map<string, number>();
    context.requests.handlers.add(
      SEEN_QUESTION,
      { concurrency: CONCURRENCY, maxWaiting: CONCURRENCY },
      async (version: Uint8Array, { from, signal }) => {
        const wanted = Number(Buffer.from(version).toString());
        const count = waiting.get(from) ?? 0;
        if (count >= MOST_OF_ONE) {
          throw new GossipError("NOT_READY", "too many of yours wait here");
        }
        waiting.set(from, count + 1);
        try {
          const isHere = (): boolean => context.versionOf(from) >= wanted;
          await this.#waits.until(isHere, { signal }, () => "it has not come");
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
    const { environment, members, join } = this.#context;
    const endsAtMs = environment.now() + timeoutMs;
    const others = typeof seenBy === "number" ? seenBy : 0;
    const takesTurn = (): boolean => {
      if (this.#asking >= MOST_ASKED || join.isSeeking || members().size <= others) return false;
      this.#asking += 1;
      return true;
    };
    const wait = { timeoutMs, signal };
    await this.#waits.until(takesTurn, wait, () => "nobody was there to hear of it");
    try {
      const leftMs = Math.max(1, endsAtMs - environment.now());
      await this.#ask({ seenBy, timeoutMs: leftMs, signal });
    } finally {
      this.#asking -= 1;
      this.#waits.look();
    }
  }

  async #ask({ seenBy, timeoutMs, signal }: SeenOptions): Promise<void> {
    const { address, requests, members, neighbours } = this.#context;
    const listed = members();
    const others = seenBy === "neighbours" ? neighbours() : [...listed.keys()];
    const targets = others.filter((other) => other !== address && listed.has(other));
    const value = Buffer.from(String(listed.get(address)?.version ?? 0));
    const prepared = requests.prepare(SEEN_QUESTION, value, { timeoutMs, signal });
    let [seen, late] = [0, 0];
    for await (const reply of new Question(requests, prepared, targets)) {
      if (reply.type === "answered") seen += 1;
      else if (LATE.has(reply.reason)) late += 1;
      if (seen === seenBy) return;
    }
    const missing = typeof seenBy === "number" ? seenBy - seen : late;
    if (missing === 0) return;
    const message = `${seen} members have the update, and ${missing} more were to have it: the others hear of it as soon as they can`;
    throw new GossipError("NOT_READY", message);
  }
}

function checkCount(seenBy: SeenOptions["seenBy"]): void {
  if (seenBy === "neighbours" || seenBy === "all") return;
  if (Number.isInteger(seenBy) && seenBy >= 0) return;
  const message = `seenBy is ${String(seenBy)}: give "neighbours", "all" or a whole number`;
  throw new GossipError("INVALID_OPTION", message);
}
