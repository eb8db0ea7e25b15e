// The checks of a production set-up: the condition of each check, its risk and its remedy.

import type { HeldStore } from "../../mesh/feature.js";

/** What the checks know about a peer and its process at one moment. */
export interface SetupFacts {
  readonly hasSeeds: boolean;
  readonly hasDataDir: boolean;
  readonly isAlone: boolean;
  /** The name of process 1, if it is a package manager or a shell that has started this process. */
  readonly launcher: string | undefined;
  readonly stores: readonly HeldStore[];
}

interface Mistake {
  /** Distinguishes several mistakes that one check finds. */
  readonly subject?: string;
  /** How long the mistake must last before the peer warns, because a correct start also passes through this state. */
  readonly toleratedMs?: number;
  readonly problem: string;
  readonly remedy: string;
}

export interface FailedCheck extends Mistake {
  readonly check: string;
}

const CHECKS: Record<string, (facts: SetupFacts) => Iterable<Mistake>> = {
  *"no-backup"({ stores, hasDataDir, isAlone }) {
    if (hasDataDir) return;
    for (const { name, hasKeys, hasOtherHolder, hasBacking, isEvicting } of stores) {
      if (!hasKeys || hasOtherHolder || hasBacking || isEvicting) continue;
      yield {
        subject: name,
        toleratedMs: 60_000,
        problem: `this peer is the only holder of the store "${name}", which has no backup, so one crash loses its keys`,
        remedy: isAlone
          ? "run a second replica that joins this one, or set GOSSIP_DATA_DIR"
          : "open the store at the start of every replica, and not at its first request",
      };
    }
  },

  *"lost-signal"({ launcher }) {
    if (launcher === undefined) return;
    yield {
      problem: `process 1 is ${launcher}, which may not pass SIGTERM on, so a deploy can kill this peer without a hand-over and lose keys`,
      remedy:
        'start node directly, as in CMD ["node", "server.js"], or with exec in a shell script',
    };
  },
};

// These two checks refuse the start.
export const NO_KEYS = "no-keys";
export const NO_SEEDS = "no-seeds";

// Only `gossip doctor` and `gossip check` run the next two checks. A peer never logs warnings for them.
export const ONE_MACHINE = "one-machine";
export const NO_SUCCESSOR_WAIT = "no-successor-wait";

export const CHECK_NAMES: readonly string[] = [
  NO_KEYS,
  NO_SEEDS,
  ...Object.keys(CHECKS),
  ONE_MACHINE,
  NO_SUCCESSOR_WAIT,
];

export function failedChecks(facts: SetupFacts): FailedCheck[] {
  return Object.entries(CHECKS).flatMap(([check, mistakesIn]) =>
    Array.from(mistakesIn(facts), (mistake) => ({ check, ...mistake })),
  );
}
