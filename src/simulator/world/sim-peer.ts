// A peer of a simulation: its machine, the process that runs there now, and the same `Peer` that
// applications hold, with virtual time.

import { formatAddress, parseAddress, parseListenAddress } from "../../base/core/address.js";
import type { Fingerprint } from "../../base/core/fingerprint.js";
import { startGeneration } from "../../base/core/own-record.js";
import type { Random } from "../../base/core/random.js";
import type { PeerInfo, PeerRecord } from "../../base/core/record.js";
import { UNLIMITED_MEMORY } from "../../base/process-memory.js";
import type { LegacyCore } from "../../legacy/core/legacy-core.js";
import type { SharedPeers } from "../../legacy/core/shared-peers.js";
import type { LegacyRecordCache } from "../../legacy/legacy-record-cache.js";
import { MapFile } from "../../maps/map-file.js";
import type { NativeCodec } from "../../membership/codec/native-dialect.js";
import { beginningOf, type Snapshot } from "../../membership/core/discovery/snapshot.js";
import type { Node } from "../../membership/core/node.js";
import { linkMessageBytes } from "../../membership/core/replication/frame-batches.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import type { MemberRecord } from "../../membership/core/table/member-record.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";
import type { SharedMembers } from "../../membership/core/table/shared-members.js";
import { type HistoryStep, withDeprecatedFields } from "../../peer/deprecated.js";
import { LegacyEngine } from "../../peer/engine/legacy-engine.js";
import type { PeerParts, PeerSetup } from "../../peer/network/peer-setup.js";
import {
  type PeerOptions,
  type ResolvedOptions,
  resolveOptions,
} from "../../peer/options/options.js";
import { Peer } from "../../peer/peer.js";
import { StoreFolder } from "../../store/disk/store-folder.js";
import type { HeldLog } from "../../topics/core/log-table.js";
import type { Environment } from "../../transport/host/environment.js";
import type { CallHandler, LinkService } from "../../transport/transport.js";
import { type RecordChange, type RosterChange, rosterChangeOf, withWasGone } from "./deprecated.js";
import type { Host, HostCounters } from "./host.js";
import { SimDisk } from "./sim-disk.js";
import { SimTransport, type SimWorld } from "./sim-transport.js";

/** Where virtual time begins as a time of day: 2026-01-01T00:00:00Z. */
export const EPOCH_MS = 1_767_225_600_000;

/** The events that a simulated peer reports to observers. */
interface SimPeerObserver {
  onStart?(peer: SimPeer): void;
  onEnd?(peer: SimPeer): void;
  onRecordChange?(peer: SimPeer, change: RecordChange): void;
  onTableChange?(peer: SimPeer, change: TableChange): void;
  onRosterChange?(peer: SimPeer, change: RosterChange): void;
  onHistoryStep?(peer: SimPeer, address: string, step: HistoryStep): void;
  onMemberEvent?(peer: SimPeer, event: MemberEvent): void;
  onInfoWritten?(peer: SimPeer, info: PeerInfo): void;
}

/** What the peers of a simulation share. */
export interface SimPeerContext {
  readonly world: SimWorld;
  readonly codec: LegacyRecordCache;
  readonly nativeCodec: NativeCodec;
  /** The options of every peer, without what each has of its own. */
  readonly options: Partial<PeerOptions>;
  forkRandom(purpose: string): Random;
  lookUp(name: string): readonly string[];
  /** Reports an event to each observer. */
  readonly tellEach: (tell: (observer: SimPeerObserver) => void) => void;
}

/** How a new process differs from the previous one. */
export interface ProcessStart {
  /** Its name. Default: that of the process before it. */
  readonly name?: string | undefined;
  /** The addresses of its seeds. */
  readonly seeds?: readonly string[] | undefined;
  /**
   * The contents of its data directory: `"lost"` is empty, `"old"` is a backup from one boot
   * earlier, and a peer stands for a copy of that peer's directory. Default: what the previous
   * process saved.
   */
  readonly disk?: "lost" | "old" | SimPeer | undefined;
}

