// Keeps one caller's requests to a key in order. A request is sent to a holder only if the preceding request has
// completed, or is in flight to the same holder. A request therefore cannot overtake an earlier one that has to be
// retried because the shard has moved.

import type { Clock } from "../base/time/clock.js";
import { type WaitOptions, Waits } from "../base/time/waits.js";

/** A pending request's place in the linked list of requests to its key. */
export interface Ticket {
  readonly key: string;
  before: Ticket | undefined;
  after: Ticket | undefined;
  /** The holder to which the request is currently in flight, if any. */
  sentTo: string | undefined;
  waits: Waits | undefined;
}

/** Orders the pending requests to one set of shards, key by key. */
export class KeyOrder {
  readonly #clock: Clock;
  readonly #last = new Map<string, Ticket>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  take(key: string): Ticket {
    const before = this.#last.get(key);
    const ticket = { key, before, after: undefined, sentTo: undefined, waits: undefined };
    if (before !== undefined) before.after = ticket;
    this.#last.set(key, ticket);
    return ticket;
  }

  mayGoTo({ before }: Ticket, holder: string | undefined): boolean {
    return before === undefined || (holder !== undefined && before.sentTo === holder);
  }

  /**
   * Resolves when the request can be sent to the shard's current holder without overtaking an earlier request to the
   * same key.
   */
  turn(ticket: Ticket, holder: () => string | undefined, options: WaitOptions): Promise<void> {
    ticket.waits ??= new Waits(this.#clock);
    const whyNot = (): string => "an earlier request to the key has not ended";
    return ticket.waits.until(() => this.mayGoTo(ticket, holder()), options, whyNot);
  }

  setSent(ticket: Ticket, holder: string | undefined): void {
    ticket.sentTo = holder;
    ticket.after?.waits?.look();
  }

  end({ key, before, after }: Ticket): void {
    if (before !== undefined) before.after = after;
    if (after !== undefined) after.before = before;
    else if (before !== undefined) this.#last.set(key, before);
    else this.#last.delete(key);
    after?.waits?.look();
  }
}
