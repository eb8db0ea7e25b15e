import { beforeEach, describe, expect, test, vi } from "vitest";
import { RecordingLogger } from "../../../test/support/recording-logger.js";
import type { Link, LinkListener, Transport } from "../transport.js";
import type { Environment } from "./environment.js";
import { FaultBarrier } from "./fault-barrier.js";

const REQUEST = { address: "10.0.0.5:7946", method: "/a/b", timeoutMs: 1, messages: [] };

let logger: RecordingLogger;
let barrier: FaultBarrier;

beforeEach(() => {
  logger = new RecordingLogger();
  barrier = new FaultBarrier(logger);
});

function fail(): never {
  throw new Error("a fault");
}

function newLink() {
  return { send: vi.fn(), unsentBytes: 0, close: vi.fn(), refuse: vi.fn() } satisfies Link;
}

/** Creates a fake environment around the given transport. Its look-ups call back synchronously. */
function environmentWith(transport: Partial<Transport>): Environment {
  return {
    transport: transport as Transport,
    random: Math.random,
    uniqueId: () => 1,
    now: () => 0,
    wallClockMs: () => 0,
    setTimer: vi.fn(() => () => {}),
    lookup: (_name, onEnd) => onEnd([]),
  };
}

function expectFaults(count: number): void {
  expect(barrier.faults).toBe(count);
  expect(logger.lines).toHaveLength(count);
  expect(logger.lines.every(({ level }) => level === "error")).toBe(true);
}

describe("an exception while handling input from another peer", () => {
  test("an exception from a call handler, or from the callback of a call, a port probe or a DNS look-up, is caught and logged", () => {
    barrier.handler(fail)({ method: "/a/b", messages: [], dropped: 0 }, () => {});
    const { transport, lookup } = barrier.environment(
      environmentWith({
        call: (_request, onEnd) => onEnd({ type: "answered", messages: [], dropped: 0 }),
        probePort: (_address, _timeoutMs, onEnd) => onEnd("silent"),
      }),
    );
    transport.call({ ...REQUEST, maxMessages: 1 }, fail);
    transport.probePort(REQUEST.address, 1, fail);
    lookup("a.example", fail);
    expectFaults(4);
  });

  test("an exception while handling a frame closes the link on which the frame arrived, and reports the link as closed", () => {
    const link = newLink();
    let network: LinkListener | undefined;
    const { transport } = barrier.environment(
      environmentWith({
        openLink: (_request, listener) => {
          network = listener;
          return link;
        },
      }),
    );
    const onEnd = vi.fn();
    transport.openLink(REQUEST, { onFrame: fail, onDrained: () => {}, onEnd });
    network?.onFrame(new Uint8Array());
    expect(link.close).toHaveBeenCalledTimes(1);
    expect(onEnd).toHaveBeenCalledWith({ type: "closed" });
    expectFaults(1);
  });

  test("an inbound link is closed if the handler that accepts it throws", () => {
    const link = newLink();
    const listener = barrier.onLink(fail)(link);
    expect(link.close).toHaveBeenCalledTimes(1);
    listener.onFrame(new Uint8Array());
    listener.onEnd({ type: "closed" });
    expectFaults(1);
  });
});

test("a timer callback that throws is scheduled for a retry, and cancelling the timer also cancels the retry", () => {
  const inner = environmentWith({});
  const cancelled: number[] = [];
  const run: (() => void)[] = [];
  inner.setTimer = (onTimeout) => {
    const number = run.push(onTimeout);
    return () => cancelled.push(number);
  };
  const onTimeout = vi.fn(fail);
  const cancel = barrier.environment(inner).setTimer(onTimeout, 5);
  run[0]?.();
  expect(run).toHaveLength(2);
  cancel();
  expect(cancelled).toEqual([2]);
  expectFaults(1);
});
