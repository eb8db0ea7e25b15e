// The channels and patterns of one client.
//
// A change takes effect once the agent has the earlier messages. A subscription also does so just before any newer
// message, so it misses none although its client may not await it. It is confirmed once all members count it. Changes
// overlap, because some clients, such as Celery, subscribe to many results without waiting for a confirmation.

import { checkPattern } from "../core/commands/collections.js";
import { detached } from "../core/packing.js";
import { encodeReply, type Protocol, Refusal } from "../core/replies.js";
import {
  type Channels,
  KINDS,
  type Kind,
  type Listener,
  type SharedFrame,
} from "../services/channels.js";
import { failureOf } from "../services/primary-link.js";

const PREFIXES = { channels: "", patterns: "p", sharded: "s" } as const;

/**
 * A message that is this much older than a subscription was delayed, and is not meant for it. For a younger one the
 * order of arrival decides, because the clocks differ, and a subscription may have waited in its socket.
 */
const DELAYED_MICROS = 250_000;

/** What subscriptions need of their client. */
interface Owner {
  readonly protocol: Protocol;
  readonly output: { push(frame: string | SharedFrame): void; destroy(): void };
  readonly queue: { addMessage(frame: string | SharedFrame, micros: number): void };
  readonly services: {
    readonly environment: { wallClockMs(): number };
    readonly follower: { catchUp(): Promise<void> };
    readonly figures: { warnOnce(message: string): void; onRefusal(refusal: Refusal): void };
  };
}

interface Change {
  readonly kind: Kind;
  readonly names: readonly string[];
  /** A subscription is applied before any message from this time on. */
  readonly dueMicros: number | undefined;
  /** Returns the replies. */
  apply(): string[];
}

/** The output of one subscription change: its replies, and then the messages that arrive before the next change. */
interface Section {
  readonly frames: (string | SharedFrame)[];
  isConfirmed: boolean;
}

export class Subscriptions implements Listener {
  readonly names: Record<Kind, Set<string>> = {
    channels: new Set(),
    patterns: new Set(),
    sharded: new Set(),
  };
  /** The number of changes whose replies have not been sent. */
  pendingCount = 0;
  readonly #channels: Channels;
  readonly #client: Owner;
  readonly #onConfirmed: () => void;
  readonly #unapplied: Change[] = [];
  readonly #unsent: Section[] = [];

  constructor(channels: Channels, client: Owner, onConfirmed: () => void) {
    this.#channels = channels;
    this.#client = client;
    this.#onConfirmed = onConfirmed;
  }

  get protocol(): Protocol {
    return this.#client.protocol;
  }

  get isEmpty(): boolean {
    const { channels, patterns, sharded } = this.names;
    return channels.size + patterns.size + sharded.size === 0;
  }

  push(frame: string | SharedFrame, micros: number | undefined): void {
    const section = this.#unsent.at(-1);
    if (section !== undefined) section.frames.push(frame);
    else if (micros === undefined) this.#client.output.push(frame);
    else this.#client.queue.addMessage(frame, micros);
  }

  beforeMessage(micros: number): void {
    const isDue = ({ dueMicros }: Change): boolean =>
      dueMicros !== undefined && dueMicros <= micros;
    this.#applyThrough(this.#unapplied.findLast(isDue));
  }

  onMissed(): void {
    this.#client.services.figures.warnOnce(
      "closed the subscribers, because this agent has missed messages: it was paused or cut off for too long",
    );
    this.#client.output.destroy();
  }

  subscribe(kind: Kind, names: readonly string[]): void {
    const dueMicros = 1_000 * this.#client.services.environment.wallClockMs() - DELAYED_MICROS;
    this.#change(kind, names, dueMicros, () => {
      if (kind === "patterns") for (const name of names) checkPattern(name);
      return names.map((name) => {
        this.names[kind].add(detached(name));
        this.#channels.add(this, kind, name);
        return this.#confirmation(kind, "subscribe", name);
      });
    });
  }

  /** Removes the given subscriptions, or all of this kind. */
  unsubscribe(kind: Kind, given: readonly string[]): void {
    const names = given.length > 0 ? given : [...this.names[kind]];
    this.#change(kind, names, undefined, () => {
      if (names.length === 0) return [this.#confirmation(kind, "unsubscribe", null)];
      return names.map((name) => {
        this.#remove(kind, name);
        return this.#confirmation(kind, "unsubscribe", name);
      });
    });
  }

  /** Drops the changes that have not been applied. */
  abandon(): void {
    this.pendingCount -= this.#unapplied.splice(0).length;
    this.#channels.changing.delete(this);
  }

  async close(): Promise<void> {
    this.abandon();
    const ends = KINDS.filter((kind) => this.names[kind].size > 0).map((kind) => {
      const names = [...this.names[kind]];
      for (const name of names) this.#remove(kind, name);
      return this.#channels.announce(kind, names);
    });
    await Promise.allSettled(ends);
  }

  #change(
    kind: Kind,
    names: readonly string[],
    dueMicros: number | undefined,
    apply: () => string[],
  ): void {
    const change = { kind, names, dueMicros, apply };
    this.pendingCount += 1;
    this.#unapplied.push(change);
    this.#channels.changing.add(this);
    void this.#client.services.follower.catchUp().then(() => this.#applyThrough(change));
  }

  /** Applies a change, unless that has been done, and those before it. */
  #applyThrough(last: Change | undefined): void {
    const count = this.#unapplied.indexOf(last as Change) + 1;
    for (const { kind, names, apply } of this.#unapplied.splice(0, count)) {
      const section = { frames: this.#repliesOf(apply), isConfirmed: false };
      this.#unsent.push(section);
      void this.#channels
        .announce(kind, names)
        .catch(() => this.#client.output.destroy())
        .then(() => this.#confirm(section));
    }
    if (this.#unapplied.length === 0) this.#channels.changing.delete(this);
  }

  #repliesOf(apply: () => string[]): string[] {
    try {
      return apply();
    } catch (error) {
      if (error instanceof Refusal) this.#client.services.figures.onRefusal(error);
      return [encodeReply(failureOf(error), this.protocol)];
    }
  }

  #confirm(section: Section): void {
    section.isConfirmed = true;
    while (this.#unsent[0]?.isConfirmed) {
      for (const frame of this.#unsent.shift()?.frames ?? []) this.#client.output.push(frame);
      this.pendingCount -= 1;
    }
    this.#onConfirmed();
  }

  #remove(kind: Kind, name: string): void {
    this.names[kind].delete(name);
    this.#channels.remove(this, kind, name);
  }

  #confirmation(kind: Kind, action: string, name: string | null): string {
    const { channels, patterns, sharded } = this.names;
    const count = kind === "sharded" ? sharded.size : channels.size + patterns.size;
    const items = [PREFIXES[kind] + action, name, count];
    return encodeReply({ type: "push", items }, this.protocol);
  }
}
