// A test application with an RPC gateway and its workers. A worker that handles a request makes a nested request, which
// any worker may answer.

import { setTimeout } from "node:timers/promises";
import { defineRequest } from "gossip";
import * as v from "valibot";
import { runApplication } from "./application.js";

const quote = defineRequest("quote", {
  schema: v.number(),
  answer: v.object({ cents: v.number() }),
});
const price = defineRequest("price", { schema: v.number(), answer: v.number() });

function worker(peer) {
  const quoted = [];
  peer.handle(price, {}, (order) => setTimeout(5, 3 * order));
  peer.handle(quote, {}, async (order) => {
    quoted.push(order);
    return { cents: (await peer.requestAny(price, order)) + 1 };
  });
  return { quoted: () => quoted.length, stop: () => peer.leave().then(() => quoted) };
}

function gateway(peer) {
  const account = { sent: 0, answered: [], failed: [] };
  let clients = [];
  let isOpen = false;

  async function order() {
    const id = account.sent++;
    try {
      const { cents } = await peer.requestAny(quote, id);
      if (cents === 3 * id + 1) account.answered.push(id);
      else account.failed.push({ id, reason: "wrong answer" });
    } catch (error) {
      account.failed.push({ id, reason: error.reason, message: error.message });
    }
  }

  async function client() {
    while (isOpen) await order().then(() => setTimeout(20));
  }

  return {
    burst: (count) => Promise.all(Array.from({ length: count }, order)).then(() => account),
    open() {
      isOpen = true;
      clients = Array.from({ length: 20 }, client);
    },
    close() {
      isOpen = false;
      return Promise.all(clients).then(() => account);
    },
    stop: () => peer.leave().then(() => []),
  };
}

runApplication((peer, role) => (role === "gateway" ? gateway(peer) : worker(peer)));
