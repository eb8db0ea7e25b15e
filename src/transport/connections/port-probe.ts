// A port probe: a TCP connection that is closed soon after it is made, to learn whether a port is open.

import type { Socket } from "node:net";
import { parseAddress } from "../../base/core/members/address.js";
import { thrownCode } from "../../base/core/thrown.js";
import {
  clearTimeout,
  queueMicrotask,
  setImmediate,
  setTimeout,
} from "../../base/platform-timers.js";
import type { PortProbeOutcome } from "../transport.js";
import { connectSocket, Dial, type DialEnd, type DialSetup } from "./dial.js";

/** Probes one port, and reports once whether it accepted the connection, refused it or stayed silent. */
export class PortProbe {
  readonly #onEnd: (outcome: PortProbeOutcome) => void;
  #timer: NodeJS.Timeout | undefined;
  #socket: Socket | undefined;
  readonly #dial: Dial<Socket> | undefined;
  #isEnded = false;

  constructor(
    { address, timeoutMs, holdMs = 0 }: { address: string; timeoutMs: number; holdMs?: number },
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
        this.#socket = end.type === "connected" ? end.connection : undefined;
        if (this.#socket === undefined || holdMs === 0) return this.#end(outcomeOf(end));
        const onDropped = (): void => this.#end("dropped");
        // The event `close` would come too late for `#endAfter`.
        this.#socket.on("error", onDropped).on("end", onDropped).resume();
        this.#endAfter(holdMs, "accepted");
      },
    );
    this.#endAfter(timeoutMs, "silent");
  }

  /** Cancels the probe without calling `onEnd`. */
  cancel(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    clearTimeout(this.#timer);
    this.#dial?.cancel();
    this.#socket?.destroy();
  }

  /**
   * After a stall of this process, timers fire before pending I/O is read. So the end is deferred by one immediate, and
   * an answer that has arrived is seen first.
   */
  #endAfter(delayMs: number, outcome: PortProbeOutcome): void {
    clearTimeout(this.#timer);
    const endIfLatest = (): void => {
      if (this.#timer === timer) this.#end(outcome);
    };
    const timer = setTimeout(() => setImmediate(endIfLatest), delayMs);
    this.#timer = timer;
  }

  #end(outcome: PortProbeOutcome): void {
    if (this.#isEnded) return;
    this.cancel();
    this.#onEnd(outcome);
  }
}

/**
 * Classifies the result of a probe's connection attempt as accepted, refused or silent. If a host name has several IP
 * addresses, the port counts as refused if at least one address refused and none timed out.
 */
function outcomeOf(end: DialEnd<Socket>): PortProbeOutcome {
  if (end.type === "connected") return "accepted";
  const codes = end.errors.map(thrownCode);
  const isRefused = codes.includes("ECONNREFUSED") || codes.includes("ECONNRESET");
  return isRefused && !codes.includes("ETIMEDOUT") ? "refused" : "silent";
}
