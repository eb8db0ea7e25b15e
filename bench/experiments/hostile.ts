// One hostile member sends false protocol frames, with one kind of lie in each run. Measures the fraction of time for
// which honest members are missing from each other's lists, and whether they still see each other's updates and
// crashes.

import { forkRandom } from "../../src/simulator/world/random.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import { DECEIT_NAMES, type DeceitName, deceive } from "../../test/verification/faults/deceits.js";
import { HonestWatch } from "../../test/verification/faults/honest-watch.js";
import { HostileMember } from "../../test/verification/faults/hostile-member.js";
import type { Budget } from "./budget.js";
import { Cluster, type Waited } from "./cluster.js";
import type { Experiment, Row, RunNumbers } from "./experiment.js";
import { runCases } from "./ladder.js";

const SIZES = [8, 32, 128] as const;
const WARM_UP_MS = 5_000;
const LIES_MS = 20_000;
const LIES_EVERY_MS = 200;
const HEARD_WITHIN_MS = 20_000;
const NOTICED_WITHIN_MS = 60_000;

interface Result {
  readonly size: number;
  readonly deceit: DeceitName;
  readonly isFinished: boolean;
  readonly lostShare: number;
  readonly heard: Waited;
  readonly noticed: Waited;
  readonly numbers: RunNumbers;
}

export const hostile: Experiment = {
  name: "hostile",
  summary: "One member lies: how long do honest members miss each other?",
  anchor: "none published: SWIM, Lifeguard and Rapid assume members that fail, and none that lie",
  parameters: {
    peers: SIZES,
    "ways to lie, each in a run of its own": DECEIT_NAMES.length,
    "lies, ms": LIES_MS,
    "a lie every, ms": LIES_EVERY_MS,
  },
  budgetSeconds: 120,
  run({ seed, budget, onProgress }) {
    const cases = SIZES.flatMap((size) => DECEIT_NAMES.map((deceit) => ({ size, deceit })));
    const results = runCases(
      cases,
      budget,
      onProgress,
      ({ size, deceit }, share) => lie(size, deceit, seed, share),
      ({ size }) => size,
    );
    const series = DECEIT_NAMES.map((name) => ({
      name,
      points: results
        .filter(({ deceit, isFinished }) => deceit === name && isFinished)
        .map(({ size, lostShare }) => [size, 100 * lostShare] as const),
    }));
    return {
      rows: SIZES.flatMap((size) =>
        rowsOf(
          size,
          results.filter((result) => result.size === size),
        ),
      ),
      runs: results.map(({ numbers }) => numbers),
      charts: [
        {
          title: "Honest members missing from honest lists while one lies",
          x: { label: "peers", isLogarithmic: true },
          y: { label: "per cent of the time" },
          series: series.filter(({ points }) => points.length > 0),
        },
      ],
    };
  },
};

function lie(size: number, deceit: DeceitName, seed: number, budget: Budget): Result {
  const cluster = new Cluster({ seed, peers: size, start: "converged" });
  const { sim } = cluster;
  const wasQuiet = cluster.pass(WARM_UP_MS, budget);
  const [one, owner, crashing] = cluster.draw(3, "hostile");
  if (one === undefined || owner === undefined || crashing === undefined) {
    throw new Error("there are too few peers");
  }
  const honest = sim.peers.filter((peer) => peer !== one);
  cluster.startCounting();
  const watch = new HonestWatch(sim, honest);
  deceive(new HostileMember(sim, one), [deceit], LIES_EVERY_MS, forkRandom(seed, "deceits"));
  const isWatched = wasQuiet && cluster.pass(LIES_MS, budget);
  const { lostShare } = watch;
  watch.stop();
  const name = `${owner.name}, still heard`;
  owner.peer.updateInfo({ name });
  const hears = ({ peer }: SimPeer): boolean =>
    peer.members().get(owner.address)?.info.name === name;
  const heard = cluster.wait(() => honest.every(hears), { withinMs: HEARD_WITHIN_MS, budget });
  sim.crash(crashing);
  const rest = honest.filter((peer) => peer !== crashing);
  const sees = ({ peer }: SimPeer): boolean => !peer.members().has(crashing.address);
  const noticed = cluster.wait(() => rest.every(sees), { withinMs: NOTICED_WITHIN_MS, budget });
  const isFinished = isWatched && heard.cut !== "CPU time" && noticed.cut !== "CPU time";
  const timesMs = { update: timeOf(heard), detectAll: timeOf(noticed) };
  const numbers = cluster.numbers(`${size} peers, ${deceit}`, isFinished, timesMs);
  return { size, deceit, isFinished, lostShare, heard, noticed, numbers };
}

function timeOf({ isReached, tookMs }: Waited): number | undefined {
  return isReached ? tookMs : undefined;
}

/**
 * Builds the result rows for one cluster size. Each row shows the worst result over all kinds of lie, and names the
 * kind of lie that caused it.
 */
function rowsOf(size: number, results: readonly Result[]): Row[] {
  const unfinished = results.filter(({ isFinished }) => !isFinished).map(({ deceit }) => deceit);
  const finished = results.filter(({ isFinished }) => isFinished);
  const row = (
    what: string,
    unit: "share" | "ms",
    most: number,
    of: (result: Result) => number,
  ) => {
    const worst = finished.toSorted((a, b) => of(b) - of(a))[0];
    const isAll = unfinished.length === 0;
    const note = isAll ? "" : `; not finished within the budget: ${unfinished.join(", ")}`;
    return {
      what: `${size} peers, one lies: ${what}`,
      unit,
      goal: { atMost: most },
      ours: worst === undefined ? undefined : of(worst),
      note: `the worst of ${finished.length} ways, ${worst?.deceit ?? "none"}${note}`,
    };
  };
  return [
    row("honest members missing from honest lists", "share", 0.01, ({ lostShare }) => lostShare),
    row("an update of an honest member heard by all", "ms", 1_000, ({ heard }) => heard.tookMs),
    row("a crash of an honest member noticed by all", "ms", 2_000, ({ noticed }) => noticed.tookMs),
  ];
}
