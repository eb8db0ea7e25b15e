// A simulated peer: its machine, its current process, and the same `Peer` object that applications use, running in
// virtual time.

import {
  formatAddress,
  parseAddress,
  parseListenAddress,
} from "../../base/core/members/address.js";
import type { Fingerprint } from "../../base/core/members/fingerprint.js";
import { startGeneration } from "../../base/core/members/own-record.js";
import type { PeerInfo, PeerRecord } from "../../base/core/members/record.js";
import type { Random } from "../../base/core/random.js";
import { UNLIMITED_MEMORY } from "../../base/system/process-memory.js";
import type { LegacyCore } from "../../legacy/core/legacy-core.js";
import type { RecordChange } from "../../legacy/core/legacy-table.js";
import type { SharedPeers } from "../../legacy/core/shared-peers.js";
import type { LegacyRecordCache } from "../../legacy/legacy-record-cache.js";
import { MapFile } from "../../maps/map-file.js";
import type { NativeCodec } from "../../membership/codec/native-dialect.js";
import { initialStateOf, type Snapshot } from "../../membership/core/discovery/snapshot.js";
import type { Node } from "../../membership/core/node.js";
import { linkMessageBytes } from "../../membership/core/replication/frame-batches.js";
import type { HistoryStep } from "../../membership/core/table/history.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import type { MemberRecord } from "../../membership/core/table/member-record.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";
import type { SharedMembers } from "../../membership/core/table/shared-members.js";
import { LegacyEngine } from "../../peer/engine/legacy-engine.js";
import type { PeerParts, PeerSetup } from "../../peer/network/peer-setup.js";
import {
  type PeerOptions,
  type ResolvedOptions,
  resolveOptions,
} from "../../peer/options/options.js";
import { Peer } from "../../peer/peer.js";
import { StoreFolder } from "../../store/disk/store-folder.js";
import type { HeldLog } from "../../topics/core/state/log-table.js";
import type { Environment } from "../../transport/host/environment.js";
import type { CallHandler, LinkService } from "../../transport/transport.js";
import type { Host, HostCounters } from "./host.js";
import { SimDisk } from "./sim-disk.js";
import { SimTransport, type SimWorld } from "./sim-transport.js";

/** The wall-clock time at which a simulation starts: 2026-01-01T00:00:00Z. */
export const EPOCH_MS = 1_767_225_600_000;

/** The events that a simulated peer reports to observers. */
interface SimPeerObserver {
  onStart?(peer: SimPeer): void;
  onEnd?(peer: SimPeer): void;
  onRecordChange?(peer: SimPeer, change: RecordChange): void;
  onTableChange?(peer: SimPeer, change: TableChange): void;
  onHistoryStep?(peer: SimPeer, address: string, step: HistoryStep): void;
  onMemberEvent?(peer: SimPeer, event: MemberEvent): void;
  onInfoWritten?(peer: SimPeer, info: PeerInfo): void;
}

/** State shared by all peers of a simulation. */
export interface SimPeerContext {
  readonly world: SimWorld;
  readonly codec: LegacyRecordCache;
  readonly nativeCodec: NativeCodec;
  /** The peer options, excluding the address, info and seeds, which are set for each peer. */
  readonly options: Partial<PeerOptions>;
  forkRandom(purpose: string): Random;
  lookUp(name: string): readonly string[];
  /** Reports an event to each observer. */
  readonly tellEach: (tell: (observer: SimPeerObserver) => void) => void;
}

/** Settings that make a new process differ from the previous process on the same host. */
export interface ProcessStart {
  /** The peer's name. If omitted, the previous process's name is kept. */
  readonly name?: string | undefined;
  /** The seed addresses. If omitted, the previous process's seeds are kept. */
  readonly seeds?: readonly string[] | undefined;
  /**
   * The contents of the data directory. `"lost"` is an empty directory, `"old"` is a backup from one process run
   * earlier, and a peer means a copy of that peer's directory. Default: what the previous process saved.
   */
  readonly disk?: "lost" | "old" | SimPeer | undefined;
}

/**
 * The initial member list of peers that start with every member already listed. `base` is for the legacy protocol, and
 * `nativeBase` for the native protocol.
 */
