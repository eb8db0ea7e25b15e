// Whether this peer takes work: its phase and its health, as it tells them to all others.

import { GossipError } from "../../core/base/errors.js";
import type { PeerInfo } from "../../core/base/record.js";
import {
  availabilityEntries,
  type MemberPhase,
  type OwnsKeys,
  ownerEntries,
} from "../../core/membership/availability.js";
import { WakeUp, type WakeUpEnvironment } from "../engine/wake-up-timer.js";
import { knownOptions } from "../options/call-options.js";
import type { CordonFile } from "../storage/cordon-file.js";
import { type WaitOptions, Waits } from "../waits.js";
import { HealthCheck, type HealthCheckOptions } from "./application-check.js";

/** When a peer becomes ready; see {@link PeerOptions.ready}. */
export type ReadyMode = "auto" | "manual";

/** Options of {@link Peer.cordon}. */
export interface CordonOptions {
  /** Whether the next process with this `dataDir` takes work again. Default false. */
  readonly untilRestart?: boolean | undefined;
}

/** What readiness works on. */
export interface ReadinessContext {
  readonly environment: WakeUpEnvironment;
  readonly mode: ReadyMode | undefined;
  readonly ownsKeys: OwnsKeys;
  readonly ownerId: string | undefined;
  /** The application's own check. */
  readonly health: HealthCheckOptions | undefined;
  /** Whether phase and health can be announced. The legacy protocol has no fields for them. */
  readonly isTelling: boolean;
  /** Whether it is to take no work from the start, and where that is kept for the next one. */
  readonly cordonFile: CordonFile | undefined;
  /** Why this peer is not part of a cluster; undefined where it is. */
  whyNotJoined(): string | undefined;
  /** Why seeds did not answer; empty where all did. */
  seedFaults(): string;
  /** How many exchanges have ended with two equal lists; undefined where nobody is there to compare with. */
  agreements(): number | undefined;
  /** How many members are joining whose address comes before that of this one. */
  joiningBefore(): number;
  /** What is to be said of this peer has changed. */
  onChanged(): void;
  /** From now on this peer names owners. */
  onAgreed(): void;
}

/** Until it is ready, a peer looks so often whether it agrees with the others. */
const LOOK_PERIOD_MS = 20;
/**
 * Each that becomes ready moves keys, and members differ on those until all have heard of it: where many join at once
 * they take turns by their addresses. For each one before it that does not become ready a peer waits so long.
 */
const TURN_MS = 100;
/** What of a reason is told to all. */
const MAX_REASON_LENGTH = 200;

