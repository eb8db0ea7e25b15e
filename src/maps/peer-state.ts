// The presence sets and maps of one peer, from its start to its leave.

import { GossipError } from "../base/core/errors.js";
import { setLatest } from "../base/core/latest-entries.js";
import type { Limits } from "../base/core/limits.js";
import type { KindLogger } from "../base/logger.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { StateFigures, StateStats } from "../base/values/state-stats.js";
import type { MessagesDriver } from "../mesh/messages-driver.js";
import { PRESENCE_PREFIX, Presence } from "../presence/presence.js";
import type { ValueOptions } from "../topics/topic.js";
import { type MapId, textOf } from "./core/map-frames.js";
import type { MapsListener } from "./core/map-store.js";
import type { MapFile } from "./map-file.js";
import { type MapOptions, SharedMap } from "./shared-map.js";
import type { StateParts } from "./state-parts.js";
import { StateWaits, type StateWaitsContext } from "./state-waits.js";

/** The names whose lifetimes are remembered, to notice a second lifetime. */
const MAX_REMEMBERED_NAMES = 16_384;
/** How long a restarted peer waits for a member of its snapshot before it trusts the maps on its disk. */
const FORMER_MEMBERS_WAIT_MS = 3_000;

/** What presence and maps need from their peer. */
export interface PeerStateContext
  extends Pick<StateWaitsContext, "environment" | "requests" | "seedFaults"> {
  readonly limits: Limits;
  readonly logger: KindLogger;
  /** Undefined for a peer that speaks only the legacy protocol. */
  readonly driver: MessagesDriver | undefined;
  readonly file: MapFile | undefined;
  /** Whether the snapshot of an earlier boot names other members. */
  readonly hasFormerMembers: boolean;
  /** Whether this peer has seeds and has met no member yet. */
  isSeeking(): boolean;
  /** Whether this peer's member list has been complete once. */
  hasAgreed(): boolean;
}

/** The presence sets and maps of one peer. */
export class PeerState {
  readonly #context: PeerStateContext;
  readonly #parts: StateParts | undefined;
  readonly #watchers = new Set<{ close(): void }>();
  readonly #observers = new Map<string, Set<(key: string, exists: boolean) => void>>();
  /** By name: the lifetime that the application gave, and the one that was seen last. */
  readonly #openedLifetimes = new Map<string, number>();
  readonly #seenLifetimes = new Map<string, number>();
  #invalidReads = 0;
  #isLeaving = false;
  #isStopped = false;

  constructor(context: PeerStateContext) {
    const { driver, environment, file } = context;
    const { maxPayloadBytes } = context.limits;
    this.#context = context;
    if (driver === undefined) return;
    const aloneAtMs = environment.now() + (context.hasFormerMembers ? FORMER_MEMBERS_WAIT_MS : 0);
    const hasJoined = (): boolean => {
      const now = environment.now();
      return (now >= aloneAtMs || driver.core.maps.members(now).size > 0) && context.hasAgreed();
    };
    this.#parts = {
      driver,
      maxPayloadBytes,
      logger: context.logger,
      waits: new StateWaits({ ...context, driver, maxPayloadBytes, hasJoined }),
      isClosed: () => this.#isLeaving || this.#isStopped,
      watchers: () => (this.#isStopped ? undefined : this.#watchers),
      observe: (id, onChange) => this.#observe(id, onChange),
      onInvalid: (what, key, { message }) => {
        this.#invalidReads += 1;
        const text = `the value of "${key}" in ${what} is kept, but this peer cannot read it: ${message}`;
        context.logger.warn({ key }, text, `invalid in ${what}`);
      },
    };
    driver.core.maps.store.listener = this.#listener();
    file?.keep(driver.core.maps.store, environment);
  }

