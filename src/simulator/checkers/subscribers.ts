// Checks what a subscriber receives from each publisher: every message exactly once and in order, or a gap with the
// number of missed messages.

import type { TopicEvent } from "../../topics/subscription.js";

/**
 * Checks the events that one topic subscriber receives. Pass each event to `onEvent`, which reports duplicates,
 * reordering, and losses without a gap.
 */
export class SubscriberAccount {
  /** The last sequence number received from each process instance of a publisher. */
  readonly #last: Map<string, number>;
  /** For each publisher, the number of messages that gaps have reported as missing since its last message. */
  readonly #missed: Map<string, number>;
  /** The publishers for which a gap of unknown size has arrived since their last known restart. */
  readonly #uncounted: Set<string>;
  /** For each publisher, the ID of the latest process instance from which a message has arrived. */
  readonly #latestInstances: Map<string, number>;

  /**
   * Creates a checker for one subscriber. If the subscriber resumes from a cursor, pass its earlier `SubscriberAccount`
   * as `before` to continue from that state.
   */
  constructor(before?: SubscriberAccount) {
    this.#last = new Map(before === undefined ? [] : before.#last);
    this.#missed = new Map(before === undefined ? [] : before.#missed);
    this.#uncounted = new Set(before === undefined ? [] : before.#uncounted);
    this.#latestInstances = new Map(before === undefined ? [] : before.#latestInstances);
  }

  /**
   * Returns whether the subscriber has received the message with this id, a later message from the same process
   * instance of the publisher, or a gap that may cover it.
   */
  knows(id: string): boolean {
    const { log, from, sequence } = placeOf(id);
    return (this.#last.get(log) ?? 0) + (this.#missed.get(from) ?? 0) >= sequence;
  }

  /** Records an event. Returns a description of the violation if the event is invalid, and undefined otherwise. */
  onEvent(event: TopicEvent<unknown>): string | undefined {
    if (event.type !== "gap") return this.#onMessage(event.id);
    if (event.countUnknown) this.#uncounted.add(event.from);
    if (event.reason === "publisher-restarted") return undefined;
    this.#missed.set(event.from, (this.#missed.get(event.from) ?? 0) + event.missed);
    return undefined;
  }

  #onMessage(id: string): string | undefined {
    const { log, from, boot, sequence } = placeOf(id);
    const lastBoot = this.#latestInstances.get(from) ?? boot;
    this.#latestInstances.set(from, Math.max(boot, lastBoot));
    if (boot > lastBoot && !this.#uncounted.delete(from))
      return `was given ${id} without a gap for the restart`;
    const last = this.#last.get(log);
    const told = this.#missed.get(from) ?? 0;
    this.#last.set(log, Math.max(sequence, last ?? 0));
    this.#missed.delete(from);
    // The first message may have any number, because messages published before the subscription are not reported as a
    // gap.
    if (last === undefined) return undefined;
    if (sequence <= last) return `was given ${id} after number ${last}`;
    const missing = sequence - last - 1;
    // Accept gaps that report more messages than are missing. A gap does not identify the publisher's process instance,
    // so its count may include messages from before a restart.
    if (missing <= told) return undefined;
    return `was told that ${told} are missing before ${id}, and ${missing} are`;
  }
}

/** Splits a message id into its publisher, process instance ID and sequence number. */
function placeOf(id: string) {
  const [from = "", boot = "", sequence] = id.split("/");
  return {
    log: `${from}/${boot}`,
    from,
    boot: Number.parseInt(boot, 36),
    sequence: Number(sequence),
  };
}
