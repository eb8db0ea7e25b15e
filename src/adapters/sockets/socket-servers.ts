// The transport between socket.io servers. The registry records which members have each namespace. Messages are sent on
// a topic without retention, and responses are sent as requests.

import { createHash, randomBytes } from "node:crypto";
import type { ClusterMessage, ClusterResponse } from "socket.io-adapter";
import { inEmptyContext, keepContext } from "../../base/empty-context.js";
import { warnOnce } from "../../base/logger.js";
import { queueMicrotask } from "../../base/platform-timers.js";
import { AdapterHost, type RegistryTable } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { Assembly, piecesOf } from "../../topics/pieces.js";
import type { Subscription } from "../../topics/subscription.js";
import type { Topic } from "../../topics/topic.js";
import { decodeMessage, encodeMessage } from "./socket-json.js";
import { type PendingCall, RESPONSE, SocketResponses } from "./socket-responses.js";

const TABLE = "socket.io";
const TOPIC = "socket.io/direct";

/**
 * The key under which a peer stores its current socket.io server. The symbol is global because a hot reload may create
 * the next server with another copy of this module.
 */
const LATEST = Symbol.for("gossip.socket.io");
/** The key under which a peer stores the `SocketResponses` that its successive servers share. */
const RESPONSES = Symbol.for("gossip.socket.io.responses");

const SECOND_SERVER =
  "two socket.io servers share one adapter, so the first no longer receives the events of other members: create one Server, and call io.attach for each HTTP server";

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
  readonly nsp: { readonly server: unknown };
  /** Handles a message from another server. Its `uid` has been set to the sender's address. */
  receive(message: ClusterMessage): void;
}

