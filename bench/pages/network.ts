// The network between the replicas, and to Redis.

import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { type Child, fork } from "../../test/support/child.js";
import { median } from "../support/statistics.js";

const HOST = "127.0.0.1";
const TUNING = { steps: 20, echoes: 200, tolerance: 0.05 };

/** Plain loopback, or a relay that gives it a longer round trip. */
export class Network implements AsyncDisposable {
  readonly #relay: Child | undefined;

  constructor(hasRelay: boolean) {
    this.#relay = hasRelay ? fork(new URL("relay.ts", import.meta.url)) : undefined;
  }

  /** Where others reach what listens at that address. */
  async wayTo(address: string): Promise<string> {
    if (this.#relay === undefined) return address;
    return `${HOST}:${await this.#relay.call("relayTo", Number(address.split(":")[1]))}`;
  }

  /** The relay takes time itself, so its delay is set by an echo. Returns that echo's last round trip. */
  async tune(roundTripMs: number): Promise<number | undefined> {
    if (this.#relay === undefined) return undefined;
    const echo = createServer({ noDelay: true }, (socket) => socket.pipe(socket));
    await once(echo.listen(0, HOST).unref(), "listening");
    const port = await this.#relay.call<number>("relayTo", (echo.address() as AddressInfo).port);
    let oneWayMs = 0;
    await this.removeDelay();
    let measuredMs = await roundTripMsTo(port);
    for (let step = 0; step < TUNING.steps; step += 1) {
      oneWayMs = Math.max(0, oneWayMs + (roundTripMs - measuredMs) / 2);
      await this.#relay.call("setDelay", oneWayMs);
      measuredMs = await roundTripMsTo(port);
      if (Math.abs(measuredMs - roundTripMs) <= TUNING.tolerance * roundTripMs) break;
    }
    echo.close();
    return measuredMs;
  }

  async removeDelay(): Promise<void> {
    await this.#relay?.call("setDelay", 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#relay?.stop();
  }
}

async function roundTripMsTo(port: number): Promise<number> {
  const socket = connect({ host: HOST, port, noDelay: true });
  const timesMs: number[] = [];
  while (timesMs.length < TUNING.echoes) {
    const startMs = performance.now();
    socket.write("x");
    await once(socket, "data");
    timesMs.push(performance.now() - startMs);
  }
  socket.end();
  return median(timesMs) ?? 0;
}
