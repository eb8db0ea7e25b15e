// Tests every limit of the admin service, at the limit and one beyond it. The file does not compile if a limit is
// missing from the `LIMITS` table. For a limit that is tested elsewhere, the table names the test file.

import { once } from "node:events";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { Code, ConnectError } from "@connectrpc/connect";
import { type Admin, type AdminLimits, DEFAULT_ADMIN_LIMITS } from "gossip/admin";
import { expect, onTestFinished, test } from "vitest";
import { EventType } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { eventually } from "../../support/eventually.js";
import { startPeer } from "../../support/peers.js";
import { clientOf, firstOf, rename, startAgent } from "../admin/clients.js";
import { elsewhere, few, type Row, testRows } from "./rows.js";

const HANDLERS_TEST = "test/sockets/admin/handlers.test.ts";
const PORT_TEST = "test/sockets/admin/port.test.ts";

function startLimited(limits: Partial<AdminLimits>) {
  return startAgent({}, { limits });
}

/** Opens an HTTP/2 session, and waits for the server's settings, which include the limit on concurrent calls. */
async function openSession({ url }: Admin): Promise<ClientHttp2Session> {
  const session = connectHttp2(url);
  onTestFinished(() => session.destroy());
  await once(session, "remoteSettings");
  return session;
}

/** Waits for a round trip on the session, so that the server has received everything sent before. */
function ping(session: ClientHttp2Session): Promise<void> {
  return new Promise((resolve) => {
    session.ping(() => resolve());
  });
}

/** Opens `count` concurrent event streams, and returns their HTTP statuses. */
async function statusesOfStreams({ url }: Admin, count: number): Promise<number[]> {
  const dead = new AbortController();
  onTestFinished(() => dead.abort());
  // Keep the responses until all streams are open. An unreferenced response is garbage-collected, which closes its
  // stream.
  const streams: Response[] = [];
  for (let opened = 0; opened < count; opened += 1) {
    streams.push(await fetch(`${url}/v1/events`, { signal: dead.signal }));
  }
  return streams.map(({ status }) => status);
}

/** Returns whether the request succeeded. Asserts that a failure has the error code `code`. */
async function isDone(request: Promise<unknown>, code: Code): Promise<boolean> {
  const error = await request.then(() => undefined, ConnectError.from);
  if (error !== undefined) expect(error.code).toBe(code);
  return error === undefined;
}

/** Returns whether a request body of `bytes` bytes is accepted. Asserts that a refusal has status 429. */
async function isTaken({ url }: Admin, bytes: number): Promise<boolean> {
  const method = `${url}/gossip.admin.v1.AdminService/SetInfo`;
  const headers = { "Content-Type": "application/json" };
  const body = JSON.stringify({ name: "a" }).padEnd(bytes);
  const { status } = await fetch(method, { method: "POST", headers, body });
  expect(status === 200 || status === 429).toBe(true);
  return status === 200;
}

const LIMITS = {
  maxConnections: elsewhere(PORT_TEST),
  maxCallsPerConnection: few(async (count, maxCallsPerConnection) => {
    const { admin } = await startLimited({ maxCallsPerConnection });
    const session = await openSession(admin);
    let answered = 0;
    const call = () =>
      session
        .request({ ":path": "/v1/events" })
        .on("error", () => {})
        .on("response", () => {
          answered += 1;
        });
    const calls = Array.from({ length: count }, call);
    const most = Math.min(count, maxCallsPerConnection);
    await eventually(() => expect(answered).toBeGreaterThanOrEqual(most));
    await ping(session);
    const isOver = answered < count;
    calls[0]?.close();
    // Closing the first call has freed a slot. Node 26 refuses a queued call that arrives together with the close, so
    // send a new call to check that the slot can be used.
    await ping(session);
    await ping(session);
    call();
    await eventually(() => expect(answered).toBe(most + 1));
    return !isOver;
  }),
  maxCalls: elsewhere("test/sockets/admin/open-calls.test.ts"),
  maxWatchers: few(async (count, maxWatchers) => {
    const { admin } = await startLimited({ maxWatchers });
    const statuses = await statusesOfStreams(admin, count);
    const refused = statuses.filter((status) => status === 429).length;
    expect(statuses.filter((status) => status === 200)).toHaveLength(count - refused);
    return refused === 0;
  }),
  maxRequestBytes: few(async (bytes, maxRequestBytes) => {
    const { admin } = await startLimited({ maxRequestBytes });
    return isTaken(admin, bytes);
  }, 100),
  maxBodyBytes: few(async (bytes, maxBodyBytes) => {
    const { admin } = await startLimited({ maxBodyBytes });
    // The body of a request that has already been answered does not count towards `maxBodyBytes`.
    expect(await isTaken(admin, 50)).toBe(true);
    return isTaken(admin, bytes);
  }, 100),
  maxLoggedChanges: few(async (count, maxLoggedChanges) => {
    const { peer, admin } = await startLimited({ maxLoggedChanges });
    const client = clientOf(admin);
    const { cursor } = await firstOf((options) => client.watchMembers({}, options));
    for (let change = 0; change < count; change += 1) await rename(peer, admin, `name ${change}`);
    const back = await firstOf((options) => client.watchMembers({ cursor }, options));
    return back.kind.case === "changes";
  }),
  maxLoggedEvents: few(async (count, maxLoggedEvents) => {
    const { peer, admin } = await startLimited({ maxLoggedEvents });
    const client = clientOf(admin);
    await rename(peer, admin, "before");
    const { cursor } = await firstOf((options) => client.watchEvents({ latest: 1 }, options));
    for (let event = 0; event < count; event += 1) await rename(peer, admin, `name ${event}`);
    const back = await firstOf((options) => client.watchEvents({ cursor }, options));
    return back.event?.type !== EventType.DROPPED;
  }),
  maxJoinAddresses: few(async (count, maxJoinAddresses) => {
    const { admin } = await startLimited({ maxJoinAddresses });
    const { address } = await startPeer();
    const addresses = Array<string>(count).fill(address);
    return isDone(clientOf(admin).join({ addresses }), Code.InvalidArgument);
  }),
  maxReachMembers: elsewhere("src/agent/admin/cluster/reach-feed.isolated.test.ts"),
  maxReachAsksPerSecond: elsewhere("src/agent/admin/cluster/reach-feed.isolated.test.ts"),
  maxHandlers: few(async (amount, maxHandlers) => {
    const client = clientOf((await startLimited({ maxHandlers })).admin);
    const register = (index: number) => client.pollRequests({ name: `job-${index}`, wait: {} });
    for (let index = 1; index < amount; index += 1) await register(index);
    return isDone(register(amount), Code.ResourceExhausted);
  }),
  maxPollWaitMs: elsewhere(HANDLERS_TEST),
  handlerLeaseMs: elsewhere(HANDLERS_TEST),
  firstBytesTimeoutMs: elsewhere(PORT_TEST),
  headersTimeoutMs: elsewhere(PORT_TEST),
  requestTimeoutMs: elsewhere(PORT_TEST),
  answerTimeoutMs: elsewhere("test/sockets/admin/open-calls.test.ts"),
  idleTimeoutMs: elsewhere(PORT_TEST),
  refreshPeriodMs: elsewhere("src/agent/admin/cluster/member-feed.test.ts"),
} satisfies Readonly<Record<keyof AdminLimits, Row>>;

test("every limit of the admin service has an entry in the table of limit tests", () => {
  expect(Object.keys(LIMITS)).toEqual(Object.keys(DEFAULT_ADMIN_LIMITS));
});

testRows(LIMITS);
