// Connects legacy peers to a native cluster: runs a legacy core for them, and passes information between the
// two protocols.

import type { PeerInfo, PeerRecord } from "../../core/base/record.js";
import { Core } from "../../core/legacy/legacy-core.js";
import type { RecordChange } from "../../core/legacy/legacy-table.js";
import type { Natives } from "../../core/legacy/natives.js";
import type { Member, MemberDetail, MemberEvent } from "../../core/membership/member.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { Node } from "../../core/node.js";
import type { Dialect } from "../../core/node-io.js";
import type { Environment } from "../environment.js";
import type { EngineListener, EngineSetup } from "./engine-setup.js";
import { LegacyDriver } from "./legacy-driver.js";
import { LegacyHistory } from "./legacy-history.js";
import { LegacyTransport } from "./legacy-transport.js";

/** Legacy peers that a hello tells of. */
const NAMED_LEGACY_PEERS = 64;

/** Reaches legacy peers by their own rule. */
export class LegacyBridge {
  readonly core: Core;
  readonly driver: LegacyDriver;
  readonly history = new LegacyHistory();
  readonly #native: Node;
  readonly #drainNative: () => void;
  readonly #environment: Environment;
  readonly #dialects: LegacyTransport;
  readonly #isSeedDialectOff: boolean;

