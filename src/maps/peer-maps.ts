// Manages the maps of one peer, from its start until it leaves.

import { setLatest } from "../base/core/collections/latest-entries.js";
import { PrefixObservers } from "../base/core/collections/prefix-index.js";
import { GossipError } from "../base/core/errors.js";
import { GENERATION_EPOCH_MS, MAX_CLOCK_ERROR_MS } from "../base/core/members/own-record.js";
import type { WaitOptions } from "../base/time/waits.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { StateStats } from "../base/values/state-stats.js";
import type { ValuesContext } from "../base/values/state-values.js";
import type { Feature, FeatureContext, LeaveSteps, MemberWarning } from "../mesh/feature.js";
import type { AskMembers } from "../requests/ask-members.js";
import type { Requests } from "../requests/requests.js";
import type { MapId } from "./core/map-frames.js";
import type { MapsListener } from "./core/maps.js";
import { Maps } from "./core/maps.js";
import { mapCodec } from "./map-codec.js";
import type { MapFile } from "./map-file.js";
import { MapWaits } from "./map-waits.js";
import type { MapParts } from "./shared-map.js";
import { type MapOptions, SharedMap } from "./shared-map.js";

/**
 * The maximum number of map names whose `expireAfterMs` is remembered. The remembered values detect a map name that is
 * used with two different lifetimes.
 */
const MAX_REMEMBERED_NAMES = 16_384;

/** The statistics of maps in {@link Peer.stats}. */
export interface MapFigures {
  /** The number of keys in all maps. */
  readonly mapKeys: number;
  /** The size of all maps in bytes, deleted keys included. */
  readonly mapBytes: number;
  /** The size of the largest map, as a share of `limits.maxMapBytes`. */
  readonly mapFill: number;
  /** How often the map file could not be read or written. */
  readonly mapFileFaults: number;
}

/** The services of a peer that its replicated maps depend on. */
export interface MapsContext extends FeatureContext {
  readonly requests: Requests;
  readonly askMembers: AskMembers;
  readonly values: ValuesContext;
  readonly file: MapFile | undefined;
}

/**
 * The maps feature of one peer: it opens maps, saves them to disk, and transfers them to the neighbours when the peer
 * leaves.
 */
export class PeerMaps implements Feature {
  readonly #context: MapsContext;
  readonly #parts: MapParts;
  readonly #watchers = new Set<{ close(): void }>();
  /**
   * The `expireAfterMs` values by map name. `#openedLifetimes` has the value with which the application opened the map.
   * `#seenLifetimes` has the value that was seen most recently, either locally or from another member.
   */
  readonly #openedLifetimes = new Map<string, number>();
  readonly #seenLifetimes = new Map<string, number>();
  #isLeaving = false;
  #isStopped = false;

