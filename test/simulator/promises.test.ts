// The checkers of what is promised can fail: for each promise, cores that are broken in a way that only
// it forbids are caught under exactly its name, and the sound core passes the same scenarios.

import { afterEach, describe, expect, test, vi } from "vitest";
import type * as TimingModule from "../../src/base/core/native-timing.js";
import type * as CountersModule from "../../src/base/core/node-counters.js";
import type { PeerInfo } from "../../src/base/core/record.js";
import type { Timing } from "../../src/base/core/shared-timing.js";
import type * as CorrectionsModule from "../../src/legacy/core/dead-corrections.js";
import type * as DetectorModule from "../../src/membership/core/detection/detector.js";
import type * as ChecksModule from "../../src/membership/core/detection/reachability-checks.js";
import type * as SuspicionTimeModule from "../../src/membership/core/detection/suspicion-timeout.js";
import type * as HelloModule from "../../src/membership/core/links/hello-validation.js";
import type * as OverlayModule from "../../src/membership/core/overlay/neighbour-links.js";
import type * as RumorQueueModule from "../../src/membership/core/replication/rumor-queue.js";
import type * as RefutationModule from "../../src/membership/core/self/refutation.js";
import type * as BackoffModule from "../../src/membership/core/self/rejoin-backoff.js";
import type * as HistoryModule from "../../src/membership/core/table/history.js";
import type { MemberEvent } from "../../src/membership/core/table/member.js";
import type * as AnnouncerModule from "../../src/membership/core/table/member-events.js";
import { deadRecord, type MemberRecord } from "../../src/membership/core/table/member-record.js";
import type * as TableModule from "../../src/membership/core/table/membership-table.js";
import type * as OwnMemberModule from "../../src/membership/core/table/own-member.js";
import type * as WallClockModule from "../../src/membership/core/table/wall-clock.js";
import type * as EngineModule from "../../src/peer/engine/bridged-engine.js";
import type * as PeerModule from "../../src/peer/peer.js";
import { type Invariant, PROMISES } from "../../src/simulator/checkers/violation.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import type { SimulatorOptions } from "../../src/simulator/world/simulator-options.js";
import { after } from "../support/after-fact.js";
import {
  crashing,
  FEW_NEAR,
  hanging,
  islet,
  isOfSecond,
  leaving,
  oneClockAhead,
  PING_PERIOD_MS,
  PROBE_TIMEOUT_MS,
  restartingThenCrashing,
  resting,
  type Stage,
  stallingRepeatedly,
  standingStill,
  TWO_CLUSTERS,
  writing,
  wrongSeed,
} from "./promise-scenarios.js";

interface Broken {
  readonly invariant: Invariant;
  readonly how: string;
  /** The module of src/ that is replaced. */
  readonly module: string;
  /** Gives what of the module is replaced. */
  readonly replace: (sound: never) => object;
  readonly options?: Partial<SimulatorOptions>;
  readonly clusterOf?: (peer: SimPeer) => number;
  readonly scenario: (stage: Stage) => void;
}

/** What the promises hold, and the expiry of tombstones, which is checked where declarations are. */
const TRIED: readonly Invariant[] = [...PROMISES, "returns-by-itself"];

/** An announcer that tells what `emitAs` makes of each event. */
function announcing(emitAs: (event: MemberEvent) => readonly MemberEvent[]) {
  return ({ MemberEvents }: typeof AnnouncerModule) => ({
    MemberEvents: class extends MemberEvents {
      constructor(emit: (event: MemberEvent) => void) {
        super((event) => {
          for (const told of emitAs(event)) emit(told);
        });
      }
    },
  });
}

/** Timing in which that is otherwise. */
function timed(change: (timing: Timing) => Partial<TimingModule.NativeTiming>) {
  return ({ nativeTiming }: typeof TimingModule) => ({
    nativeTiming: (timing: Timing, probeTimeoutMs: number) => ({
      ...nativeTiming(timing, probeTimeoutMs),
      ...change(timing),
    }),
  });
}

const BESIDE_ORIGINALS: Partial<SimulatorOptions> = { peers: 4, originals: 2 };

