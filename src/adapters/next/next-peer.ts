// Starts one peer for each Next.js server, and stops it after the server.

import { subscribe } from "node:diagnostics_channel";
import { kept } from "../../base/callbacks.js";
import { GossipError } from "../../base/core/errors.js";
import type { PeerOptions } from "../../peer/options/options.js";
import type { Peer } from "../../peer/peer.js";
import { pendingStart } from "../../peer/pending-start.js";
import { sharedPeer } from "../../peer/shared-peer.js";
import type { ShutdownOptions } from "../shutdown/options.js";
import { shutDownOnSignal } from "../shutdown/signals.js";
import { isBuilding, isDeveloping } from "./next-host.js";
import { warnOfMissing } from "./next-internals.js";

/**
 * The `globalThis` key under which the server's peer is stored once its shutdown handling is installed. A module
 * variable would not do, because each bundle evaluates this module again.
 */
const RUNNING = Symbol.for("gossip.next.peer");
const SIGNALS = ["SIGTERM", "SIGINT"] as const;
/** The exit code of Next.js 16.2 and later after a SIGTERM. */
const SIGTERM_CODE = 143;

/**
 * Returns the single peer of a Next.js server. The first call starts the peer, and later calls ignore their options.
 * Under `next start` and in a standalone server, the peer shuts down with the server. During a build, no peer starts.
 *
 * @throws `GossipError` NOT_READY during a build; otherwise as {@link Peer.start}.
 */
export function nextPeer(
  options: PeerOptions,
  shutdown: Omit<ShutdownOptions, "servers" | "signals"> = {},
): Promise<Peer> {
  if (isBuilding()) {
    const message =
      "no peer runs while Next.js builds: await connection() from next/server before you use it";
    return kept(pendingStart(Promise.reject(new GossipError("NOT_READY", message))));
  }
  // Do not set up a graceful shutdown under `next dev`, which kills its server process.
  if (isDeveloping()) return sharedPeer(options);
  const running: Promise<Peer> | undefined = Reflect.get(globalThis, RUNNING);
  if (running !== undefined) return running;
  const peer = sharedPeer(options);
  Reflect.set(globalThis, RUNNING, peer);
  shutDownWithServer(peer, shutdown);
  return peer;
}

/**
 * Shuts the peer down together with the Next.js server, which has no shutdown hook. The signal listener of Next.js
 * closes the server, waits for `after` callbacks, and calls `process.exit`. So this function calls that listener during
 * the peer's shutdown, and intercepts `process.exit` to detect that the server has closed.
 */
function shutDownWithServer(peer: Promise<Peer>, options: ShutdownOptions): void {
  const onInterrupt: unknown[] = process.listeners("SIGINT");
  const cleanUp = process
    .listeners("SIGTERM")
    .find((listener) => listener.name === "cleanup" && onInterrupt.includes(listener));
  if (cleanUp === undefined) {
    // The signal listener of Next.js was not found. Warn about that only under Next.js's own server, recognised by its
    // process title. A custom server handles the signals itself.
    if (process.title.startsWith("next-server") && !process.env["NEXT_MANUAL_SIG_HANDLE"])
      warnOfMissing(peer, process.cwd(), "signal listener", "a stop hands no keys over");
    return;
  }
  // The exit code with which the signal listener of Next.js calls `process.exit` after closing the server. Before
  // Next.js 16.2, the listener takes no parameter and uses code 0.
  const closedCode = cleanUp.length === 0 ? 0 : SIGTERM_CODE;
  const close = (onClosed: () => void): void => {
    const { exit } = process;
    Reflect.set(process, "exit", (code?: number) => {
      if (code !== closedCode) exit(code);
      process.exit = exit;
      onClosed();
    });
    cleanUp("SIGTERM");
  };
  shutDownOnSignal(peer, { ...options, signals: SIGNALS, servers: [{ close }] });
  for (const signal of SIGNALS) process.removeListener(signal, cleanUp).on(signal, endKeepAlive);
}

/**
 * Disables keep-alive for all further responses. Otherwise a proxy would keep reusing its connections until they are
 * forcibly closed.
 */
function endKeepAlive(): void {
  subscribe("http.server.request.start", (message) => {
    Object(message).response.shouldKeepAlive = false;
  });
}
