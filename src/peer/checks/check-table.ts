// The checks of a production set-up: the condition of each check, its risk and its remedy.

/** A store that this peer holds. */
export interface HeldStore {
  readonly name: string;
  readonly hasKeys: boolean;
  readonly hasOtherHolder: boolean;
  readonly hasBacking: boolean;
  readonly isEvicting: boolean;
}

/** What the checks know about a peer and its process at one moment. */
export interface SetupFacts {
  readonly isOnLoopback: boolean;
  readonly isEncrypted: boolean;
  readonly hasSeeds: boolean;
  readonly hasDataDir: boolean;
  readonly isAlone: boolean;
  readonly hasMetMember: boolean;
  readonly isSigtermUnhandled: boolean;
  /** The name of process 1, if it is a package manager or a shell that has started this process. */
  readonly launcher: string | undefined;
  /** The name of the program of `gossip run`, if it is a package manager or a shell. */
  readonly programLauncher?: string | undefined;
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
  *"no-keys"({ isOnLoopback, isEncrypted }) {
    if (isOnLoopback || isEncrypted) return;
    yield {
      problem:
        "this peer listens beyond loopback with neither keys nor certificates, so anyone who reaches its port can join, and read and change the stores",
      remedy:
        'set GOSSIP_KEYS at all members to the same output of "gossip keys generate", or use certificates',
    };
  },

  *"no-seeds"({ hasSeeds, hasDataDir, isOnLoopback, hasMetMember }) {
    if (hasSeeds || hasDataDir) return;
    if (isOnLoopback) {
      yield {
        problem:
          "this peer runs in production on loopback, with neither seeds nor a dataDir, so it shares nothing with replicas on other machines or in other containers, and a restart of all its processes empties the stores",
        remedy: "set GOSSIP_LISTEN and GOSSIP_SEEDS, or GOSSIP_DATA_DIR for a single process",
      };
    } else if (!hasMetMember) {
      yield {
        toleratedMs: 10_000,
        problem:
          "this peer is alone, with neither seeds nor a dataDir, so each replica is a cluster of its own, and a restart empties its stores",
        remedy:
          "set GOSSIP_SEEDS to the replicas' DNS name or addresses, or GOSSIP_DATA_DIR for a single process",
      };
    }
  },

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

  *"no-shutdown"({ stores, isSigtermUnhandled }) {
    if (stores.length === 0 || !isSigtermUnhandled) return;
    yield {
      toleratedMs: 60_000,
      problem:
        "this peer holds a store, and nothing listens for SIGTERM, so a deploy ends it without a hand-over and can lose keys",
      remedy: "call shutDownOnSignal(peer), from gossip/http",
    };
  },

  *"lost-signal"({ launcher, programLauncher }) {
    if (programLauncher !== undefined) {
      yield {
        subject: "program",
        // A start script may prepare something before it replaces itself with exec.
        toleratedMs: 10_000,
        problem: `the program of gossip run is ${programLauncher}, which may not pass SIGTERM on, so a deploy can cut the application's running requests`,
        remedy:
          "name the application itself, as in gossip run -- node server.js, or start it with exec in a shell script",
      };
    }
    if (launcher === undefined) return;
    yield {
      problem: `process 1 is ${launcher}, which may not pass SIGTERM on, so a deploy can kill this peer without a hand-over and lose keys`,
      remedy:
        'start node directly, as in CMD ["node", "server.js"], or with exec in a shell script',
    };
  },
};

/** The second case of `lost-signal`. Only `shutDownOnSignal` can detect it, and does so for any peer. */
export const LOST_INTERRUPT: FailedCheck = {
  check: "lost-signal",
  subject: "SIGINT",
  problem:
    "PM2 stops this process with SIGINT, and another listener for that signal disables the default of shutDownOnSignal, so a reload skips the hand-over and can lose keys",
  remedy: 'pass signals: ["SIGTERM", "SIGINT"] to shutDownOnSignal',
};

// Only `gossip doctor` and `gossip check` run the next three checks. A peer never logs warnings for them.
export const SHARED_MACHINE = "shared-machine";
export const ONE_MACHINE = "one-machine";
export const NO_GRACE_PERIOD = "no-grace-period";

export const CHECK_NAMES: readonly string[] = [
  ...Object.keys(CHECKS),
  SHARED_MACHINE,
  ONE_MACHINE,
  NO_GRACE_PERIOD,
];

export function failedChecks(facts: SetupFacts): FailedCheck[] {
  return Object.entries(CHECKS).flatMap(([check, mistakesIn]) =>
    Array.from(mistakesIn(facts), (mistake) => ({ check, ...mistake })),
  );
}
