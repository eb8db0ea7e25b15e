// `npm run bench:signatures`: what it would cost if each member signed its record (Ed25519, by node:crypto), and
// each peer checked every record that is new to it. Bytes and CPU of one record are measured; joins of 200 and
// 2,000 peers are simulated without signatures and with that cost. Option: --sizes 200,2000.

import { generateKeyPairSync, randomBytes, sign, verify } from "node:crypto";
import { parseArgs } from "node:util";
import { DEFAULT_LIMITS } from "../src/core/base/limits.js";
import { firstRecord, wholeRecord } from "../src/core/membership/own-member.js";
import { Simulator } from "../src/simulator/index.js";
import { NativeCodec } from "../src/wire/native-dialect.js";
import { describeMachine, markdownTable } from "./section.js";

/** A signature and the key that it is checked by. */
const SIGNED_BYTES = 64 + 32;
const ROUNDS = 5_000;
const WITHIN_MS = 300_000;
/** Of small clusters so many joins are made, of larger ones one. */
const RUNS = 5;
const MANY_PEERS = 500;

interface Cost {
  readonly signMs: number;
  readonly verifyMs: number;
  readonly recordBytes: number;
}

/** Of a record as a join has it. */
function costOfOne(): Cost {
  const record = firstRecord("10.0.0.1:7946", { name: "peer-1" }, 60_000_000_000, 60_000_000);
  const codec = new NativeCodec(DEFAULT_LIMITS);
  const records = [wholeRecord(record)];
  const bytes = codec.encode({ type: "rumors", records, first: true, unconfirmed: false });
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const signature = sign(null, bytes, privateKey);
  const signMs = timeOf(() => sign(null, bytes, privateKey));
  const verifyMs = timeOf(() => {
    if (!verify(null, bytes, publicKey, signature)) throw new Error("a true signature is refused");
  });
  return { signMs, verifyMs, recordBytes: bytes.length };
}

function timeOf(act: () => void): number {
  for (let round = 0; round < ROUNDS / 10; round += 1) act();
  const { user, system } = process.cpuUsage();
  for (let round = 0; round < ROUNDS; round += 1) act();
  const spent = process.cpuUsage({ user, system });
  return (spent.user + spent.system) / 1_000 / ROUNDS;
}

interface Join {
  readonly tookMs: number;
  readonly bytes: number;
  readonly cpuMs: number;
}

/** The median of each figure: how long a join takes differs by the seed. */
function joins(peers: number, verifyMs: number): Join {
  const runs = Array.from({ length: peers <= MANY_PEERS ? RUNS : 1 }, (_, seed) =>
    join(peers, verifyMs, seed),
  );
  const median = (of: keyof Join): number =>
    runs.map((run) => run[of]).toSorted((a, b) => a - b)[runs.length >> 1] ?? 0;
  return { tookMs: median("tookMs"), bytes: median("bytes"), cpuMs: median("cpuMs") };
}

/** All start at once, with one seed; `verifyMs` is spent on each record that is new to a peer. */
function join(peers: number, verifyMs: number, seed: number): Join {
  const sim = new Simulator({ seed, peers, start: "stopped" });
  sim.observe({
    onTableChange: (observer, { address, after }) => {
      if (verifyMs === 0 || after === undefined || address === observer.address) return;
      observer.host.work(verifyMs, () => {});
    },
  });
  for (const peer of sim.peers) {
    // In place of a key and a signature: as many bytes as they have, of which compression saves a quarter.
    const more = verifyMs === 0 ? "" : randomBytes((3 * SIGNED_BYTES) / 4).toString("base64");
    sim.restart(peer, { name: `${peer.name}${more}` });
  }
  const all = (): boolean => sim.peers.every(({ listSize }) => listSize === peers);
  const tookMs = sim.runUntil(all, { withinMs: WITHIN_MS });
  if (tookMs === undefined) throw new Error(`${peers} peers did not join`);
  const sum = (of: "bytesSent" | "cpuMs"): number =>
    sim.peers.reduce((total, { counters }) => total + counters[of], 0) / peers;
  return { tookMs, bytes: sum("bytesSent"), cpuMs: sum("cpuMs") };
}

const { values } = parseArgs({ options: { sizes: { type: "string", default: "200,2000" } } });
const cost = costOfOne();
console.log(describeMachine());
console.log(
  `a record: ${cost.recordBytes} bytes, and ${SIGNED_BYTES} more; signed in ${cost.signMs.toFixed(3)} ms of CPU, checked in ${cost.verifyMs.toFixed(3)} ms`,
);
const rows = values.sizes.split(",").flatMap((size) => {
  const [plain, signed] = [joins(Number(size), 0), joins(Number(size), cost.verifyMs)];
  const row = (what: string, { tookMs, bytes, cpuMs }: Join): string[] => [
    `${Number(size).toLocaleString("en-US")} peers, ${what}`,
    `${(tookMs / 1_000).toFixed(2)} s`,
    `${(bytes / 1_000).toFixed(0)} KB`,
    `${cpuMs.toFixed(0)} ms`,
  ];
  const ratio = (of: keyof Join): string => `${(signed[of] / plain[of]).toFixed(2)} times`;
  return [
    row("as it is", plain),
    row("signed", signed),
    ["", ratio("tookMs"), ratio("bytes"), ratio("cpuMs")],
  ];
});
const head = ["join", "all list all after", "sent by a peer", "CPU of a peer"];
console.log(markdownTable(head, rows).join("\n"));
