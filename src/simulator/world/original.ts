// A simulated legacy peer (the original Go program), including its flaws: deletions are permanent, it cannot refute
// them, it pings every newly received address before it answers, and its calls have no deadline. Simulations use it to
// check that this library's peers neither harm legacy peers nor are misled by them.

import type { PeerRecord } from "../../base/core/members/record.js";
import { RejectionCounter } from "../../base/core/rejection.js";
import { EMPTY_MESSAGE, PING_METHOD, SHARE_DATA_METHOD } from "../../legacy/legacy-dialect.js";
import type { LegacyRecordCache } from "../../legacy/legacy-record-cache.js";
import type { CallHandler, CallOutcome } from "../../transport/transport.js";
import type { Host } from "./host.js";
import { SimTransport, type SimWorld } from "./sim-transport.js";

/** A legacy peer has no deadlines, so its calls use a timeout of about half a year of virtual time. */
const NEVER_MS = 2 ** 34;
/**
 * A call that has been pending for this long is treated as stuck forever, on the assumption that its target has
 * vanished.
 */
const STUCK_MS = 30_000;
const UNBOUNDED = Number.MAX_SAFE_INTEGER;

/** State shared by all legacy peers of a simulation. */
export interface OriginalContext {
  readonly world: SimWorld;
  readonly codec: LegacyRecordCache;
  readonly pingPeriodMs: number;
}

/** A simulated legacy peer. */
export class SimOriginal {
  /** @internal */
  readonly host: Host;
  readonly #context: OriginalContext;
  readonly #seeds: readonly string[];
  #name: string;
  #transport: SimTransport | undefined;
  /** The latest record of every address that this peer has seen. A deleted record is kept, but not listed. */
  #records = new Map<string, PeerRecord>();
  /** The addresses that this peer dials, in round-robin order. */
  #dialOrder: string[] = [];
  #isBusy = false;
  #busySinceMs = 0;

  /** @internal */
  constructor(host: Host, name: string, seeds: readonly string[], context: OriginalContext) {
    this.host = host;
    this.#name = name;
    this.#seeds = seeds;
    this.#context = context;
  }

  /** The peer's address, as `host:port`. */
  get address(): string {
    return this.host.address;
  }

  /** True while its process runs. */
  get isRunning(): boolean {
    return this.host.isRunning;
  }

  /** The name that the peer's application set most recently. */
  get name(): string {
    return this.#name;
  }

