// Finds a way through other members to a live member that this peer cannot link to. A way is used only after an
// empty request has come back over it. So requests to a member that has crashed are never sent, and can be retried.

import { type Random, randomIndex } from "../../base/core/random.js";
import type { Membership } from "../../mesh/core/member-lookup.js";
import type { ReadyLinks } from "../../mesh/core/ready-links.js";
import {
  type Answers,
  drawQuestionId,
  emptyRequest,
  type Hop,
  type RequestMessage,
} from "./message.js";
import { DETOUR_AFTER_MS } from "./message-timing.js";
import { routesTo } from "./routes.js";

/** The dependencies of {@link Detours}. */
export interface DetoursContext {
  readonly membership: Membership;
  readonly links: ReadyLinks;
  readonly process: number;
  readonly random: Random;
  /** Whether a member can forward every kind of request. */
  canRelay(address: string): boolean;
  /** Whether requests wait for the member. */
  isNeeded(address: string): boolean;
  send(linkId: number, message: RequestMessage): void;
}

/** The members that forward a request, beginning with one that we are linked to. */
export type Way = readonly string[];

interface Search {
  dueAtMs: number;
  /** The ways that are being tried, by the id of their empty request. */
  readonly trials: Map<number, Way>;
}

const WAYS_TRIED_AT_ONCE = 3;

/** The detours of one asker. */
export class Detours {
  readonly #context: DetoursContext;
  readonly #ways = new Map<string, Way>();
  readonly #searches = new Map<string, Search>();

  constructor(context: DetoursContext) {
    this.#context = context;
  }

  /** The proven way to a member. Without one, a search begins unless a link comes first. */
  wayTo(address: string, now: number): Way | undefined {
    const way = this.#ways.get(address);
    if (way === undefined && !this.#searches.has(address)) {
      this.#searches.set(address, { dueAtMs: now + DETOUR_AFTER_MS, trials: new Map() });
    }
    return way;
  }

  /** The member needs no detour any more, or its detour is broken. */
  forget(address: string): void {
    this.#ways.delete(address);
    this.#searches.delete(address);
  }

  /** The member forwards nothing any more. */
  avoid(relay: string): void {
    for (const [address, way] of this.#ways) if (way.includes(relay)) this.#ways.delete(address);
  }

  /** Returns the member to which these answers prove a way, if any. */
  onAnswers(from: string, { id, answers: [answer] }: Answers): string | undefined {
    if (answer === undefined || answer.outcome.type === "lost") return undefined;
    const way = this.#searches.get(answer.address)?.trials.get(id);
    if (way?.[0] !== from) return undefined;
    this.#searches.delete(answer.address);
    this.#ways.set(answer.address, way);
    return answer.address;
  }

  nextAtMs(): number {
    let atMs = Number.POSITIVE_INFINITY;
    if (this.#searches.size === 0) return atMs;
    for (const { dueAtMs } of this.#searches.values()) atMs = Math.min(atMs, dueAtMs);
    return atMs;
  }

  onTimeout(now: number): void {
    for (const [address, search] of this.#searches) {
      if (now < search.dueAtMs) continue;
      if (this.#context.isNeeded(address)) this.#tryWays(address, search, now);
      else this.#searches.delete(address);
    }
  }

  #tryWays(address: string, search: Search, now: number): void {
    const { membership, links, process, random, canRelay, send } = this.#context;
    search.dueAtMs = now + DETOUR_AFTER_MS;
    // The trials of the last round may still be answered over a slow line.
    for (const id of [...search.trials.keys()].slice(0, -WAYS_TRIED_AT_ONCE)) {
      search.trials.delete(id);
    }
    const overlay = membership.overlay();
    const unfit = [...overlay.keys()].filter((each) => each !== address && !canRelay(each));
    const avoided = new Set([membership.address, ...unfit]);
    const linked = links.addressesWhere((link) => !avoided.has(link.address));
    for (let tried = 0; tried < WAYS_TRIED_AT_ONCE && linked.length > 0; tried++) {
      const first = linked.splice(randomIndex(linked.length, random), 1);
      const { ways } = routesTo({ targets: new Set([address]), linked: first, overlay, avoided });
      const way = ways.get(address);
      const link = links.to(way?.[0] ?? "");
      if (way === undefined || link === undefined) continue;
      const id = drawQuestionId(random);
      search.trials.set(id, way);
      const last = { address, below: 0, relaysOnly: false, generation: 0 };
      send(link.linkId, emptyRequest({ process, id }, "", routeOver(way, last)));
    }
  }
}

/** The route of a request that the members of a way only forward. */
export function routeOver(way: Way, last: Hop): Hop[] {
  const relays = way.map((address, index) => {
    return { address, below: way.length - index, relaysOnly: true, generation: 0 };
  });
  return [...relays, last];
}
