// The internal interface between a peer and the adapters in `src/adapters`, which must not use `peer.runtime`.

import type { GossipError } from "../base/core/errors.js";
import type { PubSubContext } from "../pubsub/pubsub-context.js";
import { warnOfWaitingStart } from "../shards/group-vote.js";
import type { Features } from "./features.js";
import type { Peer } from "./peer.js";
import type { AdapterDrain, PeerRuntime } from "./peer-runtime.js";

const JOBS_GROUP = "cron/jobs";

/** One table of the registry. Each member writes its own entries, and reads the entries of all members. */
export interface RegistryTable {
  set(key: string, value: Uint8Array): void;
  delete(key: string): void;
  /** Returns the addresses of the members that have an entry for `key`, which may include this peer. */
  ownersOf(key: string): Iterable<string>;
  isEmpty(): boolean;
  /**
   * Calls `onChange` for each changed entry, with an undefined value for a deleted entry. Returns a function that
   * unsubscribes.
   */
  observe(
    onChange: (key: string, owner: string, value: Uint8Array | undefined) => void,
  ): () => void;
}

/**
 * What adapters need from a peer beyond the methods of `Peer`.
 *
 * Each adapter constructs its own `AdapterHost`, because its peer may come from another copy of this
 * package. An `AdapterHost` therefore has no state of its own, and any number of them may share a peer.
 */
export class AdapterHost {
  readonly #peer: Peer;
  readonly #runtime: PeerRuntime<Features>;

  constructor(peer: Peer) {
    this.#peer = peer;
    this.#runtime = peer.runtime;
  }

  /** Whether the peer was started with the option `dev`. */
  get isDev(): boolean {
    return this.#runtime.setup.options.isDev;
  }

  /** Whether the application's modules may be hot-reloaded, so that a repeated registration replaces the earlier one. */
  get expectsReloads(): boolean {
    return this.#runtime.expectsReloads;
  }

  /** Whether the peer has joined its cluster, and so knows the number of members. */
  get hasJoined(): boolean {
    return this.#runtime.join.hasJoined();
  }

  /** Whether a graceful shutdown, a leave or a stop has begun. From then on, adapters must not defer work. */
  get isClosing(): boolean {
    return this.#runtime.shutdown.aborted || this.#runtime.isStopping;
  }

  /** Whether a graceful shutdown has begun. A plain `leave()` does not count. */
  get isShuttingDown(): boolean {
    return this.#runtime.isShuttingDown;
  }

  /** The callbacks that a graceful shutdown awaits, so that adapters can finish their running work. */
  get drains(): Set<AdapterDrain> {
    return this.#runtime.drains;
  }

  /** Whether the peer is stopping, or has stopped. */
  get isStopping(): boolean {
    return this.#runtime.isStopping;
  }

  /**
   * Callbacks that run just before `isClosing` becomes true, and again when the peer stops. Adapters flush their
   * deferred work in them.
   */
  get beforeClosing(): Pick<Set<() => void>, "add" | "delete"> {
    return this.#runtime.beforeEnd;
  }

  /** Tells the checks and the shutdown that the adapter reloads a store's lost keys from a backing store. */
  noteBackingStore(name: string): void {
    this.#runtime.checks.backedStores.add(name);
  }

  /** Reports a background failure in the same way as stores and shards do: it is counted, logged and passed to `onError`. */
  reportError(error: GossipError, onError: ((error: GossipError) => void) | undefined): void {
    this.#runtime.features.shards.report(error, onError);
  }

  /** Why calls to a store or to shards fail at this peer, if it is on the smaller side of a split. */
  get splitFault(): string | undefined {
    return this.#runtime.features.voters.whyUnready;
  }

  /**
   * Counts this peer among the members that run scheduled jobs. Returns a function that says whether this peer's side
   * goes on. While that is undecided, the function returns a promise.
   */
  voteOnJobs(): () => boolean | Promise<boolean> {
    const { voters } = this.#runtime.usable;
    voters.apply(JOBS_GROUP, {});
    const { setup, join } = this.#runtime;
    return () => {
      if (join.hasJoined())
        warnOfWaitingStart({ logger: setup.options.logger, voters }, JOBS_GROUP);
      return voters.whenDecided(JOBS_GROUP);
    };
  }

  registryTable(name: string): RegistryTable {
    const { registry } = this.#runtime.features;
    return {
      set: (key, value) => registry.set(name, key, value),
      delete: (key) => registry.delete(name, key),
      ownersOf: (key) => registry.core.ownersOf(name, key).keys(),
      isEmpty: () => registry.core.keyCount(name) === 0,
      observe: (onChange) => registry.core.observe(name, onChange),
    };
  }

  /** Reads a value that all loaded copies of an adapter share for this peer. Create `key` with `Symbol.for`. */
  getShared<Value>(key: symbol): Value | undefined {
    return Reflect.get(this.#runtime, key);
  }

  setShared(key: symbol, value: unknown): void {
    Reflect.set(this.#runtime, key, value);
  }

  /**
   * Returns the dependencies of the pub/sub protocol in `src/pubsub`. The first pub/sub client of a peer uses them to
   * start that protocol.
   *
   * @throws GossipError INVALID_OPTION for a legacy peer.
   */
  pubSubContext(): PubSubContext {
    const peer = this.#peer;
    const runtime = this.#runtime;
    const { registry, requests, topics } = runtime.usable;
    return {
      registry,
      requests,
      topics,
      mesh: runtime.mesh,
      join: runtime.join,
      shutdown: runtime.shutdown,
      address: peer.address,
      environment: peer.environment,
      limits: peer.limits,
      logger: peer.logger,
      isEnding: () => peer.isEnding,
      isStopping: () => runtime.isStopping,
      links: () => peer.links(),
      events: () => peer.events(),
      callOut: (what, call) => peer.callOut(what, call),
    };
  }
}
