// Topic messages a second with shared keys, beside plain text.
//   --rounds 5   --messages 200000   --bytes 100
// A publisher and a subscriber run in two processes. The two modes take turns, and each gets a warm-up.

import { randomBytes } from "node:crypto";
import { parseArgs } from "node:util";
import { Peer } from "gossip";
import { startNode } from "../test/support/child.js";

const { values: flags } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    messages: { type: "string", default: "200000" },
    bytes: { type: "string", default: "100" },
  },
});
const MESSAGES = Number(flags.messages);
const PAYLOAD = randomBytes(Number(flags.bytes));
const SUBSCRIBER = `
import { optionsFromEnv, Peer } from "gossip";
const peer = await Peer.start({ ...optionsFromEnv(), waitForSeeds: true });
const subscription = peer.topic("bench", { retain: false }).subscribe();
await subscription.ready();
console.log("ready");
let count = 0;
for await (const { type } of subscription) {
  if (type !== "message") console.log(type);
  else if (++count % ${MESSAGES} === 0) console.log("read");
}`;

async function startPair(keys: string[] | undefined) {
  const peer = await Peer.start({ address: "127.0.0.1:0", keys });
  const env = {
    GOSSIP_LISTEN: "127.0.0.1:0",
    GOSSIP_SEEDS: peer.address,
    GOSSIP_KEYS: keys?.join(),
  };
  const child = startNode(["--input-type=module", "--eval", SUBSCRIBER], { env });
  await child.lines.next();
  const topic = peer.topic("bench", { retain: false });
  const round = async (): Promise<number> => {
    const startMs = performance.now();
    for (let sent = 0; sent < MESSAGES; sent += 1) await topic.send(PAYLOAD);
    const line = await child.lines.next();
    if (line !== "read") throw new Error(`the subscriber read a ${line}`);
    return Math.round(MESSAGES / ((performance.now() - startMs) / 1_000));
  };
  await round();
  return { round, stop: () => Promise.all([child.stop(), peer.stop()]) };
}

const plain = await startPair(undefined);
const keyed = await startPair([randomBytes(32).toString("base64")]);
const ratios: number[] = [];
while (ratios.length < Number(flags.rounds)) {
  const [without, withKeys] = [await plain.round(), await keyed.round()];
  ratios.push(withKeys / without);
  console.log(`plain ${without}/s, keys ${withKeys}/s`);
}
const median = ratios.sort((a, b) => a - b)[ratios.length >> 1];
console.log(`median ratio ${median?.toFixed(2)}`);
await Promise.all([plain.stop(), keyed.stop()]);
