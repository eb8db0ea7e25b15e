// A process that relays connections on loopback with a delay. It needs neither root nor the kernel's netem.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { serve } from "../../test/support/child.js";

const HOST = "127.0.0.1";
const underWay: { dueMs: number; to: Socket; data: Buffer }[] = [];
/** Data that arrives during a nap is noticed, and so delivered, up to this much later. */
const NAP_MS = 0.1;
const neverNotified = new Int32Array(new SharedArrayBuffer(4));
let delayMs = 0;

/** It polls, because timers count whole milliseconds. It naps between polls, to leave the CPU to the contenders. */
function deliver(): void {
  const leftMs = underWay[0].dueMs - performance.now();
  if (leftMs > 0) Atomics.wait(neverNotified, 0, 0, Math.min(leftMs, NAP_MS));
  while (underWay.length > 0 && underWay[0].dueMs <= performance.now()) {
    const [{ to, data }] = underWay.splice(0, 1);
    to.write(data);
  }
  if (underWay.length > 0) setImmediate(deliver);
}

function pass(from: Socket, to: Socket): void {
  from.on("data", (data: Buffer) => {
    if (underWay.push({ dueMs: performance.now() + delayMs, to, data }) === 1)
      setImmediate(deliver);
  });
  from.on("error", () => {}).on("close", () => to.destroy());
}

serve({
  /** Returns the port of a new relay to that one. */
  async relayTo(port: number) {
    const server = createServer({ noDelay: true }, (inbound) => {
      const outbound = connect({ host: HOST, port, noDelay: true });
      pass(inbound, outbound);
      pass(outbound, inbound);
    });
    await once(server.listen(0, HOST), "listening");
    return (server.address() as AddressInfo).port;
  },
  setDelay(oneWayMs: number) {
    delayMs = oneWayMs;
  },
});
