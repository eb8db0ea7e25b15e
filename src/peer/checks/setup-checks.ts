// Runs the checks of the set-up on a running peer, and warns once of each mistake. It changes nothing about the peer.

import { warnOnce } from "../../base/logger.js";
import { printable } from "../../base/printable-text.js";
import { machineId } from "../../base/system/machine-id.js";
import type { Clock } from "../../base/time/clock.js";
import { waitInSteps } from "../../base/time/timeouts.js";
import { type FeatureSet, factsOf } from "../../mesh/feature.js";
import type { ResolvedOptions } from "../options/options.js";
import type { CheckSettings } from "./check-settings.js";
import { CHECK_NAMES, type FailedCheck, failedChecks, type SetupFacts } from "./check-table.js";
import { findLauncher } from "./launcher.js";

/** The checks run once in each period, and the duration of a mistake is counted in periods. */
const PERIOD_MS = 1_000;
const MAX_REPORTED = 100;

/** What a member tells `gossip doctor` about its set-up. */
export interface SetupReport {
  readonly isChecked: boolean;
  readonly isAgent: boolean;
  /**
   * The checks that fail now, including those of which the member has not warned yet. Otherwise a pipeline that runs
   * `gossip doctor --strict` right after a deploy would pass.
   */
  readonly failedChecks: readonly Pick<FailedCheck, "check" | "problem" | "remedy">[];
  readonly machineId?: string | undefined;
  /** The id of the member's arbiter. */
  readonly arbiter?: string | undefined;
  readonly hasSeeds: boolean;
  readonly hasGoneAlone: boolean;
  readonly hasDataDir: boolean;
  readonly backedStores: readonly string[];
  /** Whether `successorWaitMs` is 0. */
  readonly skipsSuccessorWait?: boolean | undefined;
  readonly ignoredChecks: readonly string[];
  /** The stores that the member has opened with `hold: false`. */
  readonly calledStores: readonly string[];
}

interface Checked {
  readonly setup: {
    readonly options: ResolvedOptions;
    readonly environment: Clock;
    readonly checks?: CheckSettings | undefined;
  };
  readonly members: { readonly others: "none" | "present" | "failed" | "left" };
  readonly join: { readonly hasGoneAlone: boolean };
  readonly hasSeeds: boolean;
  readonly features: FeatureSet;
  readonly shutdown: AbortSignal;
}

export class SetupChecks {
  /** The names of the stores whose lost keys an adapter reloads from a backing store. */
  readonly backedStores = new Set<string>();
  /** An agent runs no checks, and the doctor expects none of it. */
  isAgent = false;
  readonly #peer: Checked;
  readonly #warned = new Set<string>();
  /** How long each current mistake has lasted. */
  #lastedMs = new Map<string, number>();
  #launcher: string | undefined;
  #cancel: (() => void) | undefined;

  constructor(peer: Checked) {
    this.#peer = peer;
  }

  get #isEnabled(): boolean {
    return this.#peer.setup.checks?.isEnabled === true;
  }

  begin(): void {
    if (!this.#isEnabled) return;
    this.#launcher = findLauncher();
    if (!this.#peer.setup.checks?.isQuiet) this.#check();
  }

  /** Repeats the checks from now on. Their results change only at a peer that holds something. */
  onFirstShare(): void {
    if (!this.#isEnabled || this.#peer.setup.checks?.isQuiet) return;
    this.#cancel = waitInSteps(this.#peer.setup.environment, PERIOD_MS, () => {
      this.#check();
      return true;
    });
  }

  stop(): void {
    this.#cancel?.();
  }

  report(): SetupReport {
    const { hasSeeds, hasDataDir } = this.#facts();
    const { arbiter, calledStores = [] } = factsOf(this.#peer.features);
    return {
      isChecked: this.#isEnabled,
      isAgent: this.isAgent,
      failedChecks: this.#failed().slice(0, MAX_REPORTED),
      machineId: machineId(),
      arbiter,
      hasSeeds,
      hasGoneAlone: this.#peer.join.hasGoneAlone,
      hasDataDir,
      backedStores: [...this.backedStores].slice(0, MAX_REPORTED),
      skipsSuccessorWait: this.#peer.setup.options.successorWaitMs === 0,
      ignoredChecks: CHECK_NAMES.filter((check) => this.#isIgnored(check)),
      calledStores: calledStores.slice(0, MAX_REPORTED),
    };
  }

  #failed(): FailedCheck[] {
    // Skip the checks during a shutdown, when a store is expected to lose holders.
    if (!this.#isEnabled || this.#peer.shutdown.aborted) return [];
    try {
      return failedChecks(this.#facts()).filter(({ check }) => !this.#isIgnored(check));
    } catch {
      // Reading the members throws if the thread of `detector: "worker"` has died, which stops the peer too.
      return [];
    }
  }

  #isIgnored(check: string): boolean {
    return this.#peer.setup.checks?.ignored.includes(check) ?? true;
  }

  #check(): void {
    const earlier = this.#lastedMs;
    this.#lastedMs = new Map();
    for (const failure of this.#failed()) {
      const lastedMs = earlier.get(kindOf(failure)) ?? 0;
      this.#lastedMs.set(kindOf(failure), lastedMs + PERIOD_MS);
      if (lastedMs >= (failure.toleratedMs ?? 0)) this.#warn(failure);
    }
  }

  #warn(failure: FailedCheck): void {
    if (this.#warned.has(kindOf(failure))) return;
    this.#warned.add(kindOf(failure));
    const { check, problem, remedy } = failure;
    const message = printable(`check ${check}: ${problem}: ${remedy}`);
    warnOnce(this.#peer.setup.options.logger, message);
  }

  #facts(): SetupFacts {
    const { setup, members, hasSeeds } = this.#peer;
    const { options } = setup;
    const { others } = members;
    return {
      hasSeeds,
      hasDataDir: options.dataDir !== undefined,
      isAlone: others !== "present",
      launcher: this.#launcher,
      stores: factsOf(this.#peer.features).heldStores ?? [],
    };
  }
}

function kindOf({ check, subject = "" }: FailedCheck): string {
  return `${check} ${subject}`;
}
