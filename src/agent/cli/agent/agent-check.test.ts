import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { GossipError, type PeerInfo, SILENT_LOGGER } from "gossip/internal/peer.js";
import { describe, expect, test } from "vitest";
import { eventually } from "../../../../test/support/eventually.js";
import { AgentCheck } from "./agent-check.js";

const TIMES = { checkInterval: 1, checkTimeout: 60_000 };

function newPeer() {
  const peer = {
    address: "127.0.0.1:1",
    info: { name: "" } as PeerInfo,
    updateInfo(info: PeerInfo) {
      peer.info = info;
    },
    setHealth() {},
  };
  return peer;
}

describe("an agent's service health check", () => {
  test("after several rapid changes of its settings, an agent runs only the health check that the latest settings define", async () => {
    const asked = new Set<string>();
    const server = createServer((request, response) => {
      asked.add(String(request.url));
      response.end();
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const check = new AgentCheck(newPeer(), { ...TIMES, checkHttp: `${url}/1` }, SILENT_LOGGER);
    void check.change({ ...TIMES, checkHttp: `${url}/2` });
    await check.change({ ...TIMES, checkHttp: `${url}/3` });
    asked.clear();
    await eventually(() => expect(asked).toContain("/3"));
    await check.stop();
    expect([...asked]).toEqual(["/3"]);
    server.close().closeAllConnections();
  });

  test("an agent removes the service health from its metadata when its new settings define no health check", async () => {
    const peer = newPeer();
    const check = new AgentCheck(peer, { ...TIMES, checkCommand: "exit 1" }, SILENT_LOGGER);
    await eventually(() => expect(peer.info.metadata).toMatchObject({ health: "failing" }));
    await check.change(TIMES);
    expect(peer.info).toEqual({ name: "", metadata: {} });
    await check.stop();
  });

  test("removing an agent's health check does not fail if the peer has already stopped", async () => {
    const peer = newPeer();
    const check = new AgentCheck(peer, { ...TIMES, checkCommand: "exit 0" }, SILENT_LOGGER);
    peer.updateInfo = () => {
      throw new GossipError("STOPPED", "the peer has stopped");
    };
    await check.change(TIMES);
    await check.stop();
  });
});
