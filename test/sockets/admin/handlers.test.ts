// Tests how clients of the admin service act as request handlers, over a stream or by polling.

import { PassThrough } from "node:stream";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import type { Peer } from "gossip";
import type { Admin } from "gossip/admin";
import { describe, expect, onTestFinished, test } from "vitest";
import { sentValue, valueMessage } from "../../../src/agent/admin/common/values.js";
import type {
  HandleRequestSchema,
  HandleResponse,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { eventually } from "../../support/eventually.js";
import { startCluster } from "../../support/peers.js";
import { clientOf, serve, startAgent } from "./clients.js";

const REGISTER = { case: "register", value: { name: "job" } } as const;
const AT_ONCE = { name: "job", wait: {} };

function openStream(admin: Admin) {
  const input = new PassThrough({ objectMode: true });
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const output = clientOf(admin).handle(input, { signal: abort.signal })[Symbol.asyncIterator]();
  const next = async (): Promise<HandleResponse["kind"] | undefined> =>
    (await output.next()).value?.kind;
  return {
    next,
    send: (kind: MessageInitShape<typeof HandleRequestSchema>["kind"]) => input.write({ kind }),
    end: () => input.end(),
    abort: () => abort.abort(),
    async nextRequest() {
      const kind = await next();
      return kind?.case === "request" ? kind.value : expect.fail(`got ${kind?.case}`);
    },
  };
}

async function registered(admin: Admin) {
  const stream = openStream(admin);
  stream.send(REGISTER);
  expect(await stream.next()).toEqual({ case: "registered", value: "job" });
  return stream;
}

function answerOf(id: string | undefined, value: unknown) {
  return { id: id ?? "", outcome: { case: "value", value: valueMessage(value) } } as const;
}

/** Sends the request "job" from the peer to itself, and resolves with the answer or the error. */
function askSelf(peer: Peer, signal?: AbortSignal): Promise<unknown> {
  return peer.request(peer.address, "job", 1, { signal }).catch((error: unknown) => error);
}

/** Throws if the peer already has a request handler for `name`. */
function expectFree(peer: Peer, name = "job"): void {
  peer.handle(name, {}, () => 0)();
}

describe("a handler that is registered over a stream", () => {
  test("an admin client on a Handle stream can answer another member's requests in any order, with a value or an error", async () => {
    const [peer, other = expect.fail()] = await startCluster(2);
    const stream = await registered(await serve(peer));
    const asked = Promise.allSettled([1, 2].map((n) => other.request(peer.address, "job", { n })));
    const [first, second] = [await stream.nextRequest(), await stream.nextRequest()];
    expect([first.from, sentValue(first.value)]).toEqual([other.address, { n: 1 }]);
    const outcome = { case: "error", value: { code: "FULL", message: "no room" } } as const;
    stream.send({ case: "answer", value: { id: second.id, outcome } });
    stream.send({ case: "answer", value: answerOf(first.id, "done") });
    expect(await asked).toMatchObject([
      { value: "done" },
      { reason: { reason: "handler-failed", handlerCode: "FULL" } },
    ]);
  });

  test("an admin client on a Handle stream is notified when the requester cancels a request", async () => {
    const { peer, admin } = await startAgent();
    const stream = await registered(admin);
    const abort = new AbortController();
    void askSelf(peer, abort.signal);
    const { id } = await stream.nextRequest();
    abort.abort();
    expect(await stream.next()).toEqual({ case: "cancelled", value: id });
  });

  test.each(["end", "abort"] as const)(
    "the admin service unregisters a client's request handler, and fails pending requests with HANDLER_GONE, when the client closes its stream with %s()",
    async (how) => {
      const { peer, admin } = await startAgent();
      const stream = await registered(admin);
      const asked = askSelf(peer);
      await stream.nextRequest();
      stream[how]();
      expect(await asked).toMatchObject({ handlerCode: "HANDLER_GONE" });
      expectFree(peer);
    },
  );

  test("the admin service cancels a client's stream to the Handle method if the client has registered no handler within requestTimeoutMs", async () => {
    const { peer, admin } = await startAgent({}, { limits: { requestTimeoutMs: 1_000 } });
    const stream = await registered(admin);
    await expect(openStream(admin).next()).rejects.toMatchObject({ code: Code.Canceled });
    const asked = askSelf(peer);
    stream.send({ case: "answer", value: answerOf((await stream.nextRequest()).id, 2) });
    expect(await asked).toBe(2);
  });

  test("an admin Handle stream cannot register a name that already has a handler, and cannot register twice", async () => {
    const { peer, admin } = await startAgent();
    const first = await registered(admin);
    await expect(registered(admin)).rejects.toMatchObject({ code: Code.InvalidArgument });
    first.send(REGISTER);
    await expect(first.next()).rejects.toMatchObject({ code: Code.InvalidArgument });
    expectFree(peer);
  });
});

describe("the admin method PollRequests", () => {
  test("the admin method PollRequests delivers each request once, and no more requests at a time than its concurrency allows", async () => {
    const { peer, admin } = await startAgent();
    const client = clientOf(admin, "connect-json");
    await client.pollRequests({ ...AT_ONCE, concurrency: 1 });
    const asked = Promise.all([askSelf(peer), askSelf(peer)]);
    const { request } = await client.pollRequests({ name: "job" });
    expect((await client.pollRequests(AT_ONCE)).request).toBeUndefined();
    const second = client.pollRequests({ name: "job" });
    expect((await client.answer(answerOf(request?.id, "a"))).accepted).toBe(true);
    expect((await client.answer(answerOf(request?.id, "again"))).accepted).toBe(false);
    await client.answer(answerOf((await second).request?.id, "b"));
    expect(await asked).toEqual(["a", "b"]);
  });

  test("the admin service unregisters a PollRequests handler after handlerLeaseMs without a poll, but not while a request awaits the handler's answer", async () => {
    const { peer, admin } = await startAgent({}, { limits: { handlerLeaseMs: 20 } });
    const client = clientOf(admin, "connect-json");
    const poll = client.pollRequests({ name: "job" });
    await eventually(() => expect(() => expectFree(peer)).toThrow());
    const asked = askSelf(peer);
    const { request } = await poll;
    await client.pollRequests({ ...AT_ONCE, name: "later" });
    await eventually(() => expectFree(peer, "later"));
    await client.answer(answerOf(request?.id, "slow"));
    expect(await asked).toBe("slow");
    await eventually(() => expectFree(peer));
  });

  test("the admin methods PollRequests and PollMessages return empty after maxPollWaitMs, even if the client asks for a longer wait", async () => {
    const { admin } = await startAgent({}, { limits: { maxPollWaitMs: 10 } });
    const wait = { seconds: 3_600n };
    expect((await clientOf(admin).pollRequests({ name: "job", wait })).request).toBeUndefined();
    expect((await clientOf(admin).pollMessages({ topic: "t", wait })).events).toEqual([]);
  });

  test("closing the admin service unregisters a handler that PollRequests has registered", async () => {
    const { peer, admin } = await startAgent();
    await clientOf(admin).pollRequests(AT_ONCE);
    await admin.close();
    expectFree(peer);
  });
});

test.each([
  [{ token: "a-token-that-is-long-enough" }, Code.Unauthenticated],
  [{ isReadOnly: true }, Code.PermissionDenied],
])(
  "an admin service with the options %o refuses to let an unauthorized client send or handle requests",
  async (options, code) => {
    const { admin } = await startAgent({}, options);
    const client = clientOf(admin, "connect-json");
    await expect(registered(admin)).rejects.toMatchObject({ code });
    await expect(client.pollRequests(AT_ONCE)).rejects.toMatchObject({ code });
    await expect(client.answer({ id: "1" })).rejects.toMatchObject({ code });
    await expect(client.askAll({ name: "job" })).rejects.toMatchObject({ code });
  },
);
