import { expect, test, vi } from "vitest";
import { LoneMessagesCore, OTHER, requestOf } from "../../test/support/lone-messages-core.js";
import { wholeCodec } from "../../test/support/mesh-core.js";
import { UNREACHABLE_TRANSPORT } from "../../test/support/unreachable-transport.js";
import { OWN_CAPABILITIES } from "../base/core/capabilities.js";
import { DEFAULT_LIMITS } from "../base/core/limits.js";
import { FRAME_BYTES, LONG_FRAME_BYTES } from "../membership/core/replication/frame-batches.js";
import { RequestsCore } from "../requests/core/requests-core.js";
import { requestCodec } from "../requests/request-codec.js";
import { realEnvironment } from "../transport/host/environment.js";
import { MeshCore } from "./core/mesh-core.js";
import { Gathering } from "./gathering.js";
import { LEGACY_BASE } from "./legacy-base.js";
import { Mesh } from "./mesh.js";
import { MessageOutbox } from "./message-stream.js";

const ENVIRONMENT = {
  ...realEnvironment(UNREACHABLE_TRANSPORT),
  setTimer: () => () => {},
  defer: undefined,
};

/** Builds a mesh with the requests service and one link. Its handler answers with a payload of the maximum size. */
function meshOn(links, maxUnsentBytes = DEFAULT_LIMITS.maxUnsentBytes) {
  const { membership } = new LoneMessagesCore().core.context;
  const open = { ...LEGACY_BASE.links, isOpen: () => true, ...links };
  const base = { membership, process: 1, maxUnsentBytes, links: open };
  const mesh = new Mesh(base, ENVIRONMENT, DEFAULT_LIMITS);
  const payload = { encoding: "bytes", data: new Uint8Array(DEFAULT_LIMITS.maxPayloadBytes) };
  const requests = new RequestsCore(mesh.context, {
    onServe: ({ serveId }) =>
      requests.incoming.onAnswered(serveId, { type: "answered", payload }, 0),
  });
  mesh.add(requests, requestCodec);
  requests.incoming.addHandler("task", { concurrency: 1, maxWaiting: 1 });
  mesh.onLinkReady({ linkId: 1, address: OTHER, process: 2, capabilities: 3 });
  const ask = () =>
    requests.outgoing.ask({ name: "t", payload, targets: [OTHER], timeoutMs: 1_000 }, 0);
  return { mesh, ask };
}

test("the mesh sends messages in frames larger than FRAME_BYTES only on a fast link", () => {
  const longestFrame = (capabilities, frameMs) => {
    const lengths = [];
    using _ = vi.spyOn(ENVIRONMENT, "now").mockImplementation(() => lengths.length * frameMs);
    const { mesh, ask } = meshOn({ send: (_linkId, data) => lengths.push(data.length) });
    mesh.onLinkReady({ linkId: 2, address: OTHER, process: 2, capabilities });
    for (let count = 0; count < 64; count += 1) ask();
    mesh.drain();
    const bytes = lengths.reduce((sum, length) => sum + length, 0);
    expect(bytes).toBeGreaterThan(64 * DEFAULT_LIMITS.maxPayloadBytes);
    return Math.max(...lengths);
  };
  expect(longestFrame(OWN_CAPABILITIES, 1)).toBeGreaterThan(FRAME_BYTES);
  expect(longestFrame(OWN_CAPABILITIES, 1)).toBeLessThan(LONG_FRAME_BYTES);
  expect(longestFrame(OWN_CAPABILITIES, 10)).toBeLessThan(FRAME_BYTES);
});

test("the mesh keeps a link's unsent bytes below a maxUnsentBytes of 64 KiB during a burst of large messages", () => {
  let unsentBytes = 0;
  const send = (_linkId, { length }) => {
    unsentBytes += length;
  };
  const { mesh, ask } = meshOn({ send, unsentBytes: () => unsentBytes }, 65_536);
  for (const _ of [1, 2, 3]) ask();
  mesh.drain();
  expect(unsentBytes).toBeGreaterThan(0);
  expect(unsentBytes).toBeLessThan(65_536);
});

test("the mesh's buffered answers stay below four times maxUnsentBytes when a burst of 1,000 requests overflows and closes a link", () => {
  let mostBytes = 0;
  const { mesh } = meshOn({
    isOpen: () => mostBytes <= DEFAULT_LIMITS.maxUnsentBytes,
    unsentBytes: () => DEFAULT_LIMITS.maxUnsentBytes,
    onHeld: (_linkId, bytes) => {
      mostBytes = Math.max(mostBytes, bytes);
    },
  });
  for (const copies of [1, 1_000]) {
    const stream = new MessageOutbox(wholeCodec());
    for (let copy = 0; copy < copies; copy += 1) stream.add(requestOf(1));
    mesh.onData(1, stream.take(stream.byteLength));
    mesh.drain();
  }
  expect(mostBytes).toBeGreaterThan(DEFAULT_LIMITS.maxUnsentBytes);
  expect(mostBytes).toBeLessThan(4 * DEFAULT_LIMITS.maxUnsentBytes);
});

test.each([
  ["bytes that are not valid protobuf", "03 ffffff", true],
  ["a truncated request", "04 0a02 0880", true],
  ["a short chunk that ends in the middle of a message", "e807 0a01", true],
  ["a message of a kind that only a later release knows", "05 a21f020801", false],
])(
  "the mesh closes a link for malformed data but not for an unknown message kind (input: %s, hex: %s, closed: %s)",
  (_, hex, isClosed) => {
    const close = vi.fn();
    meshOn({ close }).mesh.onData(1, Buffer.from(hex.replaceAll(" ", ""), "hex"));
    expect(close).toHaveBeenCalledTimes(Number(isClosed));
  },
);

