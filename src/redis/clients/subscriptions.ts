// The channels and patterns of one client.
//
// A change takes effect at its place in the primary's order, and is confirmed once all members count it. Changes
// overlap, because some clients, such as Celery, subscribe to many results without waiting for a confirmation.

import {
  type Channels,
  KINDS,
  type Kind,
  type Listener,
  type SharedFrame,
} from "../cluster/channels.js";
import { failureOf } from "../cluster/primary-link.js";
import { checkPattern } from "../core/commands/collections.js";
import { detached } from "../core/packing.js";
import { encodeReply, type Protocol, Refusal } from "../core/replies.js";

const PREFIXES = { channels: "", patterns: "p", sharded: "s" } as const;

/** What subscriptions need of their client. */
interface Owner {
  readonly protocol: Protocol;
  readonly output: { push(frame: string | SharedFrame): void; destroy(): void };
  readonly services: {
    readonly follower: { catchUp(): Promise<void> };
    readonly figures: { warnOnce(message: string): void; onRefusal(refusal: Refusal): void };
  };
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

  push(frame: string | SharedFrame): void {
    const section = this.#unsent.at(-1);
    if (section === undefined) this.#client.output.push(frame);
    else section.frames.push(frame);
  }

  onMissed(): void {
    this.#client.services.figures.warnOnce(
      "closed the subscribers, because this agent has missed messages: it was paused or cut off for too long",
    );
    this.#client.output.destroy();
  }

  subscribe(kind: Kind, names: readonly string[]): void {
    this.#change(kind, names, (failure) => {
      if (failure !== undefined) throw failure;
      if (kind === "patterns") for (const name of names) checkPattern(name);
      return names.map((name) => {
        this.names[kind].add(detached(name));
        this.#channels.add(this, kind, name);
        return this.#confirmation(kind, "subscribe", name);
      });
    });
  }

  /** Removes the given subscriptions, or all of this kind. It succeeds even if no primary answers. */
  unsubscribe(kind: Kind, given: readonly string[]): void {
    const names = given.length > 0 ? given : [...this.names[kind]];
    this.#change(kind, names, () => {
      if (names.length === 0) return [this.#confirmation(kind, "unsubscribe", null)];
      return names.map((name) => {
        this.#remove(kind, name);
        return this.#confirmation(kind, "unsubscribe", name);
      });
    });
  }

  async close(): Promise<void> {
    const ends = KINDS.filter((kind) => this.names[kind].size > 0).map((kind) => {
      const names = [...this.names[kind]];
      for (const name of names) this.#remove(kind, name);
      return this.#channels.announce(kind, names);
    });
    await Promise.allSettled(ends);
  }

  /** Calls `apply` after the earlier messages have been delivered, and after the earlier changes. */
  #change(kind: Kind, names: readonly string[], apply: (failure: unknown) => string[]): void {
    const { services, output } = this.#client;
    const begin = (failure?: unknown): void => {
      this.#channels.pendingCount -= 1;
      const section = { frames: this.#repliesOf(() => apply(failure)), isConfirmed: false };
      this.#unsent.push(section);
      void this.#channels
        .announce(kind, names)
        .catch(() => output.destroy())
        .then(() => this.#confirm(section));
    };
    this.pendingCount += 1;
    this.#channels.pendingCount += 1;
    services.follower.catchUp().then(() => begin(), begin);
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
