// The state of one connection, the services that all connections share, and the `Command` type.

import type { ChannelHub } from "../pubsub/channel-hub.js";
import type { Environment } from "../transport/host/environment.js";
import type { Part, Plan } from "./core/key-commands.js";
import type { Protocol, Reply } from "./core/replies.js";
import type { Figures } from "./figures.js";
import type { KeyListing } from "./key-listing.js";
import type { Keyspace, Watch } from "./keyspace.js";
import type { Scripts } from "./scripts.js";
import { Subscriptions } from "./subscriptions.js";

export interface Services {
  readonly environment: Environment;
  readonly keyspace: Keyspace;
  readonly listing: KeyListing;
  readonly scripts: Scripts;
  readonly figures: Figures;
  readonly isEvicting: boolean;
  readonly startedAtMs: number;
  /** The password's bytes. If it is undefined, AUTH accepts any password, because clients may still send an old one. */
  readonly password: string | undefined;
  /** Starts the pub/sub protocol at its first use. */
  hub(): ChannelHub;
}

/**
 * A command's concurrency class. Commands of one connection may run concurrently if they have the same class, unless it
 * is `alone`. That is safe because the store keeps the commands for one key in order, and pub/sub keeps messages in
 * order.
 */
export type Order = "keys" | "messages" | "alone";
export type Words = readonly string[];

export interface Command {
  /** The number of words, including the command's name. As in Redis, -n means at least n. */
  readonly arity: number;
  readonly order: (client: Client, words: Words) => Order;
  /** An upper bound on the number of keys. Default 1. */
  readonly keyCount?: (client: Client, words: Words) => number;
  /**
   * Whether the command is a script that the server may refuse while it runs, because it fails the `isTrusted` check.
   */
  readonly isDoubtful?: (client: Client, words: Words) => boolean;
  readonly run: (client: Client, words: Words) => Reply | Promise<Reply>;
  /** Splits the command into single-key parts, which a transaction groups by key. Only commands with keys have it. */
  readonly plan?: (client: Client, words: Words) => Plan;
}

export type Commands = Readonly<Record<string, Command>>;

export function command(arity: number, order: Order, run: Command["run"]): Command {
  return { arity, order: () => order, run };
}

export interface Transaction {
  readonly queued: { readonly command: Command; readonly words: Words }[];
  bytes: number;
  /** An upper bound on the number of keys. */
  keyCount: number;
  /** Whether a command could not be queued, so that EXEC must fail. */
  isAborted: boolean;
}

export class Client {
  readonly services: Services;
  readonly id: number;
  name: string | undefined;
  protocol: Protocol = 2;
  database = 0;
  isAuthenticated: boolean;
  hasQuit = false;
  transaction: Transaction | undefined;
  /** The first watched key. EXEC refuses a transaction under WATCH that involves a second key. */
  watched: { readonly place: Part; readonly watch: Watch; hasSecondKey: boolean } | undefined;
  readonly #send: (reply: Reply) => void;
  #subscriptions: Subscriptions | undefined;

  /** `send` sends a reply that answers no command, or one of several replies to a command. */
  constructor(services: Services, id: number, send: (reply: Reply) => void) {
    this.services = services;
    this.id = id;
    this.isAuthenticated = services.password === undefined;
    this.#send = send;
  }

  get subscriptions(): Subscriptions {
    this.#subscriptions ??= new Subscriptions(this.services.hub(), this.#send);
    return this.#subscriptions;
  }

  /** RESP2 cannot tell messages from replies, so it allows few commands while there are subscriptions. */
  get isOnlyListening(): boolean {
    return this.protocol === 2 && (this.#subscriptions?.count ?? 0) > 0;
  }

  unwatch(): void {
    if (this.watched !== undefined) this.services.keyspace.unwatch(this.watched.watch);
    this.watched = undefined;
  }

  /** Returns to the state of a new connection. */
  async reset(): Promise<void> {
    this.unwatch();
    this.transaction = undefined;
    await this.#subscriptions?.close();
    this.#subscriptions = undefined;
    this.name = undefined;
    this.protocol = 2;
    this.database = 0;
    this.isAuthenticated = this.services.password === undefined;
  }
}
