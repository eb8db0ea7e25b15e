import { expect, test } from "vitest";
import { LoneMessagesCore, OTHER, requestOf } from "../../test/support/lone-messages-core.js";
import { MemoryNetwork, MemoryTransport } from "../../test/support/memory-transport.js";
import { DEFAULT_LIMITS } from "../base/core/limits.js";
import { FRAME_BYTES } from "../membership/core/replication/frame-batches.js";
import { DEFAULT_RETENTION } from "../topics/core/topic-log.js";
import { type Environment, realEnvironment } from "../transport/host/environment.js";
import { MessageCodec } from "./message-codec.js";
import { MessageOutbox } from "./message-stream.js";
import { type MessageLinks, MessagesDriver } from "./messages-driver.js";

const NOTHING = (): void => {};
const LINKS: MessageLinks = {
  isOpen: () => true,
  unsentBytes: () => 0,
  send: NOTHING,
  onHeld: NOTHING,
  checkClock: NOTHING,
  use: NOTHING,
  onRejected: NOTHING,
  close: NOTHING,
  drain: NOTHING,
};
const ENVIRONMENT: Environment = {
  ...realEnvironment(new MemoryTransport(new MemoryNetwork())),
  setTimer: () => NOTHING,
};

test("no piece of a message exceeds the frame size that every link accepts", () => {
  const { core } = new LoneMessagesCore();
  const limits = DEFAULT_LIMITS;
  const lengths: number[] = [];
  const driver = new MessagesDriver({
    core,
    environment: ENVIRONMENT,
    codec: new MessageCodec(limits),
    limits,
    links: { ...LINKS, send: (_linkId, data) => lengths.push(data.length) },
    listener: { onServe: NOTHING, onAbort: NOTHING, onReply: NOTHING },
  });
  driver.onLinkReady({ linkId: 1, address: OTHER, process: 2, capabilities: 3 });
  const payload = { encoding: "bytes", data: new Uint8Array(60_000) } as const;
  core.requests.ask({ name: "t", payload, targets: [OTHER], timeoutMs: 1_000 }, driver.now());
  driver.step();
  driver.settle();
  expect(lengths.reduce((sum, length) => sum + length, 0)).toBeGreaterThan(payload.data.length);
  expect(Math.max(...lengths)).toBeLessThanOrEqual(FRAME_BYTES);
});

test("a burst stays below even the lowest maxUnsentBytes", () => {
  const { core } = new LoneMessagesCore();
  const limits = { ...DEFAULT_LIMITS, maxUnsentBytes: 65_536 };
  let unsentBytes = 0;
  const send = (_linkId: number, { length }: Uint8Array): void => {
    unsentBytes += length;
  };
  const driver = new MessagesDriver({
    core,
    environment: ENVIRONMENT,
    codec: new MessageCodec(limits),
    limits,
    links: { ...LINKS, send, unsentBytes: () => unsentBytes },
    listener: { onServe: NOTHING, onAbort: NOTHING, onReply: NOTHING },
  });
  driver.onLinkReady({ linkId: 1, address: "10.0.0.2:7946", process: 2, capabilities: 3 });
  const payload = new Uint8Array(60_000);
  for (const _ of [1, 2, 3]) {
    core.topics.publish("t", { encoding: "bytes", payload }, DEFAULT_RETENTION, driver.now());
  }
  driver.step();
  driver.settle();
  expect(unsentBytes).toBeGreaterThan(0);
  expect(unsentBytes).toBeLessThan(limits.maxUnsentBytes);
});

test("a member that requests one answer a thousand times and reads none is dropped before memory fills", () => {
  const { core } = new LoneMessagesCore();
  core.requests.addHandler("task", { concurrency: 1, maxWaiting: 1 });
  const codec = new MessageCodec(DEFAULT_LIMITS);
  let mostBytes = 0;
  const links: MessageLinks = {
    ...LINKS,
    isOpen: () => mostBytes <= DEFAULT_LIMITS.maxUnsentBytes,
    unsentBytes: () => DEFAULT_LIMITS.maxUnsentBytes,
    onHeld: (_linkId, bytes) => {
      mostBytes = Math.max(mostBytes, bytes);
    },
  };
  const driver = new MessagesDriver({
    core,
    environment: ENVIRONMENT,
    codec,
    limits: DEFAULT_LIMITS,
    links,
    listener: {
      onServe: ({ serveId }) => {
        const data = new Uint8Array(DEFAULT_LIMITS.maxPayloadBytes);
        core.requests.answer(
          serveId,
          { type: "answered", payload: { encoding: "bytes", data } },
          driver.now(),
        );
      },
      onAbort: NOTHING,
      onReply: NOTHING,
    },
  });
  driver.onLinkReady({ linkId: 1, address: "10.0.0.2:7946", process: 2, capabilities: 1 });
  const requests = new MessageOutbox();
  const ask = (copies: number): void => {
    for (let copy = 0; copy < copies; copy += 1) requests.add(codec.encode(requestOf(1)));
    driver.onData(1, requests.take(requests.byteLength));
  };
  ask(1);
  driver.step();
  ask(1_000);
  driver.step();
  driver.settle();
  expect(mostBytes).toBeGreaterThan(DEFAULT_LIMITS.maxUnsentBytes);
  expect(mostBytes).toBeLessThan(4 * DEFAULT_LIMITS.maxUnsentBytes);
});
