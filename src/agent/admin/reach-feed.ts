// Who reaches whom, as the members themselves tell, and how long one of them takes to answer: they are asked
// in turn, at a bounded rate, and only while somebody watches.

import { create } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { GossipError, monotonicMs, type Peer, pause } from "gossip/internal/peer.js";
import {
  type WatchReachResponse,
  WatchReachResponseSchema,
} from "../gen/gossip/admin/v1/admin_pb.js";
import type { AdminLimits } from "./limits.js";
import { type Reach, reachMessage } from "./messages.js";

/** Members that one watcher waits for at once, so that one that is silent holds up no other. */
const MAX_PENDING = 8;
/** How long a member may take to answer. */
const ASK_TIMEOUT_MS = 2_000;
/** How long it is from one round to the next, where a round does not take longer. */
const ROUND_PERIOD_MS = 2_000;

/** Nobody waits longer than that for a turn to measure a round trip. */
const LONGEST_TURN_MS = 2_000;

/** A request that nobody handles: that it is not handled is an answer, and all that is wanted. */
const NOTHING = "gossip.nothing";

/** Whom it asks through. */
type Asker = Pick<Peer, "address" | "details" | "links" | "askLinks" | "request">;

/** Asks for those who watch. */
export class ReachFeed {
  readonly #peer: Asker;
  readonly #limits: Pick<AdminLimits, "maxReachMembers" | "maxReachAsksPerSecond">;
  /** When the next member may be asked, for whichever watcher. */
  #nextAskAtMs = 0;

  constructor(peer: Asker, limits: Pick<AdminLimits, "maxReachMembers" | "maxReachAsksPerSecond">) {
    this.#peer = peer;
    this.#limits = limits;
  }

  /** Asks these members, or all, again and again, until the watcher goes. */
  async *watch(
    addresses: readonly string[],
    signal: AbortSignal,
  ): AsyncGenerator<WatchReachResponse> {
    while (!signal.aborted) {
      const ended = pause(ROUND_PERIOD_MS, signal);
      for await (const reach of this.#round(this.#chosen(addresses), signal)) {
        yield create(WatchReachResponseSchema, { reach: reachMessage(reach) });
      }
      await ended;
    }
  }

  /**
   * How long a member takes to answer over a link that is there, in milliseconds.
   *
   * @throws `GossipError` when it does not answer; `ConnectError` when too many wait for their turn.
   */
  async roundTrip(address: string): Promise<number> {
    // Whoever asks and hangs up has taken a turn all the same.
    if (this.#nextAskAtMs - monotonicMs() > LONGEST_TURN_MS) {
      const message = `too many members are asked just now (maxReachAsksPerSecond is ${this.#limits.maxReachAsksPerSecond}): try again`;
      throw new ConnectError(message, Code.ResourceExhausted);
    }
    await this.#turn();
    // The first answer takes the opening of a link with it, which is kept for a while.
    await this.#answer(address);
    const askedAtMs = monotonicMs();
    await this.#answer(address);
    return monotonicMs() - askedAtMs;
  }

  async #answer(address: string): Promise<void> {
    try {
      await this.#peer.request(address, NOTHING, undefined, { timeoutMs: ASK_TIMEOUT_MS });
    } catch (error) {
      if (!(error instanceof GossipError) || error.reason !== "no-handler") throw error;
    }
  }

  #chosen(addresses: readonly string[]): string[] {
    const all = this.#peer.details().filter((member) => member.status === "live");
    const known = all.map((member) => member.address);
    const chosen = addresses.length === 0 ? known : addresses;
    return chosen.slice(0, this.#limits.maxReachMembers);
  }

  async *#round(addresses: readonly string[], signal: AbortSignal): AsyncGenerator<Reach> {
    const waiting = addresses.values();
    const pending = new Map<string, Promise<Reach>>();
    const askNext = (): void => {
      const { value: address } = waiting.next();
      if (address !== undefined) pending.set(address, this.#ask(address, signal));
    };
    for (let count = 0; count < MAX_PENDING; count += 1) askNext();
    while (pending.size > 0 && !signal.aborted) {
      const reach = await Promise.race(pending.values());
      pending.delete(reach.address);
      askNext();
      yield reach;
    }
  }

  async #ask(address: string, signal: AbortSignal): Promise<Reach> {
    if (address === this.#peer.address) return { address, links: this.#peer.links() };
    await this.#turn(signal);
    try {
      return { address, links: await this.#peer.askLinks(address, { timeoutMs: ASK_TIMEOUT_MS }) };
    } catch {
      // That it does not answer is what the watcher is told.
      return { address, links: undefined };
    }
  }

  /** Waits until one more may be asked. */
  async #turn(signal?: AbortSignal): Promise<void> {
    const now = monotonicMs();
    const at = Math.max(now, this.#nextAskAtMs);
    this.#nextAskAtMs = at + 1_000 / this.#limits.maxReachAsksPerSecond;
    if (at > now) await pause(at - now, signal);
  }
}