const BROKEN: readonly Broken[] = [
  {
    invariant: "own-words",
    how: "keeps its old name when its application writes another",
    module: "membership/core/table/own-member",
    replace: ({ writeInfo }: typeof OwnMemberModule) => ({
      writeInfo: (own: MemberRecord, info: PeerInfo) => writeInfo(own, { ...info, name: own.name }),
    }),
    scenario: writing,
  },
  {
    invariant: "own-words",
    how: "keeps the keys that its application no longer writes",
    module: "membership/core/table/own-member",
    replace: ({ writeInfo }: typeof OwnMemberModule) => ({
      writeInfo: (own: MemberRecord, info: PeerInfo) => {
        const held = Array.from(own.metadata, ([key, { value }]) => [key, value] as const);
        const metadata = { ...Object.fromEntries(held), ...info.metadata };
        return writeInfo(own, { ...info, metadata });
      },
    }),
    scenario: writing,
  },
  {
    invariant: "event-stream",
    how: "does not tell of updates",
    module: "membership/core/table/member-events",
    replace: announcing((event) => (event.type === "member-updated" ? [] : [event])),
    scenario: writing,
  },
  {
    invariant: "event-stream",
    how: "tells joins twice",
    module: "membership/core/table/member-events",
    replace: announcing((event) => (event.type === "member-joined" ? [event, event] : [event])),
    scenario: writing,
  },
  {
    invariant: "event-stream",
    how: "tells that a suspicion is over of which it did not tell",
    module: "membership/core/table/member-events",
    replace: announcing((event) => (event.type === "member-suspected" ? [] : [event])),
    scenario: hanging,
  },
  {
    invariant: "leave-is-a-leave",
    how: "tells a goodbye as a failure",
    module: "membership/core/table/member-events",
    replace: announcing((event) => [
      event.type === "member-left"
        ? { type: "member-failed", member: event.member, reason: "it said goodbye" }
        : event,
    ]),
    scenario: leaving,
  },
  {
    invariant: "leave-is-a-leave",
    how: "holds of those that leave that they failed",
    module: "membership/core/table/membership-table",
    replace: ({ MembershipTable }: typeof TableModule) => ({
      MembershipTable: class extends MembershipTable {
        override merge(
          record: MemberRecord,
          reason?: string,
          isDoubted?: boolean,
        ): MemberRecord | undefined {
          const hasLeft = record.status === "left" && record.address !== this.own.address;
          return super.merge(hasLeft ? { ...record, status: "failed" } : record, reason, isDoubted);
        }
      },
    }),
    scenario: leaving,
  },
  {
    invariant: "promised-times",
    how: "leaves updates to its exchanges",
    module: "membership/core/replication/rumor-queue",
    replace: ({ RumorQueue }: typeof RumorQueueModule) => ({
      RumorQueue: class extends RumorQueue<MemberRecord> {
        override get flushAtMs(): undefined {
          return undefined;
        }
      },
    }),
    scenario: writing,
  },
  {
    invariant: "promised-times",
    how: "does not look at a member whose link broke",
    module: "membership/core/detection/reachability-checks",
    replace: ({ ReachabilityChecks }: typeof ChecksModule) => ({
      ReachabilityChecks: class extends ReachabilityChecks {
        override onLinkBroken(): void {}
      },
    }),
    scenario: crashing,
  },
  {
    invariant: "declared-by-most",
    how: "takes one watcher for most",
    module: "membership/core/detection/suspicion-timeout",
    replace: (_sound: typeof SuspicionTimeModule) => ({ confirmationsNeeded: () => 1 }),
    options: FEW_NEAR,
    scenario: crashing,
  },
  {
    invariant: "declared-by-most",
    how: "takes its own probe result for that of most",
    module: "membership/core/detection/detector",
    replace: ({ Detector }: typeof DetectorModule) => ({
      Detector: class extends Detector {
        constructor(context: DetectorModule.DetectorContext) {
          super(context);
          const { table, history, wallClock, rumorSender } = context;
          after(this, "probe-missed", ({ address }, now) => {
            const entry = table.live(address);
            if (entry?.isSuspected !== true) return;
            const reason = "it does not answer us";
            history.add(address, { type: "declared-failed", reason }, now);
            rumorSender.announce(
              deadRecord(entry.record, "failed", wallClock.expiry(now)),
              now,
              reason,
            );
          });
        }
      },
    }),
    options: { peers: 16 },
    scenario: islet,
  },
  {
    invariant: "returns-by-itself",
    how: "remembers who is dead until a minute of its own",
    module: "membership/core/table/wall-clock",
    replace: ({ WallClock }: typeof WallClockModule) => ({
      WallClock: class extends WallClock {
        override expiry(now: number): number {
          return super.expiry(now) + 1;
        }
      },
    }),
    scenario: crashing,
  },
  {
    invariant: "rest",
    how: "exchanges eight times as often as it was told",
    module: "base/core/native-timing",
    replace: timed(({ pingPeriodMs }) => ({ pingPeriodMs: pingPeriodMs / 8 })),
    scenario: resting,
  },
  {
    invariant: "rest",
    how: "dials a neighbour over and over",
    module: "membership/core/overlay/neighbour-links",
    replace: ({ NeighbourLinks }: typeof OverlayModule) => ({
      NeighbourLinks: class extends NeighbourLinks {
        constructor(context: OverlayModule.NeighbourLinksContext, startMs: number) {
          super(context, startMs);
          let openAtMs = 0;
          after(this, "settled", (_, now) => {
            const [neighbour] = context.table.neighbours();
            if (neighbour === undefined || now < openAtMs) return;
            openAtMs = now + 2 * PING_PERIOD_MS;
            context.control.open(neighbour, { type: "other" }, true, now);
          });
        }
      },
    }),
    scenario: resting,
  },
  {
    invariant: "rest",
    how: "suspects again and again who has just answered",
    module: "membership/core/detection/detector",
    replace: ({ Detector }: typeof DetectorModule) => ({
      Detector: class extends Detector {
        constructor(context: DetectorModule.DetectorContext) {
          super(context);
          const { "probe-answered": onAnswered, "probe-missed": onMissed } = this.facts;
          after(this, "probe-answered", (answered, now) => {
            onMissed?.({ type: "probe-missed", address: answered.address }, now);
            onAnswered?.(answered, now);
          });
        }
      },
    }),
    scenario: resting,
  },
  {
    invariant: "rest",
    how: "writes its own record anew in each period",
    module: "membership/core/self/refutation",
    replace: ({ Refutation }: typeof RefutationModule) => ({
      Refutation: class extends Refutation {
        readonly #sound: RefutationModule.RefutationContext;
        constructor(context: RefutationModule.RefutationContext) {
          super(context);
          this.#sound = context;
        }
        override onPeriod(now: number): void {
          super.onPeriod(now);
          const { own } = this.#sound.table;
          this.#sound.rumorSender.announce({ ...own, version: own.version + 1 }, now);
        }
      },
    }),
    scenario: resting,
  },
  {
    invariant: "truth",
    how: "counts no stalls",
    module: "base/core/node-counters",
    replace: ({ NodeCounters }: typeof CountersModule) => ({
      NodeCounters: class extends NodeCounters {
        constructor() {
          super();
          Object.defineProperty(this, "stalls", { get: () => 0, set: () => {} });
        }
      },
    }),
    scenario: standingStill,
  },
  {
    invariant: "truth",
    how: "remembers nothing that it could explain",
    module: "membership/core/table/history",
    replace: ({ History }: typeof HistoryModule) => ({
      History: class extends History {
        override of(): [] {
          return [];
        }
      },
    }),
    scenario: crashing,
  },
  {
    invariant: "truth",
    how: "says that it is not joined",
    module: "peer/peer",
    replace: ({ Peer }: typeof PeerModule) => {
      const { health } = Peer.prototype;
      Peer.prototype.health = function (): ReturnType<typeof health> {
        return { ...health.call(this), isJoined: false };
      };
      return { Peer };
    },
    scenario: writing,
  },
  {
    invariant: "truth",
    how: "counts one member more than it lists",
    module: "peer/engine/bridged-engine",
    replace: ({ BridgedEngine }: typeof EngineModule) => {
      const { stats } = BridgedEngine.prototype;
      BridgedEngine.prototype.stats = function (
        ...parameters: Parameters<typeof stats>
      ): ReturnType<typeof stats> {
        const told = stats.apply(this, parameters);
        return { ...told, liveMembers: told.liveMembers + 1 };
      };
      return { BridgedEngine };
    },
    scenario: writing,
  },
  {
    invariant: "recovery",
    how: "backs off after every failure, even a stall",
    module: "membership/core/self/rejoin-backoff",
    replace: ({ RejoinBackoff }: typeof BackoffModule) => ({
      RejoinBackoff: class extends RejoinBackoff {
        override hasFailedLately(): boolean {
          return true;
        }
        override begin(now: number): void {
          super.begin(now);
          this.confirm(now);
        }
      },
    }),
    scenario: stallingRepeatedly,
  },
  {
    invariant: "clock",
    how: "goes by the clock that is furthest ahead",
    module: "membership/core/table/wall-clock",
    replace: ({ WallClock }: typeof WallClockModule) => ({
      WallClock: class extends WallClock {
        override confirm(offsetsMs: readonly number[]): boolean {
          const furthestMs = Math.max(...offsetsMs);
          return furthestMs > this.wallMs(0) && super.compare([furthestMs], true);
        }
      },
    }),
    scenario: oneClockAhead,
  },
  {
    invariant: "one-cluster",
    how: "does not ask of which cluster another is",
    module: "membership/core/links/hello-validation",
    replace: ({ helloFault }: typeof HelloModule) => ({
      helloFault: (hello: Parameters<typeof helloFault>[0]) => helloFault(hello, hello.cluster),
    }),
    options: TWO_CLUSTERS,
    clusterOf: ({ index }) => (isOfSecond(index) ? 1 : 0),
    scenario: wrongSeed,
  },
  {
    invariant: "original-lists",
    how: "tells no original who is dead",
    module: "legacy/core/dead-corrections",
    replace: ({ DeadCorrections }: typeof CorrectionsModule) => ({
      DeadCorrections: class extends DeadCorrections {
        override of(): [] {
          return [];
        }
      },
    }),
    options: BESIDE_ORIGINALS,
    scenario: restartingThenCrashing,
  },
];

