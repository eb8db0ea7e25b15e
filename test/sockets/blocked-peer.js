// Runs as a separate process. Starts a peer with a detector worker, and blocks the main thread until a byte arrives on
// standard input.

import { readSync } from "node:fs";
import { Peer } from "../../dist/index.js";

const seeds = process.argv.slice(2);
const peer = await Peer.start({
  address: "127.0.0.1:0",
  pingPeriodMs: 50,
  seeds,
  detector: "worker",
});
const messages = peer.topic("meanwhile").subscribe();
await peer.ready();
readSync(0, Buffer.alloc(1));
const { value: message } = await messages.next();
peer.update({ name: Buffer.from(message.value).toString() });
process.stdout.write(message.value);
