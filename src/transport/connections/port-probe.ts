// A port probe: a TCP connection that is closed as soon as it is made, to learn whether a port is open.

import type { Socket } from "node:net";
import { parseAddress } from "../../base/core/address.js";
import { thrownCode } from "../../base/core/thrown.js";
import {
  clearTimeout,
  queueMicrotask,
  setImmediate,
  setTimeout,
} from "../../base/platform-timers.js";
import type { PortProbeOutcome } from "../transport.js";
import { connectSocket, Dial, type DialEnd, type DialSetup } from "./dial.js";

/** One port probe. */
export class PortProbe {
  readonly #onEnd: (outcome: PortProbeOutcome) => void;
  readonly #timer: NodeJS.Timeout | undefined;
  readonly #dial: Dial<Socket> | undefined;
  #isEnded = false;

  constructor(
    { address, timeoutMs }: { readonly address: string; readonly timeoutMs: number },
    setup: DialSetup,
    onEnd: (outcome: PortProbeOutcome) => void,
  ) {
    this.#onEnd = onEnd;
    const parts = parseAddress(address);
    if (parts === undefined) {
      queueMicrotask(() => this.#end("silent"));
      return;
    }
    this.#dial = new Dial(
      parts,
      setup,
      (to, told) => connectSocket(to, told, setup),
      (end) => {
        if (end.type === "connected") end.connection.destroy();
        this.#end(outcomeOf(end));
      },
    );
    // After a stall of this process, timers fire before a waiting answer is read. Read it first.
    this.#timer = setTimeout(() => setImmediate(() => this.#end("silent")), timeoutMs);
  }

  /** Cancels the probe without calling `onEnd`. */
  cancel(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    clearTimeout(this.#timer);
    this.#dial?.cancel();
  }

  #end(outcome: PortProbeOutcome): void {
    if (this.#isEnded) return;
    this.cancel();
    this.#onEnd(outcome);
  }
}

/** A name may have several addresses. It counts as refused if one refused and none timed out. */
function outcomeOf(end: DialEnd<Socket>): PortProbeOutcome {
  if (end.type === "connected") return "accepted";
  const codes = end.errors.map(thrownCode);
  const isRefused = codes.includes("ECONNREFUSED") || codes.includes("ECONNRESET");
  return isRefused && !codes.includes("ETIMEDOUT") ? "refused" : "silent";
}
