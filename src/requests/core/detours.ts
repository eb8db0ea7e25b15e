// Routes a request through other members (relays) when its target cannot be reached directly. Normally a link is
// tunnelled through the relays instead. This file is the fallback for when a member on the path runs an older release
// without tunnels: the request itself lists its relays, which every release understands.
//
// The message layer decides when to search for a path. A path is used only after an empty test request has been
// answered over it.

import { CAPABILITIES } from "../../base/core/capabilities.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import { routesToTry, WAYS_TRIED_AT_ONCE, type Way } from "../../mesh/core/ways.js";
import { type Answers, drawQuestionId, emptyRequest, type Hop } from "./message.js";

/** Finds and stores the relay paths for this peer's requests. */
export class Detours {
  /**
   * The verified relay paths, keyed by the member that cannot be reached directly. A path is verified when a test
   * request sent over it has been answered.
   */
  readonly ways = new Map<string, Way>();
  readonly #context: ServiceContext;
  /** For each member, the paths being tested, with the ids of their test requests. */
  readonly #trials = new Map<string, { readonly id: number; readonly way: Way }[]>();

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  search(address: string): void {
    const { membership, process, random, send } = this.#context;
    if (this.ways.has(address)) return;
    const lacksTunnels = (each: string): boolean =>
      (membership.capabilitiesOf(each) & CAPABILITIES.tunnels) === 0;
    // Keep the test requests of the previous search, because their answers may still arrive over a slow connection.
    const trials = this.#trials.get(address)?.slice(-WAYS_TRIED_AT_ONCE) ?? [];
    this.#trials.set(address, trials);
    for (const [link, way] of routesToTry(this.#context, address, CAPABILITIES.requestHeaders)) {
      if (![...way, address].some(lacksTunnels)) continue;
      const id = drawQuestionId(random);
      trials.push({ id, way });
      const last = { address, below: 0, relaysOnly: false, generation: 0 };
      send(link.linkId, emptyRequest({ process, id }, "", routeOver(way, last)));
    }
  }

  /** Drops the relay path to a member, because the path is broken or is not needed any more. */
  forget(address: string): void {
    this.ways.delete(address);
    this.#trials.delete(address);
  }

  /** Drops all paths that go through `relay`. */
  avoid(relay: string): void {
    for (const [address, way] of this.ways) if (way.includes(relay)) this.ways.delete(address);
  }

  /**
   * Handles an answer to a request that was sent to test a relay path. Stores the path that worked, and returns the
   * address of its destination. Returns undefined for any other frame.
   */
  onAnswers(from: string, { id, answers: [answer] }: Answers): string | undefined {
    if (answer === undefined || answer.outcome.type === "lost") return undefined;
    const way = this.#trials.get(answer.address)?.find((trial) => trial.id === id)?.way;
    if (way?.[0] !== from) return undefined;
    this.#trials.delete(answer.address);
    this.ways.set(answer.address, way);
    return answer.address;
  }
}

/**
 * Builds a request's route to the member `last`. The members in `way` are relays: they forward the request without
 * running it.
 */
export function routeOver(way: Way, last: Hop): Hop[] {
  const relays = way.map((address, index) => {
    return { address, below: way.length - index, relaysOnly: true, generation: 0 };
  });
  return [...relays, last];
}