  get figures(): StateFigures {
    const figures = { presenceKeys: 0, mapKeys: 0, mapBytes: 0 };
    for (const { kind, size, bytes } of this.#all()) {
      figures[kind === "map" ? "mapKeys" : "presenceKeys"] += size;
      figures.mapBytes += bytes;
    }
    const mapFileFaults = this.#context.file?.faults ?? 0;
    return { ...figures, invalidStateReads: this.#invalidReads, mapFileFaults };
  }

  presence<Schema extends StandardSchema | undefined, Value>(
    name: string,
    options: ValueOptions<Schema, Value>,
  ): Presence<Schema, Value> {
    return new Presence(this.#supported, name, options);
  }

  map<Schema extends StandardSchema | undefined, Value>(
    name: string,
    options: MapOptions<Schema, Value>,
  ): SharedMap<Schema, Value> {
    const map = this.anyMap(name, options);
    const lifetimeMs = options.expireAfterMs ?? 0;
    const opened = this.#openedLifetimes.get(name) ?? lifetimeMs;
    if (opened !== lifetimeMs) {
      const message = `the map "${name}" is open with expireAfterMs ${opened || undefined}: give the same everywhere, or use another name`;
      throw new GossipError("INVALID_OPTION", message);
    }
    setLatest(this.#openedLifetimes, name, lifetimeMs, MAX_REMEMBERED_NAMES);
    this.#checkLifetime({ name, lifetimeMs });
    return map;
  }

  /** For operators, whose choice of a lifetime must not bind the application. */
  anyMap<Schema extends StandardSchema | undefined, Value>(
    name: string,
    options: MapOptions<Schema, Value>,
  ): SharedMap<Schema, Value> {
    return new SharedMap(this.#supported, name, options);
  }

  stats(): StateStats[] {
    const order = ({ kind, name }: StateStats): string => `${kind} ${name}`;
    return [...this.#all()].sort((a, b) => (order(a) < order(b) ? -1 : 1));
  }

  /** Refuses further writes, and calls back once the neighbours have all maps, or after `withinMs`. */
  handOver(withinMs: number, onDone: () => void): void {
    this.#isLeaving = true;
    if (this.#parts === undefined) return onDone();
    const { driver, waits } = this.#parts;
    const { environment, logger, isSeeking } = this.#context;
    const { maps } = driver.core;
    if (maps.store.tables.size === 0) return onDone();
    driver.drain();
    const lacking = maps.handOver(environment.now());
    // A peer that has not found its cluster yet is the only holder of its writes.
    const leastMembers = isSeeking() ? 1 : 0;
    const isDone = (): boolean => {
      const now = environment.now();
      return maps.members(now).size >= leastMembers && lacking(now).length === 0;
    };
    if (isDone()) return onDone();
    void waits.arrives(isDone, withinMs).then((hasArrived) => {
      if (this.#isStopped) return;
      if (!hasArrived) {
        const members = lacking(environment.now());
        const who = members.length === 0 ? "any member" : members.join(", ");
        logger.warn({ members }, `leaving without a confirmation of the maps from ${who}`);
      }
      onDone();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#parts?.waits.stop();
    for (const watcher of this.#watchers) watcher.close();
  }

  get #supported(): StateParts {
    if (this.#parts !== undefined) return this.#parts;
    const message =
      'this peer has no presence or maps: it was started with failureDetection "immediate"';
    throw new GossipError("INVALID_OPTION", message);
  }

  *#all(): Generator<StateStats> {
    if (this.#parts === undefined) return;
    const { maps, registry } = this.#parts.driver.core;
    for (const { id, entries, tombstones, byteLength: bytes } of maps.store.tables.values()) {
      const [size, expireAfterMs] = [entries.size - tombstones, id.lifetimeMs || undefined];
      yield { kind: "map", name: id.name, size, expireAfterMs, tombstones, bytes };
    }
    for (const table of registry.tables()) {
      if (!table.startsWith(PRESENCE_PREFIX)) continue;
      const [name, { size }] = [table.slice(PRESENCE_PREFIX.length), registry.entries(table)];
      yield { kind: "presence", name, size, expireAfterMs: undefined, tombstones: 0, bytes: 0 };
    }
  }

  #listener(): MapsListener {
    const { file, logger } = this.#context;
    return {
      onChanged: (table, key) => {
        file?.onChange();
        const observers = this.#observers.get(table.text);
        if (observers === undefined) return;
        const exists = table.entries.get(key)?.value !== undefined;
        for (const observer of observers) observer(key, exists);
      },
      onCreated: (id) => this.#checkLifetime(id),
      onStampAhead: ({ name }, key, aheadMs) => {
        const message = `the key "${key}" of the map "${name}" was written ${Math.round(aheadMs / 1_000)} s in the future: it is accepted, and wins over concurrent writes. Check the clocks`;
        logger.warn({ map: name, key, aheadMs }, message, "a stamp from the future");
      },
    };
  }

  #checkLifetime({ name, lifetimeMs }: MapId): void {
    const seen = this.#seenLifetimes.get(name) ?? lifetimeMs;
    setLatest(this.#seenLifetimes, name, lifetimeMs, MAX_REMEMBERED_NAMES);
    if (seen === lifetimeMs) return;
    const message = `the map "${name}" exists with expireAfterMs ${seen || undefined} and with ${lifetimeMs || undefined}. These are two maps that share no keys: give all members the same`;
    this.#context.logger.warn({ map: name }, message, "a map with two lifetimes");
  }

  #observe(id: MapId, onChange: (key: string, exists: boolean) => void): () => void {
    const text = textOf(id);
    const observers = this.#observers.get(text) ?? new Set();
    this.#observers.set(text, observers.add(onChange));
    return () => {
      if (observers.delete(onChange) && observers.size === 0) this.#observers.delete(text);
    };
  }
}
