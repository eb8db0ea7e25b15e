import { io as connect } from "socket.io-client";
import { expect, onTestFinished, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { Deployment } from "./deployment.js";

test("the clients of a socket.io chat receive every emitted event during a rolling restart", async () => {
  const deployment = new Deployment(new URL("socket-chat-server.ts", import.meta.url));
  /** The most recently fetched emit count of each server. */
  const sent = {};
  const clients = new Map();

  const countSent = async () => {
    for (const server of deployment.serving) sent[server.address] = await server.call("sent");
    return { ...sent };
  };
  const add = async () => {
    const server = await deployment.add();
    const client = connect(await server.call("url"), {
      transports: ["websocket"],
      reconnection: false,
    });
    onTestFinished(() => void client.close());
    const heard = {};
    client.on("said", (from, count) => {
      heard[from] ??= [];
      heard[from].push(count);
    });
    await new Promise((resolve) => client.once("connect", resolve));
    clients.set(server, { heard, sentBefore: await countSent() });
  };
  /**
   * Asserts that the server's client has received every event emitted since it connected, exactly once and in order.
   */
  const expectAllHeard = async (server) => {
    const { heard, sentBefore } = clients.get(server);
    for (const [from, due] of Object.entries(await countSent())) {
      const before = sentBefore[from] ?? 0;
      if (due === before) continue;
      await eventually(() => expect(heard[from]?.at(-1)).toBeGreaterThanOrEqual(due));
      const [first] = heard[from];
      expect(first).toBeLessThanOrEqual(before + 1);
      expect(heard[from].filter((count, index) => count !== first + index)).toEqual([]);
    }
  };

  for (let count = 0; count < 3; count += 1) await add();
  for (const old of [...deployment.serving]) {
    await add();
    await expectAllHeard(old);
    sent[old.address] = await deployment.remove(old);
  }
  for (const server of deployment.serving) await expectAllHeard(server);
}, 120_000);
