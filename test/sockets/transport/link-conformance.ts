// The link tests of the transport conformance suite.

import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import type { LinkEnd, Transport } from "../../../src/transport/transport.js";
import { eventually } from "../../support/eventually.js";
import { startSilentHost, unusedAddress } from "../../support/hosts.js";
import { callBy, echo, listenWith, message, messagesOf, textsOf } from "./calling.js";
import { hostLinks, LINK, type LinkHost, TestLink } from "./linking.js";

/** The two sides of a link, and their transports. */
interface Pair {
  readonly caller: Transport;
  readonly listener: Transport;
  readonly host: LinkHost;
  readonly near: TestLink;
  readonly far: TestLink;
}

/** Returns a link over which one frame has been sent in each direction. */
async function linked(newTransport: () => Transport): Promise<Pair> {
  const listener = newTransport();
  const host = await hostLinks(listener, (link) => link.send("welcome"));
  const caller = newTransport();
  const near = TestLink.open(caller, { address: host.address });
  near.send("hello");
  const far = await host.first();
  await eventually(() => expect([near.texts, far.texts]).toEqual([["welcome"], ["hello"]]));
  return { caller, listener, host, near, far };
}

/** Waits for enough event-loop iterations that an unwanted event would have arrived. */
async function someTurns(): Promise<void> {
  for (let turn = 0; turn < 100; turn += 1) await nextTurn();
}

/** Returns the error code of a link's end. Fails the test if the end has no error. */
function codeOf(end: LinkEnd): string {
  return "error" in end ? end.error.code : expect.fail(`no error in ${end.type}`);
}

export function describeLinks(newTransport: () => Transport): void {
  test("accepts frames before it has connected, and never calls its listener synchronously", async () => {
    const host = await hostLinks(newTransport(), (link) => {
      link.react = (frame) => link.link.send(frame);
    });
    const near = TestLink.open(newTransport(), { address: host.address });
    near.send("one", "", "three");
    expect(near.link.unsentBytes).toBe(8);
    await eventually(() => expect(near.texts).toEqual(["one", "", "three"]));
    await eventually(() => expect(near.link.unsentBytes).toBe(0));
  });

  test("carries 10,000 frames in both directions at the same time, in order", async () => {
    const frames = messagesOf(10_000);
    const host = await hostLinks(newTransport(), (link) => {
      for (const frame of frames) link.link.send(frame);
    });
    const near = TestLink.open(newTransport(), { address: host.address });
    for (const frame of frames) near.link.send(frame);
    const far = await host.first();
    await eventually(() => {
      expect([near.frames.length, far.frames.length]).toEqual([10_000, 10_000]);
    });
    const texts = frames.map((frame) => Buffer.from(frame).toString());
    expect(near.texts).toEqual(texts);
    expect(far.texts).toEqual(texts);
    await eventually(() => {
      expect([near.link.unsentBytes, far.link.unsentBytes]).toEqual([0, 0]);
    });
  });

  test("carries a frame of a megabyte each way", async () => {
    const { near, far } = await linked(newTransport);
    const big = new Uint8Array(1_048_576).map((_, index) => index % 251);
    near.link.send(big);
    far.link.send(big);
    await eventually(() => expect([near.frames.length, far.frames.length]).toEqual([2, 2]));
    for (const { frames } of [near, far]) {
      expect(Buffer.compare(frames[1] ?? message(""), big)).toBe(0);
    }
  });

  test("has its own connection, separate from other links and from calls", async () => {
    const { caller, host, near } = await linked(newTransport);
    expect(caller.connectionCount).toBe(1);
    const second = TestLink.open(caller, { address: host.address });
    expect(caller.connectionCount).toBe(2);
    await eventually(() => expect(second.texts).toEqual(["welcome"]));
    const outcome = await callBy(caller, { address: host.address, messages: [message("call")] });
    expect(textsOf(outcome)).toEqual(["call"]);
    for (const { link } of [near, second]) link.close();
    await eventually(() => expect(caller.connectionCount).toBeLessThan(2));
  });
}

