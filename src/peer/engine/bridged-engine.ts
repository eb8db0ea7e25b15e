// The default engine: the native engine, plus the legacy peers that its bridge reaches.

import { compareDetails } from "../../membership/core/table/member.js";
import type { CallHandler } from "../../transport/transport.js";
import { withLegacyStats } from "./legacy-stats.js";
import { NativeEngine } from "./native-engine.js";

export class BridgedEngine extends NativeEngine {
  readonly onCall: CallHandler = (call, respond) => this.bridge.driver.onCall(call, respond);

  override get listSize(): number {
    // Both cores count this peer.
    return super.listSize + this.bridge.core.liveCount - 1;
  }

  override get hasLeft(): boolean {
    return super.hasLeft && this.bridge.core.hasLeft;
  }

  override members() {
    return [...super.members(), ...this.bridge.shown(this.bridge.core.members("live"))];
  }

  override details() {
    const legacy = this.bridge.shown(this.bridge.core.details(this.clockOffset.offsetMs));
    const native = super.details();
    return legacy.length === 0 ? native : [...native, ...legacy].sort(compareDetails);
  }

  override detail(address: string) {
    const legacy = this.bridge.core.detail(address, this.clockOffset.offsetMs);
    return legacy && this.bridge.isShown(legacy) ? legacy : super.detail(address);
  }

  override remembers(address: string): boolean {
    return super.remembers(address) || this.bridge.core.remembers(address);
  }

  stats() {
    const stats = withLegacyStats(this.bridge.driver, this.nativeStats());
    // Each protocol has its own dead members and connections.
    const { maxDeadMembers, maxConnections, maxLinks } = this.setup.options.limits;
    const deadMembers = { length: stats.deadMembers, limit: 2 * maxDeadMembers };
    const connections = { length: stats.connections, limit: maxConnections + maxLinks };
    return { ...stats, queues: { ...stats.queues, deadMembers, connections } };
  }

  override start(): void {
    super.start();
    this.bridge.driver.drain();
  }

  override forget(address: string): void {
    this.bridge.core.forget(address);
    super.forget(address);
  }

  override checkWake(): void {
    super.checkWake();
    this.bridge.driver.checkWake();
  }

  override stop(): void {
    super.stop();
    this.bridge.driver.stop();
  }

  /** Both protocols announce at the same time, so that each has the whole timeout. */
  protected override announceLeave(now: number): void {
    this.bridge.core.leave(now);
    super.announceLeave(now);
    if (this.bridge.core.liveCount > 1) this.bridge.driver.drain();
  }

  protected override stepsOf(address: string) {
    return [...super.stepsOf(address), ...this.bridge.driver.history.of(address)];
  }

  protected override kept(now: number) {
    const { core } = this.bridge;
    const { version, members } = super.kept(now);
    return {
      version: Math.max(version, core.own.version),
      members: [...members, ...core.keptMembers(now)],
    };
  }
}
