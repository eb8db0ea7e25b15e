// The agent's Redis server: its port, its connections and their shared limits.

import { createServer, type Server, type Socket } from "node:net";
import { GossipError } from "../base/core/errors.js";
import { formatAddress, isLoopback, parseListenAddress } from "../base/core/members/address.js";
import { thrownText } from "../base/core/thrown.js";
import { pause } from "../base/platform-timers.js";
import type { WaitOptions } from "../base/time/waits.js";
import type { Peer } from "../peer/peer.js";
import { listenAt } from "../transport/connections/listening.js";
import { NameResolver } from "../transport/dns/name-resolver.js";
import { AgentServices, type ServiceOptions } from "./agent-services.js";
import { Connection, type ConnectionHost } from "./clients/connection.js";
import { REDIS_STORE } from "./core/batch-format.js";
import { LIMITS, mebibytesOf } from "./core/limits.js";
import { expandedFlags } from "./core/notification-flags.js";
import { type RedisTls, TlsPort } from "./tls-port.js";

/**
 * How long a closing server keeps reading, to pick up the connections and input that the kernel has already received.
 */
const ARRIVED_MS = 20;
/** After that, a client that keeps sending is served for at most this long. */
const DRAIN_MS = 2_000;
/** Redis's default for `tcp-keepalive`. */
const KEEP_ALIVE_MS = 300_000;

export interface RedisOptions extends ServiceOptions {
  readonly address: string;
  readonly tls?: RedisTls | undefined;
}

/** @throws GossipError INVALID_OPTION */
export function checkRedisOptions({
  address,
  password,
  store,
  notifications = "",
}: RedisOptions): void {
  const refuse = (message: string): never => {
    throw new GossipError("INVALID_OPTION", message);
  };
  if (password === "")
    refuse("the file of --redis-password-file is empty: write a password into it");
  if (password === undefined && !isLoopback(hostOf(address).toLowerCase()))
    refuse(
      `--redis ${address} is not on loopback, so anyone could read and change the keys: give --redis-password-file`,
    );
  if (expandedFlags(notifications)?.includes("m") !== false)
    refuse(
      `redisNotifications is "${notifications}": give flags of Redis's notify-keyspace-events other than m, such as Ex`,
    );
  if (store?.ttlMs !== undefined)
    refuse(
      `the store "${REDIS_STORE}" takes no ttlMs, because Redis's commands set each key's lifetime: remove it`,
    );
}

export class RedisServer implements ConnectionHost {
  readonly #address: string;
  readonly #services: AgentServices;
  readonly #connections = new Set<Connection>();
  readonly #listener: Server;
  readonly #tls: TlsPort | undefined;
  /** Resolves once the server has stopped listening, and its last connection has ended. */
  readonly #closed = Promise.withResolvers<void>();
  #bufferedBytes = 0;

  /** Opens the store. The options must have passed {@link checkRedisOptions}. */
  constructor(peer: Peer, options: RedisOptions) {
    this.#address = options.address;
    this.#services = new AgentServices(peer, options, (change) => this.onBuffered(change));
    const warn = (message: string): void => this.#services.figures.warnOnce(message);
    this.#tls = options.tls && new TlsPort(options.tls, peer.environment, warn);
    const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };
    this.#listener = createServer({ ...socketOptions, allowHalfOpen: true }, (socket) =>
      this.#accept(socket),
    );
  }

  /** Resolves when the keys can be served. Await it before {@link listen}. */
  ready(options?: WaitOptions): Promise<void> {
    return this.#services.ready(options);
  }

  /**
   * Returns the address with the bound port.
   *
   * @throws GossipError ADDRESS_IN_USE, LISTEN_FAILED
   */
  async listen(): Promise<string> {
    const port = await listenAt(this.#listener, this.#address, new NameResolver()).port;
    this.#listener.on("error", (error) => {
      this.#services.figures.warnOnce(`a connection was not accepted: ${thrownText(error)}`);
    });
    return formatAddress(hostOf(this.#address), port);
  }

  /** Stops listening. Resolves when each connection has answered the commands that it had received, and has closed. */
  async close(): Promise<void> {
    if (this.#listener.listening) await pause(ARRIVED_MS);
    this.#listener.close();
    for (const socket of this.#tls?.opening ?? []) socket.destroy();
    for (const connection of this.#connections) connection.drain();
    const cancel = this.#services.environment.setTimer(() => {
      for (const connection of this.#connections) connection.stopReading();
    }, DRAIN_MS);
    // The listener's own callback would not wait for the commands of a socket that its client has reset.
    if (this.#connections.size > 0) await this.#closed.promise;
    cancel();
  }

  onBuffered(change: number): void {
    this.#bufferedBytes += change;
    const { bufferedBytes } = this.#services.limits;
    if (change < 0 || this.#bufferedBytes <= bufferedBytes) return;
    const largest = [...this.#connections].reduce((a, b) => (b.heldBytes > a.heldBytes ? b : a));
    this.#services.figures.warnOnce(
      `closed the connection with the largest buffers, because all together passed ${mebibytesOf(bufferedBytes)}: look for a client that does not read its replies or messages`,
    );
    this.#services.traffic.evictedClients += 1;
    largest.destroy();
  }

  onEnded(connection: Connection): void {
    this.#connections.delete(connection);
    this.#services.figures.openConnections = this.#connections.size;
    if (this.#connections.size === 0 && !this.#listener.listening) this.#closed.resolve();
  }

  #accept(socket: Socket): void {
    const { figures } = this.#services;
    if (this.#connections.size + (this.#tls?.opening.size ?? 0) >= LIMITS.connections) {
      figures.warnOnce(`refused a connection, because ${LIMITS.connections} are open`);
      this.#services.traffic.rejectedConnections += 1;
      socket
        .on("error", () => {})
        .end("-ERR max number of clients reached\r\n", () => socket.destroy());
      return;
    }
    if (this.#tls === undefined) this.#serve(socket);
    else this.#tls.accept(socket, (opened) => this.#serve(opened));
  }

  #serve(socket: Socket): void {
    const { figures } = this.#services;
    figures.acceptedConnections += 1;
    this.#connections.add(new Connection(socket, this.#services, this));
    figures.openConnections = this.#connections.size;
  }
}

/**
 * Binds the address and frees it again, so that a taken port is reported before the peer joins.
 *
 * @throws GossipError ADDRESS_IN_USE, LISTEN_FAILED
 */
export async function checkRedisPort(address: string): Promise<void> {
  const probe = createServer((socket) => socket.destroy());
  await listenAt(probe, address, new NameResolver()).port;
  await new Promise((resolve) => probe.close(resolve));
}

function hostOf(address: string): string {
  return parseListenAddress(address)?.host ?? "";
}
