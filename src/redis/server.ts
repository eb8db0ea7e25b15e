// The agent's Redis server: its port, its connections and their shared limits.

import { createServer, type Server, type Socket } from "node:net";
import { hubOf } from "../adapters/pubsub/shared-hub.js";
import { GossipError } from "../base/core/errors.js";
import { formatAddress, isLoopback, parseListenAddress } from "../base/core/members/address.js";
import { thrownText } from "../base/core/thrown.js";
import type { Peer } from "../peer/peer.js";
import { Store } from "../store/store.js";
import type { StoreOptions } from "../store/store-types.js";
import { listenAt } from "../transport/connections/listening.js";
import { NameResolver } from "../transport/dns/name-resolver.js";
import type { Services } from "./client.js";
import { Connection, type ConnectionHost } from "./connection.js";
import { LIMITS } from "./core/limits.js";
import { Figures } from "./figures.js";
import { KeyListing } from "./key-listing.js";
import { Keyspace } from "./keyspace.js";
import { runParts } from "./parts.js";
import { Scripts } from "./scripts.js";
import { bytesOf } from "./stored-format.js";

export const REDIS_STORE = "redis";
/** Redis's default for `tcp-keepalive`. */
const KEEP_ALIVE_MS = 300_000;

export interface RedisOptions {
  readonly address: string;
  readonly password?: string | undefined;
  readonly store?: StoreOptions | undefined;
  /** The file of the Lua engine, which is read at the first script. */
  readonly enginePath: URL | string;
}

/** @throws GossipError INVALID_OPTION */
export function checkRedisOptions({ address, password, store }: RedisOptions): void {
  const refuse = (message: string): never => {
    throw new GossipError("INVALID_OPTION", message);
  };
  if (password === "")
    refuse("the file of --redis-password-file is empty: write a password into it");
  if (password === undefined && !isLoopback(hostOf(address).toLowerCase()))
    refuse(
      `--redis ${address} is not on loopback, so anyone could read and change the keys: give --redis-password-file`,
    );
  if (store?.ttlMs !== undefined)
    refuse(
      `the store "${REDIS_STORE}" takes no ttlMs, because Redis's commands set each key's lifetime: remove it`,
    );
}

export function servicesOf(
  peer: Peer,
  store: Store,
  options: Omit<RedisOptions, "address">,
): Services {
  const { environment, logger } = peer;
  const figures = new Figures(logger, environment);
  const encoded = Store.encodedOf(store);
  const keyspace = new Keyspace(encoded, environment, figures);
  return {
    environment,
    figures,
    keyspace,
    listing: new KeyListing(encoded, (parts) => runParts(keyspace, parts)),
    scripts: new Scripts(options.enginePath, environment),
    isEvicting: options.store?.whenFull === "evict",
    startedAtMs: environment.now(),
    password: options.password && bytesOf(options.password),
    hub: () => hubOf(peer),
  };
}

export class RedisServer implements ConnectionHost {
  /** The store that holds the keys. Await its `ready()` before {@link listen}. */
  readonly store: Store;
  readonly #address: string;
  readonly #services: Services;
  readonly #connections = new Set<Connection>();
  readonly #listener: Server;
  #bufferedBytes = 0;

  /** Opens the store. The options must have passed {@link checkRedisOptions}. */
  constructor(peer: Peer, options: RedisOptions) {
    this.store = peer.store(REDIS_STORE, options.store ?? {});
    this.#address = options.address;
    this.#services = servicesOf(peer, this.store, options);
    peer.runtime.redis = this.#services.figures;
    const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };
    this.#listener = createServer({ ...socketOptions, allowHalfOpen: true }, (socket) =>
      this.#accept(socket),
    );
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

  /** Stops listening. Resolves when each connection has answered its running commands, and has closed. */
  close(): Promise<void> {
    for (const connection of this.#connections) connection.close();
    return new Promise((resolve) => this.#listener.close(() => resolve()));
  }

  onBuffered(change: number): void {
    this.#bufferedBytes += change;
    if (change < 0 || this.#bufferedBytes <= LIMITS.bufferedBytes) return;
    const largest = [...this.#connections].reduce((a, b) =>
      b.bufferedBytes > a.bufferedBytes ? b : a,
    );
    this.#services.figures.warnOnce(
      "closed the connection with the largest buffers, because all together passed 128 MiB: look for a client that does not read its replies or messages",
    );
    largest.destroy();
  }

  onEnded(connection: Connection): void {
    this.#connections.delete(connection);
    this.#services.figures.openConnections = this.#connections.size;
  }

  #accept(socket: Socket): void {
    const { figures } = this.#services;
    if (this.#connections.size >= LIMITS.connections) {
      figures.warnOnce(`refused a connection, because ${LIMITS.connections} are open`);
      socket
        .on("error", () => {})
        .end("-ERR max number of clients reached\r\n", () => socket.destroy());
      return;
    }
    figures.acceptedConnections += 1;
    this.#connections.add(
      new Connection(socket, this.#services, figures.acceptedConnections, this),
    );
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