/** What peers that start joined share; of one protocol or the other. */
export interface SharedBases {
  readonly base?: SharedPeers;
  readonly nativeBase?: SharedMembers;
  /** Whether they know their seeds all the same. */
  readonly keepsSeeds?: boolean;
}

/** One peer of a simulation. */
export class SimPeer {
  /** @internal */
  readonly host: Host;
  readonly #context: SimPeerContext;
  #seeds: readonly string[];
  #leavingPeer: Peer | undefined;
  #parts: PeerParts<Peer> | undefined;
  #transport: SimTransport | undefined;
  #name: string;
  /** What its disk holds: with `dataDir`, what it knew when it crashed; and what it held before that. */
  #snapshot: Snapshot | undefined;
  #formerSnapshot: Snapshot | undefined;
  /**
   * The files of its stores and maps.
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

  /** Its place among the simulation's peers, from 0. */
  get index(): number {
    return this.host.index;
  }

  /** Its advertised address. */
  get address(): string {
    return this.host.address;
  }

  /** The name that it starts with. */
  get name(): string {
    return this.#name;
  }

  /** True while its process runs. */
  get isRunning(): boolean {
    return this.#parts !== undefined && this.host.isRunning;
  }

  /**
   * The address that it tells others: its machine's, unless it says that it is at another's.
   *
   * @internal
   */
  get advertised(): string {
    return this.#context.options.advertiseAddress ?? this.address;
  }

  /** True when its process was given seeds. */
  get hasSeeds(): boolean {
    return this.#seeds.length > 0;
  }

  /** True while it has yielded its address to another process, and lists nobody. */
  get hasYielded(): boolean {
    return this.native?.hasYielded === true;
  }

  /**
   * The addresses that its seeds stand for now.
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
   * Its machine's time of day, in milliseconds since 2024.
   *
   * @internal
   */
  get wallMs(): number {
    return startGeneration(this.host.wallClockMs(EPOCH_MS));
  }

