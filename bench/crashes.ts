// Kills the processes of a store under load, and exits with 1 if a key is not linearizable. Needs faketime.
//   --only NAMES  some of restart, lost-disk, old-disk and bad-release
//   --rounds N    how often each incident happens
// About 25 times a second, it reads one of some 300 keys at a random member, and then makes a random call to that key.
// As often, all members call one of four keys at once.
//   restart: four members have a dataDir. In turn, all or two of them get kill -9. They start again at random moments
//     within 8 s, at new addresses.
//   lost-disk: the same, and one member returns with an empty directory.
//   old-disk: one of the four is killed. Half of the keys are deleted, and then 12,000 long keys, so that the first
//     deletes are forgotten. All clocks advance three days in six steps, and the member returns.
//   bad-release: without disks, two members join three older ones, and are killed together 1 to 60 s later.
// The members listen on loopback, from port 21000 on. The timeline goes to stderr.

import { execFileSync } from "node:child_process";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { callAll } from "../test/support/process-cluster.js";
import { Checker } from "./crashes/checker.js";
import { Cluster, type Member, note } from "./crashes/cluster.js";
import { newFolder } from "./support/folder.js";
import { chosenParts, type Figures, printColumns } from "./support/report.js";

interface Round {
  readonly cluster: Cluster;
  readonly checker: Checker;
  readonly index: number;
  readonly rounds: number;
}

interface Incident {
  readonly rounds: number;
  /** Extra environment variables of the members. */
  env?(): NodeJS.ProcessEnv;
  start(cluster: Cluster): Promise<unknown>;
  play(round: Round): Promise<void>;
}

const RETURN_SPREAD_MS = 8000;
/** Long enough for later members to be on probation. */
const WARM_UP_MS = 12_000;

const INCIDENTS: Readonly<Record<string, Incident>> = {
  restart: { rounds: 20, start: startWithDisks, play: (round) => restart(round, 0) },
  "lost-disk": { rounds: 6, start: startWithDisks, play: (round) => restart(round, 1) },
  "old-disk": { rounds: 1, env: fakeClocks, start: startWithDisks, play: returnAfterThreeDays },
  "bad-release": {
    rounds: 6,
    start: (cluster) => cluster.start([undefined, undefined, undefined]),
    play: crashNewReplicas,
  },
};

const clockFile = join(newFolder(), "clock");

function startWithDisks(cluster: Cluster): Promise<Member[]> {
  return cluster.start(Array.from({ length: 4 }, newFolder));
}

function fakeClocks(): NodeJS.ProcessEnv {
  // The faketime command forks, so a kill would miss the member.
  const library = execFileSync("faketime", ["-m", "-f", "+0", "printenv", "LD_PRELOAD"]);
  setClocksAhead(0);
  return {
    LD_PRELOAD: library.toString().trim(),
    FAKETIME_TIMESTAMP_FILE: clockFile,
    FAKETIME_CACHE_DURATION: "1",
  };
}

function setClocksAhead(hours: number): void {
  writeFileSync(`${clockFile}.new`, `+${hours}h`);
  renameSync(`${clockFile}.new`, clockFile);
}

async function restart({ cluster, index }: Round, lostDisks: number): Promise<void> {
  const victims = cluster.sample(index % 2 === 0 ? 4 : 2);
  const dataDirs = victims.map(({ dataDir }, rank) => (rank < lostDisks ? newFolder() : dataDir));
  const successors = await cluster.load(dataDirs);
  await cluster.kill(victims);
  await cluster.startPeers(successors, RETURN_SPREAD_MS);
}

async function returnAfterThreeDays({ cluster, checker, index }: Round): Promise<void> {
  const [absent, caller] = cluster.sample(2) as [Member, Member];
  await cluster.kill([absent]);
  await checker.pause();
  await checker.deleteHalf();
  await displaceDeletes(caller);
  note(`bytes with all deletes: ${await callAll(cluster.serving, "bytes")}`);
  // A step of over a day would make the members forget each other.
  for (let hours = 12; hours <= 72; hours += 12) {
    setClocksAhead(72 * index + hours);
    await sleep(6000);
  }
  note(`bytes three days later: ${await callAll(cluster.serving, "bytes")}`);
  checker.resume();
  await cluster.start([absent.dataDir]);
  await sleep(10_000);
}

/** Members keep the latest 4 MiB of deletes for a missing holder. This gives each about 8 MiB. */
async function displaceDeletes(member: Member): Promise<void> {
  for (let batch = 0; batch < 60; batch += 1) {
    const keys = Array.from({ length: 200 }, (_, index) => `${batch}-${index}`.padEnd(1000));
    await Promise.all(keys.map((key) => member.call("store", "set", key, 0)));
    await Promise.all(keys.map((key) => member.call("store", "delete", key)));
  }
}

async function crashNewReplicas({ cluster, index, rounds }: Round): Promise<void> {
  const replicas = await cluster.start([undefined, undefined]);
  // From 1 to 60 s, with more rounds near the start, when shards move.
  await sleep(1000 * 60 ** (index / Math.max(1, rounds - 1)));
  await cluster.kill(replicas);
}

async function measure(incident: Incident, rounds: number): Promise<Figures> {
  const program = new URL("crashes/member.mjs", import.meta.url);
  await using cluster = new Cluster(program, [], { env: incident.env?.() });
  const checker = new Checker(cluster);
  await incident.start(cluster);
  await callAll(cluster.serving, "ready");
  checker.resume();
  await sleep(WARM_UP_MS);
  for (let index = 0; index < rounds; index += 1) {
    await incident.play({ cluster, checker, index, rounds });
    await callAll(cluster.serving, "ready");
    note(`the store is ready after round ${index + 1}`);
    await sleep(1000 + Math.random() * 3000);
  }
  await checker.finish();
  if (checker.figures["keys that are not linearizable"] > 0) process.exitCode = 1;
  return { rounds, ...checker.figures };
}

const { values: flags } = parseArgs({
  options: { only: { type: "string" }, rounds: { type: "string" } },
});
const chosen = chosenParts(INCIDENTS, flags.only);
if (!/^[1-9]\d*$/.test(flags.rounds ?? "1")) throw new Error("--rounds takes a positive integer");

const columns: Record<string, Figures> = {};
for (const [name, incident] of chosen) {
  columns[name] = await measure(incident, Number(flags.rounds ?? incident.rounds));
}
printColumns(columns);
