// `gossip/socket.io`: joins the socket.io servers of all members, without a broker.

import { isUint8Array } from "node:util/types";
import {
  ClusterAdapter,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
} from "socket.io-adapter";
import { setLatest } from "../core/base/latest-entries.js";
import type { ReceivedMessage, Subscription } from "../peer/messages/subscription.js";
import type { Topic } from "../peer/messages/topic.js";
import type { Peer } from "../peer/peer.js";
import { Assembly, piecesOf } from "./pieces.js";

/** Of the names that adapters draw for themselves. */
const MAX_UID_LENGTH = 64;
/** Members with a server. */
const MAX_SPEAKERS = 10_000;
/** Requests for the sockets of others that are remembered: those that are over, too. */
const MAX_UNTOLD = 1_024;
/** What a namespace tells its application by itself. */
const RESERVED_EVENTS: ReadonlySet<unknown> = new Set(["connect", "connection", "new_namespace"]);

const TOPIC = "socket.io";
const HAS_NAMESPACE = "socket.io has namespace";
const RESPONSE = "socket.io response";

/** The part of a socket.io namespace that the adapter uses. */
export interface SocketNamespace {
  readonly name: string;
}

/** Makes the adapter of each namespace of a socket.io server. */
export type AdapterFactory = (namespace: SocketNamespace) => ClusterAdapter;

/**
 * A socket.io adapter: an event emitted at one server reaches the clients of all servers, and
 * `fetchSockets` lists all sockets. It does not wait for dead servers.
 *
 * ```ts
 * const io = new Server({ adapter: createAdapter(peer) });
 * ```
 *
 * Large messages are split. Each peer can have one server.
 *
 * @throws GossipError INVALID_OPTION for a peer that has a server already, or no topics; STOPPED.
 */
export function createAdapter(peer: Peer): AdapterFactory {
  const servers = new Servers(peer);
  // biome-ignore lint/complexity/useArrowFunction: socket.io calls it with `new`, which an arrow does not take.
  return function (namespace) {
    return new GossipAdapter(servers, namespace);
  };
}

/** The adapters of one server by their namespace, and its way to those of the others. */
class Servers {
  readonly #peer: Peer;
  readonly #topic: Topic;
  /** Clients may open namespaces, so that they share one topic: there is no end to their names. */
  readonly #adapters = new Map<string, GossipAdapter>();
  readonly #assembly = new Assembly();
  #lastId = 0;
  /** Ends what the others reach this server by; undefined once it is closed. */
  #end: (() => void) | undefined;

  constructor(peer: Peer) {
    this.#peer = peer;
    this.#topic = peer.topic(TOPIC);
    // Whoever calls is told of another server at this peer, or of a topic too many.
    this.#begin();
  }

  #begin(): void {
    const handlers = [
      this.#peer.handle(HAS_NAMESPACE, {}, (name) => {
        return Uint8Array.of(this.#adapters.has(Buffer.from(name).toString()) ? 1 : 0);
      }),
      this.#peer.handle(RESPONSE, {}, (piece, { from }) => {
        const bytes = this.#assembly.add(`${from} responds`, piece);
        if (bytes === undefined) return;
        const response = decoded(bytes) as ClusterResponse & { readonly nsp: string };
        this.#adapters.get(response.nsp)?.takeResponse(response, from);
      }),
    ];
    const ended = new AbortController();
    const { signal } = ended;
    const events = this.#topic.subscribe({ signal });
    this.#end = () => {
      for (const remove of handlers) remove();
      ended.abort();
    };
    void this.#follow(events);
    void this.#watch(signal);
  }

  add(name: string, adapter: GossipAdapter): void {
    // Without the others, as once the peer has left, the server goes on by itself.
    if (this.#end === undefined) {
      void this.#peer.callOut("opening a server of socket.io again", () => this.#begin());
    }
    this.#adapters.set(name, adapter);
  }

  /** With its last namespace a server is closed, and another may take its place. */
  remove(name: string): void {
    this.#adapters.delete(name);
    if (this.#adapters.size > 0) return;
    this.#end?.();
    this.#end = undefined;
  }

  /** The addresses of those that have that namespace: each says so itself, or is known to be dead. */
  async having(name: string): Promise<Set<string>> {
    const having = new Set<string>();
    for await (const reply of this.#peer.ask(HAS_NAMESPACE, Buffer.from(name))) {
      if (reply.type === "answered" && isUint8Array(reply.value) && reply.value[0] === 1)
        having.add(reply.from);
    }
    return having;
  }

  isThere(address: string): boolean {
    return this.#peer.members().has(address);
  }

  get address(): string {
    return this.#peer.address;
  }

  /** socket.io itself says nothing of what cannot be sent. */
  async publish(message: ClusterMessage): Promise<string> {
    const id = await this.#peer.callOut("telling the other servers of socket.io", () => {
      return this.#piecesOf(message)
        .map((piece) => this.#topic.publish(piece))
        .at(-1);
    });
    return id ?? "";
  }

  async respond(address: string, response: ClusterResponse): Promise<void> {
    await this.#peer.callOut("answering another server of socket.io", async () => {
      for (const piece of this.#piecesOf(response)) {
        await this.#peer.request(address, RESPONSE, piece);
      }
    });
  }

  #piecesOf(message: ClusterMessage | ClusterResponse): Uint8Array[] {
    this.#lastId += 1;
    return piecesOf(encoded(message), this.#lastId, this.#peer.limits.maxPayloadBytes);
  }

  /** Whoever goes answers no more. */
  async #watch(signal: AbortSignal): Promise<void> {
    for await (const event of this.#peer.events({ signal })) {
      if (event.type !== "member-left" && event.type !== "member-failed") continue;
      for (const adapter of this.#adapters.values()) adapter.onDead(event.member.address);
    }
  }

  async #follow(events: Subscription<Uint8Array>): Promise<void> {
    for await (const event of events) {
      if (event.type === "message") this.#take(event);
    }
  }

  /** What no server of socket.io would say is passed over: any member can publish here. */
  #take({ from, id, value }: ReceivedMessage<Uint8Array>): void {
    const bytes = this.#assembly.add(from, value);
    if (bytes === undefined) return;
    void this.#peer.callOut("taking in what another server of socket.io said", () => {
      const message = decoded(bytes) as ClusterMessage;
      this.#adapters.get(message.nsp)?.take(message, from, id);
    });
  }
}

