// Decides whether this peer takes work, and announces its phase (joining, ready or cordoned) and its health to all
// other members.

import { GossipError } from "../base/core/errors.js";
import type { PeerInfo } from "../base/core/members/record.js";
import { type WaitOptions, Waits } from "../base/time/waits.js";
import { type WakeUpEnvironment, WakeUpTimer } from "../base/time/wake-up-timer.js";
import {
  availabilityEntries,
  type MemberPhase,
  type OwnsKeys,
  ownerEntries,
} from "../membership/core/table/availability.js";
import { ONE_OFF_NAME } from "../membership/core/table/one-off.js";
import type { Join } from "../mesh/core/join.js";
import { ApplicationCheck, type HealthCheckOptions } from "../routing/application-check.js";
import type { ReadyMode } from "./options/options.js";
import type { CordonFile } from "./storage/cordon-file.js";

/** Options of {@link Peer.cordon}. */
export interface CordonOptions {
  /** If true, the cordon is not saved in `dataDir`, so the peer takes work again after a restart. Default false. */
  readonly untilRestart?: boolean | undefined;
}

export interface ReadinessContext {
  readonly environment: WakeUpEnvironment;
  readonly mode: ReadyMode | undefined;
  readonly isOneOff: boolean;
  readonly ownsKeys: OwnsKeys;
  readonly ownerId: string | undefined;
  /** The application's health check. */
  readonly health: HealthCheckOptions | undefined;
  /** Whether phase and health can be announced. The legacy protocol has no fields for them. */
  readonly canAnnounce: boolean;
  /** The file that persists the cordon across restarts. It also supplies the cordon that the peer starts with. */
  readonly cordonFile: CordonFile | undefined;
  /** Why this peer is not part of a cluster; undefined if it is. */
  whyNotJoined(): string | undefined;
  readonly join: Join;
  /** The number of joining members whose address sorts before ours. */
  joiningBefore(): number;
  /** Called when the reserved metadata entries that this peer announces have changed. */
  onChanged(): void;
  /** Called when this peer has finished joining. From then on, it can compute which member owns a key. */
  onAgreed(): void;
  /** Called when a `ready()` call of the application has to wait. */
  onWait(): void;
}

/**
 * The time that a joining peer waits after the joining peers with lower addresses have become ready, so that news of
 * their readiness can reach all members.
 */
const PROPAGATION_MS = 20;
/**
 * The maximum time that a joining peer waits for each joining peer with a lower address. Peers that join at the same
 * time become ready one after another, in address order. The reason is that keys move whenever a peer becomes ready,
 * and members disagree on their owners until all have received the change.
 */
const STAGGER_MS = 100;
/** The maximum length of the reason text that is announced for a cordon or a failed health check. */
const MAX_REASON_LENGTH = 200;

/** Tracks a peer's phase (joining, ready or cordoned) and health, and announces them in reserved metadata keys. */
export class Readiness {
  readonly #context: ReadinessContext;
  readonly #waits: Waits;
  #isApplicationReady: boolean;
  #cordonReason: string | undefined;
  #healthFault: string | undefined;
  #reports: Readonly<Record<string, string>> = {};
  #ownsKeys: OwnsKeys;
  #hasChecked = false;
  #hasAgreed = false;
  /**
   * Peers that join at the same time become ready in address order. This is the deadline after which this peer stops
   * waiting for those with a lower address. Undefined if it never had to wait.
   */
  #staggerEndsAtMs: number | undefined;
  /**
   * The earliest time at which this peer may become ready. Peers that join together become ready in address order, and
   * by this time all members should know that the peers before this one are ready.
   */
  #heardAtMs: number | undefined;
  #written: string;
  readonly #recheckTimer: WakeUpTimer;
  readonly #healthCheck: ApplicationCheck | undefined;
  #isOver = false;

  constructor(context: ReadinessContext) {
    this.#context = context;
    this.#ownsKeys = context.ownsKeys;
    this.#waits = new Waits(context.environment);
    this.#recheckTimer = new WakeUpTimer(context.environment, () => this.look());
    this.#isApplicationReady = context.mode !== "manual";
    const reason = context.cordonFile?.reason;
    this.#cordonReason = reason && shortened(reason);
    const { health, environment } = context;
    if (health !== undefined) this.#healthFault = "its health was not checked yet";
    this.#written = JSON.stringify(this.#entries);
    if (health === undefined) return;
    this.#healthCheck = new ApplicationCheck(health, environment, (fault) => this.onChecked(fault));
  }

