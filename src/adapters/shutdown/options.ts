// The options of a shutdown, and their validation.

import { checkDuration, checkOption } from "../common/option-checks.js";
import type { AnyServer, ClosableServer } from "./server-closer.js";

export const OPTIONS = ["servers", "noticeMs", "timeoutMs", "onDrain", "onShutdown"];

/** Options of `shutDownOnSignal` and {@link shutDown}. For Bun's server, `Server` is `StoppableServer`. */
export interface ShutdownOptions<Server extends AnyServer = ClosableServer> {
  /**
   * Servers to close after `noticeMs`. Their running requests finish first. WebSockets and event streams stay open for
   * `onShutdown`. Without this option, `shutDownOnSignal` closes no server, but waits for the running HTTP requests.
   */
  readonly servers?: readonly Server[] | undefined;
  /** The signals that start the shutdown. Default SIGTERM, and SIGINT unless the program listens for it itself. */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
  /**
   * How long to wait, in milliseconds, for callers to notice that this peer has stopped taking work. Default 1,000, or
   * 0 for a lone peer in development. Behind a load balancer, set it above the time the balancer needs to react to a
   * failing `/readyz`.
   */
  readonly noticeMs?: number | undefined;
  /**
   * The timeout of each shutdown step, in milliseconds: a last holder's wait for a successor, closing the servers,
   * finishing the request handlers, handing over shards, and `onShutdown`. By default, the steps share the peer's
   * `gracePeriodMs`, which this option never extends. Without a grace period they share 28 s, of which running requests
   * get 13 s.
   */
  readonly timeoutMs?: number | undefined;
  /** Runs when the servers close. End here what never ends by itself, such as long polls and endless answers to a POST. */
  readonly onDrain?: (() => void | Promise<void>) | undefined;
  /** The application's clean-up, which runs after the requests have finished and before the peer leaves. */
  readonly onShutdown?: (() => void | Promise<void>) | undefined;
}

/**
 * Shutdown options that accept both Node's servers and servers with `stop`, such as Bun's. The intersection with
 * `ShutdownOptions<any>` keeps a wrapper function that takes plain `ShutdownOptions` assignable to `typeof shutDown`.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` is assignable in both directions.
export type AnyServerOptions = ShutdownOptions<AnyServer> & ShutdownOptions<any>;

export function checkOptions(options: ShutdownOptions<AnyServer>): void {
  const { servers = [], noticeMs, timeoutMs, onDrain = () => {}, onShutdown = () => {} } = options;
  const areServers =
    Array.isArray(servers) &&
    servers.every((each) => typeof each?.close === "function" || typeof each?.stop === "function");
  checkOption("servers", areServers, "an array of servers with a method close or stop");
  checkOption("onDrain", typeof onDrain === "function", "a function");
  checkOption("onShutdown", typeof onShutdown === "function", "a function");
  checkDuration("noticeMs", noticeMs);
  checkDuration("timeoutMs", timeoutMs === Infinity ? undefined : timeoutMs);
}