export interface SharedBases {
  readonly base?: SharedPeers;
  readonly nativeBase?: SharedMembers;
  /** Whether the peers still get their configured seeds, although every member is already listed at the start. */
  readonly keepsSeeds?: boolean;
}

/** One peer of a simulation, across all its restarts. Use `peer` to get the `Peer` of its current process. */
export class SimPeer {
  /** @internal */
  readonly host: Host;
  readonly #context: SimPeerContext;
  #seeds: readonly string[];
  #leavingPeer: Peer | undefined;
  #parts: PeerParts<Peer> | undefined;
  #transport: SimTransport | undefined;
  #name: string;
  /**
   * The membership snapshot on the simulated disk. If `dataDir` is set, it is updated when the process crashes.
   * `#formerSnapshot` is the snapshot that it replaced.
   */
  #snapshot: Snapshot | undefined;
  #formerSnapshot: Snapshot | undefined;
  /**
   * The simulated disk that holds the files of the peer's stores and maps.
   *
   * @internal
   */
  files = new SimDisk();
  #formerFiles = new SimDisk();

  /** @internal */
  constructor(host: Host, name: string, seeds: readonly string[], context: SimPeerContext) {
    this.host = host;
    this.#context = context;
    this.#seeds = seeds;
    this.#name = name;
  }

  /** The peer's zero-based index in the simulation. */
  get index(): number {
    return this.host.index;
  }

  /** The address of the peer's host, as `host:port`. */
  get address(): string {
    return this.host.address;
  }

  /** The name with which the peer's process starts. */
  get name(): string {
    return this.#name;
  }

  /** True while its process runs. */
  get isRunning(): boolean {
    return this.#parts !== undefined && this.host.isRunning;
  }

  /**
   * The address that the peer advertises: its host's address, unless `advertiseAddress` overrides it.
   *
   * @internal
   */
  get advertised(): string {
    return this.#context.options.advertiseAddress ?? this.address;
  }

  /** Whether at least one seed is configured for the peer. */
  get hasSeeds(): boolean {
    return this.#seeds.length > 0;
  }

  /**
   * True while the peer has withdrawn from the cluster because another process uses its address. The peer then lists no
   * other members.
   */
  get hasYielded(): boolean {
    return this.native?.hasYielded === true;
  }