/** Connects one socket.io server to the servers of the other members. */
export class SocketServers {
  /**
   * Resolves when this socket.io server and the other servers know of each other, or after `START_TIMEOUT_MS`. The
   * property is then set to undefined.
   */
  starting: Promise<void> | undefined;
  readonly #peer: Peer;
  readonly #host: AdapterHost;
  /** All namespaces share one topic, because clients may open any number of namespaces. */
  readonly #topic: Topic;
  /** Records which members have each namespace. */
  readonly #namespaces: RegistryTable;
  readonly #calls: SocketResponses["calls"];
  readonly #receivers = new Map<string, Receiver>();
  readonly #uid = randomBytes(6).toString("base64");
  readonly #assembly = new Assembly();
  /** For each member with a request in flight, the encoded responses that are queued behind that request. */
  readonly #responses = new Map<string, string[]>();
  /** Runs the application's listeners in the async context of the `createAdapter` call. */
  readonly #receive = keepContext((message: ClusterMessage): void => {
    this.#receivers.get(keyOf(message.nsp))?.receive(message);
  });
  #lastId = 0;
  #queuedBytes = 0;
  #hasGreeted = false;
  /**
   * Aborted when this socket.io server closes, which removes its handlers and subscriptions. Undefined while the server
   * is closed.
   */
  #open: AbortController | undefined;

  constructor(peer: Peer) {
    this.#peer = peer;
    this.#host = new AdapterHost(peer);
    this.#topic = peer.topic(TOPIC, { retain: false });
    this.#namespaces = this.#host.registryTable(TABLE);
    this.#begin();
    const responses =
      this.#host.getShared<SocketResponses>(RESPONSES) ??
      new SocketResponses(peer, this.#namespaces);
    this.#host.setShared(RESPONSES, responses);
    this.#calls = responses.calls;
  }

  /** Whether the peer has left or stopped, so that no response can arrive any more. */
  get isCutOff(): boolean {
    return this.#peer.isEnding;
  }

  add(name: string, receiver: Receiver): void {
    const earlier = this.#receivers.get(keyOf(name));
    if (earlier !== undefined && earlier.nsp.server !== receiver.nsp.server)
      warnOnce(this.#peer.logger, SECOND_SERVER);
    this.#receivers.set(keyOf(name), receiver);
    // Report a failure instead of throwing it, because the socket.io server keeps serving its own clients after its
    // peer has left.
    void this.#peer.callOut("announcing a socket.io namespace", () => {
      if (this.#open === undefined) this.#begin();
      this.#announce(keyOf(name), true);
    });
  }

  /** Removes a namespace. Removing the last namespace closes the server, so that the peer can have a new server. */
  remove(name: string, receiver: Receiver): void {
    if (this.#receivers.get(keyOf(name)) !== receiver) return;
    this.#receivers.delete(keyOf(name));
    this.#announce(keyOf(name), false);
    if (this.#receivers.size > 0) return;
    this.#open?.abort();
    this.#open = undefined;
  }

  /** Passes the responses to a request in the namespace `name` to `onResponse`, until the returned function is called. */
  expect(name: string, requestId: string, onResponse: PendingCall["onResponse"]): () => void {
    this.#calls.set(requestId, { key: keyOf(name), onResponse });
    return () => void this.#calls.delete(requestId);
  }

  /** Resolves with the addresses of the other servers that have the namespace `name`. */
  async serversWith(name: string): Promise<Set<string>> {
    const peer = this.#peer;
    if (peer.isEnding) return new Set();
    const having = new Set(this.#namespaces.ownersOf(keyOf(name)));
    having.delete(peer.address);
    return having;
  }

  /**
   * Encodes a message immediately, because the application may modify its values later. Returns a function that sends
   * it.
   */
  prepare(nsp: string, type: number, data: object): () => void {
    const text = encodeMessage({ uid: this.#uid, nsp, type, data });
    return () => {
      void this.#peer.callOut("sending to the other socket.io servers", () => this.#send(text));
    };
  }

  /**
   * Sends a response to another socket.io server. Only one batch of responses per member is in flight. This preserves
   * their order, and keeps a flood of acknowledgements below the peer's limit on concurrent requests.
   */
  async respond(address: string, response: ClusterResponse): Promise<void> {
    const what = "answering another socket.io server";
    const isSending = this.#responses.has(address);
    const waiting = this.#responses.get(address) ?? [];
    void this.#peer.callOut(what, () => waiting.push(encodeMessage(response)));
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

  #announce(key: string, isPresent: boolean): void {
    // Leave the registry unchanged if the peer is stopping, or if a newer socket.io server has replaced this server on
    // the peer. A replaced server must not remove the newer server's namespaces.
    if (this.#peer.isEnding || this.#host.getShared(LATEST) !== this) return;
    if (isPresent) this.#namespaces.set(key, NOTHING);
    else this.#namespaces.delete(key);
  }

  #begin(): void {
    const peer = this.#peer;
    const removals = [
      this.#namespaces.observe((_key, owner, value) => {
        if (value !== undefined && owner !== peer.address) this.#warmUpTopic();
      }),
    ];
    this.#host.setShared(LATEST, this);
    if (!this.#namespaces.isEmpty()) this.#warmUpTopic();
    this.#open = new AbortController();
    const { signal } = this.#open;
    signal.addEventListener("abort", () => {
      for (const remove of removals) remove();
    });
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
      if (from === this.#peer.address) continue;
      void this.#peer.callOut(what, () => {
        if (event.type === "gap" && event.missed > 0)
          throw new Error(`${event.missed} messages of ${from} were lost (${event.reason})`);
        if (event.type !== "message") return;
        const bytes = this.#assembly.add(from, event.value);
        if (bytes === undefined) return;
        const message = decodeMessage(bytes) as ClusterMessage;
        message.uid = from;
        this.#receive(message);
      });
    }
  }
}

/**
 * Returns the registry key of a namespace: its name, or a hash if the name is long. Clients choose the names of dynamic
 * namespaces, and must not be able to fill the registry.
 */
function keyOf(name: string): string {
  return name.length <= 64 ? name : createHash("sha256").update(name).digest("base64");
}
