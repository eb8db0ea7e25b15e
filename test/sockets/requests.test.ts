// Tests `peer.request()` to one member and `peer.ask()` to many members, over real connections.

import { GossipError, type Peer, type QuestionReply } from "gossip";
import * as v from "valibot";
import { describe, expect, test, vi } from "vitest";
import { eventually } from "../support/eventually.js";
import { errorOf, startCluster, startPeer } from "../support/peers.js";

const Task = v.object({ index: v.string(), shards: v.number() });

/** Collects the replies to a question, sorted by the sender's address. */
async function repliesTo(question: AsyncIterable<QuestionReply>): Promise<QuestionReply[]> {
  const replies: QuestionReply[] = [];
  for await (const reply of question) replies.push(reply);
  return replies.sort((a, b) => (a.from < b.from ? -1 : 1));
}

/** Returns a promise together with its `resolve` function. */
function deferred<T>() {
  let resolve = (_value: T): void => {};
  const promise = new Promise<T>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}

function byAddress(peers: readonly Peer[]): readonly Peer[] {
  return peers.toSorted((a, b) => (a.address < b.address ? -1 : 1));
}

describe("a request", () => {
  test("a request is answered by the handler registered under its name, and the handler receives the sender's address", async () => {
    const [asker, peer] = await startCluster(2);
    peer?.handle("reindex", { schema: Task }, async (task, { from }) => {
      return { from, done: task.shards };
    });
    const answer = await asker.request(peer?.address ?? "", "reindex", { index: "a", shards: 3 });
    expect(answer).toEqual({ from: asker.address, done: 3 });
  });

  test("a request and its answer can each carry limits.maxPayloadBytes, and a larger request is rejected", async () => {
    const limits = { maxPayloadBytes: 1_048_576 };
    const [asker, peer] = await startCluster(2, { limits });
    peer?.handle("echo", {}, (task) => task);
    const task = new Uint8Array(1_048_576).map((_, index) => index * 7);
    const answer = await asker.request(peer?.address ?? "", "echo", task);
    expect(Buffer.from(answer as Uint8Array).equals(task)).toBe(true);
    const error = await errorOf(
      asker.request(peer?.address ?? "", "echo", new Uint8Array(1_048_577)),
    );
    expect(error.code).toBe("INVALID_VALUE");
  });

  test("a failed request has a reason that tells its causes apart: no-handler, refused, handler-failed, timed-out or not-sent", async () => {
    const [asker, peer] = await startCluster(2);
    const address = peer?.address ?? "";
    peer?.handle("reindex", { schema: Task }, () => {
      throw Object.assign(new Error("the disk is full"), { code: "ENOSPC" });
    });
    peer?.handle("counts", { schema: v.string(), answer: v.number() }, (() => "many") as never);
    peer?.handle("hangs", {}, () => new Promise(() => {}));
    const failure = (name: string, value: unknown, timeoutMs?: number) =>
      errorOf(asker.request(address, name, value, { timeoutMs }));
    expect(await failure("unknown", 1)).toMatchObject({ reason: "no-handler" });
    expect(await failure("reindex", { index: 1 })).toMatchObject({ reason: "refused" });
    const error = await failure("reindex", { index: "a", shards: 1 });
    expect(error).toMatchObject({ code: "REQUEST_FAILED", reason: "handler-failed" });
    expect(error).toMatchObject({ message: "the disk is full", handlerCode: "ENOSPC" });
    expect(await failure("counts", "all")).toMatchObject({ handlerCode: "INVALID_VALUE" });
    expect(await failure("hangs", undefined, 50)).toMatchObject({ reason: "timed-out" });
    const nobody = await errorOf(asker.request("127.0.0.1:1", "reindex", 1));
    expect(nobody).toMatchObject({ reason: "not-sent" });
  });

  test("aborting a request at its sender also aborts the handler's signal", async () => {
    const [asker, peer] = await startCluster(2);
    const aborted = deferred<unknown>();
    const begun = deferred<void>();
    peer?.handle("long", {}, (_, { signal }) => {
      signal.addEventListener("abort", () => aborted.resolve(signal.reason));
      begun.resolve();
      return aborted.promise;
    });
    const controller = new AbortController();
    const { signal } = controller;
    const answer = asker.request(peer?.address ?? "", "long", undefined, { signal });
    await begun.promise;
    controller.abort("no longer wanted");
    await expect(answer).rejects.toBe("no longer wanted");
    expect(await aborted.promise).toBeInstanceOf(GossipError);
  });

  test("a request fails as unsupported if the sending peer uses the legacy protocol", async () => {
    const peer = await startPeer({ failureDetection: "immediate" });
    const error = await errorOf(peer.request(peer.address, "any"));
    expect(error).toMatchObject({ reason: "unsupported" });
  });
});

