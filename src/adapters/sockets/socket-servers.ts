// The transport between socket.io servers. The registry records which members have each namespace. Messages are sent on
// a topic without retention, and responses are sent as requests.

import type { ClusterMessage, ClusterResponse } from "socket.io-adapter";
import { GossipError } from "../../base/core/errors.js";
import { inEmptyContext } from "../../base/empty-context.js";
import { queueMicrotask } from "../../base/platform-timers.js";
import { AdapterHost, type RegistryTable } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { Assembly, piecesOf } from "../../topics/pieces.js";
import type { Subscription } from "../../topics/subscription.js";
import type { Topic } from "../../topics/topic.js";
import { addressIn, keyOf, SLOTS, serverIdOf } from "./server-ids.js";
import { decodeMessage, encodeMessage } from "./socket-json.js";
import { type PendingCall, RESPONSE, SocketResponses } from "./socket-responses.js";

const TABLE = "socket.io";
const TOPIC = "socket.io/direct";

/** The key under which a peer stores its `SocketServers`. It is global, because a hot reload may copy this module. */
const SHARED = Symbol.for("gossip.socket.io.servers");

const NOTHING = new Uint8Array(0);
/**
 * How long a new socket.io server waits for all members to confirm its subscription. The wait is limited so that a busy
 * member cannot block the server's start.
 */
const START_TIMEOUT_MS = 2_000;
const RESPONSE_TIMEOUT_MS = 60_000;
/** The maximum number of queued responses to one member that are sent as one batch. */
const MAX_BATCH = 256;
/**
 * The maximum total size of the messages that wait to be sent to other socket.io servers. It is large because `emit`
 * cannot apply backpressure.
 */
const MAX_QUEUED_BYTES = 512 * 1_048_576;

/** The socket.io adapter of one namespace, which receives the messages of other servers. */
export interface Receiver {
  /** Identifies the `createAdapter` call that this adapter comes from. */
  readonly origin: unknown;
  /** Handles a message from another server. Its `uid` has been set to the sender's server ID. */
  receive(message: ClusterMessage): void;
}

/** Connects a peer's socket.io servers to each other, and to those of the other members. */
export class SocketServers {
  /**
   * Resolves when this peer and the other servers know of each other, or after `START_TIMEOUT_MS`. The
   * property is then set to undefined.
   */
  starting: Promise<void> | undefined;
  readonly #peer: Peer;
  /** All namespaces share one topic, because clients may open any number of namespaces. */
  readonly #topic: Topic;
  /** Records which members have each namespace. */
  readonly #namespaces: RegistryTable;
  readonly #calls: SocketResponses["calls"];
  /** The local adapters, by the key of their namespace, and then by slot. */
  readonly #receivers = new Map<string, Map<number, Receiver>>();
  readonly #assembly = new Assembly();
  /** For each member with a request in flight, the encoded responses that are queued behind that request. */
  readonly #responses = new Map<string, string[]>();
  #lastId = 0;
  #queuedBytes = 0;
  #hasGreeted = false;
  /**
   * Whether this peer has ever had several servers for one namespace. If so, it also receives the messages that it has
   * published itself.
   */
  #hasSiblings = false;
  /**
   * Aborted when the peer's last server closes, which ends the subscription. Undefined while there is no server.
   */
  #open: AbortController | undefined;

  /** Returns the peer's only instance. @throws GossipError INVALID_OPTION without support for topics; STOPPED. */
  static of(peer: Peer): SocketServers {
    const topic = peer.topic(TOPIC, { retain: false });
    const host = new AdapterHost(peer);
    const servers = host.getShared<SocketServers>(SHARED) ?? new SocketServers(peer, topic);
    host.setShared(SHARED, servers);
    return servers;
  }

  private constructor(peer: Peer, topic: Topic) {
    this.#peer = peer;
    this.#topic = topic;
    this.#namespaces = new AdapterHost(peer).registryTable(TABLE);
    this.#calls = new SocketResponses(peer, this.#namespaces).calls;
    this.#begin();
  }

  /** Whether the peer has left or stopped, so that no response can arrive any more. */
  get isCutOff(): boolean {
    return this.#peer.isEnding;
  }

