// Tests of a simulated link: ordered frames in both directions, backpressure from a stalled reader, and closing the
// link when a message is too large.

import { beforeEach, describe, expect, test } from "vitest";
import { BareWorld, Notes } from "../../../test/simulated/simulator/bare-world.js";
import type { Link, LinkEnd, LinkListener } from "../../transport/transport.js";
import type { Host } from "./host.js";

/** The receive window: how many bytes of a link a machine buffers until its process reads them. */
const WINDOW_BYTES = 256 * 1_024;

let world: BareWorld;
let notes: Notes;
let client: Host;
let server: Host;
/** The server's side of the link, set when the server accepts it. */
let far: Link | undefined;

/** Returns a listener that records the length of each frame, and how the link ended. */
function noting(who: string): LinkListener {
  return {
    onFrame: (frame) => notes.note(`${who} got ${frame.length}`),
    onDrained: () => {},
    onEnd: (end) => notes.note(`${who} saw it ${textOf(end)}`),
  };
}

function textOf(end: LinkEnd): string {
  if (end.type === "refused") return `refused: ${end.reason}`;
  const hasError = end.type === "broken" || end.type === "timed-out";
  return hasError ? `${end.type}: ${end.error.message}` : end.type;
}

/** Opens a link from the client to the server, and sends one frame in each direction. */
function open(): Link {
  const request = { address: server.address, method: "/test.Links/Open", timeoutMs: 2_000 };
  const near = world.transport(client).openLink(request, noting("client"));
  near.send(new Uint8Array(1));
  world.advance(1_000);
  far?.send(new Uint8Array(2));
  world.advance(1_000);
  return near;
}

beforeEach(() => {
  far = undefined;
  world = new BareWorld();
  notes = new Notes(world);
  client = world.host();
  server = world.linkServer((link) => {
    far = link;
    return noting("server");
  });
});

test("frames on a simulated link arrive in order, and leave no unsent bytes", () => {
  const near = open();
  for (const length of [30, 10, 20]) near.send(new Uint8Array(length));
  world.advance(1_000);
  expect(notes.all.map(([, what]) => what)).toEqual([
    "server got 1",
    "client got 2",
    "server got 30",
    "server got 10",
    "server got 20",
  ]);
  expect([near.unsentBytes, far?.unsentBytes]).toEqual([0, 0]);
});

describe("a message above the receiver's size limit", () => {
  const LONG = "broken: a message of 11 bytes is longer than limits.maxMessageBytes";

  test("a message above the receiver's size limit closes a simulated link at both ends, and is not delivered", () => {
    server.maxMessageBytes = 10;
    const near = open();
    near.send(new Uint8Array(10));
    near.send(new Uint8Array(11));
    near.send(new Uint8Array(5));
    world.advance(1_000);
    expect(notes.all.slice(2)).toEqual([
      [2_010, "server got 10"],
      [2_010, `server saw it ${LONG}`],
      [2_020, `client saw it ${LONG}`],
    ]);
    expect(server.counters.messagesReceived).toBe(2);
  });

  test("an oversized message from the accepting side closes a simulated link at both ends", () => {
    client.maxMessageBytes = 10;
    open();
    far?.send(new Uint8Array(11));
    world.advance(1_000);
    expect(notes.all.slice(2)).toEqual([
      [2_010, `client saw it ${LONG}`],
      [2_020, `server saw it ${LONG}`],
    ]);
  });

  test("a new simulated link works after an oversized message has closed an earlier link", () => {
    server.maxMessageBytes = 10;
    open().send(new Uint8Array(11));
    world.advance(1_000);
    const request = { address: server.address, method: "/test.Links/Open", timeoutMs: 2_000 };
    world.transport(client).openLink(request, noting("client again")).send(new Uint8Array(10));
    world.advance(1_000);
    expect(notes.all.at(-1)?.[1]).toBe("server got 10");
  });
});

describe("a stalled reader", () => {
  const FRAME_BYTES = WINDOW_BYTES / 4;

  /** Sends `count` frames and waits for them to arrive. Four frames fill the receive window. */
  function sendFrames(near: Link, count: number): void {
    for (let sent = 0; sent < count; sent += 1) near.send(new Uint8Array(FRAME_BYTES));
    world.advance(1_000);
  }

  test.each([
    { how: "paused", stop: () => server.pause(), goOn: () => server.resume() },
    { how: "blocked", stop: () => server.block(), goOn: () => server.unblock() },
  ])(
    "while the reader of a simulated link is $how, the sender buffers the bytes that exceed the receive window",
    (one) => {
      const near = open();
      one.stop();
      sendFrames(near, 4);
      expect(near.unsentBytes).toBe(0);
      sendFrames(near, 3);
      expect(near.unsentBytes).toBe(3 * FRAME_BYTES);
      expect(notes.all).toHaveLength(2);
      one.goOn();
      expect(near.unsentBytes).toBe(0);
      expect(notes.all).toHaveLength(9);
      sendFrames(near, 4);
      expect(near.unsentBytes).toBe(0);
    },
  );

  test("a paused reader has a separate receive window for each simulated link", () => {
    const [first, second] = [open(), open()];
    server.pause();
    sendFrames(first, 6);
    sendFrames(second, 4);
    expect([first.unsentBytes, second.unsentBytes]).toEqual([2 * FRAME_BYTES, 0]);
  });

  test("a reader that is busy, but not paused or blocked, causes no backpressure on a simulated link", () => {
    const near = open();
    server.work(500, () => {});
    for (let sent = 0; sent < 20; sent += 1) near.send(new Uint8Array(FRAME_BYTES));
    world.advance(100);
    expect(near.unsentBytes).toBe(0);
    expect(notes.all).toHaveLength(2);
    world.advance(1_000);
    expect(notes.all).toHaveLength(22);
  });
});

test("a host's bandwidth limit slows only the messages that this host sends", () => {
  const near = open();
  client.bytesPerMs = 10;
  near.send(new Uint8Array(1_000));
  far?.send(new Uint8Array(1_000));
  world.advance(1_000);
  expect(notes.all.slice(2)).toEqual([
    [2_010.008, "client got 1000"],
    [2_110, "server got 1000"],
  ]);
});
