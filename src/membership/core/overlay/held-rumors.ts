// Collects forwarded failures and refutations for neighbours that are silent or slow. They come in numbers when a
// machine stalls, and a frame costs its receiver far more than a record in it.

import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { ModuleContext } from "../links/module.js";
import { type RumorBatch, RumorQueue } from "../replication/rumor-queue.js";
import type { SentRecord } from "../table/member-record.js";

/** The dependencies of {@link HeldRumors}. */
export interface HeldRumorsContext extends ModuleContext<"table" | "links"> {
  readonly control: LinkControl;
}

/** The rumors that wait for each neighbour, the newest of each member. */
export class HeldRumors {
  readonly #context: HeldRumorsContext;
  readonly #queues = new Map<string, RumorQueue>();

  constructor(context: HeldRumorsContext) {
    this.#context = context;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  /** Returns false if the batch must be sent now. */
  hold(link: LinkState, { records, first, unconfirmed }: RumorBatch, now: number): boolean {
    const { address: own, limits, state } = this.#context;
    if (first || state.isLeaving || this.#isPrompt(link) || !records.every(mayWait)) return false;
    const { address = "" } = link;
    const queue = this.#queues.get(address) ?? new RumorQueue(limits.maxMembers);
    this.#queues.set(address, queue);
    for (const record of records) queue.add(record, own, unconfirmed, now);
    return true;
  }

  /** Yields the batches of the prompt neighbours, or of all that answer. Those of lost ones are left to the exchanges. */
  *take(to: "prompt" | "answering", now: number): Generator<[LinkState, RumorBatch]> {
    const { table, links } = this.#context;
    for (const [address, queue] of this.#queues) {
      const link = links.to(address);
      if (link === undefined || table.live(address) === undefined) this.#queues.delete(address);
      else if (to === "prompt" ? this.#isPrompt(link) : isAnswering(link)) {
        this.#queues.delete(address);
        for (const [, batch] of queue.take([address], now)) yield [link, batch];
      }
    }
  }

  #isPrompt(link: LinkState): boolean {
    return isAnswering(link) && !this.#context.control.congestion.isSlow(link.address ?? "");
  }
}

function isAnswering({ isReady, missed }: LinkState): boolean {
  return isReady && missed === 0;
}

/** Joins and leaves are urgent, and one delta cannot replace another. */
function mayWait({ status, incarnation, sinceVersion }: SentRecord): boolean {
  return status === "failed" || (status === "live" && incarnation > 0 && sinceVersion === 0);
}