  /** The names of the members that this peer lists, including itself, keyed by address. */
  get members(): ReadonlyMap<string, string> {
    return new Map(this.#live().map((record) => [record.address, record.name]));
  }

  /**
   * Yields the addresses of the members that this peer lists. It builds no map, because the invariant checkers read the
   * addresses after every simulation step.
   *
   * @internal
   */
  *listed(): Generator<string> {
    for (const { address, deleted } of this.#records.values()) if (!deleted) yield address;
  }

  /**
   * The peer's own record. Other peers may have overwritten it, because a legacy peer accepts any newer record.
   *
   * @internal
   */
  get ownRecord(): PeerRecord | undefined {
    return this.#records.get(this.address);
  }

  /** True if the peer has no member to dial, because it deleted them all or never reached its seed. */
  get isAlone(): boolean {
    return this.#dialOrder.length === 0;
  }

  /**
   * The handler of its inbound calls.
   *
   * @internal
   */
  readonly handler: CallHandler = ({ method, messages }, respond) => {
    if (method === PING_METHOD) {
      respond([EMPTY_MESSAGE]);
      return;
    }
    this.#mergeRecords(this.#decode(messages), () => respond(this.#encodeLive()));
  };

  /**
   * True if the peer is stuck in a call to a vanished host. A legacy peer has no deadlines, so it dials no other member
   * while that call is pending.
   */
  get isStuck(): boolean {
    return this.#isBusy && this.host.monotonicMs() - this.#busySinceMs > STUCK_MS;
  }

  /** Starts a new process of this peer, with an empty member list. The version of its own record restarts from 0. */
  start(beginning: string | { readonly name?: string | undefined } = {}): void {
    const name = typeof beginning === "string" ? beginning : (beginning.name ?? this.#name);
    this.host.startProcess();
    this.#transport = new SimTransport(this.#context.world, this.host, UNBOUNDED);
    this.#records = new Map();
    this.#dialOrder = [];
    this.#isBusy = false;
    this.#write({ address: this.address, version: 0, deleted: false, name: "" });
    this.updateInfo(name);
    for (const seed of this.#seeds) this.#addSeed(seed, () => {});
    this.#tick();
  }

  /** Kills the process. */
  crash(): void {
    if (!this.isRunning) return;
    for (const connection of this.host.inbound) connection.resetFromFarEnd("reset");
    this.host.inbound.clear();
    this.host.endProcess();
    void this.#transport?.close();
  }

  /** Changes its name, as its application would. */
  updateInfo(name: string): void {
    this.#name = name;
    const version = (this.ownRecord?.version ?? 0) + 1;
    this.#write({ address: this.address, version, deleted: false, name });
  }

  #tick(): void {
    this.host.setTimer(() => {
      // The legacy peer's loop is sequential, so it skips this period if the previous exchange is still in progress.
      if (!this.#isBusy) this.#shareWithNext();
      this.#tick();
    }, this.#context.pingPeriodMs);
  }

  #shareWithNext(): void {
    const address = this.#dialOrder.shift();
    if (address === undefined) return;
    this.#dialOrder.push(address);
    this.#isBusy = true;
    this.#busySinceMs = this.host.monotonicMs();
    this.#call(address, SHARE_DATA_METHOD, this.#encodeLive(), (outcome) => {
      if (outcome.type === "failed") {
        this.#delete(address);
        this.#isBusy = false;
        return;
      }
      this.#mergeRecords(this.#decode(outcome.messages), () => {
        this.#isBusy = false;
      });
    });
  }

  /**
   * Merges the records in order, and then calls `onEnd`. At each record with an unknown address, it pings that address
   * and waits for the outcome before it continues.
   */
  #mergeRecords(records: readonly PeerRecord[], onEnd: () => void, start = 0): void {
    for (let index = start; index < records.length; index += 1) {
      const record = records[index];
      if (record === undefined) break;
      const held = this.#records.get(record.address);
      if (held === undefined || record.version > held.version) this.#write(record);
      if (held !== undefined) continue;
      this.#addSeed(record.address, () => this.#mergeRecords(records, onEnd, index + 1));
      return;
    }
    onEnd();
  }

  /** Pings an address. If it answers, adds it to the round-robin list and stores a record for it with version 0. */
  #addSeed(address: string, onEnd: () => void): void {
    this.#call(address, PING_METHOD, [EMPTY_MESSAGE], (outcome) => {
      if (outcome.type === "answered" && !this.#dialOrder.includes(address)) {
        this.#dialOrder.unshift(address);
        this.#write({ address, version: 0, deleted: false, name: "" });
      }
      onEnd();
    });
  }

  #delete(address: string): void {
    this.#dialOrder = this.#dialOrder.filter((turn) => turn !== address);
    const held = this.#records.get(address);
    if (held !== undefined) this.#write({ ...held, version: held.version + 1, deleted: true });
  }

  #write(record: PeerRecord): void {
    this.#records.set(record.address, record);
  }

  #live(): PeerRecord[] {
    return Array.from(this.#records.values()).filter((record) => !record.deleted);
  }

  #encodeLive(): Uint8Array[] {
    return this.#context.codec.encode(this.#live());
  }

  #decode(messages: readonly Uint8Array[]): PeerRecord[] {
    return this.#context.codec.decode(messages, new RejectionCounter());
  }

  #call(
    address: string,
    method: string,
    messages: readonly Uint8Array[],
    onEnd: (outcome: CallOutcome) => void,
  ): void {
    const request = { address, method, messages, timeoutMs: NEVER_MS, maxMessages: UNBOUNDED };
    const { life } = this.host;
    this.#transport?.call(request, (outcome) => {
      // Ignore the outcome if the process that made this call has exited since.
      if (this.host.life === life) onEnd(outcome);
    });
  }
}
