// The subscribers of one agent, by channel and pattern. They get the messages of the primary's log, and those that
// programs publish through `gossip/pubsub`. The hub of that library tells all members how many subscribers there are.

import { globTest } from "../../base/core/glob.js";
import type { ChannelHub, Subscriber } from "../../pubsub/channel-hub.js";
import {
  buffersOf,
  type ChannelMessage,
  encodeMessage,
  keyOf,
} from "../../pubsub/channel-messages.js";
import { EVENT } from "../core/batch-format.js";
import { detached, unpack } from "../core/packing.js";
import { encodeReply, type Protocol } from "../core/replies.js";

export const KINDS = ["channels", "patterns", "sharded"] as const;
export type Kind = (typeof KINDS)[number];

/** A message from this size on is kept once for all subscribers, and not copied into each one's output. */
const SHARED_BYTES = 4_096;
/** The prefix of a sharded channel's key in the hub. It is above 0xff, so no channel name contains it. */
const SHARDED_MARK = "\u0100";

export interface Listener {
  readonly protocol: Protocol;
  /** `micros` is the time at which the primary has published the message, if it has. */
  push(frame: string | SharedFrame, micros: number | undefined): void;
  /** Called before a message from this time, while the listener is in {@link Channels.changing}. */
  beforeMessage(micros: number): void;
  /** Closes the connection, because it has missed a message. */
  onMissed(): void;
}

/** An encoded message that several sockets may hold. Its memory counts once, until the last has sent it. */
export class SharedFrame {
  readonly bytes: Buffer;
  readonly #onBuffered: (change: number) => void;
  #holders = 0;

  constructor(text: string, onBuffered: (change: number) => void) {
    this.bytes = Buffer.from(text, "latin1");
    this.#onBuffered = onBuffered;
  }

