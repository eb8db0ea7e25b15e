// `gossip/pubsub`: a client with the publish and subscribe API of ioredis. It does not import ioredis.

import { EventEmitter } from "node:events";
import { kept } from "../base/callbacks.js";
import { GossipError, stopped } from "../base/core/errors.js";
import { loggedText } from "../base/core/thrown.js";
import { isRefusal, warnOfRefusal } from "../base/input/refusals.js";
import { SILENT_LOGGER, warnOnce } from "../base/logger.js";
import { setImmediate } from "../base/platform-timers.js";
import { afterLoopIteration } from "../base/time/clock.js";
import { AdapterHost } from "../peer/adapter-host.js";
import type { Peer } from "../peer/peer.js";
import type { PubSubGap } from "../pubsub/channel-gap.js";
import type { ChannelHub, Subscriber } from "../pubsub/channel-hub.js";
import type { Kind } from "../pubsub/channel-index.js";
import {
  buffersOf,
  type ChannelMessage,
  encodeMessage,
  keyOf,
  nameOf,
  patternOf,
  textOf,
  textsOf,
} from "../pubsub/channel-messages.js";
import { checkOption } from "./common/option-checks.js";
import {
  checkPeer,
  isPromise,
  onceResolved,
  type PeerOrPromise,
  started,
  type WithValue,
} from "./common/starting-peer.js";
import { ChannelListeners, hasListener, type PubSubListener } from "./pubsub/channel-listeners.js";
import { keepListenerContexts } from "./pubsub/listener-contexts.js";
import {
  refuseCommand,
  SYNCHRONOUS_COMMANDS,
  unsupportedCommands,
} from "./pubsub/other-commands.js";
import { hubOf } from "./pubsub/shared-hub.js";

export type { PubSubGap, PubSubListener };

const OBJECT_FAULT = 'publish would send an object as "[object Object]": use JSON.stringify';

const UNHEARD_WARNINGS = {
  channels:
    'a pub/sub client drops messages, because nothing listens for them. As in ioredis, the function in subscribe(channel, fn) only reports that the call has completed: use client.on("message", (channel, message) => …), or subscribe(channel, listener, false) for a listener as in node-redis',
  globs:
    'a pub/sub client drops messages, because nothing listens for them. As in ioredis, the function in psubscribe(pattern, fn) only reports that the call has completed: use client.on("pmessage", (pattern, channel, message) => …)',
};

/** A Node-style callback that receives the outcome of a call. The call also returns a promise. */
export type PubSubCallback<Result> = (error: Error | null, result?: Result) => void;

/** The name of a channel, or a pattern. */
export type PubSubName = string | Uint8Array;

/**
 * The arguments of the subscribe and unsubscribe methods: channel names or patterns, singly or in arrays, and an
 * optional callback.
 */
export type PubSubArguments =
  | (PubSubName | readonly PubSubName[])[]
  | [...(PubSubName | readonly PubSubName[])[], PubSubCallback<number>];

/** The events of a client, with their arguments. */
export interface PubSubEvents {
  /** A message on a subscribed channel. */
  message: [channel: string, message: string];
  /** Like `message`, with the channel and the message as buffers. */
  messageBuffer: [channel: Buffer, message: Buffer];
  /** A message on a channel that matches a subscribed pattern. */
  pmessage: [pattern: string, channel: string, message: string];
  /** Like `pmessage`, with the channel and the message as buffers. */
  pmessageBuffer: [pattern: string, channel: Buffer, message: Buffer];
  /** Emitted when this client has missed messages, or may have missed some. */
  gap: [gap: PubSubGap];
  /** Emitted when the client's peer has started. */
  connect: [];
  /** Emitted right after `connect`. */
  ready: [];
  /**
   * Emitted if the peer failed to start, or cannot be used for pub/sub. Unlike a usual `error` event, it does not crash
   * the process if there is no listener.
   */
  error: [error: Error];
  /** Emitted when the client is closed, or when its peer has stopped. */
  close: [];
  /** Emitted right after `close`. */
  end: [];
}

/**
 * Returns a client for libraries that publish and subscribe through ioredis. A peer can have any number of clients.
 *
 * @throws `GossipError` INVALID_OPTION if `peer` is neither a peer nor a promise.
 */
export function pubSubClient(peer: PeerOrPromise): PubSubClient {
  return new PubSubClient(peer);
}

/**
 * An ioredis-compatible pub/sub client, created by {@link pubSubClient}. A failed call that nobody awaits is logged,
 * and does not crash the process. Once the client is closed or its peer has stopped, every asynchronous call except
 * `quit` rejects with STOPPED.
 */
