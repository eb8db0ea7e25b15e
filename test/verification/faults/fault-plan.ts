// A plan of random faults, drawn from a seed before the run. A failing run can then be repeated with faults left out,
// until only the relevant faults remain. Each run draws from a random subset of the fault kinds (swarm testing), so
// that rare kinds occur together often enough.

import { type Random, randomIndex } from "../../../src/base/core/random.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import { stalledMachine } from "./crowded-machines.js";
import type { FaultKindSpec, PlannedFault, Stage } from "./fault.js";
import { hostileFault } from "./hostile-fault.js";
import { LONG_FAULTS } from "./long-faults.js";
import { NETWORK_FAULTS } from "./network-faults.js";
import { OPERATOR_ACTS } from "./operator-acts.js";
import { PROCESS_FAULTS } from "./process-faults.js";

export type { PlannedFault, Stage } from "./fault.js";

/** The kinds of fault from which a random simulation draws its ordinary faults. */
const DRAWN = { ...PROCESS_FAULTS, ...NETWORK_FAULTS, ...OPERATOR_ACTS } as const;
/**
 * Every kind of planned fault, by name. `hostile-member` and `stalled-machine` are used only if the simulation's
 * `PlanShape` asks for them.
 */
const KINDS = {
  ...DRAWN,
  ...LONG_FAULTS,
  "hostile-member": hostileFault,
  "stalled-machine": stalledMachine,
} as const;

/** One of the kinds of planned faults. */
export type PlannedKind = keyof typeof KINDS;

const DRAWN_KINDS = Object.keys(DRAWN) as readonly PlannedKind[];
const LONG_KINDS = Object.keys(LONG_FAULTS) as readonly PlannedKind[];
/** All kinds of planned faults. */
export const PLANNED_KINDS = Object.keys(KINDS) as readonly PlannedKind[];

/**
 * Each simulation draws its faults from a random subset of the fault kinds. This is the probability that a given kind
 * is in that subset.
 */
const KIND_SHARE = 0.4;
/** The minimum number of faults in a run. */
const FEWEST = 2;
/** The number of ordinary faults in a simulation is `FEWEST` plus a random number below this value. */
const MORE = 12;
/** The fraction of simulations that get one long fault, which repeats or lasts until the end of the fault phase. */
const LONG_SHARE = 1 / 3;
/** The minimum duration of a fault. A very short run uses a hundredth of its length instead. */
const SHORTEST_MS = 200;

/** The properties of a run that determine its fault plan. */
export interface PlanShape {
  /** Every fault ends by this time. */
  readonly endMs: number;
  /** Whether the run includes a hostile member. */
  readonly hasLiar?: boolean | undefined;
  /** Whether the peers share machines. If so, the plan includes a stall of one machine. */
  readonly isCrowded?: boolean | undefined;
}

/** Draws a random fault plan. The same seed and shape always give the same plan. */
export function drawFaultPlan(
  seed: number,
  { endMs, hasLiar, isCrowded }: PlanShape,
): PlannedFault[] {
  const random = forkRandom(seed, "faults");
  const kinds = drawKinds(random);
  const count = FEWEST + randomIndex(MORE, random);
  const plan = Array.from({ length: count }, (_, number) => {
    return drawFault(number, kinds, endMs, random);
  });
  // Add the optional faults (hostile member, long fault, stalled machine) last, each with its own random generator.
  // Including one of them then does not change the plan's other faults.
  if (hasLiar === true) {
    plan.push(drawFault(plan.length, ["hostile-member"], endMs, forkRandom(seed, "liar")));
  }
  const long = forkRandom(seed, "long fault");
  if (long() < LONG_SHARE) {
    const fault = drawFault(plan.length, LONG_KINDS, endMs, long);
    const atMs = Math.floor(fault.atMs / 4);
    plan.push({ ...fault, atMs, durationMs: endMs - atMs });
  }
  if (isCrowded === true) {
    plan.push(drawFault(plan.length, ["stalled-machine"], endMs, forkRandom(seed, "machine")));
  }
  return plan;
}

/** Schedules a plan's faults in a simulation. `onFired` is called for each one that happens. */
export function applyFaultPlan(
  stage: Stage,
  plan: readonly PlannedFault[],
  onFired: (kind: PlannedKind) => void,
): void {
  for (const fault of plan) {
    stage.sim.after(fault.atMs, () => {
      const kind = fault.kind as PlannedKind;
      const spec: FaultKindSpec = KINDS[kind];
      if (spec.fire(stage, fault)) onFired(kind);
    });
  }
}

/** Draws the random subset of fault kinds for one run. It has at least two entries. */
function drawKinds(random: Random): PlannedKind[] {
  const drawn = DRAWN_KINDS.filter(() => random() < KIND_SHARE);
  while (drawn.length < FEWEST) {
    const kind = DRAWN_KINDS[randomIndex(DRAWN_KINDS.length, random)];
    if (kind !== undefined) drawn.push(kind);
  }
  return drawn;
}

function drawFault(
  number: number,
  kinds: readonly PlannedKind[],
  endMs: number,
  random: Random,
): PlannedFault {
  const kind = drawKind(kinds, random);
  const shortestMs = Math.min(SHORTEST_MS, endMs / 100);
  const durationMs = Math.floor(shortestMs + random() * random() * 0.4 * endMs);
  const atMs = Math.floor(random() * (endMs - durationMs));
  return { number, kind, atMs, durationMs, place: random(), reach: random(), strength: random() };
}

function drawKind(kinds: readonly PlannedKind[], random: Random): PlannedKind {
  const total = kinds.reduce((sum, kind) => sum + KINDS[kind].weight, 0);
  let left = random() * total;
  for (const kind of kinds) {
    left -= KINDS[kind].weight;
    if (left < 0) return kind;
  }
  return kinds[0] ?? "update";
}