  /** Returns the function that releases the frame. */
  hold(): () => void {
    if (++this.#holders === 1) this.#onBuffered(this.bytes.length);
    return () => {
      if (--this.#holders === 0) this.#onBuffered(-this.bytes.length);
    };
  }
}

interface Audience {
  readonly listeners: Set<Listener>;
  readonly test: ((channel: string) => boolean) | undefined;
}

export class Channels {
  /** The listeners with changes that have not been applied. */
  readonly changing = new Set<Listener>();
  readonly #hub: ChannelHub;
  readonly #onBuffered: (change: number) => void;
  readonly #onStopped: () => void;
  readonly #audiences: Record<Kind, Map<string, Audience>> = {
    channels: new Map(),
    patterns: new Map(),
    sharded: new Map(),
  };
  readonly #subscriber: Subscriber = {
    keys: { channels: new Set(), globs: new Set() },
    onMessage: (message, pattern) => {
      const { channel } = message;
      const text = buffersOf(message)[1].toString("latin1");
      if (pattern === undefined) this.#send("channels", channel, ["message", channel, text]);
      else this.#send("patterns", pattern, ["pmessage", pattern, channel, text]);
    },
    onGap: ({ isCertain, reason }) => {
      // Close the subscribers only if they may really have missed a message. A publisher's restart loses nothing, and
      // happens in every deploy. Any other uncertain gap matters only if some program publishes through
      // `gossip/pubsub`.
      if (isCertain || (reason !== "publisher-restarted" && this.#hub.hasOtherClients))
        this.onLost();
    },
    onStopped: () => this.#onStopped(),
  };

  constructor(hub: ChannelHub, onBuffered: (change: number) => void, onStopped: () => void) {
    this.#onStopped = onStopped;
    this.#hub = hub;
    this.#onBuffered = onBuffered;
    hub.add(this.#subscriber);
  }

  get hasSubscribers(): boolean {
    return this.changing.size > 0 || KINDS.some((kind) => this.#audiences[kind].size > 0);
  }

  namesOf(kind: Kind): string[] {
    return [...this.#audiences[kind].keys()];
  }

  /** The names that have subscribers at other members. The hub knows a long one only by its hash, and omits it. */
  announcedNamesOf(kind: Kind): string[] {
    if (kind === "sharded") return [];
    const keys = this.#hub.announcedKeys(kind === "patterns" ? "globs" : "channels");
    return keys.filter((key) => key.charCodeAt(0) < 256 || key === "");
  }

  /** Counts a channel's subscriptions at all members. With `withPatterns`, matching patterns count too. */
  countOf(channel: string, kind: "channels" | "sharded", withPatterns = false): number {
    if (withPatterns && kind === "channels") return this.#hub.audienceOf(channel);
    return this.#hub.countNow(hubKeyOf(kind, channel));
  }

  /** From now on the listener gets the messages. */
  add(listener: Listener, kind: Kind, name: string): void {
    const audiences = this.#audiences[kind];
    const known = audiences.get(name);
    const test = kind === "patterns" && known === undefined ? globTest(name) : undefined;
    const audience = known ?? { listeners: new Set(), test };
    audience.listeners.add(listener);
    if (known === undefined) audiences.set(detached(name), audience);
  }

  remove(listener: Listener, kind: Kind, name: string): void {
    const audience = this.#audiences[kind].get(name);
    audience?.listeners.delete(listener);
    if (audience?.listeners.size === 0) this.#audiences[kind].delete(name);
  }

  /** Tells all members how many listeners each name has now, and waits until they know. */
  announce(kind: Kind, names: readonly string[]): Promise<void> {
    const counts = new Map<string, number>();
    for (const name of names) {
      const count = this.#audiences[kind].get(name)?.listeners.size ?? 0;
      counts.set(detached(hubKeyOf(kind, name)), count);
    }
    return this.#hub.setCounts(
      this.#subscriber,
      kind === "patterns" ? "globs" : "channels",
      counts,
    );
  }

  /** Passes the messages of an entry on to the programs that subscribe through the library. */
  relay(entry: string): void {
    // The store is still committing the entry's batch, and sending calls the peer.
    void Promise.resolve().then(() => {
      for (const [kind, channel = "", text = ""] of eventsIn(entry)) {
        const encode = (): ChannelMessage =>
          encodeMessage(Buffer.from(channel, "latin1"), Buffer.from(text, "latin1"));
        if (kind === EVENT.message) this.#hub.relay(channel, encode);
      }
    });
  }

  /** Delivers an entry of the primary's log. `onOther` gets the events that are no messages. */
  deliver(
    entry: string,
    onOther: (kind: string, first: string, second: string, micros: number) => void,
  ): void {
    for (const [kind = "", channel = "", text = "", time = Infinity] of eventsIn(entry)) {
      const micros = Number(time);
      if (kind !== EVENT.message && kind !== EVENT.sharded) {
        onOther(kind, channel, text, micros);
        continue;
      }
      for (const listener of this.changing) listener.beforeMessage(micros);
      if (kind === EVENT.sharded) {
        this.#send("sharded", channel, ["smessage", channel, text], micros);
        continue;
      }
      this.#send("channels", channel, ["message", channel, text], micros);
      for (const [pattern, { test }] of this.#audiences.patterns)
        if (test?.(channel))
          this.#send("patterns", pattern, ["pmessage", pattern, channel, text], micros);
    }
  }

  /** Closes every subscriber, so that its program knows that it has missed messages. */
  onLost(): void {
    const all = KINDS.flatMap((kind) => [...this.#audiences[kind].values()]);
    for (const listener of new Set(all.flatMap(({ listeners }) => [...listeners])))
      listener.onMissed();
  }

  #send(kind: Kind, name: string, items: readonly string[], micros?: number): void {
    const frames: { [Version in Protocol]?: string | SharedFrame } = {};
    for (const listener of this.#audiences[kind].get(name)?.listeners ?? []) {
      const { protocol } = listener;
      frames[protocol] ??= this.#frameOf(encodeReply({ type: "push", items }, protocol));
      listener.push(frames[protocol], micros);
    }
  }

  #frameOf(text: string): string | SharedFrame {
    return text.length < SHARED_BYTES ? text : new SharedFrame(text, this.#onBuffered);
  }
}

function eventsIn(entry: string): string[][] {
  return unpack(entry).map((event) => unpack(event));
}

function hubKeyOf(kind: Kind, name: string): string {
  if (kind === "patterns") return name;
  return kind === "sharded" ? SHARDED_MARK + keyOf(name) : keyOf(name);
}
