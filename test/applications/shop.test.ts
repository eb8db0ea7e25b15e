// Runs examples/shop with default options. Customers must stay logged in through a crash, a paused process, a rolling
// restart and a restart of all processes.

import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../support/child.js";
import { testFolder } from "../support/folder.js";
import { freePorts } from "../support/hosts.js";
import { LoadBalancer } from "../support/load-balancer.js";

const CUSTOMERS = 30;

test("the example shop keeps every session and cart item through a crash, a paused process, a rolling restart and a full restart", {
  timeout: 240_000,
}, async () => {
  const folder = testFolder();
  const ports = await freePorts(3);
  const shops = [];
  const balancer = new LoadBalancer();
  onTestFinished(() => Promise.all(shops.map((shop) => shop.stop())));

  async function start(index: number) {
    const env = {
      HOST: "127.0.0.1",
      PORT: "0",
      RATE_LIMIT: "1000000",
      GOSSIP_LISTEN: `127.0.0.1:${ports[index]}`,
      GOSSIP_SEEDS: index === 0 ? undefined : `127.0.0.1:${ports[0]}`,
      GOSSIP_DATA_DIR: join(folder, `${index}`),
    };
    const shop = startNode(["examples/shop/shop.js"], { env });
    shops[index] = shop;
    const [port] = (await shop.lines.next((line) => line.startsWith("listening"))).match(/\d+/);
    balancer.serving.push(Object.assign(shop, { port }));
  }

  async function signal(index: number, name: NodeJS.Signals) {
    const shop = shops[index];
    await balancer.unlist([shop]);
    shop.kill(name);
    if (name !== "SIGSTOP") await shop.ended;
  }

  function ask(method: string, path: string, cookie = "") {
    return balancer.send(async ({ port }) => {
      const url = `http://127.0.0.1:${port}${path}`;
      const response = await fetch(url, { method, headers: { cookie } });
      return { response, body: await response.json() };
    });
  }

  await Promise.all([0, 1, 2].map(start));
  const customers = await Promise.all(
    Array.from({ length: CUSTOMERS }, async (_, user) => {
      const { response } = await ask("POST", `/login/${user}`);
      return { cookie: response.headers.get("set-cookie").split(";")[0], items: 0 };
    }),
  );
  const [gone, ...staying] = customers;
  await ask("POST", "/logout", gone.cookie);
  const { body: price } = await ask("GET", "/prices/tea");
  const buy = async (customer) => {
    const { body } = await ask("POST", "/cart/tea", customer.cookie);
    customer.items += 1;
    expect(body.cart).toHaveLength(customer.items);
  };
  expect((await ask("GET", "/prices/tea")).body).toEqual(price);

  const metrics = await fetch(`http://127.0.0.1:${shops[0].port}/metrics`);
  expect(await metrics.text()).toContain('gossip_store_fill_ratio{store="sessions"}');

  let isShopping = true;
  const shopping = Promise.all(
    staying.map(async (customer) => {
      while (isShopping) await buy(customer).then(() => pause(300));
    }),
  );
  shopping.catch(() => {});
  const shopOn = () => {
    const [before] = staying.map(({ items }) => items);
    return Promise.race([
      shopping,
      expect.poll(() => staying[0].items).toBeGreaterThan(before + 8),
    ]);
  };
  await shopOn();
  await signal(1, "SIGKILL");
  await shopOn();
  await start(1);
  await shopOn();
  await signal(2, "SIGSTOP");
  await shopOn();
  shops[2].kill("SIGCONT");
  balancer.serving.push(shops[2]);
  await shopOn();
  for (const index of [0, 1, 2]) await signal(index, "SIGTERM").then(() => start(index));
  isShopping = false;
  await shopping;

  await Promise.all([0, 1, 2].map((index) => signal(index, "SIGTERM")));
  await Promise.all([0, 1, 2].map(start));
  await Promise.all(staying.map(buy));
  expect((await ask("GET", "/cart", gone.cookie)).response.status).toBe(401);
  await expect.poll(() => shops.some(({ stdout }) => stdout.includes("offers run"))).toBe(true);
  expect(shops.map(({ stderr }) => stderr)).toEqual(["", "", ""]);
});