  /**
   * The addresses to which the peer's seeds currently resolve.
   *
   * @internal
   */
  get seedAddresses(): string[] {
    return this.#seeds.flatMap((seed) => {
      const { host = "", port = 0, hostType } = parseAddress(seed) ?? {};
      if (hostType !== "name") return [seed];
      return this.#context.lookUp(host).map((ip) => formatAddress(ip, port));
    });
  }

  /**
   * The wall-clock time of the peer's machine, in milliseconds since 2024.
   *
   * @internal
   */
  get wallMs(): number {
    return startGeneration(this.host.wallClockMs(EPOCH_MS));
  }

  /** True after the peer has started to leave the cluster. */
  get isLeaving(): boolean {
    return this.isDraining || (this.#parts?.engine.isLeaving ?? false);
  }

  /** True while a leaving peer is handing over its shards and finishing its requests, before it announces the leave. */
  get isDraining(): boolean {
    const parts = this.#parts;
    if (!this.isRunning || parts === undefined || parts.engine.isLeaving) return false;
    return parts.peer.isEnding || parts.peer === this.#leavingPeer;
  }

  /**
   * The `Peer` of the current process, or of the most recent process if none is running. Throws if the peer was never
   * started.
   */
  get peer(): Peer {
    if (this.#parts === undefined) throw new Error(`${this.address} was never started`);
    return this.#parts.peer;
  }

  /** The traffic and CPU counters of the peer's machine since the simulation began. */
  get counters(): Readonly<HostCounters> {
    return this.host.counters;
  }

  /**
   * The peer's legacy protocol state, for checkers. Undefined if the peer runs the native protocol.
   *
   * @internal
   */
  get core(): LegacyCore | undefined {
    const engine = this.#parts?.engine;
    return engine instanceof LegacyEngine ? engine.core : undefined;
  }

  /**
   * The peer's native protocol state, for checkers. Undefined if the peer runs the legacy protocol.
   *
   * @internal
   */
  get native(): Node | undefined {
    return this.#parts?.engine.native;
  }

  /**
   * The topic message logs that this peer keeps. Experiments read them.
   *
   * @internal
   */
  get topicLogs(): readonly HeldLog[] {
    return this.#parts?.peer.runtime.features.topics.core.table.all() ?? [];
  }

  /**
   * A hash of the peer's membership state, for checking whether two peers agree.
   *
   * @internal
   */
  get fingerprint(): Fingerprint | undefined {
    return this.#parts?.engine.fingerprint;
  }

  /** The number of members that the peer lists, including itself. */
  get listSize(): number {
    return this.#parts?.engine.listSize ?? 0;
  }

  /** True if the peer has a record of a member at that address, whether live or dead. */
  remembers(address: string): boolean {
    return this.#parts?.engine.remembers(address) ?? false;
  }

  /** The number of the peer's outbound connections. */
  get connectionCount(): number {
    return this.#transport?.connectionCount ?? 0;
  }

  /**
   * The handler of the peer's inbound calls.
   *
   * @internal
   */
  get handler(): CallHandler | undefined {
    return this.#parts?.handler;
  }

  /**
   * The service that accepts the peer's inbound links.
   *
   * @internal
   */
  get links(): LinkService | undefined {
    return this.#parts?.links;
  }

  /**
   * Starts a process on this host, either for the first time or after a crash.
   *
   * @internal
   */
  start(beginning: ProcessStart = {}, bases: SharedBases = {}): void {
    const { base, nativeBase } = bases;
    const { keepsSeeds = base === undefined && nativeBase === undefined } = bases;
    this.#name = beginning.name ?? this.#name;
    this.#seeds = beginning.seeds ?? this.#seeds;
    if (beginning.disk !== undefined) this.#snapshot = this.#diskOf(beginning.disk);
    if (beginning.disk !== undefined) this.files = this.#filesOf(beginning.disk);
    this.#formerFiles = this.files.clone();
    const name = this.#name;
    this.host.startProcess();
    const { world, codec, nativeCodec, options, tellEach } = this.#context;
    const resolved = resolveOptions({
      ...options,
      address: this.address,
      info: { name },
      seeds: keepsSeeds ? this.#seeds : [],
    });
    this.host.maxMessageBytes = linkMessageBytes(resolved.limits);
    const { life } = this.host;
    const transport = new SimTransport(world, this.host, resolved.limits.maxConnections, () =>
      this.#onStopped(life),
    );
    this.#transport = transport;
    const environment = this.#environment(transport);
    const port = parseListenAddress(this.address)?.port ?? 0;
    this.#parts = Peer.startIn({
      options: resolved,
      environment,
      port,
      codec,
      nativeCodec,
      base,
      nativeBase,
      ...this.#openFiles(resolved, environment),
      beginning: initialStateOf(this.#snapshot, environment.wallClockMs()),
      observer: {
        onRecordChange: (change) => tellEach((each) => each.onRecordChange?.(this, change)),
        onTableChange: (change) => this.#onTableChange(change),
        onHistoryStep: (address, step) =>
          tellEach((each) => each.onHistoryStep?.(this, address, step)),
        onMemberEvent: (event) => tellEach((each) => each.onMemberEvent?.(this, event)),
        onInfoWritten: (info) => tellEach((each) => each.onInfoWritten?.(this, info)),
      },
    });
    tellEach((each) => each.onStart?.(this));
  }

  /** Kills the process. Its connections are reset, unless the host has vanished. */
  crash(): void {
    if (!this.host.hasProcess) return;
    this.#formerSnapshot = this.#snapshot;
    this.#snapshot = this.#disk;
    this.files.detach();
    this.#context.tellEach((each) => each.onEnd?.(this));
    // End the process before stopping its peer, so that other peers see no effect of the stop.
    this.#endConnections();
    this.host.endProcess();
    void this.#parts?.peer.stop();
  }

  /**
   * Resets all inbound and outbound connections of the process.
   *
   * @internal
   */
  resetConnections(): void {
    this.#endConnections();
    this.#transport?.resetConnections();
  }

  /**
   * Reports a change of the membership table to observers. If another member was listed before the change or is listed
   * after it, the change is also converted to the legacy protocol's form and reported through `onRecordChange`.
   */
  #onTableChange(change: TableChange): void {
    const { tellEach } = this.#context;
    tellEach((each) => each.onTableChange?.(this, change));
    const { address, before, after, wasListed, isListed } = change;
    if (address === this.address || (!wasListed && !isListed)) return;
    const recordChange = {
      address,
      before: wasListed ? listed(before) : undefined,
      after: isListed ? listed(after) : undefined,
      wasDead: !wasListed && before !== undefined,
    };
    tellEach((each) => each.onRecordChange?.(this, recordChange));
  }

  /** Leaves the cluster, and then ends the process. */
  leave(): void {
    if (!this.isRunning) return;
    const { life } = this.host;
    // A paused process starts to leave only after it resumes.
    this.host.work(0, () => {
      this.#exitAfterLeave(life);
      this.#leavingPeer = this.peer;
      void this.peer.leave();
    });
  }

  /** Polls every millisecond of virtual time until the peer has left, and then ends the process. */
  #exitAfterLeave(life: number): void {
    const { schedule } = this.#context.world;
    schedule.add(schedule.nowMs + 1, () => {
      if (this.host.life !== life || !this.host.isUp) return;
      if (this.#parts?.engine.hasLeft === true) this.crash();
      else this.#exitAfterLeave(life);
    });
  }

  /** Called when the application stops its peer. To other peers, this looks like a process exit. */
  #onStopped(life: number): void {
    if (this.host.life !== life) return;
    this.files.onStop();
    this.#context.tellEach((each) => each.onEnd?.(this));
    this.#endConnections();
    this.host.endProcess();
  }

  /**
   * The snapshot that is currently on disk. A running process with a data directory is assumed to have persisted its
   * current state.
   */
  get #disk(): Snapshot | undefined {
    if (this.#context.options.dataDir === undefined || !this.host.hasProcess) return this.#snapshot;
    return this.#parts?.engine.snapshot();
  }

  #openFiles(
    { dataDir, cluster, logger }: ResolvedOptions,
    environment: Environment,
  ): Pick<PeerSetup, "mapFile" | "storeFolder"> {
    if (dataDir === undefined) return {};
    const disk = this.files.attach(environment.setTimer);
    const mapFile = new MapFile({ disk, cluster, logger, environment });
    void mapFile.read();
    return { mapFile, storeFolder: new StoreFolder(disk, cluster, environment) };
  }

  #diskOf(disk: Exclude<ProcessStart["disk"], undefined>): Snapshot | undefined {
    if (disk === "lost") return undefined;
    return disk === "old" ? this.#formerSnapshot : disk.#disk;
  }

  #filesOf(disk: Exclude<ProcessStart["disk"], undefined>): SimDisk {
    if (disk === "lost") return new SimDisk();
    return disk === "old" ? this.#formerFiles : disk.files.clone();
  }

  #endConnections(): void {
    for (const connection of this.host.inbound) connection.resetFromFarEnd("reset");
    this.host.inbound.clear();
  }

  #environment(transport: SimTransport): Environment {
    const { host } = this;
    const random = this.#context.forkRandom(`${this.address} life ${host.life}`);
    const ids = this.#context.forkRandom(`${this.address} life ${host.life} ids`);
    return {
      transport,
      random,
      memory: { ...UNLIMITED_MEMORY },
      uniqueId: () => 1 + Math.floor(ids() * 2 ** 52),
      now: () => host.monotonicMs(),
      // Round down to whole milliseconds, like `Date.now`.
      wallClockMs: () => Math.floor(host.wallClockMs(EPOCH_MS)),
      setTimer: (onTimeout, delayMs) => host.setTimer(onTimeout, delayMs),
      lookup: (name, onEnd) => {
        host.setTimer(() => onEnd(this.#context.lookUp(name)), 1);
      },
    };
  }
}

/** Converts a member record of the native protocol to the legacy protocol's form. */
function listed(record: MemberRecord | undefined): PeerRecord | undefined {
  if (record === undefined) return undefined;
  const { address, version, name } = record;
  return { address, version, deleted: false, name };
}
