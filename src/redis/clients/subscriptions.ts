// The channels and patterns of one client.

import {
  type Channels,
  KINDS,
  type Kind,
  type Listener,
  type SharedFrame,
} from "../cluster/channels.js";
import { checkPattern } from "../core/commands/collections.js";
import { detached } from "../core/packing.js";
import { encodeReply, NOTHING, type Protocol, type Reply } from "../core/replies.js";

const PREFIXES = { channels: "", patterns: "p", sharded: "s" } as const;

/** What subscriptions need of their client. */
interface Owner {
  readonly protocol: Protocol;
  readonly output: { push(frame: string | SharedFrame): void; destroy(): void };
  readonly services: {
    readonly follower: { catchUp(): Promise<void> };
    readonly figures: { warnOnce(message: string): void };
  };
}

export class Subscriptions implements Listener {
  readonly names: Record<Kind, Set<string>> = {
    channels: new Set(),
    patterns: new Set(),
    sharded: new Set(),
  };
  readonly #channels: Channels;
  readonly #client: Owner;
  /** The messages that have arrived while a subscription was not yet confirmed to the client. */
  #early: (string | SharedFrame)[] | undefined;

  constructor(channels: Channels, client: Owner) {
    this.#channels = channels;
    this.#client = client;
  }

  get protocol(): Protocol {
    return this.#client.protocol;
  }

  get isEmpty(): boolean {
    const { channels, patterns, sharded } = this.names;
    return channels.size + patterns.size + sharded.size === 0;
  }

  push(frame: string | SharedFrame): void {
    if (this.#early === undefined) this.#client.output.push(frame);
    else this.#early.push(frame);
  }

  onMissed(): void {
    this.#client.services.figures.warnOnce(
      "closed the subscribers, because this agent has missed messages: it was paused or cut off for too long",
    );
    this.#client.output.destroy();
  }

  /**
   * The client gets no message from before this call, and every message from the moment at which any member counts the
   * subscription.
   */
  async subscribe(kind: Kind, names: readonly string[]): Promise<Reply> {
    if (kind === "patterns") for (const name of names) checkPattern(name);
    const channels = this.#channels;
    const added = [...new Set(names)].filter((name) => !this.names[kind].has(name));
    const early: (string | SharedFrame)[] = [];
    channels.pendingCount += 1;
    try {
      await this.#client.services.follower.catchUp();
      this.#early = early;
      for (const name of added) channels.add(this, kind, name);
      await channels.announce(kind, added, 1).catch((error) => this.#undo(kind, added, error));
      for (const name of names) {
        this.names[kind].add(detached(name));
        this.#confirm(kind, "subscribe", name);
      }
    } finally {
      channels.pendingCount -= 1;
      this.#early = undefined;
      for (const frame of early) this.push(frame);
    }
    return NOTHING;
  }

  /** Confirms the end of the subscriptions after the messages that were published before. */
  async unsubscribe(kind: Kind, given: readonly string[]): Promise<Reply> {
    const names = given.length > 0 ? given : [...this.names[kind]];
    await this.#end(
      kind,
      [...new Set(names)].filter((name) => this.names[kind].has(name)),
    );
    for (const name of names.length > 0 ? names : [null]) {
      if (name !== null) this.names[kind].delete(name);
      this.#confirm(kind, "unsubscribe", name);
    }
    return NOTHING;
  }

  async close(): Promise<void> {
    const ends = KINDS.map((kind) => this.#end(kind, [...this.names[kind]]));
    for (const kind of KINDS) this.names[kind].clear();
    await Promise.all(ends);
  }

  async #end(kind: Kind, names: readonly string[]): Promise<void> {
    if (names.length === 0) return;
    try {
      await this.#channels.announce(kind, names, -1);
      await this.#client.services.follower.catchUp();
    } catch {
      // The subscription ends all the same.
    }
    for (const name of names) this.#channels.remove(this, kind, name);
  }

  async #undo(kind: Kind, names: readonly string[], error: unknown): Promise<never> {
    await this.#end(kind, names);
    throw error;
  }

  #confirm(kind: Kind, action: string, name: string | null): void {
    const { channels, patterns, sharded } = this.names;
    const count = kind === "sharded" ? sharded.size : channels.size + patterns.size;
    const items = [PREFIXES[kind] + action, name, count];
    this.#client.output.push(encodeReply({ type: "push", items }, this.protocol));
  }
}
