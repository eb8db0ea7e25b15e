// Service discovery. Three services announce their role and URL as metadata, and `orders` finds the two others by it.
// A client follows `orders` through a deploy and a crash. Each peer would usually run in a process of its own.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Peer } from "gossip";

// The client's peer is also the services' seed. Any running member would do.
const client = await Peer.start({ address: "127.0.0.1:0", info: { name: "client" } });

/** Starts an HTTP server, and announces it once it listens. */
async function startService(name: string, role: string, answer: (peer: Peer) => Promise<string>) {
  const peer = await Peer.start({
    address: "127.0.0.1:0",
    seeds: [client.address],
    info: { name },
  });
  const server = createServer((_, response) => {
    answer(peer).then(
      (text) => response.end(text),
      (error) => response.writeHead(503).end(String(error)),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await peer.ready();
  await peer.update({ metadata: { role, url } }, { seenBy: "all" });
  return {
    /** The server closes only after the other members have learned of the leave. */
    async leave(): Promise<void> {
      await peer.leave();
      await once(server.close(), "close");
    },
    /** Like a crash, `stop` tells nobody. */
    async crash(): Promise<void> {
      server.close().closeAllConnections();
      await peer.stop();
    },
  };
}

/** Calls a member with that role. It reads only the peer's own list, so no lookup crosses the network. */
async function call(peer: Peer, role: string): Promise<string> {
  for (const { info } of peer.members({ where: `role=${role} and ready and serving` }).values()) {
    // A crashed member stays listed until its failure is detected, so a failed call tries the next one.
    // The timeout is for a frozen process or a lost machine, which refuses no connection.
    const signal = AbortSignal.timeout(5_000);
    const response = await fetch(String(info.metadata?.["url"]), { signal }).catch(() => undefined);
    if (response?.ok) return await response.text();
  }
  throw new Error(`no member with the role ${role} answers`);
}

function startOrders(name: string) {
  return startService(name, "orders", async (peer) => {
    const [price, stock] = await Promise.all([call(peer, "prices"), call(peer, "stock")]);
    return `${name}: tea costs ${price}, and ${stock} are left`;
  });
}

/** A client that keeps connections would open and close them here. */
async function followOrders(): Promise<void> {
  for await (const { before, after } of client.watch({ where: "role=orders" })) {
    if (before === undefined) console.log(`+ ${after?.info.name}`);
    else if (after === undefined) console.log(`- ${before.info.name}`);
    else if (after.startedAtMs !== before.startedAtMs) console.log(`${after.info.name} restarted`);
  }
}

const ordersCount = (count: number) =>
  client.waitFor(() => client.members({ where: "role=orders" }).size === count);

void followOrders();
const prices = await startService("prices-1", "prices", async () => "3");
const stock = await startService("stock-1", "stock", async () => "12");
const first = await startOrders("orders-1");
console.log(await call(client, "orders"));

console.log("A deploy starts the new replica, and then ends the old one.");
const second = await startOrders("orders-2");
await first.leave();
await ordersCount(1);
console.log(await call(client, "orders"));

console.log("One of two replicas crashes.");
const third = await startOrders("orders-3");
await second.crash();
await ordersCount(1);
console.log(await call(client, "orders"));

await client.leave();
await Promise.all([third, prices, stock].map((service) => service.leave()));
