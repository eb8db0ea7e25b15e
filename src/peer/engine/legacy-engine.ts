// The engine for `failureDetection: "immediate"`, which runs only the legacy protocol.

import type { PeerInfo } from "../../base/core/members/record.js";
import type { RejectionReason } from "../../base/core/rejection.js";
import { LegacyCore } from "../../legacy/core/legacy-core.js";
import type { RecordChange } from "../../legacy/core/legacy-table.js";
import { LegacyDriver } from "../../legacy/legacy-driver.js";
import { compareDetails } from "../../membership/core/table/member.js";
import type { CallHandler } from "../../transport/transport.js";
import { Engine } from "./engine.js";
import type { EngineSetup } from "./engine-setup.js";
import { withLegacyStats } from "./legacy-stats.js";

const METADATA_WARNING =
  'the metadata of this peer is not shared: failureDetection "immediate" is the legacy protocol, which carries only the name; remove the option to share metadata';

export class LegacyEngine extends Engine {
  readonly core: LegacyCore;
  readonly native = undefined;
  readonly onCall: CallHandler = (call, respond) => this.#legacy.onCall(call, respond);
  warnings: readonly string[] = [];
  protected readonly driver = undefined;
  readonly #legacy: LegacyDriver;

  constructor(setup: EngineSetup) {
    super(setup);
    const { address, options, environment, base, observer } = setup;
    const { info, limits, timing } = options;
    const { version, formerMembers } = setup.beginning;
    const { random } = environment;
    const onRecordChange = (change: RecordChange): void => observer?.onRecordChange(change);
    this.core = new LegacyCore(
      { address, info, version, limits, timing, random, base, formerMembers, onRecordChange },
      this.now,
    );
    this.#legacy = new LegacyDriver(this.core, setup);
    this.#warnOfMetadata(info);
  }

  get self() {
    return this.core.self;
  }

  get fingerprint() {
    return this.core.fingerprint;
  }

  get listSize() {
    return this.core.liveCount;
  }

  get hasLeft() {
    return this.core.hasLeft;
  }

  members() {
    return [...this.core.members("live")];
  }

  details() {
    return [...this.core.details(this.clockOffset.offsetMs)].sort(compareDetails);
  }

  detail(address: string) {
    return this.core.detail(address, this.clockOffset.offsetMs);
  }

  remembers(address: string): boolean {
    return this.core.remembers(address);
  }

  /** Returns the addresses of a member's watchers. In the legacy protocol, every live member watches every other. */
  watchersOf(address: string) {
    const live = this.members().map((member) => member.address);
    return live.includes(address) ? live.filter((watcher) => watcher !== address).sort() : [];
  }

  stats() {
    return withLegacyStats(this.#legacy, this.nativeStats());
  }

  start(): void {
    this.#legacy.drain();
  }

  addSeed(seed: string): boolean {
    const isAdded = this.core.addSeed(seed, this.now);
    this.#legacy.drain();
    return isAdded;
  }

  forget(address: string): void {
    this.core.forget(address);
    this.#legacy.drain();
  }

  updateInfo(info: PeerInfo): void {
    this.#warnOfMetadata(info);
    this.core.updateInfo(info);
    this.#legacy.drain();
  }

  reject(reason: RejectionReason, from: string): void {
    this.#legacy.reject(reason, from);
  }

  checkWake(): void {
    this.#legacy.checkWake();
  }

  stop(): void {
    this.#legacy.stop();
  }

  protected announceLeave(now: number): void {
    this.core.leave(now);
    this.#legacy.drain();
  }

  protected stepsOf(address: string) {
    return this.#legacy.history.of(address);
  }

  protected kept(now: number) {
    return { version: this.core.own.version, members: [...this.core.keptMembers(now)] };
  }

  #warnOfMetadata({ metadata = {} }: PeerInfo): void {
    const keys = Object.keys(metadata).length;
    if (keys > 0 && this.warnings.length === 0)
      this.setup.options.logger.warn({ keys }, METADATA_WARNING);
    this.warnings = keys > 0 ? [METADATA_WARNING] : [];
  }
}
