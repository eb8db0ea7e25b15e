// The channels and patterns of one connection. They are those of `gossip/pubsub`.

import type { ChannelHub, Subscriber } from "../pubsub/channel-hub.js";
import type { Kind } from "../pubsub/channel-index.js";
import { buffersOf, keyOf } from "../pubsub/channel-messages.js";
import { checkPattern } from "./core/collections.js";
import { NOTHING, type Reply } from "./core/replies.js";

const PREFIXES = { channels: "", globs: "p" } as const;

export class Subscriptions {
  readonly #hub: ChannelHub;
  readonly #send: (reply: Reply) => void;
  /** The hub knows a long channel only by its hash, so the names are kept here. */
  readonly #names = { channels: new Set<string>(), globs: new Set<string>() };
  /** The messages that have arrived while a subscription was not yet confirmed to the client. */
  #early: Reply[] | undefined;
  readonly #subscriber: Subscriber = {
    keys: { channels: new Set(), globs: new Set() },
    onMessage: (message, pattern) => {
      const start = pattern === undefined ? ["message"] : ["pmessage", pattern];
      const items = [...start, message.channel, buffersOf(message)[1].toString("latin1")];
      if (this.#early === undefined) this.#send({ type: "push", items });
      else this.#early.push({ type: "push", items });
    },
    // The hub logs a gap, and Redis's protocol has no way to report it.
    onGap: () => {},
    onStopped: () => {},
  };

  constructor(hub: ChannelHub, send: (reply: Reply) => void) {
    this.#hub = hub;
    this.#send = send;
    hub.add(this.#subscriber);
  }

  get count(): number {
    return this.#names.channels.size + this.#names.globs.size;
  }

  /** Confirms the subscriptions once the other members know them, so that no later message is missed. */
  async subscribe(kind: Kind, names: readonly string[]): Promise<Reply> {
    if (kind === "globs") for (const name of names) checkPattern(name);
    const early: Reply[] = [];
    this.#early = early;
    try {
      await this.#hub.subscribe(this.#subscriber, kind, keysOf(kind, names));
      for (const name of names) {
        this.#names[kind].add(name);
        this.#confirm(`${PREFIXES[kind]}subscribe`, name);
      }
    } catch (error) {
      const added = names.filter((name) => !this.#names[kind].has(name));
      await this.#hub.unsubscribe(this.#subscriber, kind, keysOf(kind, added));
      throw error;
    } finally {
      this.#early = undefined;
      for (const message of early) this.#send(message);
    }
    return NOTHING;
  }

  /** Confirms the end of the subscriptions after the messages that were in flight. */
  async unsubscribe(kind: Kind, given: readonly string[]): Promise<Reply> {
    const names = given.length > 0 ? given : [...this.#names[kind]];
    await this.#hub.unsubscribe(this.#subscriber, kind, keysOf(kind, names));
    for (const name of names.length > 0 ? names : [null]) {
      if (name !== null) this.#names[kind].delete(name);
      this.#confirm(`${PREFIXES[kind]}unsubscribe`, name);
    }
    return NOTHING;
  }

  close(): Promise<void> {
    return this.#hub.remove(this.#subscriber);
  }

  #confirm(action: string, name: string | null): void {
    this.#send({ type: "push", items: [action, name, this.count] });
  }
}

function keysOf(kind: Kind, names: readonly string[]): readonly string[] {
  return kind === "globs" ? names : names.map(keyOf);
}