/** The readiness of one peer. */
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
  #isAgreementNeeded = false;
  /** When a member was listed last, so many exchanges had ended with two equal lists. */
  #agreementsBefore = 0;
  /** When it waits no longer for those before it; undefined where there were none. */
  #turnAtMs: number | undefined;
  /** Nobody was before it at the latest look. */
  #isNext = false;
  #written = "{}";
  readonly #nextLook: WakeUp;
  readonly #healthCheck: HealthCheck | undefined;
  #isOver = false;

  constructor(context: ReadinessContext) {
    this.#context = context;
    this.#ownsKeys = context.ownsKeys;
    this.#waits = new Waits(context.environment);
    this.#nextLook = new WakeUp(context.environment, () => this.#look());
    this.#isApplicationReady = context.mode !== "manual";
    const reason = context.cordonFile?.reason;
    this.#cordonReason = reason && shortened(reason);
    const { health, environment } = context;
    if (health === undefined) return;
    this.#healthFault = "its health was not checked yet";
    this.#healthCheck = new HealthCheck(health, environment, (fault) => this.onChecked(fault));
  }

  /** What the application wrote, with what the peer says of itself beside: nothing where it takes work. */
  addedTo(info: PeerInfo): PeerInfo {
    const entries = this.#entries;
    if (!this.#context.isTelling || Object.keys(entries).length === 0) return info;
    return { ...info, metadata: { ...info.metadata, ...entries } };
  }

  /** Whether it is to agree with the others first, and does not yet. */
  get isJoining(): boolean {
    return this.#context.mode !== undefined && !this.#hasAgreed;
  }

  /** Whether its member list has been complete once. */
  get hasAgreed(): boolean {
    return this.#hasAgreed;
  }

  get isTakingWork(): boolean {
    return this.#phase === "ready" && this.#healthFault === undefined;
  }

  /** Looks for agreement also without the option `ready`, and calls `onAgreed` then. */
  needAgreement(): void {
    this.#isAgreementNeeded = true;
    this.#look();
  }

  begin(): void {
    this.#written = JSON.stringify(this.#entries);
    if (this.#context.mode !== undefined) this.#look();
    this.#healthCheck?.begin();
  }

  /** The application is ready too. */
  setReady(): void {
    this.#isApplicationReady = true;
    this.#tell();
  }

  /** A peer with a handler does more than look. */
  onHandlerAdded(): void {
    if (this.#ownsKeys !== "auto") return;
    this.#ownsKeys = "always";
    this.#tell();
  }

  cordon(reason: string, options: CordonOptions): void {
    const { untilRestart = false } = knownOptions(options, ["untilRestart"]);
    this.#checkIsTelling("that a peer is cordoned");
    this.#cordonReason = shortened(reason);
    if (!untilRestart) this.#context.cordonFile?.write(this.#cordonReason);
    this.#tell();
  }

  uncordon(): void {
    this.#cordonReason = undefined;
    this.#context.cordonFile?.write(undefined);
    this.#tell();
  }

  /** A list that grows is not whole yet. */
  onMemberJoined(): void {
    if (!this.#hasAgreed) this.#agreementsBefore = this.#context.agreements() ?? 0;
  }

  /** Resolves once this peer is part of its cluster, agrees with the others, and takes work. */
  ready(options: WaitOptions): Promise<void> {
    const isReached = (): boolean => {
      const isReady = this.#agrees() && this.#phase === "ready";
      const { whyNotJoined } = this.#context;
      return isReady && this.#healthFault === undefined && whyNotJoined() === undefined;
    };
    const ready = this.#waits.until(isReached, options, () => this.#whyNot());
    this.#look();
    return ready;
  }

  /** To be called when anything happens: a look, or a check, may have been lost. */
  checkWake(): void {
    this.#nextLook.check();
    this.#healthCheck?.checkWake();
  }

  stop(): void {
    this.#isOver = true;
    this.#nextLook.cancel();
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
    if (this.#cordonReason !== undefined) return "cordoned";
    if (this.#context.mode === undefined) return "ready";
    return this.#hasAgreed && this.#isApplicationReady ? "ready" : "joining";
  }

  /** What this peer reports of the members that it calls travels beside its own phase and health. */
  setReports(entries: Readonly<Record<string, string>>): void {
    if (!this.#context.isTelling) return;
    this.#reports = entries;
    this.#tell();
  }

  /** What the application found itself. */
  setHealth(fault: string | undefined): void {
    this.#checkIsTelling("how a peer is");
    this.onChecked(fault);
  }

  /**
   * What a check of the application found; undefined where all is well. The first reason stands until then, since each
   * change goes to everyone.
   */
  onChecked(fault: string | undefined): void {
    const isKnown = this.#healthFault !== undefined && this.#hasChecked;
    this.#hasChecked = true;
    if (fault !== undefined && isKnown) return;
    this.#healthFault = fault === undefined ? undefined : shortened(fault);
    this.#tell();
    this.#waits.look();
  }

  /** Once two lists were equal after ours had grown, it is whole: from then on it stays so. */
  #agrees(): boolean {
    if (this.#hasAgreed) return true;
    if (this.#context.whyNotJoined() !== undefined) return false;
    const agreements = this.#context.agreements();
    const isWhole = agreements === undefined || agreements > this.#agreementsBefore;
    if (!isWhole || !this.#hasTurn()) return false;
    this.#hasAgreed = true;
    this.#tell();
    this.#context.onAgreed();
    return true;
  }

  #hasTurn(): boolean {
    if (this.#context.mode === undefined) return true;
    const { now } = this.#context.environment;
    const before = this.#context.joiningBefore();
    if (before > 0) {
      this.#turnAtMs ??= now() + TURN_MS * before;
      return now() >= this.#turnAtMs;
    }
    // By the next look all others have heard of the one before it, too.
    const isHeard = this.#isNext || this.#turnAtMs === undefined;
    this.#isNext = true;
    return isHeard;
  }

  #checkIsTelling(what: string): void {
    if (this.#context.isTelling) return;
    const message = `failureDetection "immediate" speaks the legacy protocol, which cannot announce ${what}: leave it out`;
    throw new GossipError("INVALID_OPTION", message);
  }

  /** Looks again in a while, as long as there is something to wait for. */
  #look(): void {
    this.#nextLook.cancel();
    if (this.#isOver) return;
    this.#agrees();
    this.#waits.look();
    const isAwaited = this.isJoining || (this.#isAgreementNeeded && !this.#hasAgreed);
    if (this.#waits.size === 0 && !isAwaited) return;
    this.#nextLook.set(this.#context.environment.now() + LOOK_PERIOD_MS);
  }

  #tell(): void {
    const text = JSON.stringify(this.#entries);
    if (this.#isOver || text === this.#written) return;
    this.#written = text;
    this.#context.onChanged();
  }

  #whyNot(): string {
    const reason = this.#context.whyNotJoined();
    if (reason !== undefined) {
      const seedFaults = this.#context.seedFaults();
      return seedFaults === "" ? reason : `${reason} (${seedFaults})`;
    }
    if (!this.#hasAgreed) return "its list does not agree with that of another member yet";
    if (this.#cordonReason !== undefined) return "it is cordoned";
    if (this.#healthFault !== undefined) return `it does not serve: ${this.#healthFault}`;
    return "its application has not called setReady()";
  }
}

/** Half of a character at the end would be another text for each who reads it. */
function shortened(reason: string): string {
  return reason.slice(0, MAX_REASON_LENGTH).toWellFormed();
}
