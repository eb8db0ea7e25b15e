// Holds back and batches the failure and refutation rumors that we forward to silent or slow neighbours. Such rumors
// come in bursts when a machine stalls, and an extra frame costs its receiver far more than an extra record.

import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { ModuleContext } from "../links/module.js";
import { type RumorBatch, RumorQueue } from "../replication/rumor-queue.js";
import type { SentRecord } from "../table/member-record.js";

export interface HeldRumorsContext extends ModuleContext<"table" | "links"> {
  readonly control: LinkControl;
}

/** The rumors that are held back for each neighbour. Only the newest rumor about each member is kept. */
export class HeldRumors {
  readonly #context: HeldRumorsContext;
  readonly #queues = new Map<string, RumorQueue>();

  constructor(context: HeldRumorsContext) {
    this.#context = context;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  /**
   * Holds back a batch of rumors for a silent or slow neighbour, if all of its rumors may wait. Returns false if the
   * batch must be sent now.
   */
  hold(link: LinkState, { records, first, unconfirmed }: RumorBatch, now: number): boolean {
    const { address: own, limits, state } = this.#context;
    if (first || state.isLeaving || this.#isPrompt(link) || !records.every(mayWait)) return false;
    const { address = "" } = link;
    const queue = this.#queues.get(address) ?? new RumorQueue(limits.maxMembers);
    this.#queues.set(address, queue);
    for (const record of records) queue.add(record, own, unconfirmed, now);
    return true;
  }

  /**
   * Removes and yields the rumors that were held back for neighbours. If `to` is `prompt`, only the rumors for
   * neighbours that answer in time are taken. If it is `answering`, those for slow neighbours are taken too. Rumors for
   * a neighbour that is dead or has no link are dropped; later anti-entropy exchanges repair the loss.
   */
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

/**
 * Whether a rumor may be held back for a slow neighbour. Only failures and refutations may wait. Joins and leaves are
 * urgent. Metadata deltas cannot wait either, because the queue keeps only the newest rumor about a member, and a newer
 * delta does not contain the older delta's changes.
 */
function mayWait({ status, incarnation, sinceVersion }: SentRecord): boolean {
  return status === "failed" || (status === "live" && incarnation > 0 && sinceVersion === 0);
}
