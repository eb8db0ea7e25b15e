// Tests requests as applications use them: bursts, nested calls, typed definitions, and a leave under load.

import { AsyncLocalStorage } from "node:async_hooks";
import { deserialize, serialize } from "node:v8";
import { defineRequest } from "gossip";
import * as v from "valibot";
import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { errorOf, startCluster, startPeer } from "../support/peers.js";

function gate() {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

test("a burst of requests beyond maxRequestsPerMember is handled completely and in order", async () => {
  const [asker, peer] = await startCluster(2, { limits: { maxRequestsPerMember: 8 } });
  const seen: number[] = [];
  peer.handle("note", { schema: v.number() }, (number) => void seen.push(number));
  const numbers = Array.from({ length: 500 }, (_, index) => index);
  await Promise.all(numbers.map((number) => asker.request(peer, "note", number)));
  expect(seen).toEqual(numbers);
});

test("request handlers on two members that call each other do not deadlock under a burst with the default limits", {
  tags: "slow",
}, async () => {
  const [asker, peer] = await startCluster(2);
  for (const each of [asker, peer]) {
    each.handle("down", { schema: v.number() }, (depth, { from }) => {
      return depth === 0 ? "bottom" : each.request(from, "down", depth - 1);
    });
  }
  const burst = Array.from({ length: 2_000 }, () => asker.request(peer, "down", 2));
  expect(new Set(await Promise.all(burst))).toEqual(new Set(["bottom"]));
});

test("requests that time out stop counting against maxRequestsPerMember even if their handlers hang", async () => {
  const [asker, peer] = await startCluster(2, { limits: { maxRequestsPerMember: 2 } });
  peer.handle("hang", {}, () => new Promise(() => {}));
  peer.handle("ping", {}, () => "pong");
  for (let count = 0; count < 4; count++) {
    const error = await errorOf(asker.request(peer, "hang", undefined, { timeoutMs: 20 }));
    expect(error.reason).toBe("timed-out");
  }
  expect(await asker.request(peer, "ping")).toBe("pong");
});

test.each(["thread", "worker"])(
  "a request made with defineRequest() supports a custom codec and headers (detector mode: %s)",
  async (mode) => {
    const [asker, peer] = await startCluster(2, mode === "worker" ? { detector: mode } : {});
    const codec = { encode: serialize, decode: deserialize };
    const tag = defineRequest("tag", {
      schema: v.set(v.string()),
      answer: v.set(v.string()),
      codec,
    });
    peer.handle(tag, {}, (tags, { headers }) => tags.add(headers["trace"] ?? "none"));
    const tags = await asker.request(peer, tag, new Set(["a"]), { headers: { trace: "t" } });
    expect([...tags]).toEqual(["a", "t"]);
    expect(await errorOf(asker.request(peer, "tag", 1))).toMatchObject({ reason: "refused" });
  },
);

test("a request handler's answer schema strips unknown fields before the answer is sent, and its transforms apply once, at the caller", async () => {
  const peer = await startPeer();
  const answer = v.object({
    count: v.pipe(
      v.number(),
      v.transform((count) => count + 1),
    ),
  });
  peer.handle("row", { answer }, () => ({ count: 1, secret: "s" }));
  expect(await peer.request(peer, "row")).toEqual({ count: 1 });
  expect(await peer.request(peer, "row", undefined, { answer })).toEqual({ count: 2 });
});

test("a request handler inherits no AsyncLocalStorage context from another request", async () => {
  const peer = await startPeer();
  const storage = new AsyncLocalStorage<string>();
  peer.handle("whose", { concurrency: 1 }, () => {
    const store = storage.getStore() ?? "nobody";
    storage.enterWith("earlier handler");
    return store;
  });
  const asked = ["a", "b"].map((name) => storage.run(name, () => peer.request(peer, "whose")));
  expect(await Promise.all(asked)).toEqual(["nobody", "nobody"]);
  storage.disable();
});

test("a request made before the peer has joined waits until its target member is known", async () => {
  const peer = await startPeer();
  peer.handle("ping", {}, () => "pong");
  const asker = await startPeer({ seeds: [peer.address] });
  expect(await asker.request(peer, "ping")).toBe("pong");
});

test("leave() finishes running and queued incoming requests, and their handlers can still send requests", async () => {
  const [asker, peer] = await startCluster(2);
  const { open, opened } = gate();
  asker.handle("lookup", {}, () => "found");
  peer.handle("work", { concurrency: 1 }, async () => {
    await opened;
    return await peer.request(asker, "lookup");
  });
  const answers = [1, 2, 3].map(() => asker.request(peer, "work"));
  await eventually(() => expect(peer.stats().queues.heldRequests.length).toBe(3));
  const left = peer.leave();
  open();
  expect(await Promise.all(answers)).toEqual(["found", "found", "found"]);
  await left;
});

test("under load, every request to a leaving member is either answered or fails as not-sent without having run", async () => {
  const [asker, peer] = await startCluster(2);
  let [ran, answered] = [0, 0];
  peer.handle("work", {}, () => {
    if (++ran === 200) void peer.leave();
  });
  const loop = async (): Promise<void> => {
    for (; ; answered++) await asker.request(peer, "work");
  };
  const errors = await Promise.all(Array.from({ length: 32 }, () => errorOf(loop())));
  expect(new Set(errors.map(({ reason }) => reason))).toEqual(new Set(["not-sent"]));
  expect(answered).toBe(ran);
});

test("requestAny balances across the members with a handler, honours the near and where options, and fails if no member has a handler", async () => {
  const peers = await startCluster(4);
  const [asker] = peers;
  await Promise.all(peers.map((peer) => peer.ready()));
  for (const [index, peer] of peers.entries()) {
    if (index >= 2) peer.handle("who", {}, () => index);
    peer.updateInfo({ name: `p${index}`, metadata: { zone: index === 2 ? "b" : "a" } });
  }
  await asker.waitFor(() => asker.members({ where: "zone and ready" }).size === 4);
  const answersTo = async (options = {}) => {
    const burst = Array.from({ length: 60 }, () => asker.requestAny("who", undefined, options));
    return new Set(await Promise.all(burst));
  };
  await eventually(async () => expect(await answersTo()).toEqual(new Set([2, 3])));
  expect(await answersTo({ near: "zone" })).toEqual(new Set([3]));
  expect(await answersTo({ where: "zone=b" })).toEqual(new Set([2]));
  expect(await errorOf(asker.requestAny("nobody"))).toMatchObject({ reason: "no-handler" });
});

test("requestAny waits for the peer to join, and loses no request when a member with a handler leaves", async () => {
  const [staying, peer] = await startCluster(2);
  let ran = 0;
  for (const each of [staying, peer]) {
    each.handle("work", {}, () => {
      if (++ran === 100) void peer.leave();
    });
  }
  const asker = await startPeer({ seeds: [staying.address] });
  const loop = async (): Promise<void> => {
    for (let count = 0; count < 50; count++) await asker.requestAny("work");
  };
  await Promise.all(Array.from({ length: 16 }, loop));
  expect(ran).toBe(800);
});

test("a burst of request answers that exceeds limits.maxUnsentBytesOfAll arrives completely", {
  tags: "slow",
}, async () => {
  const [asker, server] = await startCluster(2, { limits: { maxUnsentBytesOfAll: 4 << 20 } });
  const running = [];
  server.handle("file", {}, async () => {
    await new Promise((answer) => {
      if (running.push(answer) === 300) for (const each of running) each();
    });
    return new Uint8Array(60_000);
  });
  const files = await Promise.all(
    Array.from({ length: 300 }, () => asker.request(server.address, "file")),
  );
  expect(files.every((file) => file.length === 60_000)).toBe(true);
  expect(server.stats().requestsHandled.answered).toBe(300);
});
