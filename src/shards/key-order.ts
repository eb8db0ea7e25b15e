// Keeps one caller's requests to a key in order. A request goes to a holder only behind its predecessor, so that
// it cannot overtake one that the previous holder has refused.

import type { Clock } from "../base/clock.js";
import { type WaitOptions, Waits } from "../base/waits.js";

/** One request, from its call to its end. */
export interface Ticket {
  readonly key: string;
  before: Ticket | undefined;
  after: Ticket | undefined;
  /** The holder that has the request now. */
  sentTo: string | undefined;
  waits: Waits | undefined;
}

/** The requests of one set of shards that are under way. */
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

  /** Resolves once the request may go to the present holder. */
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