export class PubSubClient extends EventEmitter<PubSubEvents> {
  /** The connection status, as in ioredis. It is `connecting` until the peer has found its cluster, and calls wait. */
  status: "connecting" | "ready" | "end" = "connecting";
  readonly #peer: PeerOrPromise;
  readonly #withPeer: WithValue<Peer>;
  readonly #connected: Promise<void>;
  readonly #subscriber: Subscriber = {
    keys: { channels: new Set(), globs: new Set() },
    onMessage: (message, pattern) => this.#onMessage(message, pattern),
    onGap: (gap) => this.#guard(() => this.emit("gap", gap)),
    onStopped: () => this.#end(),
  };
  readonly #listeners = { channels: new ChannelListeners(), globs: new ChannelListeners() };
  /**
   * Set by a subscription with a completion callback, which the caller may have meant as a listener. The next message
   * clears the flag, and causes a warning if it reaches no listener.
   */
  readonly #mayMistakeCallback = { channels: false, globs: false };
  #published: Promise<number> | undefined;
  #quitting: Promise<"OK"> | undefined;

  static {
    keepListenerContexts(PubSubClient.prototype);
    const define = (name: string, value: (this: PubSubClient, ...given: unknown[]) => unknown) =>
      Object.defineProperty(PubSubClient.prototype, name, {
        value,
        writable: true,
        configurable: true,
      });
    for (const [name, refuse] of unsupportedCommands()) {
      define(name, function (...given) {
        if (!SYNCHRONOUS_COMMANDS.includes(name)) return this.#refuse(name, given.at(-1), refuse);
        void this.#refuse(name, undefined, refuse);
        return refuse();
      });
    }
    for (const name of ["call", "send_command"]) {
      define(name, function (...given) {
        return this.#command(given);
      });
    }
  }

  /** @internal */
  constructor(peer: PeerOrPromise) {
    super({ captureRejections: true });
    if (!isPromise(peer)) checkPeer(peer);
    this.#peer = peer;
    this.#withPeer = isPromise(peer) ? onceResolved(() => started(peer)) : (call) => call(peer);
    this.#connected = kept(this.#connect(), (error) => {
      this.#guard(() => this.emit("error", error as Error));
      this.#end();
    });
  }

  /**
   * Publishes a message. Resolves when the message is queued for delivery, with the number of matching subscriptions
   * that this member knows of.
   *
   * @throws GossipError INVALID_VALUE for a plain object, or beyond 32 MiB; TOO_MANY_MESSAGES while 512 MiB are queued;
   * NOT_READY if the peer has found no member after 30 s; STOPPED.
   */
  publish(
    channel: PubSubName,
    message: string | Uint8Array | number,
    callback?: PubSubCallback<number>,
  ): Promise<number> {
    return this.#call(callback, () => {
      const encoded = encodeMessage(channel, message);
      if (isLostAsText(message)) throw new GossipError("INVALID_VALUE", OBJECT_FAULT);
      this.#published = this.#withHub((hub) => hub.publish(encoded));
      if (this.status !== "connecting") return this.#published;
      // Resolve only after the `ready` event, because an ioredis client is always ready by the time a call succeeds.
      return this.#published.then((count) => this.#connected.then(() => count));
    });
  }

  /** Subscribes with a listener, as in node-redis. The listener receives messages as buffers. */
  subscribe(
    channels: PubSubName | readonly PubSubName[],
    listener: PubSubListener<Buffer>,
    isBuffer: true,
  ): Promise<number>;
  /** Subscribes with a listener, as in node-redis. The listener receives messages as strings. */
  subscribe(
    channels: PubSubName | readonly PubSubName[],
    listener: PubSubListener<string>,
    isBuffer: false,
  ): Promise<number>;
  /**
   * Subscribes to channels. Waits until all responsive members have acknowledged the subscriptions, and resolves with
   * the number of this client's subscriptions.
   */
  subscribe(...channels: PubSubArguments): Promise<number>;
  subscribe(...channels: unknown[]): Promise<number> {
    return this.#change("subscribe", "channels", channels);
  }

  /** Like `subscribe`, but for Redis glob patterns. */
  psubscribe(...patterns: PubSubArguments): Promise<number> {
    return this.#change("subscribe", "globs", patterns);
  }

  /** Removes a listener, as in node-redis, and unsubscribes from the channels that have no listener left. */
  unsubscribe(
    channels: PubSubName | readonly PubSubName[],
    listener: PubSubListener<never>,
    isBuffer: boolean,
  ): Promise<number>;
  /**
   * Unsubscribes from the given channels, or from all channels if none is given. Resolves with the number of remaining
   * subscriptions.
   */
  unsubscribe(...channels: PubSubArguments): Promise<number>;
  unsubscribe(...channels: unknown[]): Promise<number> {
    return this.#change("unsubscribe", "channels", channels);
  }

  /** Like `unsubscribe`, but for glob patterns. */
  punsubscribe(...patterns: PubSubArguments): Promise<number> {
    return this.#change("unsubscribe", "globs", patterns);
  }

  /**
   * Resolves with a flat list in which each channel is followed by its number of subscriptions across all members.
   * Pattern subscriptions are not counted.
   */
  pubsub(
    subcommand: "NUMSUB" | "numsub",
    ...channels: (PubSubName | readonly PubSubName[] | PubSubCallback<(string | number)[]>)[]
  ): Promise<(string | number)[]> {
    return this.#command(["pubsub", subcommand, ...channels]);
  }

  /** Returns a new client of the same peer, without subscriptions. */
  duplicate(): PubSubClient {
    return new PubSubClient(this.#peer);
  }

  /** Waits for the event `ready`. It does not reopen a closed client. */
  connect(callback?: PubSubCallback<void>): Promise<void> {
    return this.#call(callback, () => this.#withHub(() => this.#connected));
  }

  /** Resolves with `PONG` if the client is open and its peer has found its cluster, and rejects otherwise. */
  ping(callback?: PubSubCallback<"PONG">): Promise<"PONG"> {
    return this.#call(callback, () =>
      this.#withHub(async (hub) => {
        await hub.ping();
        await this.#connected;
        return "PONG" as const;
      }),
    );
  }

  /**
   * Closes the client after its earlier calls have completed and messages in flight have been delivered. The peer keeps
   * running.
   */
  quit(callback?: PubSubCallback<"OK">): Promise<"OK"> {
    return this.#call(callback, () => {
      this.#quitting ??= this.#quit();
      return this.#quitting;
    });
  }

  /** Closes the client at once. */
  disconnect(): void {
    void this.quit();
    this.#end();
  }

  /** @internal */
  override [EventEmitter.captureRejectionSymbol](error: Error, ..._event: unknown[]): void {
    this.#log(error);
  }

  async #connect(): Promise<void> {
    await this.#withHub((hub) => {
      hub.add(this.#subscriber);
      return hub.found;
    });
    // Delay `connect` and `ready` by one event-loop iteration, so that a caller can add listeners after an `await`, as
    // with ioredis. The real `setImmediate` ends the wait if the peer runs in a simulator whose clock is not advancing.
    await this.#withPeer(({ environment }) =>
      Promise.race([
        afterLoopIteration(environment, () => {}),
        new Promise<void>((resolve) => setImmediate(resolve)),
      ]),
    );
    if (this.status === "end") return;
    this.status = "ready";
    this.#guard(() => this.emit("connect"));
    this.#guard(() => this.emit("ready"));
  }

  async #quit(): Promise<"OK"> {
    await Promise.allSettled([this.#published]);
    await Promise.allSettled([
      this.#withPeer(async (peer) => hubOf(peer).remove(this.#subscriber)),
    ]);
    this.#end();
    return "OK";
  }

  #end(): void {
    if (this.status === "end") return;
    this.status = "end";
    // Delay the events so that a caller can add listeners after `disconnect()` or `await quit()`, as with ioredis.
    setImmediate(() => {
      this.#guard(() => this.emit("close"));
      this.#guard(() => this.emit("end"));
    });
  }

  #change(
    action: "subscribe" | "unsubscribe",
    kind: Kind,
    given: readonly unknown[],
  ): Promise<number> {
    return this.#call(given.at(-1), () => {
      const names = wordsOf(hasListener(given) ? [given[0]] : given);
      const keys = names.map((name) => (kind === "globs" ? patternOf(name) : keyOf(nameOf(name))));
      const subscriber = this.#subscriber;
      checkOption("the list of names", keys.length > 0 || action === "unsubscribe", "at least one");
      const isAll = given.flat().every((each) => typeof each === "function");
      const [, listener, isBuffer = false] = hasListener(given) ? given : [];
      const listeners = this.#listeners[kind];
      return this.#withHub((hub) => {
        if (action === "unsubscribe") {
          const ended = listeners.remove(isAll ? [...subscriber.keys[kind]] : keys, listener);
          return hub.unsubscribe(subscriber, kind, ended);
        }
        if (listener !== undefined) listeners.add(keys, listener, isBuffer);
        else if (typeof given.at(-1) === "function") this.#mayMistakeCallback[kind] = true;
        return hub.subscribe(subscriber, kind, keys);
      });
    });
  }

  /** Runs a Redis command that is given as a list of its name and arguments. Only `PUBSUB NUMSUB` is supported. */
  #command(given: readonly unknown[]): Promise<(string | number)[]> {
    const words = wordsOf(given);
    const length = /^pubsub$/i.test(String(words[0])) ? 2 : 1;
    const command = words.splice(0, length).join(" ").toLowerCase();
    if (command !== "pubsub numsub")
      return this.#refuse(command, given.at(-1), () => refuseCommand(command));
    return this.#call(given.at(-1), () =>
      this.#withHub(async (hub) => {
        const pairs = words
          .map(nameOf)
          .map(async (name) => [textOf(name), await hub.count(keyOf(name))]);
        return (await Promise.all(pairs)).flat();
      }),
    );
  }

  /**
   * Rejects an unsupported command, and also logs it because a library may swallow the error. Each command is logged
   * under its own label, because logging is throttled per label.
   */
  #refuse(command: string, callback: unknown, refuse: () => never): Promise<never> {
    const refused = this.#call<never>(typeof callback === "function" ? callback : () => {}, refuse);
    return kept(refused, (error) => this.#log(error, `the command ${command} of a pub/sub client`));
  }

  #withHub<Result>(call: (hub: ChannelHub) => Promise<Result>): Promise<Result> {
    if (this.#quitting !== undefined) {
      // Keep the opening words "Connection is closed." They are the error text of ioredis, which libraries match on.
      throw new GossipError("STOPPED", "Connection is closed. Use duplicate() for a new client.");
    }
    return this.#withPeer((peer) => {
      if (new AdapterHost(peer).isStopping) throw stopped();
      return call(hubOf(peer));
    });
  }

  /** Runs a call, and delivers its outcome to both the returned promise and the optional callback. */
  #call<Result>(callback: unknown, run: () => Promise<Result>): Promise<Result> {
    let result: Promise<Result>;
    try {
      result = run();
    } catch (error) {
      result = Promise.reject(error);
    }
    if (typeof callback !== "function") return kept(result, this.#log);
    result
      .then(
        (value) => callback(null, value),
        (error) => callback(error),
      )
      .catch(this.#log);
    return result;
  }

  #onMessage(message: ChannelMessage, pattern: string | undefined): void {
    if (this.status === "end") return;
    const kind = pattern === undefined ? "channels" : "globs";
    const deliveries = this.#listeners[kind].match(message.channel, pattern);
    if (deliveries.length === 0) this.#warnIfUnheard(kind);
    for (const deliver of deliveries)
      this.#guard(() => Promise.resolve(deliver(message)).catch(this.#log));
    this.#guard(() => {
      if (pattern === undefined) {
        if (this.listenerCount("message") > 0) this.emit("message", ...textsOf(message));
        if (this.listenerCount("messageBuffer") > 0)
          this.emit("messageBuffer", ...buffersOf(message));
        return;
      }
      const text = textOf(pattern);
      if (this.listenerCount("pmessage") > 0) this.emit("pmessage", text, ...textsOf(message));
      if (this.listenerCount("pmessageBuffer") > 0)
        this.emit("pmessageBuffer", text, ...buffersOf(message));
    });
  }

  /** Warns if a subscription's callback was probably meant as a listener, because its messages reach no listener. */
  #warnIfUnheard(kind: Kind): void {
    if (!this.#mayMistakeCallback[kind]) return;
    this.#mayMistakeCallback[kind] = false;
    const event = kind === "channels" ? "message" : "pmessage";
    if (this.listenerCount(event) + this.listenerCount(`${event}Buffer`) === 0)
      void this.#withPeer(async ({ logger }) => warnOnce(logger, UNHEARD_WARNINGS[kind]));
  }

  #guard(emit: () => void): void {
    try {
      emit();
    } catch (error) {
      this.#log(error);
    }
  }

  readonly #log = (error: unknown, what = "a call or listener of a pub/sub client"): void => {
    void this.#withPeer((peer) => {
      const { logger } = peer;
      if (logger === SILENT_LOGGER) {
        if (isRefusal(error)) warnOfRefusal(logger, what, error);
        else warnOnce(logger, `${what} failed: ${loggedText(error)}`, what);
      }
      return peer.callOut(what, () => Promise.reject(error));
    });
  };
}

/** The arguments of a call, without its callback. */
function wordsOf(given: readonly unknown[]): unknown[] {
  return given.filter((each) => each !== undefined && typeof each !== "function").flat();
}

function isLostAsText(message: unknown): boolean {
  return (
    typeof message === "object" &&
    !ArrayBuffer.isView(message) &&
    String(message) === "[object Object]"
  );
}
