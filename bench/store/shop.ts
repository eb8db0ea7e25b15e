// Replicas of examples/shop that hold no stores: all of them are killed, and then a successor blocks its event loop.

import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "../../test/support/child.js";

const CUSTOMERS = 200;
const BLOCK_MS = 3_000;
const BLOCK_ON_SIGNAL = `data:text/javascript,process.on("SIGUSR2", () => { for (const end = Date.now() + ${BLOCK_MS}; Date.now() < end; ); })`;

async function startShop(seed: string) {
  const env = {
    HOST: "127.0.0.1",
    PORT: "0",
    RATE_LIMIT: "1000000",
    HOLD_STORES: "false",
    GOSSIP_LISTEN: "127.0.0.1:0",
    GOSSIP_SEEDS: seed,
  };
  const child = startNode(["--import", BLOCK_ON_SIGNAL, "examples/shop/shop.js"], { env });
  const [port] = (await child.lines.next((line) => line.startsWith("listening"))).match(/\d+/);
  const post = async (path: string, cookie = "") => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method: "POST",
      headers: { cookie },
    });
    await response.text();
    return response;
  };
  return { child, post };
}

export async function shopFigures(seed: string) {
  const old = await Promise.all([0, 1, 2].map(() => startShop(seed)));
  const cookies: string[] = [];
  for (let user = 0; user < CUSTOMERS; user += 1)
    cookies.push(
      (await old[user % 3].post(`/login/${user}`)).headers.get("set-cookie").split(";")[0],
    );
  await Promise.all(old.map(({ child }) => child.stop()));
  const shops = await Promise.all([0, 1, 2].map(() => startShop(seed)));
  let loggedOut = 0;
  for (const [user, cookie] of cookies.entries())
    if (!(await shops[user % 3].post("/cart/tea", cookie)).ok) loggedOut += 1;

  const endMs = performance.now() + 3 * BLOCK_MS;
  setTimeout(() => shops[0].child.kill("SIGUSR2"), BLOCK_MS / 2);
  const [blocked, ...others] = await Promise.all(
    shops.map(async ({ post }) => {
      const timesMs: number[] = [];
      for (let atMs = performance.now(); atMs < endMs; atMs = performance.now()) {
        const { ok } = await post("/cart/tea", cookies[timesMs.length % CUSTOMERS]);
        timesMs.push(ok ? performance.now() - atMs : Infinity);
        await sleep(10);
      }
      return timesMs;
    }),
  );
  await Promise.all(shops.map(({ child }) => child.stop()));
  return {
    [`of ${CUSTOMERS} customers, logged out after kill -9 of all replicas`]: loggedOut,
    "longest request at a replica that blocks, ms": Math.max(...blocked),
    "at the other two, ms": Math.max(...others.flat()),
    "their requests": others.flat().length,
  };
}
