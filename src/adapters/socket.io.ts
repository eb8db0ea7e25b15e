// `gossip/socket.io`: connects the socket.io servers of all members, without a broker.

import {
  Adapter,
  type BroadcastOptions,
  ClusterAdapter,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
  SessionAwareAdapter,
} from "socket.io-adapter";
import { keepContext } from "../base/empty-context.js";
import { knownOptions } from "../base/input/call-options.js";
import { clearTimeout, setTimeout, waitAtMost } from "../base/platform-timers.js";
import type { Peer } from "../peer/peer.js";
import { refusePromise } from "../peer/pending-start.js";
import { checkDuration } from "./common/option-checks.js";
import { type Receiver, SocketServers } from "./sockets/socket-servers.js";

/**
 * Event names that a socket.io namespace reserves for itself. Server-side events with these names are dropped on
 * receipt, because socket.io checks for them only at the sender.
 */
const RESERVED_EVENTS: ReadonlySet<unknown> = new Set(["connect", "connection", "new_namespace"]);
/** How long `close` waits for the responses to pending calls. */
const CLOSE_WAIT_MS = 500;

/** The part of a socket.io namespace that the adapter uses. */
export interface SocketNamespace {
  readonly name: string;
}

/** Creates the adapter for each namespace of a socket.io server. */
export type AdapterFactory = (namespace: SocketNamespace) => ClusterAdapter;

/** Options of {@link createAdapter}. */
export interface AdapterOptions {
  /** How long `fetchSockets` and `serverSideEmitWithAck` wait for the other servers. Default 5,000. */
  readonly requestsTimeoutMs?: number | undefined;
}

/**
 * Creates a socket.io adapter. An event emitted at one server reaches the clients of all servers, and `fetchSockets`
 * lists the sockets of all servers. Calls do not wait for dead servers. A peer may have several servers.
 *
 * ```ts
 * import { createAdapter } from "gossip/socket.io";
 * import { Server } from "socket.io";
 *
 * const io = new Server({ adapter: createAdapter(peer) });
 * ```
 *
 * @throws GossipError INVALID_OPTION for an invalid option, or if the peer does not support topics; STOPPED.
 */
export function createAdapter(peer: Peer, options: AdapterOptions = {}): AdapterFactory {
  refusePromise("createAdapter", peer);
  knownOptions("createAdapter", options, ["requestsTimeoutMs"]);
  const { requestsTimeoutMs = 5_000 } = options;
  checkDuration("requestsTimeoutMs", requestsTimeoutMs);
  const servers = SocketServers.of(peer);
  // The application's listeners run in the async context of this call.
  const origin = keepContext((receive: () => void) => receive());
  // biome-ignore lint/complexity/useArrowFunction: socket.io calls it with `new`, which an arrow does not take.
  return function (namespace) {
    return new GossipAdapter(namespace, servers, origin, requestsTimeoutMs);
  };
}

/** A pending request to the other servers. */
interface Call {
  /**
   * The IDs of the other socket.io servers that had the namespace when the request was sent, and so are expected
   * to respond.
   */
  readonly asked: Promise<ReadonlySet<string>>;
  /** Called for each response. `response` is undefined if the server `from` is gone. */
  onResponse(from: string, response: ClusterResponse | undefined, askedCount: number): void;
}

/**
 * The socket.io adapter of one namespace. It inherits the handling of incoming messages from `ClusterAdapter`, but
 * overrides the methods that send, for two reasons. `ClusterAdapter` acts on local sockets only after a delay, which
 * reorders events. It also counts responses without tracking which servers have replied.
 */
class GossipAdapter extends ClusterAdapter implements Receiver {
  readonly origin: (receive: () => void) => void;
  readonly #servers: SocketServers;
  readonly #slot: number;
  readonly #timeoutMs: number;
  /** socket.io's own session store for `connectionStateRecovery`. It shares this adapter's rooms. */
  readonly #sessions: SessionAwareAdapter | undefined;
  /** The running calls of `fetchSockets` and `serverSideEmitWithAck`. */
  readonly #gatherings = new Set<Promise<unknown>>();
  #lastCallId = 0;
  /**
   * The servers that the last `broadcastWithAck` addressed. socket.io calls `serverCount` right afterwards, and both
   * must use the same set.
   */
  #justAsked: Call["asked"] | undefined;

