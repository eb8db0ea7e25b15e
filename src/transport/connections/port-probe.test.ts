import { once } from "node:events";
import { createServer } from "node:net";
import { expect, test } from "vitest";
import { PortProbe } from "./port-probe.js";

const HOLD_MS = 50;

// A killed process closes its links before its listener, so it often still accepts the probe.
test.each(["destroy", "resetAndDestroy"])(
  "a held probe sees a %s that arrived while this process was stalled",
  async (drop) => {
    await using server = createServer((socket) =>
      setImmediate(() => {
        socket[drop]();
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * HOLD_MS);
      }),
    ).listen(0, "127.0.0.1");
    await once(server, "listening");
    const address = `127.0.0.1:${server.address().port}`;
    const { promise, resolve } = Promise.withResolvers();
    new PortProbe({ address, timeoutMs: 60_000, holdMs: HOLD_MS }, {}, resolve);
    expect(await promise).toBe("dropped");
  },
);