test("a mesh.run() call for one service also updates the other services only if they are due or affected by the call", () => {
  const { mesh } = meshOn({});
  const named = { update: vi.fn() };
  const other = { update: vi.fn(), nextAtMs: vi.fn(() => Infinity) };
  for (const service of [other, named]) mesh.add(service);
  const updatedBy = (call) => {
    mesh.drain();
    vi.clearAllMocks();
    mesh.run(call, named);
    mesh.drainData();
    return [named, other].filter(({ update }) => update.mock.calls.length > 0);
  };
  expect(updatedBy(() => {})).toEqual([named]);
  expect(updatedBy(() => mesh.onMemberDead(OTHER, "left"))).toEqual([named, other]);
  const changeInUpdate = () => named.update.mockImplementationOnce(mesh.context.updateAll);
  expect(updatedBy(changeInUpdate)).toEqual([named, other]);
  other.nextAtMs.mockReturnValue(0);
  expect(updatedBy(() => {})).toEqual([named, other]);
});

test("a mesh service that sets timesOutAlone wakes no other service when it times out, unless the other service is also due", () => {
  const core = new MeshCore({ limits: DEFAULT_LIMITS });
  const alone = { timesOutAlone: true, nextAtMs: () => 5, onTimeout: vi.fn() };
  const other = { nextAtMs: () => 10, onTimeout: vi.fn() };
  for (const service of [other, alone]) core.add(service);
  expect(core.nextTimeoutMs()).toBe(5);
  for (const now of [5, 10]) core.onTimeout(now);
  expect(alone.onTimeout.mock.calls).toEqual([[5], [10]]);
  expect(other.onTimeout.mock.calls).toEqual([[10]]);
});

test("a mesh service whose deadline has passed is updated when the mesh next runs, even before its timer fires", () => {
  const core = new MeshCore({ limits: DEFAULT_LIMITS });
  const alone = { timesOutAlone: true, nextAtMs: () => 5, update: vi.fn() };
  core.add(alone);
  core.nextTimeoutMs();
  for (const now of [4, 5]) core.step(now);
  expect(alone.update.mock.calls).toEqual([[5, true]]);
});

test("the mesh postpones repeated updates of its services to the end of the event-loop iteration, but does not postpone a pending callback", async () => {
  const environment = { ...ENVIRONMENT, now: () => 0, defer: queueMicrotask };
  const mesh = new Mesh(LEGACY_BASE, environment, DEFAULT_LIMITS);
  const service = { update: vi.fn() };
  mesh.add(service);
  const runInTurn = async (call) => mesh.run(call);
  for (let count = 0; count < 10; count += 1) await runInTurn(() => {});
  expect(service.update).toHaveBeenCalledTimes(1);
  await vi.waitFor(() => expect(service.update).toHaveBeenCalledTimes(2));

  const call = vi.fn();
  await runInTurn(() => {});
  await runInTurn(() => mesh.context.later(call));
  expect(call).toHaveBeenCalled();
});

/** Builds a mesh with a busy and an idle service, in an event loop whose iterations the test ends. */
function meshWithBusyService(clock) {
  const ends = [];
  const real = { defer: queueMicrotask, nextTurn: () => new Promise((end) => ends.push(end)) };
  const simulated = { defer: undefined, nextTurn: undefined, setTimer: (end) => ends.push(end) };
  const environment = { ...ENVIRONMENT, now: () => 0, ...{ real, simulated }[clock] };
  const mesh = new Mesh(LEGACY_BASE, environment, DEFAULT_LIMITS);
  vi.spyOn(Gathering.prototype, "pays").mockReturnValue(true);
  const [busy, idle] = [true, false].map((gathers) => ({ gathers, update: vi.fn() }));
  mesh.add(busy);
  mesh.add(idle);
  mesh.drain();
  busy.update.mockClear();
  idle.update.mockClear();
  return { mesh, environment, busy, idle, ends };
}

test.each(["real", "simulated"])(
  "a busy service is updated once, with the time at the end of the event-loop iteration (%s clock)",
  async (clock) => {
    const { mesh, environment, busy, ends } = meshWithBusyService(clock);
    for (let count = 0; count < 10; count += 1) {
      await mesh.run(() => {}, busy);
      mesh.drainData();
    }
    environment.now = () => 3_000;
    for (const end of ends) end();
    await vi.waitFor(() => expect(busy.update.mock.calls).toEqual([[3_000, true]]));
  },
);

test("an idle service does not wait for the update of a busy one", async () => {
  const { mesh, busy, idle } = meshWithBusyService("real");
  await mesh.run(() => {}, busy);
  await mesh.run(() => {}, idle);
  expect(idle.update).toHaveBeenCalledOnce();
  expect(busy.update).not.toHaveBeenCalled();
});

test("the collectors of several inputs run once, just before the update that sends their calls", async () => {
  const { mesh, busy, ends } = meshWithBusyService("real");
  const collect = vi.fn(() => mesh.run(() => {}, busy));
  for (const _ of [1, 2]) await mesh.beforeFlush(collect, busy);
  expect(collect).not.toHaveBeenCalled();
  await vi.waitFor(() => {
    ends.shift()?.();
    expect(busy.update).toHaveBeenCalledOnce();
  });
  expect(collect).toHaveBeenCalledExactlyOnceWith();
  expect(collect).toHaveBeenCalledBefore(busy.update);
});

test("a call notices that the machine has slept, although an update is already postponed", () => {
  const { mesh, busy } = meshWithBusyService("simulated");
  mesh.run(() => {}, busy);
  using checkClock = vi.spyOn(LEGACY_BASE.links, "checkClock");
  expect(mesh.run(() => checkClock.mock.calls.length, busy)).toBe(1);
});