  constructor(
    namespace: SocketNamespace,
    servers: SocketServers,
    origin: GossipAdapter["origin"],
    timeoutMs: number,
  ) {
    super(namespace);
    this.origin = origin;
    this.#servers = servers;
    this.#timeoutMs = timeoutMs;
    if (this.nsp.server.opts.connectionStateRecovery) {
      const { rooms, sids } = this;
      this.#sessions = Object.assign(new SessionAwareAdapter(namespace), { rooms, sids });
    }
    this.#slot = servers.add(namespace.name, this);
    // Delay new connections until the other socket.io servers know of this server. Otherwise the new clients would miss
    // events that those servers emit.
    if (servers.starting !== undefined)
      this.nsp.use((_socket: unknown, next: () => void) => this.#onceStarted(() => next()));
  }

  receive(message: ClusterMessage): void {
    this.origin(() => this.#handle(message));
  }

  #handle(message: ClusterMessage): void {
    if (message.type === MessageType.SERVER_SIDE_EMIT) {
      const { packet } = message.data;
      if (!Array.isArray(packet) || RESERVED_EVENTS.has(packet[0])) return;
    }
    if (message.type !== MessageType.BROADCAST || message.data.requestId !== undefined)
      return this.onMessage(message);
    const { rooms, except, flags } = message.data.opts;
    this.#broadcastHere(message.data.packet, {
      rooms: new Set(rooms),
      except: new Set(except),
      flags,
    });
  }

  override broadcast(packet: unknown, opts: BroadcastOptions): Promise<void> {
    this.#sendToOthers(MessageType.BROADCAST, opts, { packet });
    return Promise.resolve(this.#broadcastHere(packet, opts));
  }

  override addSockets(opts: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#sendToOthers(MessageType.SOCKETS_JOIN, opts, { rooms });
    return super.addSockets(onlyHere(opts), rooms);
  }

  override delSockets(opts: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#sendToOthers(MessageType.SOCKETS_LEAVE, opts, { rooms });
    return super.delSockets(onlyHere(opts), rooms);
  }

  override disconnectSockets(opts: BroadcastOptions, close: boolean): Promise<void> {
    this.#sendToOthers(MessageType.DISCONNECT_SOCKETS, opts, { close });
    return super.disconnectSockets(onlyHere(opts), close);
  }

  override broadcastWithAck(
    packet: unknown,
    opts: BroadcastOptions,
    onClientCount: (count: number) => void,
    ack: (value: unknown) => void,
  ): void {
    let asked: Call["asked"] = Promise.resolve(new Set());
    if (opts.flags?.local !== true) {
      const counted = new Set<string>();
      const data = { packet, opts: listsOf(opts) };
      const call = this.#call(MessageType.BROADCAST, data, (from, response) => {
        if (response?.type === MessageType.BROADCAST_ACK) return ack(response.data.packet);
        if (counted.has(from)) return;
        counted.add(from);
        onClientCount(
          response?.type === MessageType.BROADCAST_CLIENT_COUNT ? response.data.clientCount : 0,
        );
      });
      asked = call.asked;
      setTimeout(call.end, opts.flags?.timeout ?? 0).unref();
    }
    super.broadcastWithAck(packet, onlyHere(opts), onClientCount, ack);
    this.#justAsked = asked;
  }

  override async serverCount(): Promise<number> {
    const asked =
      this.#justAsked ??
      this.#onceStarted(() => this.#servers.serversWith(this.nsp.name, this.#slot));
    this.#justAsked = undefined;
    return 1 + (await asked).size;
  }

  override async fetchSockets(opts: BroadcastOptions): Promise<unknown[]> {
    const here = Adapter.prototype.fetchSockets.call(this, opts);
    if (opts.flags?.local === true) return await here;
    const [error, answers] = await this.#gather(
      MessageType.FETCH_SOCKETS,
      { opts: listsOf(opts) },
      opts.flags?.timeout,
    );
    if (error !== null) throw error;
    return [await here, ...answers.map(({ sockets }) => sockets)].flat();
  }

  override serverSideEmit(packet: unknown[]): Promise<void> {
    const ack = packet.at(-1);
    if (typeof ack !== "function")
      return Promise.resolve(
        this.#servers.prepare(this.nsp.name, this.#slot, MessageType.SERVER_SIDE_EMIT, {
          packet,
        })(),
      );
    return this.#gather(MessageType.SERVER_SIDE_EMIT, { packet: packet.slice(0, -1) }).then(
      ([error, answers]) =>
        ack(
          error,
          answers.map((answer) => answer.packet),
        ),
    );
  }

  /** Resolves with the rooms of all servers, as in the Redis adapter. */
  async allRooms(): Promise<Set<string>> {
    const sockets = (await this.fetchSockets({ rooms: new Set() })) as {
      rooms: Iterable<string>;
    }[];
    return new Set(sockets.flatMap(({ rooms }) => [...rooms]));
  }

  override persistSession(...session: Parameters<Adapter["persistSession"]>): void {
    this.#sessions?.persistSession(
      ...(session as Parameters<SessionAwareAdapter["persistSession"]>),
    );
  }

  override restoreSession(pid: string, offset: string): ReturnType<Adapter["restoreSession"]> {
    return (this.#sessions ?? Adapter.prototype).restoreSession(pid, offset);
  }

  /**
   * Waits briefly for pending calls, such as `fetchSockets` in a `disconnect` listener, so that the peer does not leave
   * too early. A silent server must not use up the shutdown's grace period.
   */
  override async close(): Promise<void> {
    this.#servers.remove(this.nsp.name, this.#slot, this);
    await waitAtMost(CLOSE_WAIT_MS, () => Promise.all(this.#gatherings));
  }

  protected override async doPublish({ type, ...message }: ClusterMessage): Promise<string> {
    this.#servers.prepare(this.nsp.name, this.#slot, type, "data" in message ? message.data : {})();
    return "";
  }

  protected override doPublishResponse(serverId: string, response: ClusterResponse): Promise<void> {
    return this.#servers.respond(serverId, this.#slot, response);
  }

  #broadcastHere(packet: unknown, opts: BroadcastOptions): void {
    if (this.#sessions === undefined) Adapter.prototype.broadcast.call(this, packet, opts);
    else this.#sessions.broadcast(packet, opts);
  }

  #sendToOthers(type: MessageType, opts: BroadcastOptions, data: object): void {
    if (opts.flags?.local === true) return;
    this.#servers.prepare(this.nsp.name, this.#slot, type, { ...data, opts: listsOf(opts) })();
  }

  #onceStarted<T>(act: () => T | Promise<T>): T | Promise<T> {
    return this.#servers.starting?.then(act) ?? act();
  }

  #call(
    type: MessageType,
    data: object,
    onResponse: Call["onResponse"],
  ): Pick<Call, "asked"> & { end(): void } {
    const requestId = `${this.uid}-${++this.#lastCallId}`;
    const send = this.#servers.prepare(this.nsp.name, this.#slot, type, { ...data, requestId });
    const ask = (): ReadonlySet<string> => {
      send();
      return this.#servers.serversWith(this.nsp.name, this.#slot);
    };
    const asked = Promise.resolve(this.#onceStarted(ask));
    const end = this.#servers.expect(this.nsp.name, requestId, {
      onResponse: (from, response) =>
        void asked.then((all) => all.has(from) && onResponse(from, response, all.size)),
      onGone: (isGone) =>
        void asked.then((all) => {
          for (const from of all) if (isGone(from)) onResponse(from, undefined, all.size);
        }),
    });
    return { asked, end };
  }

  /**
   * Sends a request to the other socket.io servers, and collects one answer from each. A server that leaves or fails is
   * not waited for. After the timeout, resolves with the answers so far, and with an error unless this
   * peer has left meanwhile.
   */
  #gather(
    type: MessageType,
    data: object,
    timeoutMs = this.#timeoutMs,
  ): Promise<[Error | null, Answer[]]> {
    const answers = new Map<string, Answer | undefined>();
    let finish: (error: Error | null) => void;
    const call = this.#call(type, data, (from, response, askedCount) => {
      if (!answers.has(from)) answers.set(from, response?.data as Answer | undefined);
      if (answers.size === askedCount) finish(null);
    });
    const gathering = new Promise<[Error | null, Answer[]]>((resolve) => {
      const onTimeout = (): void => {
        const error = new Error(`timeout reached: only ${answers.size} responses received`);
        finish(this.#servers.isCutOff ? null : error);
      };
      const timer = setTimeout(onTimeout, timeoutMs);
      finish = (error) => {
        clearTimeout(timer);
        call.end();
        this.#gatherings.delete(gathering);
        resolve([error, [...answers.values()].filter((answer) => answer !== undefined)]);
      };
      void call.asked.then(({ size }) => size === 0 && finish(null));
    });
    this.#gatherings.add(gathering);
    return gathering;
  }
}

interface Answer {
  readonly sockets?: unknown[];
  readonly packet?: unknown;
}

function onlyHere(opts: BroadcastOptions): BroadcastOptions {
  return { ...opts, flags: { ...opts.flags, local: true } };
}

function listsOf({ rooms, except = new Set(), flags }: BroadcastOptions): object {
  return { rooms: [...rooms], except: [...except], flags };
}
