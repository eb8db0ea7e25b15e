// Collects reachability and round-trip times from the members. The members are polled repeatedly, at a limited rate,
// and only while an admin client is watching.

import { create } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { GossipError, monotonicMs, type Peer, pause } from "gossip/internal/peer.js";
import {
  type WatchReachResponse,
  WatchReachResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import type { AdminLimits } from "../common/limits.js";
import { type Reach, reachMessage } from "../common/messages.js";

/** The number of concurrent queries per client, so that a silent member does not delay queries to other members. */
const MAX_PENDING = 8;
/** How long a member may take to answer a reachability query. */
const ASK_TIMEOUT_MS = 2_000;
/** The minimum time between the starts of two polls of all members. */
const ROUND_PERIOD_MS = 2_000;

/** The longest time that a round-trip measurement may wait for the rate limit. */
const MAX_RATE_LIMIT_WAIT_MS = 2_000;

/** The name of a request that no member has a handler for. The "no-handler" reply is enough to time a round trip. */
const NOTHING = "gossip.nothing";

type Asker = Pick<Peer, "address" | "details" | "links" | "askLinks" | "request">;

/** Polls members for their links on behalf of admin clients. */
export class ReachFeed {
  readonly #peer: Asker;
  readonly #limits: Pick<AdminLimits, "maxReachMembers" | "maxReachAsksPerSecond">;
  /** The earliest time of the next query. All clients share this rate limit. */
  #nextAskAtMs = 0;

  constructor(peer: Asker, limits: Pick<AdminLimits, "maxReachMembers" | "maxReachAsksPerSecond">) {
    this.#peer = peer;
    this.#limits = limits;
  }

  /**
   * Polls the given members, or the live members if none is given, until the client disconnects. At most
   * `maxReachMembers` members are polled.
   */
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
   * Measures the round-trip time to a member over an open link, in milliseconds.
   *
   * @throws `GossipError` if the member does not answer; `ConnectError` if too many calls are waiting for the rate
   * limit.
   */
  async roundTrip(address: string): Promise<number> {
    // Reject the call if it would wait too long for the rate limit. Otherwise the backlog could grow without bound,
    // because a caller that disconnects still uses up its slot.
    if (this.#nextAskAtMs - monotonicMs() > MAX_RATE_LIMIT_WAIT_MS) {
      const message = `too many members are being asked (maxReachAsksPerSecond is ${this.#limits.maxReachAsksPerSecond}): try again`;
      throw new ConnectError(message, Code.ResourceExhausted);
    }
    await this.#waitForRateLimit();
    // The first request is not timed, because it may open the link, which then stays open for a while.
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
    await this.#waitForRateLimit(signal);
    try {
      return { address, links: await this.#peer.askLinks(address, { timeoutMs: ASK_TIMEOUT_MS }) };
    } catch {
      // The query failed. An undefined `links` reports to the client that the member did not answer.
      return { address, links: undefined };
    }
  }

  /** Waits until the rate limit allows another request. */
  async #waitForRateLimit(signal?: AbortSignal): Promise<void> {
    const now = monotonicMs();
    const at = Math.max(now, this.#nextAskAtMs);
    this.#nextAskAtMs = at + 1_000 / this.#limits.maxReachAsksPerSecond;
    if (at > now) await pause(at - now, signal);
  }
}
