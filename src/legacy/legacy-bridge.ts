// Connects legacy peers to a native cluster: runs a legacy core for them, and passes information between the
// two protocols.

import type { PeerInfo, PeerRecord } from "../base/core/members/record.js";
import type { InitialState } from "../membership/core/discovery/snapshot.js";
import type { Dialect } from "../membership/core/links/node-io.js";
import type { Node } from "../membership/core/node.js";
import { type Member, type MemberEvent, memberUpdated } from "../membership/core/table/member.js";
import type { MemberRecord } from "../membership/core/table/member-record.js";
import type { EngineListener } from "../membership/driver/driver.js";
import type { BridgeHooks } from "../membership/driver/native-driver.js";
import type { Environment } from "../transport/host/environment.js";
import { LegacyCore } from "./core/legacy-core.js";
import type { LegacyOptions } from "./core/legacy-state.js";
import type { Natives } from "./core/natives.js";
import type { LegacySetup } from "./legacy-driver.js";
import { LegacyDriver } from "./legacy-driver.js";
import { LegacyTransport } from "./legacy-transport.js";

/** The maximum number of legacy peers' addresses in a hello frame. */
const MAX_HELLO_PEERS = 64;
/**
 * The longest time that a joining peer waits while it dials the addresses listed by legacy peers, in search of a native
 * member. The wait is bounded because legacy peers may keep listing unresponsive addresses.
 */
const MAX_SEARCH_MS = 5_000;

/** What the bridge needs from its peer. */
export interface BridgeSetup extends LegacySetup {
  readonly address: string;
  readonly options: LegacySetup["options"] &
    Pick<LegacyOptions, "info" | "timing"> & { readonly isSeedDialectOff: boolean };
  readonly beginning: InitialState;
}

export class LegacyBridge implements BridgeHooks {
  readonly core: LegacyCore;
  readonly driver: LegacyDriver;
  readonly #native: Node;
  readonly #drainNative: () => void;
  readonly #environment: Environment;
  readonly #transport: LegacyTransport;
  readonly #isSeedDialectOff: boolean;
  /**
   * When this peer stops searching the addresses that legacy peers list for a member that speaks the native protocol.
   * It is set when the first legacy peer joins our member list.
   */
  #searchUntilMs: number | undefined;
  #wasSearching = false;
  readonly #engineListener: EngineListener;
  /**
   * The live legacy members, as their events describe them. Both protocols may list an address whose process was
   * replaced. The native entry then hides the legacy one, in the events as in the list.
   */
  readonly #live = new Map<string, { member: Member; isHidden: boolean }>();

