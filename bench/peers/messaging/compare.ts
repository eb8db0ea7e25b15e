// Messages and questions to everyone on real sockets: this package beside serf and Redis, in turns.

import { fork, start } from "../../../test/support/child.js";
import { Namespace } from "../../support/namespace.js";
import { hasCommand } from "../contenders.js";
import { summaryOf, summaryText } from "../figures.js";
import type { TextTable } from "../tables.js";
import { FIRST_PORT } from "./bus.js";

const WORKER = new URL("worker.ts", import.meta.url);
/** Each with the program that it needs. */
const CONTENDERS = { gossip: "node", serf: "serf", redis: "redis-server" } as const;
const TITLES = {
  allMs: "1 KiB seen by all, median, ms",
  p99Ms: "1 KiB, p99 of the deliveries, ms",
  lossyP99Ms: "the same at 25 % loss, ms",
  lossyPercent: "delivered at 25 % loss, %",
  askMs: "100 B asked of all and answered by all, median, ms",
  burstPerS: "10,000 of 100 B at once: seen by all, a second",
  burstPercent: "of these deliveries made, %",
} as const;

/** What a worker prints; null is what did not happen in time. */
export type MessagingFigures = {
  readonly [Name in keyof typeof TITLES]?: number | null | undefined;
};

/** Measures each contender that is installed. It needs root and `nft`: each cluster has a namespace, some with loss. */
export async function compareMessaging(members: number, runs: number): Promise<TextTable> {
  const found = new Map<string, MessagingFigures[]>();
  for (const [name, program] of Object.entries(CONTENDERS)) {
    if (hasCommand(program)) found.set(name, []);
    else console.log(`Without ${name}: it needs apt-get install ${program}`);
  }
  for (let run = 0; run < runs; run += 1) {
    for (const [name, all] of found) {
      const figures = {
        ...(await measure(name, members, "clean")),
        ...(await measure(name, members, "lossy")),
      };
      console.log(`${name}: ${JSON.stringify(figures)}`);
      all.push(figures);
    }
  }
  const rows = (Object.keys(TITLES) as (keyof typeof TITLES)[]).map((key) => [
    TITLES[key],
    ...Array.from(found.values(), (all) =>
      summaryText(summaryOf(all.map((figures) => figures[key] ?? undefined))),
    ),
  ]);
  return {
    title: `Messages among ${members}`,
    head: [`${members} members`, ...found.keys()],
    rows,
  };
}

async function measure(
  name: string,
  members: number,
  mode: "clean" | "lossy",
): Promise<MessagingFigures> {
  const place = new Namespace();
  const worker = fork(WORKER, [name, `${members}`, mode], { namespace: place.name });
  let line = await worker.lines.next();
  // An empty line asks for the loss to begin.
  if (line === "") {
    await beginLoss(place);
    worker.write("\n");
    line = await worker.lines.next();
  }
  await worker.ended;
  place.remove();
  return JSON.parse(line);
}

/** Of the packets between members, or between clients and server, each way. */
async function beginLoss(place: Namespace): Promise<void> {
  const ports = `${FIRST_PORT}-${FIRST_PORT + 999}`;
  const drop = "numgen random mod 100 < 25 drop";
  const commands = [
    "add table ip loss",
    "add chain ip loss in { type filter hook input priority 0; }",
    `add rule ip loss in th dport ${ports} ${drop}`,
    `add rule ip loss in th dport != ${ports} th sport ${ports} ${drop}`,
  ];
  const { code } = await start("nft", [commands.join("; ")], { namespace: place.name }).ended;
  if (code !== 0) throw new Error("the loss could not begin: apt-get install nftables");
}
