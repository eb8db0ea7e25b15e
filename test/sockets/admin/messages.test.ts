// Tests how the admin service treats unknown fields and long answers.

import { Simulator } from "gossip/simulator";
import { describe, expect, test } from "vitest";
import { startPeer } from "../../support/peers.js";
import { clientOf, serve } from "./clients.js";

describe("the admin service", () => {
  test("the admin service rejects unknown JSON fields", async () => {
    const admin = await serve(await startPeer());
    const statusOf = async (method: string) => {
      const url = new URL(`gossip.admin.v1.AdminService/${method}`, admin.url);
      const headers = { "content-type": "application/json" };
      return (await fetch(url, { method: "POST", headers, body: '{"comment":1}' })).status;
    };
    expect([await statusOf("GetStats"), await statusOf("ListTopics")]).toEqual([400, 400]);
  });

  test("the admin service sends a long member list to a gRPC client in pages, and to a Connect client in one response", {
    tags: "slow",
  }, async () => {
    const limits = { maxMetadataBytes: 1_048_576, maxMessageBytes: 8 * 1_048_576 };
    const sim = new Simulator({ seed: 1, peers: 4, options: { limits } });
    for (const { peer } of sim.peers) peer.update({ metadata: { blob: "x".repeat(1_000_000) } });
    sim.expectAgreement({ withinMs: 60_000 });
    const admin = await serve(sim.peer(0).peer);
    expect((await clientOf(admin, "connect").listMembers({})).members).toHaveLength(4);
    expect((await clientOf(admin, "grpc").listMembers({})).next).not.toBe("");
  });
});
