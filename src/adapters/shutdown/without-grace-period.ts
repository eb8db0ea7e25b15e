// How a shutdown hurries if the grace period is unknown, because the platform may then kill the process soon.

import { SILENT_LOGGER, warnOnce } from "../../base/logger.js";
import { monotonicMs, pause, waitAtMost } from "../../base/platform-timers.js";
import type { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import type { Deadlines, Drain } from "./deadlines.js";
import type { ShutdownOptions } from "./options.js";
import type { AnyServer, ServerCloser } from "./server-closer.js";

/** How often a call that waits for other calls checks whether the shutdown has become urgent. */
const URGENCY_PERIOD_MS = 50;

// Some platforms kill a process 5 or 10 s after the signal by default. The next three timeouts are chosen for that.

/** A last holder hurries to save its keys: it waits only this long for other calls, and for requests without `servers`. */
const URGENT_MS = 2_500;
/** How long `onShutdown` waits for requests that may be long polls, which some programs end only there. */
const LONG_POLLS_MS = 6_000;
/** How long `onShutdown` waits for event streams of `servers` that may end by themselves. */
const STREAMS_MS = 3_000;

/** The members of a `ShutdownCall` that these rules read. */
interface Call {
  readonly peer: Peer | undefined;
  readonly host: AdapterHost | undefined;
  readonly options: ShutdownOptions<AnyServer>;
  readonly noticeMs: number;
}

/** A call's work from the moment that its servers begin to close. */
interface BegunDrain {
  readonly closers: readonly ServerCloser[];
  /** The time until the drain's deadline. */
  readonly leftMs: number;
  /** The promises of the peer's start and of the `onDrain` callback. */
  readonly prepared: readonly (Promise<void> | undefined)[];
  /** Resolves after `prepared`, once the servers' requests have finished. */
  readonly drained: Promise<unknown>;
  /** Resolves with `drained`, or at the deadline. */
  readonly closed: Promise<void>;
  /** Waits for the running requests outside the servers. */
  readonly awaitRequests: (waitMs: number, longPollsMs?: number) => Promise<void>;
}

/**
 * Decides which requests each later step waits for. `othersTimeoutMs` is the longest finite `timeoutMs` of the peer's
 * other calls that have an `onShutdown`. It is undefined if there is no such call.
 */
export function hurriedDrain(
  call: Call,
  begun: BegunDrain,
  deadlines: Deadlines,
  othersTimeoutMs: number | undefined,
): Drain {
  const { closers, leftMs, prepared, closed, awaitRequests } = begun;
  const { timeoutMs } = call.options;
  // The platform may kill the process soon, so the hand-over does not wait for requests outside the servers. That wait
  // is limited even if `timeoutMs` is infinite, because some programs end their requests only in `onShutdown`.
  const usualMs = timeoutMs === Infinity ? deadlines.leftMs("drain") : leftMs;
  const requestsMs = call.host?.storesDependOnLeave ? Math.min(usualMs, URGENT_MS) : usualMs;
  const pollsMs = timeoutMs === undefined ? LONG_POLLS_MS : Infinity;
  const everyOnShutdown = Promise.all([
    awaitRequests(requestsMs, pollsMs),
    awaitStreams(call, begun),
  ]);
  // Another call's `onShutdown` may be what ends the long polls on these servers, so the hand-over stops waiting for
  // them after `LONG_POLLS_MS`, or after a longer `timeoutMs`. An infinite `timeoutMs` is ignored, because the
  // hand-over and the polls would deadlock.
  const timeouts = [timeoutMs ?? 0, othersTimeoutMs ?? 0].filter(Number.isFinite);
  const requestsEndMs = Math.max(LONG_POLLS_MS, ...timeouts);
  const closedExceptPolls = async (signal: AbortSignal): Promise<void> => {
    await Promise.race([closed, pause(requestsEndMs, signal)]);
    await Promise.all([...prepared, ...closers.map((each) => each.onlyPollsRun(signal))]);
  };
  return {
    handOver: othersTimeoutMs === undefined ? closed : waitAtMost(leftMs, closedExceptPolls),
    ownOnShutdown: Promise.all([closed, everyOnShutdown]),
    everyOnShutdown,
    leave: awaitRequests(requestsMs),
  };
}

async function awaitStreams(call: Call, { closers, drained }: BegunDrain): Promise<void> {
  await waitAtMost(Math.min(STREAMS_MS, call.options.timeoutMs ?? Infinity), async (signal) => {
    // Until the servers have drained, any running request may still become an event stream.
    await drained;
    if (call.host?.isDev || call.host?.storesDependOnLeave) return;
    await Promise.all(closers.map((closer) => closer.streamsFinished(signal)));
  });
}

/**
 * The waits that a last holder shortens to save its keys. A shutdown with a grace period is never urgent, so each of
 * its calls waits for all other calls.
 */
export class Urgency {
  readonly #first: Call;
  readonly #calls: readonly Call[];
  readonly #beganAtMs: number;

  constructor(first: Call, calls: readonly Call[], beganAtMs: number) {
    this.#first = first;
    this.#calls = calls;
    this.#beganAtMs = beganAtMs;
  }

  /**
   * Whether the grace period is unknown, and a store would lose keys if the process were killed before its leave. This
   * can change at any time, because other holders may begin to shut down too.
   */
  get #isUrgent(): boolean {
    const { host } = this.#first;
    return host !== undefined && host.gracePeriodMs === undefined && host.storesDependOnLeave;
  }

  /** The longest time for draining the adapters. The drain's own deadline applies as well. */
  get limitMs(): number {
    return this.#isUrgent ? URGENT_MS : Infinity;
  }

  /** Waits until all calls have finished a step, unless the shutdown is or becomes urgent. */
  async awaitAllCalls(finished: Promise<unknown>): Promise<void> {
    let hasFinished = false;
    while (!hasFinished && !this.#isUrgent)
      hasFinished = await waitAtMost(URGENCY_PERIOD_MS, () => finished);
  }

  /** The option `timeoutMs` of each call for which `call` waits. */
  timeoutsOf(call: Call): (number | undefined)[] {
    return (this.#isUrgent ? [call] : this.#calls).map(({ options }) => options.timeoutMs);
  }

  /** Waits until all calls are `prepared` to leave. An urgent shutdown gives up `URGENT_MS` after the call's notice. */
  async awaitBeforeLeave(call: Call, prepared: Promise<unknown>): Promise<void> {
    await this.awaitAllCalls(prepared);
    const leftMs = this.#beganAtMs + call.noticeMs + URGENT_MS - monotonicMs();
    if (!(await waitAtMost(leftMs, () => prepared))) {
      const message =
        "a store's last holder leaves now to save its keys, although another shutDownOnSignal call still runs: give all options in one call";
      warnOnce(this.#first.peer?.logger ?? SILENT_LOGGER, message);
    }
  }
}