  /**
   * `drainNative` executes the effects that the native protocol's state machine has queued, such as frames to send. It
   * must be called after each input to that state machine.
   */
  constructor(setup: BridgeSetup, native: Node, drainNative: () => void) {
    const { address, options, environment } = setup;
    const { info, limits, timing } = options;
    const { random, transport } = environment;
    const { version } = setup.beginning;
    this.#native = native;
    this.#drainNative = drainNative;
    this.#environment = environment;
    this.#engineListener = setup.listener;
    this.#isSeedDialectOff = options.isSeedDialectOff;
    const natives = this.#natives();
    this.core = new LegacyCore(
      { address, info, version, limits, timing, random, natives },
      environment.now(),
    );
    this.#transport = new LegacyTransport(transport, (to) => this.#findDialect(to), native);
    const listener = this.#listener(setup.listener);
    this.driver = new LegacyDriver(this.core, { ...setup, listener }, this.#transport);
  }

  /**
   * True while the addresses that legacy peers list are still being dialled, and may turn out to include a native
   * member.
   */
  get isSearching(): boolean {
    if (this.core.liveCount === 1) return false;
    const now = this.#environment.now();
    this.#searchUntilMs ??= now + MAX_SEARCH_MS;
    if (now >= this.#searchUntilMs) return false;
    // Also count the search as ongoing while a link of the native protocol is open. The peer at its other end becomes a
    // member only after the first member-list exchange on that link has completed.
    return this.core.isDialling || this.#native.sizes.links > 0;
  }

  shown<Listed extends Member>(members: Iterable<Listed>): Listed[] {
    return [...members].filter((member) => this.isShown(member));
  }

  /**
   * Whether an entry of the legacy protocol's member list appears in the combined list of both protocols. If the native
   * protocol also has an entry for the address, the legacy entry appears only if it is live and the native entry is
   * dead.
   */
  isShown({ address, status }: Member): boolean {
    if (address === this.core.address || this.#native.lists(address)) return false;
    return status === "live" || !this.#native.remembers(address);
  }

  addressesForHello(): string[] {
    const live = Array.from(this.core.members("live"), ({ address }) => address);
    return live.filter((address) => address !== this.core.address).slice(0, MAX_HELLO_PEERS);
  }

  onInfo(info: PeerInfo): void {
    this.core.updateInfo(info);
    this.core.takeEffects();
    this.onNativeStep();
  }

  onNativeStep(): void {
    this.core.raiseVersion(this.#native.own.version);
  }

  onLegacyPeers(addresses: readonly string[]): void {
    if (this.#isSeedDialectOff) return;
    const now = this.#environment.now();
    for (const address of addresses.slice(0, MAX_HELLO_PEERS)) {
      if (!this.core.remembers(address)) this.core.suggestDial(address, now);
    }
    this.core.onTimeout(now);
    this.driver.drain();
  }

  onSilentLegacyPeer(address: string): void {
    this.core.check(address, this.#environment.now());
    this.driver.drain();
  }

  /** Returns a native event for the combined list. There, a join that replaces a legacy member is a restart. */
  combined(event: MemberEvent): MemberEvent {
    const legacy = this.#live.get(event.member.address);
    if (event.type !== "member-joined" || legacy?.isHidden !== false) return event;
    legacy.isHidden = true;
    return memberUpdated(legacy.member, event.member);
  }

  /**
   * Called when a member that speaks the native protocol has died. Starts sending its tombstone to legacy peers, which
   * might otherwise keep the dead member in their lists for ever.
   */
  onNativeDead(address: string): void {
    const legacy = this.#live.get(address);
    if (legacy?.isHidden) {
      legacy.isHidden = false;
      this.#engineListener.onMemberEvent({ type: "member-joined", member: legacy.member });
    }
    if (this.core.liveCount === 1) return;
    this.core.onDead(this.#environment.now());
    this.driver.drain();
  }

  onDialect(address: string, dialect: Dialect): void {
    const now = this.#environment.now();
    if (dialect === "native") this.core.onNative(address, now);
    this.#transport.onDialect(address, dialect);
    if (this.#native.isUntriedSeed(address)) this.core.tryDial(address, now);
    else if (dialect === "seed") this.core.suggestDial(address, now);
    this.core.onTimeout(now);
    this.driver.drain();
  }

  #listener(listener: EngineListener): EngineListener {
    return {
      onCoreChanged: () => {
        // If the version of our legacy record has risen, for example because a legacy peer deleted us, raise the
        // version of our native record to match.
        const { version } = this.core.own;
        if (version > this.#native.own.version) {
          this.#native.raiseVersion(version, this.#environment.now());
          this.#drainNative();
        }
        listener.onCoreChanged();
        // If the search for native-protocol members among the legacy peers' addresses has just finished, run the native
        // protocol's state machine. Whether this peer has joined is re-evaluated only after that state machine has run.
        const wasSearching = this.#wasSearching;
        this.#wasSearching = this.isSearching;
        if (wasSearching && !this.#wasSearching) this.#drainNative();
      },
      onMemberEvent: (event) => {
        if (event.member.address !== this.core.address) this.#onMemberEvent(event, listener);
      },
      onSeedOutcome: () => {},
      onTried: (to, failure) => {
        this.#native.onSeedTried(to, failure, this.#environment.now());
        this.#drainNative();
      },
      onLinkInquiryEnded: () => {},
      onLeaveEnded: () => {
        if (this.core.hasLeft && this.#native.hasLeft) listener.onLeaveEnded();
      },
    };
  }

  /**
   * Passes a member event of the legacy protocol to `listener`. If the event is the failure of a legacy peer, also asks
   * the other members that speak the native protocol to check that legacy peer at once.
   */
  #onMemberEvent(event: MemberEvent, listener: EngineListener): void {
    const { member } = event;
    const { address } = member;
    const isHidden = this.#live.get(address)?.isHidden ?? this.#native.lists(address);
    if (member.status === "live") this.#live.set(address, { member, isHidden });
    else this.#live.delete(address);
    if (!isHidden) listener.onMemberEvent(event);
    if (event.type !== "member-failed" || this.#native.lists(address)) return;
    this.#native.reportSilentLegacyPeer(address);
    this.#drainNative();
  }

  #findDialect(address: string): void {
    const { now, setTimer } = this.#environment;
    // A peer that has yielded its address to another process must stay silent in both protocols. Otherwise legacy peers
    // would relay each process's record to the other process, and both would keep raising their versions to refute each
    // other.
    if (this.#native.hasYielded || this.#native.lists(address)) {
      const dialect = this.#native.hasYielded ? "unreachable" : "native";
      setTimer(() => this.#transport.onDialect(address, dialect), 0);
      return;
    }
    const isRemembered = this.core.remembers(address) || this.core.isFormer(address);
    this.#native.findDialect(address, isRemembered, now());
    this.#drainNative();
  }

  #natives(): Natives {
    const native = this.#native;
    return {
      lists: (address) => native.lists(address),
      recordOf: (address) => {
        const record = native.recordOf(address);
        return record === undefined ? undefined : legacyRecordOf(record);
      },
      records: () => this.#nativeRecords(),
      count: () => native.liveCount,
      deadVersion: (address) => native.deadVersion(address),
    };
  }

  /** Yields the native members to advertise to legacy peers: only those that are live and reachable. */
  *#nativeRecords(): Generator<PeerRecord> {
    // Advertise nothing while our list may be stale, because a legacy peer would keep a dead member for ever.
    if (this.#native.isOutOfDate(this.#environment.now())) return;
    for (const { address, record, isUnreachable } of this.#native.entries()) {
      if (record.status !== "live" || isUnreachable || address === this.#native.address) continue;
      yield legacyRecordOf(record);
    }
  }
}

/**
 * Caches each native record's legacy form. The codec caches encodings by object identity, so it must get the same
 * object each time.
 */
const LEGACY_RECORDS = new WeakMap<MemberRecord, PeerRecord>();

function legacyRecordOf(record: MemberRecord): PeerRecord {
  let legacyRecord = LEGACY_RECORDS.get(record);
  if (legacyRecord === undefined) {
    const { address, version, name } = record;
    legacyRecord = { address, version, deleted: false, name };
    LEGACY_RECORDS.set(record, legacyRecord);
  }
  return legacyRecord;
}
