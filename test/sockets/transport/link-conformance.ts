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

/** Returns the error code with which a link ended. Fails the test if it ended without an error. */
function codeOf(end: LinkEnd): string {
  return "error" in end ? end.error.code : expect.fail(`no error in ${end.type}`);
}

export function describeLinks(newTransport: () => Transport): void {
  test("a link accepts frames before it has connected, and never invokes its callbacks synchronously", async () => {
    const host = await hostLinks(newTransport(), (link) => {
      link.react = (frame) => link.link.send(frame);
    });
    const near = TestLink.open(newTransport(), { address: host.address });
    near.send("one", "", "three");
    expect(near.link.unsentBytes).toBe(8);
    await eventually(() => expect(near.texts).toEqual(["one", "", "three"]));
    await eventually(() => expect(near.link.unsentBytes).toBe(0));
  });

  test("a link carries 10,000 frames in both directions at the same time, in order", async () => {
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

  test("a link carries a frame of a megabyte in each direction", async () => {
    const { near, far } = await linked(newTransport);
    const big = new Uint8Array(1_048_576).map((_, index) => index % 251);
    near.link.send(big);
    far.link.send(big);
    await eventually(() => expect([near.frames.length, far.frames.length]).toEqual([2, 2]));
    for (const { frames } of [near, far]) {
      expect(Buffer.compare(frames[1] ?? message(""), big)).toBe(0);
    }
  });

  test("each link has its own connection, and calls to the same address still work", async () => {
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
  test("a link that the dialling side closes still delivers all earlier frames", async () => {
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

  test("a link that the accepting side closes still delivers all earlier frames", async () => {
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

  test("if both sides close a link at the same time, neither side's onEnd is called", async () => {
    const { caller, near, far } = await linked(newTransport);
    near.link.close();
    far.link.close();
    await eventually(() => expect(caller.connectionCount).toBe(0));
    await someTurns();
    expect([near.ends, far.ends]).toEqual([[], []]);
  });

  test("a link that is closed before it has connected still delivers its frames and its close to the other side", async () => {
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
    "a link that the accepting side refuses reports the reason %j to the dialling side",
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

  test("a link that the accepting side refuses after its first frame reports the reason to the dialling side", async () => {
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

  test('a link ends as "unserved" if the server accepts no links at that method path', async () => {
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

  test("a link is reported as broken to the dialling side when the accepting transport closes", async () => {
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

  test("a link is reported as broken to the accepting side when the dialling transport closes", async () => {
    const { caller, near, far } = await linked(newTransport);
    await caller.close();
    expect(caller.connectionCount).toBe(0);
    const end = await far.ended();
    expect(end.type).toBe("broken");
    expect(codeOf(end)).toBe("CALL_UNREACHABLE");
    expect(near.ends).toEqual([]);
    expect(far.link.unsentBytes).toBe(0);
  });

  test("a link to an invalid address or a closed port is reported as broken, not as timed out", async () => {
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

  test("a link is reported as timed out if the other side stays silent", async () => {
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

  test("a link to a silent server is reported as overdue, and then as timed out when its grace period (graceMs) has passed too", async () => {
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

  test("closing a transport invokes no callbacks of its own links, and the closed transport opens no further link", async () => {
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

  test("a link and its transport can be closed from the link's own callbacks", async () => {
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