export function describeLinkEnds(newTransport: () => Transport): void {
  test("by the dialler's close delivers all earlier frames", async () => {
    const { caller, near, far } = await linked(newTransport);
    near.send("the last");
    near.link.close();
    near.send("too late");
    near.link.close();
    expect(await far.ended()).toEqual({ type: "closed" });
    expect(far.texts).toEqual(["hello", "the last"]);
    far.send("into the void");
    await eventually(() => expect(caller.connectionCount).toBe(0));
    expect(near.ends).toEqual([]);
    expect(near.texts).toEqual(["welcome"]);
    expect(near.link.unsentBytes).toBe(0);
  });

  test("by the listener's close delivers all earlier frames", async () => {
    const { caller, near, far } = await linked(newTransport);
    far.send("the last");
    far.link.close();
    far.send("too late");
    expect(await near.ended()).toEqual({ type: "closed" });
    expect(near.texts).toEqual(["welcome", "the last"]);
    expect(caller.connectionCount).toBe(0);
    near.send("into the void");
    near.link.close();
    await someTurns();
    expect([near.ends, far.ends]).toEqual([[{ type: "closed" }], []]);
  });

  test("because both sides close it at the same time is reported to neither side", async () => {
    const { caller, near, far } = await linked(newTransport);
    near.link.close();
    far.link.close();
    await eventually(() => expect(caller.connectionCount).toBe(0));
    await someTurns();
    expect([near.ends, far.ends]).toEqual([[], []]);
  });

  test("because it is closed before it has connected still delivers its frames and its close to the other side", async () => {
    const host = await hostLinks(newTransport());
    const near = TestLink.open(newTransport(), { address: host.address });
    near.send("hello and good-bye");
    near.link.close();
    const far = await host.first();
    expect(await far.ended()).toEqual({ type: "closed" });
    expect(far.texts).toEqual(["hello and good-bye"]);
    expect(near.ends).toEqual([]);
  });

  test.each(["wrong cluster", "100 % not ü \ud83d\ude00 that\nway"])(
    "because the listener refuses it reports the reason %j to the dialler",
    async (reason) => {
      const host = await hostLinks(newTransport(), (link) => link.link.refuse(reason));
      const caller = newTransport();
      const near = TestLink.open(caller, { address: host.address });
      near.send("hello");
      const end = await near.ended();
      expect(end.type).toBe("refused");
      expect(end).toHaveProperty("reason", expect.stringContaining(reason.slice(0, 10)));
      expect(caller.connectionCount).toBe(0);
      const far = await host.first();
      far.send("no more");
      far.link.refuse("again");
      await someTurns();
      expect(far).toMatchObject({ frames: [], ends: [] });
      expect(near.frames).toEqual([]);
    },
  );

  test("because the listener refuses it after its first frame also reports the reason", async () => {
    const host = await hostLinks(newTransport(), (link) => {
      link.react = () => link.link.refuse("not with that");
    });
    const near = TestLink.open(newTransport(), { address: host.address });
    near.send("hello");
    expect(await near.ended()).toEqual({ type: "refused", reason: "not with that" });
    const far = await host.first();
    expect(far.texts).toEqual(["hello"]);
    expect(far.ends).toEqual([]);
  });

  test("is reported as unserved if the listener accepts no links at that path", async () => {
    const without = await listenWith(newTransport(), echo);
    const host = await hostLinks(newTransport());
    const caller = newTransport();
    const ends = await Promise.all([
      TestLink.open(caller, { address: without }).ended(),
      TestLink.open(caller, { address: host.address, method: `${LINK}2` }).ended(),
    ]);
    expect(ends).toEqual([{ type: "unserved" }, { type: "unserved" }]);
    expect(host.links).toEqual([]);
    expect(caller.connectionCount).toBe(0);
  });

  test("because the listener's transport closes is reported to the dialler as broken", async () => {
    const { caller, listener, near, far } = await linked(newTransport);
    await listener.close();
    const end = await near.ended();
    expect(end.type).toBe("broken");
    expect(codeOf(end)).toBe("CALL_UNREACHABLE");
    expect(caller.connectionCount).toBe(0);
    far.send("from the grave");
    far.link.close();
    expect(far.ends).toEqual([]);
  });

  test("because the dialler's transport closes is reported to the listener as broken", async () => {
    const { caller, near, far } = await linked(newTransport);
    await caller.close();
    expect(caller.connectionCount).toBe(0);
    const end = await far.ended();
    expect(end.type).toBe("broken");
    expect(codeOf(end)).toBe("CALL_UNREACHABLE");
    expect(near.ends).toEqual([]);
    expect(far.link.unsentBytes).toBe(0);
  });

  test("because nothing listens at the address is reported as broken, without waiting for its timeout", async () => {
    const caller = newTransport();
    for (const address of [await unusedAddress(), "nonsense", "", "host:1\n"]) {
      const near = TestLink.open(caller, { address });
      near.send("hello?");
      const end = await near.ended();
      expect(end.type).toBe("broken");
      expect(codeOf(end)).toBe("CALL_UNREACHABLE");
      expect(end).toHaveProperty("error.message", expect.stringContaining(address));
    }
    expect(caller.connectionCount).toBe(0);
  });

  test("because the other side stays silent is reported as timed out", async () => {
    const mute = await hostLinks(newTransport());
    const caller = newTransport();
    for (const address of [(await startSilentHost()).address, mute.address]) {
      const near = TestLink.open(caller, { address, timeoutMs: 300 });
      near.send("hello?");
      const end = await near.ended();
      expect(end.type).toBe("timed-out");
      expect(codeOf(end)).toBe("CALL_TIMEOUT");
      expect(end).toHaveProperty("error.message", expect.stringContaining(address));
    }
    expect(caller.connectionCount).toBe(0);
    expect((await (await mute.first()).ended()).type).toBe("broken");
  });

  test("by timing out is first reported as overdue, if it has graceMs and its connection was accepted", async () => {
    const { address } = await startSilentHost();
    const events: string[] = [];
    newTransport().openLink(
      { address, method: LINK, timeoutMs: 300, graceMs: 100 },
      {
        onFrame: () => {},
        onDrained: () => {},
        onOverdue: () => events.push("overdue"),
        onEnd: ({ type }) => events.push(type),
      },
    );
    await eventually(() => expect(events).toEqual(["overdue", "timed-out"]));
  });

  test("because its own transport closes reports nothing, and the closed transport opens no further link", async () => {
    const host = await hostLinks(newTransport(), (link) => link.send("welcome"));
    const caller = newTransport();
    const addresses = [host.address, (await startSilentHost()).address, "nonsense"];
    const links = addresses.map((address) => TestLink.open(caller, { address, timeoutMs: 100 }));
    await caller.close();
    const late = TestLink.open(caller, { address: host.address, timeoutMs: 100 });
    late.send("hello?");
    late.link.close();
    const other = newTransport();
    await TestLink.open(other, {
      address: (await startSilentHost()).address,
      timeoutMs: 300,
    }).ended();
    for (const link of [...links, late]) expect(link).toMatchObject({ frames: [], ends: [] });
    expect(late.link.unsentBytes).toBe(0);
    expect(caller.connectionCount).toBe(0);
  });

  test("can be closed from its own callbacks, as can its transport", async () => {
    const listener = newTransport();
    const host = await hostLinks(listener, (link) => {
      link.send("one", "two");
      link.react = () => void listener.close();
    });
    const caller = newTransport();
    const near = TestLink.open(caller, { address: host.address });
    near.react = () => near.link.close();
    await eventually(() => expect(near.texts).toEqual(["one"]));
    await eventually(() => expect(caller.connectionCount).toBe(0));
    const last = TestLink.open(caller, { address: host.address });
    last.send("close");
    expect((await last.ended()).type).toBe("broken");
    expect(near.texts).toEqual(["one"]);
    expect(host.links[1]?.ends).toEqual([]);
  });
}