  /**
   * Returns the application's info with this peer's reserved metadata keys added. With default options, a peer that
   * takes work adds only its call reports, if it has any.
   */
  addedTo(info: PeerInfo): PeerInfo {
    const entries = this.#entries;
    if (!this.#context.canAnnounce || Object.keys(entries).length === 0) return info;
    const name = this.#context.isOneOff ? ONE_OFF_NAME : info.name;
    return { ...info, name, metadata: { ...info.metadata, ...entries } };
  }

  /** Whether the `ready` option is set and the join has not yet progressed far enough for the peer to become ready. */
  get isJoining(): boolean {
    return this.#context.mode !== undefined && !this.#hasAgreed;
  }

  get isTakingWork(): boolean {
    return this.#phase === "ready" && this.#healthFault === undefined;
  }

  /** Whether the peer was started with `ready: "manual"`, and the application has not yet called {@link setReady}. */
  get awaitsApplication(): boolean {
    return !this.#isApplicationReady;
  }

  /** Whether a call of {@link ready} is pending while the peer is cordoned. */
  get isAwaitedInCordon(): boolean {
    return this.#waits.size > 0 && this.#cordonReason !== undefined;
  }

  begin(): void {
    this.look();
    this.#healthCheck?.begin();
  }

  setReady(): void {
    this.#isApplicationReady = true;
    this.#announceChanges();
  }

  /**
   * Called when the application registers a request handler. With `ownsKeys: "auto"`, the first handler makes this peer
   * eligible to own keys.
   */
  onHandlerAdded(): void {
    if (this.#ownsKeys !== "auto") return;
    this.#ownsKeys = "always";
    this.#announceChanges();
  }

  cordon(reason: string, { untilRestart = false }: CordonOptions): void {
    this.#checkCanAnnounce("that a peer is cordoned");
    this.#cordonReason = shortened(reason);
    if (!untilRestart) this.#context.cordonFile?.write(this.#cordonReason);
    this.#announceChanges();
  }

  uncordon(): void {
    this.#cordonReason = undefined;
    this.#context.cordonFile?.write(undefined);
    this.#announceChanges();
  }

  /** Resolves when this peer has joined its cluster and, unless it is a one-off peer, takes work. */
  ready(options: WaitOptions): Promise<void> {
    const isReached = (): boolean => {
      const isReady = this.#agrees() && (this.#phase === "ready" || this.#context.isOneOff);
      const { whyNotJoined } = this.#context;
      return isReady && this.#healthFault === undefined && whyNotJoined() === undefined;
    };
    const ready = this.#waits.until(isReached, options, () => this.#whyNot());
    if (this.#waits.size > 0) this.#context.onWait();
    return ready;
  }

  /** Re-evaluates readiness. Call it when the join, the members or this peer's own health may have changed. */
  look(): void {
    if (this.#isOver) return;
    if (this.isJoining) this.#agrees();
    if (this.#waits.size > 0) this.#waits.look();
  }

  /**
   * Rechecks the pending `ready()` calls and any overdue timers. Call it on any activity of the peer, because the
   * activity may have cleared a condition that blocks readiness, and a timer may have failed to fire.
   */
  checkWake(): void {
    this.#recheckTimer.check();
    this.#waits.checkSoon();
    this.#healthCheck?.checkWake();
  }

  stop(): void {
    this.#isOver = true;
    this.#recheckTimer.cancel();
    this.#waits.stop();
    this.#healthCheck?.stop();
  }

  get #entries(): Readonly<Record<string, string>> {
    const health = this.#healthFault === undefined ? "serving" : "not-serving";
    const reasons = { phase: this.#cordonReason, health: this.#healthFault };
    return {
      ...availabilityEntries({ phase: this.#phase, health }, reasons),
      ...ownerEntries(this.#ownsKeys, this.#context.ownerId),
      ...this.#reports,
    };
  }

  get #phase(): MemberPhase {
    // A one-off peer announces itself as cordoned, so that members give it no work.
    if (this.#cordonReason !== undefined || this.#context.isOneOff) return "cordoned";
    if (this.#context.mode === undefined) return "ready";
    return this.#hasAgreed && this.#isApplicationReady ? "ready" : "joining";
  }

  /**
   * Sets the metadata entries in which this peer reports whether its calls to other members succeed or fail. They are
   * announced together with its own phase and health.
   */
  setReports(entries: Readonly<Record<string, string>>): void {
    if (!this.#context.canAnnounce) return;
    this.#reports = entries;
    this.#announceChanges();
  }

  /**
   * Sets this peer's health as reported by the application. `fault` is the reason why it is not serving, or undefined
   * if it is healthy.
   */
  setHealth(fault: string | undefined): void {
    this.#checkCanAnnounce("a peer's health");
    this.onChecked(fault);
  }

  /**
   * Records the result of a health check; undefined means healthy. While the peer stays unhealthy, the first reason is
   * kept, because every change of the reason would be sent to all members.
   */
  onChecked(fault: string | undefined): void {
    const isKnown = this.#healthFault !== undefined && this.#hasChecked;
    this.#hasChecked = true;
    if (fault !== undefined && isKnown) return;
    this.#healthFault = fault === undefined ? undefined : shortened(fault);
    this.#announceChanges();
    this.#waits.look();
  }

  /**
   * Returns whether the join has progressed far enough for the peer to become ready. The first time that this is true,
   * it announces the peer's new phase, and the result then stays true. The join need not be complete: the stage
   * `listening`, in which the peer only waits for other members to dial it, is enough.
   */
  #agrees(): boolean {
    if (this.#hasAgreed) return true;
    const { join, whyNotJoined } = this.#context;
    const hasPlace = join.stage === "listening" || join.stage === "agreed" || join.hasJoined();
    if (whyNotJoined() !== undefined || !hasPlace) return false;
    const turnAtMs = this.#earliestReadyAtMs();
    if (this.#context.environment.now() < turnAtMs) {
      this.#recheckTimer.set(turnAtMs);
      return false;
    }
    this.#hasAgreed = true;
    this.#announceChanges();
    this.#context.onAgreed();
    return true;
  }

  #earliestReadyAtMs(): number {
    const { mode, environment, joiningBefore } = this.#context;
    const now = environment.now();
    const before = mode === undefined ? 0 : joiningBefore();
    if (before > 0) this.#staggerEndsAtMs ??= now + STAGGER_MS * before;
    else if (this.#staggerEndsAtMs !== undefined) this.#heardAtMs ??= now + PROPAGATION_MS;
    return (before > 0 ? this.#staggerEndsAtMs : this.#heardAtMs) ?? now;
  }

  #checkCanAnnounce(what: string): void {
    if (this.#context.canAnnounce) return;
    const message = `failureDetection "immediate" speaks the legacy protocol, which cannot announce ${what}: remove that option`;
    throw new GossipError("INVALID_OPTION", message);
  }

  #announceChanges(): void {
    const text = JSON.stringify(this.#entries);
    if (this.#isOver || text === this.#written) return;
    this.#written = text;
    this.#context.onChanged();
    this.#waits.checkSoon();
  }

  #whyNot(): string {
    const { join, whyNotJoined } = this.#context;
    const reason = whyNotJoined();
    if (reason !== undefined)
      return join.isSeeking ? `${reason}. It waits for ${join.waitsFor}` : reason;
    if (!this.#hasAgreed)
      return `it waits for ${join.waitsFor ?? "its turn among the joining members"}`;
    if (this.#cordonReason !== undefined) return "it is cordoned";
    if (this.#healthFault !== undefined) return `it does not serve: ${this.#healthFault}`;
    return "its application has not called setReady()";
  }
}

/**
 * Truncates the reason text of a cordon or a failed health check. If the cut splits a surrogate pair, the remaining
 * half is replaced with U+FFFD, because other members would otherwise receive a different string.
 */
function shortened(reason: string): string {
  return reason.slice(0, MAX_REASON_LENGTH).toWellFormed();
}
