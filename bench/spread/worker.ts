// Bundled by `bench/spread.ts` with the variants of the thresholds: puts loads on simulated clusters, and prints
// what they cost as JSON. Argument: how many variants there are.

import { USE_MUTANT, type UseMutant } from "../../scripts/mutants/bundle.js";
import type { SimPeer } from "../../src/simulator/sim-peer.js";
import { Audience } from "../experiments/audience.js";
import { Budget } from "../experiments/budget.js";
import { quantile } from "../experiments/statistics.js";
import { type Cost, LOADS, type Load, PEERS, type Spread, STEADY } from "./loads.js";

const KEY = "latest";
const SETTLE_MS = 1_000;
const ENDLESS = new Budget(() => 0, 1);
const useVariant = (globalThis as unknown as Record<typeof USE_MUTANT, UseMutant>)[USE_MUTANT];

const byTable = await overTable(STEADY);
const byVariant: Cost[][] = [];
for (let variant = -1; variant < Number(process.argv[2]); variant += 1) {
  useVariant(variant);
  const costs: Cost[] = [];
  for (const load of LOADS) costs.push(await overTopic(load));
  byVariant.push(costs);
}
console.log(JSON.stringify({ byTable, byVariant } satisfies Spread));

async function overTopic(load: Load): Promise<Cost> {
  const audience = audienceOf(load);
  await drive(audience, load, (peer) => audience.publish(peer, load.bytes));
  return costOf(audience, load, audience.latenciesMs, audience.copies);
}

/** Each message is a new version of its publisher's entry in the table, which rumors and exchanges spread. */
async function overTable(load: Load): Promise<Cost> {
  const audience = audienceOf(load);
  const { sim } = audience.cluster;
  const latenciesMs: number[] = [];
  sim.observe({
    onMemberEvent: (_, event) => {
      if (event.type !== "member-updated") return;
      latenciesMs.push(sim.nowMs - Number(event.member.info.metadata?.[KEY]));
    },
  });
  await drive(audience, load, ({ peer }) => {
    peer.update({ metadata: { [KEY]: `${sim.nowMs}`.padEnd(load.bytes) } });
  });
  const copies =
    sumOf(audience, "rumorsReceived") / (load.publishers * load.messages * (PEERS - 1));
  return costOf(audience, load, latenciesMs, copies);
}

function audienceOf({ lossRate }: Load): Audience {
  return new Audience({ seed: 1, peers: PEERS, lossRate, budget: ENDLESS });
}

async function drive(audience: Audience, load: Load, send: (peer: SimPeer) => void): Promise<void> {
  const { cluster } = audience;
  const { publishers, messages, periodMs } = load;
  for (const [index, peer] of cluster.draw(publishers, "publishers").entries()) {
    for (let count = 0; count < messages; count += 1) {
      cluster.sim.after(periodMs * (count + index / publishers), () => send(peer));
    }
  }
  await audience.pass(messages * periodMs + SETTLE_MS);
}

function costOf(
  audience: Audience,
  load: Load,
  latenciesMs: readonly number[],
  copies: number,
): Cost {
  const messages = load.publishers * load.messages;
  const { perPeer } = audience.cluster.numbers("", true, {});
  return {
    p99Ms: quantile(latenciesMs, 0.99) ?? Number.NaN,
    copies,
    frames: perPeer.messages / messages,
    bytes: perPeer.bytes / messages,
    deliveredPercent: (100 * latenciesMs.length) / (messages * PEERS),
    differences: sumOf(audience, "differencesFound"),
  };
}

function sumOf({ cluster }: Audience, counter: "rumorsReceived" | "differencesFound"): number {
  return cluster.sim.peers.reduce((sum, { peer }) => sum + peer.stats()[counter], 0);
}