  readonly leave: LeaveSteps = { flush: (onDone) => this.#handOver(onDone) };

  /** Calls `build` when another member sends maps or asks for them, or at once if the disk may have some. */
  static expect({ mesh, requests, file }: MapsContext, build: () => PeerMaps): void {
    mesh.expect(mapCodec, build);
    MapWaits.serve(requests, () => build().#parts.waits);
    if (file !== undefined) build();
  }

  constructor(context: MapsContext) {
    const { mesh, environment, file } = context;
    this.#context = context;
    // Timestamp writes with the system clock, because the membership layer's clock ignores small corrections. But if
    // the two clocks differ by more than `MAX_CLOCK_ERROR_MS`, the system clock is wrong, so use the membership layer's
    // clock.
    const wallMs = (now: number): number => {
      const systemMs = environment.wallClockMs() - GENERATION_EPOCH_MS;
      const agreedMs = mesh.context.membership.wallMs(now);
      return Math.abs(systemMs - agreedMs) > MAX_CLOCK_ERROR_MS ? agreedMs : systemMs;
    };
    const maps = new Maps(mesh.context, this.#listener(), wallMs);
    this.#parts = {
      ...context,
      maps,
      waits: new MapWaits({ ...context, maps }),
      isClosed: () => this.#isLeaving || this.#isStopped,
      watchers: () => (this.#isStopped ? undefined : this.#watchers),
      observers: new PrefixObservers(),
    };
    mesh.add(maps);
    file?.keep(maps.store, (saved) => maps.load(saved, environment.now()));
  }

  get figures(): MapFigures {
    const { file, limits } = this.#context;
    const figures = { mapKeys: 0, mapBytes: 0, mapFill: 0, mapFileFaults: file?.faults ?? 0 };
    for (const { entries, tombstones, byteLength } of this.#parts.maps.store.tables.values()) {
      figures.mapKeys += entries.size - tombstones;
      figures.mapBytes += byteLength;
      figures.mapFill = Math.max(figures.mapFill, byteLength / limits.maxMapBytes);
    }
    return figures;
  }

  *advice(): Generator<MemberWarning> {
    const { file, limits } = this.#context;
    if (file?.fault !== undefined)
      yield { problem: file.fault, remedy: "repair its data directory" };
    for (const { name, bytes = 0 } of this.stats()) {
      const percent = Math.floor((100 * bytes) / limits.maxMapBytes);
      const problem = `the map "${name}" is ${percent}% full`;
      if (percent >= 80) yield { problem, remedy: "raise limits.maxMapBytes" };
    }
  }

  open<Schema extends StandardSchema | undefined, Value>(
    name: string,
    options: MapOptions<Schema, Value>,
  ): SharedMap<Schema, Value> {
    const map = this.openAny(name, options);
    const lifetimeMs = options.expireAfterMs ?? 0;
    const opened = this.#openedLifetimes.get(name) ?? lifetimeMs;
    if (opened !== lifetimeMs) {
      const message = `the map "${name}" is open with expireAfterMs ${opened || undefined}: use the same value everywhere, or another name. If you changed the option before a hot reload, restart the process`;
      throw new GossipError("INVALID_OPTION", message);
    }
    setLatest(this.#openedLifetimes, name, lifetimeMs, MAX_REMEMBERED_NAMES);
    this.#checkLifetime({ name, lifetimeMs });
    return map;
  }

  /**
   * Opens a map without recording its `expireAfterMs`. Operator commands use this method, so that the lifetime that
   * they pass does not restrict how the application may open the map.
   */
  openAny<Schema extends StandardSchema | undefined, Value>(
    name: string,
    options: MapOptions<Schema, Value>,
  ): SharedMap<Schema, Value> {
    return new SharedMap(this.#parts, name, options);
  }

  /** Waits until this peer has received its neighbours' maps, or those with this `name` and any lifetime. */
  supplied(options: WaitOptions, name?: string): Promise<void> {
    return this.#parts.waits.supplied(options, name);
  }

  stats(): StateStats[] {
    const tables = [...this.#parts.maps.store.tables.values()];
    tables.sort((a, b) => (a.id.name < b.id.name ? -1 : 1));
    return tables.map(({ id, entries, tombstones, byteLength: bytes }) => {
      const [size, expireAfterMs] = [entries.size - tombstones, id.lifetimeMs || undefined];
      return { kind: "map", name: id.name, size, expireAfterMs, tombstones, bytes };
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#parts.waits.stop();
    for (const watcher of this.#watchers) watcher.close();
  }

  /**
   * Refuses further writes, and calls `onDone` when the neighbours have received all maps, or when the transfer stops
   * making progress.
   */
  #handOver(onDone: () => void): void {
    const { maps, waits, environment, logger, join, leaveTimeoutMs } = this.#parts;
    this.#isLeaving = true;
    if (maps.store.tables.size === 0) return onDone();
    const currentState = maps.handOver(environment.now());
    // A peer that has not found its cluster yet has the only copy of its writes, so it waits for at least one member.
    const needsMember = join.isLearning;
    const hasMember = (): boolean =>
      [...maps.members().keys()].some((address) => this.#context.isWitnessAt(address));
    const isDone = (): boolean =>
      (!needsMember || hasMember()) && currentState().lacking.length === 0;
    const goOn = (hasProgressed: boolean): void => {
      if (this.#isStopped) return;
      if (isDone()) return onDone();
      const { lacking: members, progress } = currentState();
      const hasMoved = (): boolean => currentState().progress > progress || isDone();
      if (hasProgressed) return void waits.arrives(hasMoved, leaveTimeoutMs / 2).then(goOn);
      const who = members.length === 0 ? "any member" : members.join(", ");
      logger.warn({ members }, `leaving without a confirmation of the maps from ${who}`);
      onDone();
    };
    goOn(true);
  }

  #listener(): MapsListener {
    const { file, logger } = this.#context;
    return {
      onChanged: (table, key) => {
        file?.onChange(table, key);
        this.#parts.observers.forEach(table.text, key, (observer) =>
          observer(key, table.entries.get(key)?.value !== undefined),
        );
      },
      onProgress: () => this.#parts.waits.onProgress(),
      onCreated: (id) => this.#checkLifetime(id),
      onStampAhead: ({ name }, aheadMs) => {
        const message = `a key of the map "${name}" was written ${Math.round(aheadMs / 1_000)} s in the future: it is accepted, and wins over concurrent writes. Check the clocks`;
        logger.warn({ map: name, aheadMs }, message, "a stamp from the future");
      },
      onStampBehind: ({ name }, behindMs) => {
        const message = `a key of the map "${name}" was written by a clock that is ${Math.round(behindMs / 1_000)} s behind this member's: after a restart of all members, it may expire that much too early. Correct the clocks, and write the map again`;
        logger.warn({ map: name, behindMs }, message, "a stamp from the past");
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
}
