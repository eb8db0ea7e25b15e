// Where a member of an older release rules out a tunnel, requests name their relays in route frames, which every
// release understands. The mesh decides when to search. A way is used only after an empty request has come back over it.

import { CAPABILITIES } from "../../base/core/capabilities.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import { WAYS_TRIED_AT_ONCE, type Way, waysToTry } from "../../mesh/core/ways.js";
import { type Answers, drawQuestionId, emptyRequest, type Hop } from "./message.js";

/** The detours of one asker. */
export class Detours {
  /** The proven ways, by member. */
  readonly ways = new Map<string, Way>();
  readonly #context: ServiceContext;
  /** By member: the ways that are being tried, with the ids of their empty requests. */
  readonly #trials = new Map<string, { readonly id: number; readonly way: Way }[]>();

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  search(address: string): void {
    const { membership, process, random, send } = this.#context;
    if (this.ways.has(address)) return;
    const lacksTunnels = (each: string): boolean =>
      (membership.capabilitiesOf(each) & CAPABILITIES.tunnels) === 0;
    // The trials of the last round may still be answered over a slow line.
    const trials = this.#trials.get(address)?.slice(-WAYS_TRIED_AT_ONCE) ?? [];
    this.#trials.set(address, trials);
    for (const [link, way] of waysToTry(this.#context, address, CAPABILITIES.requestHeaders)) {
      if (![...way, address].some(lacksTunnels)) continue;
      const id = drawQuestionId(random);
      trials.push({ id, way });
      const last = { address, below: 0, relaysOnly: false, generation: 0 };
      send(link.linkId, emptyRequest({ process, id }, "", routeOver(way, last)));
    }
  }

  /** The member needs no detour any more, or its detour is broken. */
  forget(address: string): void {
    this.ways.delete(address);
    this.#trials.delete(address);
  }

  /** The member forwards nothing any more. */
  avoid(relay: string): void {
    for (const [address, way] of this.ways) if (way.includes(relay)) this.ways.delete(address);
  }

  /** Returns the member to which these answers prove a way, if any. */
  onAnswers(from: string, { id, answers: [answer] }: Answers): string | undefined {
    if (answer === undefined || answer.outcome.type === "lost") return undefined;
    const way = this.#trials.get(answer.address)?.find((trial) => trial.id === id)?.way;
    if (way?.[0] !== from) return undefined;
    this.#trials.delete(answer.address);
    this.ways.set(answer.address, way);
    return answer.address;
  }
}

/** The route of a request that the members of a way only forward. */
export function routeOver(way: Way, last: Hop): Hop[] {
  const relays = way.map((address, index) => {
    return { address, below: way.length - index, relaysOnly: true, generation: 0 };
  });
  return [...relays, last];
}
