// The function calls of one lone call, summed over a caller and two holders on real sockets.
// V8 counts them. A busy machine adds some, because more timers fire during each call.
//   --contender gossip   also revisions, or folders with a build, separated by commas
//   --only get,increment,request
//   --count 500          calls of each kind
//   --list               prints the count of each function

import { parseArgs } from "node:util";
import { callAll, ProcessCluster } from "../test/support/process-cluster.js";
import type { FunctionCount } from "./calls/member.js";
import { checkoutOf } from "./support/builds.js";
import { type Figures, printColumns, printTable } from "./support/report.js";

const WARM_UP_CALLS = 200;
const LEAST_LISTED = 0.2;

const { values: flags } = parseArgs({
  options: {
    contender: { type: "string", default: "gossip" },
    only: { type: "string", default: "get,increment,request" },
    count: { type: "string", default: "500" },
    list: { type: "boolean", default: false },
  },
});
const count = Number(flags.count);

function printList(title: string, counts: readonly FunctionCount[]): void {
  const sums = new Map<string, number>();
  for (const { file, name, calls } of counts) {
    const place = `${file} ${name}`;
    sums.set(place, (sums.get(place) ?? 0) + calls / count);
  }
  const listed = [...sums].filter(([, calls]) => calls >= LEAST_LISTED).sort();
  printTable(
    [title, "calls"],
    listed.map(([place, calls]) => [place, calls.toFixed(1)]),
  );
}

async function measure(contender: string): Promise<Figures> {
  const checkout = await checkoutOf(contender);
  await using cluster = new ProcessCluster(new URL("calls/member.ts", import.meta.url), [checkout]);
  const members = cluster.fork(3);
  const caller = members[2];
  for (const member of members) await cluster.join(member, member !== caller);
  await caller.call("fill", WARM_UP_CALLS + count);
  const figures: Record<string, number> = {};
  for (const kind of flags.only.split(",")) {
    await caller.call("run", kind, count, WARM_UP_CALLS);
    await callAll(members, "counts");
    await caller.call("run", kind, 0, count);
    const counts = (await callAll<FunctionCount[]>(members, "counts")).flat();
    const callsIn = (prefix: string): number =>
      counts.reduce((sum, { file, calls }) => sum + (file.startsWith(prefix) ? calls : 0), 0);
    figures[kind] = callsIn("") / count;
    figures[`${kind}, in Gossip`] = callsIn("src/") / count;
    figures[`${kind}, in its store`] = callsIn("src/store/") / count;
    if (flags.list) printList(`${contender}: ${kind}`, counts);
  }
  return figures;
}

const columns: Record<string, Figures> = {};
for (const contender of flags.contender.split(",")) columns[contender] = await measure(contender);
printColumns(columns);
