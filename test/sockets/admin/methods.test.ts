// Tests the methods of the admin service. One read-only method, one mutating method and one streaming method are tested
// over every RPC protocol that the service supports.

import { Code, ConnectError } from "@connectrpc/connect";
import { describe, expect, test } from "vitest";
import {
  type AskRequest,
  EventType,
  MemberStatus,
  type SubscribeResponse,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { eventually } from "../../support/eventually.js";
import { startCluster } from "../../support/peers.js";
import { clientOf, firstOf, PROTOCOLS, serve, startAgent } from "./clients.js";

describe.each(PROTOCOLS)("the admin service over %s", (protocol) => {
  test("the admin method SetInfo changes the name and individual metadata keys, and GetInfo returns the result", async () => {
    const { peer, admin } = await startAgent({ info: { name: "a", metadata: { x: "1", y: "2" } } });
    const client = clientOf(admin, protocol);
    const data = Uint8Array.of(0, 255);
    await client.setInfo({
      name: "b",
      metadata: { z: { kind: { case: "data", value: data } } },
      removedKeys: ["x"],
    });
    expect(peer.info).toEqual({ name: "b", metadata: { y: "2", z: data } });
    await client.setInfo({ metadata: { y: { kind: { case: "text", value: "3" } } } });
    const { info, address } = await client.getInfo({});
    expect(address).toBe(peer.address);
    expect(info?.name).toBe("b");
    expect(info?.metadata["y"]?.kind).toEqual({ case: "text", value: "3" });
    expect(info?.metadata["z"]?.kind).toEqual({ case: "data", value: data });
  });

  test("the admin method WatchEvents replays a recent update event, and ends the stream after the replay if pastOnly is set", async () => {
    const { peer, admin } = await startAgent({ name: "a" });
    const client = clientOf(admin, protocol);
    peer.updateInfo({ name: "b" });
    const { event } = await firstOf((options) => client.watchEvents({ latest: 10 }, options));
    expect(event?.type).toBe(EventType.UPDATED);
    expect(event?.member?.info?.name).toBe("b");
    const past: (EventType | undefined)[] = [];
    for await (const answer of client.watchEvents({ latest: 10, pastOnly: true }))
      past.push(answer.event?.type);
    expect(past).toEqual([EventType.UPDATED]);
  });
});

test("the admin method ListMembers lists all members, starting with the peer itself", async () => {
  const [first, second] = await startCluster(2);
  const client = clientOf(await serve(first));
  const { members, counts } = await client.listMembers({});
  expect(members.map((member) => member.address)).toEqual([first.address, second?.address]);
  expect(members.map((member) => member.isSelf)).toEqual([true, false]);
  expect(members.map((member) => member.info?.name)).toEqual(["peer0", "peer1"]);
  expect(members.map((member) => member.status)).toEqual([MemberStatus.LIVE, MemberStatus.LIVE]);
  expect(counts).toMatchObject({ live: 2, suspected: 0, failed: 0, left: 0 });
});

test("the admin method Join adds seeds, and reports for each whether it answered", async () => {
  const [other] = await startCluster(1);
  const { peer, admin } = await startAgent();
  const client = clientOf(admin);
  const { outcomes } = await client.join({ addresses: [other.address, "nonsense"] });
  expect(outcomes.map(({ address, answered }) => [address, answered])).toEqual([
    [other.address, true],
    ["nonsense", false],
  ]);
  expect(outcomes[1]?.reason).toMatch(/is not a host:port to dial/);
  await eventually(() => expect(peer.members().has(other.address)).toBe(true));
});

test("the admin method Leave makes the peer leave the cluster", async () => {
  const [first, second] = await startCluster(2);
  const admin = await serve(first);
  await clientOf(admin).leave({});
  await admin.left;
  await eventually(() => expect(second?.members().has(first.address)).toBe(false));
});

test("the admin method Request returns a member's answer, or the reason why the request failed", async () => {
  const [first, second] = await startCluster(2);
  second?.handle("double", {}, (task) => 2 * Number(Buffer.from(task).toString()));
  const client = clientOf(await serve(first));
  const json = { kind: { case: "numberValue" as const, value: 21 } };
  const value = { kind: { case: "json" as const, value: json } };
  const address = second?.address ?? "";
  const { reply } = await client.request({ address, name: "double", value });
  expect(reply?.outcome).toMatchObject({
    case: "answer",
    value: { kind: { case: "json", value: { kind: { case: "numberValue", value: 42 } } } },
  });
  const none = await client.request({ address, name: "triple", value });
  expect(none.reply?.outcome).toMatchObject({ case: "failure", value: { reason: "no-handler" } });
});

test("JSON and binary values published through one agent reach a subscriber at another, which can resume from a cursor", async () => {
  const [first, second = expect.fail()] = await startCluster(2);
  const publisher = clientOf(await serve(first));
  const json = { kind: { case: "stringValue" as const, value: "v42" } };
  const values = [
    { kind: { case: "json" as const, value: json } },
    { kind: { case: "data" as const, value: Uint8Array.of(0, 255) } },
  ];
  const ids: string[] = [];
  for (const value of values) ids.push((await publisher.publish({ topic: "deploys", value })).id);
  const subscriber = clientOf(await serve(second));
  const told: SubscribeResponse[] = [];
  for await (const answer of subscriber.subscribe({ topic: "deploys", from: "retained" })) {
    told.push(answer);
    if (told.length === 2) break;
  }
  expect(told.map(({ from }) => from)).toEqual([first.address, first.address]);
  expect(told.map(({ event }) => event)).toMatchObject(
    values.map((value, index) => ({ case: "message", value: { id: ids[index], value } })),
  );
  const { cursor = "" } = told[0] ?? {};
  for await (const { event } of subscriber.subscribe({ topic: "deploys", from: cursor })) {
    expect(event).toMatchObject({ case: "message", value: { id: ids[1] } });
    break;
  }
});

test("the admin method Ask queries all members or those that match a filter, and preserves binary values", async () => {
  const peers = await startCluster(3);
  for (const peer of peers) peer.handle("echo", {}, (task) => task);
  peers[0].updateInfo({ name: "peer0", metadata: { role: "api" } });
  const client = clientOf(await serve(peers[0]));
  const value = { kind: { case: "data" as const, value: Uint8Array.of(0, 255) } };
  const asked = async (
    whom: Pick<Partial<AskRequest>, "metadata" | "where">,
  ): Promise<string[]> => {
    const answered: string[] = [];
    for await (const { reply } of client.ask({ name: "echo", value, ...whom })) {
      expect(reply?.outcome).toMatchObject({ case: "answer", value });
      answered.push(reply?.from ?? "");
    }
    return answered.sort();
  };
  expect(await asked({})).toEqual(peers.map(({ address }) => address).sort());
  expect(await asked({ metadata: { role: "api" } })).toEqual([peers[0].address]);
  expect(await asked({ where: "role=api or name=x" })).toEqual([peers[0].address]);
  const unreadable = await asked({ where: "role ~ x" }).then(String, ConnectError.from);
  expect(unreadable).toMatchObject({ code: Code.InvalidArgument });
});

test("the admin method Forget refuses a live member, but removes a member once Explain shows that it has left", async () => {
  const [first, second] = await startCluster(2);
  const client = clientOf(await serve(first));
  const address = second?.address ?? "";
  const living = await client.forget({ address }).then(String, ConnectError.from);
  expect(living).toMatchObject({ code: Code.FailedPrecondition });
  await second?.leave();
  await eventually(async () => {
    const { member, steps } = await client.explain({ address });
    expect(member?.status).toBe(MemberStatus.LEFT);
    expect(steps.at(-1)?.text).toMatch(/left/);
  });
  await client.forget({ address });
  expect((await client.listMembers({})).members).toHaveLength(1);
});

test("the admin method ListLinks returns the links of another member, and NotFound for an unknown address", async () => {
  const [first, second] = await startCluster(2);
  const client = clientOf(await serve(first));
  const { address, links } = await client.listLinks({ address: second?.address ?? "" });
  expect(address).toBe(second?.address);
  expect(links.map((link) => link.address)).toEqual([first.address]);
  const unknown = await client
    .listLinks({ address: "127.0.0.1:1" })
    .then(String, ConnectError.from);
  expect(unknown).toMatchObject({ code: Code.NotFound });
});

test("the admin method MeasureRoundTrip returns the round-trip time to a member, and NotFound for an unknown address", async () => {
  const [first, second] = await startCluster(2);
  const client = clientOf(await serve(first));
  const { roundTrip } = await client.measureRoundTrip({ address: second?.address ?? "" });
  expect(roundTrip?.nanos).toBeGreaterThan(0);
  const unknown = client.measureRoundTrip({ address: "127.0.0.1:1" });
  expect(await unknown.then(String, ConnectError.from)).toMatchObject({ code: Code.NotFound });
});

test("the admin method WatchReach reports, for each member, which other members it can reach", async () => {
  const [first, second] = await startCluster(2);
  const client = clientOf(await serve(first));
  const seen = new Map<string, readonly string[]>();
  await firstOf(
    (options) => client.watchReach({}, options),
    ({ reach }) => {
      seen.set(
        reach?.address ?? "",
        reach?.reached.filter(({ ok }) => ok).map(({ address }) => address) ?? [],
      );
      return [first, second].every((peer) => seen.get(peer?.address ?? "")?.length === 1);
    },
  );
  expect(seen.get(first.address)).toEqual([second?.address]);
  expect(seen.get(second?.address ?? "")).toEqual([first.address]);
});

test("the admin method WatchReach reports answered: false for an address that does not answer", async () => {
  const { peer, admin } = await startAgent();
  const client = clientOf(admin);
  const addresses = [peer.address, "127.0.0.1:1"];
  const { reach } = await firstOf(
    (options) => client.watchReach({ addresses }, options),
    ({ reach: told }) => told?.address !== peer.address,
  );
  expect(reach).toMatchObject({ address: "127.0.0.1:1", answered: false, reached: [] });
});

test("a read-only admin service refuses SetInfo, Join, Leave and Forget, and allows reads", async () => {
  const { peer, admin } = await startAgent({ name: "a" }, { isReadOnly: true });
  const client = clientOf(admin);
  const actions = [
    () => client.setInfo({ name: "b" }),
    () => client.join({ addresses: ["127.0.0.1:1"] }),
    () => client.leave({}),
    () => client.forget({ address: "127.0.0.1:1" }),
  ];
  for (const act of actions) {
    const failure = ConnectError.from(await act().then(String, (error) => error));
    expect(failure.code).toBe(Code.PermissionDenied);
    expect(failure.rawMessage).toMatch(/read-only/);
  }
  expect(peer.info.name).toBe("a");
  expect((await client.getHealth({})).readOnly).toBe(true);
});