  /** `drainNative` is called after each thing that the native core was told. */
  constructor(setup: EngineSetup, native: Node, drainNative: () => void) {
    const { address, options, environment } = setup;
    const { info, limits, timing } = options;
    const { random, transport } = environment;
    const { version } = setup.beginning;
    this.#native = native;
    this.#drainNative = drainNative;
    this.#environment = environment;
    this.#isSeedDialectOff = options.isSeedDialectOff;
    const natives = this.#natives();
    this.core = new Core(
      { address, info, version, limits, timing, random, natives },
      environment.now(),
    );
    this.#dialects = new LegacyTransport(transport, (to) => this.#findDialect(to), native);
    this.driver = new LegacyDriver(this.core, {
      ...setup,
      environment: { ...environment, transport: this.#dialects },
      listener: this.#listener(setup.listener),
    });
  }

  /** Those that the native protocol does not know better; so in {@link details} and {@link detail}. */
  *members(include: "live" | "all"): Iterable<Member> {
    for (const member of this.core.members(include)) if (this.#isShown(member)) yield member;
  }

  details(offsetMs: number): readonly MemberDetail[] {
    return [...this.core.details(offsetMs)].filter((member) => this.#isShown(member));
  }

  detail(address: string, offsetMs: number): MemberDetail | undefined {
    const detail = this.core.detail(address, offsetMs);
    return detail !== undefined && this.#isShown(detail) ? detail : undefined;
  }

  #isShown({ address, status }: Member): boolean {
    if (address === this.core.address || this.#native.lists(address)) return false;
    return status === "live" || !this.#native.remembers(address);
  }

  addressesForHello(): string[] {
    const live = Array.from(this.core.members("live"), ({ address }) => address);
    return live.filter((address) => address !== this.core.address).slice(0, NAMED_LEGACY_PEERS);
  }

  updateInfo(info: PeerInfo): void {
    this.core.updateInfo(info);
    this.core.takeEffects();
    this.onNativeStep();
  }

  // What the native side tells.

  /** Its core has taken a step. */
  onNativeStep(): void {
    this.core.raiseVersion(this.#native.own.version);
  }

  /** Another told us of members that speak the legacy protocol only. */
  onLegacyPeers(addresses: readonly string[]): void {
    if (this.#isSeedDialectOff) return;
    const now = this.#environment.now();
    for (const address of addresses.slice(0, NAMED_LEGACY_PEERS)) {
      if (!this.core.remembers(address)) this.core.suggestDial(address, now);
    }
    this.core.onTimeout(now);
    this.driver.drain();
  }

  /** Another told us that one of them does not answer it. */
  onSilentLegacyPeer(address: string): void {
    this.core.check(address, this.#environment.now());
    this.driver.drain();
  }

  /** A native member is dead: legacy peers may list it for ever unless they are told. */
  onNativeDead(): void {
    if (this.core.liveCount === 1) return;
    this.core.onDead(this.#environment.now());
    this.driver.drain();
  }

  /** Which dialect an address speaks was found out. */
  onDialect(address: string, dialect: Dialect): void {
    const now = this.#environment.now();
    if (dialect === "native") this.core.onNative(address, now);
    this.#dialects.onDialect(address, dialect);
    if (this.#native.isUntriedSeed(address)) this.core.tryDial(address, now);
    else if (dialect === "seed") this.core.suggestDial(address, now);
    this.core.onTimeout(now);
    this.driver.drain();
  }

  // What the native side is told.

  #listener(listener: EngineListener): EngineListener {
    return {
      onCoreChanged: () => {
        // A legacy peer that has deleted us made our version rise; the native members have to know it.
        const { version } = this.core.own;
        if (version > this.#native.own.version) {
          this.#native.raiseVersion(version, this.#environment.now());
          this.#drainNative();
        }
        listener.onCoreChanged();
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

  /** Who finds that a legacy peer is dead has the others look at once. */
  #onMemberEvent(event: MemberEvent, listener: EngineListener): void {
    this.history.onEvent(event, this.#environment.now());
    listener.onMemberEvent(event);
    if (event.type !== "member-failed" || this.#native.lists(event.member.address)) return;
    this.#native.tellSilentLegacyPeer(event.member.address);
    this.#drainNative();
  }

  #findDialect(address: string): void {
    const { now, setTimer } = this.#environment;
    // Who keeps still does so in both dialects: legacy peers would have it and the owner of its address outbid each other.
    if (this.#native.hasYielded || this.#native.lists(address)) {
      const dialect = this.#native.hasYielded ? "unreachable" : "native";
      setTimer(() => this.#dialects.onDialect(address, dialect), 0);
      return;
    }
    const isRemembered = this.core.remembers(address) || this.core.isFormer(address);
    this.#native.findDialect(address, isRemembered, now());
    this.#drainNative();
  }

  /** What the core is told of the native members. */
  #natives(): Natives {
    const native = this.#native;
    return {
      lists: (address) => native.lists(address),
      recordOf: (address) => {
        const record = native.recordOf(address);
        return record === undefined ? undefined : seedRecordOf(record);
      },
      records: () => this.#nativeRecords(),
      count: () => native.liveCount,
      deadVersion: (address) => native.deadVersion(address),
    };
  }

  /** The native members as legacy peers may know them: each has answered one of us. */
  *#nativeRecords(): Generator<PeerRecord> {
    // They would keep a ghost for ever.
    if (this.#native.isOutOfDate(this.#environment.now())) return;
    for (const { address, record, isUnreachable } of this.#native.entries()) {
      if (record.status !== "live" || isUnreachable || address === this.#native.address) continue;
      yield seedRecordOf(record);
    }
  }
}

/** Made once for each record, which is immutable: what was made before is encoded already. */
const SEED_RECORDS = new WeakMap<MemberRecord, PeerRecord>();

/** A native member's record as the legacy protocol has it. */
function seedRecordOf(record: MemberRecord): PeerRecord {
  let seedRecord = SEED_RECORDS.get(record);
  if (seedRecord === undefined) {
    const { address, version, name } = record;
    seedRecord = { address, version, deleted: false, name };
    SEED_RECORDS.set(record, seedRecord);
  }
  return seedRecord;
}

/** The legacy core without a native one beside it: `failureDetection: "immediate"`. */
export function legacyAlone(setup: EngineSetup): Pick<LegacyBridge, "core" | "driver" | "history"> {
  const { address, options, environment, listener, base, observer } = setup;
  const { info, limits, timing } = options;
  const { version, formerMembers } = setup.beginning;
  const { random } = environment;
  const onRecordChange = (change: RecordChange): void => observer?.onRecordChange(change);
  const core = new Core(
    { address, info, version, limits, timing, random, base, formerMembers, onRecordChange },
    environment.now(),
  );
  const history = new LegacyHistory();
  const onMemberEvent = (event: MemberEvent): void => {
    history.onEvent(event, environment.now());
    listener.onMemberEvent(event);
  };
  const driver = new LegacyDriver(core, { ...setup, listener: { ...listener, onMemberEvent } });
  return { core, driver, history };
}