  /** True once it has begun to leave. */
  get isLeaving(): boolean {
    return this.isDraining || (this.#parts?.engine.isLeaving ?? false);
  }

  /** True while it hands over shards and finishes requests, before it tells the others that it leaves. */
  get isDraining(): boolean {
    const parts = this.#parts;
    if (!this.isRunning || parts === undefined || parts.engine.isLeaving) return false;
    return parts.peer.isEnding || parts.peer === this.#leavingPeer;
  }

  /** The `Peer` of the current process, or of the last one. */
  get peer(): Peer {
    if (this.#parts === undefined) throw new Error(`${this.address} was never started`);
    return this.#parts.peer;
  }

  /** What its machine has sent, received and spent since the simulation began. */
  get counters(): Readonly<HostCounters> {
    return this.host.counters;
  }

  /**
   * Its state of the legacy protocol, for checkers; undefined where it runs the native protocol.
   *
   * @internal
   */
  get core(): LegacyCore | undefined {
    const engine = this.#parts?.engine;
    return engine instanceof LegacyEngine ? engine.core : undefined;
  }

  /**
   * Its state of the native protocol, for checkers; undefined where it follows the legacy rule.
   *
   * @internal
   */
  get native(): Node | undefined {
    return this.#parts?.engine.native;
  }

  /**
   * The logs of topics that it holds, for experiments.
   *
   * @internal
   */
  get topicLogs(): readonly HeldLog[] {
    return this.#parts?.peer.runtime.features.topics.core.table.all() ?? [];
  }

  /**
   * The fingerprint of what it knows.
   *
   * @internal
   */
  get fingerprint(): Fingerprint | undefined {
    return this.#parts?.engine.fingerprint;
  }

  /** The number of members that it lists, including itself. */
  get listSize(): number {
    return this.#parts?.engine.listSize ?? 0;
  }

  /** True if it knows a member at that address, live or dead. */
  remembers(address: string): boolean {
    return this.#parts?.engine.remembers(address) ?? false;
  }

  /** The number of its outbound connections. */
  get connectionCount(): number {
    return this.#transport?.connectionCount ?? 0;
  }

  /**
   * The handler of its inbound calls.
   *
   * @internal
   */
  get handler(): CallHandler | undefined {
    return this.#parts?.handler;
  }

  /**
   * The service for its inbound links.
   *
   * @internal
   */
  get links(): LinkService | undefined {
    return this.#parts?.links;
  }

  /**
   * Starts a process here, as at first or after a crash.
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
      beginning: beginningOf(this.#snapshot, environment.wallClockMs()),
      observer: {
        onRecordChange: (change) =>
          tellEach((each) => each.onRecordChange?.(this, withWasGone(change))),
        onTableChange: (change) => this.#onTableChange(change),
        onHistoryStep: (address, step) =>
          tellEach((each) => each.onHistoryStep?.(this, address, withDeprecatedFields(step))),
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
    // The process is dead before its peer is stopped, so that nothing of the stop is seen outside.
    this.#endConnections();
    this.host.endProcess();
    void this.#parts?.peer.stop();
  }

  /**
   * Resets every connection of its process, those to it included.
   *
   * @internal
   */
  resetConnections(): void {
    this.#endConnections();
    this.#transport?.resetConnections();
  }

  /** Reports the table change, and also a change of listing in the legacy protocol's form. */
  #onTableChange(change: TableChange): void {
    const { tellEach } = this.#context;
    tellEach((each) => {
      each.onTableChange?.(this, change);
      each.onRosterChange?.(this, rosterChangeOf(change));
    });
    const { address, before, after, wasListed, isListed } = change;
    if (address === this.address || (!wasListed && !isListed)) return;
    const recordChange = withWasGone({
      address,
      before: wasListed ? listed(before) : undefined,
      after: isListed ? listed(after) : undefined,
      wasDead: !wasListed && before !== undefined,
    });
    tellEach((each) => each.onRecordChange?.(this, recordChange));
  }

  /** Leaves the cluster, and then ends the process. */
  leave(): void {
    if (!this.isRunning) return;
    const { life } = this.host;
    // A stopped process leaves once it runs again.
    this.host.work(0, () => {
      this.#onceLeft(life);
      this.#leavingPeer = this.peer;
      void this.peer.leave();
    });
  }

  /** Watches for the end of a leave, in virtual time, and ends the process then. */
  #onceLeft(life: number): void {
    const { schedule } = this.#context.world;
    schedule.add(schedule.nowMs + 1, () => {
      if (this.host.life !== life || !this.host.isUp) return;
      if (this.#parts?.engine.hasLeft === true) this.crash();
      else this.#onceLeft(life);
    });
  }

  /** The application has stopped its peer: for others that is the end of the process. */
  #onStopped(life: number): void {
    if (this.host.life !== life) return;
    this.files.onStop();
    this.#context.tellEach((each) => each.onEnd?.(this));
    this.#endConnections();
    this.host.endProcess();
  }

  /** What its disk holds now: a process that runs keeps what it knows there. */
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
      // As Date.now: whole milliseconds.
      wallClockMs: () => Math.floor(host.wallClockMs(EPOCH_MS)),
      setTimer: (onTimeout, delayMs) => host.setTimer(onTimeout, delayMs),
      lookup: (name, onEnd) => {
        host.setTimer(() => onEnd(this.#context.lookUp(name)), 1);
      },
    };
  }
}

/** A member's record as the legacy protocol has it. */
function listed(record: MemberRecord | undefined): PeerRecord | undefined {
  if (record === undefined) return undefined;
  const { address, version, name } = record;
  return { address, version, deleted: false, name };
}