test("a request's answer of 1 MB arrives even if the answering member leaves right after its handler returns", async () => {
  const limits = { maxPayloadBytes: 1_048_576 };
  const asker = await startPeer({ limits });
  const peer = await startPeer({ limits, seeds: [asker.address] });
  await eventually(() => expect(asker.members().size).toBe(2));
  peer.handle("file", {}, () => new Uint8Array(1_000_000));
  const served = vi.fn();
  const answer = asker.request(peer.address, "file").then(served);
  await eventually(() => expect(peer.stats().queues.heldRequests.length).toBe(1));
  await peer.handlersSettled();
  await peer.leave();
  await answer;
  expect(served.mock.lastCall?.[0]).toHaveLength(1_000_000);
});

describe("a handler", () => {
  test("the error message of a failed request handler is truncated to 1,024 characters for the sender", async () => {
    const peer = await startPeer();
    peer.handle("fails", {}, () => Promise.reject(new Error("e".repeat(1_025))));
    expect((await errorOf(peer.request(peer.address, "fails"))).message).toHaveLength(1_024);
  });

  test("a request handler can be removed and replaced by another handler of the same name", async () => {
    const peer = await startPeer();
    const remove = peer.handle("name", {}, () => "first");
    expect(() => peer.handle("name", {}, () => "second")).toThrow(GossipError);
    remove();
    expect(await errorOf(peer.request(peer.address, "name"))).toMatchObject({
      reason: "no-handler",
    });
    using _handler = peer.handle("name", {}, () => "second");
    remove();
    expect(await peer.request(peer.address, "name")).toBe("second");
  });
});

describe("a question", () => {
  test("peer.ask() yields an answer or a failure from each targeted member, and then ends", async () => {
    const peers = await startCluster(4);
    for (const [index, peer] of peers.entries()) {
      if (index < 3) peer.handle("cache-size", {}, () => index);
    }
    const replies = await repliesTo(peers[0].ask("cache-size"));
    const expected = byAddress(peers).map((peer) => {
      const index = peers.indexOf(peer);
      const from = peer.address;
      if (index < 3) return { type: "answered", from, value: index };
      return { type: "failed", from, reason: "no-handler", message: expect.any(String) };
    });
    expect(replies).toEqual(expected);
  });

  test("peer.ask() aborts the handlers that are still running when the caller stops iterating early", async () => {
    const peers = await startCluster(2);
    const [begun, aborted] = [deferred<void>(), deferred<void>()];
    // Answer only after the other member's handler has started. If `ask()` ended sooner, the other handler would start
    // with an already aborted signal and never see the abort event.
    peers[0].handle("quick", {}, () => begun.promise.then(() => 1));
    peers[1]?.handle("quick", {}, (_, { signal }) => {
      signal.addEventListener("abort", () => aborted.resolve());
      begun.resolve();
      return aborted.promise;
    });
    for await (const reply of peers[0].ask("quick")) {
      expect(reply).toMatchObject({ value: 1 });
      break;
    }
    await aborted.promise;
  });

  test("peer.ask() yields a failure for a member that has not answered when the asking peer stops", async () => {
    const [asker, peer] = await startCluster(2);
    peer?.handle("slow", {}, () => new Promise(() => {}));
    const question = asker.ask("slow", undefined, {
      where: (member) => member.address !== asker.address,
    });
    // This promise is not awaited, and must not cause an unhandled rejection.
    void asker.ask("slow").next();
    await asker.stop();
    expect(await repliesTo(question)).toEqual([
      expect.objectContaining({ type: "failed", from: peer?.address, reason: "timed-out" }),
    ]);
  });

  test("peer.ask() yields nothing if its filter matches no member", async () => {
    const peer = await startPeer();
    expect(await repliesTo(peer.ask("any", undefined, { where: () => false }))).toEqual([]);
  });
});
