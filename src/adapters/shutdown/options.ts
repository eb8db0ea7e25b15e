// The options of a shutdown, and their validation.

import { knownOptions } from "../../base/input/call-options.js";
import { checkDuration, checkOption } from "../common/option-checks.js";
import type { AnyServer } from "./server-closer.js";

const OPTIONS = ["servers", "noticeMs", "timeoutMs", "onDrain", "onShutdown"];

/** Options of `shutDownOnSignal` and {@link shutDown}. */
export interface ShutdownOptions {
  /**
   * Servers to close after `noticeMs`. Their running requests finish first. WebSockets and event streams stay open for
   * `onShutdown`. Without this option, `shutDownOnSignal` closes no server, but waits for the running HTTP requests.
   */
  readonly servers?: readonly AnyServer[] | undefined;
  /** The signals that start the shutdown. Default SIGTERM and SIGINT. Outside PM2, SIGINT is left to its other listeners. */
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
   * `gracePeriodMs`, which this option never extends.
   */
  readonly timeoutMs?: number | undefined;
  /** Runs when the servers close. End here what never ends by itself, such as long polls and endless answers to a POST. */
  readonly onDrain?: (() => void | Promise<void>) | undefined;
  /** The application's clean-up, which runs after the requests have finished and before the peer leaves. */
  readonly onShutdown?: (() => void | Promise<void>) | undefined;
}

export function checkOptions(name: string, options: ShutdownOptions): void {
  const isServer = typeof Reflect.get(Object(options), "listen") === "function";
  checkOption(
    `the second argument of ${name}`,
    !isServer,
    "{ servers: [server] }, and not the server",
  );
  const known = name === "shutDown" ? OPTIONS : [...OPTIONS, "signals"];
  knownOptions(name, options, known);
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
