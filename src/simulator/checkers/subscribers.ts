// Checks what a subscriber gets from each publisher: every message once and in order, or a gap with the number missed.

import type { TopicEvent } from "../../topics/subscription.js";

/** One subscriber's account of what it was given. */
export class SubscriberAccount {
  /** The last sequence number of each boot of a publisher. */
  readonly #last: Map<string, number>;
  /** The messages that gaps reported missing since each publisher's last message. */
  readonly #missed: Map<string, number>;
  /** The publishers for which a gap of unknown count came since their latest boot began. */
  readonly #uncounted: Set<string>;
  /** Each publisher's latest boot from which a message came. */
  readonly #boots: Map<string, number>;

  /** With `before`, the account continues from that one, for a subscriber that resumes. */
  constructor(before?: SubscriberAccount) {
    this.#last = new Map(before === undefined ? [] : before.#last);
    this.#missed = new Map(before === undefined ? [] : before.#missed);
    this.#uncounted = new Set(before === undefined ? [] : before.#uncounted);
    this.#boots = new Map(before === undefined ? [] : before.#boots);
  }

  /** Whether it got this message, a later one, or a gap that may cover it. */
  knows(id: string): boolean {
    const { log, from, sequence } = placeOf(id);
    return (this.#last.get(log) ?? 0) + (this.#missed.get(from) ?? 0) >= sequence;
  }

  /** Records an event. Returns what is wrong with it, if anything. */
  onEvent(event: TopicEvent<unknown>): string | undefined {
    if (event.type !== "gap") return this.#onMessage(event.id);
    if (event.countUnknown) this.#uncounted.add(event.from);
    if (event.reason === "publisher-restarted") return undefined;
    this.#missed.set(event.from, (this.#missed.get(event.from) ?? 0) + event.missed);
    return undefined;
  }

  #onMessage(id: string): string | undefined {
    const { log, from, boot, sequence } = placeOf(id);
    const lastBoot = this.#boots.get(from) ?? boot;
    this.#boots.set(from, Math.max(boot, lastBoot));
    if (boot > lastBoot && !this.#uncounted.delete(from))
      return `was given ${id} without a gap for the restart`;
    const last = this.#last.get(log);
    const told = this.#missed.get(from) ?? 0;
    this.#last.set(log, Math.max(sequence, last ?? 0));
    this.#missed.delete(from);
    // Messages published before it subscribed are not a gap.
    if (last === undefined) return undefined;
    if (sequence <= last) return `was given ${id} after number ${last}`;
    const missing = sequence - last - 1;
    // A gap does not name its boot, and may belong to an earlier one.
    if (missing <= told) return undefined;
    return `was told that ${told} are missing before ${id}, and ${missing} are`;
  }
}

/** Splits a message id into its publisher, boot and sequence number. */
function placeOf(id: string) {
  const [from = "", boot = "", sequence] = id.split("/");
  return {
    log: `${from}/${boot}`,
    from,
    boot: Number.parseInt(boot, 36),
    sequence: Number(sequence),
  };
}