  /** Adds the adapter of a namespace, and returns its slot. */
  add(name: string, receiver: Receiver): number {
    const receivers = this.#receivers.get(keyOf(name)) ?? new Map<number, Receiver>();
    this.#receivers.set(keyOf(name), receivers);
    // After a hot reload, the new server replaces that of the old code, which nobody closes.
    const { expectsReloads } = new AdapterHost(this.#peer);
    const isFree = (slot: number): boolean =>
      !receivers.has(slot) || (expectsReloads && receivers.get(slot)?.origin !== receiver.origin);
    const slot = SLOTS.find(isFree);
    if (slot === undefined) {
      const message = `this peer already has ${SLOTS.length} socket.io servers for one namespace: close those that are not used`;
      throw new GossipError("INVALID_OPTION", message);
    }
    receivers.set(slot, receiver);
    this.#hasSiblings ||= slot > 0;
    // Report a failure instead of throwing it, because the socket.io server keeps serving its own clients after its
    // peer has left.
    void this.#peer.callOut("announcing a socket.io namespace", () => {
      if (this.#open === undefined) this.#begin();
      if (!this.#peer.isEnding) this.#namespaces.set(keyOf(name, slot), NOTHING);
    });
    return slot;
  }

  remove(name: string, slot: number, receiver: Receiver): void {
    const receivers = this.#receivers.get(keyOf(name));
    if (receivers?.get(slot) !== receiver) return;
    receivers.delete(slot);
    if (receivers.size === 0) this.#receivers.delete(keyOf(name));
    if (!this.#peer.isEnding) this.#namespaces.delete(keyOf(name, slot));
    if (this.#receivers.size > 0) return;
    this.#open?.abort();
    this.#open = undefined;
  }

  /** Passes the responses to a request in the namespace `name` to `call`, until the returned function is called. */
  expect(name: string, requestId: string, call: Omit<PendingCall, "key">): () => void {
    this.#calls.set(requestId, { key: keyOf(name), ...call });
    return () => void this.#calls.delete(requestId);
  }

  /** Returns the IDs of the servers that have the namespace `name`, except for the local server in `ownSlot`. */
  serversWith(name: string, ownSlot: number): Set<string> {
    const ids = new Set<string>();
    for (const slot of this.#peer.isEnding ? [] : SLOTS) {
      for (const address of this.#namespaces.ownersOf(keyOf(name, slot)))
        ids.add(serverIdOf(address, slot));
    }
    ids.delete(serverIdOf(this.#peer.address, ownSlot));
    return ids;
  }

  /**
   * Encodes a message immediately, because the application may modify its values later. Returns a function that sends
   * it.
   */
  prepare(nsp: string, slot: number, type: number, data: object): () => void {
    const text = encodeMessage({ nsp, slot: slot || undefined, type, data });
    return () => {
      void this.#peer.callOut("sending to the other socket.io servers", () => this.#send(text));
    };
  }

  /**
   * Sends a response to another socket.io server. Only one batch of responses per member is in flight. This preserves
   * their order, and keeps a flood of acknowledgements below the peer's limit on concurrent requests.
   */
  async respond(serverId: string, slot: number, response: ClusterResponse): Promise<void> {
    const address = addressIn(serverId);
    const what = "answering another socket.io server";
    const isSending = this.#responses.has(address);
    const waiting = this.#responses.get(address) ?? [];
    void this.#peer.callOut(what, () => waiting.push(encodeMessage({ ...response, slot })));
    if (isSending) return;
    this.#responses.set(address, waiting);
    const options = { timeoutMs: RESPONSE_TIMEOUT_MS };
    while (waiting.length > 0) {
      const batch = waiting.splice(0, MAX_BATCH);
      await this.#peer.callOut(what, () => {
        const pieces = this.#piecesOf(`[${batch.join()}]`);
        return Promise.all(
          pieces.map((piece) => this.#peer.request(address, RESPONSE, piece, options)),
        );
      });
    }
    this.#responses.delete(address);
  }

  #send(text: string): Promise<unknown> {
    if (this.#queuedBytes > MAX_QUEUED_BYTES)
      throw new Error(`${MAX_QUEUED_BYTES} bytes are waiting already: emit less`);
    const sends = this.#piecesOf(text).map((piece) => this.#topic.send(piece));
    const { length } = text;
    this.#queuedBytes += length;
    return Promise.all(sends).finally(() => {
      this.#queuedBytes -= length;
    });
  }

  #piecesOf(text: string): Uint8Array[] {
    this.#lastId += 1;
    return piecesOf(Buffer.from(text), this.#lastId, this.#peer.limits.maxPayloadBytes);
  }

  #begin(): void {
    const peer = this.#peer;
    const stopObserving = this.#namespaces.observe((_key, owner, value) => {
      if (value !== undefined && owner !== peer.address) this.#warmUpTopic();
    });
    if (!this.#namespaces.isEmpty()) this.#warmUpTopic();
    this.#open = new AbortController();
    const { signal } = this.#open;
    signal.addEventListener("abort", stopObserving);
    const subscription = this.#topic.subscribe({ signal });
    inEmptyContext(() => {
      void this.#follow(subscription);
    });
    const onStarted = (): void => {
      this.starting = undefined;
    };
    this.starting = subscription
      .ready({ signal, timeoutMs: START_TIMEOUT_MS })
      .then(onStarted, onStarted);
  }

  /**
   * Sends an empty message to warm up the topic. A new peer's first message is delayed until all members have
   * confirmed, and this keeps that delay off the application's first `emit`.
   */
  #warmUpTopic(): void {
    if (this.#hasGreeted) return;
    this.#hasGreeted = true;
    queueMicrotask(() => void this.#topic.send(NOTHING).catch(() => {}));
  }

  async #follow(events: Subscription<Uint8Array>): Promise<void> {
    const what = "receiving from another socket.io server";
    for await (const event of events) {
      const { from } = event;
      if (from === this.#peer.address && !this.#hasSiblings) continue;
      void this.#peer.callOut(what, () => {
        if (event.type === "gap" && event.missed > 0)
          throw new Error(`${event.missed} messages of ${from} were lost (${event.reason})`);
        if (event.type !== "message") return;
        const bytes = this.#assembly.add(from, event.value);
        if (bytes === undefined) return;
        this.#deliver(from, bytes);
      });
    }
  }

  #deliver(from: string, bytes: Uint8Array): void {
    const decode = () => decodeMessage(bytes) as ClusterMessage & { slot?: number };
    const message = decode();
    const uid = serverIdOf(from, message.slot);
    for (const [slot, receiver] of this.#receivers.get(keyOf(message.nsp)) ?? []) {
      if (serverIdOf(this.#peer.address, slot) === uid) continue;
      // Each server gets its own copy, because socket.io and the listeners may modify it.
      receiver.receive(Object.assign(this.#hasSiblings ? decode() : message, { uid }));
    }
  }
}
