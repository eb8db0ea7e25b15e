// Run as a process of its own: a peer with a worker, whose own thread is blocked until a byte comes on standard input.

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