/** The scenario with whatever core is loaded now; the violations by name. */
async function violationsOf({ options, clusterOf, scenario }: Broken): Promise<string[]> {
  const { Simulator } = await import("../../src/simulator/world/simulator.js");
  const { CheckerSet } = await import("../../src/simulator/checkers/checker-set.js");
  const sim = new Simulator({
    seed: 1,
    peers: 8,
    ...options,
    options: { pingPeriodMs: PING_PERIOD_MS, probeTimeoutMs: PROBE_TIMEOUT_MS },
  });
  const checkers = new CheckerSet(sim, {
    pingPeriodMs: PING_PERIOD_MS,
    probeTimeoutMs: PROBE_TIMEOUT_MS,
    ...(clusterOf === undefined ? {} : { clusterOf }),
  });
  sim.observe(checkers);
  scenario({ sim, checkers });
  return checkers.violations.map(({ invariant, message }) => `${invariant}: ${message}`);
}

/** The name before the colon. */
function namesOf(violations: readonly string[]): Set<string> {
  return new Set(violations.map((violation) => violation.slice(0, violation.indexOf(":"))));
}

afterEach(() => {
  for (const { module } of BROKEN) vi.doUnmock(`../../src/${module}.js`);
  vi.resetModules();
});

describe.each(TRIED)("the checker of %s", (invariant) => {
  const broken = BROKEN.filter((one) => one.invariant === invariant);

  test("is tried on a broken core", () => {
    expect(broken).not.toEqual([]);
  });

  test.each(broken)("catches a core that $how", async (one) => {
    const path = `../../src/${one.module}.js`;
    vi.resetModules();
    const sound = await vi.importActual<object>(path);
    vi.doMock(path, () => ({ ...sound, ...one.replace(sound as never) }));
    const violations = await violationsOf(one);
    const names = namesOf(violations);
    // Peers that hold what they should not may never agree: that is what follows, not what is wrong.
    names.delete("agreement");
    expect(names, violations.slice(0, 5).join("\n")).toEqual(new Set([invariant]));
  });

  test.each(broken)("has nothing to say of the sound core where another $how", async (one) => {
    vi.resetModules();
    expect(await violationsOf(one)).toEqual([]);
  });
});
