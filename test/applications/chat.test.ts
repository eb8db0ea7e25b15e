import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { Deployment } from "./deployment.js";

test("a chat server with 1,500 rooms delivers every message through a rolling restart, and every message of the surviving servers through a crash", async () => {
  const deployment = new Deployment(new URL("chat-server.ts", import.meta.url));
  /** How many messages each publisher has sent, as of the last time that the test asked. */
  const sent = {};
  /**
   * For each server, how many messages every publisher had already sent when that server's subscriptions became ready.
   */
  const sentBefore = new Map();
  let crashed = "";

  const countSent = async () => {
    for (const server of deployment.serving) sent[server.address] = await server.call("sent");
    return structuredClone(sent);
  };
  const add = async () => {
    const server = await deployment.add(sentBefore.size);
    sentBefore.set(server, await countSent());
    await eventually(async () =>
      expect((await server.call("sent")).announcements).toBeGreaterThan(20),
    );
  };
  const expectAllReceived = async (server) => {
    const due = await countSent();
    await eventually(async () => {
      const { topics, received, faults } = await server.call("inbox");
      // Messages that the crashed server had not flushed may be lost.
      expect(faults.filter(({ from }) => from !== crashed)).toEqual([]);
      const missing = [];
      for (const [from, counts] of Object.entries(due)) {
        for (const topic of from === crashed ? [] : topics) {
          const [first, last] = [
            (sentBefore.get(server)[from]?.[topic] ?? 0) + 1,
            counts[topic] ?? 0,
          ];
          const range = received[from]?.[topic];
          const isWhole = range?.first <= first && range.last >= last;
          if (last >= first && !isWhole) missing.push({ from, topic, first, last, range });
        }
      }
      expect(missing.slice(0, 5)).toEqual([]);
    });
  };

  for (let count = 0; count < 3; count += 1) await add();
  for (const old of [...deployment.serving]) {
    await add();
    await expectAllReceived(old);
    sent[old.address] = await deployment.remove(old);
  }
  for (const server of deployment.serving) await expectAllReceived(server);

  crashed = deployment.serving[0].address;
  await deployment.kill([deployment.serving[0]]);
  await add();
  for (const server of deployment.serving) {
    await expectAllReceived(server);
    // Publishers count the messages that were in flight to the crashed server as undelivered.
    const reasons = Object.keys(await server.call("rejections"));
    expect(reasons.filter((reason) => reason !== "undelivered")).toEqual([]);
  }
}, 120_000);