class GossipAdapter extends ClusterAdapter {
  readonly #servers: Servers;
  readonly #name: string;
  /** The adapter that spoke last at each member, by the member's address. */
  readonly #speakers = new Map<string, string>();
  /** The other members that had this namespace when it was last asked for. */
  #others: ReadonlySet<string> = new Set();
  /** Who has not told its sockets yet, by the request. */
  readonly #untold = new Map<string, Set<string>>();

  constructor(servers: Servers, namespace: SocketNamespace) {
    super(namespace);
    this.#servers = servers;
    this.#name = namespace.name;
    servers.add(this.#name, this);
  }

  /** Another server said that. */
  take(message: ClusterMessage, from: string, id: string): void {
    if (typeof message.uid !== "string" || message.uid.length > MAX_UID_LENGTH) return;
    if (isForged(message)) return;
    // The one that spoke last is the last; of those who are dead the oldest go first.
    this.#speakers.delete(from);
    this.#speakers.set(from, message.uid);
    const [oldest] = this.#speakers.keys();
    if (this.#speakers.size > MAX_SPEAKERS && oldest !== undefined) this.#speakers.delete(oldest);
    this.onMessage(message, id);
  }

  takeResponse(response: ClusterResponse, from: string): void {
    if (response.type === MessageType.FETCH_SOCKETS_RESPONSE)
      this.#untold.get(response.data.requestId)?.delete(from);
    this.onResponse(response);
  }

  /** That member is dead, and its sockets with it. */
  onDead(address: string): void {
    for (const [requestId, untold] of this.#untold) {
      if (!untold.delete(address)) continue;
      const data = { requestId, sockets: [] };
      const none = { type: MessageType.FETCH_SOCKETS_RESPONSE, data, uid: "", nsp: this.#name };
      this.onResponse(none as ClusterResponse);
    }
  }

  /** socket.io waits for so many answers. Without the others, as once the peer has left, this one is all there is. */
  override async serverCount(): Promise<number> {
    const having = await this.#servers.having(this.#name).catch(() => new Set<string>());
    having.delete(this.#servers.address);
    this.#others = having;
    return 1 + having.size;
  }

  override close(): void {
    this.#servers.remove(this.#name);
  }

  protected override doPublish(message: ClusterMessage): Promise<string> {
    const published = this.#servers.publish(message);
    if (message.type === MessageType.FETCH_SOCKETS) {
      setLatest(this.#untold, message.data.requestId, new Set(this.#others), MAX_UNTOLD);
      for (const address of this.#others) if (!this.#servers.isThere(address)) this.onDead(address);
    }
    return published;
  }

  protected override async doPublishResponse(
    requester: string,
    response: ClusterResponse,
  ): Promise<void> {
    const [address] = Array.from(this.#speakers).find(([, uid]) => uid === requester) ?? [];
    if (address !== undefined) await this.#servers.respond(address, response);
  }
}

/** socket.io looks at the names of events where they are sent, and nobody has to send them by it. */
function isForged(message: ClusterMessage): boolean {
  if (message.type !== MessageType.SERVER_SIDE_EMIT) return false;
  const { packet } = message.data as { readonly packet?: unknown };
  return !Array.isArray(packet) || RESERVED_EVENTS.has(packet[0]);
}

/** Under this name JSON has the bytes that packets may hold. */
const BYTES = "$base64";

function encoded(value: ClusterMessage | ClusterResponse): Buffer {
  const text = JSON.stringify(value, function (this: Record<string, unknown>, key, json: unknown) {
    // Buffers have become lists of numbers by now.
    const given = this[key];
    return isUint8Array(given) ? { [BYTES]: Buffer.from(given).toString("base64") } : json;
  });
  return Buffer.from(text);
}

function decoded(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString(), (_key, json: unknown) => {
    if (typeof json !== "object" || json === null || !Object.hasOwn(json, BYTES)) return json;
    return Buffer.from(String(Reflect.get(json, BYTES)), "base64");
  });
}
